//! Pages that break and fix the machines of a cluster.

use super::tests::{outcomes, page};
use super::tool_tests::printed;

const MANIFESTS: &str = "/etc/kubernetes/manifests";

/// Types the lines into a cluster like kubeadm's; each must print its text.
fn expect(lines: &[(&str, &str)]) {
    let commands: String = lines.iter().map(|(command, _)| format!("$ {command}\n")).collect();
    let run = page(&format!("<!-- wavetank: nodes: controlplane node01 -->\n```console\n{commands}```\n"));
    assert_eq!(outcomes(&run).len(), lines.len());
    for (outcome, (command, expected)) in outcomes(&run).iter().zip(lines) {
        let printed = format!("{}{}", outcome.stdout, outcome.stderr);
        assert!(printed.contains(expected) && outcome.skipped.is_none(), "{command}\n{}", run.transcript.text());
    }
}

#[test]
fn a_kubelet_needs_its_runtime_and_is_started_again_until_it_has_it() {
    expect(&[
        ("ssh node01 systemctl stop containerd; sleep 45", ""),
        ("kubectl describe node node01", "container runtime is down"),
        ("ssh node01 crictl ps", "validate service connection"),
        ("ssh node01 'systemctl restart kubelet; systemctl status kubelet'", "activating (auto-restart)"),
        ("systemctl is-active kubelet containerd", "active\nactive\n"),
        ("ssh node01 systemctl start containerd; sleep 20", ""),
        ("ssh node01 journalctl -xeu kubelet", "restart counter is at 1"),
        ("kubectl get node node01", " Ready"),
    ]);
}

#[test]
fn a_kubelet_reads_its_files_at_its_start_and_its_unit_after_a_reload() {
    let unit = "/usr/lib/systemd/system/kubelet.service.d/10-kubeadm.conf";
    let capacity = "{.status.capacity.pods}";
    let capacity = format!("sleep 11; kubectl get node controlplane -o jsonpath='{capacity} pods'");
    expect(&[
        ("echo 'maxPods: 17' >> /var/lib/kubelet/config.yaml", ""),
        (&capacity, "110 pods"),
        (&format!("sed -i s,/usr/bin/,/opt/, {unit}; systemctl restart kubelet"), "changed on disk"),
        (&capacity, "17 pods"),
        ("systemctl daemon-reload; systemctl restart kubelet; journalctl -u kubelet", "status=203/EXEC"),
        ("echo KUBELET_EXTRA_ARGS=--max-pod=3 > /tmp/a; scp /tmp/a node01:/etc/default/kubelet", ""),
        ("ssh node01 'systemctl restart kubelet; journalctl -u kubelet'", "unknown flag: --max-pod"),
        ("cat /etc/default/kubelet", "ARGS=\n"),
    ]);
}

#[test]
fn a_kubelet_names_a_missing_authority_and_a_flag_of_older_versions() {
    let restart = "systemctl restart kubelet; journalctl -u kubelet";
    expect(&[
        ("sed -i s/ca.crt/other.crt/ /var/lib/kubelet/config.yaml", ""),
        (restart, "failed to run Kubelet: open /etc/kubernetes/pki/other.crt: no such file"),
        ("echo KUBELET_EXTRA_ARGS=--pod-infra-container-image=pause > /etc/default/kubelet", ""),
        (restart, "unknown flag: --pod-infra-container-image"),
    ]);
}

#[test]
fn a_setting_that_does_not_count_is_an_assumption() {
    let run = page(&format!(
        "```sh\nsed -i s/leader-elect=true/feature-gates=AllAlpha=true/ {MANIFESTS}/kube-scheduler.yaml\nsleep 5\n\
         echo 'cpuManagerPolicy: static' >> /var/lib/kubelet/config.yaml\nsystemctl restart kubelet\n```\n"
    ));
    let text = run.transcript.text();
    assert!(text.contains("change of --feature-gates") && text.contains("change of cpuManagerPolicy"), "{text}");
}

