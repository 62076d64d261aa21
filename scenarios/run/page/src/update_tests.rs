//! Outputs written into pages.

use proptest::prelude::*;
use proptest::test_runner::RngSeed;

use crate::{Page, update};

fn updated(text: &str, outputs: &[&str]) -> String {
    let outputs: Vec<(usize, String)> = outputs.iter().map(|output| (*output).to_owned()).enumerate().collect();
    let mut generated = crate::Generated::default();
    generated.add_reading("web", "9s", crate::Form::Duration);
    let once = update(&Page::parse(text).unwrap(), &outputs, &generated);
    let twice = update(&Page::parse(&once).unwrap(), &outputs, &generated);
    assert_eq!(once, twice, "a second update changes nothing");
    once
}

#[test]
fn an_output_replaces_the_one_that_is_shown() {
    let page = "$ before\n\n```console\n$ kubectl get ns\nNAME\nold\n$ date\n```\n";
    assert_eq!(updated(page, &["NAME\nnew  \n"]), page.replace("old", "new"));
    let page = "```sh\nkubectl get ns\n```\n\nIt prints:\n\n```\nold\n```\nEnd";
    assert_eq!(updated(page, &["new\nlines\n"]), page.replace("old", "new\nlines"));
}

#[test]
fn a_new_output_gets_a_block_below_the_commands() {
    let page = "```sh\nkubectl get ns\n```\nEnd\n";
    assert_eq!(updated(page, &["NAME\n"]), "```sh\nkubectl get ns\n```\n\n```text\nNAME\n```\nEnd\n");
    assert_eq!(updated(page, &[""]), page);
    let two = "```sh\nkubectl create ns a\nkubectl get ns\n```";
    assert_eq!(updated(two, &["created\n", "NAME\n"]), format!("{two}\n\n```text\ncreated\nNAME\n```"));
}

#[test]
fn a_new_output_stands_between_commands_with_prompts() {
    let page = "```console\n$ kubectl get ns\n\n$ date\n```\n";
    assert_eq!(updated(page, &["NAME\n", "today\n"]), "```console\n$ kubectl get ns\nNAME\n\n$ date\ntoday\n```\n");
}

#[test]
fn what_surrounds_a_block_is_kept() {
    let page = "1. a\r\n\r\n   ```sh\r\n   ls  \r\n   ```\r\n";
    assert_eq!(updated(page, &["x\n\ny"]), format!("{page}\r\n   ```text\r\n   x\r\n\r\n   y\r\n   ```\r\n"));
    let quote = "> ```sh\n> ls\n> ```\n";
    assert_eq!(updated(quote, &["x\n\ny"]), format!("{quote}>\n> ```text\n> x\n>\n> y\n> ```\n"));
    let item = "- ```sh\n  ls\n  ```\n";
    assert_eq!(updated(item, &["x"]), format!("{item}\n  ```text\n  x\n  ```\n"));
}

#[test]
fn an_output_with_fences_gets_longer_ones() {
    let page = "```sh\ncat README.md\n```\n";
    assert_eq!(updated(page, &["```\nls\n```"]), format!("{page}\n````text\n```\nls\n```\n````\n"));
}

#[test]
fn an_empty_output_leaves_no_empty_block() {
    let page = "```sh\nkubectl get ns\n```\n\n```\nold\n```\n\nEnd\n";
    assert_eq!(updated(page, &["\n"]), "```sh\nkubectl get ns\n```\n\nEnd\n");
    // The second block would be taken for the output if the first one were gone.
    let page = format!("{page}\n```text\nother\n```\n").replace("End\n\n", "");
    assert_eq!(updated(&page, &[""]), page.replace("old", "..."));
}

#[test]
fn lines_that_look_typed_are_left_out_between_commands() {
    let page = "```console\n$ history\n$ date\n```\n";
    assert_eq!(updated(page, &["$ ls\n$ pwd\nend"]), "```console\n$ history\n...\nend\n$ date\n```\n");
    let below = "```sh\ncat setup.sh\n```\n\n```\nold\n```\n";
    assert_eq!(updated(below, &["kubectl get ns"]), below.replace("```\nold", "```text\nkubectl get ns"));
}

#[test]
fn the_authors_choice_of_lines_is_kept() {
    let page = "```sh\nkubectl apply -f web.yaml\nkubectl get pods\n```\n\n```\nNAME   AGE\nweb    5s\n```\n";
    let new = page.replace("5s", "9s");
    assert_eq!(updated(page, &["pod/web created", "NAME   AGE\nweb    9s"]), new);
    let shortened = "```sh\nkubectl describe pod web\n```\n\n```\nName: web\n...\nStatus: Running\n```\n";
    assert_eq!(updated(shortened, &["Name: web\nNamespace: default\nStatus: Running"]), shortened);
    assert!(updated(shortened, &["Name: web\nNamespace: default\nStatus: Failed"]).contains("default\nStatus: Failed"));
}

