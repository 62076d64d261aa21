//! Pages as people write them.

use crate::{Command, Directive, Page, Place, Step};

fn commands(text: &str) -> Vec<Command> {
    Page::parse(text).expect("a page without mistakes").commands().cloned().collect()
}

fn typed(text: &str) -> Vec<(usize, String)> {
    commands(text).into_iter().map(|command| (command.line, command.text)).collect()
}

fn shown(text: &str) -> Vec<Option<String>> {
    commands(text).into_iter().map(|command| command.shown.map(|shown| shown.text)).collect()
}

#[test]
fn a_shell_block_holds_a_command_a_line() {
    let page =
        "# Pods\n\n```bash\n# two of them\nkubectl run web --image=nginx\n\nkubectl run db \\\n  --image=redis\n```\n";
    let commands = commands(page);
    assert_eq!(
        typed(page),
        [(5, "kubectl run web --image=nginx".into()), (7, "kubectl run db \\\n  --image=redis".into())]
    );
    assert_eq!((commands[0].comment.as_str(), commands[1].end), ("two of them", 8));
}

#[test]
fn prompts_of_a_mac_substitutions_and_fences_with_tabs_are_read() {
    let page = "```\nAnns-MacBook:~ ann$ ls\n```\t\n\n```\nmini:shop ann$ pwd\n```\n\n\
                ```\nx=$(date)\nALL=($(ls))\nshuf -i 1-3\n```\n\n```\nURL=$(HOST)/a\n```\n";
    let texts: Vec<String> = typed(page).into_iter().map(|(_, text)| text).collect();
    assert_eq!(texts, ["ls", "pwd", "x=$(date)", "ALL=($(ls))", "shuf -i 1-3"]);
}

#[test]
fn what_the_shell_can_run_is_typed_without_a_prompt() {
    let lines = ["sleep 5 &", "jobs", "basename /a/b", ". ./names.sh", "declare -a all", "uuidgen", "nmap web"];
    for language in ["", "sh"] {
        let page = format!("```{language}\n{}\n```\n", lines.join("\n"));
        assert_eq!(Vec::from_iter(typed(&page).into_iter().map(|(_, text)| text)), lines);
    }
    let below_output = "```\nkubectl proxy &\nStarting to serve on 127.0.0.1:8001\njobs\n```\n";
    assert_eq!(typed(below_output)[1], (4, "jobs".into()));
}

#[test]
fn an_output_may_begin_with_the_name_of_a_program() {
    for output in ["yes", "curl", "jobs      batch/v1   true   Job", ".  ..  pod.yaml", ". . .", "local-path"] {
        assert_eq!(shown(&format!("```\nkubectl get all\n{output}\n```\n")), [Some(output.to_owned())]);
    }
}

#[test]
fn commands_end_where_a_shell_says_so() {
    let manifest = "kubectl apply -f - <<EOF\nkind: Pod\nEOF";
    let lines = "for i in 1 2; do\n  echo $i\ndone";
    let quoted = "kubectl patch pod web -p '\nspec: {}\n'";
    let blank = "kubectl logs <pod-name>";
    let page = format!("```sh\n{manifest}\n{lines}\n{quoted}\n{blank}\ndate\n```\n");
    let texts: Vec<String> = typed(&page).into_iter().map(|(_, text)| text).collect();
    assert_eq!(texts, [manifest, lines, quoted, blank, "date"]);
}

#[test]
fn lines_without_a_prompt_are_printed_if_others_have_one() {
    let page = "```console\n$ kubectl get pods\nNAME   READY\nweb    1/1\n$ kubectl delete pod web\npod \"web\" deleted\n```\n";
    assert_eq!(shown(page), [Some("NAME   READY\nweb    1/1".into()), Some("pod \"web\" deleted".into())]);
    let page = "```\nroot@web:/# ls\nbin\n/ # id\nuid=0(root)\n[root@node1 ~]# date\n127.0.0.1:6379> GET a\n```\n";
    assert_eq!(typed(page).len(), 4);
}

#[test]
fn an_output_may_stand_in_the_next_block() {
    let page = "```sh\nkubectl get ns\n```\n\nThe output is similar to this:\n\n```\nNAME\ndefault\n```\n\n```yaml\nkind: Pod\n```\n";
    assert_eq!(shown(page), [Some("NAME\ndefault".into())]);
    let saved = "```sh\nkubectl get ns\n```\n\nSave this as `ns.txt`:\n\n```\nNAME\n```\n";
    assert_eq!(shown(saved), [None]);
}

