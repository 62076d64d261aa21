//! `during`, `chaos` and `resilience` from scripts.

use super::{error_of, transcript};

fn shown(text: &str) -> String {
    transcript(&format!("cluster(#{{ nodes: 2, etcd: 3 }});\n{text}"))
}

#[test]
fn what_is_begun_in_during_and_only_that_is_over_with_it() {
    let text = shown(
        "during(\"10s\", \"40s\", || partition(\"worker-1\", \"kube-apiserver\"));
        during(\"20s\", \"1m\", || { cut(\"worker-1\", \"kube-apiserver\"); crash(\"kube-scheduler\"); });
        at(\"30s\", || slow_cpu(\"kube-controller-manager\", 3));
        run_for(\"90s\"); heal();",
    );
    let faults: Vec<&str> = text.lines().filter(|line| line.contains('↯')).map(|line| line.trim()).collect();
    let ends = |place: usize, time: &str, what: &str| {
        assert!(faults[place].contains(time) && faults[place].ends_with(what), "{place}: {text}");
    };
    ends(0, "10.0", "↯ network partition: worker-1 cut off from kube-apiserver");
    ends(1, "20.0", "↯ worker-1 cannot send to kube-apiserver");
    ends(2, "20.0", "↯ kube-scheduler is killed (SIGKILL)");
    ends(3, "30.0", "↯ slow CPU of kube-controller-manager (×3)");
    ends(4, "40.0", "↯ ended: worker-1 cut off from kube-apiserver");
    ends(5, "60.0", "↯ ended: worker-1 cannot send to kube-apiserver");
    ends(6, "60.0", "↯ kube-scheduler is started again");
    ends(7, "90.0", "↯ healed: slow CPU of kube-controller-manager (×3)");
}

const STATIC_POD: &str = r#"static_pod("worker-1", #{ apiVersion: "v1", kind: "Pod", metadata: #{ name: "agent" },
    spec: #{ containers: [#{ name: "agent", image: "agent:1" }] } }); run_until("10s");"#;

#[test]
fn during_ends_and_reports_the_faults_that_change_the_session() {
    let has_pod = r#"kubectl("get pod agent-worker-1").code == 0"#;
    for (fault, works) in [
        (r#"remove_static_pod("worker-1", "agent")"#, has_pod),
        (r#"certificates_expire("1s")"#, r#"kubectl("get nodes").code == 0"#),
    ] {
        // The repair of another fault must not end it.
        shown(&format!(
            r#"{STATIC_POD} during("20s", || {fault}); crash("etcd-2"); restart("etcd-2");
            run_until("20s"); expect(!({works}), "it strikes"); run_until("40s"); expect({works}, "it is over");
            expect(resilience().faults.some(|it| it.began == 10.0 && it.ended == 30.0), "it is in the report");"#
        ));
    }
    let text = shown(r#"during("5s", || { api_server(#{ cpu: 1 }); crash("etcd-2"); }); run_for("6s");"#);
    assert_eq!(text.matches("↯ ended: size of kube-apiserver: cpu 1").count(), 1, "{text}");
}

#[test]
fn a_repair_before_the_end_of_during_is_the_end_in_the_report() {
    for repair in [r#"restore_static_pod("worker-1", "agent")"#, "fault.end()"] {
        shown(&format!(
            r#"{STATIC_POD} let fault = during("20s", || remove_static_pod("worker-1", "agent"));
            run_until("15s"); {repair}; remove_static_pod("worker-1", "agent"); run_until("40s");
            expect(resilience().faults.map(|it| it.ended) == [15.0], "it has ended early");
            expect(kubectl("get pod agent-worker-1").code != 0, "the later removal stays");"#
        ));
    }
}

#[test]
fn an_at_that_falls_into_a_during_that_waits_keeps_its_faults() {
    let text = shown(
        "at(\"12s\", || hang(\"kubelet/worker-2\"));
        during(\"10s\", \"20s\", || { crash(\"etcd-0\"); run_for(\"5s\"); });
        during(\"5s\", || watch_delay(\"kube-scheduler\", \"2s\"));
        run_for(\"30s\"); resume(\"kubelet/worker-2\");",
    );
    assert!(text.contains("↯ etcd-0 is started again") && !text.contains("ended: kubelet/worker-2"), "{text}");
    assert!(text.contains("ended: watches of kube-scheduler delayed (+2s)"), "{text}");
}

#[test]
fn faults_that_make_no_sense_are_answered() {
    for (script, part) in [
        ("during(\"2m\", \"30s\", || crash(\"etcd-0\"));", "end at \"2m30s\""),
        ("during(\"30s\", \"2m\", || print(\"x\")); run_for(\"1m\");", "starts no fault"),
        ("during(\"30s\", \"2m\", crash(\"etcd-0\"));", "two bars before it"),
        ("run_for(\"1m\"); during(\"30s\", \"2m\", || crash(\"etcd-0\"));", "it is already 1m0s"),
        ("chaos(#{ node_mtfb: \"2h\" });", "did you mean `node_mtbf`?"),
        ("chaos(\"2h\");", "a map such as"),
        ("crash(\"zone/a\");", "no node has a zone"),
        ("crash(\"worker-3\");", "did you mean `worker-"),
        ("clock_skew(\"etcd-0\", \"90s\");", "etcd does not use the wall clock"),
        ("clock_skew(\"kubelet/worker-1\", \"soon\");", "soon"),
        ("watch_delay(\"kube-apiserver\", \"1s\");", "does not watch the API server"),
        ("watch_drop(\"kubelet/worker-1\", 2);", "above 0 and at most 1"),
        ("watch_drop(\"kubelet/worker-1\", \"1us\");", "at least 100ms"),
        ("watch_drop(\"kubelet/worker-1\", \"1s\", \"burn\");", "\"break\" or \"expire\""),
        ("full_disk(\"worker-1\");", "only members of etcd have a disk"),
        (
            "partition(\"all nodes\", \"all nodes\"); partition(\"etcd\", \"etcd-0\"); partition(\"etcd-0\", \"etcd-0\");",
            "no link to itself",
        ),
    ] {
        let text = error_of(&format!("cluster(#{{ nodes: 2, etcd: 3 }});\n{script}"));
        assert!(text.contains(part), "{script}\n{text}");
    }
}

const CHAOS: &str = "
    kubectl(\"create deployment web --image=nginx:1.25 --replicas=4\"); run_for(\"20s\");
    chaos(#{ node_mtbf: \"5m\", node_mttr: \"1m\", kubelet_mtbf: \"10m\", etcd_mtbf: \"10m\", etcd_mttr: \"20s\", apiserver_mtbf: \"8m\",
        scheduler_mtbf: \"8m\", controller_manager_mtbf: \"8m\", link_mtbf: \"8m\", disk_slow_mtbf: \"8m\", to: \"10m\" });
    run_until(\"25m\");
    let r = resilience(); print(r.text);
    expect(r.faults.len() > 10 && r.faults.all(|f| f.ended != ()), \"everything is over\");
    let web = r.workloads.find(|w| w.workload == \"deployment/web\");
    expect(web.available == 4, `all are back: ${web}`);
    expect(pods().filter(|p| p.ready).len() == 4, \"all are ready\");
";

#[test]
fn chaos_is_the_same_each_time_and_all_recovers() {
    let text = shown(CHAOS);
    assert!(!text.contains('✗'), "{text}");
    assert!(text.contains("↯ chaos until 10m0s") && text.contains("RECOVERED AFTER"), "{text}");
    assert_eq!(text, shown(CHAOS));
}

#[test]
fn faults_of_registries_machines_and_webhooks_end_with_during() {
    let text = shown(
        "webhook(\"gate\", #{ kind: \"validating\", rules: [#{ resources: \"pods\", operations: \"CREATE\" }], admit: |request| allow() });
        during(\"10s\", \"40s\", || { registry_down(); webhook_down(\"gate\"); });
        during(\"15s\", \"45s\", || node_pressure(\"worker-1\", #{ memory_available: \"50Mi\" }));
        during(\"20s\", \"50s\", || shutdown(\"node/worker-2\"));
        at(\"30s\", || kubectl(\"run web --image=nginx:1.25\"));
        at(\"42s\", || kubectl(\"run web2 --image=nginx:1.25\"));
        run_for(\"90s\");
        expect(nodes().all(|node| node.ready), \"it boots\");
        expect(get(\"pod\", \"web2\").ready, \"all is well again\");",
    );
    for over in [
        "ended: all registries unreachable (i/o timeout)",
        "ended: webhook/gate down",
        "ended: pressure on worker-1 (memory.available 50Mi)",
        "ended: shutdown of node/worker-2",
        "failed calling webhook",
    ] {
        assert!(text.contains(over), "{over}\n{text}");
    }
}

#[test]
fn the_report_counts_requests_of_the_workload_that_a_service_selects() {
    transcript(
        "cluster(#{ nodes: 2 });\nkubectl(\"create deployment web --image=nginx:1.25 --replicas=2\");\n\
         kubectl(\"create deployment other --image=nginx:1.25\");\nkubectl(\"expose deployment web --port=80\");\n\
         wait(\"deployment/web\", \"Available\");\nrun_for(\"2s\");\n\
         let users = traffic(\"service/web\", #{ rps: 100 });\nrun_for(\"3s\");\n\
         crash(\"node/worker-2\");\nrun_for(\"80s\");\nusers.stop();\nrun_for(\"3s\");\n\
         let report = resilience().workloads;\n\
         let of = |name| report.filter(|one| one.workload == name)[0];\n\
         expect(of.call(\"deployment/web\").requests_lost == users.lost && users.lost > 0, `${report}`);\n\
         expect(of.call(\"deployment/other\").requests == (), `${report}`);",
    );
}

#[test]
fn the_end_of_expired_certificates_lets_the_control_plane_work_again() {
    let text = shown(
        "let replaced = certificates_expire(\"1h\"); let expiry = certificates_expire(\"1s\"); run_for(\"1m\");
        replaced.end();
        expect(kubectl(\"get nodes\").code != 0, \"the later expiry stays\");
        expiry.end();
        kubectl(\"create deployment web --image=nginx:1.25\"); wait(\"deployment/web\", \"Available\", \"6m\");",
    );
    assert!(!text.contains('✗'), "{text}");
}

#[test]
fn the_end_of_a_size_of_the_api_servers_keeps_the_other_changes() {
    let find_size = |ends: &str| {
        let run = super::plain(&format!(
            "cluster(#{{ api_server: #{{ cpu: 4 }} }});
            let first = api_server(#{{ cpu: 1, memory: \"8Gi\" }}); let second = api_server(#{{ cpu: 2 }}); {ends}"
        ));
        let size = run.session.unwrap().world().setup().api_server;
        (size.cpu, size.memory)
    };
    assert_eq!(find_size("first.end();"), (Some(2_000), None));
    assert_eq!(find_size("second.end();"), (Some(1_000), Some(8 << 30)));
    assert_eq!(find_size("first.end(); second.end(); first.end();"), (Some(4_000), None));
}
