//! `wavetank why KIND/NAME [STATE]`: what an object waits for, and when and why it reached a state.

mod forms;
mod scheduling;

use std::fmt::Display;
use std::path::PathBuf;

use artifacts::stored::Stored;
use artifacts::writer::{self, Audience};
use clap::{Args, ValueEnum};
use diagnostics::{Hint, PathText};
use figures::chart_request::Source;
use simulation::target::{Target, select_for_story};
use wavetank_engine::kernel::Duration;
use wavetank_reports::drawing::{ChartData, Observer};
use wavetank_reports::story::{self, Log, NoStory, Question, Story};

use self::forms::Asked;
use super::allow_read::AllowRead;
use super::error::{CommandError, CommandResult};
use super::figure::is_picture;
use super::which_run::WhichRun;
use super::{FINE, print, write_stderr};

/// The arguments of `wavetank why`.
#[derive(Debug, Args)]
#[command(after_help = "\
If the object is not as it should be at the end of the run, the answer begins with what it waits for: a chain of \
objects that ends at a missing object, a field or a fault.

For lost requests, a workload that was short of pods, or the outage of a component, wavetank runs the script again \
without each command and fault. A step is a cause if leaving it out removes most of the trouble with three seeds. \
These reruns write no files.

wavetank then follows the trace backwards, from the state to the command or fault that came first. The column SHARE \
shows each step's share of the total time. Without STATE, wavetank explains the longest trouble of an object or a \
component, or else the object's latest state or rollout. For traffic/NAME, wavetank explains each burst of lost requests. \
For kubectl, it explains the commands that have failed or were slow.

With --scheduling, wavetank shows a scheduling attempt of a pod instead: what moved the pod into the active queue, \
which filters rejected which nodes and why, the scores of the remaining nodes, and which pods were preempted. In a \
cluster of more than 100 nodes, the report names the 20 best nodes and 20 nodes for each reason, and counts the rest.

Examples:
  wavetank why service/web                  what is wrong with it?
  wavetank why deployment/web -o chain.svg  draw what it waits for
  wavetank why pod/web-0 Ready              what happened until the pod was ready?
  wavetank why pod/web-0 --scheduling       why is the pod on its node, or why is it pending?
  wavetank why deployment/web RolledOut     what happened in the latest rollout?
  wavetank why 'pods -l app=web' Ready      which pod was ready last, and why?
  wavetank why deployment/web NotReady      why did it last lose a ready pod?
  wavetank why traffic/web                  which step lost the requests?
  wavetank why traffic/web -o proof.svg     draw the run above the run without that step
  wavetank why kubectl                      why did commands fail, or take so long?
  wavetank why etcd --nth 1                 what caused the first outage of etcd?
  wavetank why pod/web-0 Deleted --as mermaid -o web-0.mmd
  wavetank why node/worker-2 Unknown --as waterfall -o node.png
  wavetank why pod/web-0 --scheduling --attempt 1 -o scores.svg -o scores.png

States:
  pods        Created, Unschedulable, Scheduled, Running, Ready, NotReady, Failing,
              Restarted, Evicted, Succeeded, Failed, Terminating, Deleted
  nodes       Created, Ready, NotReady, Unknown, Cordoned, Uncordoned, Deleted
  workloads   Created, Changed, RolledOut, Deleted; for any of their pods:
              Unschedulable, NotReady, Failing, Restarted, Evicted, Failed
  any object  Created, Changed, Deleted, and every condition and phase that the script
              function `wait` accepts, such as Complete, Ready=False or Bound
  components  Down, NoLeader, Full, Disturbed, Unhealthy, Started, Leading
  troubles    every word that the summary of the run prints for one, such as
              \"short of ready pods\" (or Short), or CrashLoopBackOff")]
