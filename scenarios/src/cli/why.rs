//! `wavetank why KIND/NAME [STATE]`: when and why an object reached a state, from the trace of a run.

use std::path::{Path, PathBuf};

use artifacts::stored::Stored;
use artifacts::writer;
use clap::{Args, ValueEnum};
use figures::chart_request::Source;
use wavetank_reports::story::{self, Log, Question, Story};

use super::error::{CommandError, CommandResult};
use super::object;
use super::which_run::WhichRun;
use super::{FINE, print};

/// Show when and why an object reached a state
#[derive(Debug, Args)]
#[command(after_help = "\
Follows the causes in the trace of a run backwards, from the state to the command or fault that caused it. The column SHARE is \
each step's share of the total time. Without STATE, the latest state is explained; for a Deployment, StatefulSet or \
DaemonSet, the latest rollout of all its pods.

Examples:
  wavetank why pod/web-0 Ready
  wavetank why deployment/web --run my-lab
  wavetank why pod/web-0 Deleted --as mermaid -o web-0.mmd
  wavetank why node/worker-2 Unknown --as waterfall -o node.png

States:
  pods      Created, Scheduled, Running, Ready, NotReady, Failing, Succeeded, Failed,
            Terminating, Deleted
  nodes     Created, Ready, NotReady, Unknown, Cordoned, Uncordoned, Deleted
  workloads Created, Changed, RolledOut, Deleted
  others    Created, Changed, Deleted")]
pub(super) struct WhyArgs {
    /// The object: pod/web-0, deployment/web, node/worker-1; with its namespace, shop:deployment/web
    #[arg(value_name = "KIND/NAME")]
    object: String,
    /// The state [default: the latest]
    #[arg(value_name = "STATE")]
    state: Option<String>,
    /// Namespace of the object; needed only if several namespaces have an object of that name
    #[arg(long, short, value_name = "NAME")]
    namespace: Option<String>,
    /// Which occurrence of the state to explain, counted from 1 [default: the last]
    #[arg(long, value_name = "N")]
    nth: Option<usize>,
    /// Show every record of the trace instead of a summary
    #[arg(long)]
    all: bool,
    /// What to print
    #[arg(long = "as", value_enum, value_name = "FORMAT", default_value = "text")]
    format: Shape,
    /// Print the steps as JSON
    #[arg(long, conflicts_with = "format")]
    json: bool,
    #[command(flatten)]
    run: WhichRun,
    /// Older spelling of --run
    #[arg(long = "out", value_name = "RUN", hide = true, conflicts_with = "run")]
    older_run: Option<PathBuf>,
    /// Write to this file instead of the terminal; names that end in .svg or .png get the waterfall
    #[arg(long = "output", short = 'o', value_name = "FILE")]
    file: Option<PathBuf>,
    /// Use dark colours for the waterfall
    #[arg(long)]
    dark: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum Shape {
    /// A line for each step
    Text,
    /// A sequence diagram for Mermaid
    Mermaid,
    /// A picture with a bar for each step, as SVG or PNG
    Waterfall,
    /// Older spelling of --json
    #[value(hide = true)]
    Json,
}

/// Pixels of the PNG per unit of the SVG.
const SCALE: f64 = 2.0;
/// Width and font size of the waterfall, for a whole slide. [px]
const SLIDE: (u32, f64) = (1200, 18.0);

/// Runs the command.
pub(super) fn why(args: &WhyArgs) -> CommandResult {
    print(&answer(args)?);
    Ok(FINE)
}

fn answer(args: &WhyArgs) -> Result<String, CommandError> {
    let target = object::parse(&args.object, args.namespace.as_deref())?;
    let run = args.run.open(args.older_run.as_deref())?;
    let log = log_of(&run)?;
    let question = Question {
        object: &target.object,
        namespace: target.namespace.as_deref(),
        state: args.state.as_deref(),
        nth: args.nth,
        all: args.all,
    };
    let story = Story::of(&log, &question)?;
    let bytes = shaped(&story, &run, args)?;
    match &args.file {
        None => String::from_utf8(bytes).map_err(|_| CommandError::user("a bitmap needs a file: give one with -o")),
        Some(path) => {
            writer::write(path, bytes)?;
            match (args.json, is_picture(path)) {
                (false, _) => Ok(format!("written       {}\n", path.display())),
                (true, true) => json(&story),
                (true, false) => Ok(String::new()),
            }
        }
    }
}

/// All records of a run, for stories.
pub(super) fn log_of(run: &Stored) -> Result<Log<'_>, CommandError> {
    let mut log = Log::new(run.setup(), run.zero()).with_faults(run.known_faults());
    run.each_record(|record| log.take(record))?;
    Ok(log)
}

