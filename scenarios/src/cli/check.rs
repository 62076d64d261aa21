//! `wavetank check`: tries all single failures on a saved cluster.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use artifacts::{Output, Place, Source, Written};
use check::check::{Change, Check, Options};
use check::plan::{Kind, Scope};
use check::report::{self, Length};
use clap::Args;
use simulation::files::UserFiles;
use simulation::outcome::verdict::Level;
use sweep::seeds::SeedList;
use wavetank_reports::{Theme, canvas};
use what_if::cluster::Cluster;
use what_if::error::QuestionError;
use what_if::question::manifests::Manifests;
use what_if::{SETTLE, patch};

use super::asking::{self, ClusterOptions, Failure, Meter};
use super::strict::Strict;
use super::{FAILED, FINE, error_code, object, print, terminal, threads, write_stderr};

const FILES: Source = Source {
    manifest: "wavetank-check.json",
    files: &["check.txt", "check.json", "check.md", "check.html", "check.svg", "remedy.yaml"],
};
/// Width of the chart. [px]
const WIDTH: u32 = 960;
const OF_CHANGE: &str = "A change to compare with";

/// Try all single failures on a saved cluster; rank them, and try remedies
#[derive(Debug, Args)]
#[command(after_help = "\
Each zone and each node loses its power for 10 minutes, each node is drained, and the workers are upgraded. Each of \
these is a question of `wavetank what-if`, which answers it at length.

The output folder gets the report as text, JSON, Markdown for a pull request and a page with a chart, and the remedies \
as remedy.yaml.

Examples:
  wavetank check cluster.yaml
  wavetank check cluster.yaml --patch out/check/remedy.yaml --out out/mended
  wavetank check cluster.yaml -f manifests/ --base main/manifests/ --fail-on blocked")]
pub(super) struct CheckArgs {
    /// Files or folders with the saved cluster, or - for standard input [default: that of wavetank.toml]
    #[arg(value_name = "CLUSTER")]
    from: Vec<PathBuf>,
    /// The same, as `what-if` takes it
    #[arg(long = "cluster", alias = "from", value_name = "FILE", hide = true)]
    named: Vec<PathBuf>,
    /// Seeds to run: 1..5 or 1,3-5,7; each failure has the worst verdict of any. A number alone is a count [default:
    /// the seed of wavetank.toml, or 1]
    #[arg(long, value_name = "SEEDS", value_parser = asking::seeds)]
    seeds: Option<SeedList>,
    /// Run a single seed
    #[arg(long, value_name = "N", conflicts_with = "seeds")]
    seed: Option<u64>,
    /// Try only these failures: zone, node, drain, upgrade
    #[arg(long, value_name = "A,B,…", value_delimiter = ',', value_parser = kind)]
    only: Vec<Kind>,
    /// In a cluster of more than 24 nodes, also try those whose risks other nodes have too
    #[arg(long)]
    every_node: bool,
    /// Nodes that the upgrade reboots at a time, such as 2 or 25% [default: 1, or 0 with a surge]
    #[arg(long, value_name = "N")]
    max_unavailable: Option<String>,
    /// Nodes that the upgrade replaces at a time [default: 1 in pools of a cloud, else 0]
    #[arg(long, value_name = "N")]
    max_surge: Option<String>,
    #[command(flatten)]
    cluster: ClusterOptions,
    /// Do not try remedies
    #[arg(long)]
    no_remedies: bool,
    /// Exit with code 1 for this verdict or a worse one: degraded, blocked or outage. With a change, only what it makes
    /// worse counts
    #[arg(long, value_name = "VERDICT", value_parser = asking::harmful)]
    fail_on: Option<Level>,
    /// Output folder [default: out/check]
    #[arg(long, value_name = "DIR")]
    out: Option<PathBuf>,
    /// Print the whole report, not only the worst of each list
    #[arg(long)]
    details: bool,
    /// Print the report as JSON, as in check.json
    #[arg(long, conflicts_with = "details")]
    json: bool,
    /// Print the report as Markdown, as in check.md
    #[arg(long, conflicts_with_all = ["details", "json"])]
    markdown: bool,
    #[command(flatten)]
    strict: Strict,
    /// Manifests to apply: a file, a folder, a kustomization, or - for standard input; may be repeated
    #[arg(long, short = 'f', short_alias = 'k', value_name = "FILE", help_heading = OF_CHANGE)]
    filename: Vec<PathBuf>,
    /// The same manifests before the change: what they have and those of -f lack is deleted; may be repeated
    #[arg(long, value_name = "FILE", requires = "filename", help_heading = OF_CHANGE)]
    base: Vec<PathBuf>,
    /// Delete an object, such as shop:pdb/web, or those of a file or folder; may be repeated
    #[arg(long, value_name = "OBJECT", help_heading = OF_CHANGE)]
    delete: Vec<String>,
    /// Patches to make, such as those of remedy.yaml
    #[arg(long, value_name = "FILE", help_heading = OF_CHANGE)]
    patch: Option<PathBuf>,
    /// The namespace of manifests that have none
    #[arg(long, short, value_name = "NAME", help_heading = OF_CHANGE)]
    namespace: Option<String>,
}

fn kind(text: &str) -> Result<Kind, String> {
    let is_it = |kind: &Kind| kind.name() == text.trim_end_matches('s');
    Kind::ALL.into_iter().find(is_it).ok_or_else(|| "write zone, node, drain or upgrade".to_owned())
}

