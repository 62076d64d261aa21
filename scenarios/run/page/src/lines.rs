//! The lines of a page, numbered from 1 as editors number them.

/// Byte positions of the lines of a text.
pub(crate) struct Lines<'a> {
    pub text: &'a str,
    /// Where each line begins, and after the last one the end of the text.
    starts: Vec<usize>,
}

impl<'a> Lines<'a> {
    pub fn new(text: &'a str) -> Self {
        let mut starts = vec![0];
        starts.extend(text.match_indices('\n').map(|(at, _)| at + 1));
        if starts.last() != Some(&text.len()) {
            starts.push(text.len());
        }
        Lines { text, starts }
    }

    /// Number of lines. A line end at the end of the text begins no further line.
    pub fn count(&self) -> usize {
        self.starts.len() - 1
    }

    /// A line without its line end.
    pub fn get(&self, number: usize) -> &'a str {
        let line = self.text[self.start(number)..self.end(number)].trim_end_matches('\n');
        line.strip_suffix('\r').unwrap_or(line)
    }

    /// The byte at which a line begins.
    pub fn start(&self, number: usize) -> usize {
        self.starts[number - 1]
    }

    /// The byte behind a line and its line end.
    pub fn end(&self, number: usize) -> usize {
        self.starts[number]
    }

    /// The line end of a line, or of the one before if it is the last and has none. A page may mix them.
    pub fn end_mark(&self, number: usize) -> &'static str {
        let ended = self.text[..self.end(number)].rfind('\n').map_or("", |end| &self.text[..=end]);
        if ended.ends_with("\r\n") { "\r\n" } else { "\n" }
    }

    /// The line that contains a byte.
    pub fn number(&self, byte: usize) -> usize {
        self.starts.partition_point(|start| *start <= byte).clamp(1, self.count().max(1))
    }

    /// The line that contains a byte, which is probably one of the first after line `near`.
    pub fn number_near(&self, byte: usize, near: usize) -> usize {
        let contains = |number: &usize| (self.starts[*number - 1]..self.starts[*number]).contains(&byte);
        (near..self.count().min(near + 4)).find(contains).unwrap_or_else(|| self.number(byte))
    }
}
