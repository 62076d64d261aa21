//! kubectl at the terminal of a page: editors, logged requests, jobs in the background, local ports.

use crate::folder::Folder;

const TWO_SERVERS: &str = "kubectl run one --image=hashicorp/http-echo -- -text=first\n\
    kubectl run two --image=hashicorp/http-echo -- -text=second";

/// Runs commands as a page, whose transcript must have some texts in their order.
fn check(name: &str, commands: &str, expected: &[&str]) -> String {
    let folder = Folder::new(name);
    folder.write("page.md", &format!("## One\n```bash\n{commands}\n```\n"));
    let printed = folder.run("run page.md --format transcript").stdout;

    let mut rest = printed.as_str();
    for part in expected {
        rest = rest.split_once(part).unwrap_or_else(|| panic!("no {part} in its place in:\n{printed}")).1;
    }
    printed
}

#[test]
fn the_copy_of_a_refused_edit_can_replace_the_pod() {
    let commands = "kubectl run web --image=nginx:1.27\n\
        KUBE_EDITOR=\"sed -i 's/restartPolicy: Always/restartPolicy: Never/'\" kubectl edit pod web\n\
        kubectl replace --force -f /tmp/kubectl-edit-*.yaml\n\
        kubectl get pod web -o jsonpath='now {.spec.restartPolicy}'";
    check("refused-edit", commands, &["is invalid", "A copy of your changes", "no valid changes", "now Never"]);
}

#[test]
fn scripts_edit_with_a_program_or_with_a_prepared_change() {
    let script = r#"
        cluster(#{ nodes: 1 });
        kubectl("create configmap a --from-literal=key=one");
        kubectl("KUBE_EDITOR='sed -i s/one/two/' kubectl edit configmap a");
        next_edit("two", "three");
        kubectl("edit configmap a");
        expect(kubectl("get configmap a -o jsonpath={.data.key}").stdout == "three", "both have changed it");
        next_edit("absent", "");
        expect(kubectl("edit configmap a").stderr.contains("has no \"absent\""), "a text must be there");
        let endless = kubectl("KUBE_EDITOR='sed -i s/^data:/data::/' kubectl edit configmap a");
        expect(endless.stderr.contains("no valid changes"), "an editor that always errs is given up");
    "#;
    Folder::new("script-edit").script(script).ends(0);
}

#[test]
fn each_level_of_verbosity_shows_more_of_a_request() {
    let commands = "kubectl get namespaces -v=5\nkubectl get nodes -l a!=b -v=6\nkubectl get pod none -v 7\n\
        kubectl label namespace default a=b --v=8\nkubectl create namespace shop -v9";
    let expected = [
        r#""Response" verb="GET" url="https://127.0.0.1:6443/api/v1/nodes?labelSelector=a%21%3Db&limit=500""#,
        "NAME",
        "User-Agent: kubectl/",
        r#""Response" status="404 Not Found""#,
        r#""Request Body" body="{\"metadata\":{\"labels\":{\"a\":\"b\"}}}""#,
        "curl -v -XPOST",
        "201 Created",
    ];
    assert!(!check("verbosity", commands, &expected).contains("/namespaces?limit"));
}

#[test]
fn a_job_in_the_background_cuts_no_command_short() {
    let commands = "kubectl get pods -w &\nstart=$(date +%s)\nsleep 60\nsleep 60 & wait $!\n\
        echo minutes=$(( ($(date +%s) - start) / 60 ))";
    check("background-job", commands, &["minutes=2"]);
}

#[test]
fn a_reader_stops_a_forward_whose_port_the_next_one_needs() {
    let commands = format!(
        "{TWO_SERVERS}\nkubectl port-forward one 3000:5678\nkubectl port-forward two 3000:5678\ncurl -s localhost:3000"
    );
    check("second-forward", &commands, &["still listens at port 3000", "$ curl", "second"]);
}

#[test]
fn a_forward_in_the_background_keeps_its_port_until_it_misses_its_pod() {
    let commands = format!(
        "{TWO_SERVERS}\nkubectl port-forward one 3000:5678 &\n```\n## Two\n```bash\n\
        kubectl port-forward two 3000:5678\nkubectl proxy --port=3000\ncurl -s localhost:3000\n\
        kubectl delete pod one\ncurl -s localhost:3000\nkubectl port-forward two 3000:5678 &\ncurl -s localhost:3000"
    );
    let expected = ["requested ports: [{3000 5678}]", "already in use", "first", "lost connection to pod", "second"];
    check("taken-port", &commands, &expected);
}

#[test]
fn kill_and_timeout_end_a_forward_and_free_its_port() {
    let commands = format!(
        "{TWO_SERVERS}\nkubectl port-forward one 3000:5678 &\nkill $!\ntimeout 3 kubectl port-forward one 3000:5678\n\
        kubectl port-forward two 3000:5678 &\ncurl -s localhost:3000"
    );
    let printed = check("killed-forward", &commands, &["$ curl", "second"]);
    assert!(!printed.contains("already in use") && !printed.contains("still listens"), "{printed}");
}

#[test]
fn links_zero_timeouts_odd_versions_and_unfinished_lines_are_handled_as_upstream() {
    let lesson = r#"```console
$ mkdir k8s; ln -s . k8s/a; ln -s . k8s/b
$ kubectl run a --image=busybox --restart=Never --dry-run=client -o yaml -- sh -c 'echo 1; printf 2' > k8s/a.yaml
$ kubectl apply -R -f k8s
pod/a created
$ sleep 20; kubectl logs a
1
2
$ kubectl wait pod/a --for=condition=Initialized --timeout=0
pod/a condition met
$ kubectl wait pod/a --for=delete --timeout=0
error: condition not met for pods/a
$ echo '{"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "b", "resourceVersion": "v1"}}' > b.json
$ kubectl create --raw /api/v1/namespaces/default/configmaps -f b.json | jq -r .kind
ConfigMap
```
"#;
    let folder = crate::folder::Folder::new("upstream-edges");
    folder.write("lab.md", lesson);
    folder.run("test lab.md").ends(0);
}
