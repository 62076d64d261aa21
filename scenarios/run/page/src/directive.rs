//! Directives: comments that say what the text of a page can't.

use regex::Regex;

use crate::hidden::Comment;

/// What a comment that begins with `wavetank:` asks for.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Directive {
    /// The cluster to start: the inside of a Rhai map, such as `like: "kind", nodes: 3`.
    Cluster(String),
    Seed(u64),
    /// The names of all nodes, that of the control plane first.
    Nodes(Vec<String>),
    /// The next block is left out. In a comment of the shell: the next command. With the reason, if one is given.
    Skip(String),
    /// The next command is expected to fail.
    Fails,
    /// Name of the terminal in which the next block is typed. In a comment of the shell: the rest of the block.
    Terminal(String),
    /// The shell variable `name` gets what the group of a regular expression matches in the output so far.
    Capture {
        name: String,
        pattern: String,
    },
    /// A Rhai expression that must be true.
    Expect(String),
    /// Rhai statements.
    Script(String),
    /// Name under which the next block is saved.
    File(String),
    /// The folder to which the terminal changes, unseen.
    Folder(String),
    /// A file of the page's folder is copied to a path of the reader's machine.
    Asset {
        file: String,
        target: String,
        executable: bool,
    },
    /// A script of the page's folder runs in a terminal of its own.
    Setup(String),
    /// Such a script runs in the reader's shell.
    Source(String),
    /// Such a script must succeed.
    Verify(String),
    /// An exercise begins, perhaps with a title of its own.
    Exercise(String),
    /// Stands behind its last line; no comment says this.
    EndOfExercise,
    /// The next block is a set-up that readers do not see.
    SetupBlock(HiddenBlock),
    /// The next block is a check of the exercise.
    CheckBlock(HiddenBlock),
    Hint(String),
    /// The rest of the exercise is its solution.
    Solution,
    /// The seed chooses one of the rows, which has a value for each name.
    Vary {
        names: Vec<String>,
        rows: Vec<Vec<String>>,
    },
    /// From the course: the pages that this one continues run, and then these commands.
    Opening(String),
    /// From the course: the set-up of a section or command.
    CourseSetup(String),
}

/// A script that stands in a block.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct HiddenBlock {
    pub text: String,
    /// First and last line, fences included.
    pub open: usize,
    pub close: usize,
}

impl Directive {
    /// The block below it, if that is not for readers.
    pub fn hidden_block(&self) -> Option<&HiddenBlock> {
        if let Directive::SetupBlock(block) | Directive::CheckBlock(block) = self { Some(block) } else { None }
    }
}

/// A directive that can't be understood.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct DirectiveError {
    /// Line of the page, from 1.
    pub line: usize,
    /// What is wrong.
    pub text: String,
    /// What to write instead; empty if unknown.
    pub hint: String,
}

#[rustfmt::skip]
const KEYS: &[&str] = &[
    "asset", "capture", "chart", "check", "cluster", "exercise", "expect", "fails", "file", "folder", "hint", "nodes",
    "program", "script", "seed", "setup", "skip", "solution", "source", "terminal", "vary", "verify",
];
/// Keys that may stand alone in a line.
const ALONE: [&str; 4] = ["check", "exercise", "setup", "solution"];

/// The directives in an HTML comment; none if it is an ordinary one.
pub(crate) fn of_comment(comment: &Comment<'_>) -> Vec<Result<(usize, Directive), DirectiveError>> {
    let Some((before, text)) = comment.text.split_once("wavetank:").filter(|(before, _)| before.trim().is_empty())
    else {
        return Vec::new();
    };
    let line = comment.line + before.matches('\n').count();
    if comment.closed {
        return read(text, line);
    }
    vec![Err(DirectiveError { line, text: "the comment is not closed".into(), hint: "write `-->` behind it".into() })]
}

/// Reads the text behind `wavetank:`, which begins in `line`. A key's value goes on in further lines until one begins
/// with another key, outside of brackets and quotes.
pub(crate) fn read(text: &str, line: usize) -> Vec<Result<(usize, Directive), DirectiveError>> {
    let mut entries: Vec<Entry> = Vec::new();
    for (number, part) in (line..).zip(text.lines()) {
        match entries.last_mut() {
            Some(entry) if entry.goes_on() || key_of(part).is_none() => entry.push(part),
            _ if part.trim().is_empty() => {}
            _ => entries.push(Entry::new(number, part)),
        }
    }
    entries.into_iter().map(Entry::read).collect()
}

