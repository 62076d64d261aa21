//! `wavetank new --tests-for`: what it reads, writes and refuses. `mutations` measures the tests that it writes.

use crate::folder::Folder;

const WEB: &str = include_str!("../applications/shop/deploy/web.yaml");
const GENERATE: &str = "new --tests-for deploy";
const COMES_UP: &str = "The application comes up";

fn with_files(files: &[(&str, &str)]) -> Folder {
    let folder = Folder::outside_of_repositories();
    files.iter().for_each(|(name, text)| folder.write(name, text));
    folder
}

#[test]
fn a_project_file_keeps_its_text_and_its_images() {
    let old = "\u{feff}# Ours.\r\n[cluster]\r\nnodes = 2\r\n[images.\"shop/web\"]\r\nports = [8080] # no line end";
    let other = WEB.replace("web", "blog");
    let folder = with_files(&[("deploy/web.yaml", WEB), ("deploy/more/blog.yml", &other), ("wavetank.toml", old)]);
    folder.run(GENERATE).ends(0).says(COMES_UP);

    let text = folder.read("wavetank.toml");
    let added = text.strip_prefix(old).unwrap();
    assert!(added.contains("[images.\"images.acme.io/shop/blog\"]\r\n") && !added.contains("shop/web"), "{added}");
    assert!(!folder.read("tests/lib/app.rhai").contains("nodes:"));
}

#[test]
fn images_go_beside_the_tests_if_the_project_file_cannot_take_them() {
    let old = "images = { other = { ports = [1] } }\n";
    let folder = with_files(&[("deploy/web.yaml", WEB), ("wavetank.toml", old)]);
    folder.run(GENERATE).ends(0).says(COMES_UP);

    assert_eq!(folder.read("wavetank.toml"), old);
    assert!(folder.read("tests/lib/images.yaml").contains("shop/web"));
}

