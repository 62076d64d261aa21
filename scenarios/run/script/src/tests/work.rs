//! Work in pods: CPU, memory, probes behind requests, calls between Services, local storage.

use figures::chart_request::FigureRequest;
use wavetank_reports::pictures::Kind;
use wavetank_reports::{Theme, series};

use super::{error_of, plain, transcript};

/// Functions for the scripts below.
const HELPERS: &str = r#"
fn serve(name, replicas, container, annotations) {
    let template = #{
        metadata: #{ labels: #{ app: name }, annotations: annotations },
        spec: #{ containers: [#{ name: "c", image: "nginx:1.25" } + container] },
    };
    let spec = #{ replicas: replicas, selector: #{ matchLabels: #{ app: name } }, template: template };
    apply(#{ apiVersion: "apps/v1", kind: "Deployment", metadata: #{ name: name }, spec: spec }.to_json());
    kubectl(`expose deployment ${name} --port=80`);
    wait(`deployment/${name}`, "Available");
    run_for("2s");
}
fn serve(name, container) { serve(name, 1, container, #{}) }
fn start(name, container, spec) {
    let spec = #{ containers: [#{ name: "c", image: "busybox:1.36" } + container] } + spec;
    apply(#{ apiVersion: "v1", kind: "Pod", metadata: #{ name: name }, spec: spec }.to_json());
}
fn top(what) { parse_int(shell(`kubectl top ${what} --no-headers | awk '{s += $2} END {printf "%d", s}'`).stdout) }
fn of(name) { pods().filter(|pod| pod.name.starts_with(name))[0] }
"#;

/// Runs a script on one node of four cores; its expectations must hold.
fn check(options: &str, text: &str) -> String {
    transcript(&format!("{HELPERS}cluster(#{{ nodes: 1, metrics_server: true, {options} }});\n{text}"))
}

#[test]
fn a_limit_slows_requests_while_the_mean_use_is_below_it() {
    check(
        "",
        r#"serve("limited", #{ resources: #{ limits: #{ cpu: "400m" } } });
        serve("free", #{});
        let how = #{ rps: 1, arrivals: "even", service_time: "200ms", cpu: "200ms" };
        let flows = [traffic("service/limited", how), traffic("service/free", how)];
        run_for("1m");
        let took = flows.map(|flow| traffic_report(flow).p50);
        expect(took[0] > 0.36 && took[0] < 0.53 && took[1] < 0.21, `took ${took}`);
        expect(top("pod -l app=limited") in 180..=220, "half of its limit");"#,
    );
}

#[test]
fn a_demand_above_the_limit_slows_requests_and_includes_their_cpu() {
    check(
        "",
        r#"serve("web", #{ resources: #{ limits: #{ cpu: "200m" } } });
        demand("deployment/web", "150m");
        let within = traffic("service/web", #{ rps: 100 });
        run_for("1m");
        within.end();
        expect(within.lost == 0 && traffic_report(within).p50 < 0.034 && top("pods") == 150, "as without a limit");
        demand("deployment/web", "800m");
        let above = traffic("service/web", #{ rps: 10 });
        run_for("10s");
        expect(traffic_report(above).p50 > 0.1, "four times as long");"#,
    );
}

#[test]
fn an_assumed_cost_reaches_no_limit_and_says_so() {
    let text = check(
        "",
        r#"serve("small", #{ resources: #{ limits: #{ cpu: "100m" } } });
        serve("waits", #{ resources: #{ limits: #{ cpu: "500m" } } });
        serve("queues", #{ resources: #{ limits: #{ memory: "16Mi" } } });
        demand("deployment/waits", "600m");
        let small = traffic("service/small", #{ rps: 50 });
        let waits = traffic("service/waits", #{ rps: 5, arrivals: "even", service_time: "900ms" });
        traffic("service/queues", #{ rps: 60, concurrency: 1, queue: 1000, timeout: "1m" });
        run_for("20s");
        expect(small.lost == 0 && traffic_report(small).p99 < 0.034, "as without a limit");
        expect(waits.lost == 0 && traffic_report(waits).p90 > 0.91, "only its part of the demand is slower");
        expect(of("queues").restarts == 0, "the queue holds no memory");"#,
    );
    for part in ["too little to reach the limit of 100m", "their part of the `demand`", "to use no memory"] {
        assert!(text.contains(part), "{part}: {text}");
    }
}

#[test]
fn a_busy_program_slows_assumed_requests_and_the_run_says_what_it_does_not_slow() {
    let text = transcript(&format!(
        r#"{HELPERS}cluster(#{{ nodes: 1 }});
        serve("web", #{{}});
        let hog = #{{ image: "polinux/stress", command: ["stress", "--cpu", "8"], resources: #{{ requests: #{{ cpu: "2" }} }} }};
        start("hog", hog, #{{ restartPolicy: "Never" }});
        let users = traffic("service/web");
        run_for("1m");
        expect(traffic_report(users).p50 > 0.08 && get("pod", "hog").ready, "starved");"#
    ));
    assert!(text.contains("node/worker-1 is short of CPU") && !text.contains("is not simulated"), "{text}");
}

#[test]
fn requests_go_to_the_container_with_their_port() {
    check(
        "",
        r#"let small = #{ limits: #{ cpu: "10m" } };
        let exporter = #{ name: "exporter", image: "busybox:1.36", command: ["sleep", "999"], ports: [#{ containerPort: 9113 }], resources: small };
        let app = #{ name: "app", image: "nginx:1.25" };
        let flows = [];
        for name in ["declared", "not"] {
            let ports = if name == "not" { [] } else { [#{ containerPort: 80 }] };
            start(name, #{}, #{ containers: [exporter, app + #{ ports: ports }] });
            kubectl(`label pod ${name} app=${name}`);
            kubectl(`expose pod ${name} --port=80`);
            wait(`pod/${name}`, "Ready");
            run_for("2s");
            flows.push(traffic(`service/${name}`, #{ rps: 20, cpu: "2ms" }));
        }
        run_for("1m");
        expect(flows.all(|flow| flow.lost == 0 && flow.served > 100), "the limit of the exporter does not count");
        let used = shell("kubectl top pod not --containers --no-headers | awk '$3 != \"0m\" {print $2}'").stdout;
        expect(used == "app\n", "nor does it get the use");"#,
    );
}

#[test]
fn a_demand_and_an_annotation_describe_the_same_memory() {
    let text = check(
        "",
        r#"serve("web", 1, #{ resources: #{ limits: #{ memory: "256Mi" } } }, #{ "wavetank.dev/memory": "150Mi" });
        serve("idle", 1, #{}, #{ "wavetank.dev/memory": "10Mi" });
        demand("deployment/web", #{ memory: "200Mi" });
        run_for("90s");
        expect(of("web").restarts == 0 && kubectl("top pods").stdout.contains("200Mi"), "the larger counts");"#,
    );
    assert!(!text.contains("assumed"), "{text}");
}

#[test]
fn requests_are_weights_on_a_node_that_is_short_of_cpu() {
    check(
        "",
        r#"serve("asks", #{ resources: #{ requests: #{ cpu: "1" } } });
        serve("begs", #{});
        let stress = #{ image: "polinux/stress", command: ["stress", "--cpu", "8"] };
        start("hog", stress + #{ resources: #{ requests: #{ cpu: "2" } } }, #{});
        wait("pod/hog", "Ready");
        let how = #{ rps: 20, service_time: "20ms", cpu: "20ms" };
        let flows = [traffic("service/asks", how), traffic("service/begs", how)];
        run_for("1m");
        expect(flows[0].lost == 0 && flows[1].lost > 1000, "only the pod without a request starves");
        expect(top("nodes") in 3990..=4000 && top("pod hog") in 3400..=3650, "the hog gets the rest");
        kubectl("delete pod hog --grace-period=1");
        run_for("5s");
        let lost = flows[1].lost;
        run_for("10s");
        expect(flows[1].lost == lost, "it recovers");"#,
    );
}

#[test]
fn programs_use_cpu_up_to_their_limits() {
    let text = check(
        "",
        r#"start("task", #{ image: "vish/stress", args: ["-cpus", "2"], resources: #{ limits: #{ cpu: "1" } } }, #{});
        start("loop", #{ command: ["sh", "-c", "while true; do x=1; done"], resources: #{ limits: #{ cpu: "300m" } } }, #{});
        start("short", #{ image: "polinux/stress", command: ["stress", "-c", "1", "-t", "100"] }, #{ restartPolicy: "Never" });
        run_for("90s");
        expect([top("pod task"), top("pod loop"), top("pod short")] == [1000, 300, 1000], "their use");
        run_for("30s");
        expect(get("pod", "short").status.phase == "Succeeded", "it ends after its timeout");"#,
    );
    assert!(!text.contains("is not simulated"), "{text}");
}

#[test]
fn traffic_alone_moves_an_autoscaler() {
    let text = check(
        "",
        r#"serve("web", #{ resources: #{ requests: #{ cpu: "200m" } } });
        kubectl("autoscale deployment web --max=8 --cpu=50%");
        traffic("service/web", #{ rps: 75, cpu: "5ms" });
        run_for("2m");
        expect(pods().len() == 4, "375m need four pods");"#,
    );
    assert!(!text.contains("assumed"), "{text}");
}

#[test]
fn autoscalers_stand_still_while_the_metrics_server_has_no_pod() {
    check(
        r#"like: "kind""#,
        r#"serve("web", #{ resources: #{ requests: #{ cpu: "200m" } } });
        kubectl("autoscale deployment web --max=4 --cpu=50%");
        kubectl("scale -n kube-system deployment metrics-server --replicas=0");
        traffic("service/web", #{ rps: 10, cpu: "25ms" });
        run_for("90s");
        expect(pods().len() == 1, "no figures");
        kubectl("scale -n kube-system deployment metrics-server --replicas=1");
        expect_within("90s", || pods().len() > 1, "it scales");"#,
    );
}

#[test]
fn a_queue_and_a_demand_hold_memory() {
    check(
        "",
        r#"for name in ["queues", "calm", "demanded"] { serve(name, #{ resources: #{ limits: #{ memory: "64Mi" } } }); }
        let how = #{ rps: 100, memory: "1Mi", timeout: "10s" };
        traffic("service/queues", how + #{ concurrency: 1 });
        traffic("service/calm", how);
        demand("deployment/demanded", #{ memory: "100Mi" });
        run_for("40s");
        expect(of("queues").restarts > 0 && of("demanded").restarts > 0 && of("calm").restarts == 0, "killed");
        expect(kubectl("describe pods -l app=queues").stdout.contains("OOMKilled"), "for their memory");"#,
    );
}

#[test]
fn probes_wait_behind_requests_unless_they_are_answered_apart() {
    check(
        r#"images: #{ own: #{ ports: [80], probes: "apart" } }"#,
        r#"let get = #{ httpGet: #{ port: 80 }, periodSeconds: 2 };
        serve("queued", #{ readinessProbe: get });
        serve("killed", #{ livenessProbe: get });
        serve("patient", #{ readinessProbe: get + #{ timeoutSeconds: 5 } });
        serve("tcp", #{ readinessProbe: #{ tcpSocket: #{ port: 80 }, periodSeconds: 2 } });
        serve("annotated", 1, #{ readinessProbe: get }, #{ "wavetank.dev/probes": "apart" });
        serve("image", #{ image: "own", readinessProbe: get });
        serve("port", 1, #{ readinessProbe: #{ httpGet: #{ port: 81 }, periodSeconds: 2 } }, #{ "wavetank.dev/health": "ok" });
        let others = ["patient", "tcp", "annotated", "image", "port"];
        let how = #{ rps: 20, service_time: "100ms", concurrency: 1, timeout: "3s" };
        let flows = (others + ["queued", "killed"]).map(|name| traffic(`service/${name}`, how));
        expect_within("20s", || !of("queued").ready, "it leaves the Service");
        expect_within("20s", || of("queued").ready, "and returns when its queue is empty");
        run_for("20s");
        expect(of("killed").restarts > 0, "a liveness probe kills");
        let failed = kubectl("get events --field-selector reason=Unhealthy").stdout;
        expect(failed.contains("Client.Timeout") && others.all(|name| !failed.contains(`pod/${name}`)), "no others");"#,
    );
}

#[test]
fn calls_add_their_time_and_pass_their_failures_on() {
    check(
        "",
        r#"for name in ["web", "cache", "db"] { serve(name, #{}); }
        let cache = calls("service/web", "service/cache", #{ service_time: "8ms", optional: true });
        let db = calls("service/web", "service/db", #{ service_time: "58ms", fraction: 0.25, retries: 2 });
        let users = traffic("service/web", #{ rps: 40 });
        run_for("20s");
        let seen = traffic_report(users);
        expect(users.lost == 0 && db.sent in 160..240 && cache.sent > 750, "all are made");
        expect(seen.p50 > 0.040 && seen.p50 < 0.045 && seen.p90 > 0.098 && seen.p90 < 0.107, "one after the other");
        kubectl("scale deployment cache --replicas=0");
        run_for("5s");
        expect(cache.lost > 100 && users.lost == 0, "an optional call may fail");
        kubectl("scale deployment db --replicas=0");
        run_for("5s");
        for flow in [users, cache, db] { flow.end(); run_for("2s"); }
        expect(db.lost > 20 && traffic_report(users).by_cause.refused == db.lost && db.retried >= 2 * db.lost, "not so");
        expect(users.in_flight + cache.in_flight + db.in_flight == 0, "each has a result");"#,
    );
}

#[test]
fn calls_are_checked() {
    let start = format!("{HELPERS}cluster(#{{ nodes: 1 }}); serve(\"a\", #{{}}); serve(\"b\", #{{}});");
    for (text, part) in [
        (r#"calls("service/a", "service/b"); calls("service/b", "service/a");"#, "would lead back"),
        (r#"calls("service/c", "service/b");"#, "no service `c`"),
        (r#"calls("service/a", "service/b", #{ rps: 5 });"#, "`rps`"),
        (r#"calls("service/a", "service/b", #{ fraction: 20 });"#, "from 0.0 to 1.0"),
        (r#"traffic("service/a", #{ cpu: "100m" });"#, "CPU time of one request"),
    ] {
        let error = error_of(&format!("{start}{text}"));
        assert!(error.contains(part), "{error}");
    }
}

#[test]
fn local_storage_has_limits() {
    check(
        "",
        r#"let write = |path| #{ command: ["sh", "-c", `sleep 15; dd if=/dev/zero of=${path} bs=1M count=5; sleep 3600`] };
        let limit = |size| #{ resources: #{ limits: #{ "ephemeral-storage": size } } };
        let data = write.call("/data/f") + #{ volumeMounts: [#{ name: "data", mountPath: "/data" }] };
        let volume = |dir| #{ volumes: [#{ name: "data", emptyDir: dir }] };
        start("volume", data, volume.call(#{ sizeLimit: "4Mi" }));
        start("pod", data + limit.call("2Mi"), volume.call(#{}));
        let other = #{ name: "other", image: "nginx:1.25" } + limit.call("1Gi");
        start("container", #{}, #{ containers: [#{ name: "c", image: "busybox:1.36" } + write.call("/f") + limit.call("2Mi"), other] });
        start("fits", data + limit.call("6Mi"), volume.call(#{ sizeLimit: "5Mi" }));
        start("memory", data + limit.call("2Mi"), volume.call(#{ medium: "Memory" }));
        let sparse = "truncate -s 2G /f; dd if=/dev/zero of=/g bs=1M seek=900 count=1; du -k /f /g; sleep 3600";
        start("sparse", #{ command: ["sh", "-c", sparse] } + limit.call("2Mi"), #{});
        let lines = "head -c 1000 /dev/zero | tr '\\0' x > /l; echo >> /l; for i in 1 2 3 4 5 6 7 8 9 10; do cat /l /l > /m; mv /m /l; done";
        let logs = `${lines}; for i in $(seq 16); do cat /l; done; sleep 3600`;
        start("logs", #{ command: ["sh", "-c", logs] } + limit.call("14Mi"), #{});
        let message = |name| get("pod", name).status.message;
        run_for("45s");
        expect(message.call("container") == `Container c exceeded its local ephemeral storage limit "2Mi". `, "at once");
        expect(get("pod", "logs").status.reason == "Evicted", "a rotated log counts");
        expect(get("pod", "volume").ready, "volumes are measured every minute or two");
        run_for("2m");
        expect(message.call("volume") == `Usage of EmptyDir volume "data" exceeds the limit "4Mi". `, "a volume");
        expect(message.call("pod").ends_with("exceeds the total limit of containers 2Mi. "), "a pod");
        expect(get("pod", "fits").ready && get("pod", "memory").ready, "the others run on");
        expect(get("pod", "sparse").ready && kubectl("logs sparse").stdout.contains("0\t/f\n1024\t/g"), "holes take no space");
        expect(!kubectl("get pod pod -o yaml").stdout.contains("DisruptionTarget"), "it is no disruption");"#,
    );
}

#[test]
fn stress_takes_memory_and_ends_however_it_is_started() {
    check(
        "",
        r#"let stress = |command| #{ image: "polinux/stress", command: command, resources: #{ limits: #{ memory: "80Mi" } } };
        let once = #{ restartPolicy: "Never" };
        start("late", stress.call(["sh", "-c", "sleep 20; stress --vm 1 --vm-bytes 300M"]), once);
        start("ends", stress.call(["sh", "-c", "for i in 1 2; do stress -m 1 --vm-bytes 50M -t 5; done; echo done"]), once);
        start("other", stress.call(["sh", "-c", "exec stress --vm 1"]) + #{ image: "example.com/tools" }, once);
        start("seen", stress.call(["stress", "--vm", "1", "--vm-bytes", "50M"]), once);
        let reason = |name| kubectl(`get pod ${name} -o jsonpath={..terminated.reason}`).stdout;
        run_for("15s");
        expect(get("pod", "late").ready && reason.call("other") == "OOMKilled", "from its start on");
        expect(shell("kubectl exec seen -- stress --vm 1 --vm-bytes 20M --timeout 3").code == 0, "each counts once");
        expect(shell("kubectl exec seen -- stress --vm 1 --vm-bytes 40M --timeout 3").code == 137, "and they add up");
        run_for("15s");
        expect(["late", "seen", "ends"].map(|name| reason.call(name)) == ["OOMKilled", "OOMKilled", "Completed"], "ends");"#,
    );
}

#[test]
fn programs_fill_the_disk_of_their_node() {
    transcript(&format!(
        "{HELPERS}{}",
        r#"let disk = #{ disk: "10Gi" };
        cluster(#{ nodes: [disk, #{ "ephemeral-storage": "10Gi" }, disk, disk, #{}] });
        let dd = |path| #{ command: ["sh", "-c", `dd if=/dev/zero of=${path} bs=1G count=20; sleep 3600`] };
        let data = dd.call("/data/f") + #{ volumeMounts: [#{ name: "data", mountPath: "/data" }] };
        start("root", dd.call("/f"), #{ nodeName: "worker-1" });
        start("volume", data, #{ nodeName: "worker-2", volumes: [#{ name: "data", emptyDir: #{} }] });
        start("host", data, #{ nodeName: "worker-3", volumes: [#{ name: "data", hostPath: #{ path: "/var/x" } }] });
        start("hdd", #{ image: "polinux/stress", command: ["stress", "--hdd", "9"] }, #{ nodeName: "worker-4" });
        start("fits", dd.call("/f"), #{ nodeName: "worker-5" });
        let pressure = || kubectl(`get nodes -o 'jsonpath={..conditions[?(@.type=="DiskPressure")].status}'`).stdout;
        run_for("1m");
        expect(pressure.call() == "True True True True False", "four are full");
        expect(["root", "volume", "host", "hdd"].all(|name| get("pod", name).status.reason == "Evicted"), "evicted");
        expect(kubectl("logs fits").stdout.contains("20+0 records out"), "20 GiB take 43 s");
        run_for("6m");
        expect(pressure.call() == "False False True False False", "files of the node stay");"#
    ));
}

#[test]
fn a_pod_has_64_mib_of_shared_memory() {
    check(
        "",
        r#"let idle = #{ image: "busybox:1.36", command: ["sleep", "3600"] };
        start("two", #{}, #{ containers: [idle + #{ name: "a" }, idle + #{ name: "b" }] });
        let mount = #{ volumeMounts: [#{ name: "shm", mountPath: "/dev/shm" }] };
        start("large", idle + mount, #{ volumes: [#{ name: "shm", emptyDir: #{ medium: "Memory" } }] });
        run_for("10s");
        let fill = |place| shell(`kubectl exec ${place} -- dd if=/dev/zero of=/dev/shm/f bs=1M count=100`);
        expect(fill.call("two -c a").stderr.contains("No space left on device"), "it is full");
        expect(kubectl("exec two -c b -- df -h /dev/shm").stdout.contains("64.0M         0 100%"), "for both");
        expect(fill.call("large").code == 0, "a volume replaces it");"#,
    );
}

#[test]
fn stored_series_are_those_of_the_run() {
    let run = plain(&format!(
        "{HELPERS}{}",
        r#"cluster(#{ nodes: [#{ memory: "1Gi" }], metrics_server: true, api_server: #{ cpu: 1, memory: "512Mi" } });
        serve("web", 1, #{ resources: #{ requests: #{ cpu: "1" } } }, #{ "wavetank.dev/memory": "1Mi, 20s: 800Mi" });
        kubectl("autoscale deployment web --max=2");
        demand("deployment/web", #{ cpu: "100m" });
        traffic("service/web", #{ rps: 5 });
        run_for("1m");
        api_server(#{ memory: "600Mi" });
        run_for("1m");"#
    ));
    let chart = figures::series::chart(&run.session.unwrap(), "").unwrap();
    let read = series::read_csv(&series::csv(&chart));
    let shown = |panel: &series::Panel| {
        let lines = panel.lines.iter().map(|line| (line.label(), line.light, Vec::from_iter(line.values())));
        let lines = Vec::from_iter(lines.filter(|(.., values)| !values.is_empty()));
        (panel.title.clone(), panel.unit, panel.limits.clone(), lines)
    };
    assert_eq!(Vec::from_iter(read.iter().map(shown)), Vec::from_iter(chart.panels.iter().map(shown)));
    let find = |name: &str| read.iter().find(|panel| panel.name == name).unwrap_or_else(|| panic!("no {name}"));
    assert_eq!(find("apiserver_memory").lines.len(), 2, "its limit changes");
    for name in ["apiserver_cpu", "apiserver_waiting", "cpu_demand", "pod_memory", "node_memory", "hpa_replicas"] {
        assert!(find(name).lines[0].points.iter().all(|point| point.value.is_some()), "{name} has gaps");
    }
}

#[test]
fn a_cascade_tells_load_from_the_steps_of_the_kubelet() {
    let run = plain(&format!(
        "{HELPERS}{}",
        r#"cluster(#{ nodes: 1 });
        serve("web", #{ readinessProbe: #{ httpGet: #{ port: 80 }, periodSeconds: 2 } });
        mark("load");
        traffic("service/web", #{ rps: 20, service_time: "100ms", concurrency: 1, timeout: "3s" });
        run_for("30s");"#
    ));
    let mut request = FigureRequest { kind: Some(Kind::Cascade), ..FigureRequest::default() };
    request.description.from = Some("load".to_owned());
    let scene = request.figure(&run.session.unwrap(), "x", &Theme::light()).unwrap().scene;
    let texts: String = scene.text_boxes().iter().map(|(text, _)| format!("{text}\n")).collect();
    assert!(texts.contains("sends requests") && texts.contains("kubelet") && !texts.contains("is down"), "{texts}");
}

#[test]
fn the_autoscaler_gives_up_groups_without_machines_for_longer_and_longer() {
    let text = check(
        r#"autoscaler: #{ expander: "priority", max_node_provision_time: "5m", groups: [
            #{ name: "a", pool: "pool=a", min: 0, priority: 3, boot: "10h", node: #{} },
            #{ name: "b", pool: "pool=b", min: 0, priority: 2, boot: "10h", node: #{} },
            #{ name: "c", pool: "pool=c", min: 0, priority: 1, node: #{} },
        ] }"#,
        r#"for name in ["a", "b"] { start(name, #{ image: "nginx:1.25", resources: #{ requests: #{ cpu: "3" } } }, #{}); }
        run_for("25m");
        expect(get("pod", "b").node.starts_with("c-"), "the last group has its turn");
        kubectl("get events -A --field-selector reason=ScaleUpTimedOut");"#,
    );
    assert!(text.contains("group b failed to register within 5m0s"), "{text}");
}
