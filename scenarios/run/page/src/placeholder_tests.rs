//! Placeholders, and what earlier outputs have for them.

use crate::{Object, fill, placeholders};

fn found(command: &str) -> Vec<(String, Option<Object>)> {
    placeholders(command).into_iter().map(|found| (command[found.range].to_owned(), found.object)).collect()
}

fn filled(command: &str, printed: &[&str]) -> Option<String> {
    let printed: Vec<String> = printed.iter().map(|output| (*output).to_owned()).collect();
    fill(&placeholders(command)[0], &printed)
}

#[test]
fn placeholders_are_found_in_their_usual_forms() {
    let pod = Some(Object::Named("pod"));
    assert_eq!(found("kubectl logs <pod-name> -c <name>"), [("<pod-name>".into(), pod), ("<name>".into(), None)]);
    assert_eq!(found("kubectl describe pod [pod name]"), [("[pod name]".into(), pod)]);
    assert_eq!(found("kubectl exec POD_NAME -- ls"), [("POD_NAME".into(), pod)]);
    let address =
        [("<node-ip>".into(), Some(Object::AddressOf("node"))), ("<node-port>".into(), Some(Object::NodePort))];
    assert_eq!(found("curl http://<node-ip>:<node-port>"), address);
    assert_eq!(found("kubectl delete pod <name>"), [("<name>".into(), pod)]);
    assert_eq!(found("etcdctl compact <revision>"), [("<revision>".into(), Some(Object::Revision))]);
}

#[test]
fn redirections_variables_and_fields_are_no_placeholders() {
    for command in [
        "cat <<EOF >pod.yaml",
        "cat <<EOF>pod.yaml",
        "sort <names >sorted",
        "kubectl delete $(kubectl get pods -o name)",
        "echo $POD_NAME",
        "kubectl apply -f - <<EOF\nrules: [{resources: [pods], verbs: [get]}]\nEOF",
        "env | grep POD_IP",
        "curl localhost # or the NODE-IP",
        "POD_NAME=web",
        "kubectl get pods -o jsonpath={.items[0].metadata.name}",
        "echo '<h1>Pod</h1>' > index.html",
        "kubectl create secret generic s --from-literal=API_KEY=x",
    ] {
        assert_eq!(found(command), [], "{command}");
    }
}

#[test]
fn the_only_candidate_is_filled_in() {
    let pods = "NAME                   READY   STATUS    RESTARTS   AGE\nweb-7cd5cff77d-2rpgx   1/1     Running   0          2s\n";
    let services = "NAME   TYPE       CLUSTER-IP   EXTERNAL-IP   PORT(S)        AGE\nweb    NodePort   10.96.1.2    <none>        80:31234/TCP   2s\n";
    assert_eq!(filled("kubectl logs <pod-name>", &[pods, services]), Some("web-7cd5cff77d-2rpgx".into()));
    assert_eq!(filled("kubectl logs web-<pod-id>", &[pods]), Some("7cd5cff77d-2rpgx".into()));
    assert_eq!(filled("curl <cluster-ip>", &[pods, services]), Some("10.96.1.2".into()));
    assert_eq!(filled("curl localhost:<node-port>", &[services]), Some("31234".into()));
    assert_eq!(filled("kubectl logs <pod-name>", &["pod/db created\n"]), Some("db".into()));
    let both = format!("{services}kubernetes   ClusterIP   10.96.0.1   <none>        443/TCP   1h\n");
    assert_eq!(filled("curl <web-service-ip>:<port>", &[&both]), Some("10.96.1.2".into()));
    let two = format!("{pods}db-0                   1/1     Running   0          2s\n");
    assert_eq!(filled("kubectl logs <pod-name>", &[pods, &two]), None);
    assert_eq!(filled("kubectl logs <db-pod>", &[&two]), Some("db-0".into()));
    assert_eq!(filled("kubectl logs <pod-name>", &[services]), None);
}
