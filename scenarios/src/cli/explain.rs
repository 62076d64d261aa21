//! `wavetank why pod/NAME --scheduling`, and its older spelling `wavetank explain`: the scheduler's decisions about a
//! pod, from the trace of a run.

use std::fs::File;
use std::io::BufReader;
use std::path::{Path, PathBuf};

use artifacts::stored::Stored;
use artifacts::writer;
use clap::Args;
use diagnostics::{PathText, Place};
use simulation::explaining::{Decisions, pod_name};
use wavetank_reports::explanation::{Explanation, heatmap, text};

use super::error::{CommandError, CommandResult};
use super::figure::{is_bitmap, is_picture};
use super::object;
use super::which_run::WhichRun;
use super::{FINE, print};

/// The arguments of `wavetank explain`.
#[derive(Debug, Args)]
#[command(after_help = "\
Shows why the scheduler put a pod on its node, or why the pod cannot be scheduled. `wavetank why --help` describes \
the report.

Examples:
  wavetank explain pod/web-0
  wavetank explain pod/web-0 -n shop --attempt 1 --run my-lab
  wavetank explain pod/web-0 -o why.svg -o why.png")]
pub(super) struct ExplainArgs {
    /// The pod: pod/NAME or NAME. With a namespace: shop:pod/NAME
    #[arg(value_name = "POD")]
    pub pod: String,
    /// Namespace of the pod; needed only if several namespaces have a pod of that name
    #[arg(long, short, value_name = "NAME")]
    pub namespace: Option<String>,
    /// Which scheduling attempt to show, counted from 1 [default: the last attempt]
    #[arg(long, value_name = "N")]
    pub attempt: Option<u32>,
    #[command(flatten)]
    pub run: WhichRun,
    /// Older spelling of --run
    #[arg(long = "out", value_name = "RUN", hide = true, conflicts_with = "run")]
    pub older_run: Option<PathBuf>,
    /// Draw a heatmap of the attempt into this file, .svg or .png; may be repeated
    #[arg(long, short, value_name = "FILE", value_parser = picture)]
    pub output: Vec<PictureFile>,
    /// Older spelling of --output; the file is an SVG whatever its name
    #[arg(long, value_name = "FILE", hide = true)]
    pub svg: Option<PathBuf>,
    /// The same for a PNG
    #[arg(long, value_name = "FILE", hide = true)]
    pub png: Option<PathBuf>,
    /// Use dark colours for the heatmap
    #[arg(long)]
    pub dark: bool,
    /// Print the attempt as JSON instead of tables
    #[arg(long)]
    pub json: bool,
}

/// Pixels of the PNG per unit of the SVG.
const SCALE: f64 = 2.0;

/// This is not a plain `PathBuf`, because `letter_case` would replace the parser of that type.
#[derive(Clone, Debug)]
pub(super) struct PictureFile(pub PathBuf);

fn picture(text: &str) -> Result<PictureFile, &'static str> {
    if is_picture(Path::new(text)) { Ok(PictureFile(text.into())) } else { Err("the name must end in .svg or .png") }
}

/// Runs the command.
pub(super) fn explain(args: &ExplainArgs) -> CommandResult {
    let target = object::parse(&args.pod, args.namespace.as_deref())?;
    let name = pod_name(&target.object)?;
    let run = args.run.open(args.older_run.as_deref())?;
    let trace = run.trace();
    let place = run.trace().to_text();
    let open = || File::open(trace).map(BufReader::new).map_err(|error| format!("cannot read {place}: {error}"));
    let failed = |problem: String| CommandError::user(problem).at(Place::file(trace));
    let decisions = Decisions::read(open()?, name).map_err(failed)?;
    let pod = decisions.of(&target.object, target.namespace.as_deref()).map_err(failed)?;
    let mut causes = decisions.causes(pod);
    while causes.read(open()?).map_err(failed)? {}
    let attempts = decisions.attempts(pod, &causes);
    let why = chosen(&attempts, args.attempt, pod)?;
    let mut out = match (args.json, attempts.len()) {
        (true, _) => serde_json::to_string_pretty(why)? + "\n",
        (false, 1) => text::whole(why),
        (false, _) => format!("{}\n{}", text::attempts(&attempts), text::whole(why)),
    };
    for path in draw(args, &run, why)? {
        if !args.json {
            out += &format!("written       {}\n", path.to_text());
        }
    }
    print(&out);
    Ok(FINE)
}

fn chosen<'a>(attempts: &'a [Explanation], wanted: Option<u32>, pod: &str) -> Result<&'a Explanation, CommandError> {
    let found = match wanted {
        None => attempts.last(),
        Some(number) => attempts.iter().find(|why| why.attempt == number),
    };
    found.ok_or_else(|| {
        let numbers: Vec<String> = attempts.iter().map(|why| why.attempt.to_string()).collect();
        let wanted = wanted.unwrap_or_default();
        CommandError::user(format!("pod {pod} has no attempt {wanted}; its attempts are {}", numbers.join(", ")))
    })
}

fn draw(args: &ExplainArgs, run: &Stored, why: &Explanation) -> Result<Vec<PathBuf>, CommandError> {
    if args.output.is_empty() && args.svg.is_none() && args.png.is_none() {
        return Ok(Vec::new());
    }

    let theme = artifacts::charts::theme(run.folder(), &[])?;
    let theme = if args.dark { theme.darkened() } else { theme };
    let named = args.output.iter().map(|PictureFile(path)| (path, is_bitmap(path)));
    let older = args.svg.iter().map(|path| (path, false)).chain(args.png.iter().map(|path| (path, true)));
    let mut written = Vec::new();
    for (path, is_png) in named.chain(older) {
        let drawn =
            if is_png { heatmap::png(why, &theme, SCALE) } else { heatmap::svg(why, &theme).map(String::into_bytes) };
        writer::write(path, drawn?)?;
        written.push(path.clone());
    }
    Ok(written)
}
