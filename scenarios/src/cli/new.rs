//! `wavetank new`: a script to start from, a short one or one that comes with the program; or tests for manifests.

use std::collections::BTreeSet;
use std::ffi::OsStr;
use std::path::{Path, PathBuf};

use artifacts::writer::{self, Audience, Readers};
use clap::builder::{PossibleValue, TypedValueParser};
use clap::{Arg, Args, Command};
use diagnostics::{Diagnostic, PathText};
use host_files::RealDisk;
use host_files::program::Program;
use inputs::files::{PROJECT_FILE, UserFiles};
use inputs::render;
use simulation::hints::closest;
use wavetank_scripts::{ALL, EXERCISES, FIGURES, OUTAGES, PAGES, RECIPES, SAMPLE_CLUSTER, Script};

use super::allow_read::AllowRead;
use super::chart_values::ChartValues;
use super::error::{CommandError, CommandResult};
use super::mix_ups::{expect_no_typo, hints_for_manifests};
use super::shell_words::path_word;
use super::{FINE, print, write_stderr};

/// The arguments of `wavetank new`.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  wavetank new my-lab                write a short script, my-lab.rhai
  wavetank new --tests-for deploy/   write snapshot tests for these manifests, in tests/
  wavetank new --list                list the lessons and scripts that come with wavetank
  wavetank new my-lab --template lab/01-controller-loop
  wavetank new my-lesson --template lab/2-controllers.md
  wavetank new shop --template sample-cluster
  wavetank new --project             write wavetank.toml, with settings for this folder")]
pub(super) struct NewArgs {
    /// Name of the new file. wavetank adds `.rhai` for a script, `.md` for a lesson or `.yaml` for a cluster, and never
    /// overwrites a file
    #[arg(value_name = "NAME", required_unless_present_any = ["list", "project", "tests_for"])]
    name: Option<PathBuf>,
    /// Copy a script, lesson or saved cluster that comes with wavetank; --list shows their names
    #[arg(long = "template", value_name = "NAME", value_parser = Bundled, hide_possible_values = true)]
    from: Option<&'static Script>,
    /// List the lessons, scripts and saved clusters that come with wavetank
    #[arg(long, exclusive = true)]
    list: bool,
    /// Write a project file (wavetank.toml) into the folder NAME, or into the current folder
    #[arg(long, conflicts_with = "from")]
    project: bool,
    /// Write snapshot tests for these manifests, folders, kustomizations or Helm charts into the folder NAME or tests/,
    /// and describe their images in wavetank.toml
    #[arg(long, value_name = "PATH", num_args = 1.., conflicts_with_all = ["from", "project"])]
    tests_for: Vec<PathBuf>,
    /// With --tests-for: namespace of the Helm chart
    #[arg(long, short, value_name = "NAME", requires = "tests_for")]
    namespace: Option<String>,
    #[command(flatten)]
    allowed: AllowRead,
    #[command(flatten)]
    charts: ChartValues,
}

/// Parses the name of a script that comes with the program, and offers all of them to shells for completion.
#[derive(Clone)]
struct Bundled;

impl TypedValueParser for Bundled {
    type Value = &'static Script;

    fn parse_ref(&self, command: &Command, arg: Option<&Arg>, value: &OsStr) -> Result<Self::Value, clap::Error> {
        bundled.parse_ref(command, arg, value)
    }

    fn possible_values(&self) -> Option<Box<dyn Iterator<Item = PossibleValue> + '_>> {
        Some(Box::new(all().map(|script| PossibleValue::new(script.name).help(script.summary()))))
    }
}

/// The pages and scripts that come with the program.
fn all() -> impl Iterator<Item = &'static Script> {
    PAGES.iter().chain(EXERCISES).chain(ALL).chain(RECIPES).chain(FIGURES).chain(OUTAGES).chain([&SAMPLE_CLUSTER])
}

/// The script of that name; the error suggests what may have been meant.
fn bundled(name: &str) -> Result<&'static Script, String> {
    let name = name.strip_suffix(".rhai").unwrap_or(name);
    let name = name.strip_prefix("scripts/").unwrap_or(name);
    if let Some(script) = all().find(|script| script.name == name) {
        return Ok(script);
    }
    // Both the full name and that of the file alone may be what was meant.
    let names = || all().map(|script| script.name);
    let file = |name: &'static str| name.rsplit('/').next().unwrap_or(name);
    let of_file = |wanted: &str| names().find(|name| file(name) == wanted);
    let near =
        of_file(name).or_else(|| closest(name, names())).or_else(|| closest(name, names().map(file)).and_then(of_file));
    let hint = near.map(|near| format!("did you mean {near}? ")).unwrap_or_default();
    Err(format!("no such script comes with wavetank; {hint}`wavetank new --list` names them all"))
}