#[test]
fn pictures_and_timelines_are_neither_commands_nor_outputs() {
    assert_eq!(typed("```\nkubectl apply -f web.yaml\n        │\n        ▼\nAPI server\n```\n"), []);
    let list = "1. The controller updates the replica set.\n2. It creates pods.\n3. The scheduler gives each of them a node.\n\
                4. The kubelet pulls images and starts all of their containers.\n";
    let page = format!(
        "```sh\nkubectl scale deploy web --replicas=5\n```\n\nWhat you see:\n{list}\n**In time**:\n```\nT+0s: scaled\n```\n"
    );
    assert_eq!(shown(&page), [None]);
}

#[test]
fn blocks_may_stand_in_lists_quotes_tags_and_tabs() {
    let list = "1. First\n\n    ```bash\n    kubectl apply -f - <<EOF\n    kind: Pod\n    EOF\n    ```\n";
    assert_eq!(typed(list), [(4, "kubectl apply -f - <<EOF\nkind: Pod\nEOF".into())]);
    assert_eq!(typed("> ```sh\n> ls -l\n> ```\n"), [(2, "ls -l".into())]);
    assert_eq!(typed("<details><summary>show</summary>\n<p>\n```bash\nls -l\n```\n</p>\n"), [(4, "ls -l".into())]);
    let tabs = "{{< tabs name=\"os\" >}}\n{{% tab name=\"Linux\" %}}\n```sh\nls\n```\n{{% /tab %}}\n{{% tab name=\"mac\" %}}\n```sh\n\
                ls -G\n```\n{{% /tab %}}\n{{< /tabs >}}\n```sh\npwd\n```\n";
    assert_eq!(typed(tabs), [(4, "ls".into()), (14, "pwd".into())]);
}

#[test]
fn markup_between_indented_lines_is_read_as_it_is() {
    assert_eq!(shown("    kubectl get ns\n<b…>\n    NAME\n"), [Some("<b…>\nNAME".into())]);
}

#[test]
fn saved_forms_of_a_file_are_read_alike() {
    let page = "# Title\n\n```sh\nkubectl get pods\n```\n\n```\nNAME\n```\n";
    let expected = Page::parse(page).unwrap().steps;
    for text in [page.replace('\n', "\r\n"), page.trim_end().into()] {
        assert_eq!(Page::parse(&text).unwrap().steps, expected);
    }
}

#[test]
fn commands_are_typed_where_an_earlier_one_opened_a_shell() {
    let page = "```sh\nkubectl exec -it web -- sh\nls /\n```\n\n```sh\nkubectl get pods\nminikube ssh\nps aux\n```\n\n## Next\n\n```sh\nls\n```\n";
    let places: Vec<Place> = commands(page).into_iter().map(|command| command.place).collect();
    assert_eq!(places, [Place::Machine, Place::Container, Place::Machine, Place::Machine, Place::Node, Place::Machine]);
}

#[test]
fn prompts_and_the_text_above_say_which_shell_is_meant() {
    let place = |command: Command| (command.place, command.opened_by);
    let open =
        "```sh\nkubectl run -it --rm probe --image=busybox sh\n```\n\n## Look\n\n```sh\nkubectl get pods\n```\n\n";
    let last = |text: &str| commands(&format!("{open}{text}")).pop().map(place).unwrap();
    let probe = (Place::Container, Some(0));
    let machine = (Place::Machine, None);
    for text in [
        "From within a pod:\n\n```sh\nnslookup till\n```\n",
        "That was one way. Try the\nwhole name (again, from a Pod in this namespace):\n\n```sh\nnslookup till\n```\n",
        "You can run a command inside that pod:\n```sh\nnslookup till\n```\n",
        "```\nu@pod$ nslookup till\n```\n",
    ] {
        assert_eq!(last(text), probe, "{text}");
    }
    for text in [
        "Save what is in the pod:\n\n```sh\ndate\n```\n",
        "In the shell on your node, look around:\n\n```sh\nls\n```\n",
        "From within a pod:\n\n```sh\nkubectl exec probe -- ls\n```\n",
        "From within a pod:\n\n```sh\nls\n```\n\nAnd here:\n\n```sh\nls\n```\n",
    ] {
        assert_eq!(last(text), machine, "{text}");
    }
    assert_eq!(last("```\nu@node$ curl 10.0.0.9\n```\n"), (Place::Node, None));
    let terminals =
        "```\nme@desk:~$ kubectl exec -it web -- bash\nroot@web:/# ls\nme@desk:~$ ls\nroot@web:/srv# ls\n```\n";
    let places: Vec<_> = commands(terminals).into_iter().map(place).collect();
    assert_eq!(places, [machine, probe, machine, probe]);
}

