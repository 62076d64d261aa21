//! Types, versions, roles and admission of the API server, as kubectl shows them.

use crate::closures::tests::well;

#[test]
fn every_type_of_the_api_can_be_listed() {
    well(
        r#"cluster(#{ nodes: 1 });
        let types = kubectl("api-resources --verbs=list -o name").stdout.split("\n").filter(|name| name != "");
        expect(types.len() == 60, `there are ${types.len()} types`);
        for name in types { expect(kubectl(`get ${name} -A`).code == 0, name); }"#,
    );
}

#[test]
fn an_autoscaler_can_be_written_and_read_in_both_versions() {
    well(
        r#"cluster(#{ nodes: 1 });
        apply(`
            apiVersion: autoscaling/v1
            kind: HorizontalPodAutoscaler
            metadata: { name: web }
            spec:
              scaleTargetRef: { apiVersion: apps/v1, kind: Deployment, name: web }
              maxReplicas: 3
              targetCPUUtilizationPercentage: 60
        `);
        expect(get("hpa", "web").spec.metrics[0].resource.target.averageUtilization == 60, "a metric of v2");
        let first = kubectl("get horizontalpodautoscalers.v1.autoscaling web " +
            "-o jsonpath='{.spec.targetCPUUtilizationPercentage}'");
        expect(first.stdout == "60", "the field of v1");"#,
    );
}

#[test]
fn users_may_do_what_their_roles_grant_and_missing_roles_are_named() {
    well(
        r#"cluster(#{ nodes: 1 });
        kubectl("create clusterrole watchers --aggregation-rule=example.com/watch=true");
        kubectl("create clusterrole part --verb=list --resource=services");
        kubectl("label clusterrole part example.com/watch=true");
        for pair in [["watchers", "ada"], ["view", "bob"], ["missing", "cy"]] {
            kubectl(`create rolebinding ${pair[1]} --clusterrole=${pair[0]} --user=${pair[1]}`);
        }
        run_for("1s");
        let may = |what, user| kubectl(`auth can-i ${what} --as=${user}`).stdout == "yes\n";
        expect(may.call("list services", "ada") && !may.call("list pods", "ada"), "the rules of the aggregated role");
        expect(may.call("list pods", "bob") && !may.call("delete pods", "bob"), "the rules of the built-in role");
        let missing = ": RBAC: clusterrole.rbac.authorization.k8s.io \"missing\" not found\n";
        expect(kubectl("get pods --as=cy").stderr.ends_with(missing), "the missing role is named");"#,
    );
}

#[test]
fn pod_security_can_warn_only() {
    well(
        r#"cluster(#{ nodes: 1 });
        kubectl("label namespace default pod-security.kubernetes.io/warn=restricted");
        let run = kubectl("run web --image=nginx:1.25");
        expect(run.code == 0, "the pod is created");
        expect(run.stderr.starts_with("Warning: would violate PodSecurity \"restricted:latest\": "), run.stderr);"#,
    );
}

#[test]
fn an_approved_request_gets_its_certificate() {
    well(
        r#"cluster(#{ nodes: 1 });
        apply(`
            apiVersion: certificates.k8s.io/v1
            kind: CertificateSigningRequest
            metadata: { name: ada }
            spec:
              signerName: kubernetes.io/kube-apiserver-client
              usages: [client auth]
              request: LS0tLS1CRUdJTiBDRVJUSUZJQ0FURSBSRVFVRVNULS0tLS0KTUlISU1IQUNBUUF3RGpFTU1Bb0dBMVVFQXd3RFlXUmhNRmt3RXdZSEtvWkl6ajBDQVFZSUtvWkl6ajBEQVFjRApRZ0FFSXdBSE1RTGN6YW5UUXhWWTlja1FOY3dWQkd5SGdwcXNQWnFhcVdpdWtGdXJRTEk2aVF5cVJnL0k5ejdkCmlmYW1EaWRYNHFJWnR1NWVXeGN4K3pHSjJhQUFNQW9HQ0NxR1NNNDlCQU1DQTBnQU1FVUNJRFMvQ0NYbmV0ZmIKYUg0b3VyWUVJT0V0TzdiWVptK05GRWErTXV6MjNodG9BaUVBbTg3MmhMaWFUcEZxMm8rYlJsb28wdXpVREtXKwovY3VkVEQ5b2JEOTkrSVE9Ci0tLS0tRU5EIENFUlRJRklDQVRFIFJFUVVFU1QtLS0tLQo=
        `);
        expect(kubectl("get csr ada --no-headers").stdout.ends_with("Pending\n"), "it waits for an approval");
        kubectl("certificate approve ada");
        run_for("1s");
        expect(kubectl("get csr ada --no-headers").stdout.ends_with("Approved,Issued\n"), "it is signed");"#,
    );
}

#[test]
fn a_class_of_volume_attributes_goes_with_its_last_claim() {
    well(
        r#"cluster(#{ nodes: 1 });
        apply(`
            apiVersion: storage.k8s.io/v1
            kind: VolumeAttributesClass
            metadata: { name: gold }
            driverName: disks.example.test
            parameters: { speed: high }
            ---
            apiVersion: v1
            kind: PersistentVolumeClaim
            metadata: { name: data }
            spec:
              accessModes: [ReadWriteOnce]
              resources: { requests: { storage: 1Gi } }
              volumeAttributesClassName: gold
        `);
        kubectl("delete volumeattributesclass gold --wait=false");
        run_for("5s");
        expect(kubectl("get volumeattributesclass -o name").stdout != "", "the claim keeps it");
        kubectl("delete pvc data");
        run_for("1s");
        expect(kubectl("get volumeattributesclass -o name").stdout == "", "it is gone");"#,
    );
}

#[test]
fn a_pod_may_have_pod_level_requests_for_only_some_resources() {
    super::transcript(
        r#"cluster(#{ nodes: 1 });
        let pod = |name, resources| apply(`{"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "${name}"}, "spec": {
            "resources": {"requests": {"cpu": "1"}},
            "containers": [{"name": "main", "image": "nginx:1.25", "resources": ${resources}}]}}`);
        pod.call("plain", `{"requests": {"memory": "64Mi"}}`);
        expect(!("memory" in get("pod/plain").spec.resources.requests), "memory stays the container's");
        pod.call("huge", `{"limits": {"memory": "64Mi", "hugepages-2Mi": "4Mi"}}`);
        let whole = get("pod/huge").spec.resources;
        expect(whole.limits["hugepages-2Mi"] == "4Mi" && whole.requests["hugepages-2Mi"] == "4Mi", `${whole}`);"#,
    );
}
