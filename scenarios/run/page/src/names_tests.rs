//! What a run calls the things that a page names, and commands with these names.

use crate::{renamed, translate};

fn pairs(shown: &str, printed: &str) -> Vec<String> {
    renamed(shown, printed).into_iter().map(|(shown, own)| format!("{shown} {own}")).collect()
}

fn translated(command: &str, names: &[(&str, &str)]) -> String {
    let names: Vec<(String, String)> = names.iter().map(|(shown, own)| ((*shown).into(), (*own).into())).collect();
    translate(command, &names)
}

#[test]
fn pods_are_paired_by_workload_and_state() {
    let shown = "NAME                    READY   STATUS    AGE\nshop-1432958473-0xk2b   1/1     Running   3m\n\
                 shop-1432958473-l9tw4   0/1     Pending   3m\ntill-0                  1/1     Running   9m\n";
    let printed = "NAME                    READY   STATUS    RESTARTS   AGE\ndb-6xq2v                1/1     Running   0          1s\n\
                   shop-7cd5cff77d-2rpgx   0/1     Pending   0          1s\nshop-7cd5cff77d-ck26s   1/1     Running   0          1s\n\
                   till-0                  1/1     Running   0          1s\n";
    let pods = [
        "shop-1432958473-0xk2b shop-7cd5cff77d-ck26s",
        "shop-1432958473 shop-7cd5cff77d",
        "1432958473 7cd5cff77d",
        "shop-1432958473-l9tw4 shop-7cd5cff77d-2rpgx",
    ];
    assert_eq!(pairs(shown, printed), pods);
}

#[test]
fn pods_that_look_alike_are_paired_in_order() {
    let table = |names: [&str; 3]| names.map(|name| format!("{name}   1/1   Running\n")).concat();
    let shown = format!("NAME         READY   STATUS\n{}", table(["agent-4x2lk", "agent-8mw5q", "agent-zz7cd"]));
    let printed = format!("NAME         READY   STATUS\n{}", table(["agent-2rpgx", "agent-8xk2m", "agent-ck26s"]));
    let expected = ["agent-4x2lk agent-2rpgx", "agent-8mw5q agent-8xk2m", "agent-zz7cd agent-ck26s"];
    assert_eq!(pairs(&shown, &printed), expected);
    assert_eq!(pairs("pod/agent-4x2lk\npod/agent-8mw5q", "pod/agent-2rpgx\npod/agent-8xk2m"), expected[..2]);
}

#[test]
fn addresses_and_node_ports_are_found_by_column_and_label() {
    let shown = "NAME   TYPE       CLUSTER-IP   EXTERNAL-IP   PORT(S)\ntill   NodePort   10.3.0.9     <none>        80:31999/TCP\n";
    let printed = "NAME         TYPE        CLUSTER-IP   EXTERNAL-IP   PORT(S)        AGE\nkubernetes   ClusterIP   10.96.0.1    <none>        443/TCP        9s\n\
                   till         NodePort    10.96.7.7    <none>        80:30123/TCP   1s\n";
    assert_eq!(pairs(shown, printed), ["10.3.0.9 10.96.7.7", "31999 30123"]);
    assert_eq!(pairs("  nodePort: 31999\n  clusterIP: 10.3.0.9", "  clusterIP: 10.96.7.7\n  nodePort: 30123").len(), 2);
    assert_eq!(pairs("10.1.0.5:80\n10.1.0.6:80", "10.244.1.2:80\n10.244.2.2:80").len(), 2);
    let balancer = "NAME   EXTERNAL-IP\ntill   a1.lb.example.com";
    assert_eq!(pairs(balancer, "NAME   EXTERNAL-IP\ntill   172.18.0.9"), ["a1.lb.example.com 172.18.0.9"]);
    assert!(pairs(balancer, "NAME   EXTERNAL-IP\ntill   <pending>").is_empty());
}

