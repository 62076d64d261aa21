//! Lessons of several files.

use super::*;
use crate::{Omission, Page, plain_markdown};

type Convert = fn(&str, &str, &Site<'_>) -> Result<String, TooLarge>;

/// Converts the first of some files.
fn converted(convert: Convert, files: &[(&str, &str)], values: &[(&str, &str)]) -> Result<String, TooLarge> {
    let read = |path: &str| {
        files
            .iter()
            .find(|(name, _)| *name == path)
            .map(|(_, text)| (*text).to_owned())
            .ok_or_else(|| "no such file".to_owned())
    };
    let values = values.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned())).collect();
    convert(files[0].0, files[0].1, &Site { read: &read, values })
}

/// The commands with their places.
fn commands(page: &Page) -> Vec<String> {
    let placed = |command: &crate::Command| {
        let (file, line) = page.origins.place(command.line).unwrap();
        format!("{file}:{line} {}", command.text)
    };
    page.commands().map(placed).collect()
}

#[test]
fn hugo_fills_in_parameters_and_files_for_the_variant_of_the_site() {
    let page = "{{< readfile file=\"/site/pod.yaml\" code=\"true\" >}}\n\n{{% onlyWhen cloud %}}\n```sh\nls cloud\n```\n\
        {{% /onlyWhen %}}\n```sh\n{{% param \"tools.CLI\" %}} get pods\n```\n{{< include \"gone.md\" >}}\n";
    let files = [("a.md", page), ("../../site/pod.yaml", "kind: Pod\n")];
    let text = converted(from_hugo, &files, &[("tools.cli", "kubectl"), ("enabledmodule", "base")]).unwrap();
    let page = Page::parse(&text).unwrap();
    assert!(text.starts_with("```yaml\nkind: Pod\n```\n"), "{text}");
    assert_eq!(commands(&page), ["a.md:9 kubectl get pods"]);
    assert_eq!(page.origins.place(2), Some(("../../site/pod.yaml", 1)));
    assert_eq!(page.untyped[0].reason, Omission::Missing("cannot include gone.md: no such file".into()));
    assert!(!plain_markdown(&text).contains("source:") && !needs_site("{{< note >}}"));
}

const DOCUMENT: &str = "= Shop\n:space: shop\n\nNOTE: Read *this* and https://a.example[that].\n\n\
    [.console-input]\n[source,bash,subs=\"+attributes,+quotes\"]\n----\nown-tool -n #{space}# \\ <1>\n  ${HOME} #<2>\n----\n\
    <1> The namespace\n\n[.console-output]\n----\ndone\n----\n\n[tabs]\n====\nLocal::\n+\n--\ninclude::partial$p.adoc[tag=a]\n--\n\
    Hosted::\n+\n--\n[source,sh]\nls hosted\n--\n====\nifdef::other[]\n ls never\nendif::[]\n\n|===\n|A |B\n\n|1\n|2\n|===\n";

#[test]
fn asciidoc_has_the_commands_that_its_site_shows() {
    let partial = "[source,sh]\n----\nls all\n----\n// tag::a[]\n[source,sh]\n----\nls {space}\n----\n// end::a[]\n";
    let text = converted(from_asciidoc, &[("a.adoc", DOCUMENT), ("../partials/p.adoc", partial)], &[]).unwrap();
    let page = Page::parse(&text).unwrap();
    assert_eq!(
        commands(&page),
        ["a.adoc:9 own-tool -n shop \\\n  ${HOME}", "../partials/p.adoc:8 ls {space}"],
        "{text}"
    );
    assert_eq!(page.commands().next().unwrap().shown.as_ref().unwrap().text, "done");
    assert_eq!(page.untyped.iter().map(|it| it.command.as_deref()).collect::<Vec<_>>(), [Some("ls hosted")]);
    let plain = plain_markdown(&text);
    for part in
        ["# Shop\n", "**Note:** Read **this** and [that](https://a.example).", "**Hosted**", "|---|---|\n| 1 | 2 |"]
    {
        assert!(plain.contains(part), "{part}: {plain}");
    }
}

#[test]
fn a_page_that_grows_without_end_is_refused_at_its_line() {
    let at = |file: &str, line| Err(TooLarge { file: file.into(), line });
    assert_eq!(converted(from_asciidoc, &[("a.adoc", "\ninclude::a.adoc[]")], &[]), at("a.adoc", 2));
    assert_eq!(converted(from_hugo, &[("a.md", "\n{{< include a.md >}}")], &[]), at("a.md", 2));
    let doubling = format!(":a: aaaaaaaa\n{}", ":a: {a}{a}{a}{a}\n".repeat(30));
    assert!(converted(from_asciidoc, &[("a.adoc", &doubling)], &[]).is_err());
}

#[test]
fn the_steps_of_a_scenario_stand_below_their_titles() {
    let part = |title: &str, text: &str| Part {
        title: title.into(),
        file: format!("{title}.md"),
        text: text.into(),
        ..Part::default()
    };
    let parts = vec![part("One", "# Look\n```sh\n# comment\nls"), part("Two", "`pwd`{{exec}}")];
    let text = from_scenario(&Scenario { title: "All".into(), parts, ..Scenario::default() }).unwrap();
    assert!(text.contains("## One\n\n### Look\n```sh\n# comment\nls\n```\n\n## Two"), "{text}");
    assert_eq!(commands(&Page::parse(&text).unwrap()), ["One.md:4 ls", "Two.md:1 pwd"]);
}

#[rustfmt::skip]
const PIECES: &[&str] = &[
    "\n", "\n", "\n", "\r\n", " ", "    ", "\t", "é", "\u{a0}", "`", "```", "ls a", "$ ", "➜ ", "{{exec}}", "{{", "}}", "{{< ",
    " >}}", "{{% ", " %}}", "/", "tab", "tabs", "highlight sh", "param a", "include b", "onlyWhen", "name=\"", "\"", "<Tabs", ">",
    "<Tab>", "</Tab>", "<details>", "<summary>", "</summary>", "=== \"a\"", "!!! ", ":::", "{/*", "----", "====", "--", "[tabs]",
    "[source]", "[cols=2]", "|===", "|", "a::", "include::b[tag=a]", "tag::a[]", "ifdef::a[]", "endif::[]", ":a: {a}", "\\{a}", "# ",
];

proptest::proptest! {
    #[test]
    fn any_markup_is_read_and_keeps_its_lines(pieces in proptest::collection::vec(proptest::sample::select(PIECES), 0..60)) {
        let text = pieces.concat();
        let files = [("a", text.as_str()), ("b", "ls b\n")];
        let forms = [from_hugo as Convert, from_asciidoc].map(|convert| converted(convert, &files, &[("a", "é")]));
        for text in forms.into_iter().flatten().chain([text.clone()]) {
            proptest::prop_assert_eq!(plain_markdown(&text).lines().count(), text.lines().count());
            let page = Page::parse(&text).unwrap();
            let outputs: Vec<_> = (0..page.commands().count()).map(|number| (number, "```\nx".to_owned())).collect();
            crate::update(&page, &outputs, &crate::Generated::default());
            crate::edits(&page, &outputs, &crate::Generated::default());
        }
    }
}