/// A key with its value.
struct Entry {
    line: usize,
    /// `seed`, or `capture POD`.
    key: String,
    /// Line in which the value begins.
    from: usize,
    value: String,
    nesting: Nesting,
}

impl Entry {
    fn new(line: usize, text: &str) -> Self {
        let (key, value) = key_of(text).unwrap_or((text.trim(), ""));
        let mut entry = Entry { line, key: key.into(), from: line, value: String::new(), nesting: Nesting::default() };
        entry.nesting.read(value);
        entry.value.push_str(value.trim());
        entry
    }

    /// Whether the next line is part of the value, whatever it begins with. A chart has a key `file` of its own.
    fn goes_on(&self) -> bool {
        self.nesting.is_open() || self.key == "chart" && (self.value.is_empty() || self.value.ends_with(','))
    }

    fn push(&mut self, line: &str) {
        self.nesting.read(line);
        if self.value.is_empty() {
            self.from += 1;
        } else {
            self.value.push('\n');
        }
        self.value.push_str(line.trim_end());
    }

    fn read(self) -> Result<(usize, Directive), DirectiveError> {
        let (key, name) = self.key.split_once(char::is_whitespace).unwrap_or((&self.key, ""));
        let name = name.trim();
        let value = self.value.trim().to_owned();
        let refuse = |text: String, hint: &str| Err(DirectiveError { line: self.line, text, hint: hint.into() });
        let directive = match key {
            "skip" if name.is_empty() => Directive::Skip(value),
            "skip" => Directive::Skip(if value.is_empty() { name.into() } else { format!("{name}: {value}") }),
            "fails" => Directive::Fails,
            "exercise" if name.is_empty() => Directive::Exercise(value),
            "solution" if name.is_empty() && value.is_empty() => Directive::Solution,
            "solution" => return refuse("`solution` takes no value".into(), "write the solution below the comment"),
            "setup" if name.is_empty() && value.is_empty() => Directive::SetupBlock(HiddenBlock::default()),
            "check" if name.is_empty() && value.is_empty() => Directive::CheckBlock(HiddenBlock::default()),
            _ if !KEYS.contains(&key) => return refuse(format!("unknown key `{key}`"), &nearest(key)),
            _ if value.is_empty() => return refuse(format!("`{key}` has no value"), &format!("write `{key}: …`")),
            "capture" if !is_name(name) => {
                return refuse("`capture` needs the name of a shell variable".into(), "write `capture NAME: PATTERN`");
            }
            "capture" => match Regex::new(&value) {
                Ok(pattern) if pattern.captures_len() == 2 => Directive::Capture { name: name.into(), pattern: value },
                Ok(_) => {
                    return refuse(
                        format!("the pattern `{value}` must have exactly one group"),
                        "put parentheses around the part to capture",
                    );
                }
                Err(error) => return refuse(format!("`{value}` is not a regular expression"), &reason(&error)),
            },
            "vary" => match vary(name, &value) {
                Some(directive) => directive,
                None => {
                    let text = "`vary` needs names of variables, and each alternative between the `|` signs needs one \
                                value for each name";
                    return refuse(text.into(), "write `vary APP: shop | blog`, or `vary APP PORT: shop 80 | blog 81`");
                }
            },
            _ if !name.is_empty() => {
                return refuse(format!("unknown key `{}`", self.key), &format!("write `{key}: …`"));
            }
            "seed" => match value.parse() {
                Ok(seed) => Directive::Seed(seed),
                Err(_) => return refuse(format!("the seed `{value}` is not a whole number"), "write `seed: 7`"),
            },
            "chart" => Directive::Script(chart(&value)),
            "cluster" => Directive::Cluster(value),
            "nodes" => {
                let names: Vec<String> = value.replace(',', " ").split_whitespace().map(str::to_owned).collect();
                if !names.iter().all(|name| name.starts_with(|c: char| c.is_ascii_lowercase())) {
                    return refuse(
                        format!("`{value}` is not a list of node names"),
                        "write `nodes: controlplane node01`, or `cluster: nodes: 3`",
                    );
                }
                Directive::Nodes(names)
            }
            "terminal" => Directive::Terminal(value),
            "asset" | "program" => {
                let Some((file, target)) = value.split_once(" -> ") else {
                    return refuse(format!("`{key}` has no target"), &format!("write `{key}: FILE -> PATH`"));
                };
                Directive::Asset {
                    file: file.trim().into(),
                    target: target.trim().into(),
                    executable: key == "program",
                }
            }
            "folder" => Directive::Folder(value),
            "setup" => Directive::Setup(value),
            "source" => Directive::Source(value),
            "verify" | "check" => Directive::Verify(value),
            "hint" => Directive::Hint(value.split_whitespace().collect::<Vec<_>>().join(" ")),
            "expect" => Directive::Expect(value),
            "file" => Directive::File(value),
            _ => return Ok((self.from, Directive::Script(self.value))),
        };
        Ok((self.from, directive))
    }
}

