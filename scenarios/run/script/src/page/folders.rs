//! The files that `kubectl apply -f k8s/` reads without naming them.

use page::Step;
use simulation::session::Session;
use simulation::session::workstation::TerminalId;

use super::Following;
use super::edits::is_name_of;

impl Following {
    /// Notes that the command in `line` uses the files of its folders, and returns those that an editor or a block
    /// above it names. A block without a name could mean any file of a folder.
    pub(super) fn visit_folders(&mut self, session: &Session, at: TerminalId, text: &str, line: usize) -> Vec<String> {
        let page = self.run.page.clone();
        let mut shown_names = Vec::new();
        let mut of_directives = Vec::new();
        for step in page.steps.iter().filter(|step| step.line() < line) {
            let Step::File { line: shown_at, names, named, example: None, .. } = step else { continue };
            shown_names.extend(names);
            if *named && !self.used.contains(shown_at) {
                of_directives.extend(names.first());
            }
        }

        let mut found = Vec::new();
        for folder in list_applied_paths(text) {
            for name in session.list_folder(at, folder).iter().filter(|name| !name.ends_with('/')) {
                let path = join_path(folder, name);
                let Some(file) = session.absolute_path(at, &path) else { continue };
                if self.edited.contains_key(&path) || shown_names.iter().any(|shown| is_name_of(shown, &file)) {
                    found.push(path);
                }
                self.first_uses.entry(file).or_insert(line);
            }

            for &path in &of_directives {
                let in_folder = join_path(folder, path.rsplit('/').next().unwrap_or(path));
                let is_in_folder = session.absolute_path(at, path) == session.absolute_path(at, &in_folder);
                if is_in_folder && !session.has_file(at, path) {
                    found.push(path.clone());
                }
            }
        }
        found
    }
}

fn join_path(folder: &str, name: &str) -> String {
    format!("{}/{name}", folder.trim_end_matches('/')).trim_start_matches("./").to_owned()
}

/// The values of `-f` and `-k`.
fn list_applied_paths(text: &str) -> Vec<&str> {
    let words = text.split(|c: char| c.is_whitespace() || matches!(c, '"' | '\'' | '=' | ';' | '\\'));
    let words = Vec::from_iter(words.filter(|word| !word.is_empty()));
    let pairs = words.windows(2).filter(|pair| matches!(pair[0], "-f" | "--filename" | "-k" | "--kustomize"));
    pairs.map(|pair| pair[1]).collect()
}