/// In a hidden folder, so that no command takes the file for a script.
const DEFINITIONS: &str = ".rhai/definitions/wavetank.d.rhai";

/// The script; it runs as it is.
pub(super) const STARTER: &str = r#"// A lab on a simulated cluster. Run it:   wavetank run NAME.rhai
// Everything a script may call:            wavetank reference

let replicas = setting("replicas", 5);      // another value: --set replicas=50
let c = cluster(#{ like: "kind", nodes: 3 });

note(`
    A Deployment only describes what you want. Watch which component does what to get there.
`);
c.kubectl("create deployment nginx --image=nginx:1.25 --replicas=1");
c.wait("deployment/nginx", "Available");
c.kubectl("get pods");

mark("scale up");
c.kubectl(`scale deployment nginx --replicas=${replicas}`);
c.expect_within("1m", || c.pods().filter(|p| p.ready).len() == replicas, "all replicas are ready");
c.kubectl("get pods -o wide");
"#;

/// Runs the command.
pub(super) fn new(args: &NewArgs) -> CommandResult {
    if !args.tests_for.is_empty() {
        return create_tests(args, args.name.as_deref().unwrap_or(Path::new("tests")));
    }

    if let Some(name) = args
        .name
        .as_deref()
        .filter(|name| !args.project && args.from.is_none() && !hints_for_manifests(name).is_empty())
    {
        let word = path_word(name);
        let note = Diagnostic::new(format!("{word} has manifests, but the new file does not use them"))
            .with_hint(format!("`wavetank new --tests-for {word}` writes snapshot tests for manifests"));
        write_stderr(&format!("note: {note}"));
    }

    let wrote = |path: &Path, next: &str| format!("wrote {}\n{next}", path.to_text());
    let done = match args.name.as_deref() {
        folder if args.project => create_project(folder.unwrap_or(Path::new(""))).map(|path| {
            wrote(&path, &format!("and {DEFINITIONS}, for editors\nsee its keys with: wavetank reference project\n"))
        }),
        Some(name) => create(name, args.from).map(|path| wrote(&path, &next_steps(args.from, &path_word(&path)))),
        None => Ok(list()),
    };
    print(&done?);
    Ok(FINE)
}

/// Writes tests for manifests.
fn create_tests(args: &NewArgs, folder: &Path) -> CommandResult {
    expect_no_typo(&args.tests_for)?;
    let mut programs = BTreeSet::from_iter(args.allowed.programs().iter().copied());
    if args.tests_for.iter().any(|path| render::is_chart(&UserFiles::real(), path)) {
        RealDisk::allow_program(Program::Helm);
        programs.insert(Program::Helm);
    }
    args.allowed.apply()?;
    let options = args.charts.options(&args.tests_for, args.namespace.as_deref())?;

    let generated = test_generator::generate(&args.tests_for, folder, &options)?;
    generated.written.iter().for_each(|path| print(&format!("wrote {}\n", path.to_text())));
    generated.notes.iter().for_each(|note| print(&format!("note: {note}\n")));

    let allowed: String = programs.iter().map(|program| format!(" --allow-run {program}")).collect();
    let update = format!("wavetank test {} --update{allowed}", path_word(folder));
    if generated.problems.is_empty() {
        print(&format!("The application comes up. Write the snapshots, and read them: {update}\n"));
    } else {
        let problems = generated.problems.join("\n").replace('\n', "\n  ");
        let message = format!(
            "the application does not come up, and snapshots would keep that as the expected result:\n  {problems}"
        );
        let library = folder.join("lib");
        let hint = format!(
            "fix the manifests, or add what your cluster provides in {}; then run: {update}",
            library.to_text()
        );
        write_stderr(&format!("warning: {}", Diagnostic::new(message).with_hint(hint)));
    }
    Ok(FINE)
}

/// What to try with the new `file`.
fn next_steps(from: Option<&Script>, file: &str) -> String {
    if from.is_some_and(|from| from.name == SAMPLE_CLUSTER.name) {
        format!(
            "see what it contains: wavetank import {file}\n\
             ask a question:       wavetank what-if {file} drain worker-2\n"
        )
    } else if from.is_some_and(|from| from.name.starts_with("exercises/")) {
        format!("do the exercises with: wavetank shell {file}\n")
    } else {
        format!("run it with: wavetank run {file}\n")
    }
}

/// The scripts that come with the program, a line each.
fn list() -> String {
    let width = all().map(|script| script.name.len()).max().unwrap_or_default();
    all().map(|script| format!("{:width$}  {}\n", script.name, script.summary())).collect()
}

/// The text of a new script `file`, in which the commands name that file and the installed program.
fn text(from: Option<&Script>, file: &str) -> String {
    match from {
        None => STARTER.replace("NAME.rhai", file),
        Some(script) => script
            .text
            .replace("cargo run -- ", "wavetank ")
            .replace(&format!("scripts/{}.rhai", script.name), file)
            .replace(&format!("scripts/{}", script.name), file),
    }
}

/// Writes the script.
fn create(name: &Path, from: Option<&Script>) -> Result<PathBuf, CommandError> {
    let stem = name.file_name().map(|name| name.to_string_lossy().into_owned()).unwrap_or_default();
    let ending = from.map_or("rhai", Script::extension);
    let stem = stem.strip_suffix(&format!(".{ending}")).unwrap_or(&stem).to_string();
    if stem.is_empty() || stem.contains(char::is_control) {
        return Err(CommandError::user(format!("{name:?} is not a name for a script")));
    }
    let path = name.with_file_name(format!("{stem}.{ending}"));
    if path.parent().is_some_and(|folder| !Path::new(".").join(folder).exists()) {
        return Err(CommandError::user(format!("cannot write {}: its folder does not exist", path.to_text())));
    }

    let text = text(from, &path_word(Path::new(&format!("{stem}.{ending}"))));
    writer::create(&path, text, Readers::Usual, &Audience::PUBLIC)?;
    Ok(path)
}

/// Writes the file of a project.
fn create_project(folder: &Path) -> Result<PathBuf, CommandError> {
    let path = folder.join(PROJECT_FILE);
    if path.symlink_metadata().is_ok() {
        return Err(CommandError::user(format!("{} exists already and is left as it is", path.to_text())));
    }
    writer::create(&path, simulation::project::STARTER, Readers::Usual, &Audience::PUBLIC)?;

    let definitions = folder.join(DEFINITIONS);
    match definitions.exists() {
        true => writer::update(&definitions, script::reference::definitions(), &Audience::PUBLIC)?,
        false => writer::create(&definitions, script::reference::definitions(), Readers::Usual, &Audience::PUBLIC)?,
    }
    Ok(path)
}

#[cfg(test)]
mod tests {
    use script::{self, Options, Unwatched, run};

    use super::*;

    #[test]
    fn the_starter_runs_and_its_expectation_holds() {
        let script = script::Script { name: "starter.rhai".into(), folder: ".".into(), text: STARTER.into() };
        let run = run(&script, &Options::default(), Box::new(Unwatched));
        let reports: String = run.reports.iter().map(|report| report.render(false)).collect();
        assert_eq!((run.exit_code(), run.checks.passed), (0, 1), "{reports}{}", run.transcript.text());
    }

    #[test]
    fn an_existing_file_is_left_alone() {
        let folder = std::env::temp_dir().join(format!("wavetank-new-{}", std::process::id()));
        std::fs::create_dir_all(&folder).unwrap();
        let create = |name: &str| create(&folder.join(name), None);
        let path = create("first.rhai").unwrap();
        let text = String::from_utf8(std::fs::read(&path).unwrap()).unwrap();
        assert!(text.contains("wavetank run first.rhai"));
        assert!(create("first").unwrap_err().to_string().contains("exists already"));
        assert!(create("no/such").unwrap_err().to_string().contains("folder"));
        assert!(create("two\nlines").unwrap_err().to_string().contains("not a name"));
        std::fs::remove_dir_all(&folder).unwrap();
    }

    #[test]
    fn a_copy_names_itself_in_its_commands() {
        for script in ALL {
            let text = text(Some(script), "my-lab.rhai");
            assert!(!text.contains("cargo run") && !text.contains(&format!("scripts/{}", script.name)), "{text}");
            let commands = ["run", "explore", "sweep"];
            assert!(commands.iter().any(|verb| text.contains(&format!("wavetank {verb} my-lab.rhai"))), "{text}");
        }
    }

    #[test]
    fn a_wrong_name_gets_the_nearest_one() {
        for name in ["lab/04-scheduler", "lab/04-scheduler.rhai", "scripts/lab/04-scheduler.rhai"] {
            assert_eq!(bundled(name).map(|script| script.name), Ok("lab/04-scheduler"));
        }
        for (wrong, right) in [
            ("lab/04-shceduler", "lab/04-scheduler"),
            ("04-scheduler", "lab/04-scheduler"),
            ("operator", "controllers/operator"),
            ("zone-los", "what-if/zone-loss"),
        ] {
            assert!(bundled(wrong).unwrap_err().contains(&format!("did you mean {right}?")), "{wrong}");
        }
        let error = bundled("nothing-like-it").unwrap_err();
        assert!(error.contains("wavetank new --list") && !error.contains("did you mean"), "{error}");
    }

    #[test]
    fn a_name_is_shown_as_it_is_typed() {
        let typed =
            ["lab.rhai", "-x.rhai", "my lab.rhai", "it's.rhai", "größe.rhai"].map(|name| path_word(Path::new(name)));
        assert_eq!(typed, ["lab.rhai", "./-x.rhai", "'my lab.rhai'", r"'it'\''s.rhai'", "größe.rhai"]);
    }
}
