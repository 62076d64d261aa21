//! Which values and outputs a snapshot stores, and how a stored `…` is compared.

use crate::folder::Folder;

/// A folder with `t.rhai` and its snapshot.
fn store(script: &str) -> Folder {
    let folder = Folder::outside_of_repositories();
    folder.write("t.rhai", script);
    folder.run("test t.rhai --update").ends(0);
    folder
}

#[test]
fn a_computed_value_is_compared_whatever_its_shape() {
    let folder = store(
        r#"
        cluster(#{ nodes: 1 });
        let n = setting("n", 25);
        let data = #{ wait: `${n * 10}ms`, buffer: `${n}Ki`, peer: `192.0.2.${n}`, name: `tls-${n}xkz` };
        let map = #{ apiVersion: "v1", kind: "ConfigMap", metadata: #{ name: "tuning" }, data: data };
        kubectl("create -f -", map.to_json());
        kubectl("get configmap tuning -o yaml");
    "#,
    );

    insta::assert_snapshot!(folder.read("t.snapshot"), @r#"
    wavetank snapshot 5
    seed 1, profile laptop

    $ kubectl create -f - <<EOF
      configmap/tuning created
    $ kubectl get configmap tuning -o yaml
      apiVersion: v1
      data:
        buffer: 25Ki
        name: tls-25xkz
        peer: 192.0.2.25
        wait: 250ms
      kind: ConfigMap
      metadata:
        creationTimestamp: "…"
        name: tuning
        namespace: default
        resourceVersion: "…"
        uid: …
    "#);
    folder.run("test t.rhai --seed 2").ends(0);
    let failure = folder.run("test t.rhai --set n=26").ends(1);
    failure.says("wait: 260ms").says("buffer: 26Ki").says("peer: 192.0.2.26").says("name: tls-26xkz");
}

#[test]
fn tokens_are_masked() {
    let folder = store(
        r#"
        cluster(#{ nodes: 1 });
        kubectl("run client --image=busybox:1.36 -- sleep 1000");
        wait("pod/client", "ready");
        kubectl("create token default");
        kubectl("exec client -- cat /var/run/secrets/kubernetes.io/serviceaccount/token");
        apply(#{ apiVersion: "v1", kind: "Secret", type: "kubernetes.io/service-account-token",
            metadata: #{ name: "lasting", annotations: #{ "kubernetes.io/service-account.name": "default" } } });
        run_for("2s");
        kubectl("get secret lasting -o jsonpath={.data.token}");
        shell("kubeadm token create");
        shell("kubeadm token create abcdef.0123456789abcdef");
    "#,
    );

    insta::assert_snapshot!(folder.read("t.snapshot"), @r"
    wavetank snapshot 5
    seed 1, profile laptop

    $ kubectl run client --image=busybox:1.36 -- sleep 1000
      pod/client created
    $ kubectl create token default
      …
    => pod/client: available

    $ kubectl exec client -- cat /var/run/secrets/kubernetes.io/serviceaccount/token
      …
    $ kubectl apply -f - <<EOF
      secret/lasting created
    $ kubectl get secret lasting -o jsonpath={.data.token}
      …

    $ kubeadm token create
      …
    $ kubeadm token create abcdef.0123456789abcdef
      abcdef.0123456789abcdef
    ");
    folder.run("test t.rhai --seeds 1..3").ends(0);
}

#[test]
fn a_time_of_the_script_is_compared_with_a_tolerance() {
    let folder = store(
        r#"
        cluster(#{ nodes: 1 });
        kubectl("create configmap a");
        let start = seconds();
        run_for(setting("pause", "24.3s"));
        snapshot("ready after", now());
        snapshot("report", #{ took: seconds() - start, text: `up in ${seconds() - start}s`, ratio: 1.5, limit: "20s" });
    "#,
    );

    insta::assert_snapshot!(folder.read("t.snapshot"), @r"
    wavetank snapshot 5
    seed 1, profile laptop

    $ kubectl create configmap a
      configmap/a created
    @ ready after
      ≈25s
    @ report
      limit: 20s
      ratio: 1.5
      text: up in ≈25s
      took: ≈25s
    ");
    folder.run("test t.rhai --set pause=37.1s").ends(0);
    folder.run("test t.rhai --set pause=2m").ends(1).says("`ready after` is ≈2m, before ≈25s");
}

const READING: &str = r#"
    fn must(command) {
        let result = kubectl(command);
        if result.code != 0 { throw result.stderr; }
    }
    cluster(#{ nodes: 1 });
    let data = #{ password: `${setting("word", "hunter")}2`, mode: setting("mode", "on"), user: setting("user", "") };
    apply(#{ apiVersion: "v1", kind: "ConfigMap", metadata: #{ name: "login" }, data: data });
    must("get configmap login -o jsonpath={.data.mode}");
    print(kubectl("get configmap login -o jsonpath={.data.user}").stdout);
    let login = kubectl("get configmap login -o jsonpath={.data.password}", #{ store_output: false });
    expect(login.stdout.ends_with("2"), "the password has a digit");
"#;

#[test]
fn each_output_is_stored_unless_the_call_says_otherwise() {
    let folder = store(READING);

    insta::assert_snapshot!(folder.read("t.snapshot"), @r"
    wavetank snapshot 5
    seed 1, profile laptop

    $ kubectl apply -f - <<EOF
      configmap/login created
    $ kubectl get configmap login -o jsonpath={.data.mode}
      on
    $ kubectl get configmap login -o jsonpath={.data.user}
    $ kubectl get configmap login -o jsonpath={.data.password}
    output not stored
    ");
    folder.run("test t.rhai --set word=other").ends(0);
    folder.run("test t.rhai --set mode=off").ends(1).says("+ off");
    folder.run("test t.rhai --set user=ann").ends(1).says("+ ann");

    folder.write("t.snapshot", &(folder.read("t.snapshot") + "exit 1\n"));
    let failure = folder.run("test t.rhai").ends(1).says("exited with 0, before with 1");
    assert!(!failure.unwrap_lines().contains("hunter"));
}

#[test]
fn a_snapshot_must_follow_a_change_of_the_option() {
    let folder = store(READING);
    folder.write("t.rhai", &READING.replace("store_output: false", "store_output: true"));
    folder.run("test t.rhai").ends(1).says("does not have the output of");

    folder.run("test t.rhai --update").ends(0);
    folder.write("t.rhai", READING);
    let failure = folder.run("test t.rhai").ends(1).says("is no longer stored");
    assert!(!failure.unwrap_lines().contains("hunter"));
}

#[test]
fn every_function_that_runs_a_command_takes_the_option() {
    let folder = store(
        r#"
        let c = cluster(#{ nodes: 1 });
        let quiet = #{ store_output: false };
        let map = #{ apiVersion: "v1", kind: "ConfigMap", metadata: #{ name: "a" } };
        c.kubectl("create -f - --dry-run=client", map.to_json(), quiet);
        apply(map, quiet);
        kubectl("get configmaps | wc -l", quiet);
        kubectl_for("1s", "get configmaps -w", quiet);
        start("get namespaces", quiet).wait();
        shell("echo one", "1s", quiet);
        etcdctl("snapshot save backup.db", quiet);
        etcdctl_for("watch key", "1s", quiet);
        etcdutl("snapshot status backup.db", quiet);
        curl("-s http://127.0.0.1:2379/health", quiet);
    "#,
    );

    let stored = folder.read("t.snapshot");
    assert!(stored.matches("\noutput not stored\n").count() == 10 && !stored.contains("\n  "), "{stored}");
    for (options, error) in [("store: false", "has no option `store`"), ("store_output: 0", "takes true or false")] {
        folder.script(&format!("cluster(); kubectl(\"get pods\", #{{ {options} }});")).ends(2).prints_error(error);
    }
}

#[test]
fn an_empty_output_of_an_older_format_is_compared_if_the_file_tells_that_it_was_empty() {
    let folder = store(
        r#"
        cluster(#{ nodes: 1 });
        apply(#{ apiVersion: "v1", kind: "ConfigMap", metadata: #{ name: "a" }, data: #{ x: setting("x", "") } });
        print(kubectl("get configmap a -o jsonpath={.data.x}").stdout);
    "#,
    );
    let steps =
        "\n\n$ kubectl apply -f - <<EOF\n  configmap/a created\n$ kubectl get configmap a -o jsonpath={.data.x}\n";

    for (version, output, code) in [(3, "", 1), (4, "  (no output)\n", 1), (4, "", 0)] {
        folder.write("t.snapshot", &format!("wavetank snapshot {version}{steps}{output}"));
        folder.run("test t.rhai").ends(0);
        folder.run("test t.rhai --set x=two").ends(code);
    }
}

#[test]
fn the_masks_of_the_third_format_match_values_that_are_no_longer_masked() {
    let script = r#"
        cluster(#{ nodes: 1 });
        let tail = "xk" + "zq2";
        for name in [`a-${tail}`, "a-" + "b" + "cdfg"] {
            kubectl(`create configmap ${name} --from-literal=wait=${setting("wait", 5)}${"m" + "s"}`);
        }
        kubectl(`get configmap -o custom-columns=NAME:.metadata.name,WAIT:.data.wait`);
        let lines = "";
        for number in 0..302 { lines += `${number}: ${number + 1}${"m" + "s"}${"\n"}`; }
        snapshot("long", lines);
    "#;
    let long = String::from_iter((0..300).map(|number| format!("  {number}: …\n")));
    let old = format!(
        "wavetank snapshot 3\n\n{0}{0}\
        $ kubectl get configmap -o custom-columns=NAME:.metadata.name,WAIT:.data.wait\n\
        \x20 NAME  WAIT\n  a-…  …  (×2)\n  kube-root-ca.crt  <none>\n\
        @ long\n{long}  … 2 more lines, digest 42227133\n",
        "$ kubectl create configmap a-… --from-literal=wait=5ms\n  configmap/a-… created\n"
    );
    let folder = store(script);
    folder.write("t.snapshot", &old);
    folder.run("test t.rhai").ends(0);

    folder.write("t.snapshot", &old.replace("(×2)", "(×3)"));
    folder.run("test t.rhai").ends(1).says("printed something else");
    folder.write("t.snapshot", &old.replace("2 more lines", "3 more lines"));
    folder.run("test t.rhai").ends(1).says("`long` has changed");
}

#[test]
fn the_third_format_compares_the_end_of_a_long_output() {
    let keys = |last: u32| String::from_iter((1000..=last).map(|number| format!("    k{number}: a\n")));
    let map = format!("apiVersion: v1\nkind: ConfigMap\nmetadata: {{name: c}}\ndata:\n{}    wait: 500ms\n", keys(1320));
    let folder = Folder::outside_of_repositories();
    folder.write("t.rhai", r#"cluster(); kubectl("create -f c.yaml"); kubectl("get cm c -o yaml");"#);
    // As version 0.1.2 has stored it. The lines of the digest have a masked timestamp, revision and UID.
    let old = format!(
        "wavetank snapshot 3\nseed 1, profile laptop\n\n$ kubectl create -f c.yaml\n  configmap/c created\n\
        $ kubectl get cm c -o yaml\n  apiVersion: v1\n  data:\n{}  … 32 more lines, digest 2a1344a9\n",
        keys(1297)
    );
    folder.write("t.snapshot", &old);

    folder.write("c.yaml", &format!("{map}    z: good\n"));
    folder.run("test t.rhai").ends(0);
    folder.run("test t.rhai --seed 7").ends(0);
    folder.write("c.yaml", &format!("{map}    z: bad\n"));
    folder.run("test t.rhai").ends(1).says("printed something else");
}

#[test]
fn what_programs_measure_or_draw_is_masked() {
    let folder = store(
        r#"
        cluster(#{ nodes: 1 });
        kubectl("run web --image=nginx:1.27");
        kubectl("run net --image=nicolaka/netshoot -- sleep 1000");
        wait("pod/web", "ready");
        wait("pod/net", "ready");
        run_for("5s");
        kubectl("exec net -- ping -c 1 localhost");
        kubectl(`exec web -- curl -s -o /dev/null -w "%{http_code} in %{time_total}s" localhost`);
        kubectl("exec web -- date +%s%N");
        kubectl("exec web -- openssl rand -hex 16");
        shell("uuidgen");
    "#,
    );

    let stored = folder.read("t.snapshot");
    insta::assert_snapshot!(&stored[stored.find("$ kubectl exec").unwrap()..], @r#"
    $ kubectl exec net -- ping -c 1 localhost
      PING localhost (127.0.0.1) 56(84) bytes of data.
      64 bytes from localhost (127.0.0.1): icmp_seq=1 ttl=64 time=… ms

      --- localhost ping statistics ---
      1 packets transmitted, 1 received, 0% packet loss, time …ms
      rtt min/avg/max/mdev = … ms
    $ kubectl exec web -- curl -s -o /dev/null -w "%{http_code} in %{time_total}s" localhost
      200 in …
    $ kubectl exec web -- date +%s%N
      …
    $ kubectl exec web -- openssl rand -hex 16
      …
    $ uuidgen
      …
    "#);
    folder.run("test t.rhai --seeds 1..4").ends(0);
}

#[test]
fn the_times_that_a_controller_writes_are_masked() {
    let folder = store(
        r#"
        cluster(#{ nodes: 1 });
        controller("stamp", #{ watch: "configmaps", namespace: "default", reconcile: |key, cache, api| {
            if cache.get("configmaps", key).name != "a" || "is_done" in this { return; }
            api.patch("configmaps", key, #{ data: #{ after: now(), at: timestamp() } });
            this.is_done = true;
        } });
        kubectl("create configmap a");
        run_for("5s");
        kubectl("get configmap a -o jsonpath={.data}");
    "#,
    );

    let stored = folder.read("t.snapshot");
    assert!(stored.contains(r#"{"after":"…","at":"…"}"#), "{stored}");
    folder.run("test t.rhai --seeds 1..4").ends(0);
}

#[test]
fn a_time_in_a_manifest_is_compared_even_if_the_clock_has_shown_it() {
    let manifest = "{ apiVersion: v1, kind: ServiceAccount, metadata: { name: backup,
        annotations: { since: '2026-01-01T00:00:21Z', daily: '00:00:22', epoch: '1767225623' } } }";
    let folder = Folder::outside_of_repositories();
    folder.write("account.yaml", manifest);
    folder.write(
        "t.rhai",
        r#"
        cluster(#{ nodes: 1 });
        kubectl("create -f account.yaml");
        run_for("1m");
        kubectl("get serviceaccount backup -o jsonpath={.metadata.annotations}");
    "#,
    );
    folder.run("test t.rhai --update").ends(0);

    for (old, new) in [(":21Z", ":31Z"), (":22", ":32"), ("5623", "5633")] {
        folder.write("account.yaml", &manifest.replace(old, new));
        folder.run("test t.rhai").ends(1).says(new);
    }
}

#[test]
fn the_third_format_may_have_masked_only_a_part_of_a_date() {
    let folder = store(r#"cluster(#{ nodes: 1 }); shell("date; date +%s%N");"#);
    folder.write("t.snapshot", "wavetank snapshot 3\n\n$ date; date +%s%N\n  Thu Jan  1 … UTC 2026\n  …\n");
    folder.run("test t.rhai").ends(0);
}

#[test]
fn an_apply_without_its_output_still_notices_a_service_without_endpoints() {
    let folder = store(
        r#"
        cluster(#{ nodes: 1 });
        kubectl("create deployment web --image=nginx:1.27");
        let service = #{ apiVersion: "v1", kind: "Service", metadata: #{ name: "web" },
            spec: #{ selector: #{ app: setting("app", "web") }, ports: [#{ port: 80 }] } };
        apply(service, #{ store_output: false });
        run_for("20s");
    "#,
    );

    assert!(!folder.read("t.snapshot").contains("service/web created"));
    folder.run("test t.rhai --set app=wbe").ends(1).says("service/web").says("no endpoints");
}
