//! The Rhai host: runs a script against a simulated cluster.
//!
//! A script has no access to clocks, files or platform-dependent maths, and its resources are limited. An error is
//! reported with line, caret and hint; what the run has produced until then is kept. The host opens no socket and
//! starts no thread, and reads only the files that are given to [`run_with`].
//!
//! The map, in reading order:
//!
//! * [`functions`] – what a script may call, a file per subject; the reference is written from the same tables.
//! * `drive` – advances virtual time while a script waits.
//! * `host` – the state of a run; `chaos` – random faults.
//! * `standing` – expectations about the time that follows.
//! * `reading` – cheap reads of objects, and the detection of conditions that check nothing.
//! * `closures` – functions of the script that the cluster runs: controllers, scheduler plugins, webhooks.
//! * [`notices`] – the simulator's own remarks on a run.
//! * [`errors`], `names` – error reports and suggestions.
//! * [`limits`], `imports` – limits on resources and files; [`interrupt`] – ending a run early.
//! * [`words`], [`convert`], [`object`] – conversion of values.
//! * [`reference`] – the script reference as Markdown.
//!
//! Left out: more than one cluster in a script.

#[cfg(test)]
mod api_tests;
mod chaos;
#[cfg(test)]
mod chart_tests;
mod closures;
#[cfg(test)]
mod command_tests;
pub mod convert;
#[cfg(test)]
mod disk_tests;
mod drive;
pub mod errors;
#[cfg(test)]
mod etcd_tests;
#[cfg(test)]
mod extension_tests;
#[cfg(test)]
mod fault_tests;
pub mod functions;
mod host;
mod imports;
pub mod interrupt;
mod json_text;
#[cfg(test)]
mod key_tests;
pub mod limits;
#[cfg(test)]
mod machine_tests;
#[cfg(test)]
mod measure_tests;
mod measured;
mod names;
#[cfg(test)]
mod notice_tests;
pub mod notices;
pub mod object;
pub mod page;
mod parsed;
#[cfg(test)]
mod program_tests;
mod reading;
pub mod recorded;
pub mod reference;
mod settings;
mod standing;
#[cfg(test)]
mod standing_tests;
#[cfg(test)]
mod tests;
#[cfg(test)]
mod traffic_tests;
mod typed;
pub mod words;

use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex};

use closures::Program;
pub use errors::{Place, Problem, Report};
use errors::{Sources, explain};
use functions::{Cluster, Handle};
pub use host::{Checks, FailedCheck};
use host::{Host, Shared, borrow};
use imports::Imports;
pub use interrupt::Interrupt;
pub use limits::Limits;
pub use measured::{Figure, Measured};
use names::Names;
pub use notices::{Notices, SAVED};
use object::Object;
pub use page::{PageRun, is_page};
pub use parsed::Parsed;
use rhai::packages::{Package, StandardPackage};
use rhai::{AST, Dynamic, Engine, EvalAltResult, OptimizationLevel, Scope};
use simulation::files::UserFiles;
use simulation::number::with_commas;
use simulation::outcome::Outcome;
use simulation::session::{Nanos, Overrides, Session};
use simulation::transcript::{Kind, Line, Transcript};
pub use typed::Typed;
use wavetank_reports::{Fonts, series};

/// Default limit on a script's virtual time. [ns]
pub const DEFAULT_HORIZON: Nanos = 3_600_000_000_000;

/// The same for Markdown pages, whose commands may wait for long. [ns]
pub const PAGE_HORIZON: Nanos = 24 * DEFAULT_HORIZON;

/// The text of a script, and where it comes from.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Script {
    /// The file's name, as reports show it.
    pub name: String,
    /// Its folder, from which imports and manifests are read.
    pub folder: PathBuf,
    /// Its text.
    pub text: String,
}

impl Script {
    /// [`Script::read_with`] the files of the machine.
    pub fn read(path: &Path) -> Result<Script, String> {
        Script::read_with(&UserFiles::real(), path)
    }