#[test]
fn nodes_keep_their_names_if_the_run_has_them() {
    let shown = "NAME    STATUS   ROLES    VERSION\nboss    Ready    master   v1.9\nn-one   Ready    <none>   v1.9\nn-two   Ready    <none>   v1.9\n";
    let printed = "NAME        STATUS   ROLES           AGE   VERSION\nkind-boss   Ready    control-plane   1m    v1.36.2\n\
                   n-two       Ready    <none>          1m    v1.36.2\nspare       Ready    <none>          1m    v1.36.2\n";
    assert_eq!(pairs(shown, printed), ["boss kind-boss", "n-one spare"]);
    let boss = &printed[..printed.find("n-two").unwrap()];
    assert_eq!(pairs(shown, boss), ["boss kind-boss"], "a worker is no control plane");
    assert_eq!(pairs("Node: n-one/10.0.0.1", "Node:   spare/172.18.0.3"), ["n-one spare", "10.0.0.1 172.18.0.3"]);
    let of_nodes = pairs("NAME\netcd-boss\nkube-scheduler-boss", "NAME\nkube-scheduler-kind-boss\netcd-kind-boss");
    assert_eq!(of_nodes, ["etcd-boss etcd-kind-boss", "kube-scheduler-boss kube-scheduler-kind-boss"]);
}

#[test]
fn ages_versions_and_equal_names_are_no_pairs() {
    let shown = "NAME     READY   AGE   IMAGE\ntill-0   1/1     3m    till:1.2.3\n";
    assert!(pairs(shown, "NAME     READY   AGE   IMAGE\ntill-0   1/1     5s    till:1.2.4\n").is_empty());
    assert!(pairs("web-4x2lk\n127.0.0.1:40123", "web-4x2lk\n127.0.0.1:40999").is_empty());
    assert!(pairs("", "web-4x2lk").is_empty() && pairs("web-4x2lk", "").is_empty());
}

#[test]
fn whole_names_are_replaced_wherever_they_stand() {
    let names = [("agent-4x2lk", "agent-2rpgx"), ("10.3.0.9", "10.96.7.7"), ("31999", "30123")];
    for (command, expected) in [
        ("kubectl delete pod/agent-4x2lk", "kubectl delete pod/agent-2rpgx"),
        ("kubectl cp agent-4x2lk:/tmp/a agent-4x2lk.txt", "kubectl cp agent-2rpgx:/tmp/a agent-4x2lk.txt"),
        ("curl http://10.3.0.9:31999/", "curl http://10.96.7.7:30123/"),
        ("curl http://$IP:31999", "curl http://$IP:30123"),
        ("curl shop.10.3.0.9.nip.io", "curl shop.10.96.7.7.nip.io"),
        ("ping 10.3.0.91; ping 110.3.0.9", "ping 10.3.0.91; ping 110.3.0.9"),
        ("kubectl logs my-agent-4x2lk", "kubectl logs my-agent-4x2lk"),
        ("echo \"é10.3.0.9.\"", "echo \"é10.96.7.7.\""),
    ] {
        assert_eq!(translated(command, &names), expected);
    }
}

#[test]
fn later_names_win_and_are_not_replaced_again() {
    let names = [("pod-4x2lk", "pod-2rpgx"), ("pod-2rpgx", "pod-ck26s"), ("pod-4x2lk", "pod-8xk2m")];
    assert_eq!(translated("kubectl delete pod pod-4x2lk pod-2rpgx", &names), "kubectl delete pod pod-8xk2m pod-ck26s");
}

#[test]
fn values_that_the_command_defines_stay() {
    let names = [("10.3.0.9", "10.96.7.7"), ("31999", "30123")];
    for command in [
        "kubectl create service nodeport till --tcp=80 --node-port=31999",
        "kubectl port-forward svc/till 31999:80",
        "kubectl proxy --port 31999 & curl localhost:31999",
        "kubectl apply -f - <<EOF\nspec:\n  clusterIP: 10.3.0.9\n  ports: [{port: 80, nodePort: 31999}]\nEOF",
    ] {
        assert_eq!(translated(command, &names), command);
    }
    let client = "kubectl exec db-0 -- mysql --host=10.3.0.9 --port=31999";
    assert_eq!(translated(client, &names), "kubectl exec db-0 -- mysql --host=10.96.7.7 --port=30123");
}
