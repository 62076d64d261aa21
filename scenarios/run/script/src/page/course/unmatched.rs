//! The patterns and placeholders of a course's rules that none of its pages has.

use std::cell::LazyCell;
use std::path::Path;

use page::{Page, Plan, Step};
use simulation::project::{CourseRule, ProjectError, ProjectFile};

use super::{find_script_picture, selection};
use crate::script::{Script, is_page};

const SCRIPTS_TAKE: &str = "take from a rule only the name of a `picture`";

/// A warning for each. All pages of the project count, so the answer is the same whichever of them runs.
pub fn unmatched_rules(project: &ProjectFile) -> Vec<ProjectError> {
    if project.course_rules().is_empty() {
        return Vec::new();
    }

    let root = project.course_folder();
    let load = |path: &str| Script::load(&root.files.unrecorded(), &root.path.join(path)).ok();
    let read = |path: &str| Page::parse(&load(path)?.text).ok();
    let files = root.below(Path::new(""), &|name| name.starts_with('.') || name == "node_modules");
    let paths = files.iter().filter(|(path, entry)| entry.is_ok() && path.rsplit('/').next().is_some_and(is_page));
    let pages: Vec<_> = paths.map(|(path, _)| (path, LazyCell::new(move || read(path)))).collect();
    let scripts = Vec::from_iter(files.iter().map(|(path, _)| path).filter(|path| path.ends_with(".rhai")));

    let mut warnings = Vec::new();
    for rule in project.course_rules() {
        let own = || pages.iter().filter(|(path, _)| rule.is_for(path)).filter_map(|(_, page)| page.as_ref());
        let selects = |part: CourseRule| own().any(|page| !selection::of(&part, page).is_empty());
        let is_for_scripts = find_script_picture(rule).is_some();
        let own_scripts = Vec::from_iter(scripts.iter().filter(|path| is_for_scripts && rule.is_for(path)));
        let names_page = |pattern: &String| pages.iter().any(|(path, _)| CourseRule::names_page(pattern, path));
        let names_script = |pattern: &String| scripts.iter().any(|path| CourseRule::names_page(pattern, path));
        for pattern in &rule.pages {
            if !is_for_scripts && !names_page(pattern) && names_script(pattern) {
                let message = format!("the page {pattern:?} matches only scripts, which {SCRIPTS_TAKE}");
                warnings.push(project.about_rule(rule, message.into()));
            }
        }
        let mut check = |what: &str, patterns: &[String], matches: &dyn Fn(&String) -> bool| {
            let unmatched = patterns.iter().filter(|pattern| !matches(pattern));
            warnings.extend(
                unmatched.map(|it| project.about_rule(rule, format!("the {what} {it:?} matches nothing").into())),
            );
        };

        check("page", &rule.pages, &|pattern| names_page(pattern) || names_script(pattern));
        if own().next().is_none() && own_scripts.is_empty() {
            continue;
        }
        check("heading", &rule.headings, &|it| {
            selects(CourseRule { headings: vec![it.clone()], ..Default::default() })
                || own_scripts.iter().filter_map(|path| load(path)).any(|script| may_have_mark(&script, it))
        });
        check("command", &rule.commands, &|it| selects(CourseRule { commands: vec![it.clone()], ..rule.clone() }));
        let placeholders = Vec::from_iter(rule.values.keys().cloned());
        check("placeholder", &placeholders, &|it| own().any(|page| has_placeholder(page, rule, it)));
    }
    warnings
}

/// Only a run knows the marks, so each string of the script counts.
fn may_have_mark(script: &Script, pattern: &str) -> bool {
    script.text.split(['"', '`']).any(|text| selection::names_heading(pattern, text))
}

fn has_placeholder(page: &Page, rule: &CourseRule, placeholder: &str) -> bool {
    let selected = selection::of(rule, page);
    page.steps.iter().any(|step| match step {
        Step::Command(page::Command { line, text, .. }) | Step::File { line, text, .. } => {
            selected.iter().any(|lines| lines.contains(line)) && !Plan::places(placeholder, text).is_empty()
        }
        _ => false,
    })
}