    /// Reads a script file; the error is a sentence for the user, perhaps with a second one that says what to do.
    pub fn read_with(files: &UserFiles, path: &Path) -> Result<Script, String> {
        let text = imports::read_text(files, path).map_err(|problem| {
            let file = path.with_extension("rhai");
            let help = match files.has_folder(path) {
                true => format!("\nhelp: `wavetank test {}` runs every script of a folder", path.display()),
                false if !files.has(path) && files.has_file(&file) => {
                    format!("\nhelp: did you mean {}?", file.display())
                }
                false => String::new(),
            };
            format!("cannot read the script {}: {problem}{help}", path.display())
        })?;
        let name = path.file_name().map(|name| name.to_string_lossy().into_owned()).unwrap_or_default();
        let folder = path.parent().filter(|folder| !folder.as_os_str().is_empty()).unwrap_or(Path::new("."));
        Ok(Script { name, folder: folder.to_path_buf(), text })
    }

    /// The name without its ending.
    pub fn stem(&self) -> &str {
        match self.name.rsplit_once('.') {
            Some((stem, ending)) if ending == "rhai" || self.is_page() => stem,
            _ => &self.name,
        }
    }
}

/// How to run a script.
#[derive(Clone, Debug)]
pub struct Options {
    /// Overrides the script's description of its cluster. The folder is set to the script's.
    pub overrides: Overrides,
    /// Limit on virtual time. [ns]
    pub until: Nanos,
    /// Values for the script's settings, in the order given; the last of a name wins.
    pub settings: Vec<(String, String)>,
    /// Limits on the script's resources.
    pub limits: Limits,
    /// Ends the run early when it is set.
    pub interrupt: Interrupt,
    /// Folders with saved web pages, `HOST/PATH` in each, for the learner's terminal.
    pub offline: Vec<PathBuf>,
    /// Fonts for the charts that the script draws.
    pub fonts: Fonts,
    /// The script, if it was parsed before.
    pub parsed: Option<Parsed>,
}

impl Default for Options {
    fn default() -> Self {
        let (overrides, settings) = (Overrides::default(), Vec::new());
        Options {
            overrides,
            until: DEFAULT_HORIZON,
            settings,
            limits: Limits::default(),
            interrupt: Interrupt::default(),
            offline: Vec::new(),
            fonts: Fonts::default(),
            parsed: None,
        }
    }
}

/// Follows a run while it goes on.
pub trait Watcher: Send {
    /// A line was added to the transcript.
    fn line(&mut self, line: &Line);
    /// Virtual time has come this far, with so many events handled; called about once a virtual second.
    fn progress(&mut self, now: Nanos, events: u64);
}

/// Ignores everything.
#[derive(Clone, Copy, Debug, Default)]
pub struct Unwatched;

impl Watcher for Unwatched {
    fn line(&mut self, _line: &Line) {}
    fn progress(&mut self, _now: Nanos, _events: u64) {}
}

/// What a run has produced.
pub struct Run {
    /// The transcript, up to the end or to the mistake.
    pub transcript: Transcript,
    /// The cluster as the script left it, if it made one.
    pub session: Option<Session>,
    /// How the expectations went.
    pub checks: Checks,
    /// The commands, in the order in which they were typed.
    pub commands: Vec<Typed>,
    /// Mistakes that stopped the script or kept it from starting.
    pub reports: Vec<Report>,
    /// Warnings for the script's author.
    pub warnings: Vec<String>,
    /// Failed commands, fields without effect, skipped actions: for the summary.
    pub notices: Notices,
    /// The commands of a page with their results.
    pub page: Option<PageRun>,
    /// The charts that the script has drawn, in order.
    pub charts: Vec<Chart>,
    /// The result of the last `differences`.
    pub outcome: Option<Outcome>,
    /// Both futures that it compares.
    pub futures: Option<series::Chart>,
    /// The figures that the script has stated, in order.
    pub measured: Vec<Measured>,
}

/// A chart that a script has drawn.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Chart {
    /// Its name in the folder `files` of the run.
    pub file: String,
    /// Line of the script or page that asked for it.
    pub line: usize,
    /// Alternative text.
    pub text: String,
}

impl Run {
    /// The program's exit code: 0 all is well, 1 an expectation failed, 2 the script has a mistake.
    pub fn exit_code(&self) -> u8 {
        match (self.reports.is_empty(), self.checks.failed.is_empty()) {
            (false, _) => 2,
            (true, false) => 1,
            (true, true) => 0,
        }
    }
}

/// [`run_with`] the files of the machine.
pub fn run(script: &Script, options: &Options, watcher: Box<dyn Watcher>) -> Run {
    run_with(&UserFiles::real(), script, options, watcher)
}

