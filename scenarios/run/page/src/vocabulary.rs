//! Names to which a page gives a meaning: shell variables that it reads, and programs that its commands define.

use std::collections::BTreeSet;

use crate::programs;

#[derive(Clone, Default)]
pub(crate) struct Vocabulary<'a> {
    /// Variables that the page reads.
    pub variables: BTreeSet<&'a str>,
    /// Aliases, functions, and files that were made executable.
    programs: BTreeSet<String>,
}

impl<'a> Vocabulary<'a> {
    /// The variables of a text. Programs are defined by commands, which must be read first.
    pub fn new(text: &'a str) -> Self {
        Vocabulary { variables: programs::variables(text), programs: BTreeSet::new() }
    }

    /// Adds what commands define. `saved` are files that the page has the reader save. Returns whether any name is new.
    pub fn define(&mut self, commands: &[&str], saved: &[&str]) -> bool {
        // A function in a written file exists only where the file is read.
        let sourced = commands.iter().any(|command| command.starts_with("source ") || command.starts_with(". "));
        let read = |command: &str| if sourced { command.len() } else { before_document(command) };
        let parts = || commands.iter().flat_map(|command| parts(&command[..read(command)]));
        let written: BTreeSet<&str> =
            parts().flat_map(|words| written(&words)).chain(saved.iter().copied()).map(base).collect();
        let known = self.programs.len();
        let names = parts().flat_map(|words| defined(&words, &written));
        self.programs.extend(names.filter(|name| is_name(name) && !programs::is_known(name)).map(str::to_owned));
        self.programs.len() > known
    }

    /// What stands behind the name if a line begins with a program that the page defines.
    pub fn arguments<'l>(&self, line: &'l str) -> Option<&'l str> {
        let end = line.find([' ', '\t', ';', '|', '&', '<', '>', ')']).unwrap_or(line.len());
        self.programs.contains(&line[..end]).then_some(&line[end..])
    }
}

/// The length of a command up to the end of the line in which its first here-document is announced.
fn before_document(command: &str) -> usize {
    let document = command.find("<<").unwrap_or(command.len());
    command[document..].find('\n').map_or(command.len(), |end| document + end)
}

/// The words of each simple command, roughly: quotes are not read.
fn parts(command: &str) -> impl Iterator<Item = Vec<&str>> {
    let parts = command.split(['\n', ';', '|', '&', '{']);
    parts.map(|part| part.split_whitespace().skip_while(|word| *word == "sudo").collect())
}

/// Files into which a simple command writes.
fn written<'a>(words: &[&'a str]) -> Vec<&'a str> {
    let tee = words.first() == Some(&"tee");
    let behind = |pair: &[&'a str]| matches!(pair[0], ">" | ">>" | "-o" | "-O" | "--output").then_some(pair[1]);
    let joined = words.iter().filter_map(|word| word.strip_prefix('>')).map(|file| file.trim_start_matches('>'));
    let arguments = words.iter().skip(1).copied().filter(|_| tee);
    words.windows(2).filter_map(behind).chain(joined).chain(arguments).collect()
}

/// Names that can be called after a simple command.
fn defined<'a>(words: &[&'a str], written: &BTreeSet<&str>) -> Vec<&'a str> {
    match words {
        ["alias", definition, ..] => definition.split_once('=').map(|(name, _)| name).into_iter().collect(),
        ["function", name, ..] => vec![name.trim_end_matches("()")],
        ["chmod", mode, files @ ..] => {
            let octal = mode.trim_start_matches('0').starts_with(['1', '3', '5', '7']);
            let files = files.iter().map(|file| base(file));
            files.filter(|file| mode.contains('x') || octal && written.contains(file)).collect()
        }
        [name, "()", ..] => vec![name],
        [name, ..] if name.ends_with("()") => vec![name.trim_end_matches("()")],
        [call, ..] if call.starts_with("./") && written.contains(base(call)) => vec![base(call)],
        _ => Vec::new(),
    }
}

fn base(path: &str) -> &str {
    path.rsplit('/').next().unwrap_or(path)
}

fn is_name(text: &str) -> bool {
    text.starts_with(|c: char| c.is_ascii_alphanumeric() || c == '_')
        && text.chars().all(|c| c.is_ascii_alphanumeric() || matches!(c, '-' | '_' | '.' | ':'))
}