#[test]
fn the_files_of_the_runtime_and_a_boot_with_a_disabled_service_are_assumptions() {
    let run = page(
        "<!-- wavetank: nodes: controlplane node01 -->\n```sh\n\
         ssh node01 'touch /etc/containerd/config.toml; systemctl restart containerd; systemctl disable --now kubelet'\n\
         ssh node01 systemctl is-active kubelet containerd\n```\n\
         <!-- wavetank: script: crash(\"node/node01\"); restart(\"node/node01\") -->\n```sh\nkubectl get nodes\n```\n",
    );
    let text = run.transcript.text();
    assert!(text.contains("config.toml for containerd") && text.contains("disable kubelet` for a boot"), "{text}");
    assert_eq!((outcomes(&run)[1].stdout.as_str(), outcomes(&run)[1].exit), ("inactive\nactive\n", Some(0)));
}

#[test]
fn a_file_that_a_manifest_names_counts_without_a_change_of_the_manifest() {
    let restart = "crictl stop $(crictl ps --name kube-scheduler -q); sleep 5";
    expect(&[
        ("touch /tmp/a", ""),
        (&format!("echo '[' > /etc/kubernetes/scheduler.conf; {restart}"), ""),
        ("kubectl logs -n kube-system kube-scheduler-controlplane", "error loading config file"),
    ]);
}

#[test]
fn command_flags_and_paths_of_a_manifest_count() {
    let change = |edit: &str| format!("sed '{edit}' /tmp/a > {MANIFESTS}/kube-scheduler.yaml; sleep 30");
    let log = "kubectl logs -n kube-system kube-scheduler-controlplane";
    expect(&[
        (&format!("cp {MANIFESTS}/kube-scheduler.yaml /tmp/a"), ""),
        (&change("s/- kube-scheduler$/- kube-shceduler/"), ""),
        ("journalctl -u kubelet", "executable file not found"),
        (&change("s/--leader-elect/--leader-elec/"), ""),
        (log, "unknown flag: --leader-elec"),
        (&change("s,--kubeconfig=.*,--kubeconfig=/etc/a.conf,"), ""),
        (log, "stat /etc/a.conf: no such file"),
        ("kubectl run web --image=nginx:1.27; sleep 10; kubectl get pod web", "Pending"),
        (&change(""), ""),
        ("kubectl get pod web", "Running"),
    ]);
}

#[test]
fn a_flag_that_sed_adds_keeps_its_indentation() {
    let add = r"sed -i '/- kube-scheduler$/a\    - --tls-curve-preferences=23'";
    expect(&[
        (&format!("{add} {MANIFESTS}/kube-scheduler.yaml; sleep 30"), ""),
        ("kubectl get pod -n kube-system kube-scheduler-controlplane", "1/1     Running"),
        ("kubectl get pod -n kube-system kube-scheduler-controlplane -o yaml", "- --tls-curve-preferences=23"),
    ]);
}

#[test]
fn a_pod_starts_again_if_its_manifest_returns_while_it_terminates() {
    let state = "sleep 40; kubectl get pod -n kube-system kube-scheduler-controlplane";
    expect(&[
        (&format!("cd {MANIFESTS}; mv kube-scheduler.yaml /tmp; sleep 0.01; mv /tmp/kube-scheduler.yaml ."), ""),
        (state, "1/1     Running"),
        ("mv kube-scheduler.yaml renamed.yaml", ""),
        (state, "1/1     Running"),
        ("kubectl run web --image=nginx:1.27; sleep 10; kubectl get pod web", "Running"),
    ]);
}