/// Runs a script to its end. All that it reads comes from `files`.
pub fn run_with(files: &UserFiles, script: &Script, options: &Options, watcher: Box<dyn Watcher>) -> Run {
    let mut options = options.clone();
    options.overrides.folder.clone_from(&script.folder);
    let host: Shared = Arc::new(Mutex::new(Host::new(files.clone(), options.clone(), watcher)));
    let texts = imports::Texts::default();
    imports::lock(&texts).insert(script.name.clone(), script.text.clone());
    let mut engine = engine(&host, script, &options, texts.clone());
    let mut reports = Vec::new();
    let names: Arc<Names>;
    let compiled = match script.is_page().then(|| page::compile(script, &imports::lock(&texts))).transpose() {
        Ok(compiled) => compiled,
        Err(reports) => return finish(&host, &Names::default(), reports),
    };
    let source = compiled.as_ref().map_or(&script.text, |compiled| &compiled.source);
    borrow(&host).page = compiled.as_ref().map(|compiled| page::Following::new(compiled.page.clone()));
    let parse = || Parsed::with(&engine, script, source, &imports::lock(&texts));
    match options.parsed.clone().map_or_else(parse, Ok) {
        Err(error) => {
            // For the hint: the names can be read if the only error is an unknown variable.
            engine.set_strict_variables(false);
            names = engine.compile(source).map(|ast| Names::of(&ast)).unwrap_or_default().into();
            reports.push(explain(&error.into(), &script.name, &imports::lock(&texts), &names));
        }
        Ok(parsed) => {
            names = parsed.names;
            reports.extend(parsed.misspelt.iter().cloned());
            reports.extend(unknown_settings(script, &options, &names, &imports::lock(&texts)));
            if reports.is_empty() {
                borrow(&host).program = Some(Program {
                    ast: parsed.ast.clone(),
                    names: names.clone(),
                    texts: texts.clone(),
                    main: script.name.as_str().into(),
                    folder: files.folder(&script.folder),
                    limits: options.limits,
                });
                reports.extend(execute(&engine, &parsed.ast, script, &names, &texts, &host));
            }
        }
    }
    drop(engine);
    finish(&host, &names, reports)
}

/// Settings from the command line that the script does not have.
fn unknown_settings(script: &Script, options: &Options, names: &Names, sources: &Sources) -> Vec<Report> {
    let mut reports = Vec::new();
    for (key, _) in options.settings.iter().filter(|(key, _)| names.lacks_setting(key)) {
        let place = Place { file: script.name.clone(), line: 0, column: 0 };
        reports.push(Report::at(names.unknown_setting(key), place, sources));
    }
    reports
}

fn execute(
    engine: &Engine,
    ast: &AST,
    script: &Script,
    names: &Names,
    texts: &imports::Texts,
    host: &Shared,
) -> Option<Report> {
    let error = match engine.run_ast_with_scope(&mut Scope::new(), ast) {
        Ok(()) => return None,
        Err(error) if matches!(*error, EvalAltResult::Exit(..)) => return None,
        Err(_) if interrupted(host) => return None,
        Err(error) => error,
    };
    let sources = imports::lock(texts).clone();
    let mut report = explain(&error, &script.name, &sources, names);
    if let Some(mistake) = borrow(host).mistake.take() {
        report = mistake;
    }
    point_at_cluster_key(&mut report, names, &sources);
    let mut host = borrow(host);
    // This fails if the transcript is full; the report has the error as well.
    let _ = host
        .say(Kind::Failed, &format!("✗ the script stopped: {}   {}", words::one_line(&report.message), report.place));
    Some(report)
}

/// Whether the run was ended from outside; the transcript ends with a line that says so.
fn interrupted(host: &Shared) -> bool {
    let mut host = borrow(host);
    let interrupted = host.options.interrupt.signal().is_some();
    if interrupted {
        // A transcript that is full stays as it is.
        let _ = host.say(Kind::Failed, "✗ the run was interrupted");
    }
    interrupted
}

/// Moves a report to the key in the map given to `cluster` that it names.
fn point_at_cluster_key(report: &mut Report, names: &Names, sources: &Sources) {
    if report.line.as_ref().is_none_or(|line| !line.contains("cluster")) {
        return;
    }
    let quoted = report.message.split('`').skip(1).step_by(2);
    let position = quoted.filter_map(|word| names.cluster_keys.get(word)).next();
    if let Some(position) = position {
        let problem = Problem { message: report.message.clone(), hint: report.hint.clone() };
        let place = Place::new(&report.place.file, *position);
        *report = Report { trail: report.trail.clone(), ..Report::at(problem, place, sources) };
    }
}

