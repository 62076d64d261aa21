//! A container's script does the same whether it is predicted or run, and whether or not its log is read.

use super::transcript;

/// A pod's phase and exit code after half a minute, and the whole transcript. `between` runs after eight seconds.
fn ending(image: &str, script: &str, between: &str) -> (String, String) {
    let text = transcript(&format!(
        "cluster(#{{ nodes: 1 }});\n\
         kubectl({run:?}); run_for(\"8s\"); {between} run_for(\"22s\");\n\
         kubectl(\"get pod p -o jsonpath='<{{.status.phase}}:{{..state.terminated.exitCode}}>'\");",
        run = format!("run p --image={image} --restart=Never --command -- sh -c '{script}'"),
    ));
    let state = text.rsplit_once("] <").and_then(|(_, rest)| rest.split_once('>')).expect("the pod's state").0;
    (state.to_owned(), text)
}

#[test]
fn what_can_fail_fails_whether_or_not_the_log_is_read() {
    for (script, wanted) in [
        ("rm /tmp/gone && sleep 600", "Failed:1"),
        ("echo a > /no/folder/file || exit 7; sleep 600", "Failed:7"),
        ("mkdir /tmp/new && sleep 600", "Running:"),
        ("sleep 12; false || exit 4", "Failed:4"),
    ] {
        for (before, between) in [("", ""), (": $HOME; ", ""), ("", "kubectl(\"logs p\");")] {
            assert_eq!(
                ending("busybox", &format!("{before}{script}"), between).0,
                wanted,
                "{before}{script} {between}"
            );
        }
    }
}

#[test]
fn a_program_that_an_unknown_image_may_have_is_an_assumption() {
    for script in ["migrate --all", "timeout 60 migrate && echo done", "cd /app && ./migrate", "x=migrate; $x"] {
        let (state, text) = ending("example.com/tools:3", script, "");
        assert_eq!(state, "Succeeded:0", "{text}");
        assert!(text.contains("it is assumed to end with exit code 0"), "{text}");
    }
    assert_eq!(ending("busybox", "migrate --all", "").0, "Failed:127");
}

#[test]
fn an_unknown_image_has_the_simulated_tools_and_its_script_runs_up_to_another_program() {
    let (state, text) = ending("example.com/tools:3", "echo [4,5] | jq add; sleep 40; migrate", "kubectl(\"logs p\");");
    assert!(state == "Running:" && text.contains("] 9\n"), "{text}");
    assert_eq!(ending("example.com/tools:3", "echo [] | jq -e .[0]", "").0, "Failed:1");
}

#[test]
fn reading_the_log_does_not_end_a_container_that_is_said_to_run() {
    let pod = "{ apiVersion: v1, kind: Pod, metadata: { name: p, annotations: { wavetank.dev/run: forever } }, \
               spec: { containers: [{ name: a, image: busybox, command: [sh, -c, 'ls /tmp/gone'] }] } }";
    let text = transcript(&format!(
        "cluster(#{{ nodes: 1 }}); apply(`{pod}`); run_for(\"8s\"); kubectl(\"logs p\"); run_for(\"20s\");\n\
         kubectl(\"exec p -- echo alive\"); kubectl(\"get pod p --no-headers\");"
    ));
    assert!(text.contains("] alive\n") && text.contains("1/1   Running   0 "), "{text}");
}

#[test]
fn a_hook_creates_what_the_table_says_as_its_account_and_only_once() {
    let text = transcript(
        "cluster(#{ nodes: 1, images: #{ \"shop/tools\": #{ creates: #{ \"admin init\": \
           #{ apiVersion: \"v1\", kind: \"Secret\", metadata: #{ name: \"db\" } } } } } });\n\
         fn hook(name, words) { kubectl(`run ${name} --image=example.com/shop/tools:2 --restart=Never -- ${words}`); \
           run_for(\"15s\"); kubectl(`logs ${name}`); }\n\
         hook(\"a\", \"admin init\");\n\
         kubectl(\"create rolebinding hook --clusterrole=edit --serviceaccount=default:default\");\n\
         hook(\"b\", \"admin list\"); kubectl(\"get secrets\"); hook(\"c\", \"admin -v init\"); hook(\"d\", \"admin init\");\n\
         kubectl(\"get pods -o jsonpath={..phase}\");",
    );
    for part in
        ["secrets is forbidden", "No resources found", "secret/db created", "Failed Succeeded Succeeded Succeeded"]
    {
        assert_eq!(text.matches(part).count(), 1, "{part} in {text}");
    }
}
