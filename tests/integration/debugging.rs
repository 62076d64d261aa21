//! `kubectl debug` and `kubectl cp` in a simulated cluster.

use std::path::PathBuf;

use script::{Options, Run, Script, Unwatched};

/// Runs a script in a new folder that has the file `page.html`.
fn run(name: &str, text: &str) -> Run {
    let folder = std::env::temp_dir().join(format!("wavetank-debugging-{name}-{}", std::process::id()));
    std::fs::create_dir_all(&folder).expect("a folder for the script");
    std::fs::write(folder.join("page.html"), "<h1>new</h1>\n").expect("a file");
    let path: PathBuf = folder.join("script.rhai");
    std::fs::write(&path, text).expect("a script");
    let script = Script::read(&path).unwrap_or_else(|problem| panic!("{problem}"));
    let run = script::run(&script, &Options::default(), Box::new(Unwatched));
    std::fs::remove_dir_all(&folder).expect("the folder goes");
    let reports: Vec<String> = run.reports.iter().map(|report| report.render(false)).collect();
    assert_eq!(run.exit_code(), 0, "{reports:?}\n{}", run.transcript.text());
    run
}

#[test]
fn a_debug_container_joins_a_running_pod() {
    run(
        "joins",
        r#"
        cluster(#{ nodes: 1 });
        kubectl("run web --image=nginx:1.25");
        wait("pod/web", "Ready");
        let seen = kubectl("debug web -it --image=busybox:1.36 --target=web -c look", "ps\ncat /proc/1/root/etc/nginx/nginx.conf\nexit 3\n");
        expect(seen.stdout.contains("nginx: master process"), "it sees the processes of its target");
        expect(seen.stdout.contains("worker_processes"), "it sees the files of its target");
        run_for("5s");
        let state = kubectl("get pod web -o jsonpath='{.status.ephemeralContainerStatuses[0].state.terminated.exitCode}'");
        expect(state.stdout == "3", "its end is in the pod's status");
        expect(kubectl("get pod web --no-headers").stdout.contains("1/1"), "the pod stays ready");
        expect(kubectl("debug web --image=busybox -c look").code == 1, "a name cannot be used twice");
        "#,
    );
}

#[test]
fn copies_of_pods_and_pods_on_nodes_are_started() {
    run(
        "copies",
        r#"
        cluster(#{ nodes: 1 });
        kubectl("run crash --image=busybox:1.36 -- false");
        run_for("20s");
        let copy = kubectl("debug crash -it --copy-to=crash-debug --container=crash -- sh", "hostname\n");
        expect(copy.stdout.contains("crash-debug"), "the copy runs a shell instead");
        let node = kubectl("debug node/worker-1 -it --image=busybox:1.36", "cat /host/etc/hostname\n");
        expect(node.stdout.contains("worker-1"), "the node's files are there");
        expect(node.stdout.contains("Creating debugging pod node-debugger-worker-1-"), "the pod has a name of its own");
        "#,
    );
}

#[test]
fn files_are_copied_into_containers_and_out_of_them() {
    let run = run(
        "cp",
        r#"
        cluster(#{ nodes: 1 });
        kubectl("run web --image=nginx:1.25");
        wait("pod/web", "Ready");
        kubectl("cp page.html web:/usr/share/nginx/html/index.html");
        expect(kubectl("exec web -- curl -s localhost").stdout == "<h1>new</h1>\n", "the server has the new page");
        kubectl("cp web:/etc/nginx site/nginx");
        kubectl("cp web:/usr/share/nginx/html/index.html /tmp/page");
        kubectl("create configmap site --from-file=site/nginx/nginx.conf");
        let stored = kubectl("get configmap site -o yaml");
        expect(stored.stdout.contains("worker_processes"), "later commands read the copies");
        "#,
    );
    let session = run.session.as_ref().expect("a cluster");
    let saved = session.saved();
    let saved: Vec<(&str, &[u8])> = saved.files().collect();
    assert!(saved.iter().any(|(path, _)| *path == "site/nginx/nginx.conf"), "{saved:?}");
    assert!(saved.contains(&("tmp/page", b"<h1>new</h1>\n")), "{saved:?}");
    assert!(run.transcript.text().contains("/tmp/page is written to files/tmp/page"), "{}", run.transcript.text());
}