/// An engine with everything a script may use, and nothing else.
fn engine(host: &Shared, script: &Script, options: &Options, texts: imports::Texts) -> Engine {
    let mut engine = Engine::new_raw();
    engine.register_global_module(StandardPackage::new().as_shared_module());
    engine.set_optimization_level(OptimizationLevel::None);
    engine.set_strict_variables(true);
    engine.set_module_resolver(Imports::new(borrow(host).files.folder(&script.folder), texts));
    options.limits.install(&mut engine);
    count_operations(&mut engine, options.limits.operations, options.interrupt.clone());
    functions::register(&mut engine, host, &script.name);
    if script.is_page() {
        functions::register_steps(&mut engine, host, &script.name);
    }
    let listener = host.clone();
    let main = script.name.clone();
    engine.on_debug(move |text, source, position| {
        let place = Place::new(source.unwrap_or(&main), position);
        // Rhai ignores errors here; the next function of the host raises them again.
        let _ = borrow(&listener).say(Kind::Output, &format!("{}:{}: {text}", place.file, place.line));
    });
    keep_handles_unshared(&mut engine);
    engine
}

/// Counts operations over the whole run: Rhai's own count starts anew in every closure the host calls.
fn count_operations(engine: &mut Engine, limit: u64, interrupt: Interrupt) {
    let count = AtomicU64::new(0);
    engine.on_progress(move |_| {
        if let Err(problem) = interrupt.check() {
            return Some(Dynamic::from(problem));
        }
        if count.fetch_add(1, Ordering::Relaxed) < limit {
            return None;
        }
        let problem = Problem::new(format!("the script has used up its {} operations", with_commas(limit)));
        let hint =
            format!("a loop may never end; raise the bound with --limit operations={}", limit.saturating_mul(10));
        Some(Dynamic::from(problem.hint(hint)))
    });
}

/// Lets closures use the cluster, processes and objects freely. A variable a closure captures becomes a shared cell,
/// which is locked while a method runs on it; these are plain values, so the variable's value is handed out instead of
/// the cell.
#[allow(deprecated, reason = "on_var is not deprecated, only marked as volatile; the version of rhai is pinned")]
fn keep_handles_unshared(engine: &mut Engine) {
    engine.on_var(|name, _, context| {
        let Some(value) = context.scope().get(name).filter(|value| value.is_shared()) else { return Ok(None) };
        if value.read_lock::<Cluster>().is_some() {
            return Ok(Some(Dynamic::from(Cluster)));
        }
        if let Some(handle) = value.read_lock::<Handle>() {
            return Ok(Some(Dynamic::from(*handle)));
        }
        if let Some(future) = value.read_lock::<functions::futures::Future>() {
            return Ok(Some(Dynamic::from(*future)));
        }
        if let Some(handle) = value.read_lock::<functions::traffic::TrafficHandle>() {
            return Ok(Some(Dynamic::from(*handle)));
        }
        Ok(value.read_lock::<Object>().map(|object| Dynamic::from(object.clone())))
    });
}

/// Takes the results out of the host.
fn finish(host: &Shared, names: &Names, reports: Vec<Report>) -> Run {
    let mut host = borrow(host);
    if reports.is_empty() && host.options.interrupt.signal().is_none() {
        standing::conclude(&mut host);
    }
    host.report_traffic();
    let mut warnings = std::mem::take(&mut host.warnings);
    if reports.is_empty() {
        host.report_skipped();
    }
    if reports.is_empty() && !names.open_settings {
        let unread = host.options.settings.iter().filter(|(key, _)| !host.asked.contains(key));
        warnings.extend(unread.map(|(key, _)| format!("the script never read the setting `{key}`")));
    }
    warnings.extend(host.session.as_ref().and_then(Session::trace_gap));
    let notices = std::mem::take(&mut host.noticing.notices);
    if !reports.is_empty() {
        warnings.clear();
    }
    Run {
        transcript: std::mem::take(&mut host.transcript),
        commands: host.take_typed(),
        session: host.session.take(),
        checks: std::mem::take(&mut host.checks),
        reports,
        warnings,
        notices,
        page: host.page.take().map(page::Following::finish),
        charts: std::mem::take(&mut host.charts),
        outcome: host.outcome.take(),
        futures: host.futures.take(),
        measured: std::mem::take(&mut host.measured),
    }
}
