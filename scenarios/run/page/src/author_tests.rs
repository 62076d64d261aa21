//! Lines of the author, which an update keeps.

use proptest::prelude::*;
use proptest::test_runner::RngSeed;

use crate::{Page, update};

fn typed(text: &str) -> Vec<String> {
    Page::parse(text).unwrap().commands().map(|command| command.text.clone()).collect()
}

fn updated(text: &str, outputs: &[&str]) -> String {
    let outputs: Vec<(usize, String)> = outputs.iter().map(|output| (*output).to_owned()).enumerate().collect();
    let once = update(&Page::parse(text).unwrap(), &outputs, &crate::Generated::default());
    assert_eq!(
        update(&Page::parse(&once).unwrap(), &outputs, &crate::Generated::default()),
        once,
        "a second update changes nothing"
    );
    once
}

#[test]
fn a_script_below_another_is_an_output_only_if_it_is_announced() {
    let first = "```sh\nkubectl get nodes -o name\n```\n\n";
    let page = format!("{first}```sh\nk8s() {{ kubectl get \"$@\"; }}\nk8s namespaces -o name\n```\n");
    assert_eq!(typed(&page)[1..], ["k8s() { kubectl get \"$@\"; }", "k8s namespaces -o name"]);
    let output = "```text\nnode/a\n```\n";
    let second = "```sh\n(frobnicate --all)\n```\n";
    assert_eq!(updated(&format!("{first}{second}"), &["node/a"]), format!("{first}{output}\n{second}"));
    let table = "The output is:\n\n```sh\nNAME   AGE\na      5s\n```\n";
    let new = ["NAME   AGE\na      9s"];
    assert_eq!(updated(&format!("{first}{table}"), &new), format!("{first}{table}").replace("5s", "9s"));
    let unsure = format!("{first}The output is:\n\n{second}");
    assert_eq!(updated(&unsure, &["node/a"]), unsure.replace(first, &format!("{first}{output}\n")));
}

#[test]
fn names_that_the_page_defines_are_typed() {
    let write = "cat > hi <<EOF\nmain() { echo; }\nEOF";
    let page = format!(
        "```sh\nalias e='kubectl get'\ne namespaces -o name | head -2\n{write}\nchmod +x hi\nhi there\nmain\n```\n"
    );
    let expected = ["alias e='kubectl get'", "e namespaces -o name | head -2", write, "chmod +x hi", "hi there"]
        .map(str::to_owned);
    assert_eq!(typed(&page), expected);
    let objects = "```sh\nfunction web {\n  date\n}\nkubectl get pods\nNAME   AGE\nweb    5s\nweb now\n```\n";
    assert_eq!(typed(objects), ["function web {\n  date\n}", "kubectl get pods", "web now"]);
}

#[test]
fn lines_that_may_be_typed_stay_in_scripts() {
    let page = "```bash\nkubectl apply -f web.yaml\nfrobnicate --now\n```\nEnd\n";
    let new = page.replace("End", "\n```text\npod/web created\n```\nEnd");
    assert_eq!(updated(page, &["pod/web created"]), new);
    assert_eq!(updated(&new, &["pod/web unchanged"]), new.replace("created", "unchanged"));
    let shown = Page::parse(&new).unwrap().commands().next().unwrap().shown.clone();
    assert_eq!(shown.map(|shown| shown.text), Some("pod/web created".into()));
}

#[test]
fn outputs_in_scripts_are_replaced_if_they_are_sure() {
    let page = "```sh\nkubectl get pods\n# prints\nNAME   AGE\nweb    5s\ncurl web\nhello 1\n```\n";
    let new = page.replace("5s", "9s").replace("hello 1", "hello 2");
    assert_eq!(updated(page, &["NAME   AGE\nweb    9s", "hello 2"]), new);
}

