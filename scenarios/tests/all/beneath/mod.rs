//! What lies beneath the controllers: disks, mounts, reserves, logins, and the life of the control plane's processes.

use crate::folder::Folder;

/// The lines of a run's summary that differ between machines, or change with any other component.
const UNSTABLE: [&str; 5] = ["events ", "wall time ", "fingerprint ", "written ", "open "];

/// The transcript of a script that passes, without the manifests that it applies.
pub fn play(name: &str, script: &str) -> String {
    let output = Folder::new(&format!("beneath-{name}")).script(script).ends(0).stdout;
    let mut kept = String::new();
    let mut is_in_manifest = false;
    for line in output.lines() {
        is_in_manifest |= line.ends_with("<<EOF");
        if !is_in_manifest && !UNSTABLE.iter().any(|start| line.starts_with(start)) {
            kept += line;
            kept += "\n";
        }
        is_in_manifest &= line.trim() != "EOF";
    }
    kept
}

#[test]
fn a_claim_fills_until_it_is_expanded() {
    insta::assert_snapshot!(play("claim", include_str!("claim-fills.rhai")));
}

#[test]
fn each_volume_counts_on_its_device() {
    insta::assert_snapshot!(play("devices", include_str!("devices.rhai")));
}

#[test]
fn a_mount_takes_time_for_owners_and_servers() {
    insta::assert_snapshot!(play("mounts", include_str!("mounts.rhai")));
}

#[test]
fn why_explains_unbound_claims_and_missing_paths() {
    insta::assert_snapshot!(play("paths", include_str!("paths.rhai")));
}

#[test]
fn a_start_is_slow_without_cpu() {
    insta::assert_snapshot!(play("start", include_str!("start-cpu.rhai")));
}

#[test]
fn reserves_protect_the_node() {
    insta::assert_snapshot!(play("reserves", include_str!("reserves.rhai")));
}

#[test]
fn the_wrong_scheme_fails() {
    insta::assert_snapshot!(play("schemes", include_str!("schemes.rhai")));
}

#[test]
fn a_private_registry_needs_a_login() {
    insta::assert_snapshot!(play("logins", include_str!("logins.rhai")));
}

#[test]
fn the_last_member_becomes_a_new_cluster() {
    insta::assert_snapshot!(play("new-cluster", include_str!("control-plane-probes.rhai")));
}

#[test]
fn an_api_server_without_etcd_is_restarted() {
    insta::assert_snapshot!(play("lost-etcd", include_str!("lost-etcd.rhai")));
}

#[test]
fn clients_return_to_restarted_api_servers_only_after_a_goaway() {
    insta::assert_snapshot!(play("replicas", include_str!("replicas.rhai")));
}

/// A real API server and etcd of v1.36.2 have given these answers.
#[test]
fn the_same_health_checks_fail_as_in_a_real_control_plane() {
    let transcript = play("health", include_str!("health-paths.rhai"));
    let failures = transcript.lines().filter(|line| line.contains(" fails: ["));
    insta::assert_snapshot!(Vec::from_iter(failures.map(str::trim)).join("\n"), @r#"
    healthy fails: []
    no quorum fails: ["/livez", "/readyz", "/readyz?exclude=shutdown", "/healthz"]
    no etcd fails: ["/livez", "/readyz", "/readyz?exclude=shutdown", "/healthz"]
    forced new cluster fails: []
    5 s after SIGTERM fails: ["/readyz", "/readyz?exclude=etcd&exclude=etcd-readiness", "/readyz/shutdown"]
    "#);
}

#[test]
fn what_is_not_known_is_reported() {
    let folder = Folder::new("beneath-assumed");
    let outcome = folder.script(include_str!("assumed.rhai")).ends(1);
    let assumed = outcome.stdout.lines().filter(|line| line.contains("wavetank: "));
    insta::assert_snapshot!(Vec::from_iter(assumed).join("\n") + "\n" + outcome.stderr.as_str());
}

#[test]
fn a_chart_shows_how_full_a_claim_is() {
    let folder = Folder::new("beneath-chart");
    folder.write("script.rhai", include_str!("claim-fills.rhai"));
    folder.run("run -q script.rhai --format svg").ends(0);
    assert!(folder.read("out/script/series.svg").contains("Disks and volumes: used"));
}

#[test]
fn the_kubelets_own_defaults_are_accepted() {
    let script = r#"
        let defaults = #{
            "memory.available": "100Mi", "nodefs.available": "10%", "nodefs.inodesFree": "5%",
            "imagefs.available": "15%", "imagefs.inodesFree": "5%",
        };
        cluster(#{ nodes: 1, settings: #{ kubelet: #{ evictionHard: defaults, max_pods: 7 } } });
        expect_eq(get("node/worker-1").status.capacity.pods, "7", "a flag may be written with an underscore");"#;
    Folder::new("beneath-defaults").script(script).ends(0);
}

#[test]
fn errors() {
    let folder = Folder::new("beneath-errors");
    let scripts = [
        r#"cluster(); volume_grows("pvc/data", "fast")"#,
        r#"cluster(); volume_grows("pod/db", "1Gi/h")"#,
        r#"cluster(); volume_grows("pvc/data", "1Gi/h", #{ when_full: "crash" })"#,
        r#"cluster(); volume_files("pvc/data", -1)"#,
        r#"cluster(); private_registry("https://ghcr.io", "shop", "sample")"#,
        r#"cluster(); reconfigure("kube-apiserver", #{ "goaway-chance": 0.5 })"#,
        r#"cluster(); reconfigure("kube-apiserver", #{ "goway-chance": 0.01 })"#,
        r#"cluster(#{ images: #{ api: #{ start_cpu: "500m" } } })"#,
        r#"cluster(#{ settings: #{ kubelet: #{ kubeReserved: #{ mem: "1Gi" } } } })"#,
    ];
    insta::assert_snapshot!(scripts.map(|script| folder.script(script).ends(2).stderr).concat());
}
