//! Compares what a Markdown page shows with what its commands print.

use std::path::Path;

use page::Comparison;
use script::page::{HOLDS_BEFORE, Outcome};
use script::{Options, PageRun, Script, Unwatched};
use simulation::assumptions::Assumptions;
use simulation::files::UserFiles;

use super::super::page::write_outputs;
use super::super::write_stderr;
use super::{Failure, Verdict, healthy};

/// Runs a page and compares the outputs, or writes them into it.
pub(super) fn check(
    script: &Script,
    path: &Path,
    options: &Options,
    update: bool,
    coloured: bool,
    assumptions: &mut Assumptions,
) -> Result<Verdict, Failure> {
    let mut options = options.clone();
    options.overrides.record_states = false;
    let run = script::run(script, &options, Box::new(Unwatched));
    assumptions.clone_from(&run.notices.assumptions);
    healthy(&run, &options, coloured)?;
    let solved = run.warnings.iter().filter(|warning| warning.ends_with(HOLDS_BEFORE));
    solved.for_each(|warning| write_stderr(&format!("warning: {warning}")));
    let seed = script::project::of(&UserFiles::real(), script).ok().and_then(|project| project.seed());
    let Some(run) = run.page else { return Ok(Verdict::Passed) };
    let seed = options.overrides.seed.or(run.page.seed()).or(seed).unwrap_or(1);
    check_other_values(script, &run, seed, &options, coloured)?;
    if update {
        let updated = write_outputs(&run, path).map_err(|problem| Failure::Error(problem + "\n"))?;
        return Ok(if updated { Verdict::Updated } else { Verdict::Passed });
    }
    match differences(&run) {
        text if text.is_empty() => Ok(Verdict::Passed),
        text => Err(Failure::Expectation(
            text + "if the outputs are right, write them into the page with --update; `...` stands for lines left out\n",
        )),
    }
}

/// Runs the page until each variable of its exercises has had each of its values. Outputs are not compared.
fn check_other_values(
    script: &Script,
    run: &PageRun,
    first_seed: u64,
    options: &Options,
    coloured: bool,
) -> Result<(), Failure> {
    for seed in run.page.seeds_for_all_values(first_seed) {
        let mut options = options.clone();
        options.overrides.seed = Some(seed);
        healthy(&script::run(script, &options, Box::new(Unwatched)), &options, coloured).map_err(|failure| {
            match failure {
                Failure::Expectation(text) => Failure::Expectation(format!("{text}with --seed {seed}\n")),
                other => other,
            }
        })?;
    }
    Ok(())
}

/// The commands whose output differs from what the page shows, and those that fail without the page saying so.
fn differences(run: &PageRun) -> String {
    let mut text = String::new();
    let comparisons = run.comparisons();
    for (number, command) in run.page.commands().enumerate() {
        let origin = run.page.origins.place(command.line);
        let place = origin.map_or_else(|| format!("line {}", command.line), |(file, line)| format!("{file}:{line}"));
        if let Some(why) = run.outcomes.get(&number).and_then(Outcome::refused_file) {
            let first = command.text.lines().next().unwrap_or_default();
            text.push_str(&format!("{place}: $ {first}\n  {why}\n"));
        }
        let Some(outcome) = run.outcomes.get(&number).filter(|_| run.has_whole_output(number, command)) else {
            continue;
        };
        let first = command.text.lines().next().unwrap_or_default();
        let Some(comparison) = comparisons.get(&number) else {
            if !command.fails && outcome.exit.is_some_and(|code| code != 0) {
                let why = outcome.stderr.lines().next().unwrap_or("no message");
                text.push_str(&format!(
                    "{place}: $ {first}\n  fails with exit code {}, which the page does not say: {why}\n",
                    outcome.exit.unwrap_or_default()
                ));
            }
            continue;
        };
        let Comparison::Differs { reason, first: (wanted, found) } = comparison else { continue };
        text.push_str(&format!("{place}: $ {first}\n"));
        for (what, line) in [("the page shows", wanted), ("the run printed", found)] {
            let line = if line.is_empty() { "nothing there" } else { line };
            text.push_str(&format!("  {what:<16}{line}\n"));
        }
        if let Some(reason) = reason {
            text.push_str(&format!("  {reason}\n"));
        }
    }
    text
}

