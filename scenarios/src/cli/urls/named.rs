//! Finds the URLs of pages, of scripts, and of the shell scripts that they call.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::path::{Path, PathBuf};

use diagnostics::{PathText, Place};
use inputs::files::UserFiles;
use page::{Directive, Page, Step, UrlFinder, UrlUse};
use script::Script;
use script::page::{Form, apply_course, is_page, is_scenario, start_folder};
use simulation::project::ProjectFile;
use simulation::web::{Repository, URLS, Web, saved_pages};

use super::hosts;
use crate::cli::error::CommandError;

/// Folders that programs fill.
const SKIPPED: [&str; 4] = ["node_modules", "out", "target", URLS];

pub(super) struct Named {
    pub url: String,
    /// `None` if the command line names it.
    pub used: Option<UrlUse>,
    /// `FILE:LINE`; never empty.
    pub places: Vec<String>,
    /// What a run of its page can read.
    pub web: Web,
    /// The `_urls` in which its page would find it.
    pub folder: PathBuf,
}

/// A URL where it is named.
struct Mention {
    url: String,
    used: Option<UrlUse>,
    place: String,
}

/// The URLs of these paths, sorted; or else the `given` ones, for these paths.
pub(super) fn find(paths: &[PathBuf], given: &[String]) -> (Vec<Named>, Vec<CommandError>) {
    // Saved files are read here and may be replaced later, so they are no inputs.
    let files = UserFiles::real().unrecorded();
    let mut all = BTreeMap::new();
    let mut errors = Vec::new();
    for path in paths {
        let sources = sources(&files, path);
        if sources.is_empty() {
            errors.push(CommandError::user(format!(
                "there is no lesson (*.md) or script (*.rhai) in {}",
                path.to_text()
            )));
        }
        errors.extend(sources.iter().filter_map(|source| add(&files, source, given, &mut all).err()));
    }

    errors.dedup();
    (all.into_values().collect(), errors)
}

fn sources(files: &UserFiles, path: &Path) -> Vec<PathBuf> {
    if !files.has_folder(path) {
        return vec![path.to_owned()];
    }

    let is_skipped = |name: &str| name.starts_with('.') || SKIPPED.contains(&name);
    let below = files.of_script(path, true).folder(path).below(Path::new(""), &is_skipped);
    let is_source = |name: &String| {
        // The steps of a scenario are read through its index, and any other `index.json` is no page.
        let in_scenario = || Path::new(name).ancestors().skip(1).any(|above| is_scenario(files, &path.join(above)));
        name.ends_with(".rhai") || is_page(name) && in_scenario() == (Form::of(name) == Some(Form::Scenario))
    };
    let readable = below.into_iter().filter(|(_, entry)| entry.is_ok()).map(|(name, _)| name);
    readable.filter(is_source).map(|name| path.join(name)).collect()
}

fn add(
    files: &UserFiles,
    path: &Path,
    given: &[String],
    all: &mut BTreeMap<(String, PathBuf), Named>,
) -> Result<(), CommandError> {
    let script = Script::load(files, path)?;
    let files = files.of_script(&script.folder, script.is_page());
    let project = ProjectFile::find(&files, &script.folder)?;

    let own = files.resolved(&script.folder);
    let existing = saved_pages(&files, &own);
    let root = files.project_root(&own).unwrap_or_else(|| files.repository(&own).unwrap_or(&own).to_owned());
    let folder = existing.first().cloned().unwrap_or_else(|| root.join(URLS));
    let mut web = Web::new(files.clone(), existing);
    web.set_repository(Repository::new(files.folder(&own), &project.repository_urls()));

    let mention = |url: &String| Mention { url: url.clone(), used: None, place: "--url".to_owned() };
    let mentions =
        if given.is_empty() { mentions(&files, &script, &project)? } else { given.iter().map(mention).collect() };
    for Mention { url, used, place } in mentions {
        let key = (url.clone(), folder.clone());
        let new = || Named { url, used, places: Vec::new(), web: web.clone(), folder: folder.clone() };
        let named = all.entry(key).or_insert_with(new);
        named.used = named.used.min(used);
        if !named.places.contains(&place) {
            named.places.push(place);
        }
    }
    Ok(())
}

