//! The bytes of a file. Zeros at the end take no memory, so that files made with `dd` or `truncate` may be large.

use std::sync::{Arc, LazyLock};

use crate::Errno;

/// Most bytes that a file may hold besides the zeros at its end.
const MAX_BYTES: u64 = 256 << 20;

#[derive(Clone, Debug)]
pub struct Content(Form);

#[derive(Clone, Debug)]
enum Form {
    Known(Bytes),
    Later(Arc<LazyLock<Bytes, Box<dyn FnOnce() -> Bytes + Send>>>),
    Watched(Arc<Watched>),
}

#[derive(Debug)]
struct Watched {
    bytes: Bytes,
    first_read: LazyLock<(), Box<dyn FnOnce() + Send>>,
}

#[derive(Clone, Debug, Default)]
struct Bytes {
    data: Arc<Vec<u8>>,
    /// Whole length; what `data` does not cover is zero.
    length: u64,
    /// How many of those zeros have never been written, and so take no space on a disk.
    holes: u64,
}

impl Default for Content {
    fn default() -> Self {
        Content(Form::Known(Bytes::default()))
    }
}

impl Eq for Content {}

impl PartialEq for Content {
    fn eq(&self, other: &Self) -> bool {
        match (&self.0, &other.0) {
            (Form::Later(one), Form::Later(other)) if Arc::ptr_eq(one, other) => true,
            _ => self.len() == other.len() && self.known().data == other.known().data,
        }
    }
}

impl Content {
    /// Content that takes long to make, such as a certificate. `make` is called when the content or its length is first
    /// asked for; copying it, and comparing it with a copy, do not ask.
    pub fn later(make: impl FnOnce() -> Vec<u8> + Send + 'static) -> Self {
        Content(Form::Later(Arc::new(LazyLock::new(Box::new(|| Bytes::of(make()))))))
    }

    /// Content that calls `on_read` when its bytes are first read or changed. Asking for the length is no read.
    pub fn watched(data: Vec<u8>, on_read: impl FnOnce() + Send + 'static) -> Self {
        let watched = Watched { bytes: Bytes::of(data), first_read: LazyLock::new(Box::new(on_read)) };
        Content(Form::Watched(Arc::new(watched)))
    }

    /// Tells the watcher, if there is one, that a program has used the bytes.
    pub fn mark_read(&self) -> &Self {
        if let Form::Watched(watched) = &self.0 {
            LazyLock::force(&watched.first_read);
        }
        self
    }

    /// Whether it is content for [later](Content::later) that nothing has asked for yet.
    pub fn is_pending(&self) -> bool {
        matches!(&self.0, Form::Later(bytes) if LazyLock::get(bytes).is_none())
    }

    fn known(&self) -> &Bytes {
        match &self.0 {
            Form::Known(bytes) => bytes,
            Form::Later(bytes) => bytes,
            Form::Watched(watched) => &watched.bytes,
        }
    }

    fn known_mut(&mut self) -> &mut Bytes {
        if !matches!(self.0, Form::Known(_)) {
            self.0 = Form::Known(self.mark_read().known().clone());
        }
        match &mut self.0 {
            Form::Known(bytes) => bytes,
            Form::Later(_) | Form::Watched(_) => unreachable!("it has just been made"),
        }
    }

    pub fn len(&self) -> u64 {
        self.known().length
    }

    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// The space that it takes on a disk. [bytes]
    pub fn space(&self) -> u64 {
        self.len().saturating_sub(self.known().holes)
    }

    /// All bytes.
    ///
    /// # Errors
    /// The file is too large for the memory of a program.
    pub fn bytes(&self) -> Result<Vec<u8>, Errno> {
        if self.len() > MAX_BYTES { Err(Errno::TooLarge) } else { Ok(self.read(0, self.len())) }
    }

    /// At most `maximum` bytes from `offset`.
    pub fn read(&self, offset: u64, maximum: u64) -> Vec<u8> {
        self.mark_read();
        let end = offset.saturating_add(maximum).min(self.len());
        if offset >= end {
            return Vec::new();
        }
        let data = &self.known().data;
        let known = data.len() as u64;
        let mut bytes = data[offset.min(known) as usize..end.min(known) as usize].to_vec();
        bytes.resize((end - offset) as usize, 0);
        bytes
    }

    /// Overwrites or appends.
    ///
    /// # Errors
    /// The file would hold too much.
    pub fn write(&mut self, offset: u64, bytes: &[u8]) -> Result<(), Errno> {
        let file = self.known_mut();
        let end = offset + bytes.len() as u64;
        file.holes = file.holes.saturating_sub(end.min(file.length).saturating_sub(offset.max(file.data.len() as u64)));
        if offset >= file.data.len() as u64 && bytes.len() >= 512 && bytes.iter().all(|byte| *byte == 0) {
            file.length = file.length.max(end);
            return Ok(());
        }
        if end > MAX_BYTES {
            return Err(Errno::NoSpace);
        }
        let data = Arc::make_mut(&mut file.data);
        if offset == data.len() as u64 {
            data.extend_from_slice(bytes);
        } else {
            data.resize(data.len().max(end as usize), 0);
            data[offset as usize..end as usize].copy_from_slice(bytes);
        }
        file.length = file.length.max(end);
        Ok(())
    }

    /// Cuts the file, or extends it with zeros.
    pub fn truncate(&mut self, length: u64) {
        if length == 0 {
            // A file that is overwritten has not been read.
            *self = Content::default();
            return;
        }
        let file = self.known_mut();
        if length < file.data.len() as u64 {
            Arc::make_mut(&mut file.data).truncate(length as usize);
        }
        file.holes = file.holes.saturating_sub(file.length.saturating_sub(length));
        file.length = length;
    }

    /// Cuts the file, or extends it with a hole.
    pub fn resize(&mut self, length: u64) {
        if length > self.len() {
            let file = self.known_mut();
            file.holes += length - file.length;
        }
        self.truncate(length);
    }
}

impl Bytes {
    fn of(data: Vec<u8>) -> Self {
        Bytes { length: data.len() as u64, data: Arc::new(data), holes: 0 }
    }
}

impl<T: Into<Vec<u8>>> From<T> for Content {
    fn from(bytes: T) -> Self {
        Content(Form::Known(Bytes::of(bytes.into())))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn content_for_later_is_not_made_by_copies_and_their_comparison() {
        let content = Content::later(|| panic!("nothing reads it"));
        assert_eq!(content.clone(), content);
    }

    #[test]
    fn content_for_later_is_read_and_written_like_any_other() {
        let content = Content::later(|| b"first".to_vec());
        let mut copy = content.clone();
        copy.write(0, b"bu").expect("space");
        assert_eq!((content, copy), (Content::from("first"), Content::from("burst")));
    }
}