/// The call of `chart` with these keys, on as many lines. A comment at the end would hide the closing brackets.
fn chart(keys: &str) -> String {
    let mut lines: Vec<&str> = keys.lines().collect();
    while lines.pop_if(|line| line.trim_start().starts_with("//")).is_some() {}
    format!("chart(#{{ {} }})", lines.join("\n"))
}

/// The last name gets the rest of a row.
fn vary(names: &str, rows: &str) -> Option<Directive> {
    let names: Vec<String> = names.split_whitespace().map(str::to_owned).collect();
    let last = names.len().checked_sub(1).filter(|_| names.iter().all(|name| is_name(name)))?;
    let row = |row: &str| {
        let words: Vec<&str> = row.split_whitespace().collect();
        let (first, rest) = words.split_at_checked(last).filter(|(_, rest)| !rest.is_empty())?;
        Some(first.iter().map(|word| (*word).to_owned()).chain([rest.join(" ")]).collect())
    };
    Some(Directive::Vary { rows: rows.split('|').map(row).collect::<Option<_>>()?, names })
}

/// Splits `KEY: VALUE`. Some keys need no colon.
fn key_of(line: &str) -> Option<(&str, &str)> {
    let line = line.trim();
    if let Some((key, value)) = line.split_once(':').filter(|(_, value)| !value.starts_with(':')) {
        let mut words = key.split_whitespace();
        let word = words.next().unwrap_or_default();
        let fits = !word.is_empty() && word.chars().all(|c| c.is_ascii_alphanumeric() || matches!(c, '-' | '_'));
        if fits && (words.next().is_none() || KEYS.contains(&word)) {
            return Some((key.trim(), value));
        }
    }
    let word = line.split_whitespace().next()?;
    (matches!(word, "fails" | "skip") || ALONE.contains(&line)).then_some((line, ""))
}

/// Brackets and quotes that are open at the end of a value.
#[derive(Default)]
struct Nesting {
    brackets: usize,
    /// The backtick or quote in which the next character stands.
    quote: Option<char>,
}

impl Nesting {
    fn read(&mut self, line: &str) {
        let mut chars = line.chars();
        while let Some(c) = chars.next() {
            match self.quote {
                Some(quote) if c == quote => self.quote = None,
                Some(quote) if c == '\\' && quote != '`' => drop(chars.next()),
                Some(_) => {}
                None if matches!(c, '"' | '`') => self.quote = Some(c),
                None if matches!(c, '(' | '[' | '{') => self.brackets += 1,
                None if matches!(c, ')' | ']' | '}') => self.brackets = self.brackets.saturating_sub(1),
                None => {}
            }
        }
        // Only texts in backticks have several lines.
        self.quote = self.quote.filter(|quote| *quote == '`');
    }

    fn is_open(&self) -> bool {
        self.brackets > 0 || self.quote.is_some()
    }
}

fn is_name(text: &str) -> bool {
    text.starts_with(|c: char| c.is_ascii_alphabetic() || c == '_')
        && text.chars().all(|c| c.is_ascii_alphanumeric() || c == '_')
}

fn nearest(key: &str) -> String {
    let near = KEYS.iter().map(|known| (strsim::damerau_levenshtein(&key.to_lowercase(), known), known)).min();
    match near {
        Some((distance, known)) if distance <= 1 + key.len() / 3 => format!("did you mean `{known}`?"),
        _ => format!("known keys: {}", KEYS.join(", ")),
    }
}

/// The last line of the library's explanation, which says what is wrong.
fn reason(error: &regex::Error) -> String {
    let text = error.to_string();
    text.lines().last().unwrap_or_default().trim_start_matches("error: ").to_owned()
}
