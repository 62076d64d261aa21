//! What pages leave to their readers, and what they take for granted about the cluster.

use super::tests::{outcomes, page};

/// What the commands of a page print, and the ids of its assumptions.
fn printed(text: &str) -> (Vec<String>, Vec<String>) {
    let run = page(text);
    let ids = run.notices.assumptions.all().iter().map(|it| it.id.clone()).collect();
    (outcomes(&run).iter().map(|it| it.output.clone()).collect(), ids)
}

fn commands(text: &str) -> Vec<String> {
    printed(&format!("```sh\n{text}\n```\n")).0
}

#[test]
fn a_manifest_that_no_command_applies_is_applied_when_its_object_is_needed() {
    let block = |size| {
        format!("```yaml\napiVersion: v1\nkind: ConfigMap\nmetadata: {{name: box}}\ndata: {{size: {size}}}\n```\n\n")
    };
    let get = "Then:\n\n```sh\nkubectl get cm box -o jsonpath={.data.size}\n```\n\n# Next\n\n";
    let delete = "```sh\nkubectl delete cm box\nkubectl get cm box\n```\n";
    let (all, ids) = printed(&[&block("s"), get, &block("xl"), get, delete].concat());
    assert_eq!((all[0].trim(), all[1].trim()), ("s", "xl"));
    assert!(all[3].contains("NotFound") && ids == ["applied", "applied"], "{all:?} {ids:?}");
}

#[test]
fn policies_stop_connections_also_in_a_lesson_for_minikube() {
    let text = |first: &str| {
        format!(
            "```sh\n{first}\nkubectl run web --image=nginx --port=80 --expose\nkubectl run c --image=busybox -- sleep 999\n\
             kubectl exec c -- wget -q -T 1 --spider web\nkubectl apply -f - <<E\napiVersion: networking.k8s.io/v1\n\
             kind: NetworkPolicy\nmetadata: {{name: shut}}\nspec: {{podSelector: {{}}}}\nE\n```\n\n\
             ```console\n$ kubectl exec c -- wget -q -T 1 --spider web\n```\n"
        )
    };
    for (first, assumptions) in [("minikube status", 1), ("kubectl get nodes", 0)] {
        let (all, ids) = printed(&text(first));
        assert!(all[3].is_empty() && all[5].contains("timed out"), "{all:?}");
        assert_eq!(ids, vec!["policies"; assumptions]);
    }
}

#[test]
fn a_pod_is_seen_while_it_ends_and_a_watch_until_all_run() {
    let (all, ids) = printed(
        "```console\n$ kubectl run slow --image=busybox -- sleep 999\n$ kubectl delete pod slow\n$ kubectl get pods\n\
         NAME   READY   STATUS        RESTARTS   AGE\nslow   1/1     Terminating   0          9s\n```\n",
    );
    assert!(all[2].contains("Terminating") && ids == ["meanwhile"], "{all:?} {ids:?}");
    let (all, _) = printed(
        "```sh\nkubectl create -f - <<E\napiVersion: v1\nkind: Pod\nmetadata: {name: late}\nspec:\n  \
         initContainers: [{name: i, image: busybox, command: [sleep, '40']}]\n  containers: [{name: c, image: nginx}]\nE\n\
         ```\n\n```console\n$ kubectl get pods -w\nNAME   READY   STATUS    RESTARTS   AGE\n\
         late   1/1     Running   0          9s\n```\n",
    );
    assert!(all[1].contains("1/1     Running"), "{all:?}");
}

#[test]
fn the_cluster_has_what_the_page_takes_for_granted() {
    let all = commands("kubectl -n kube-system get pod kube-scheduler-boss -o name\ncurl -s node07:1\nkubectl get no");
    assert!(all[0] == "pod/kube-scheduler-boss\n" && all[2].contains("node07"), "{all:?}");
    let (all, _) = printed("Use a cluster with at least five nodes.\n\n```sh\nkubectl get nodes -o name\n```\n");
    assert_eq!(all[0].lines().count(), 5);
    let (all, _) =
        printed("```console\n$ kubectl get ns\nNAME              STATUS   AGE\nkube-node-lease   Active   1d\n```\n");
    assert_eq!(all[0].lines().count(), 5);
    let all = commands("kubectl get apiservices\nkubectl top nodes");
    assert!(all[0].contains("v1.apps") && all[0].contains("kube-system/metrics-server   True"), "{all:?}");
    let all =
        commands("kubectl delete sc standard\nminikube addons enable default-storageclass\nkubectl get sc -o name");
    assert_eq!(all[2], "storageclass.storage.k8s.io/standard\n");
}

#[test]
fn names_of_the_author_are_replaced() {
    let (all, _) = printed(
        "```console\n$ kubectl config current-context\nfar_away\n\
         $ kubectl config set-context dev --cluster=far_away --user=far_away\n$ kubectl --context dev get ns default\n```\n",
    );
    assert!(all[2].contains("Active"), "{all:?}");
    let all = commands(
        "kubectl create deployment web --image=nginx\nkubectl exec web-x7k2p -- echo old\n\
         kubectl delete pod web-xxxxxxxx-yyyyy\nkubectl delete pod web-xxxxxxxx-yyyyy",
    );
    assert!(all[1] == "old\n" && all[3].contains("deleted"), "{all:?}");
}

#[test]
fn text_stays_text() {
    let all = commands("echo '<b>'\ncat <<E\nname: MY_SERVICE_NAME\nE\nsource <(echo size=9)\necho $size");
    assert_eq!(all, ["<b>\n", "name: MY_SERVICE_NAME\n", "", "9\n"]);
    assert!(commands("HOST=shop.example\ncurl `$HOST`")[1].contains("host: shop.example"));
    let (all, _) = printed("```yaml\napiVersion: v1\nkind: Pod\n```\n\n```sh\nsh ./repair.sh\n```\n");
    assert!(all[0].contains("No such file"), "{all:?}");
}

#[test]
fn kubectl_warns_once_and_deletes_once() {
    let all = commands(
        "kubectl describe endpoints kubernetes\nkubectl create service clusterip a --tcp=80\n\
         kubectl delete all,svc -l app=a",
    );
    assert_eq!((all[0].matches("Warning:").count(), all[2].lines().count()), (1, 1), "{all:?}");
}

#[test]
fn a_command_that_ends_its_container_succeeds() {
    let run = page(
        "```sh\nkubectl run web --image=nginx\nkubectl exec web -- sh -c 'kill 1'\nsleep 9\nkubectl get pods\n```\n",
    );
    let all = outcomes(&run);
    assert!(all[1].exit == Some(0) && all[3].stdout.contains("1 ("), "{all:?}");
}

#[test]
fn a_registry_listens_at_its_address_and_arch_linux_has_a_shell() {
    let all = commands(
        "kubectl run store --image=registry --env=REGISTRY_HTTP_ADDR=0.0.0.0:81 --port=81 --expose\n\
         kubectl run -it tools --image=archlinux\ncurl -s store:81/v2/_catalog",
    );
    assert_eq!(all[2], "{\"repositories\":[]}\n");
}