/// Pieces of pages, in and between blocks.
fn piece() -> impl Strategy<Value = String> {
    let fixed = [
        "# Title\n\n",
        "Some prose.\n\n",
        "The output is similar to:\n\n",
        "Save it as `a.yaml`:\n",
        "\n",
        "1. Item\n\n",
        "- ",
        "> ",
        "```sh\nkubectl get pods\n```\n",
        "```console\n$ ls\na\n$ pwd\n```\n",
        "```\nNAME   READY\nweb    1/1\n```\n",
        "```yaml\nkind: Pod\n```\n",
        "    kubectl get ns\n\n",
        "   ```bash\n   # why\n   date\n   id\n   ```\n",
        "```\nkubectl get pods\nNAME\nkubectl get ns\n```\n",
        "~~~sh\nls\n~~~\n",
        "<details>\n",
        "<!-- note -->\n",
        "```sh\nkubectl get pods\nfrobnicate --now\n```\n",
        "```bash\nalias e=date\ne -u\n# note\na: b\n```\n",
        "```console\n$ date\n# note\nMon\n```\n",
        "```sh\n",
        "```\n",
        "> ```sh\n> ls\n> ```\n",
        "kubectl get svc\n",
        "```text\nold\n```\n",
        "    indented\n",
        "...\n",
        "\t",
    ];
    prop_oneof![4 => proptest::sample::select(fixed.to_vec()).prop_map(str::to_owned), 1 => "[ -~\n]{0,12}"]
}

fn output() -> impl Strategy<Value = String> {
    let fixed = [
        "",
        "x\n",
        "NAME   READY\nweb    1/1\n",
        "$ ls\n",
        "# note\nkubectl get pods\n",
        "```\n",
        "kind: Pod\n",
        "\n\n a\n\n\nb\n",
        "A=$(b)\n",
    ];
    prop_oneof![4 => proptest::sample::select(fixed.to_vec()).prop_map(str::to_owned), 1 => "[ -~\n]{0,20}"]
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 2000, rng_seed: RngSeed::Fixed(1), failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn updates_keep_the_commands_and_are_done_once(
        pieces in proptest::collection::vec(piece(), 0..8),
        outputs in proptest::collection::vec(output(), 0..6),
        windows in any::<bool>(),
    ) {
        let text = pieces.concat();
        let text = if windows { text.replace('\n', "\r\n") } else { text };
        let Ok(page) = Page::parse(&text) else { return Ok(()) };
        let shown: Vec<(usize, String)> = page
            .commands()
            .enumerate()
            .filter_map(|(at, command)| Some((at, command.shown.as_ref()?.text.clone())))
            .collect();
        prop_assert_eq!(update(&page, &shown, &crate::Generated::default()), &*text);

        let outputs: Vec<(usize, String)> = outputs.into_iter().enumerate().collect();
        let once = update(&page, &outputs, &crate::Generated::default());
        let again = Page::parse(&once).unwrap();
        let typed = |page: &Page| page.commands().map(|command| command.text.clone()).collect::<Vec<_>>();
        prop_assert_eq!(typed(&again), typed(&page), "{}", once);
        let mut left = once.lines();
        for line in page.commands().flat_map(|command| command.text.lines()) {
            prop_assert!(left.any(|kept| kept.contains(line.trim())), "lost: {line}\n{text}\nnow\n{once}");
        }
        prop_assert_eq!(update(&again, &outputs, &crate::Generated::default()), once);
    }

    #[test]
    fn any_text_is_read(
        page in proptest::collection::vec(prop_oneof![piece(), "\\PC{0,30}\n?", "[<>$#`|@:~\\[\\] \ta-cé…-]{0,20}\n"], 0..8),
        printed in "(\\PC|\n|  |NAME  |READY  ){0,60}",
    ) {
        let text = page.concat();
        if let Ok(page) = Page::parse(&text) {
            for command in page.commands() {
                let mut generated = crate::Generated::default();
                generated.add_value("a", crate::Form::NamePart);
                crate::compare(&command.text, &printed, &command.text, &generated);
                crate::compare(&printed, &text, "", &generated);
                for placeholder in crate::placeholders(&command.text) {
                    prop_assert!(command.text.get(placeholder.range.clone()).is_some());
                    crate::fill(&placeholder, &[printed.clone(), text.clone()]);
                }
            }
            update(&page, &[(0, printed.clone()), (1, text.clone())], &crate::Generated::default());
        }
        crate::placeholders(&text);
    }
}
