//! `wavetank chart`: draws a picture of a finished run, for a slide or a page.

use std::path::PathBuf;

use artifacts::charts;
use clap::Args;
use figures::chart_request::{self, FigureRequest, Picture};
use figures::figure_text::{self, PodGrouping, Syntax};
use figures::film_request::{self, AnyKind, FilmError};
use wavetank_reports::Size;
use wavetank_reports::drawing::figure::{Colors, Note};
use wavetank_reports::pictures::{Detail, Kind};

use super::architecture::{self, Files};
use super::error::{CommandError, CommandResult};
use super::watch::{Watch, follow_stored_run};
use super::which_run::WhichRun;
use super::{FINE, print};
use super::{choose, figure};

/// The arguments of `wavetank chart`.
#[derive(Debug, Args)]
#[command(after_help = "\
Without --kind, the chart shows what has changed in the run. To choose the rows, \
brackets and notes yourself, save the output of --describe in a file, edit the file, and pass it to --figure.

Kinds:
  timeline      what each component did, and the state of each pod
  cascade       the chain of causes and effects from a command to a running pod
  waterfall     the steps of that chain, as bars on a time axis
  pods          the state of each pod, grouped by node, workload or version
  replicas      the desired pods of each workload, and how many are in each state
  nodes         the CPU and memory that pods request on each node, or the number of pods
  queues        the lengths of queues, such as the scheduler's
  losses        the requests that were lost
  series        metrics of etcd, the API server and traffic over time
  cluster       zones, nodes and pods at one moment, or before and after a change
  references    what refers to what: routes, selectors, mounts, role bindings and policies
  owners        the objects that own other objects, such as a Deployment and its ReplicaSets
  scheduling    why the scheduler chose a node: filter, score, bind
  sequence      the messages between the participants that you choose
  stages        how far requests get in the API server, from authentication to etcd
  architecture  an animation of requests, watch events and writes between the components

On a slide that is 13.33 inches wide, all text is at least 14 pt.

Examples:
  wavetank chart                            draw the main events of the latest run
  wavetank chart --choose                   see all pictures that fit the run, and copy the text of one
  wavetank chart --run my-lab --kind cascade -o cascade.pdf
  wavetank chart --of pod/web-0 -o web-0.png
  wavetank chart --describe > figure.toml
  wavetank chart --figure figure.toml --steps -o slides/step.svg
  wavetank chart --kind pods --by version --from \"the update\" --size half-slide -o update.svg
  wavetank chart --kind cluster --at drain --at end -o drain.svg
  wavetank chart --kind architecture -o cluster.svg -o cluster.gif
  wavetank chart --kind architecture --frames -o slides/step.png")]
pub(super) struct ChartArgs {
    #[command(flatten)]
    run: WhichRun,
    /// TOML file that describes the figure. Options on the command line override its keys
    #[arg(long, value_name = "FILE")]
    figure: Option<PathBuf>,
    /// Write a web page with all pictures that fit the run, each with the text to paste into a script, a lesson or a
    /// file [default file: pictures.html in the folder of the run]
    #[arg(long, conflicts_with_all = ["figure", "describe", "words", "kind", "lanes", "steps", "frames"])]
    choose: bool,
    /// Print the description of the figure as TOML, instead of drawing the figure
    #[arg(long, conflicts_with = "output")]
    describe: bool,
    /// Print the figure's labels as a table for wavetank.toml, where you can translate them
    #[arg(long, conflicts_with_all = ["output", "describe"])]
    words: bool,
    /// What to draw, such as timeline, pods, cluster or architecture; --help lists all kinds [default: the main events;
    /// timeline with --detail high; cascade with --of]
    #[arg(long, short, value_name = "KIND", value_parser = AnyKind::parse)]
    kind: Option<AnyKind>,
    /// Title of the figure; "" leaves the title out [default: the heading, mark or first comment]
    #[arg(long, value_name = "TEXT")]
    title: Option<String>,
    /// Line below the title [default: none]
    #[arg(long, value_name = "TEXT")]
    subtitle: Option<String>,
    /// Where the chart starts: a time such as 12s, the text of a `mark(…)` in the script, or an event [default: the
    /// first command, mark or fault]
    #[arg(long, value_name = "TIME|MARK")]
    from: Option<String>,
    /// Where the chart ends [default: when the cluster is idle]
    #[arg(long, value_name = "TIME|MARK")]
    to: Option<String>,
    /// The moment that is 0 on the time axis [default: the first mark]
    #[arg(long, value_name = "TIME|MARK")]
    zero: Option<String>,
    /// For the kinds cluster, references and owners: the moment to show; give --at twice for before and after
    /// [default: the end of the run]
    #[arg(long, value_name = "TIME|MARK")]
    at: Vec<String>,