fn mentions(files: &UserFiles, script: &Script, project: &ProjectFile) -> Result<Vec<Mention>, CommandError> {
    let mut reader = Reader::default();
    let path = script.folder.join(&script.name);
    if script.is_page() {
        let mut page = Page::parse(&script.text)
            .map_err(|errors| CommandError::user(&errors[0].text).at(Place::line(path, errors[0].line)))?;
        apply_course(&mut page, script, project, false);
        reader.read_page(&page, script);
    } else {
        reader.read(&script.text, &path, 1);
        reader.shell_scripts.extend(scripts_in(&script.text));
    }

    let of_page = std::mem::take(&mut reader.shell_scripts);
    let of_setup = std::mem::take(&mut reader.setup_scripts);
    reader.read_scripts(of_page, files, &[script.folder.clone(), start_folder(files, script)]);
    if !of_setup.is_empty() {
        reader.read_scripts(of_setup, files, std::slice::from_ref(&project.course_folder().path));
    }

    let ingress_hosts = hosts::of_ingresses(&script.text);
    reader.found.retain(|it| it.used == Some(UrlUse::Manifest) || !hosts::is_in_cluster(&it.url, &ingress_hosts));
    Ok(reader.found)
}

#[derive(Default)]
struct Reader {
    finder: UrlFinder,
    found: Vec<Mention>,
    shell_scripts: BTreeSet<String>,
    /// Those of the course's set-up, which runs in the project's folder.
    setup_scripts: BTreeSet<String>,
}

impl Reader {
    fn read_page(&mut self, page: &Page, script: &Script) {
        for step in &page.steps {
            let text = match step {
                Step::Command(command) if command.skip.is_none() => page.plan.filled(command.line, &command.text),
                Step::File { example: Some(file), .. } => format!("kubectl apply -f https://k8s.io/examples/{file}"),
                Step::File { named: true, text, .. } => text.clone(),
                Step::Directive { directive, .. } => match directive {
                    Directive::SetupBlock(block) | Directive::CheckBlock(block) => block.text.clone(),
                    Directive::Opening(text) | Directive::CourseSetup(text) => text.clone(),
                    Directive::Script(text) | Directive::Asset { file: text, .. } => text.clone(),
                    Directive::Setup(file) | Directive::Source(file) | Directive::Verify(file) => {
                        self.shell_scripts.insert(file.clone());
                        continue;
                    }
                    _ => continue,
                },
                _ => continue,
            };
            let (file, line) = page.origins.place(step.line()).unwrap_or((&script.name, step.line()));
            self.read(&text, &script.folder.join(file), line);

            let is_setup =
                matches!(step, Step::Directive { directive: Directive::Opening(_) | Directive::CourseSetup(_), .. });
            let scripts = if is_setup { &mut self.setup_scripts } else { &mut self.shell_scripts };
            scripts.extend(scripts_in(&text));
        }
    }

    /// Reads shell scripts and those that they call, each from the first of the folders that has it.
    fn read_scripts(&mut self, names: BTreeSet<String>, files: &UserFiles, folders: &[PathBuf]) {
        let find = |name: PathBuf| {
            folders.iter().find_map(|folder| {
                let text = files.folder(folder).read(name.to_str()?).ok()?;
                Some((name.clone(), files.resolved(&folder.join(&name)), text))
            })
        };

        let mut open: VecDeque<_> = names.into_iter().filter_map(|name| find(name.into())).collect();
        let mut seen = BTreeSet::new();
        while let Some((name, real, text)) = open.pop_front() {
            if !seen.insert(real) {
                continue;
            }
            self.read(&text, &name, 1);

            for called in scripts_in(&text) {
                let beside = name.with_file_name(without_computed_folder(&called));
                open.extend(find(called.into()).or_else(|| find(beside)));
            }
        }
    }

    /// Reads commands that begin in a line of a file.
    fn read(&mut self, text: &str, file: &Path, line: usize) {
        let file = file.strip_prefix(".").unwrap_or(file).to_text();
        for (offset, url, used) in self.finder.find(text) {
            self.found.push(Mention { url, used: Some(used), place: format!("{file}:{}", line + offset) });
        }
    }
}

fn scripts_in(text: &str) -> impl Iterator<Item = String> {
    let code = text.lines().filter(|line| !line.trim_start().starts_with('#'));
    let words = code.flat_map(|line| line.split(|c: char| c.is_whitespace() || "\"';".contains(c)));
    words.filter(|word| word.ends_with(".sh")).map(str::to_owned)
}

/// `b.sh` for the last word of `$DIR/b.sh`, `"$DIR"/b.sh` or `$(dirname "$0")/b.sh`.
fn without_computed_folder(word: &str) -> &str {
    let parts = word.split_once('/').filter(|(folder, _)| folder.is_empty() || folder.contains(['$', ')']));
    parts.map_or(word, |(_, rest)| rest)
}
