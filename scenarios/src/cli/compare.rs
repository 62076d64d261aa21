//! `wavetank sweep --compare`: runs one script under several configurations and shows metrics of its pods side by side.

use std::path::PathBuf;

use artifacts::charts;
use artifacts::writer::Audience;
use artifacts::{Output, Place, Source, Written};
use diagnostics::PathText;
use figures::chart_request::{Picture, named_scenes};
use private_text::Mask;
use script::{MistakeKind, Mistakes, Options, Purpose, Unwatched};
use serde_json::{Value, json};
use simulation::measures;
use sweep::seeds::{Seeds, SeedsError};
use wavetank_reports::Theme;
use wavetank_reports::comparison::{Comparison, Variant};
use wavetank_reports::drawing::figure::{Figure, MAX_RUNS};
use wavetank_reports::font::MissingGlyphs;

use super::error::{CommandError, CommandResult};
use super::read_scheduler_file;
use super::run::{CommonArgs, read_profile};
use super::strict;
use super::{FAILED, FINE, figure, print, print_json, terminal, write_stderr};
use simulation::assumptions::Assumptions;
use simulation::number::counted;

/// The arguments of `wavetank sweep` that a comparison uses.
pub(super) struct CompareArgs {
    pub script: PathBuf,
    pub scheduler: Vec<PathBuf>,
    /// The name of a setting and its values, each of which is combined with each scheduler.
    pub vary: Option<(String, Vec<String>)>,
    /// `None` for the script's own seed.
    pub seeds: Option<Seeds>,
    /// The settings that all configurations share.
    pub set: Vec<(String, String)>,
    pub profile: Option<String>,
    pub figure: Option<PathBuf>,
    pub json: bool,
    pub out: Option<PathBuf>,
    pub font: Vec<PathBuf>,
    pub common: CommonArgs,
}

/// Largest number of seeds; more is taken for a typing error.
const MAX_SEEDS: u64 = 1_000;
/// The files written.
const COMPARE: Source = Source {
    manifest: "wavetank-compare.json",
    files: &["comparison.txt", "comparison.csv", "comparison.json", "comparison.svg", "comparison.png"],
};
/// Pixels of the PNG per unit of the SVG.
const SCALE: f64 = 2.0;

/// Runs the command.
pub(super) fn compare(args: &CompareArgs) -> CommandResult {
    if let Some(seeds) = args.seeds.as_ref().filter(|seeds| seeds.as_slice().len() as u64 > MAX_SEEDS) {
        return Err(CommandError::user(SeedsError::TooMany { text: seeds.to_string(), max: MAX_SEEDS }));
    }

    let script = super::mix_ups::read_script(&args.script)?;
    let place = Place::of_script(&script, args.out.as_deref(), "-compared");
    place.check()?;
    let theme = charts::theme(&script.folder, &args.font)?;
    let variants = variants(args)?;
    let mut comparison = Comparison {
        title: format!("{} under {}", script.stem(), counted(variants.len(), "configuration")),
        variants: Vec::new(),
    };
    let mut request = figure::read(args.figure.as_deref())?;
    // Without an author, the subtitle says in which counts the runs differ.
    request.description.has_finding_below |= args.figure.is_none();
    let mut materials = Vec::new();
    let mut assumptions = Assumptions::default();
    let mut mistakes = Mistakes::default();
    let mut failed_commands = Vec::new();
    let mut mask = Mask::NONE;
    for (name, options) in variants {
        let mut variant = Variant { name, runs: Vec::new() };
        let seeds =
            args.seeds.as_ref().map_or(vec![None], |seeds| seeds.as_slice().iter().copied().map(Some).collect());
        for seed in seeds {
            let mut options = options.clone();
            options.overrides.seed = seed.or(options.overrides.seed);
            let run = script::run(&script, &options, Box::new(Unwatched));
            if !run.reports.is_empty() {
                let heading = format!("with {} the script stops", variant.name);
                return Err(CommandError::of_script_with_heading(&heading, &run.reports));
            }
            let Some(session) = &run.session else {
                return Err(CommandError::user(format!(
                    "the script {} starts no cluster, so there is nothing to compare",
                    script.name
                )));
            };
            for check in &run.checks.failed {
                write_stderr(&format!("with {}: ✗ {}", variant.name, check.message));
            }
            for mistake in run.list_mistakes(Purpose::Test) {
                if mistake.kind == MistakeKind::FailedCommand && !failed_commands.contains(&mistake) {
                    failed_commands.push(mistake);
                }
            }
            // The value that is varied may be a password.
            if run.mask().hide(&variant.name) != variant.name {
                variant.name = format!("(hidden {})", comparison.variants.len() + 1);
            }
            mask = Mask::union([&mask, run.mask()]);
            mistakes.add_run(&run.steps);
            assumptions.extend(run.notices.assumptions.all().iter().cloned());
            let has_timeline = !session.world().setup().only_scheduler;
            if !has_timeline && args.figure.is_some() {
                return Err(CommandError::user("--figure needs the whole cluster; remove `only` from the script"));
            }
            if has_timeline && variant.runs.is_empty() && materials.len() < MAX_RUNS {
                materials.push(request.read(session, &heading(&variant.name, args)));
            }
            variant.runs.push((session.world().setup().seed.0, measures::of(session)));
        }
        comparison.variants.push(variant);
    }

    // Runs that cannot be drawn, as when no time has passed, still have their table.
    let mut drawn = None;
    if !materials.is_empty() {
        let chart = materials.into_iter().collect::<Result<Vec<_>, _>>().and_then(|all| request.draw(&all, &theme));
        drawn = if args.figure.is_some() { Some(chart?) } else { chart.ok() };
    }
    drawn.iter().for_each(|drawn| figure::warn_of_height(&request, drawn));

    if args.json {
        print_json(&as_json(&comparison, &assumptions));
    } else {
        print(&comparison.text());
        print(&strict::lines("assumed  ", &assumptions));
    }
    let mut missing_glyphs = MissingGlyphs::default();
    comparison.scene(&theme).find_missing_glyphs(&mut missing_glyphs);
    drawn.iter().for_each(|drawn| drawn.scene.find_missing_glyphs(&mut missing_glyphs));
    missing_glyphs.sentences().iter().for_each(|warning| write_stderr(&format!("warning: {warning}")));
    let written = write(&comparison, drawn.as_ref(), &place, &theme, mask)?;
    if !args.json {
        print(&written.files.iter().map(|path| format!("written  {}\n", path.to_text())).collect::<String>());
    }
    let mistakes = [failed_commands, mistakes.list()].concat();
    terminal::report_mistakes(&mistakes);
    let code = if mistakes.is_empty() { FINE } else { FAILED };
    Ok(args.common.strict.exit_code(terminal::report(&written).max(code), !assumptions.is_empty()))
}