/// Lines of scripts that an author types, and lines that programs print.
fn line() -> impl Strategy<Value = (bool, String)> {
    let typed = [
        "kubectl get pods",
        "kubectl apply -f web.yaml",
        "date",
        "frobnicate --now",
        "deploy staging",
        "alias e='kubectl get'",
        "e namespaces -o name | head -2",
        "k8s() { kubectl get \"$@\"; }",
        "k8s pods",
        "./run.sh",
        "chmod +x tool",
        "tool   --wide",
        "X=5",
        "(cd web)",
        "\"$BIN\" run",
        "[ -f web ] && web",
        "# a note",
        "Then wait",
        "for i in 1 2; do",
        "  echo $i",
        "done",
        "echo 'two",
        "lines'",
        "cat <<EOF",
        "EOF",
    ];
    let printed = [
        "NAME   READY   AGE",
        "web    1/1     5s",
        "pod/web created",
        "pod \"web\" deleted",
        "Name: web",
        "...",
        "",
        "No resources found",
    ];
    prop_oneof![
        4 => proptest::sample::select(typed.to_vec()).prop_map(|line| (true, line.to_owned())),
        2 => "[a-z]{1,6}( -{0,2}[a-z/.]{1,6}){0,3}".prop_map(|line| (true, line)),
        3 => proptest::sample::select(printed.to_vec()).prop_map(|line| (false, line.to_owned())),
    ]
}

/// What stands above a block: nothing, or a text that may announce an output.
fn above() -> impl Strategy<Value = &'static str> {
    let texts =
        ["", "", "Some prose.\n\n", "The output is similar to:\n\n", "# Title\n\n", "```text\nNAME\nold\n```\n\n"];
    proptest::sample::select(texts.to_vec())
}

fn output() -> impl Strategy<Value = String> {
    let outputs = [
        "",
        "NAME   READY   AGE\nweb    1/1     9s\n",
        "pod/web created\n",
        "hello\n",
        "frobnicate --now\n",
        "# a note\nkind: Pod\n",
        "a b\n# c\nd\n",
        "...\n",
        "$ ls\n",
        "```\n",
    ];
    proptest::sample::select(outputs.to_vec()).prop_map(str::to_owned)
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 3000, rng_seed: RngSeed::Fixed(1), failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn no_line_of_a_script_is_lost(
        blocks in proptest::collection::vec((above(), proptest::collection::vec(line(), 1..7)), 1..4),
        language in proptest::sample::select(vec!["sh", "bash", "shell", "zsh"]),
        outputs in proptest::collection::vec(output(), 0..12),
    ) {
        let mut text = String::new();
        for (above, lines) in &blocks {
            let lines: Vec<&str> = lines.iter().map(|(_, line)| line.as_str()).collect();
            text.push_str(&format!("{above}```{language}\n{}\n```\n\n", lines.join("\n")));
        }
        let page = Page::parse(&text).unwrap();
        let outputs: Vec<(usize, String)> = outputs.into_iter().enumerate().collect();
        let once = update(&page, &outputs, &crate::Generated::default());
        let mut left = once.lines();
        let of_author = blocks.iter().flat_map(|(_, lines)| lines).filter(|(typed, _)| *typed);
        for (_, line) in of_author {
            prop_assert!(left.any(|kept| kept == line), "lost: {line}\n{text}\nnow\n{once}");
        }
        let mut left = once.lines();
        for line in page.commands().flat_map(|command| command.text.lines()) {
            prop_assert!(left.any(|kept| kept.trim() == line.trim()), "lost: {line}\n{text}\nnow\n{once}");
        }
        let again = Page::parse(&once).unwrap();
        let typed = |page: &Page| page.commands().map(|command| command.text.clone()).collect::<Vec<_>>();
        prop_assert_eq!(typed(&again), typed(&page), "{}\nnow\n{}", text, once);
        let twice = update(&again, &outputs, &crate::Generated::default());
        prop_assert!(twice == once, "{text}\nonce\n{once}\ntwice\n{twice}");
    }
}
