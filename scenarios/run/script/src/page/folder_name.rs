//! What a page calls its own folder. The name on the disk never counts: it differs from checkout to checkout.

use std::path::Path;

use page::{Command, Page, Place};
use simulation::session::workstation::project::{Project, below_home};

/// The name in `~/course/pod.yaml`, if the folder has `pod.yaml`, or the one that the page shows for `pwd`.
pub(crate) fn at_home<'a>(page: &'a Page, project: &Project) -> Option<&'a str> {
    let shown = |command: &'a Command| {
        let prints_folder = |it: &Command| it.block == command.block && it.text.to_lowercase().contains("pwd");
        let shown =
            command.shown.as_ref().filter(|shown| shown.text.contains("/root/") && commands(page).any(prints_folder));
        shown.into_iter().flat_map(|shown| words(&shown.text))
    };

    let before_cd = commands(page).take_while(|command| !words(&command.text).any(|word| word == "cd"));
    let printed = before_cd.flat_map(shown).filter_map(below_home).filter(|name| !name.contains('/'));

    let paths = commands(page).flat_map(|command| words(&command.text).chain(shown(command)));
    let paths = paths.filter_map(|word| below_home(word)?.split_once('/'));
    let used = paths.filter(|(_, rest)| has(project, rest)).map(|(name, _)| name);

    used.chain(printed).find(|name| is_name(name) && !is_argument_of(page, "mkdir", name))
}

/// The name in the page's first `cd`, if that can only mean the folder itself: `git clone …/course`, `cd course`.
pub(crate) fn entered<'a>(page: &'a Page, project: &Project) -> Option<&'a str> {
    let (place, path) = commands(page)
        .enumerate()
        .find_map(|(place, command)| Some((place, words(command.text.trim_start().strip_prefix("cd ")?).next()?)))?;
    let name = path.trim_end_matches('/').rsplit('/').next()?;

    let mut later = commands(page).skip(place).flat_map(|command| words(&command.text));
    let is_meant = below_home(path).is_some()
        || is_argument_of(page, "clone", name)
        || later.any(|word| word.contains(['.', '/']) && has(project, word));
    (is_meant && is_name(name) && !is_argument_of(page, "mkdir", name)).then_some(name)
}

fn commands(page: &Page) -> impl Iterator<Item = &Command> {
    page.commands().filter(|command| command.place == Place::Machine)
}

fn words(text: &str) -> impl Iterator<Item = &str> {
    text.split(|c: char| c.is_whitespace() || "\"'=;&|<>()".contains(c)).filter(|word| !word.is_empty())
}

fn is_name(name: &str) -> bool {
    name.starts_with(char::is_alphanumeric) && !name.contains(['$', '*'])
}

fn is_argument_of(page: &Page, verb: &str, name: &str) -> bool {
    let lines = commands(page).flat_map(|command| command.text.lines());
    let arguments = lines.flat_map(|line| words(line).skip_while(|word| *word != verb));
    arguments.flat_map(|word| word.trim_end_matches(".git").split('/')).any(|part| part == name)
}

fn has(project: &Project, path: &str) -> bool {
    let path = path.trim_start_matches("./");
    !path.is_empty() && project.files.iter().any(|(file, ..)| Path::new(file).starts_with(path))
}
