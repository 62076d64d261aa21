//! Pages in the forms of site generators and course platforms.

use crate::{Omission, Page, plain_markdown, update};

fn typed(text: &str) -> Vec<String> {
    Page::parse(text).unwrap().commands().map(|command| command.text.clone()).collect()
}

fn untyped(text: &str) -> Vec<(usize, Omission)> {
    Page::parse(text).unwrap().untyped.into_iter().map(|untyped| (untyped.line, untyped.reason)).collect()
}

const CLICKED: &str = "Run `ls`{{exec}} or `pwd`{{execute T2}}, not `id`.\n\n```\nsite\n```\n\n\
    ```plain\nown-tool --go\nother\n```{{exec interrupt}}\n\n`kubectl get ns`{{copy}} `secret`{{copy}}\n";

#[test]
fn what_a_click_runs_is_typed() {
    assert_eq!(typed(CLICKED), ["ls", "pwd", "own-tool --go", "other", "kubectl get ns"]);
    let page = Page::parse(CLICKED).unwrap();
    let facts: Vec<_> = page.commands().map(|it| (it.line, it.block, it.inline, it.interrupts)).collect();
    assert_eq!(facts[..4], [(1, 0, true, false), (1, 1, true, false), (8, 3, false, true), (9, 3, false, false)]);
    assert_eq!(page.commands().nth(1).unwrap().terminal.as_deref(), Some("T2"));
}

#[test]
fn an_update_keeps_the_actions() {
    let outputs = [(0, "a".to_owned()), (3, "b".to_owned())];
    let new = update(&Page::parse(CLICKED).unwrap(), &outputs, &crate::Generated::default());
    assert_eq!(new, CLICKED.replace("interrupt}}\n", "interrupt}}\n\n```text\nb\n```\n"));
    assert_eq!(update(&Page::parse(&new).unwrap(), &outputs, &crate::Generated::default()), new);
}

const MDX: &str = "import Tabs from '@theme/Tabs';\n\n<Tabs\n  groupId=\"os\">\n  <TabItem value=\"w\" label=\"Windows\">\n\
    \x20   ```sh\n    kubectl get a\n    ```\n  </TabItem>\n  <TabItem value=\"l\" label=\"Linux\">\n    ```sh\n\
    \x20   kubectl get b\n    ```\n  </TabItem>\n</Tabs>\n\n:::tip[Be quick]\n{/* wavetank: skip */}\n:::\n";

#[test]
fn one_tab_is_taken_and_the_others_are_counted() {
    assert_eq!(
        (typed(MDX), untyped(MDX)),
        (vec!["kubectl get b".to_owned()], vec![(7, Omission::Tab("Windows".into()))])
    );
    let mkdocs = "=== \"A\"\n\n    ```sh\n    ls a\n    ```\n\n=== \"B\"\n    ```sh\n    ls b\n    ```\n\n\
        !!! note\n    ```sh\n    ls c\n    ```\n";
    assert_eq!(typed(mkdocs), ["ls a", "ls c"]);
    let new = update(&Page::parse(mkdocs).unwrap(), &[(0, "x".to_owned())], &crate::Generated::default());
    assert!(new.contains("ls a\n    ```\n\n    ```text\n    x\n    ```\n\n=== \"B\""), "{new}");
}

#[test]
fn folded_parts_and_tabs_of_terminals_are_typed() {
    let folded = "<details>\n\t<summary>A</summary>\n\tSo:\n\n\t```sh\n\tls a\n\t```\n</details>\n\n\
        <details>\n\n    kubectl get b\n\n</details>\n";
    assert_eq!(typed(folded), ["ls a", "kubectl get b"]);
    let tab = |name: &str| format!("{{{{< tab name=\"Terminal {name}\" >}}}}\n```sh\nls\n```\n");
    let page = Page::parse(&format!("{{{{< tabs >}}}}\n{}", ["1 - A", "1 - B", "2"].map(tab).concat())).unwrap();
    let terminals: Vec<_> = page.commands().map(|it| (it.line, it.terminal.as_deref())).collect();
    assert_eq!(terminals, [(4, None), (12, Some("T2"))]);
}

#[test]
fn plain_markdown_keeps_each_line_in_its_place() {
    let expected = "\n\n\n\n**Windows**\n```sh\nkubectl get a\n```\n\n**Linux**\n```sh\nkubectl get b\n```\n\n\n\n\
        **Be quick**\n<!-- wavetank: skip -->\n\n";
    assert_eq!(plain_markdown(MDX), expected);
    let hugo = "---\na: {{< b >}}\n---\n{{% alert title=\"Mind\" %}}\nType `ls <Name>`{{exec}}.\n{{% /alert %}}\n\
        {{< highlight Bash >}}\nls\n{{< /highlight >}}\n<details><summary>Solution</summary>";
    let expected = "---\na: {{< b >}}\n---\n**Mind**\nType `ls <Name>`.\n\n````bash\nls\n````\n\
        <details><summary>Solution</summary>";
    assert_eq!((plain_markdown(hugo).as_str(), typed(hugo)), (expected, vec!["ls <Name>".to_owned(), "ls".to_owned()]));
}

#[test]
fn the_usual_prompts_are_no_part_of_a_command() {
    for prompt in [
        "➜ ",
        "➜  ~ ",
        "➜  shop git:(main) ✗ ",
        "➜  shop ",
        "❯ ",
        "~/shop ❯ ",
        "% ",
        "me@laptop shop % ",
        "me@host:~$ ",
        "controlplane $ ",
        "controlplane:~$ ",
        "controlplane ~ ➜  ",
        "controlplane ~ ✖ ",
        "root@node01 /etc ➜  ",
        "PS> ",
        "PS C:\\Users\\me> ",
        "C:\\> ",
        "[root@x ~]# ",
        "[root@x ~]#",
        "# ",
        "$\u{a0}",
    ] {
        let page = Page::parse(&format!("```\n{prompt}kubectl get ns\nNAME   AGE\n```\n")).unwrap();
        let read: Vec<_> = page.commands().map(|it| (it.text.as_str(), it.shown.as_ref().map(|it| it.line))).collect();
        assert_eq!(read, [("kubectl get ns", Some(3))], "{prompt}");
    }
    assert_eq!(typed("```sh\n# kubectl get old\nkubectl get new\n```\n"), ["kubectl get new"]);
}

#[test]
fn what_looks_like_a_command_is_typed_or_counted() {
    let page = "```sh\nkubectl\u{a0}get\u{a0}ns\nown-tool sync --all\n```\n\n# A\n\n```text\nkubectl get pods\n```\n\n\
        ```powershell\nGet-Item a\n```\n\n```python\nprint(1)\n```\n\n```\n+--+\n```\n";
    assert_eq!(typed(page), ["kubectl get ns"]);
    let language = |name: &str| Omission::Language(name.to_owned());
    let reasons = [(3, Omission::Output), (9, Omission::Text), (13, language("powershell")), (17, language("python"))];
    assert_eq!(untyped(page), reasons);
}