#[cfg(test)]
mod tests {
    use super::super::tests::Folder;
    use super::*;

    #[test]
    fn a_page_is_held_against_its_own_outputs() {
        let folder = Folder::new("page");
        let page = folder.write("a.md", "```console\n$ kubectl create ns shop\nnamespace/stop created\n```\n");
        let check = |update| {
            check(&Script::read(&page).unwrap(), &page, &Options::default(), update, false, &mut Assumptions::default())
        };
        let text = check(false).unwrap_err().text(false);
        assert!(text.contains("the page shows  namespace/stop created"), "{text}");
        assert!(text.contains("the run printed namespace/shop created"), "{text}");
        assert_eq!(check(true), Ok(Verdict::Updated));
        assert_eq!(check(true), Ok(Verdict::Passed));
        assert_eq!(check(false), Ok(Verdict::Passed));
        assert!(artifacts::files::read(&page).unwrap().contains("$ kubectl create ns shop\nnamespace/shop created\n"));
    }

    #[test]
    fn a_scenario_is_prepared_checked_and_updated_in_its_own_files() {
        let folder = Folder::new("scenario");
        let index = r#"{"title": "Shop", "backend": {"imageid": "kubernetes-kubeadm-1node"}, "details": {
            "intro": {"background": "start.sh", "foreground": "shell.sh"},
            "steps": [{"text": "one/text.md", "verify": "check.sh"}],
            "assets": {"host01": [{"file": "*.txt", "target": "~/"}]}}}"#;
        ["assets", "one"].iter().for_each(|name| std::fs::create_dir(folder.0.join(name)).unwrap());
        folder.write("index.json", index);
        folder.write("assets/name.txt", "till");
        folder.write("start.sh", "kubectl create ns shop\r\n");
        folder.write("shell.sh", "NS=shop\n");
        folder.write("check.sh", "kubectl get cm till -n shop && kubectl get node controlplane\n");
        let step = "`kubectl create cm $(cat name.txt) -n $NS`{{exec}}\r\n\r\n```\r\nold\r\n```\r\n\r\n```\r\npwd\r\n```{{exec}}";
        let file = folder.write("one/text.md", step);
        let check = |update| {
            let script = Script::read(&folder.0).unwrap();
            check(&script, &folder.0, &Options::default(), update, false, &mut Assumptions::default())
        };
        let text = check(false).unwrap_err().text(false);
        assert!(text.contains("one/text.md:1: $ kubectl create cm"), "{text}");
        assert_eq!(
            (check(true), check(true), check(false)),
            (Ok(Verdict::Updated), Ok(Verdict::Passed), Ok(Verdict::Passed))
        );
        let new = step.replace("old", "configmap/till created") + "\r\n\r\n```text\r\n/root\r\n```\r\n";
        assert_eq!(String::from_utf8(std::fs::read(file).unwrap()).unwrap(), new);
        folder.write("check.sh", "kubectl get cm other\n");
        let text = check(false).unwrap_err().text(false);
        assert!(text.contains("check.sh succeeds: exit code 1") && text.contains("index.json:3"), "{text}");
    }

    #[test]
    fn a_command_that_fails_shows_unless_the_page_says_so() {
        let folder = Folder::new("failing-page");
        let run = |text: &str| {
            let page = folder.write("b.md", text);
            check(&Script::read(&page).unwrap(), &page, &Options::default(), false, false, &mut Assumptions::default())
        };
        let text = run("```sh\nkubectl get pod none\n```\n").unwrap_err().text(false);
        assert!(text.contains("fails with exit code 1") && text.contains("NotFound"), "{text}");
        assert_eq!(run("<!-- wavetank: fails -->\n```sh\nkubectl get pod none\n```\n"), Ok(Verdict::Passed));
    }
}
