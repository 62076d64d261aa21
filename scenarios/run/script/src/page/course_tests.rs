//! Pages as courses write them: what keeps running, and what is assumed for their readers.

use super::tests::{outcomes, page};
use crate::Run;

fn commands(text: &str) -> Run {
    page(&format!("```sh\n{text}\n```\n"))
}

fn assumptions(run: &Run) -> Vec<(usize, &str)> {
    run.notices.assumptions.all().iter().filter_map(|it| Some((it.line()?, it.id.as_str()))).collect()
}

#[test]
fn a_watch_in_a_container_shows_later_writes_as_text() {
    let run = commands(
        "alias e='kubectl exec -n kube-system etcd-<node> -- etcdctl --cert=a'\n\
         e watch --prefix /registry/configmaps/default/ | cat\n\
         kubectl create configmap news --from-literal=a=1",
    );
    let watch = outcomes(&run)[1];
    assert!(watch.output.starts_with("PUT\n/registry/configmaps/default/news\nk8s..v1..ConfigMap.."), "{watch:?}");
    assert!(watch.output.contains("news..default") && !watch.output.contains('\0'), "{watch:?}");
    assert!(watch.stdout.contains("k8s\0") && run.transcript.text().contains("[1] k8s..v1..ConfigMap"));
    assert_eq!(assumptions(&run), [(2, "placeholder")]);
}

#[test]
fn etcd_serves_its_metrics_and_the_lack_of_tls_is_an_assumption() {
    let run = commands(
        "kubectl port-forward -n kube-system etcd-kind-control-plane 9000:2379\n\
         curl -s localhost:9000/metrics | grep etcd_disk\ncurl -s localhost:2381/health\netcdctl compact <revision-10>",
    );
    let all = outcomes(&run);
    assert!(all[1].stdout.contains("etcd_disk_wal_fsync") && all[2].stdout.contains("true"), "{all:?}");
    assert!(all[3].stdout.starts_with("compacted revision"), "{all:?}");
    assert_eq!(assumptions(&run), [(3, "etcd-tls"), (5, "placeholder"), (5, "etcd-tls")]);
}

#[test]
fn a_shell_of_kubectl_run_is_used_at_the_present_time_and_after_ctrl_c() {
    let run = commands(
        "kubectl run web --image=nginx --port=80 --expose\nkubectl run c --rm --image=alpine -it -- sh\n\
         wget -qO- -T 1 web\ntail -f /etc/hostname\necho again\nexit",
    );
    let all = outcomes(&run);
    assert_eq!(
        (all[2].exit, all[3].exit, all[4].stdout.as_str()),
        (Some(0), None, "again\n"),
        "{}",
        run.transcript.text()
    );
    assert!(run.session.unwrap().now() < 100_000_000_000);
}

#[test]
fn nothing_waits_for_a_closed_terminal_or_for_what_is_interrupted() {
    let run = page("`true | base64 -d; exit`{{exec}}\n\n`sleep 1d`{{exec}}\n\n`echo on`{{exec interrupt}}\n");
    assert_eq!(outcomes(&run).iter().map(|it| it.exit).collect::<Vec<_>>(), [Some(0), None, Some(0)]);
    assert!(run.session.unwrap().now() < 100_000_000_000);
}

#[test]
fn the_control_plane_has_the_name_that_the_page_uses() {
    let run = commands("kubectl describe node controlplane | grep Taints # as usual\nkubectl get nodes -o name");
    let all = outcomes(&run);
    assert!(all[0].stdout.contains("control-plane:NoSchedule"), "{all:?}");
    assert_eq!(
        (all[1].stdout.as_str(), assumptions(&run)),
        ("node/controlplane\nnode/node01\n", vec![(2, "node-name")])
    );
}

#[test]
fn an_excerpt_changes_its_file_and_an_unused_block_is_counted() {
    let run = page(
        "Save `a.yaml`:\n\n```yaml\napiVersion: v1\nkind: ConfigMap\nmetadata: {name: a}\ndata: {size: small}\n```\n\n\
         In `a.yaml`, set:\n\n```yaml\nsize: large\n```\n\n```sh\nkubectl apply –f a.yaml -o jsonpath={.data.size}\n```\n\n\
         # More\n\n```yaml\nsize: huge\n```\n",
    );
    assert_eq!(outcomes(&run)[0].stdout, "large");
    assert_eq!(assumptions(&run), [(17, "retyped"), (17, "file-content"), (17, "file-edit")]);
    assert_eq!(run.page.unwrap().page.untyped.iter().map(|it| it.line).collect::<Vec<_>>(), [23]);
}

#[test]
fn the_node_of_a_command_after_an_open_ssh_is_reported_as_an_assumption() {
    let run = page(
        "<!-- wavetank: nodes: controlplane node01 -->\n\n```sh\nssh node01\nkubectl get nodes\n\
         ls /etc/kubernetes/manifests\nls /etc/kubernetes/manifests/etcd.yaml\n\
         ssh node01 ls /etc/kubernetes/manifests\n```\n",
    );
    assert_eq!(assumptions(&run), [(6, "node-shell"), (7, "node-shell")]);
    let assumed: Vec<&str> = run.notices.assumptions.all().iter().map(|it| it.assumed.as_str()).collect();
    assert!(assumed[0].contains("node01") && assumed[1].contains("controlplane"), "{assumed:?}");
    assert_eq!(outcomes(&run)[2].output, "");
    assert!(outcomes(&run)[3].output.starts_with("/etc/kubernetes/manifests/etcd.yaml"));
}
