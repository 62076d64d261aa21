//! `wavetank diff RUN1 RUN2`: where two runs diverge and why, their outcomes in a table, and both in one chart.

use std::path::PathBuf;

use artifacts::stored::{self, Stored};
use artifacts::writer;
use clap::Args;
use serde_json::json;
use wavetank_engine::kernel::Instant;
use wavetank_reports::story::Differences;
use wavetank_reports::timeline::{self, Lane, LaneGroup, PodGroups};
use wavetank_reports::{Theme, Timeline, from_trace};

use super::why::{is_bitmap, log_of};
use super::{ERROR, FINE, print, print_json, write_stderr};

/// Compare two runs: where they diverge, and why
#[derive(Debug, Args)]
#[command(after_help = "\
Objects are matched by their owner and their order, because generated names differ between seeds. The report has the outcomes \
that differ, such as lost requests, the first difference in what happened to an object, the largest delay, and a table.

Examples:
  wavetank run my-lab.rhai --seed 1 --out seed-1
  wavetank run my-lab.rhai --seed 2 --out seed-2
  wavetank diff seed-1 seed-2
  wavetank diff seed-1 seed-2 -o both.svg
  wavetank diff                     the two latest runs in out/")]
pub(super) struct DiffArgs {
    /// The first run: its folder, or its name in out/ [default: the one before the latest in out/]
    #[arg(value_name = "RUN1")]
    one: Option<PathBuf>,
    /// The second run [default: the latest in out/, apart from RUN1]
    #[arg(value_name = "RUN2")]
    two: Option<PathBuf>,
    /// Draw both runs on one time axis into this file, .svg or .png
    #[arg(long = "output", short = 'o', value_name = "FILE")]
    file: Option<PathBuf>,
    /// Use dark colours for the chart
    #[arg(long)]
    dark: bool,
    /// Print the differences as JSON
    #[arg(long)]
    json: bool,
}

/// Pixels of the PNG per unit of the SVG.
const SCALE: f64 = 2.0;

/// Runs the command; returns the exit code.
pub(super) fn diff(args: &DiffArgs) -> u8 {
    match compared(args) {
        Ok(()) => FINE,
        Err(problem) => {
            write_stderr(&format!("error: {problem}"));
            ERROR
        }
    }
}

/// The runs that are named, and the latest ones in the place of those that are not.
fn open(args: &DiffArgs) -> Result<[Stored; 2], String> {
    let open = |run: &PathBuf| Stored::open(Some(run));
    if let (Some(one), Some(two)) = (&args.one, &args.two) {
        return Ok([open(one)?, open(two)?]);
    }
    let named = args.one.as_ref().map(open).transpose()?;
    let folder = named.as_ref().and_then(|run| run.folder().canonicalize().ok());
    let out = stored::out()?.display().to_string();
    let mut others = stored::runs();
    others.retain(|run| run.canonicalize().ok() != folder);
    let runs = match (named, others.as_slice()) {
        (Some(one), [.., two]) => [one, open(two)?],
        (None, [.., one, two]) => [open(one)?, open(two)?],
        _ => {
            return Err(format!(
                "there are no two runs in {out}/ to compare\nhelp: name both: `wavetank diff RUN1 RUN2`"
            ));
        }
    };
    let [one, two] = runs.each_ref().map(|run| run.folder().display());
    write_stderr(&format!("note: comparing {one} with {two}; `wavetank diff RUN1 RUN2` names others"));
    Ok(runs)
}

fn compared(args: &DiffArgs) -> Result<(), String> {
    let runs = open(args)?;
    let names = names(&runs);
    let names = [names[0].as_str(), names[1].as_str()];
    let logs = [log_of(&runs[0])?, log_of(&runs[1])?];
    let accounts = [runs[0].account()?, runs[1].account()?];
    let differences = Differences::of(logs.each_ref(), names).with_accounts(accounts.each_ref(), names);
    let mut text = differences.text(names);
    if let Some(path) = &args.file {
        let chart = together([timeline_of(&runs[0])?, timeline_of(&runs[1])?], names);
        let theme = if args.dark { Theme::dark() } else { Theme::light() };
        let drawn = match is_bitmap(path) {
            true => timeline::png(&chart, &theme, SCALE),
            false => timeline::svg(&chart, &theme).map(String::into_bytes),
        };
        let drawn = drawn.map_err(|error| error.to_string())?;
        writer::write(path, drawn)?;
        text += &format!("\nwritten       {}\n", path.display());
    }
    if args.json {
        let figures = differences.rows.iter().map(|row| json!({"name": row.name, "values": row.values}));
        print_json(&json!({
            "runs": names, "outcomes": differences.outcomes,
            "lacks_trace": differences.lacks_trace,
            "first_difference": differences.first.as_ref().or(differences.outcomes.first()), "largest_delay": differences.delay,
            "figures": figures.collect::<Vec<_>>(),
        }));
    } else {
        print(&text);
    }
    Ok(())
}

/// The names of the folders, or their paths if these are the same.
fn names(runs: &[Stored; 2]) -> [String; 2] {
    let names = [runs[0].name(), runs[1].name()];
    match names[0] == names[1] {
        false => names,
        true => [0, 1].map(|run| runs[run].folder().display().to_string()),
    }
}

fn timeline_of(run: &Stored) -> Result<Timeline, String> {
    let end = run.header().end.unwrap_or_default();
    let end = Instant::from_nanos(run.zero().as_nanos() + end);
    let mut builder = from_trace::Builder::new(run.setup(), run.zero(), end);
    run.each_record(|record| builder.take(record))?;
    Ok(builder.finish(""))
}

/// One chart with each lane twice, and the pods grouped by run.
fn together([one, two]: [Timeline; 2], names: [&str; 2]) -> Timeline {
    let mut chart = Timeline {
        title: format!("{} and {}", names[0], names[1]),
        subtitle: format!("{} | {}", one.subtitle, two.subtitle),
        end: one.end.max(two.end),
        pod_groups: PodGroups::Node,
        marks: one.marks.clone(),
        ..Timeline::default()
    };
    let mut others: Vec<Lane> = two.lanes;
    for lane in one.lanes {
        let partner = others.iter().position(|other| other.name == lane.name && other.group == lane.group);
        let (name, group) = (lane.name.clone(), lane.group);
        chart.lanes.push(named(lane, names[0]));
        match partner {
            Some(place) => chart.lanes.push(named(others.remove(place), names[1])),
            None => chart.lanes.push(named(empty(name, group), names[1])),
        }
    }
    chart.lanes.extend(others.into_iter().map(|lane| named(lane, names[1])));
    // Lanes of one group stand together.
    chart.lanes.sort_by_key(|lane| lane.group);
    for (timeline_pods, name) in [(one.pods, names[0]), (two.pods, names[1])] {
        chart.pods.extend(timeline_pods.into_iter().map(|mut pod| {
            pod.node = Some(name.to_owned());
            pod
        }));
    }
    for (bands, name) in [(one.bands, names[0]), (two.bands, names[1])] {
        chart.bands.extend(bands.into_iter().map(|mut band| {
            band.label = format!("{} ({name})", band.label);
            band
        }));
    }
    chart.bands.sort_by_key(|band| band.start);
    chart
}

fn named(lane: Lane, run: &str) -> Lane {
    Lane { name: format!("{} · {run}", lane.name), ..lane }
}

fn empty(name: String, group: LaneGroup) -> Lane {
    Lane { name, group, spans: Vec::new(), ticks: Vec::new() }
}
