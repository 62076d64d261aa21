//! A lesson acts on what the shell has done with a command, and not on how the command is spelled.

use serde_json::Value;

use crate::folder::Folder;

/// Tests a lesson, and returns its folder.
fn pass(name: &str, transcript: &str) -> Folder {
    let folder = Folder::new(name);
    folder.write("lab.md", &format!("```console\n{transcript}\n```\n"));
    folder.run("test lab.md").ends(0);
    folder
}

#[test]
fn a_variable_is_filled_in_only_where_the_shell_finds_it_unset() {
    let transcript = r#"$ kubectl run web --image=nginx:1.27 >/dev/null
$ cat <<'END'
it's $POD_NAME
END
it's $POD_NAME
$ cat <<END
it's $POD_NAME, not \$POD_NAME or ${POD_NAME:-another}
END
it's web, not $POD_NAME or another
$ [ -z "$POD_NAME" ] && [[ -z $POD_NAME ]] && echo empty
empty
$ read -r A MY_POD <<< "a b"; echo $MY_POD
b
$ for p in a b; do PODS="$PODS $p"; done; echo $PODS
a b
$ echo 'echo "[$POD_NAME]"' > s.sh; bash s.sh; echo $POD_NAME | cat
[]
web
$ POD=own; bash -c 'echo "[$POD]"'
[]"#;
    pass("unset-variables", transcript).run("run lab.md").says("has to fill in `$POD_NAME`");
}

#[test]
fn variables_and_files_pass_a_lack_on_until_they_are_filled_again() {
    let commands = [
        ("export V=$(helm version) W=1", true),
        ("echo \"v${V}\" 2>&1 | tee -a ./v.txt", true),
        ("echo $W $VV", false),
        ("cat v.txt >/dev/null", true),
        ("cp v.txt w.txt", true),
        ("sed -i s/v/w/ w.txt", true),
        ("wc -l w.txt", true),
        ("if helm version; then H=yes; else H=no; fi", true),
        ("echo $H", true),
        ("echo $?", true),
        ("true; echo $?", false),
        ("V=1; date > v.txt", false),
        ("helm list --filter '> v.txt' > out-$W.txt", true),
        ("echo $V; cat v.txt /dev/null", false),
        ("cat out-1.txt", true),
        ("helm list | tee /tmp/nodes > out", true),
        ("kubectl get nodes", false),
        ("cat out", true),
    ];
    let folder = pass("written-files", &commands.map(|(text, _)| format!("$ {text}")).join("\n"));
    folder.run("run lab.md -o report.json").ends(0);

    let report: Value = serde_json::from_str(&folder.read("report.json")).unwrap();
    for (number, (text, is_left_out)) in commands.into_iter().enumerate() {
        assert_eq!(report[number]["skipped"].is_string(), is_left_out, "{text}");
    }
}

#[test]
fn a_command_with_colour_codes_is_typed() {
    let transcript =
        "\x1b[01;32mme@box\x1b[00m:~$ \x1b[32mkubectl\x1b[0m create ns a\n\x1b[1mnamespace/a\x1b[0m created";
    pass("colour-codes", transcript).run("run lab.md").says("namespace/a created").says("the colour codes");
}

#[test]
fn a_heading_ends_a_shell_only_if_no_exit_follows() {
    let open =
        "$ kubectl run box --image=nginx:1.27 --env=A=mint\n$ kubectl exec -it box -- bash\n```\n## Next\n```console";
    pass("shell-with-exit", &format!("{open}\n$ echo \"[$A]\"\n[mint]\n$ exit"));
    let folder = pass("shell-without-exit", &format!("{open}\n$ echo \"[$A]\"\n[]"));
    folder.run("run lab.md").says("has not left the shell in the container");
}
