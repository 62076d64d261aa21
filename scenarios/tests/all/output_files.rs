//! No command costs users their work: `--update`, and the options that name output files.

use std::fs;
use std::os::unix::fs::{PermissionsExt, symlink};

use crate::folder::Folder;

#[test]
fn update_keeps_what_the_run_cannot_know() {
    let folder = Folder::new("update-unsimulated");
    let commands = [
        "helm list | sort",
        "helm list 2>/dev/null || true",
        "for n in 1 2; do echo \"$(terraform output)\"; done",
        "V=$(helm version)\n$ echo $V",
        "kubectl exec web -- sh -c 'python3 app.py | cat'",
        "kubectl exec web -- sh -c 'python3 app.py 2>/dev/null'",
        "curl https://example.com/version",
        "some-plugin list | cat",
    ];
    let blocks: String = commands.iter().map(|it| format!("```console\n$ {it}\nof the author\n```\n\n")).collect();
    let start = "```sh\nkubectl run web --image=python:3.12 -- sleep 1d >/dev/null\n```\n\n";
    let both = "```sh\nhelm list\necho own\n```\n\n```text\nof the author\nown\n```\n\n";
    let page = |last: &str| format!("{start}{blocks}{both}```console\n$ echo new\n{last}\n```\n");
    folder.write("a.md", &page("old"));
    folder.run("run a.md --update -q --format transcript").ends(0).prints_error("a program was not found");
    assert_eq!(folder.read("a.md"), page("new"));
}

#[test]
fn update_keeps_the_output_of_a_silent_call_in_a_container() {
    let folder = Folder::new("keeping-container");
    let count = "$ kubectl exec box -- sh -c 'python list.py 2>/dev/null | wc -l'\n7\n";
    let start = "$ kubectl run box --image=python:3.12 -- sleep 1d\npod/box created\n";
    let page = format!("```console\n{start}{count}{count}```\n");
    folder.write("a.md", &page);
    folder.run("run a.md --update --format transcript").ends(0).says("2: `python` is not simulated");
    assert_eq!(folder.read("a.md"), page);
}

#[test]
fn update_keeps_mode_link_and_line_ends_and_the_test_passes_then() {
    let folder = Folder::new("update-form");
    let page = |one: &str, two: &str| {
        format!("\u{feff}# A\n\n```console\r\n$ echo a\r\n{one}```\r\n\n```console\n$ echo b\n{two}\n```")
    };
    folder.write("real/a.md", &page("", "old"));
    fs::set_permissions(folder.0.join("real/a.md"), fs::Permissions::from_mode(0o640)).unwrap();
    symlink("real/a.md", folder.0.join("a.md")).unwrap();
    folder.run("test a.md --update").ends(0);
    assert_eq!(folder.read("real/a.md"), page("a\r\n", "b"));
    assert_eq!(fs::metadata(folder.0.join("real/a.md")).unwrap().permissions().mode() & 0o777, 0o640);
    assert!(folder.0.join("a.md").is_symlink());

    folder.write("sizes/a.md", "<!-- wavetank: seed: 1 -->\n```sh\nwc -c *\n```\n");
    folder.write("sizes/b.md", "<!-- wavetank: seed: 1 -->\n```console\n$ wc -c *\n```\n");
    folder.write("sizes/c.rhai", "cluster(#{ nodes: 1 }); shell(\"wc -c *\");");
    folder.run("test sizes --update").ends(0);
    folder.write("sizes/c.snapshot", &folder.read("sizes/c.snapshot").replace('\n', "\r\n"));
    folder.run("test sizes").ends(0);
    folder.write("sizes/c.rhai", "cluster(#{ nodes: 1 }); shell(\"wc -l *\");");
    folder.run("test sizes/c.rhai --update").ends(0).says("wrote");
    assert!(folder.read("sizes/c.snapshot").split_inclusive('\n').all(|line| line.ends_with("\r\n")));
}

