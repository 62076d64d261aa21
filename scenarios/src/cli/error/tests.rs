use std::path::Path;

use artifacts::writer::{Audience, Batch};
use artifacts::{Output, RUN};
use check::survey::CheckError;
use figures::chart_request::ChartError;
use figures::figure_text;
use host_files::program::{Program, ProgramError};
use inputs::files::UserFiles;
use inputs::render::RenderError;
use script::{Options, Script, Unwatched, Watcher};
use simulation::project::ProjectFile;
use wavetank_reports::drawing::figure::FigureError;
use what_if::error::AnswerError;

use super::*;
use crate::cli::run::tests::Fragile;
use crate::cli::{mix_ups, terminal};

fn hints(error: &CommandError) -> Vec<&str> {
    error.diagnostic.hints.iter().map(|hint| &*hint.text).collect()
}

fn place(error: &CommandError) -> Option<(&Path, Option<usize>)> {
    error.diagnostic.place.as_ref().map(|place| (&*place.file, place.line))
}

fn error_of_script(text: &str, watcher: impl Watcher + 'static) -> CommandError {
    let script = Script { name: "a.rhai".into(), folder: ".".into(), text: text.into() };
    CommandError::of_script(&script::run(&script, &Options::default(), Box::new(watcher)).reports, false)
}

#[test]
fn each_kind_has_its_exit_code() {
    let kinds = [
        ErrorKind::User,
        ErrorKind::Crash,
        ErrorKind::Interrupted { signal: 2 },
        ErrorKind::Interrupted { signal: 15 },
    ];
    assert_eq!(kinds.map(ErrorKind::exit_code), [2, 3, 130, 143]);
}

#[test]
fn an_error_prints_its_place_its_message_and_its_hints() {
    let error = CommandError::user("it is empty").at(Place::line("a.yaml", 3)).with_hint("one").with_hint("two");
    assert_eq!(error.lines(), "error: a.yaml:3: it is empty\nhelp: one\nhelp: two");
    assert_eq!(
        error.with_context("drain").without_label().lines(),
        "drain: a.yaml:3: it is empty\nhelp: one\nhelp: two"
    );
}

#[test]
fn an_error_in_a_script_has_its_line_and_is_printed_with_a_caret() {
    let error = error_of_script("\nnotte(\"a\");", Unwatched);
    assert_eq!((error.kind, place(&error)), (ErrorKind::User, Some((Path::new("a.rhai"), Some(2)))));
    assert_eq!(hints(&error), ["did you mean `note`?"]);
    assert!(error.lines().contains("2 │ notte(\"a\");\n  │ ^^^^^\n"), "{}", error.lines());
}

#[test]
fn a_script_crashes_by_a_panic_and_not_by_its_words() {
    assert_eq!(error_of_script("note(\"boom\");", Fragile).kind, ErrorKind::Crash);
    assert_eq!(error_of_script(&format!("throw {:?};", panics::HEADING), Unwatched).kind, ErrorKind::User);
}

#[test]
fn a_panic_keeps_its_kind_on_the_way_to_the_command() {
    let crash = panics::contain(|| panic!("bad sector")).unwrap_err();
    let error = CommandError::from(crash.clone());
    assert_eq!((error.kind, error.lines()), (ErrorKind::Crash, crash.report()));

    let of_check = |error| CommandError::from(CheckError::Answer(error)).with_context("drain worker-1");
    let error = of_check(AnswerError::Crash { crash: crash.to_string(), seed: 4 });
    assert_eq!((error.kind, hints(&error)), (ErrorKind::Crash, vec![panics::HELP]));
    assert_eq!(of_check(AnswerError::CrashInScript("a report".into())).kind, ErrorKind::Crash);
    assert_eq!(of_check(AnswerError::Script(crash.to_string())).kind, ErrorKind::User);
}

#[test]
fn a_panic_while_a_file_is_written_is_a_crash_and_a_full_disk_is_not() {
    type Fill = fn(&mut dyn std::io::Write) -> std::io::Result<()>;
    let cases: [(Fill, u8); 2] =
        [(|_| panic!("bad sector"), CRASHED), (|_| Err(std::io::Error::other(panics::HEADING)), ERROR)];

    for (fill, code) in cases {
        let folder = tempfile::tempdir().unwrap();
        let mut output = Output::open(&artifacts::Place::folder(folder.path().into()), RUN, Audience::PUBLIC).unwrap();
        output.add("a.svg", fill);
        assert_eq!(terminal::report(&output.finish()), code);

        let error = Batch::beside(&folder.path().join("a.md"), Audience::PUBLIC).fill("b.svg", fill).unwrap_err();
        assert_eq!(CommandError::from(error).kind.exit_code(), code);
    }
}

#[test]
fn manifests_in_the_place_of_a_script_get_the_commands_that_take_them() {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("web.yaml");
    std::fs::write(&path, "kind: Pod\n").unwrap();

    let error = mix_ups::read_script(&path).unwrap_err();
    assert!(error.diagnostic.message.ends_with("not a script or a lesson"), "{error}");
    let commands = Vec::from_iter(hints(&error).into_iter().filter_map(|hint| hint.split(' ').nth(1)));
    assert_eq!(commands, ["check", "import", "new"]);
}

#[test]
fn errors_in_files_keep_their_place_and_their_hint() {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("wavetank.toml");
    std::fs::write(&file, "\nsed = 1\n").unwrap();
    let error = CommandError::from(ProjectFile::find(&UserFiles::real(), folder.path()).err().unwrap());
    assert_eq!(place(&error), Some((&*file, Some(2))));
    assert_eq!((&*error.diagnostic.message, hints(&error)), ("unknown key `sed`", vec!["did you mean `seed`?"]));

    let error = CommandError::from(figure_text::from_toml("a.toml", "\n\ntitel = \"a\"").unwrap_err());
    assert_eq!((place(&error), hints(&error)), (Some((Path::new("a.toml"), Some(3))), vec!["did you mean `title`?"]));

    let error = CommandError::from(RenderError::Syntax { path: "a.yaml".into(), line: 7, why: "no value".into() });
    assert_eq!(place(&error), Some((Path::new("a.yaml"), Some(7))));
    assert_eq!(error.lines(), "error: a.yaml, line 7: no value");
}

#[test]
fn a_hint_stays_a_value_through_errors_that_wrap_it() {
    let missing = RenderError::Program(ProgramError::Missing(Program::Helm));
    let error = CommandError::from(test_generator::Error::Render(missing));
    assert_eq!((&*error.diagnostic.message, hints(&error)), ("helm is not on the PATH", vec!["install helm"]));

    let error = CommandError::from(ChartError::Figure(FigureError::NotShown("etcd".into())));
    assert_eq!(hints(&error), ["add it to `rows`"]);

    let folder = tempfile::tempdir().unwrap();
    let error = mix_ups::read_script(folder.path()).unwrap_err();
    assert!(matches!(hints(&error)[..], [hint] if hint.ends_with("runs every script of a folder")), "{error}");
}
