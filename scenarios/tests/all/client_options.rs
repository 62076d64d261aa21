//! An option of a client has its effect, or the run reports that it has none.

use crate::folder::{Folder, Outcome};

/// Runs commands as a lesson, one a line.
fn typed(name: &str, commands: &str) -> Outcome {
    let folder = Folder::new(name);
    let lines: Vec<&str> = commands.lines().map(str::trim).collect();
    folder.write("lab.md", &format!("```sh\n{}\n```\n", lines.join("\n")));
    folder.run("run lab.md --format transcript")
}

#[test]
fn a_malformed_precondition_keeps_the_object() {
    let script = r#"
        cluster(#{ nodes: 1 });
        kubectl("create configmap keep");
        controller("sweeper", #{ watch: "configmaps", reconcile: |key, cache, api| {
            if key.name != "keep" { return; }
            try { api.delete("cm", key, #{ uid: "other" }); } catch (e) { log(`uid ${e.code}`); }
            try { api.delete("cm", key, #{ resource_version: "old" }); } catch (e) { log(`version ${e.code}`); }
        } });
        run_for("2s");"#;
    Folder::new("options-precondition").script(script).ends(0).says("uid 409").says("version 409");
}

#[test]
fn an_eviction_with_a_malformed_precondition_keeps_the_pod() {
    let eviction = serde_json::json!({
        "apiVersion": "policy/v1",
        "kind": "Eviction",
        "metadata": {"name": "web"},
        "deleteOptions": {"preconditions": {"uid": "other"}},
    });
    let commands = format!(
        "kubectl run web --image=nginx
        echo '{eviction}' | kubectl create --raw /api/v1/namespaces/default/pods/web/eviction -f -"
    );
    typed("options-eviction", &commands).says("(Conflict)");
}

#[test]
fn a_controller_uses_kinds_that_it_does_not_cache() {
    let script = r#"
        cluster(#{ nodes: 1 });
        apply(`{ apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition,
            metadata: { name: jobs.example.com },
            spec: { group: example.com, scope: Namespaced, names: { kind: Job, plural: jobs },
            versions: [{ name: v1, served: true, storage: true, schema: { openAPIV3Schema: { type: object } } }] } }`);
        run_for("3s");
        controller("post", #{ watch: "namespaces", reconcile: |key, cache, api| {
            if key != "default" { return; }
            let job = #{ apiVersion: "example.com/v1", kind: "Job", metadata: #{ name: "one" } };
            api.create(job);
            api.event(api.get("jobs.example.com", job), "Made", "it exists");
            api.create(#{ kind: "RuntimeClass", metadata: #{ name: "fast" }, handler: "runc" });
            log(`${api.list("jobs").len()} built-in jobs`);
        } });
        run_for("2s");
        kubectl("get events --field-selector=reason=Made -o jsonpath=about={..involvedObject.apiVersion}");"#;
    Folder::new("options-kinds").script(script).ends(0).says("0 built-in jobs").says("about=example.com/v1");
}

#[test]
fn generated_data_is_unchanged_and_has_the_hash_of_the_real_kubectl() {
    let commands = r#"kubectl create configmap q --from-literal='a="x"' --append-hash
        kubectl create secret generic q --from-literal=a=x --append-hash
        printf 'a\x80' > raw
        kubectl create configmap raw --from-file=raw -o jsonpath='binary={.binaryData.raw}'
        for n in a b; do openssl req -x509 -newkey rsa:1024 -nodes -subj /CN=$n -keyout $n.key -out $n.crt; done
        kubectl create secret tls right --cert=a.crt --key=a.key
        kubectl create secret tls wrong --cert=a.crt --key=b.key"#;
    typed("options-data", commands)
        .says("configmap/q-k8bbk6cm2h created")
        .says("secret/q-kgtm5m6629 created")
        .says("binary=YYA=")
        .says("secret/right created")
        .says("private key does not match public key");
}

#[test]
fn apply_without_overwrite_keeps_what_others_have_changed() {
    let commands = "web() { kubectl create deployment web --image=nginx --replicas=$1 --dry-run=client -o yaml; }
        web 2 | kubectl apply -f -
        web 2 | kubectl apply --overwrite=false -f -
        kubectl scale deployment web --current-replicas=2 --replicas=3 --timeout=10s
        web 2 | kubectl apply --overwrite=false -f -
        kubectl get deployment web -o jsonpath='left={.spec.replicas}'";
    typed("options-overwrite", commands).says("web scaled").says("conflicts with changes").says("left=3");
}

#[test]
fn reconcile_narrows_a_rule_and_replaces_the_role_of_a_binding() {
    let commands = r#"to() { kubectl create "$@" -n default --dry-run=client -o yaml |
            kubectl auth reconcile --remove-extra-permissions -f -; }
        to role r --verb=get,list --resource=pods
        to role r --verb=get --resource=pods
        to rolebinding b --clusterrole=admin --user=ann
        to rolebinding b --role=r --user=ann
        echo may $(kubectl auth can-i get pods --as=ann) $(kubectl auth can-i list pods --as=ann)
        to clusterrole c --aggregation-rule=a=1
        to clusterrole c --aggregation-rule=a=2
        kubectl get clusterrole c -o jsonpath='selects={..matchLabels.a}'"#;
    typed("options-reconcile", commands).says("may yes no").says("selects=2");
}

#[test]
fn kubectl_reads_its_flags_and_the_resources_of_a_whole_pod() {
    let commands = r#"kubectl run p --image=nginx --overrides='{"spec":{"resources":{"requests":{"cpu":"123m"}}}}'
        kubectl describe nodes
        kubectl label pod p 'a=b c' --dry-run=client
        kubectl get endpoints --warnings-as-errors
        kubectl create quota none --hard=pods=0
        kubectl create deployment web --image=nginx
        kubectl scale deployment web --replicas=2 --timeout=2s"#;
    typed("options-flags", commands)
        .says("123m (")
        .says("invalid label value")
        .says("1 warning received")
        .says("timed out waiting for \"web\" to be synced");
}

#[test]
fn what_is_not_simulated_is_reported() {
    let commands = "kind create cluster --config kind.yaml
        kind create cluster --name other
        kubectl get pods --server-print=false
        kubectl exec -f pod.yaml -- ls
        kubeadm token create --dry-run --description=trial
        echo tokens=$(kubeadm token list | grep -c trial)";
    typed("options-reported", commands)
        .says("`kind create cluster --config` is not simulated")
        .says("cluster other is created beside another cluster")
        .says("`kubectl get --server-print` is not simulated")
        .says("kubectl exec -f is not simulated")
        .says("tokens=0");
}

#[test]
fn an_interrupted_lock_is_reported() {
    typed("options-lock", "timeout 1 etcdctl lock door").says("its key is assumed to stay");
}

#[test]
fn kustomize_refuses_what_it_would_build_wrongly() {
    let commands = r#"build() { echo "{resources: [p.yaml], $1}" > kustomization.yaml; kubectl kustomize; }
        echo '{apiVersion: v1, kind: Pod, metadata: {name: p, namespace: b}, spec: {volumes: [{configMap: {name: c}}]}}' > p.yaml
        build 'patches: [{target: {kind: Pod}, patch: "{kind: Pod, metadata: {name: q}}"}]'
        build 'images: [{name: a, tag: b}]'"#;
    typed("options-kustomize", commands).says("volumes without name is not simulated").says("unknown field \"tag\"");
}
