//! The results as JUnit XML for CI systems: a test case for each script.
//!
//! Follows the schema of Jenkins' xUnit plugin (junit-10.xsd), which GitLab, GitHub Actions, Azure and CircleCI read
//! as well.

use std::time::Duration;

use diagnostics::PathText;
use quick_junit::{NonSuccessKind, Report, TestCase, TestCaseStatus, TestSuite};

use super::super::error::CommandError;
use super::outcome::Outcome;
use crate::cli::strict;

/// The text of the report.
pub(super) fn report(outcomes: &[Outcome], took: Duration) -> Result<String, CommandError> {
    let mut suite = TestSuite::new("wavetank test");
    suite.set_time(took);
    for outcome in outcomes {
        let status = match &outcome.result {
            Ok(_) => TestCaseStatus::success(),
            Err(failure) => {
                let kind = if failure.kind.is_error() { NonSuccessKind::Error } else { NonSuccessKind::Failure };
                let mut status = TestCaseStatus::non_success(kind);
                status.set_message(plain(&failure.summary)).set_description(plain(&failure.text));
                status
            }
        };
        let path = outcome.path.to_text();
        let (folder, name) = path.rsplit_once('/').unwrap_or((".", &path));
        let mut case = TestCase::new(plain(name), status);
        case.set_classname(plain(folder)).set_time(outcome.took);
        case.extra.insert("file".into(), plain(&path).into());

        let mut notices = strict::lines("assumed: ", &outcome.assumptions);
        notices.extend(outcome.failed_command_lines());
        if !notices.is_empty() {
            case.set_system_out(plain(&notices));
        }
        suite.add_test_case(case);
    }
    let mut report = Report::new("wavetank");
    report.set_time(took).add_test_suite(suite);
    report.to_string().map_err(|error| CommandError::user(format!("cannot write the report: {error}")))
}

/// Removes the two non-characters that XML forbids; the library already removes control characters.
fn plain(text: &str) -> String {
    text.replace(['\u{fffe}', '\u{ffff}'], "")
}

#[cfg(test)]
mod tests {
    use script::{Options, Script};

    use super::super::failure::{Failure, Kind};
    use super::super::outcome::Verdict;
    use super::*;

    #[test]
    fn a_crash_is_an_error_of_its_script() {
        let script = Script { name: "a.rhai".into(), folder: ".".into(), text: "print(\"boom\");".into() };
        let options = Options::default();
        let run = script::run(&script, &options, Box::new(crate::cli::run::tests::Fragile));
        let failure = Failure::of_run(&run, &options.interrupt, None).unwrap();
        assert_eq!(failure.kind, Kind::Crashed);

        let xml = report(&[Outcome::new("a.rhai".as_ref(), Err(failure))], Duration::ZERO).unwrap();
        assert!(xml.contains("<error message=\"error: internal error in wavetank: the watcher broke"), "{xml}");
    }

    #[test]
    fn a_report_counts_cases_and_escapes_what_users_wrote() {
        let outcome =
            |path: &str, result| Outcome { took: Duration::from_millis(1_500), ..Outcome::new(path.as_ref(), result) };
        let outcomes = [
            outcome("scripts/good.rhai", Ok(Verdict::Passed)),
            outcome("a&b.rhai", Err(Failure::new(Kind::Failed, "✗ 1 < 2 \u{1b}[31m& \"x\"\u{0}\u{ffff} ]]>\n"))),
            outcome("scripts/broken.rhai", Err(Failure::error("error: no"))),
        ];
        let xml = report(&outcomes, Duration::from_secs(3)).unwrap();
        assert!(
            xml.contains(r#"<testsuites name="wavetank" tests="3" skipped="0" failures="1" errors="1" time="3.000">"#),
            "{xml}"
        );
        assert!(
            xml.contains(r#"<testcase name="good.rhai" classname="scripts" time="1.500" file="scripts/good.rhai"/>"#),
            "{xml}"
        );
        assert!(xml.contains(r#"<testcase name="a&amp;b.rhai" classname=".""#), "{xml}");
        assert!(
            xml.contains("✗ 1 &lt; 2 &amp; &quot;x&quot; ]]&gt;") && xml.contains("<error message=\"error: no\""),
            "{xml}"
        );
        assert!(!xml.contains(['\u{1b}', '\u{0}', '\u{ffff}']));
    }
}