#[test]
fn no_option_overwrites_an_input_under_any_name() {
    let folder = Folder::new("overwrite");
    folder.write("a.md", "Run it with `-o report.json`.\n\n```sh\nkubectl apply -f web.yaml\n```\n");
    folder.write(
        "web.yaml",
        "{apiVersion: v1, kind: Pod, metadata: {name: web}, spec: {containers: [{name: c, image: nginx}]}}",
    );
    symlink("a.md", folder.0.join("soft.json")).unwrap();
    fs::hard_link(folder.0.join("a.md"), folder.0.join("hard.json")).unwrap();
    for _ in 0..2 {
        folder.run("run a.md -q --format transcript,trace -o report.json").ends(0);
    }
    symlink("trace.jsonl", folder.0.join("out/a/trace.svg")).unwrap();
    let contents = || Vec::from_iter(folder.files().iter().map(|name| folder.bytes(name)));
    let before = contents();
    for line in [
        "run a.md -o ./a.md",
        "run a.md -o new/../a.md",
        "run a.md -o soft.json",
        "run a.md -o hard.json",
        "run a.md --format transcript,trace -o web.yaml",
        "test a.md --report junit -o a.md",
        "export --as markdown -o a.md",
        "export --as csv -o out/a/trace.jsonl",
        "why pod/web -o out/a/transcript.txt",
        "diff out/a out/a -o web.yaml",
        "chart -o out/a/trace.svg",
        "why pod/web --scheduling -o out/a/trace.svg",
        "import web.yaml -o web.yaml",
        "what-if --cluster web.yaml drain worker-1 -o web.yaml",
        "serve a.md --record a.md -- true",
    ] {
        folder.run(line).ends(2).prints_error("would overwrite the input");
    }
    assert_eq!(contents(), before);
    symlink("../../report.json", folder.0.join("out/a/audit.log")).unwrap();
    folder.run("export --as audit").ends(2).prints_error("a symlink leads out");
}

#[test]
fn an_export_is_made_again_after_a_checkout_for_windows_and_without_its_list() {
    let folder = Folder::new("export-again");
    let export = |pod: &str| {
        folder
            .write("a.rhai", &format!("cluster(#{{ nodes: 1 }}); kubectl(`run {pod} --image=nginx`); run_for(`5s`);"));
        folder.run("run a.rhai --format transcript,trace,svg").ends(0);
        folder.run("export --run a --as markdown -o a.md").ends(0);
        assert!(folder.read("a/timeline.svg").contains(pod));
    };
    export("apple");

    folder.write("a/timeline.svg", &folder.read("a/timeline.svg").replace('\n', "\r\n"));
    export("banana");

    std::fs::remove_file(folder.0.join(".wavetank-files.json")).unwrap();
    export("cherry");
    assert!(folder.read("a/timeline.svg.old").contains("banana"));
}

#[test]
fn explore_keeps_its_inputs_in_the_output_folder() {
    let folder = Folder::new("explore-inputs");
    let script = |more: &str| format!("cluster(#{{ nodes: 1 }}); {more} expect(false, \"never\");");
    folder.write("map.yaml", "{apiVersion: v1, kind: ConfigMap, metadata: {name: a}}");
    for more in ["kubectl(\"apply -f map.yaml\");", ""] {
        folder.write("a.rhai", &script(more));
        folder.run("explore a.rhai --runs 1 --no-shrink --out .").ends(1);
        assert!(folder.read("map.yaml").contains("ConfigMap"));
    }
    let found = folder.read("found.rhai");
    folder.run("explore found.rhai --runs 1 --out .").ends(1);
    assert_eq!(folder.read("found.rhai"), found);
}

#[test]
fn a_lesson_depends_neither_on_the_name_of_its_folder_nor_on_outputs() {
    let folder = Folder::outside_of_repositories();
    folder.write("one/note.txt", "hello\n");
    folder.write("one/a.md", "## A\n\n```sh\npwd\nls -AR\nkubectl run web --image=nginx\n```\n");
    folder.write("one/b.md", "```console\n$ cd ~/course\n$ cat note.txt\nhello\n```\n");
    folder.write("one/c.md", "```console\n$ pwd\n/root/course\n```\n");
    folder.run("test one/a.md --update --report junit -o one/report.xml").ends(0);

    folder.run("run one/a.md --format transcript,trace --out one -o one/report.json").ends(0);
    folder.run("book one/a.md --out one/site").ends(0);
    folder.run("export --run one --as slides -o one/talk.md").ends(0);
    fs::rename(folder.0.join("one"), folder.0.join("two")).unwrap();
    folder.run("test two/a.md two/b.md two/c.md").ends(0);
}

#[test]
fn a_dump_is_refused_by_its_size() {
    let folder = Folder::new("large-dump");
    folder.write("dump/0.json", "{\"apiVersion\": an error that is never read");
    for name in ["dump/a.json", "dump/b.json"] {
        fs::File::create(folder.0.join(name)).unwrap().set_len(300 << 20).unwrap();
    }
    folder.run("import dump").ends(2).prints_error("dump: the files have more than");
}
