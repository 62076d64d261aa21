//! Forms in which courses show commands, outputs, files and solutions.

use crate::{Omission, Page, Step, placeholders, update};

fn commands(text: &str) -> Vec<(usize, String)> {
    let page = Page::parse(text).unwrap();
    page.commands().map(|it| (it.line, it.shown.clone().map(|shown| shown.text).unwrap_or_default())).collect()
}

/// The page with new outputs, which a second update must leave as it is.
fn updated(text: &str, outputs: &[&str]) -> String {
    let outputs: Vec<(usize, String)> = outputs.iter().map(|output| (*output).to_owned()).enumerate().collect();
    let once = update(&Page::parse(text).unwrap(), &outputs, &crate::Generated::default());
    assert_eq!(update(&Page::parse(&once).unwrap(), &outputs, &crate::Generated::default()), once);
    once
}

#[test]
fn a_transcript_of_the_block_above_has_its_outputs() {
    for language in ["console", "bash", ""] {
        let text = format!(
            "```sh\nkubectl get ns\nkubectl get \\\n  pods # all\n```\nSortie :\n\
             ```{language}\n$ k get ns\nA\n$ kubectl get pods\nB\n```\n```console\n$ pwd\nC\n```\n"
        );
        assert_eq!(commands(&text), [(2, "A".into()), (3, "B".into()), (14, "C".into())]);
        assert_eq!(updated(&text, &["X", "", "Z"]), text.replace('A', "X").replace("B\n", "").replace('C', "Z"));
    }
}

#[test]
fn a_second_run_is_typed() {
    for (between, output) in [
        ("Try it again:", "A"),
        ("## Later", "A"),
        ("<!-- wavetank: fails -->", "A"),
        ("Encore :", "Error from server (AlreadyExists)"),
    ] {
        let text = format!("```sh\nk create ns a\n```\n{between}\n\n```console\n$ k create ns a\n{output}\n```\n");
        assert_eq!(commands(&text).len(), 2, "{between}");
    }
}

#[test]
fn what_only_kubectl_prints_is_an_output_in_any_language() {
    for output in ["deployment.apps/a image updated", "node/a cordoned", "NAME   READY\na      1/1"] {
        for between in ["", "Resultat:", "結果"] {
            let text = format!("```bash\nkubectl get a\n```\n{between}\n```bash\n{output}\n```\n");
            assert_eq!(commands(&text), [(2, output.into())]);
            assert_eq!(updated(&text, &["pod/b created"]), text.replace(output, "pod/b created"));
            assert!(updated(&text, &["other words"]).contains("other words"));
        }
    }
}

#[test]
fn a_command_in_backticks_is_typed_as_a_paragraph_and_listed_within_one() {
    let text = "`kubectl get ns`\n\n- Pods: `kubectl get pods`\n\n- `kubectl delete ns a`\n\n\
        Run `mkdir -p a` first. The verb `kubectl rollout status` waits.\n";
    assert_eq!(commands(text), [(1, String::new())]);
    let untyped = Page::parse(text).unwrap().untyped.into_iter().map(|it| (it.line, it.reason));
    assert_eq!(Vec::from_iter(untyped), [3, 5, 7].map(|line| (line, Omission::Inline)));
}

#[test]
fn a_block_is_several_files_if_a_command_names_one_of_them() {
    let files = |name: &str| {
        let text = format!("```yaml\n# a.yaml\na: 1\n---\n# File: x/b.yaml\nb: 2\n```\n```sh\ncat {name}\n```\n");
        let steps = Page::parse(&text).unwrap().steps.into_iter();
        Vec::from_iter(steps.filter_map(|step| if let Step::File { text, .. } = step { Some(text) } else { None }))
    };
    assert_eq!(files("b.yaml"), ["# a.yaml\na: 1\n", "# File: x/b.yaml\nb: 2\n"]);
    assert_eq!(files("all.yaml").len(), 1);
}

#[test]
fn excerpts_in_any_language_are_listed() {
    let page = Page::parse("```\n  replicas: 3\n```\n```diff\n-a\n+b\n```\n```dockerfile\nFROM a\n```\n").unwrap();
    assert_eq!(Vec::from_iter(page.untyped.iter().map(|it| it.line)), [2, 5, 9]);
}

#[test]
fn a_note_that_is_written_has_no_placeholders_and_a_host_is_no_command() {
    assert!(placeholders("cat > notes.md <<'E'\nkubectl logs <pod>\nE").is_empty());
    assert_eq!(placeholders("cat > pod.yaml <<'E'\nnodeName: <node>\nE").len(), 1);
    assert_eq!(commands("```bash\ndb-0.db.shop.svc.cluster.local\n```\n"), []);
}

#[test]
fn folded_texts_of_a_step_are_its_hints_and_its_solution() {
    for title in ["Solution", "Lösung"] {
        let text = format!(
            "## One\nMake `<b>`.\n<br>\n<details><summary>Tip</summary>Look.</details>\n\n\
             <details>\n<summary><b>{title}</b></summary>\n\n`k create ns a`{{{{exec}}}}\n\n</details>\n\nThen check.\n\n\
             <!-- wavetank: verify: a.sh -->\n"
        );
        let page = Page::parse(&text).unwrap();
        let task = page.task(&page.exercises[0]);
        assert_eq!(task.text, "Make `<b>`.\n\nThen check.");
        assert_eq!((task.hints, task.solution.as_str()), (vec!["Look.".to_owned()], "`k create ns a`"));
    }
}
