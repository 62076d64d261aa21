//! Pages that call minikube, kubeadm, crictl and the like.

use super::Outcome;
use super::tests::{outcomes, page};
use crate::Run;

/// The outputs of a page with one block of commands, each of which must succeed.
pub(super) fn printed(commands: &str) -> Vec<String> {
    let run = page(&format!("```sh\n{commands}\n```\n"));
    all_succeed(&run);
    outcomes(&run).iter().map(|outcome| outcome.stdout.clone()).collect()
}

fn all_succeed(run: &Run) {
    let failed = |outcome: &&&Outcome| outcome.exit != Some(0) || outcome.skipped.is_some();
    let failed: Vec<&str> = outcomes(run).iter().filter(failed).map(|outcome| outcome.command.as_str()).collect();
    assert!(failed.is_empty(), "{failed:?}\n{}", run.transcript.text());
}

#[test]
fn minikube_leads_to_services_and_ingresses() {
    let out = printed(
        "minikube start\nminikube addons enable ingress\nkubectl create deployment web --image=nginx\n\
         kubectl expose deployment web --type=NodePort --port=80\ncurl -s $(minikube service web --url)\n\
         kubectl create ingress web --rule='shop.example/*=web:80'\nkubectl get ingress\n\
         curl -s --resolve \"shop.example:80:$( minikube ip )\" http://shop.example\n\
         curl -s --resolve \"other.example:80:$( minikube ip )\" http://other.example\nminikube status",
    );
    assert!(out[0].contains("Done! kubectl is now configured to use \"minikube\""), "{}", out[0]);
    assert!(out[1].contains("The 'ingress' addon is enabled"), "{}", out[1]);
    assert!(out[4].contains("Welcome to nginx") && out[7].contains("Welcome to nginx"), "{out:#?}");
    assert!(out[6].contains("192.168.49.2"), "{}", out[6]);
    assert!(out[8].contains("404 Not Found"), "{}", out[8]);
    assert!(out[9].starts_with("minikube\ntype: Control Plane\nhost: Running\n"), "{}", out[9]);
}

#[test]
fn an_ingress_that_leads_to_its_own_controller_fails() {
    let out = printed(
        "minikube start\nminikube addons enable ingress\n\
         kubectl -n ingress-nginx create ingress round --rule='/*=ingress-nginx-controller:80'\n\
         curl -s http://$(minikube ip)",
    );
    assert!(out[3].contains("503 Service"), "{out:#?}");
}

#[test]
fn a_cluster_answers_once_it_is_started_again() {
    let out = printed("minikube stop\nminikube start\nkubectl get nodes -o name");
    assert_eq!(out[2], "node/minikube\n");
    let out = printed(
        "kind create cluster --retain --name shop\nkind get clusters\nkind delete cluster --name shop\n\
         kind get clusters\nkind create cluster\nkubectl get nodes -o name | wc -l",
    );
    assert_eq!((out[1].as_str(), out[3].as_str(), out[5].as_str()), ("shop\n", "", "3\n"));
}

#[test]
fn wrong_options_fail_as_those_of_the_real_programs() {
    let run = page(
        "```sh\nkubeadm init --wrong\nminikube start --wrong\nkind create cluster --wrong\nssh -Z kind-worker\n\
         crictl ps --wrong\n```\n",
    );
    let exits: Vec<_> = outcomes(&run).iter().map(|outcome| outcome.exit).collect();
    assert_eq!(exits, [1, 14, 1, 255, 1].map(Some));
    // Without a command that creates a cluster, the page begins with one.
    let run = page("```sh\ndocker exec --wrong kind-worker ls\n```\n");
    assert_eq!(outcomes(&run)[0].exit, Some(125));
}

#[test]
fn addresses_and_status_are_printed_as_a_template_says() {
    let out = printed(
        "minikube start\nkubectl create deployment web --image=nginx\n\
         kubectl expose deployment web --type=NodePort --port=80\n\
         minikube service web --url --format '{{.IP}} {{.Name}}'\nminikube status --format='{{.Host}},{{.APIServer}}'",
    );
    assert_eq!((out[3].as_str(), out[4].as_str()), ("192.168.49.2 web\n", "Running,Running"));
}

