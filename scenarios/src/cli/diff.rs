//! `wavetank diff RUN1 RUN2`: where two runs diverge and why, their outcomes in a table, and both in one chart.

use std::path::{Path, PathBuf};

use artifacts::charts;
use artifacts::stored::{self, Stored};
use clap::{ArgGroup, Args};
use diagnostics::{Hint, PathText};
use figures::chart_request::{self, FigureRequest, Picture};
use figures::figure_text::{self, Syntax};
use serde_json::json;
use wavetank_reports::Size;
use wavetank_reports::drawing::figure::Figure;
use wavetank_reports::story::Differences;

use super::error::{CommandError, CommandResult};
use super::shell_words::path_word;
use super::which_run::open_named;
use super::why::log_of;
use super::{FINE, figure, print, print_json, write_stderr};

/// The arguments of `wavetank diff`.
#[derive(Debug, Args)]
#[command(group = ArgGroup::new("picture").args(["file", "describe"]), after_help = "\
The report shows the outcomes that differ (such as lost requests), the first difference in what happened to an \
object, the largest delay, and a table of metrics. wavetank matches objects by their owner and their order, because \
generated names differ between seeds.

To compare two versions of your manifests instead of two runs, use `wavetank check --base`.

Examples:
  wavetank diff                            compare the two latest runs in out/
  wavetank diff seed-1 seed-2              compare the runs of `wavetank run … --out seed-N`
  wavetank diff seed-1 seed-2 -o both.svg  also draw both runs in one chart")]
pub(super) struct DiffArgs {
    /// The first run: its folder, or its name in out/ [default: the second latest run in out/]
    #[arg(value_name = "RUN1")]
    one: Option<PathBuf>,
    /// The second run [default: the latest run in out/ other than RUN1]
    #[arg(value_name = "RUN2")]
    two: Option<PathBuf>,
    /// Draw both runs on one time axis into this file: .svg, .png or .pdf
    #[arg(long = "output", short = 'o', value_name = "FILE")]
    file: Option<PathBuf>,
    /// TOML file that describes the chart, as for `wavetank chart`
    #[arg(long, value_name = "FILE", requires = "picture")]
    figure: Option<PathBuf>,
    /// Print only the description of the chart, as TOML that you can edit for --figure
    #[arg(long, conflicts_with = "json")]
    describe: bool,
    /// Where the chart will appear: slide, half-slide, page or column [default: slide]
    #[arg(long, value_name = "PLACE", value_parser = chart_request::size, requires = "picture")]
    size: Option<Size>,
    /// Use dark colours for the chart
    #[arg(long)]
    dark: bool,
    /// Print the differences as JSON
    #[arg(long)]
    json: bool,
}

/// The runs that are named, and the latest ones in the place of those that are not.
fn open(args: &DiffArgs) -> Result<[Stored; 2], CommandError> {
    let for_manifests = |old: &Path| {
        let new = args.two.as_deref().map_or("NEW".to_owned(), path_word);
        let old = args.one.as_deref().unwrap_or(old);
        vec![Hint::new(format!("`wavetank check {new} --base {}` tests a change to manifests", path_word(old)))]
    };
    let open = |run: &PathBuf| open_named(run, for_manifests);
    if let (Some(one), Some(two)) = (&args.one, &args.two) {
        return Ok([open(one)?, open(two)?]);
    }
    let named = args.one.as_ref().map(open).transpose()?;
    let folder = named.as_ref().and_then(|run| run.folder().canonicalize().ok());
    let out = stored::out()?.to_text();
    let mut others = stored::runs();
    others.retain(|run| run.canonicalize().ok() != folder);
    let runs = match (named, others.as_slice()) {
        (Some(one), [.., two]) => [one, open(two)?],
        (None, [.., one, two]) => [open(one)?, open(two)?],
        _ => {
            return Err(CommandError::user(format!("there are fewer than two runs in {out}/ to compare"))
                .with_hint("`wavetank run SCRIPT --out DIR` writes a run; `wavetank diff DIR1 DIR2` compares two"));
        }
    };
    let [one, two] = runs.each_ref().map(|run| run.folder().to_text());
    write_stderr(&format!("note: comparing {one} with {two}; `wavetank diff RUN1 RUN2` names others"));
    Ok(runs)
}

/// Runs the command.
pub(super) fn diff(args: &DiffArgs) -> CommandResult {
    let runs = open(args)?;
    let names = names(&runs);
    let names = [names[0].as_str(), names[1].as_str()];
    if args.describe {
        let (request, drawn) = drawn(args, &runs, names)?;
        print(&figure_text::print(&request, &drawn, Syntax::Toml));
        return Ok(FINE);
    }

    let logs = [log_of(&runs[0])?, log_of(&runs[1])?];
    let accounts = [runs[0].account()?, runs[1].account()?];
    let differences = Differences::of(logs.each_ref(), names).with_accounts(accounts.each_ref(), names);
    let mut text = differences.text(names);
    if let Some(path) = &args.file {
        let (request, drawn) = drawn(args, &runs, names)?;
        let picture = Picture::of(&path.to_string_lossy()).unwrap_or(Picture::Svg);
        text += &format!("\n{}", figure::write(&drawn, path, picture, true)?);
        figure::warn_of_glyphs(&drawn, &[picture]);
        figure::warn_of_height(&request, &drawn);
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
    Ok(FINE)
}

fn drawn(args: &DiffArgs, runs: &[Stored; 2], names: [&str; 2]) -> Result<(FigureRequest, Figure), CommandError> {
    let mut request = figure::read(args.figure.as_deref())?;
    // Without an author, the subtitle says in which counts the runs differ.
    request.description.has_finding_below |= args.figure.is_none();
    request.dark |= args.dark;
    request.size = args.size.unwrap_or(request.size);

    let theme = charts::theme(runs[0].folder(), &[])?;
    let materials = [request.read(&runs[0], names[0])?, request.read(&runs[1], names[1])?];
    let drawn = request.draw(&materials, &theme)?;
    Ok((request, drawn))
}

/// The names of the folders, or their paths if these are the same.
fn names(runs: &[Stored; 2]) -> [String; 2] {
    let names = [runs[0].name(), runs[1].name()];
    match names[0] == names[1] {
        false => names,
        true => [0, 1].map(|run| runs[run].folder().to_text()),
    }
}