pub(super) struct WhyArgs {
    /// An object such as pod/web-0 or shop:deployment/web, a component such as etcd, kubectl, or traffic/NAME
    #[arg(value_name = "KIND/NAME")]
    object: String,
    /// The state to explain, such as Ready or Deleted [default: the object's latest state]
    #[arg(value_name = "STATE")]
    state: Option<String>,
    /// Namespace of the object; needed only if several namespaces have an object of that name
    #[arg(long, short, value_name = "NAME")]
    namespace: Option<String>,
    /// Show why the scheduler put the pod on its node, or why the pod cannot be scheduled
    #[arg(long, conflicts_with_all = OF_STATES)]
    scheduling: bool,
    /// Show this scheduling attempt, counted from 1; implies --scheduling [default: the last attempt]
    #[arg(long, value_name = "N", conflicts_with_all = OF_STATES)]
    attempt: Option<u32>,
    /// Which outage, burst, rollout or arrival in the state to explain, counted from 1 [default: the longest trouble,
    /// or else the last]
    #[arg(long, value_name = "N")]
    nth: Option<usize>,
    /// Show every record of the trace instead of a summary
    #[arg(long)]
    all: bool,
    /// Format of the answer
    #[arg(long = "as", value_enum, value_name = "FORMAT", default_value = "text")]
    format: Shape,
    /// Print the answer as JSON
    #[arg(long, conflicts_with = "format")]
    json: bool,
    #[command(flatten)]
    run: WhichRun,
    /// Write the answer to this file; a .svg or .png file gets a diagram of what the object still waits for, or else
    /// the proof of the cause, or else a waterfall chart. With --scheduling, draw a heatmap of the nodes into this .svg
    /// or .png file; -o may then be repeated
    #[arg(long = "output", short = 'o', value_name = "FILE")]
    files: Vec<PathBuf>,
    /// Use dark colours for the picture
    #[arg(long)]
    dark: bool,
    /// Limit on the simulated events of all reruns together; 0 makes no rerun
    #[arg(long, value_name = "N", default_value_t = reruns::MAX_EVENTS)]
    max_events: u64,
    #[command(flatten)]
    allowed: AllowRead,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum Shape {
    /// A line for each step
    Text,
    /// A sequence diagram for Mermaid
    Mermaid,
    /// A chart with a bar for each step, as SVG or PNG
    Waterfall,
    /// A diagram of what the object waits for, as SVG or PNG
    Chain,
    /// A chart of the run above the run without the cause, as SVG or PNG
    Proof,
}

/// The arguments that have no meaning with `--scheduling`.
const OF_STATES: [&str; 4] = ["state", "nth", "all", "format"];

/// Runs the command.
pub(super) fn why(args: &WhyArgs) -> CommandResult {
    if args.scheduling || args.attempt.is_some() {
        return scheduling::explain(args);
    }
    if args.files.len() > 1 {
        return Err(CommandError::user("-o may be repeated only with --scheduling").with_hint("name one file"));
    }

    print(&answer(args)?);
    Ok(FINE)
}

fn answer(args: &WhyArgs) -> Result<String, CommandError> {
    args.allowed.apply()?;
    let run = args.run.open()?;
    let (log, chart_data) = read_run(&run)?;
    let log = log.with_run(&chart_data).looking_back();
    let story = find_story(&log, args)?;
    let is_unwell = story.waits.is_some() && story.waits_at >= chart_data.account().end as i64;
    let asked = Asked { args, run: &run, story: &story, end: chart_data.account().end, is_unwell };

    let bytes = asked.write_answer()?;
    match args.files.first() {
        None => {
            String::from_utf8(bytes).map_err(|_| CommandError::user("a PNG cannot be printed; name a file with -o"))
        }
        Some(path) => {
            writer::write(path, bytes, &Audience::PUBLIC)?;
            match (args.json, is_picture(path)) {
                (false, _) => Ok(format!("written       {}\n", path.to_text())),
                (true, true) => asked.write_json(),
                (true, false) => Ok(String::new()),
            }
        }
    }
}

/// Reads the trace once. Most answers need nothing else, so another file that is damaged is no error.
fn read_run(run: &Stored) -> Result<(Log<'_>, ChartData), CommandError> {
    let end = run.zero() + Duration::from_nanos(Source::end(run).unwrap_or(0));
    let mut observer = Observer::new(run.setup(), run.zero(), end, run.present());
    let mut log = Log::new(run.setup(), run.zero());
    run.each_record(|record| {
        observer.take(record);
        log.take(record);
    })?;

    let warn = |problem: &dyn Display| write_stderr(&format!("warning: {problem}"));
    let chart_data = match run.account().inspect_err(|problem| warn(problem)) {
        Ok(account) => ChartData::with_account(observer, account, Vec::new()),
        Err(_) => ChartData::new(observer, Vec::new()),
    };
    let history = run.object_history().inspect_err(|problem| warn(problem)).ok().flatten();
    Ok((log, chart_data.with_history(history)))
}

fn find_story(log: &Log<'_>, args: &WhyArgs) -> Result<Story, CommandError> {
    let refuse = |problem: NoStory| CommandError::user(problem.message).with_hints(problem.hint.map(Hint::new));
    let question =
        Question { object: &args.object, namespace: None, state: args.state.as_deref(), nth: args.nth, all: args.all };
    if let Some(story) = Story::find_beyond_objects(log, &question).map_err(refuse)? {
        return Ok(story);
    }

    let target = Target::parse(&args.object)?.in_namespace(args.namespace.as_deref())?;
    story::explain_last(log, &[select_for_story(&target)?], &question).map_err(refuse)
}

/// All records of a run, for stories.
pub(super) fn log_of(run: &Stored) -> Result<Log<'_>, CommandError> {
    let mut log = Log::new(run.setup(), run.zero());
    run.each_record(|record| log.take(record))?;
    Ok(log)
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use script::{Options, Script, Unwatched};
    use trace_file::packed::Wanted;
    use wavetank_reports::story::State;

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
        let stored = Stored::find(Some(folder.path())).unwrap();
        check(&live, &log_of(&stored).unwrap());
    }

    /// All stories of a run, by the names and states that a message lists.
    fn stories(log: &Log<'_>) -> Vec<Story> {
        let mut stories = Vec::new();
        for object in log.names() {
            let ask = |state| Story::find(log, &Question { object: &object, state, ..Question::default() });
            stories.extend(ask(None));
            stories.extend(State::ALL.into_iter().filter_map(|state| ask(Some(state.as_str())).ok()));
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