    /// Rows to show, by their names or a part of their names. For the kind sequence, name the participants. For the
    /// kind nodes, you can also name cpu, memory or pods
    #[arg(long, value_name = "NAME,…", value_delimiter = ',')]
    lanes: Vec<String>,
    /// Show only this object and what belongs to it: pod/web-0, deployment/web or shop:deployment/web
    #[arg(long, value_name = "KIND/NAME")]
    of: Option<String>,
    /// Namespace of the object; needed only if several namespaces have an object of that name
    #[arg(long, short, value_name = "NAME")]
    namespace: Option<String>,
    /// Group pods by node, zone, workload or version [default: the grouping that shows the change best]
    #[arg(long, value_name = "GROUP")]
    by: Option<PodGrouping>,
    /// Colour pods by state, version or workload
    #[arg(long, value_name = "MEANING", value_parser = figure_text::colors)]
    colors: Option<Colors>,
    /// How much to show: low, normal (as much as fits) or high (everything, in a taller chart) [default: normal]
    #[arg(long, value_name = "LEVEL", value_parser = chart_request::detail)]
    detail: Option<Detail>,
    /// Draw light text on a dark background
    #[arg(long)]
    dark: bool,
    /// Where the figure will appear: slide, half-slide, page or column [default: slide]
    #[arg(long, value_name = "PLACE", value_parser = chart_request::size)]
    size: Option<Size>,
    #[command(flatten)]
    framing: figure::FramingArgs,
    /// File to write: .svg, .png or .pdf, and for the kind architecture also .gif; may be repeated [default: KIND.svg
    /// in the folder of the run]
    #[arg(long, short, value_name = "FILE")]
    output: Vec<PathBuf>,
    /// Write a numbered file for each mark, all with the same layout, for a slide that builds up step by step
    #[arg(long)]
    steps: bool,
    /// For the kind architecture: write a numbered file for each step, instead of one animation
    #[arg(long)]
    frames: bool,
    /// TrueType or OpenType font for characters that are not in the built-in font; may be repeated
    #[arg(long, value_name = "FILE")]
    font: Vec<PathBuf>,
    #[command(flatten)]
    pub(super) watch: Watch,
}

/// Runs the command.
pub(super) fn chart(args: &ChartArgs) -> CommandResult {
    print(&drawn(args)?);
    Ok(FINE)
}

fn drawn(args: &ChartArgs) -> Result<String, CommandError> {
    let request = request(args)?;
    if args.choose {
        let run = args.run.open()?;
        follow_stored_run(&run);
        return choose::write_page(&request, &run, &charts::theme(run.folder(), &args.font)?, &args.output);
    }
    request.check_kind()?;
    if request.has_frames && !request.moves {
        return Err(FilmError::NoFrames.into());
    }
    if args.describe {
        request.needs_rows("describe")?;
    }

    let formats = args.output.iter().filter(|_| !request.moves).map(|path| Picture::of(&path.to_string_lossy()));
    let mut formats = formats.collect::<Result<Vec<Picture>, _>>()?;
    let run = args.run.open()?;
    follow_stored_run(&run);
    let theme = charts::theme(run.folder(), &args.font)?.with_framing(request.framing);
    if request.moves && args.words {
        let film = film_request::film(&request, &run, &theme)?;
        return Ok(film.words_toml());
    }
    if request.moves {
        let files = Files {
            paths: &args.output,
            name: request.file.as_deref(),
            has_frames: request.has_frames,
            is_transparent: request.framing.is_transparent,
        };
        return architecture::write(&request, &run, &theme, &files);
    }

    let drawn = request.figure(&run, &run.name(), &theme)?;
    if args.describe {
        return Ok(figure_text::print(&request, &drawn, Syntax::Toml));
    }
    if args.words {
        return Ok(drawn.scene.words_toml(&theme));
    }

    let mut out = String::new();
    for (path, picture) in args.output.iter().zip(&formats) {
        out += &figure::write(&drawn, path, *picture, true)?;
    }
    if args.output.is_empty() {
        let name = file_name(&request);
        formats.push(Picture::of(&name)?);
        out += &figure::write(&drawn, &run.folder().join(name), formats[0], false)?;
    }

    figure::warn_of_glyphs(&drawn, &formats);
    figure::warn_of_height(&request, &drawn);
    Ok(format!("{out}description   {}\n", drawn.scene.description))
}

/// The name in the folder of the run, where timeline.svg is the run's own chart.
fn file_name(request: &FigureRequest) -> String {
    request.file.clone().unwrap_or_else(|| match request.chosen_kind() {
        AnyKind::Still(Kind::Timeline) => "chart.svg".to_owned(),
        kind => format!("{}.svg", kind.as_str()),
    })
}

/// The description in the file, with the flags in place of its keys.
fn request(args: &ChartArgs) -> Result<FigureRequest, CommandError> {
    let mut request = figure::read(args.figure.as_deref())?;
    if let Some(kind) = args.kind {
        request.set_kind(kind);
    }
    request.detail = args.detail.unwrap_or(request.detail);
    request.size = args.size.unwrap_or(request.size);
    request.dark |= args.dark;
    args.framing.apply_to(&mut request.framing);
    request.has_frames |= args.frames;

    let it = &mut request.description;
    for (key, flag) in [
        (&mut it.title, &args.title),
        (&mut it.subtitle, &args.subtitle),
        (&mut it.from, &args.from),
        (&mut it.to, &args.to),
        (&mut it.zero, &args.zero),
        (&mut request.of, &args.of),
        (&mut request.namespace, &args.namespace),
    ] {
        *key = flag.clone().or(key.take());
    }

    args.by.into_iter().for_each(|by| by.apply_to(it));
    if !args.at.is_empty() {
        it.at = Some(args.at.iter().map(|at| Note { at: at.clone(), text: at.clone(), row: None }).collect());
    }
    it.colors = args.colors.or(it.colors);
    it.steps = it.steps.take().or(args.steps.then(Vec::new));
    if !args.lanes.is_empty() {
        it.rows = None;
        it.lanes.clone_from(&args.lanes);
    }

    figure::split_object(&mut request)?;
    Ok(request)
}