fn shaped(story: &Story, run: &Stored, args: &WhyArgs) -> Result<Vec<u8>, CommandError> {
    let shape = match args.format {
        Shape::Text if args.file.as_deref().is_some_and(is_picture) => Shape::Waterfall,
        Shape::Text if args.json => Shape::Json,
        shape => shape,
    };
    match shape {
        Shape::Text => Ok(story::text(story).into_bytes()),
        Shape::Mermaid => Ok(story::mermaid(story).into_bytes()),
        Shape::Json => json(story).map(String::into_bytes),
        Shape::Waterfall => waterfall(story, run, args),
    }
}

fn waterfall(story: &Story, run: &Stored, args: &WhyArgs) -> Result<Vec<u8>, CommandError> {
    let theme = artifacts::charts::theme(run.folder(), &[])?;
    let theme = if args.dark { theme.darkened() } else { theme };
    let theme = theme.with_width(SLIDE.0).with_font_size(SLIDE.1).with_smallest(SLIDE.1);
    let drawn = if args.file.as_deref().is_some_and(is_bitmap) {
        story::png(story, &theme, SCALE)
    } else {
        story::svg(story, &theme).map(String::into_bytes)
    };
    Ok(drawn?)
}

fn json(story: &Story) -> Result<String, CommandError> {
    Ok(serde_json::to_string_pretty(story)? + "\n")
}

fn ends_with(path: &Path, wanted: &str) -> bool {
    path.extension().is_some_and(|ending| ending.eq_ignore_ascii_case(wanted))
}

/// Whether a file with this name is an SVG or a PNG.
pub(super) fn is_picture(path: &Path) -> bool {
    is_bitmap(path) || ends_with(path, "svg")
}

/// Whether a picture with this name is a PNG.
pub(super) fn is_bitmap(path: &Path) -> bool {
    ends_with(path, "png")
}

#[cfg(test)]
mod tests {
    use script::{Options, Script, Unwatched};
    use wavetank_engine::trace::packed::Wanted;

    use super::*;

    /// Runs a bundled script and passes its log to `check`, once from the live run and once from its files.
    fn with_logs(name: &str, check: impl Fn(&Log<'_>, &Log<'_>)) {
        let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("../scripts").join(name);
        let run = script::run(&Script::read(&path).unwrap(), &Options::default(), Box::new(Unwatched));
        let session = run.session.unwrap();
        let mut live = Log::new(session.world().setup(), session.zero());
        session.each_record(Wanted::All, |record| live.take(record)).unwrap();
        let folder = tempfile::tempdir().unwrap();
        let mut trace = std::fs::File::create(folder.path().join(artifacts::TRACE)).unwrap();
        session.trace_jsonl(&mut trace).unwrap();
        let stored = Stored::open(Some(folder.path())).unwrap();
        check(&live, &log_of(&stored).unwrap());
    }

    /// All stories of a run, by the names and states that a message lists.
    fn stories(log: &Log<'_>) -> Vec<Story> {
        let mut stories = Vec::new();
        for object in log.names() {
            let ask = |state| Story::of(log, &Question { object: &object, state, ..Question::default() });
            stories.extend(ask(None));
            stories.extend(story::State::ALL.into_iter().filter_map(|state| ask(Some(state.as_str())).ok()));
        }
        stories
    }

    #[test]
    fn no_step_is_before_its_cause_and_stored_runs_have_the_same_stories() {
        for script in ["lab/05-break-4-nodes.rhai", "what-if/rolling-update-traffic.rhai", "what-if/hpa-flapping.rhai"]
        {
            with_logs(script, |live, stored| {
                let stories = stories(live);
                assert!(stories.len() > 50, "{script}: {}", stories.len());
                for story in &stories {
                    let text = || format!("{script}: {}", story::text(story));
                    assert!(story.steps.len() <= story::MAX_STEPS + 5, "{}", text());
                    assert!(story.steps.windows(2).all(|pair| pair[0].at <= pair[1].at), "{}", text());
                    assert!(
                        story.steps.iter().all(|step| step.at + step.took as i64 <= story.at || !step.parts.is_empty())
                    );
                }
                assert!(stories == self::stories(stored), "{script}: the stored run has other stories");
            });
        }
    }
}
