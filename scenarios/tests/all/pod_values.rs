//! All components agree on a pod's requests, limits, user and variables, and quotas count them.

use crate::folder::{Folder, Outcome};

const PRELUDE: &str = r#"
fn make(kind, name, spec) { apply(`{apiVersion: v1, kind: ${kind}, metadata: {name: ${name}}, spec: {${spec}}}`) }
fn idle(name, spec) { make("Pod", name, `containers: [{name: app, image: "busybox:1.36", command: [sleep, 1d]}], ${spec}`) }
fn status_of(what) { parse_json(kubectl(`get ${what} -o json`).stdout).status }
fn used(name) { run_for("2s"); status_of("quota team").used[name] }
fn team(spec) { let result = make("ResourceQuota", "team", spec); run_for("1s"); result }
fn reader(name, writer, key) {
    make("Pod", name, `volumes: [{name: env, emptyDir: {}}],
        initContainers: [{name: write, volumeMounts: [{name: env, mountPath: /out}], ${writer}}],
        containers: [{name: app, image: "busybox:1.36", command: [sleep, 1d],
            env: [{name: A, valueFrom: {fileKeyRef: {volumeName: env, path: app.env, ${key}}}}]}]`);
    run_for("30s");
}
cluster(#{ nodes: 1, metrics_server: true });
"#;

#[track_caller]
fn play(name: &str, script: &str) -> Outcome {
    Folder::new(&format!("pod-values-{name}")).script(&format!("{PRELUDE}{script}")).ends(0)
}

#[test]
fn the_resources_of_a_pod_count_everywhere() {
    let script = r#"
        team("hard: {requests.cpu: 2, limits.memory: 1Gi}");
        make("LimitRange", "range", "limits: [{type: Pod, max: {memory: 100Mi}}]");
        make("Pod", "web", `resources: {requests: {cpu: 300m}, limits: {memory: 96Mi}}, containers: [{name: app,
            image: nginx, env: [{name: MB, valueFrom: {resourceFieldRef: {resource: limits.memory, divisor: 1Mi}}}]}]`);
        wait("pod/web", "Ready");
        expect(used("requests.cpu") == "300m" && used("limits.memory") == "96Mi", "quota");
        expect(kubectl("exec web -- printenv MB").stdout == "96\n", "downward API");
        expect(kubectl("describe node worker-1").stdout.contains("300m ("), "describe");
        expect(status_of("pod web").allocatedResources.cpu == "300m", "status");
        expect(idle("big", "resources: {limits: {memory: 1Gi}}").stderr.contains("but limit is 1Gi"), "LimitRange");

        apply(`{apiVersion: v1, kind: Pod, metadata: {name: hog, annotations: {wavetank.dev/memory: 200Mi}},
            spec: {restartPolicy: Never, resources: {limits: {memory: 96Mi}}, containers: [{name: app, image: nginx}]}}`);
        run_for("20s");
        expect(status_of("pod hog").containerStatuses[0].state.terminated.reason == "OOMKilled", "kernel");
    "#;
    play("resources", script);
}

#[test]
fn an_autoscaler_measures_against_the_request_of_the_pod() {
    let script = r#"
        kubectl("create deployment web --image=nginx:1.27");
        kubectl(`patch deployment web -p '{"spec":{"template":{"spec":{"resources":{"requests":{"cpu":"100m"}}}}}}'`);
        kubectl("autoscale deployment web --cpu=50% --max=9");
        demand("deployment/web", "190m");
        run_for("10m");
        expect(pods().len() == 4, "50m for each");
    "#;
    play("autoscaler", script);
}

#[test]
fn the_status_has_the_user_of_the_pod_with_the_groups_of_the_image() {
    let script = r#"
        idle("guest", "securityContext: {runAsUser: 65534, fsGroup: 70}");
        idle("root", "");
        wait("pods", "Ready");
        let guest = status_of("pod guest").containerStatuses[0].user.linux;
        expect(guest == #{ uid: 65534, gid: 65534, supplementalGroups: [65534, 70] }, "nobody");
        expect(status_of("pod root").containerStatuses[0].user.linux.supplementalGroups == [0, 10], "wheel");
    "#;
    play("user", script);
}

#[test]
fn variables_come_from_files() {
    let script = r#"
        let writer = `image: "busybox:1.36", command: [sh, -c, "echo \"KEY='north'\" > /out/app.env"]`;
        reader("found", writer, "key: KEY");
        reader("optional", writer, "key: OTHER, optional: true");
        reader("missing", writer, "key: OTHER");
        reader("unknown", "image: example.com/fetch:1", "key: TOKEN");
        expect(kubectl("exec found -- printenv A").stdout == "north\n", "set");
        expect(status_of("pod optional").phase == "Running" && status_of("pod unknown").phase == "Running", "unset");
        expect(status_of("pod missing").containerStatuses[0].state.waiting.message.contains("not found"), "waits");
    "#;
    play("files", script).says("the program that writes the key TOKEN");
}

#[test]
fn a_pod_is_charged_when_it_enters_the_scopes() {
    let script = r#"
        let wrong = team("scopeSelector: {matchExpressions: [{scopeName: PriorityClass, operator: In}]}");
        expect(wrong.stderr.contains("at least one value"), "selectors are validated");
        team("hard: {pods: 1}, scopes: [Terminating, CrossNamespacePodAffinity]");
        let far = `affinity: {podAffinity: {preferredDuringSchedulingIgnoredDuringExecution:
            [{weight: 1, podAffinityTerm: {topologyKey: zone, namespaceSelector: {}}}]}}`;
        idle("near", "activeDeadlineSeconds: 900");
        idle("first", far);
        idle("second", far);
        expect(used("pods") == "0", "none is in both");
        let deadline = `-p '{"spec":{"activeDeadlineSeconds":900}}'`;
        expect(kubectl(`patch pod first ${deadline}`).code == 0, "one fits");
        expect(kubectl(`patch pod second ${deadline}`).stderr.contains("exceeded quota"), "two do not");
    "#;
    play("scopes", script);
}

#[test]
fn claims_count_by_their_attributes_class() {
    let script = r#"
        team(`hard: {requests.storage: 9Gi},
            scopeSelector: {matchExpressions: [{scopeName: VolumeAttributesClass, operator: In, values: [gold]}]}`);
        for name in ["gold", "silver"] {
            make("PersistentVolumeClaim", name, `volumeAttributesClassName: ${name}, accessModes: [ReadWriteOnce],
                resources: {requests: {storage: 2Gi}}`);
        }
        expect(used("requests.storage") == "2Gi", "only gold");
    "#;
    play("claims", script);
}

#[test]
fn devices_and_custom_resources_are_counted_and_released() {
    let script = r#"
        let devices = "gpu.deviceclass.resource.k8s.io/devices";
        let carts = "count/carts.shop.io";
        apply(`{apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition, metadata: {name: carts.shop.io},
            spec: {group: shop.io, scope: Namespaced, names: {plural: carts, kind: Cart},
                versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object}}}]}}`);
        team(`hard: {${devices}: 4, ${carts}: 2}`);
        for name in ["a", "b", "c"] { apply(`{apiVersion: shop.io/v1, kind: Cart, metadata: {name: ${name}}}`); }
        apply(`{apiVersion: resource.k8s.io/v1, kind: ResourceClaim, metadata: {name: a},
            spec: {devices: {requests: [{name: a, exactly: {deviceClassName: gpu, count: 3}}]}}}`);
        expect(used(devices) == "3", "charged");
        kubectl("delete resourceclaim a");
        expect(used(devices) == "0" && used(carts) == "2", "charges stand until discovery");
        kubectl("delete cart a");
        run_for("1m");
        expect(used(carts) == "1", "counted after discovery");
        kubectl("delete cart b");
        expect(used(carts) == "0", "released at once");
    "#;
    play("counts", script);
}

#[test]
fn pod_security_has_the_rules_of_its_version() {
    let script = r#"
        let label = "label --overwrite namespace default pod-security.kubernetes.io/enforce";
        kubectl(`${label}=baseline`);
        let spec = `securityContext: {sysctls: [{name: net.ipv4.tcp_keepalive_time, value: "60"}]}`;
        kubectl(`${label}-version=v1.28`);
        expect(idle("early", spec).stderr.contains("forbidden sysctls"), "not yet safe");
        kubectl(`${label}-version=v1.29`);
        expect(idle("late", spec).code == 0, "safe");
    "#;
    play("security", script);
}

#[test]
fn an_external_metric_needs_a_target() {
    let script = r#"
        let result = apply(`{apiVersion: autoscaling/v2, kind: HorizontalPodAutoscaler, metadata: {name: web},
            spec: {maxReplicas: 2, scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: web},
                metrics: [{type: External, external: {metric: {name: queue}, target: {type: Value}}}]}}`);
        expect(result.stderr.contains("must set either a target value"), "refused");
    "#;
    play("metric", script);
}
