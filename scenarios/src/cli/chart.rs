//! `wavetank chart`: draws a picture of a finished run, for a slide or a page.

use std::path::PathBuf;

use artifacts::charts::Drawings;
use artifacts::writer::{self, Batch};
use clap::Args;
use simulation::chart_request::{self, Grouping, Picture, Request};
use simulation::film_request::{AnyKind, FilmError};
use wavetank_reports::Size;
use wavetank_reports::font::MissingGlyphs;
use wavetank_reports::pictures::{Detail, Kind};

use super::architecture::{self, Files};
use super::object;
use super::which_run::WhichRun;
use super::{ERROR, FINE, print, write_stderr};

/// Draw a chart of a run for a slide or a page
#[derive(Debug, Args)]
#[command(after_help = "\
Without --kind, the chart shows the lesson of the run, and its title states the finding.

Kinds:
  timeline   what each component did, and the state of each pod
  cascade    causes and effects, from a command to a running pod
  waterfall  the same steps on a time axis
  pods       the state of each pod, by node, workload or version
  replicas   desired, existing and ready pods of each workload
  nodes      what pods request of each node: CPU and memory, or their number
  queues     what waits, and how much
  losses     requests that were lost
  series     measured quantities of etcd, the API server and traffic
  architecture
             the components, with requests, watch events and writes moving between them, step by step

On a slide of 13.33 inches, all text is at least 14 pt.

Examples:
  wavetank chart
  wavetank chart --run my-lab --kind cascade -o cascade.pdf
  wavetank chart --kind pods --by version --from \"the update\" --size half-slide -o update.svg
  wavetank chart --of pod/web-0 --dark -o web-0.png
  wavetank chart --kind architecture -o cluster.svg -o cluster.gif
  wavetank chart --kind architecture --frames -o slides/step.png")]
pub(super) struct ChartArgs {
    #[command(flatten)]
    run: WhichRun,
    /// Older spelling of --run
    #[arg(value_name = "RUN", hide = true, conflicts_with = "run")]
    older_run: Option<PathBuf>,
    /// What to draw [default: the lesson; timeline with --lanes, --by or --detail high; cascade with --of]
    #[arg(long, short, value_name = "KIND", value_parser = AnyKind::parse)]
    kind: Option<AnyKind>,
    /// Title of the chart; an empty one leaves it out [default: the finding]
    #[arg(long, value_name = "TEXT")]
    title: Option<String>,
    /// First moment: a time such as 12s, or the text of a mark [default: the first command, mark or fault]
    #[arg(long, value_name = "TIME|MARK")]
    from: Option<String>,
    /// Last moment [default: when the cluster is idle]
    #[arg(long, value_name = "TIME|MARK")]
    to: Option<String>,
    /// Components, pods, nodes or panels to show, by part of their names; for nodes also cpu, memory, pods
    #[arg(long, value_name = "NAME,…", value_delimiter = ',')]
    lanes: Vec<String>,
    /// Only one object and what belongs to it: pod/web-0, deployment/web or shop:deployment/web
    #[arg(long, value_name = "KIND/NAME")]
    of: Option<String>,
    /// Namespace of the object; needed only if several namespaces have an object of that name
    #[arg(long, short, value_name = "NAME")]
    namespace: Option<String>,
    /// Group pods by node, workload or version [default: what shows the change]
    #[arg(long, value_name = "GROUP")]
    by: Option<Grouping>,
    /// How much to show: low, normal (what fits) or high (everything, as high as necessary)
    #[arg(long, value_name = "LEVEL", default_value = "normal", value_parser = chart_request::detail)]
    detail: Detail,
    /// Light text on a dark background
    #[arg(long)]
    dark: bool,
    /// Where the chart will appear: slide, half-slide, page or column
    #[arg(long, value_name = "PLACE", default_value = "slide", value_parser = chart_request::size)]
    size: Size,
    /// File to write: .svg, .png or .pdf, for architecture also .gif; may be repeated [default: KIND.svg in the
    /// folder of the run]
    #[arg(long, short, value_name = "FILE")]
    output: Vec<PathBuf>,
    /// For architecture: a numbered file for each step, instead of one animation
    #[arg(long)]
    frames: bool,
    /// TrueType or OpenType font for characters that the built-in font lacks; may be repeated
    #[arg(long, value_name = "FILE")]
    font: Vec<PathBuf>,
}

/// Runs the command; returns the exit code.
pub(super) fn chart(args: &ChartArgs) -> u8 {
    match drawn(args) {
        Ok(text) => {
            print(&text);
            FINE
        }
        Err(problem) => {
            write_stderr(&format!("error: {problem}"));
            ERROR
        }
    }
}

fn drawn(args: &ChartArgs) -> Result<String, String> {
    let moves = args.kind == Some(AnyKind::Architecture);
    if args.frames && !moves {
        return Err(FilmError::NoFrames.to_string());
    }
    let formats = args.output.iter().filter(|_| !moves).map(|path| Picture::of(&path.to_string_lossy()));
    let formats = formats.collect::<Result<Vec<Picture>, String>>()?;
    let theme = Drawings::with_fonts(&args.font)?.theme;
    let target = args.of.as_deref().map(|of| object::parse(of, args.namespace.as_deref())).transpose()?;
    let run = args.run.open(args.older_run.as_deref())?;
    let request = Request {
        kind: args.kind.and_then(AnyKind::still),
        title: args.title.clone(),
        from: args.from.clone(),
        to: args.to.clone(),
        lanes: args.lanes.clone(),
        of: target.as_ref().map(|target| target.object.clone()),
        namespace: target.and_then(|target| target.namespace),
        by: args.by.map(|by| by.0),
        detail: args.detail,
        dark: args.dark,
        size: args.size,
    };
    if moves {
        let files = Files { paths: &args.output, has_frames: args.frames };
        return architecture::write(&request, &run, &theme, &files).map_err(|error| error.to_string());
    }
    let scene = request.scene(&run, &run.name(), &theme)?;
    let mut files: Vec<(PathBuf, Picture)> = args.output.iter().cloned().zip(formats).collect();
    for (path, picture) in &files {
        writer::write(path, picture.draw(&scene)?)?;
    }
    if files.is_empty() {
        let kind = request.chosen_kind();
        // timeline.svg is the run's own chart.
        let name = if kind == Kind::Timeline { "chart" } else { kind.as_str() };
        let mut batch = Batch::new(run.folder());
        files.push((batch.add(&format!("{name}.svg"), Picture::Svg.draw(&scene)?)?, Picture::Svg));
        batch.finish()?;
    }

    let out: String = files.iter().map(|(path, _)| format!("written       {}\n", path.display())).collect();
    if files.iter().any(|(_, picture)| *picture != Picture::Svg) {
        let mut missing = MissingGlyphs::default();
        scene.find_missing_glyphs(&mut missing);
        missing.sentences().iter().for_each(|warning| write_stderr(&format!("warning: {warning}")));
    }
    Ok(format!("{out}description   {}\n", scene.description))
}
