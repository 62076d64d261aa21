//! Where the lines of a page come from, if it is made from other files. Comments at its end say so: thus the text alone
//! is the page, wherever it is copied or stored.

const OPEN: &str = "<!-- wavetank source: ";
const CLOSE: &str = " -->";
/// What a comment cannot have in the name of a file, and what it has instead.
const ESCAPED: [(&str, &str); 3] = [("%", "%25"), (">", "%3E"), ("\n", "%0A")];

/// The files and lines that the lines of a page come from.
#[derive(Clone, Default, PartialEq, Eq, Debug)]
pub struct Origins(Vec<Run>);

/// Lines that follow each other in the page and in a file.
#[derive(Clone, PartialEq, Eq, Debug)]
struct Run {
    from: usize,
    file: String,
    line: usize,
}

impl Origins {
    /// Those that the end of a text names; none for an ordinary page.
    pub fn of(text: &str) -> Origins {
        let mut runs: Vec<Run> = text.lines().rev().map_while(entry).collect();
        runs.sort_by_key(|run| run.from);
        Origins(runs)
    }

    /// The file, relative to the page's folder, and its line; `None` if the page is a file of its own.
    pub fn place(&self, line: usize) -> Option<(&str, usize)> {
        let run = &self.0[self.0.partition_point(|run| run.from <= line).checked_sub(1)?];
        Some((&run.file, run.line.saturating_add(line - run.from)))
    }

    /// The files of the page, relative to its folder. One that other files interrupt comes several times.
    pub fn list_files(&self) -> impl Iterator<Item = &str> {
        self.0.iter().map(|run| run.file.as_str())
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }
}

pub(crate) fn is_entry(line: &str) -> bool {
    entry(line).is_some()
}

fn entry(line: &str) -> Option<Run> {
    let (from, place) = line.strip_prefix(OPEN)?.strip_suffix(CLOSE)?.split_once(" = ")?;
    let (file, line) = place.rsplit_once(':')?;
    let file = ESCAPED.iter().rev().fold(file.to_owned(), |file, (sign, code)| file.replace(code, sign));
    Some(Run { from: from.parse().ok()?, file, line: line.parse().ok()? })
}

/// A page that is put together from lines of files.
#[derive(Default)]
pub(crate) struct Joined {
    text: String,
    count: usize,
    runs: Vec<Run>,
}

impl Joined {
    /// Adds the lines of a text, which all stand for this line of a file.
    pub fn push(&mut self, text: &str, file: &str, line: usize) {
        for part in text.split('\n') {
            self.count += 1;
            let goes_on = |run: &Run| run.file == file && run.line + self.count - run.from == line;
            if !self.runs.last().is_some_and(goes_on) {
                self.runs.push(Run { from: self.count, file: file.to_owned(), line });
            }
            self.text.extend([part, "\n"]);
        }
    }

    /// The page, with the comments that [`Origins::of`] reads.
    pub fn finish(mut self) -> String {
        self.text.push('\n');
        for Run { from, file, line } in self.runs {
            let file = ESCAPED.iter().fold(file, |file, (sign, code)| file.replace(sign, code));
            self.text.push_str(&format!("{OPEN}{from} = {file}:{line}{CLOSE}\n"));
        }
        self.text
    }
}
