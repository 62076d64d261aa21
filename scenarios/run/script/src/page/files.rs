//! Files that commands name and that are not there: a page shows them and has the reader save them, or they lie
//! elsewhere in its project.

use page::Step;
use simulation::assumptions::LessonAssumption;
use simulation::session::Session;
use simulation::session::workstation::TerminalId;

use super::Following;
use super::edits::{can_be_read, opened, written};
use super::manifests::applies;

/// Maximum number of lines between a manifest without a name and the command that uses it.
const NEAR: usize = 30;

impl Following {
    /// Saves the files that a command names, as the page shows them above it.
    pub fn save_files(&mut self, session: &mut Session, at: TerminalId, text: &str, line: usize) {
        if let Some(path) = opened(text) {
            self.edited.insert(path.to_owned(), line);
            // Other commands of the line may need their files.
            if !text.contains(['&', ';']) {
                return;
            }
        }
        self.written.extend(written(text, line));
        // Pages also quote a file to explain it, so a block is an edit only if the file is then applied.
        let takes_edits = applies(text) || text.contains(" diff ");
        let mut paths = named(text);
        let mut in_folders = if takes_edits { self.visit_folders(session, at, text, line) } else { Vec::new() };
        in_folders.retain(|path| !paths.contains(path));
        paths.extend_from_slice(&in_folders);
        for path in paths.into_iter().filter(|path| opened(text) != Some(path.as_str())) {
            let first_use = session.absolute_path(at, &path).map(|file| *self.first_uses.entry(file).or_insert(line));
            let first_use = first_use.filter(|_| takes_edits);
            if self.save_edited(session, at, &path, line)
                || self.save_excerpts(session, at, &path, line, first_use)
                || self.save_replaced(session, at, &path, line)
                || self.save_version(session, at, &path, line, first_use)
            {
                continue;
            }
            let shown = self.shown(&path, line, session, at).filter(|(_, content)| can_be_read(text, content));
            let there = session.has_file(at, &path);
            let older = self.saved.get(&path).is_some_and(|saved| shown.as_ref().is_some_and(|(line, _)| line > saved));
            if there && !older {
                continue;
            }
            if let Some((line, content)) = shown {
                session.save_file(at, &path, content.into_bytes());
                self.note_saved(&path, line, LessonAssumption::FileContent);
            } else {
                // An earlier command may have written it where the terminals start.
                let other = self.elsewhere(&path).unwrap_or_else(|| path.clone());
                session.copy_project_file(at, &other, &path);
                if other != path && session.has_file(at, &path) {
                    self.assume(LessonAssumption::FileContent, &path, &format!("the project's {other}"));
                }
            }
        }
        for path in named(text) {
            if takes_edits && let Some(file) = session.absolute_path(at, &path) {
                if let Some(&previous) = self.last_applies.get(&file) {
                    self.save_unnamed_excerpts(session, at, &path, previous..line);
                }
                if applies(text) {
                    self.last_applies.insert(file, line);
                }
            }
            self.compare_versions(session, at, &path);
        }
        for path in &in_folders {
            self.compare_versions(session, at, path);
        }
    }

    /// Lets `cd` find a folder of the project that the page names by its place in a clone of the repository.
    pub fn link_folder(&mut self, session: &mut Session, at: TerminalId, text: &str) {
        let Some(path) = text.lines().next().and_then(|line| line.trim().strip_prefix("cd ")) else { return };
        let path = path.split(['&', ';', '#']).next().unwrap_or_default().trim();
        let plain = !path.is_empty() && !path.contains(['$', '`', '"', '\'', '*']) && !path.starts_with('-');
        if !plain || session.has_file(at, path) {
            return;
        }
        let name = path.trim_end_matches('/').rsplit('/').next().unwrap_or(path);
        let folders = || self.project.iter().filter_map(|file| Some(file.rsplit_once('/')?.0));
        let found = folders().find_map(|folder| {
            let at = folder.split('/').position(|part| part == name)?;
            Some(folder.split('/').take(at + 1).collect::<Vec<_>>().join("/"))
        });
        match found {
            Some(folder) => session.link_project_folder(at, &folder, path),
            None if self.folder == name => session.link_project_folder(at, "", path),
            None => {}
        }
        if session.has_file(at, path) {
            self.assume(LessonAssumption::FileContent, path, &format!("the project's folder {name}"));
        }
    }

