//! The pages that a page continues.

use std::path::Path;
use std::sync::Arc;

use diagnostics::Diagnostic;
use page::{Directive, Page, Step};
use simulation::project::{ProjectError, ProjectFile};

use super::{apply, path_in, rules_for};
use crate::page::source::without_comments;
use crate::script::Script;

/// Maximum number of pages before one: all of them run for it.
const MAX_CHAIN: usize = 50;

/// A page that runs first, unseen.
#[derive(Clone)]
pub(crate) struct Earlier {
    /// From the project's folder.
    pub path: String,
    pub script: Script,
    pub page: Arc<Page>,
}

#[derive(Debug, thiserror::Error)]
enum ChainError {
    #[error("cannot continue {0}: {1}")]
    Unreadable(String, String),
    #[error("cannot continue {0}: it is not a lesson")]
    NoPage(String),
    #[error("cannot continue {0}: a `script` directive creates its cluster")]
    ScriptedCluster(String),
    #[error("the lessons continue each other in a circle: {}", .0.join(", "))]
    Circle(Vec<String>),
    #[error("more than {MAX_CHAIN} lessons continue each other")]
    TooLong,
}

impl ChainError {
    fn diagnostic(&self) -> Diagnostic {
        let diagnostic = Diagnostic::new(self);
        match self {
            ChainError::ScriptedCluster(_) => {
                diagnostic.with_hint("use the directive `cluster` in that lesson instead")
            }
            _ => diagnostic,
        }
    }
}

/// The pages before a page, the first one first.
pub(in crate::page) fn chain(script: &Script, project: &ProjectFile, seed: u64) -> Result<Vec<Earlier>, ProjectError> {
    let continued = |script: &Script| {
        rules_for(project, script).into_iter().rev().find_map(|rule| Some((rule, rule.continues.as_deref()?)))
    };

    let mut chain: Vec<Earlier> = Vec::new();
    let mut next = continued(script);
    while let Some((rule, named)) = next {
        let error = |why: ChainError| project.about_rule(rule, why.diagnostic());
        let (earlier, mut page) = read(project, named, seed).map_err(error)?;
        let path = path_in(project, &earlier);
        if let Some(start) = chain.iter().position(|known| known.path == path) {
            return Err(error(ChainError::Circle(chain.drain(start..).map(|known| known.path).collect())));
        }
        if chain.len() == MAX_CHAIN {
            return Err(error(ChainError::TooLong));
        }

        next = continued(&earlier);
        apply(&mut page, &earlier, project, next.is_some());
        chain.push(Earlier { path, script: earlier, page: page.into() });
    }
    chain.reverse();
    Ok(chain)
}

fn read(project: &ProjectFile, path: &str, seed: u64) -> Result<(Script, Page), ChainError> {
    let root = project.course_folder();
    let unreadable = |why: String| ChainError::Unreadable(path.to_owned(), why);
    root.locate(Path::new(path)).map_err(|why| unreadable(why.to_string()))?;

    let script = Script::load(&root.files, &root.path.join(path)).map_err(|why| unreadable(why.to_string()))?;
    if !script.is_page() {
        return Err(ChainError::NoPage(path.to_owned()));
    }
    // Read through the folder, it is among the files that a copy of the run gets.
    root.read(&path_in(project, &script)).map_err(unreadable)?;

    let page = Page::parse(&script.text).and_then(|page| page.for_seed(seed));
    let page = page.map_err(|errors| unreadable(format!("line {}: {}", errors[0].line, errors[0].text)))?;
    if page.directives().any(|(_, it)| matches!(it, Directive::Script(text) if text.contains("cluster("))) {
        return Err(ChainError::ScriptedCluster(path.to_owned()));
    }
    Ok((script, page))
}

/// Gives a page the `cluster` directive of the nearest earlier one, on one line.
pub(in crate::page) fn inherit_cluster(earlier: &[Earlier], page: &mut Page) {
    let mut directives = earlier.iter().rev().flat_map(|earlier| earlier.page.directives());
    let Some((_, Directive::Cluster(keys))) = directives.find(|(_, it)| matches!(it, Directive::Cluster(_))) else {
        return;
    };
    let code = without_comments(keys).replace('\n', " ");
    page.steps.insert(0, Step::Directive { line: 1, directive: Directive::Cluster(code) });
}

/// The pages as one, without what is only shown: their cluster has to suit all that runs.
pub(in crate::page) fn joined(earlier: &[Earlier], page: &Page) -> Page {
    let pages = || earlier.iter().map(|earlier| &*earlier.page).chain([page]);
    let steps = pages().flat_map(|page| {
        page.steps.iter().filter(|step| !matches!(step, Step::Command(it) if page.plan.is_shown(it.line))).cloned()
    });
    Page { text: pages().map(|page| page.text.as_str()).collect(), steps: steps.collect(), ..page.clone() }
}