/// Above its run in a chart, a bare number or `true` would say nothing.
fn heading(variant: &str, args: &CompareArgs) -> String {
    let is_bare = variant.starts_with(|letter: char| letter.is_ascii_digit()) || variant.parse::<bool>().is_ok();
    match &args.vary {
        Some((setting, _)) if is_bare => format!("{setting}={variant}"),
        _ => variant.to_owned(),
    }
}

/// The name and the options of each variant.
fn variants(args: &CompareArgs) -> Result<Vec<(String, Options)>, CommandError> {
    let mut plain = args.common.options(false)?;
    plain.settings.clone_from(&args.set);
    plain.overrides.profile = read_profile(args.profile.as_deref())?;
    let mut bases = Vec::new();
    for path in &args.scheduler {
        let mut options = plain.clone();
        options.overrides.scheduler = Some(read_scheduler_file(path)?);
        let name = path.file_stem().map(|name| name.to_string_lossy().into_owned()).unwrap_or_default();
        bases.push((name, options));
    }
    let Some((setting, values)) = &args.vary else {
        return match bases.len() {
            0 => Err(CommandError::user(
                "nothing to compare: give --scheduler FILE for each configuration, or --vary NAME=A,B,C for a setting",
            )),
            _ => Ok(bases),
        };
    };
    if bases.is_empty() {
        bases.push((String::new(), plain));
    }
    let mut variants = Vec::new();
    for (name, options) in bases {
        for value in values {
            let mut options = options.clone();
            options.settings.push((setting.clone(), value.clone()));
            options.varied.push(setting.clone());
            let name = if name.is_empty() { value.clone() } else { format!("{name} {value}") };
            variants.push((name, options));
        }
    }
    Ok(variants)
}

/// `comparison.json` with the pending times, which that file lacks, under the names that `comparison.csv` has.
fn as_json(comparison: &Comparison, assumptions: &Assumptions) -> Value {
    let mut all = json!(comparison);
    all["assumptions"] = json!(assumptions);
    for (number, variant) in comparison.variants.iter().enumerate() {
        for (run, (_, measures)) in variant.runs.iter().enumerate() {
            let figures = &mut all["variants"][number]["runs"][run][1];
            for percent in [50, 95, 99] {
                figures[format!("pending_p{percent}_ns")] = measures.wait(percent).into();
            }
        }
    }
    all
}

fn write(
    comparison: &Comparison,
    runs: Option<&Figure>,
    place: &Place,
    theme: &Theme,
    mask: Mask,
) -> Result<Written, CommandError> {
    let failed = |error: wavetank_reports::ReportError| error.to_string();
    let files = [
        Ok(comparison.text().into_bytes()),
        Ok(comparison.csv().into_bytes()),
        serde_json::to_vec_pretty(comparison).map_err(|error| error.to_string()),
        comparison.svg(theme).map(String::into_bytes).map_err(failed),
        comparison.png(theme, SCALE).map_err(failed),
    ];
    let mut files: Vec<_> = COMPARE.files.iter().map(|name| (*name).to_owned()).zip(files).collect();
    for (name, picture) in [("runs.svg", Picture::Svg), ("runs.png", Picture::Png)] {
        let scenes = runs.into_iter().flat_map(|runs| named_scenes(runs, name));
        files.extend(scenes.map(|(name, scene)| (name, picture.draw(scene))));
    }

    let mut output = Output::open(place, COMPARE, Audience::Others(mask))?;
    for (name, content) in files {
        match content {
            Ok(bytes) => output.add(&name, |out| out.write_all(&bytes)),
            Err(problem) => output.lacks(&name, &problem),
        }
    }
    Ok(output.finish())
}