#[test]
fn names_stay_text() {
    let odd = WEB.replace("/ready", r#"'/a"b\n${c}«images»'"#);
    let folder = with_files(&[("it's `${my}` app/web.yaml", &odd)]);
    folder.run_words(&["new", "checks/web", "--tests-for", "it's `${my}` app"]).ends(0).says(COMES_UP);

    assert!(folder.read("wavetank.toml").contains(r#""/a\"b\\\\n${c}«images»" = 200"#));
}

#[test]
fn other_files_among_the_manifests_are_not_applied() {
    let folder = with_files(&[("web.yaml", WEB), ("compose.yaml", "services: {}\n")]);
    folder.run("new --tests-for .").ends(0).says("lists each manifest by name").says(COMES_UP);
}

#[test]
fn a_manifest_that_is_added_beside_other_files_is_tested() {
    let folder = with_files(&[("deploy/web.yaml", WEB), ("deploy/local/compose.yaml", "services: {}\n")]);
    folder.run(GENERATE).ends(0).says(COMES_UP);
    folder.run("test tests/1-start.rhai --update").ends(0);

    let policy = "{apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: {name: deny}, \
        spec: {podSelector: {}, policyTypes: [Ingress]}}";
    folder.write("deploy/deny.yaml", policy);
    folder.run("test tests/1-start.rhai").ends(1).says("NetworkPolicy");
}

#[test]
fn workloads_services_and_secrets_are_found_when_the_tests_run() {
    let blog = WEB.replace("web", "blog").replace("shop/blog", "shop/web");
    let folder = with_files(&[("deploy/web.yaml", WEB), ("deploy/blog.yaml", &blog)]);
    folder.run(GENERATE).ends(0);
    folder.run("test tests --update").ends(0);

    let news = blog.replace("blog", "news").replace("configMapRef: {name: news-settings}", "secretRef: {name: keys}");
    folder.write("deploy/blog.yaml", &news);
    folder.run("test tests/1-start.rhai").ends(1);
    folder.run("test tests --update").ends(0);

    let start = folder.read("tests/1-start.snapshot");
    assert!(start.contains("secret/keys") && start.contains("traffic/news:80: no request lost"), "{start}");
    assert!(!folder.read("tests/5-bad-release.snapshot").contains("blog"));
}

#[test]
fn an_added_workload_fails_a_test_only_if_it_has_a_problem() {
    let folder = with_files(&[("deploy/web.yaml", WEB)]);
    folder.run(GENERATE).ends(0);
    // Tests that were generated earlier have their loops outside of trials.
    let trials = folder.read("tests/5-bad-release.rhai");
    let loops = Vec::from_iter(trials.lines().filter(|line| !line.starts_with("trial(") && *line != "});"));
    folder.write("tests/loops.rhai", &loops.join("\n"));
    let test = "test tests/5-bad-release.rhai tests/loops.rhai";
    folder.run(&format!("{test} --update")).ends(0);
    assert!(!folder.read("tests/5-bad-release.snapshot").contains("kubectl"));

    let blog = WEB.replace("web", "blog").replace("shop/blog", "shop/web");
    folder.write("deploy/blog.yaml", &blog);
    folder.run(test).ends(0);

    folder.write("deploy/blog.yaml", &blog.replace("/ready", "/redy"));
    folder.run(test).ends(1).says("0 passed, 2 failed");
}

#[test]
fn an_older_snapshot_with_a_guessed_start_passes_until_there_is_a_new_finding() {
    const CACHE: &str = include_str!("../applications/shop/deploy/cache.yaml");
    let folder = with_files(&[("deploy/cache.yaml", CACHE), ("deploy/web.yaml", WEB)]);
    folder.run(GENERATE).ends(0);
    let test = "test tests/3-rollout.rhai";
    folder.run(&format!("{test} --update")).ends(0);

    let heading = "@ findings of the trial rollout\n";
    let guess = "  degraded: deployment/cache: container redis has no readiness probe, and needs 5s until it listens \
        (assumed by default) [ready-too-early]\n";
    let older = folder.read("tests/3-rollout.snapshot").replace(heading, &format!("{heading}{guess}"));
    let older = older.replace(" [stops-too-early]", ", and requests keep arriving for 2s [stops-too-early]");
    let older = older.replace("wavetank snapshot 5", "wavetank snapshot 3");
    assert!(older.contains(guess) && older.contains("keep arriving"), "{older}");
    folder.write("tests/3-rollout.snapshot", &older);
    folder.run(test).ends(0);

    folder.write("deploy/web.yaml", &WEB.replace("preStop", "postStart"));
    folder.run(test).ends(1).says("new: degraded: deployment/web");
}

#[test]
fn an_application_that_does_not_come_up_is_reported() {
    for (old, new, cause) in [
        ("Ref: {name: web-settings}", "Ref: {name: gone}", "configmap \"gone\" not found"),
        ("selector: {app: web}", "selector: {app: wbe}", "service/web loses requests"),
        ("replicas", "replica", "unknown field"),
    ] {
        let folder = with_files(&[("deploy/web.yaml", &WEB.replace(old, new))]);
        let outcome = folder.run(GENERATE).ends(0).prints_error("does not come up").prints_error(cause);
        assert!(!outcome.stdout.contains(COMES_UP));
    }
}

#[test]
fn a_refusal_names_its_cause_and_writes_nothing() {
    for (name, text, cause) in [
        ("tests/4-drain.rhai", "// mine", "drain.rhai exists already"),
        ("deploy/web/Chart.yaml", "name: web", "pass the folder that contains its Chart.yaml"),
        ("deploy/prod/kustomization.yaml", "resources: []", "pass the one that you want to test: deploy/prod"),
        ("deploy/copy.yaml", &WEB.replace("1.4.0", "2"), "in deploy/copy.yaml and in deploy/web.yaml"),
        ("deploy/web.yaml", &WEB.replace("{name: web}", "{name: '${APP}'}"), "invalid name"),
        ("deploy/web.yaml", "a: b\n c: d", "cannot read deploy/web.yaml"),
        ("deploy/web.yaml", "{apiVersion: v1, kind: ConfigMap, metadata: {name: a}}", "nothing to test"),
        ("wavetank.toml", "sed = 1", "unknown key"),
        ("tests/wavetank.toml", "", "outside of the project"),
    ] {
        let folder = with_files(&[("deploy/web.yaml", WEB), (name, text)]);
        let before = folder.files();

        folder.run(GENERATE).ends(2).prints_error(cause);
        assert_eq!((folder.files(), folder.read(name)), (before, text.to_owned()));
    }
}

#[test]
fn a_missing_service_and_a_recorded_outage_are_pointed_out() {
    let folder = Folder::outside_of_repositories();
    let web = "{apiVersion: apps/v1, kind: Deployment, metadata: {name: web}, spec: {selector: {matchLabels: {a: b}}, \
        template: {metadata: {labels: {a: b}}, spec: {containers: [{name: web, image: nginx}]}}}}";
    folder.write("web.yaml", web);

    folder.run("new --tests-for web.yaml").ends(0).says("no Service to send requests to");
    let updated = folder.run("test tests/4-drain.rhai --update").ends(0);
    updated.says("1 written").prints_error("no pod of deployment/web was available");

    let snapshot = folder.read("tests/4-drain.snapshot");
    assert_eq!(snapshot.matches("kube-proxy").count(), 1, "{snapshot}");
    assert!(snapshot.contains("a new node joins for each") && snapshot.contains("6 of 6 ready"), "{snapshot}");
}

#[test]
fn a_rollout_of_a_pod_without_probes_has_one_outcome_with_every_seed() {
    let web = "{apiVersion: apps/v1, kind: Deployment, metadata: {name: web}, spec: {selector: {matchLabels: {a: b}}, \
        template: {metadata: {labels: {a: b}}, spec: {containers: [{name: web, image: shop/web, \
        ports: [{containerPort: 80}]}, {name: cache, image: memcached}]}}}}";
    let service =
        "{apiVersion: v1, kind: Service, metadata: {name: web}, spec: {selector: {a: b}, ports: [{port: 80}]}}";
    let folder = with_files(&[("deploy/web.yaml", web), ("deploy/service.yaml", service)]);
    folder.run(GENERATE).ends(0);

    folder.run("test tests/3-rollout.rhai --update").ends(0);
    let snapshot = folder.read("tests/3-rollout.snapshot");
    assert!(snapshot.contains("[ready-too-early]") && snapshot.contains("[stops-too-early]"), "{snapshot}");
    folder.run("test tests/3-rollout.rhai --seeds 1..4").ends(0);
}
