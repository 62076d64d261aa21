//! What the names of machines and `outside` strike, and where the address of a node leads.

use super::{error_of, plain, transcript};

const THREE: &str = r#"cluster(#{ like: "kubeadm", etcd: 3, nodes: 1 });"#;
const ONE: &str = r#"cluster(#{ like: "kubeadm", nodes: 2 });"#;

fn holds(cluster: &str, text: &str) {
    let shown = transcript(&format!("{cluster}\n{text}"));
    assert!(shown.contains('✓') && !shown.contains('✗'), "{shown}");
}

fn list_mistakes(text: &str) -> String {
    plain(text).steps.without_effect.iter().map(|mistake| mistake.message.as_str()).collect()
}

#[test]
fn a_worker_that_is_cut_off_from_the_machine_of_the_api_server_is_not_ready() {
    holds(
        ONE,
        r#"partition("worker-1", "control-plane"); run_for("90s");
        expect(!get("node/worker-1").ready && get("node/control-plane").ready, "only the worker");"#,
    );
}

#[test]
fn the_links_within_a_machine_stay_whole_unless_both_processes_are_named() {
    let text = error_of(&format!(r#"{ONE} partition("node/control-plane", "kube-apiserver");"#));
    assert!(text.contains("are on one machine") && text.contains("kubelet/NODE"), "{text}");
    holds(
        ONE,
        r#"let fault = partition("all nodes", "kube-apiserver"); run_for("90s");
        expect(get("node/control-plane").ready && !get("node/worker-1").ready, "its own link works");
        fault.end(); partition("kubelet/control-plane", "kube-apiserver"); run_for("90s");
        expect(!get("node/control-plane").ready, "that is cut by name");"#,
    );
}

#[test]
fn the_clock_of_a_machine_is_that_of_its_api_server() {
    holds(
        ONE,
        r#"clock_skew("node/control-plane", "+48h");
        let stamp = kubectl("create configmap a -o jsonpath={.metadata.creationTimestamp}").stdout;
        let before = kubectl("get namespace default -o jsonpath={.metadata.creationTimestamp}").stdout;
        expect(stamp.sub_string(0, 10) > before.sub_string(0, 10), "it stamps a later day");"#,
    );
}

#[test]
fn a_machine_hangs_with_its_pods_until_it_is_resumed_or_loses_power() {
    for repair in [r#"resume("node/worker-1")"#, r#"crash("node/worker-1"); restart("node/worker-1")"#, "fault.end()"] {
        holds(
            "cluster(#{ nodes: 1 });",
            &format!(
                r#"kubectl("run web --image=nginx:1.25 --port=80 --expose"); wait("pod/web", "Ready"); run_for("5s");
                let answers = || shell(`curl -s -m 2 ${{get("pod/web").status.podIP}}`).code == 0;
                let fault = hang("node/worker-1");
                expect(!answers.call(), "its pod hangs");
                {repair}; run_for("1m");
                expect(answers.call() && resilience().faults.all(|it| it.ended != ()), "all is over");"#
            ),
        );
    }
}

#[test]
fn a_script_that_ends_before_a_hanging_machine_is_noticed_is_reported() {
    let said = list_mistakes(&format!(
        r#"{ONE} hang("node/worker-1"); run_for("5s"); expect(get("node/worker-1").ready, "ok");"#
    ));
    assert!(said.contains("before the cluster noticed it"), "{said}");
}

#[test]
fn the_resilience_report_finds_the_first_sign_of_a_lost_control_plane_machine() {
    holds(
        THREE,
        r#"let number = parse_int(leader("etcd").sub_string(5));
        crash("node/" + ["control-plane", "control-plane-2", "control-plane-3"][number]); run_for("10s");
        expect(resilience().faults[0].detected_by == "new leader of etcd", "long before the node is not ready");"#,
    );
}

#[test]
fn outside_is_the_clients_and_only_has_links() {
    holds(
        ONE,
        r#"during("20s", || partition("outside", "node/control-plane")); run_for("1s");
        expect(kubectl("get nodes --request-timeout=2s").code == 1, "kubectl is cut off");
        expect(kubectl("get --raw /version --request-timeout=2s").code == 1, "also from a path");
        run_for("20s"); expect(kubectl("get nodes").code == 0 && get("node/worker-1").ready, "only meanwhile");"#,
    );
    for call in ["crash(\"outside\")", "hang(\"outside\")", "watch_delay(\"outside\", \"1s\")"] {
        assert!(error_of(&format!("{ONE} {call};")).contains("`outside` is not a process"), "{call}");
    }
}

#[test]
fn a_later_fault_does_not_count_for_an_idle_fault_of_outside() {
    let said = list_mistakes(&format!(
        r#"{THREE} let idle = partition("outside", "control-plane-2"); run_for("1s"); idle.end(); run_for("1m");
        crash("node/control-plane-3"); run_for("3s");
        for n in 0..3 {{ expect(kubectl("get ns").code == 0, "another server answers"); }}"#
    ));
    assert!(said.contains("met no request"), "{said}");
}

#[test]
fn a_fault_of_links_that_carry_nothing_is_reported() {
    for (cluster, fault, missed) in [
        (ONE, r#"partition("outside", "worker-1")"#, "met no connection"),
        (ONE, r#"partition("outside", "control-plane")"#, "met no request"),
        (THREE, r#"partition("outside", "control-plane-2")"#, "met no request"),
        (THREE, r#"partition("kube-apiserver-0", "etcd-1")"#, "met no connection"),
        (THREE, r#"slow_link("kube-scheduler-0", "kube-apiserver-1", "1s")"#, "met no connection"),
    ] {
        let text = format!(
            r#"{cluster} let it = {fault}; run_for("5s"); it.end(); expect(kubectl("get ns").code == 0, "ok");"#
        );
        let said = list_mistakes(&text);
        assert!(said.contains(missed), "{fault}: {said}");
    }
}

#[test]
fn the_address_or_name_of_a_node_leads_to_its_own_server() {
    holds(
        THREE,
        r#"let at = |node| get(`node/${node}`).status.addresses[0].address;
        let lost = at.call("control-plane-2");
        crash("kube-apiserver-1"); hang("kube-apiserver-2"); run_for("1s");
        expect(kubectl(`get nodes --server https://${lost}:6443`).stderr.contains(`${lost}:6443 was refused`), "down");
        expect(kubectl("get --raw /readyz -s https://control-plane-3:6443 --request-timeout=2s").code == 1, "hangs");
        expect(kubectl("get --raw /readyz -s https://control-plane:6443").stdout == "ok", "runs");
        expect(shell(`curl -sk https://${lost}:6443/readyz`).code == 7, "curl");
        expect(shell("ssh control-plane-2 curl -sk https://localhost:6443/readyz").code == 7, "curl on the node");"#,
    );
}

#[test]
fn a_node_refuses_a_port_at_which_no_api_server_listens() {
    holds(
        THREE,
        r#"for address in ["172.18.0.5:6443", "worker-1:6443", "172.18.0.3:9999"] {
            for verb in ["get nodes", "get --raw /readyz"] {
                expect(kubectl(`${verb} -s https://${address}`).stderr.contains(`${address} was refused`), address);
            }
        }
        expect(curl("-sk https://172.18.0.5:6443/readyz").code == 7, "a worker");
        expect(curl("-sk https://172.18.0.3:6443/readyz").stdout == "ok", "a control plane node");"#,
    );
}

#[test]
fn the_balancer_has_settings() {
    holds(
        r#"cluster(#{ like: "kubeadm", etcd: 3, nodes: 1,
            settings: #{ haproxy: #{ retries: 0, inter: "1s", fall: 3 } } });"#,
        r#"let failures = || [0, 1, 2].filter(|n| kubectl("get namespace default").code != 0).len();
        crash("kube-apiserver-1");
        expect(failures.call() > 0, "no retry hides the dead server");
        run_for("4s"); expect(failures.call() == 0, "three checks have found it");"#,
    );
    let text = error_of(r#"cluster(#{ settings: #{ haproxy: #{ rise: 0 } } });"#);
    assert!(text.contains("`haproxy.rise` must be at least 1"), "{text}");
}
