//! Bytes that are written at one end and read at the other.

/// A queue of bytes, which are copied in blocks.
#[derive(Clone, Debug, Default)]
pub(crate) struct Buffer {
    bytes: Vec<u8>,
    /// Number of bytes that have been read.
    read: usize,
}

impl Buffer {
    pub fn len(&self) -> usize {
        self.bytes.len() - self.read
    }

    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    pub fn push(&mut self, data: &[u8]) {
        if self.read > self.len() {
            self.bytes.drain(..self.read);
            self.read = 0;
        }
        self.bytes.extend_from_slice(data);
    }

    /// What has not been read.
    pub fn rest(&self) -> &[u8] {
        &self.bytes[self.read..]
    }

    pub fn skip(&mut self, count: usize) {
        self.read += count.min(self.len());
    }

    /// Takes at most `maximum` bytes, and none after a byte `until`.
    pub fn take(&mut self, maximum: usize, until: Option<u8>) -> Vec<u8> {
        let rest = &self.bytes[self.read..];
        let line = until.and_then(|until| rest.iter().position(|byte| *byte == until));
        let data = rest[..line.map_or(rest.len(), |at| at + 1).min(maximum)].to_vec();
        self.read += data.len();
        data
    }
}

impl From<Vec<u8>> for Buffer {
    fn from(bytes: Vec<u8>) -> Self {
        Buffer { bytes, read: 0 }
    }
}