#[test]
fn of_two_manifests_for_one_pod_the_last_by_name_counts() {
    let schedule =
        |pod: &str| format!("sleep 40; kubectl run {pod} --image=nginx:1.27; sleep 10; kubectl get pod {pod}");
    expect(&[
        (&format!("cd {MANIFESTS}; sed -i.bak s/--leader-elect/--leader-elec/ kube-scheduler.yaml"), ""),
        (&schedule("backup-is-last"), "Running"),
        ("mv kube-scheduler.yaml.bak kube-scheduler-old.yaml", ""),
        (&schedule("backup-is-first"), "Pending"),
        ("kubectl logs -n kube-system kube-scheduler-controlplane", "unknown flag: --leader-elec"),
        ("mv kube-scheduler.yaml .hidden.yaml", ""),
        (&schedule("backup-is-alone"), "Running"),
        ("echo notes > README; journalctl -u kubelet", "README: couldn't parse as pod"),
    ]);
}

#[test]
fn a_backup_of_a_manifest_is_an_assumption_once_they_differ() {
    let is_reported = |edit: &str| {
        let run = page(&format!("```sh\nsed -i.bak '{edit}' {MANIFESTS}/kube-scheduler.yaml\nsleep 5\n```\n"));
        run.transcript.text().contains("describes the same static pod as kube-scheduler.yaml.bak")
    };
    assert!(is_reported("s/--leader-elect/--leader-elec/") && !is_reported(""));
}

#[test]
fn the_api_server_needs_the_port_of_etcd_and_its_clients_need_its_own() {
    // The old server takes its whole grace period.
    let change = |edit: &str| format!("sed '{edit}' /tmp/a > {MANIFESTS}/kube-apiserver.yaml; sleep 60");
    expect(&[
        (&format!("cp {MANIFESTS}/kube-apiserver.yaml /tmp/a"), ""),
        (&change("s/:2379/:2378/"), ""),
        ("crictl logs $(crictl ps -a --name kube-apiserver -q | head -1)", "2378: connect: connection refused"),
        (&change("s/port=6443/port=6444/"), ""),
        ("kubectl get nodes", "was refused"),
        (&change(""), ""),
        ("kubectl get nodes", "node01"),
    ]);
}

#[test]
fn a_restored_snapshot_counts_when_it_is_mounted_and_the_old_data_stay() {
    let mount = |old: &str, new: &str| format!("sed -i 's,path: {old}$,path: {new},' {MANIFESTS}/etcd.yaml; sleep 60");
    let list = "echo [$(kubectl get cm -l a -o name)]";
    let pki = "/etc/kubernetes/pki/etcd";
    let tls = format!("--cacert {pki}/ca.crt --cert {pki}/server.crt --key {pki}/server.key");
    expect(&[
        ("kubectl create cm old; kubectl label cm old a=1", "labeled"),
        (&format!("etcdctl {tls} snapshot save /tmp/a.db"), "Snapshot saved"),
        ("kubectl delete cm old; kubectl create cm new; kubectl label cm new a=1", "labeled"),
        ("mv /tmp/a.db /opt/b.db; etcdutl snapshot restore /opt/b.db --data-dir /var/lib/b; sleep 30", ""),
        (list, "[configmap/new]"),
        (&mount("/var/lib/etcd", "/var/lib/b"), ""),
        (list, "[configmap/old]"),
        ("kubectl create deployment web --image=nginx; kubectl rollout status deployment web", "successfully"),
        (&mount("/var/lib/b", "/var/lib/etcd"), ""),
        (list, "[configmap/new]"),
    ]);
}

#[test]
fn certificates_are_signed_by_the_authority_that_kubeadm_uses() {
    let names = "etcd/server apiserver-etcd-client apiserver front-proxy-client";
    let out =
        printed(&format!("for n in {names}; do openssl x509 -noout -issuer -in /etc/kubernetes/pki/$n.crt; done"));
    let issuers: Vec<&str> = out[0].lines().filter_map(|line| line.rsplit(['=', ' ']).next()).collect();
    assert_eq!(issuers, ["etcd-ca", "etcd-ca", "kubernetes", "front-proxy-ca"]);
}