#[test]
fn kind_exports_the_logs_of_containers() {
    let out = printed(
        "kubectl run web --image=nginx\nkubectl wait --for=condition=Ready pod/web\nkubectl logs web\n\
         kind export logs logs\ngrep -l 'start worker processes' -r logs\ncat logs/kind-worker/kubernetes-version.txt",
    );
    assert_eq!((out[3].as_str(), out[5].as_str()), ("logs\n", "v1.36.2"));
    assert!(out[4].contains("/pods/default_web_") && out[4].ends_with("/web/0.log\n"), "{}", out[4]);
}

#[test]
fn nodes_get_the_words_of_a_command_unchanged() {
    let out = printed(
        "docker exec kind-worker printf '%s|' 'a b' -- c\nssh kind-worker -- echo d\nssh kind-worker hostname\n\
                       hostname",
    );
    assert_eq!(out, ["a b|--|c|", "d\n", "kind-worker\n", "workstation\n"]);
}

#[test]
fn static_pods_follow_the_files_of_a_node() {
    let manifest = "apiVersion: v1\nkind: Pod\nmetadata: {name: web}\nspec: {containers: [{name: web, image: nginx}]}";
    let run = page(&format!(
        "```sh\nssh node-7\n```\n\n```sh\ncat > /etc/kubernetes/manifests/web.yaml <<EOF\n{manifest}\nEOF\nsleep 5\ncrictl ps --name web\n\
         exit\n```\n\n# Later\n\n```sh\nkubectl get pods -o name\nssh node-7 mv /etc/kubernetes/manifests/web.yaml /tmp\nsleep 20\n\
         kubectl get pods -o name\n```\n"
    ));
    all_succeed(&run);
    let out: Vec<&str> = outcomes(&run).iter().map(|outcome| outcome.stdout.as_str()).collect();
    assert!(out[3].starts_with("CONTAINER           IMAGE ") && out[3].contains("web-node-7"), "{}", out[3]);
    assert_eq!((out[5], out[8]), ("pod/web-node-7\n", ""));
}

#[test]
fn kubeadm_reports_the_cluster_that_is_there() {
    let out = printed(
        "sudo kubeadm init --pod-network-cidr=10.244.0.0/16\nkubeadm token create --print-join-command\n\
         kubeadm token list\nkubeadm upgrade plan\nkubeadm certs check-expiration\n\
         openssl x509 -noout -subject -in /etc/kubernetes/pki/apiserver.crt",
    );
    assert!(out[0].contains("Your Kubernetes control-plane has initialized successfully!"), "{}", out[0]);
    assert!(out[1].starts_with("kubeadm join 172.18.0.2:6443 --token "), "{}", out[1]);
    let token = out[1].split_whitespace().nth(4).unwrap();
    assert!(out[2].contains(token), "{}", out[2]);
    assert!(out[3].ends_with("Awesome, you're up-to-date! Enjoy!\n"), "{}", out[3]);
    assert!(out[4].contains("Jan 01, 2027 00:00 UTC   364d            ca "), "{}", out[4]);
    assert_eq!(out[5], "subject=CN = kube-apiserver\n");
}

#[test]
fn kubeadm_manages_tokens_and_certificates() {
    let out = printed(
        "kubeadm token create ghijkl.0123456789abcdef --ttl 90m\nkubeadm token list\nkubeadm token delete ghijkl\n\
         kubeadm token list\nkubeadm certs renew apiserver",
    );
    assert!(out[1].contains("ghijkl.0123456789abcdef   1h "), "{}", out[1]);
    assert!(out[2] == "bootstrap token \"ghijkl\" deleted\n" && !out[3].contains("ghijkl"), "{out:#?}");
    assert!(out[4].ends_with("\n\ncertificate for serving the Kubernetes API renewed\n"), "{}", out[4]);
}

