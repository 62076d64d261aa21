//! Selects the tests, and gives each its settings: those of the flags, or else of the table `[test]` of its project.

use std::path::{Path, PathBuf};
use std::time::Duration;

use diagnostics::PathText;
use go::humanize::counted;
use inputs::files::{Refusal, UserFiles};
use script::{Options, is_page};
use simulation::duration;
use simulation::project::ProjectFile;
use sweep::seeds::SeedList;

use super::args::{TestArgs, folder_of};
use super::find::{Found, find};
use super::obsolete::Obsolete;
use super::page;
use crate::cli::asking;
use crate::cli::error::CommandError;

pub(super) struct Plan {
    pub tests: Vec<Test>,
    /// Scripts that may not be read.
    pub refused: Vec<(PathBuf, Refusal)>,
    pub obsolete: Vec<Obsolete>,
    /// The number of tests that the filter and the shard leave out.
    pub not_selected: usize,
}

/// A script or a page.
pub(super) struct Test {
    pub path: PathBuf,
    pub options: Options,
    /// Empty if it runs once, with its usual seed.
    pub seeds: Vec<u64>,
    /// Maximum wall time of each run.
    pub timeout: Option<Duration>,
    pub is_strict: bool,
}

impl Plan {
    pub fn of(args: &TestArgs) -> Result<Plan, CommandError> {
        // The search follows symlinks into the allowed folders.
        args.common.allowed.apply()?;
        let found = find(&paths(args)?)?;
        record_inputs(&found);
        super::super::book::course::warn_of_unmatched_rules(&found.scripts);

        let mut selection = Selection { args, matched: 0 };
        let scripts = Vec::from_iter(found.scripts.iter().filter(|path| selection.takes(path)));
        let refused = Vec::from_iter(found.refused.iter().filter(|(path, _)| selection.takes(path)).cloned());
        if scripts.is_empty() && refused.is_empty() {
            return Err(selection.why_empty(&found));
        }

        let mut obsolete = Obsolete::all(&found.orphans);
        obsolete.retain(|snapshot| selection.takes(&snapshot.script));

        let not_selected = found.scripts.len() - scripts.len();
        let tests = scripts.into_iter().map(|path| Test::new(path, args)).collect::<Result<_, _>>()?;
        Ok(Plan { tests, refused, obsolete, not_selected })
    }

    /// Each test with each of its seeds, in the order of the output.
    pub fn runs(&self) -> impl Iterator<Item = (&Test, Option<u64>)> {
        self.tests.iter().flat_map(|test| {
            let usual = test.seeds.is_empty().then_some(None);
            test.seeds.iter().copied().map(Some).chain(usual).map(move |seed| (test, seed))
        })
    }
}

impl Test {
    fn new(path: &Path, args: &TestArgs) -> Result<Test, CommandError> {
        let files = UserFiles::real();
        let folder = folder_of(path);
        // The run reports a file that cannot be read, as an error of this test alone.
        let project = ProjectFile::find(&files, folder)
            .unwrap_or_else(|_| ProjectFile::with_cluster(&files, folder, serde_json::Map::new()));

        let is_page = is_page(&path.to_string_lossy());
        let timeout = args.timeout.or(project.test_setting("timeout", duration::parse)?);
        let seeds = args.seeds.clone().or(project.test_setting("seeds", asking::seeds_or_count)?);
        let runs_once = || args.update || args.review || args.common.seed().is_some() || is_page && page::varies(path);

        Ok(Test {
            path: path.to_owned(),
            options: args.options(is_page)?,
            seeds: seeds.filter(|_| !runs_once()).iter().flat_map(SeedList::iter).collect(),
            timeout: timeout.filter(|timeout| *timeout > 0).map(Duration::from_nanos),
            is_strict: args.common.strict.strict || project.has_strict_tests(),
        })
    }
}

/// Applies the filter, and then deals what is left to the shards.
struct Selection<'a> {
    args: &'a TestArgs,
    /// How many paths have passed the filter so far.
    matched: usize,
}

impl Selection<'_> {
    fn takes(&mut self, path: &Path) -> bool {
        let name = path.strip_prefix(".").unwrap_or(path).to_text();
        let printed = path.to_text();
        let filters = &self.args.filter;
        if !filters.is_empty() && !filters.iter().any(|filter| filter.is_match(&name) || filter.is_match(&printed)) {
            return false;
        }

        self.matched += 1;
        self.args.shard.is_none_or(|shard| shard.has(self.matched - 1))
    }

    fn why_empty(&self, found: &Found) -> CommandError {
        if let Some(shard) = self.args.shard.filter(|_| self.matched > 0) {
            let message =
                format!("the shard {shard} has no test: the selection has only {}", counted(self.matched, "test"));
            return CommandError::user(message).with_hint("use fewer shards");
        }
        let first = found.scripts.first().or(found.refused.first().map(|(path, _)| path));
        let example = first.expect("a search that finds nothing is an error").to_text();
        CommandError::user("--filter matches no test")
            .with_hint(format!("the pattern is matched against paths such as {example}"))
    }
}

fn paths(args: &TestArgs) -> Result<Vec<PathBuf>, CommandError> {
    if !args.paths.is_empty() {
        return Ok(args.paths.clone());
    }
    let project = ProjectFile::find(&UserFiles::real(), Path::new("."))?;
    let mut paths = project.test_paths()?;
    if paths.is_empty() {
        paths = super::find::chapters(&project.course_folder().path.join("."))?;
    }
    if paths.is_empty() {
        return Err(CommandError::user("no tests are named").with_hint(
            "name scripts, lessons or folders, as in `wavetank test tests/`, \
             or set `paths` below [test] in wavetank.toml",
        ));
    }
    Ok(paths)
}

/// The report must not replace a script or a snapshot, even one whose test does not run.
fn record_inputs(found: &Found) {
    let files = UserFiles::real();
    for script in &found.scripts {
        files.record_argument(script);
        files.record_argument(&artifacts::snapshot::file(script));
    }
}