impl CheckArgs {
    /// The values of `--delete` that are files, and the others.
    fn deletions(&self) -> (Vec<PathBuf>, Vec<&String>) {
        let is_file = |word: &&String| !word.contains('/') || UserFiles::real().has(Path::new(word));
        let (files, objects): (Vec<&String>, _) = self.delete.iter().partition(is_file);
        (files.into_iter().map(PathBuf::from).collect(), objects)
    }

    fn change(&self, cluster: &Cluster) -> Result<Option<Change>, Failure> {
        if self.filename.is_empty() && self.delete.is_empty() && self.patch.is_none() {
            return Ok(None);
        }
        let read = |paths: &[PathBuf]| Manifests::read(paths, self.namespace.as_deref());
        let (applied, (files, objects)) = (read(&self.filename)?, self.deletions());
        // With a base, no manifests mean that all are deleted.
        let applied = match self.filename.first().filter(|_| self.base.is_empty()) {
            Some(path) => applied.not_empty(path)?,
            None => applied,
        };
        let mut deleted = vec![read(&self.base)?.without(&applied), read(&files)?];
        for word in objects {
            let target = object::parse(word, self.namespace.as_deref()).map_err(String::from)?;
            deleted.push(Manifests::named(cluster.objects(), &[&target.object], target.namespace.as_deref())?);
        }
        let patches: Result<Option<String>, QuestionError> =
            self.patch.as_deref().map(|path| patch::read(path, &cluster.nodes, self.namespace.as_deref())).transpose();
        let deletions: String = deleted.iter().map(Manifests::deleted).collect();
        let steps = [applied.applied(), deletions, patches?.unwrap_or(SETTLE.to_owned())].concat();
        let mut assumed = applied.left_out;
        assumed.extend(deleted.iter().filter_map(|manifests| manifests.not_in(cluster.objects())));
        if !self.filename.is_empty() && self.base.is_empty() && self.delete.is_empty() {
            assumed.push("the change deletes nothing; --base names its files as they were before".to_owned());
        }
        Ok(Some(Change { steps, assumed }))
    }

    fn scope(&self) -> Scope {
        let options = [("--max-unavailable", &self.max_unavailable), ("--max-surge", &self.max_surge)];
        let upgrade = options.into_iter().filter_map(|(name, value)| Some([name.to_owned(), value.clone()?]));
        Scope { kinds: self.only.clone(), every_node: self.every_node, upgrade: upgrade.flatten().collect() }
    }
}

/// Runs the command; returns the exit code.
pub(super) fn check(args: &CheckArgs) -> u8 {
    let meter = Meter::new();
    let code = checked(args, &meter).unwrap_or_else(|problem| {
        meter.clear();
        write_stderr(&format!("error: {problem}"));
        error_code(&problem.to_string())
    });
    meter.exit_code(code)
}

fn checked(args: &CheckArgs, meter: &Arc<Meter>) -> Result<u8, Failure> {
    let origin = args.cluster.origin(&[args.from.clone(), args.named.clone()].concat())?;
    let out = match &args.out {
        Some(named) => named.clone(),
        None => origin.project.output_folder()?.join("check"),
    };
    let others = [args.filename.clone(), args.base.clone(), args.deletions().0].concat();
    artifacts::check_folder(&out)?;
    let cluster = args.cluster.read(&origin, &others, meter)?;
    let seeds = match &args.seeds {
        Some(seeds) => asking::chosen_seeds(args.seed, seeds),
        None => vec![args.seed.or(origin.project.seed()).unwrap_or(1)],
    };
    let change = args.change(&cluster)?;
    let options = Options { seeds, scope: args.scope(), remedies: !args.no_remedies, change };
    meter.catch_signals()?;
    let check = threads::pool(None)?.install(|| Check::of(&cluster, &options))?;
    meter.clear();

    let json = format!("{:#}\n", serde_json::to_value(&check)?);
    print(&match (args.json, args.markdown) {
        (true, _) => json.clone(),
        (_, true) => report::markdown(&check),
        _ => report::text(&check, if args.details { Length::Whole } else { Length::Screen }),
    });

    let out = if check.interrupted.is_some() { Place::folder(out).for_interrupted(&FILES).choose(&FILES) } else { out };
    let written = write(&check, &json, &Place::folder(out.clone()))?;
    if !args.json && !args.markdown {
        let files = written.files.iter().filter_map(|path| path.file_name()?.to_str());
        print(&format!("\nwritten to {}: {}\n", out.display(), files.collect::<Vec<_>>().join(", ")));
    }
    let errors = check.survey.unanswered.iter().map(|one| {
        write_stderr(&format!("error: {}: {}", one.question, one.error));
        error_code(&one.error)
    });
    let verdict = if args.fail_on.is_some_and(|limit| check.level >= limit) { FAILED } else { FINE };
    let code = errors.fold(verdict.max(terminal::report(&written)), u8::max);
    Ok(args.strict.exit_code(code, !check.assumptions.is_empty()))
}

fn write(check: &Check, json: &str, place: &Place) -> Result<Written, Failure> {
    let chart = canvas::svg(&report::chart(check).scene(&Theme::light().with_width(WIDTH)))?;
    let mut output = Output::open(place, FILES)?;
    let (text, markdown) = (report::text(check, Length::Whole), report::markdown(check));
    let contents = [&text, json, &markdown, &report::page(check, &chart), &chart, &check.patch().yaml()];
    for (name, content) in FILES.files.iter().zip(contents).filter(|(_, content)| !content.is_empty()) {
        output.add(name, |out| out.write_all(content.as_bytes()));
    }
    Ok(output.finish())
}
