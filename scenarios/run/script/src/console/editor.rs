//! `vi FILE` and `kubectl edit`: the user's own editor changes the text, and a here-document brings it back. So an edit
//! is a line like any other, in a link and in a saved page.

use serde::{Deserialize, Serialize};
use simulation::transcript::Kind;

use super::commands::split;
use super::record::Input;
use super::{Action, Console, Reply};
use crate::page::in_copy;
use crate::words::has_shell_syntax;

const EDITORS: [&str; 4] = ["edit", "nano", "vi", "vim"];

/// A text for the user to change.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Edit {
    /// The file or the object.
    pub name: String,
    pub text: String,
    /// The command that reads the new text.
    command: String,
}

impl Edit {
    /// The input that saves a text; `None` if it has not changed.
    pub fn saved(&self, text: &str) -> Option<Input> {
        let text = text.trim_start_matches('\u{feff}').replace("\r\n", "\n");
        let lines: Vec<&str> = text.lines().collect();
        let mark = (1..).map(|count| "EOF".repeat(count)).find(|mark| !lines.contains(&mark.as_str()))?;
        let body: String = lines.iter().flat_map(|line| [line, "\n"]).collect();
        (text != self.text).then(|| Input::Line(format!("{} <<'{mark}'\n{body}{mark}", self.command)))
    }
}

impl Console {
    /// Opens the editor if a line asks for one, outside of containers.
    pub(super) fn edit(&mut self, line: &str) -> Option<Reply> {
        let (line, at) = (line.trim().trim_start_matches("sudo "), self.stage.terminal.at);
        let is_plain = !has_shell_syntax(line) && !line.contains('\n') && !self.stage.is_away().0;
        let (program, words) = split(line).filter(|_| is_plain && self.prompt().is_some())?;
        if let ([path], true) = (&words[..], EDITORS.contains(&program.as_str())) {
            let word = line.split_once(' ')?.1.trim();
            let (is_there, text) =
                self.with_session(|session| (session.has_file(at, path), session.read_file(at, path)))?;
            if is_there && text.is_none() {
                return Some(Reply::of(Kind::Failed, &format!("{program}: {path} is no text file")));
            }
            let edit = Edit { name: path.clone(), text: text.unwrap_or_default(), command: format!("cat > {word}") };
            return Some(Action::Edit(edit).into());
        }
        let (before, object) = line.split_once(" edit ").filter(|_| matches!(program.as_str(), "kubectl" | "k"))?;
        if words.iter().take(3).all(|word| word != "edit") || line.contains(" -- ") {
            return None;
        }
        let get = format!("{before} get {object} -o yaml");
        let exit = self.with_session(|session| in_copy(&mut session.clone(), at, &get).0)??;
        if exit.code != 0 {
            return Some(Reply::of(Kind::Output, &exit.stderr));
        }
        let edit = Edit { name: object.to_owned(), text: exit.stdout, command: format!("{before} replace -f -") };
        Some(Action::Edit(edit).into())
    }
}