    /// The latest text that the page shows for a file, with its line.
    fn shown(&self, path: &str, before: usize, session: &Session, at: TerminalId) -> Option<(usize, String)> {
        let base = |path: &str| path.rsplit('/').next().unwrap_or(path).to_owned();
        let files = || {
            self.run.page.steps.iter().rev().filter_map(|step| match step {
                Step::File { line, names, example, text, .. } if *line < before => {
                    Some((*line, names, example.as_deref(), text))
                }
                _ => None,
            })
        };
        let content = |example: Option<&str>, text: &str| match example {
            Some(example) => session.saved_page(&format!("https://k8s.io/examples/{example}")),
            None => Some(text.to_owned()),
        };
        let wanted = base(path);
        let is_wanted = |name: &String| base(name) == wanted && !self.means_other_file(session, at, name, path);
        let named = files().find(|(_, names, example, _)| {
            names.iter().any(is_wanted) || example.is_some_and(|example| base(example) == wanted)
        });
        if let Some((line, _, example, text)) = named {
            return Some((line, content(example, text)?));
        }
        if ![".yaml", ".yml", ".json"].iter().any(|ending| path.ends_with(ending)) {
            return None;
        }
        let manifest = |text: &str| text.contains("apiVersion:") && text.contains("kind:");
        let taken = |line: usize| self.saved.iter().any(|(saved, at)| *at == line && saved != path);
        let (line, _, example, text) = files().find(|(line, names, example, text)| {
            let near = before - line <= NEAR + text.lines().count();
            near && !taken(*line) && (example.is_some() || names.is_empty() && manifest(text))
        })?;
        Some((line, content(example, text)?))
    }

    /// A file of the project that the path means in a clone of its repository.
    fn elsewhere(&self, path: &str) -> Option<String> {
        let path = path.trim_start_matches(['~', '.', '/']);
        let tail = format!("/{path}");
        let short = |path: &&String| (path.len(), (*path).clone());
        let whole = self.project.iter().filter(|it| *it == path || it.ends_with(&tail)).min_by_key(short);
        let below = || path.split_once('/').and_then(|(_, rest)| self.project.iter().find(|it| *it == rest));
        whole.or_else(below).cloned()
    }
}

/// Words of a command that look like the names of files it reads.
fn named(text: &str) -> Vec<String> {
    const ENDINGS: [&str; 22] = [
        ".yaml",
        ".yml",
        ".json",
        ".txt",
        ".properties",
        ".conf",
        ".env",
        ".sh",
        ".crt",
        ".key",
        ".csr",
        ".toml",
        ".cfg",
        ".cnf",
        ".ini",
        ".py",
        ".go",
        ".js",
        ".rb",
        ".sql",
        ".tmpl",
        ".xml",
    ];
    // A here-document names no files that the command reads.
    let joined = text.replace("\\\n", " ");
    let first = joined.lines().next().unwrap_or_default();
    let mut found: Vec<String> = Vec::new();
    let mut words = first.split(|c: char| c.is_whitespace() || matches!(c, '"' | '\'' | ',' | '=' | ';' | '(' | ')'));
    while let Some(word) = words.next() {
        if word.starts_with('>') || word.ends_with('>') {
            // What the command writes.
            words.next();
            continue;
        }
        if matches!(word, "-k" | "--kustomize") {
            let folder = words.next().unwrap_or_default().trim_start_matches("./").trim_matches(['.', '/']);
            let plain = !folder.contains(['$', ':', '<']);
            found.extend(plain.then(|| format!("{folder}/kustomization.yaml").trim_start_matches('/').to_owned()));
            continue;
        }
        let word = word.trim_start_matches('<').trim_start_matches("-f");
        let path = ENDINGS.iter().any(|ending| word.ends_with(ending)) && !word.contains(['$', '*', '{', '<', '>']);
        if path
            && !word.contains("://")
            && !word.starts_with('.') | word.starts_with("./")
            && !found.contains(&word.to_owned())
        {
            found.push(word.to_owned());
        }
    }
    found
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn commands_name_the_files_that_they_read() {
        assert_eq!(named("kubectl apply -f pod.yaml -f ./a/b.yml"), ["pod.yaml", "./a/b.yml"]);
        assert_eq!(named("kubectl apply -k ."), ["kustomization.yaml"]);
        assert_eq!(named("kubectl apply -k ./base/"), ["base/kustomization.yaml"]);
        assert_eq!(named("kubectl create cm x --from-file=app.properties"), ["app.properties"]);
        assert_eq!(named("kubectl get pod -o yaml > web.yaml && cat x.json"), ["x.json"]);
        assert_eq!(named("kubectl create cm x \\\n  --from-file=my.cnf <<E\nb.yaml\nE"), ["my.cnf"]);
        assert!(named("kubectl apply -f https://k8s.io/a.yaml -f $X.yaml").is_empty());
    }
}
