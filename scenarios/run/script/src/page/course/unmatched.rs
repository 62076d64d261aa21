//! The patterns and placeholders of a course's rules that none of its pages has.

use std::cell::LazyCell;
use std::path::Path;

use page::{Page, Plan, Step};
use simulation::project::{CourseRule, ProjectError, ProjectFile};

use super::selection;
use crate::script::{Script, is_page};

/// A warning for each. All pages of the project count, so the answer is the same whichever of them runs.
pub fn unmatched_rules(project: &ProjectFile) -> Vec<ProjectError> {
    if project.course_rules().is_empty() {
        return Vec::new();
    }

    let root = project.course_folder();
    let read = |path: &str| {
        let script = Script::read_with(&root.files.unrecorded(), &root.path.join(path)).ok()?;
        Page::parse(&script.text).ok()
    };
    let files = root.below(Path::new(""), &|name| name.starts_with('.') || name == "node_modules");
    let paths = files.iter().filter(|(path, entry)| entry.is_ok() && path.rsplit('/').next().is_some_and(is_page));
    let pages: Vec<_> = paths.map(|(path, _)| (path, LazyCell::new(move || read(path)))).collect();

    let mut warnings = Vec::new();
    for rule in project.course_rules() {
        let own = || pages.iter().filter(|(path, _)| rule.is_for(path)).filter_map(|(_, page)| page.as_ref());
        let selects = |part: CourseRule| own().any(|page| !selection::of(&part, page).is_empty());
        let mut check = |what: &str, patterns: &[String], matches: &dyn Fn(&String) -> bool| {
            let unmatched = patterns.iter().filter(|pattern| !matches(pattern));
            warnings.extend(
                unmatched.map(|it| project.about_rule(rule, format!("the {what} {it:?} matches nothing").into())),
            );
        };

        check("page", &rule.pages, &|pattern| pages.iter().any(|(path, _)| CourseRule::names_page(pattern, path)));
        if own().next().is_none() {
            continue;
        }
        check("heading", &rule.headings, &|it| {
            selects(CourseRule { headings: vec![it.clone()], ..Default::default() })
        });
        check("command", &rule.commands, &|it| selects(CourseRule { commands: vec![it.clone()], ..rule.clone() }));
        let placeholders = Vec::from_iter(rule.values.keys().cloned());
        check("placeholder", &placeholders, &|it| own().any(|page| has_placeholder(page, rule, it)));
    }
    warnings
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