#[test]
fn certificates_are_signed_with_cfssl() {
    let out = printed(
        "echo '{\"CN\": \"web\", \"hosts\": [\"web.shop\"]}' | cfssl genkey - | cfssljson -bare web\n\
         echo '{\"CN\": \"signer\"}' | cfssl gencert -initca - | cfssljson -bare ca\n\
         cfssl sign -ca ca.pem -ca-key ca-key.pem web.csr | cfssljson -bare web\n\
         openssl verify -CAfile ca.pem web.pem\nopenssl x509 -in web.pem -noout -subject -ext subjectAltName",
    );
    assert_eq!(out[3], "web.pem: OK\n");
    assert!(out[4].contains("CN = web") && out[4].contains("DNS:web.shop"), "{}", out[4]);
}

#[test]
fn an_edited_file_is_what_the_page_shows() {
    let run = page(
        "```sh\nkubectl run web --image=nginx --dry-run=client -o yaml > pod.yaml\nvi pod.yaml\n```\n\n\
         ```yaml\ncontainers:\n- name: web\n  image: nginx\n- name: side\n  image: busybox\n  command: [sleep, \"99\"]\n```\n\n\
         ```sh\nkubectl apply -f pod.yaml\nkubectl logs ${POD_NAME} -c side\n\
         kubectl get pod $POD_NAME -o jsonpath='{.spec.containers[*].name}'\n```\n",
    );
    all_succeed(&run);
    assert_eq!(outcomes(&run).last().unwrap().stdout, "web side");
}

#[test]
fn a_generated_manifest_is_completed_as_the_page_shows() {
    let run = page(
        "```sh\nkubectl run web --image=nginx --dry-run=client -o yaml > pod.yaml\n```\n\nAdd a volume:\n\n\
         ```yaml\nvolumes:\n- {name: data, emptyDir: {}}\n```\n\nIn total you get:\n\n\
         ```yaml\napiVersion: v1\nkind: Pod\nmetadata: {name: web}\nspec:\n  initContainers:\n  - name: first\n    \
         image: busybox\n  containers: [{name: web, image: nginx}]\n```\n\n\
         ```sh\nkubectl apply -f pod.yaml\nkubectl get pod web -o jsonpath='{.spec.initContainers[*].name}'\n```\n",
    );
    all_succeed(&run);
    assert_eq!(outcomes(&run).last().unwrap().stdout, "first");
}

#[test]
fn commands_in_an_attached_shell_keep_their_outputs() {
    let run = page(
        "```sh\nkubectl run -it --rm --restart=Never box --image=busybox -- sh\n```\n\n\
         ```console\n/ # echo one\n/ # cd /bin\n/ # echo four\n```\n",
    );
    let out: Vec<&str> = outcomes(&run).iter().skip(1).map(|outcome| outcome.stdout.as_str()).collect();
    let has = |at: usize, text: &str| out.get(at).is_some_and(|out| out.contains(text));
    assert!(has(0, "one") && has(2, "four"), "{out:?}\n{}", run.transcript.text());
}

#[test]
fn docker_stops_and_pauses_the_nodes_of_kind_by_their_names() {
    let out = printed(
        "echo '{nodes: [{role: control-plane}, {role: control-plane}, {role: control-plane}]}' > kind.yaml\n\
         kind create cluster --name demo --config kind.yaml\nkind get nodes --name demo\n\
         docker pause demo-control-plane2\ndocker start demo-control-plane2 nothing 2>&1 || echo failed\n\
         docker unpause demo-control-plane2\ndocker stop -t 0 demo-control-plane3\n\
         docker exec demo-control-plane3 true 2>&1 || echo failed\ndocker container start demo-control-plane3",
    );
    let expected = [
        "demo-control-plane",
        "demo-control-plane2",
        "demo-control-plane3",
        "demo-control-plane2",
        "Error response from daemon: cannot start a paused container, try unpause instead",
        "Error response from daemon: No such container: nothing",
        "failed to start containers: demo-control-plane2, nothing",
        "failed",
        "demo-control-plane2",
        "demo-control-plane3",
        "Error response from daemon: container demo-control-plane3 is not running",
        "failed",
        "demo-control-plane3",
    ];
    assert_eq!(Vec::from_iter(out[2..].concat().lines()), expected);
}