#[test]
fn files_have_the_names_near_them() {
    let page = "Save it as `pod.yaml`:\n\n```yaml\nkind: Pod\n```\n\n{{% code_sample file=\"pods/web.yaml\" %}}\n";
    let steps = Page::parse(page).unwrap().steps;
    let [Step::File { names, text, line: 4, .. }, Step::File { example, .. }] = &steps[..] else { panic!("{steps:?}") };
    assert_eq!((names.as_slice(), text.as_str()), (&["pod.yaml".to_owned()][..], "kind: Pod\n"));
    assert_eq!(example.as_deref(), Some("pods/web.yaml"));
}

#[test]
fn lines_below_cat_are_typed_into_it() {
    let page = "```\n$ cat > pod.yaml\nkind: Pod\n^D\n$ kubectl apply -f pod.yaml\n```\n";
    let commands = commands(page);
    assert_eq!((commands[0].input.as_deref(), &commands[0].shown), (Some("kind: Pod\n"), &None));
    assert_eq!(crate::update(&Page::parse(page).unwrap(), &[(0, String::new())], &crate::Generated::default()), page);
}

#[test]
fn a_script_to_save_is_not_typed() {
    let page = "<!-- wavetank: file: run.sh -->\n```bash\nkubectl get pods\n```\n\n```bash\nsh run.sh\n```\n";
    assert_eq!(typed(page), [(7, "sh run.sh".into())]);
    let steps = Page::parse(page).unwrap().steps;
    assert!(matches!(&steps[1], Step::File { names, .. } if names[0] == "run.sh"), "{steps:?}");
}

#[test]
fn directives_say_what_readers_need_not_see() {
    let page = "<!-- wavetank:\ncluster: like: \"kind\", nodes: 3\nseed: 7\nscript:\n  let a = #{\n    seed: 1,\n  };\nexpect: a.seed == 1\n-->\n\n\
                <!-- wavetank: skip: needs a cloud -->\n```sh\naws s3 ls\n```\n\n<!-- wavetank: fails -->\n```sh\nkubectl get x\n\
                # wavetank: skip\nkubectl get y\nkubectl get z\n```\n";
    let page = Page::parse(page).unwrap();
    let directives: Vec<(usize, &Directive)> = page
        .steps
        .iter()
        .filter_map(|step| match step {
            Step::Directive { line, directive } => Some((*line, directive)),
            _ => None,
        })
        .collect();
    assert_eq!(directives[0], (2, &Directive::Cluster("like: \"kind\", nodes: 3".into())));
    assert_eq!(directives[1], (3, &Directive::Seed(7)));
    assert_eq!(directives[2], (5, &Directive::Script("  let a = #{\n    seed: 1,\n  };".into())));
    assert_eq!(directives[3], (8, &Directive::Expect("a.seed == 1".into())));
    let notes: Vec<(Option<&str>, bool)> = page.commands().map(|c| (c.skip.as_deref(), c.fails)).collect();
    assert_eq!(notes, [(Some("needs a cloud"), false), (None, true), (Some(""), false), (None, false)]);
}

#[test]
fn wrong_directives_are_refused_with_their_lines() {
    let page = "Text\n\n<!-- wavetank:\nsed: 7\nseed: x\ncapture POD: web-.*\n-->\n\n<!-- wavetank: sikp -->\n";
    let errors = Page::parse(page).unwrap_err();
    let lines: Vec<usize> = errors.iter().map(|error| error.line).collect();
    assert_eq!(lines, [4, 5, 6, 9], "{errors:?}");
    assert_eq!((errors[0].text.as_str(), errors[0].hint.as_str()), ("unknown key `sed`", "did you mean `seed`?"));
}

#[test]
fn a_number_too_large_for_a_file_descriptor_is_read() {
    let page = Page::parse("```sh\necho a 20260101120000>stamp\n```\n").unwrap();
    assert_eq!(page.commands().map(|command| &command.text).collect::<Vec<_>>(), ["echo a 20260101120000>stamp"]);
}
