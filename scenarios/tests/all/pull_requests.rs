//! `wavetank check --base REV`: what passes the gate and what does not, the reports, and the baseline.

use std::process::Command;

use serde_json::{Value, json};

use crate::folder::{Folder, Outcome};

const GATE: &str = "check --base HEAD --fail-on blocked";

fn deployment(name: &str, replicas: u32) -> String {
    format!(
        "apiVersion: apps/v1
kind: Deployment
metadata: {{name: {name}}}
spec:
  replicas: {replicas}
  selector: {{matchLabels: {{app: {name}}}}}
  template:
    metadata: {{labels: {{app: {name}}}}}
    spec:
      containers: [{{name: app, image: 'shop/{name}:1'}}]
"
    )
}

/// A manifest with one more line at the top of its `spec`.
fn with(manifest: &str, field: &str) -> String {
    manifest.replacen("spec:\n", &format!("spec:\n  {field}\n"), 1)
}

fn annotated(manifest: &str, annotation: &str) -> String {
    manifest.replacen("metadata: {", &format!("metadata: {{annotations: {{{annotation}}}, "), 1)
}

/// A repository with these files in its only commit.
fn repository(name: &str, files: &[(&str, &str)]) -> Folder {
    let folder = Folder::new(&format!("pull-request-{name}"));
    files.iter().for_each(|(name, text)| folder.write(name, text));
    let commit = "-c user.name=test -c user.email=test@example.com -c commit.gpgsign=false commit -qm base";
    for line in ["init -q", "add .", commit] {
        assert!(Command::new("git").args(line.split(' ')).current_dir(&folder.0).status().unwrap().success());
    }
    folder
}

fn drains(folder: &Folder, more: &str) -> Outcome {
    folder.run(&format!("{GATE} --only drain --no-remedies {more}"))
}

#[test]
fn harmless_commits_pass() {
    let web = deployment("web", 3);
    let single = with(&deployment("single", 1), "strategy: {type: Recreate}");
    let folder = repository("harmless", &[("web.yaml", &web), ("single.yaml", &single)]);
    folder.write("README.md", "Words.");
    drains(&folder, "--details").ends(0).says("Same: the change alters nothing").says("Judged 2 of 2 workloads");

    folder.write("web.yaml", &web.replace("{labels: {", "{labels: {tier: front, "));
    folder.write("single.yaml", &single.replace(":1'", ":2'"));
    let report = drains(&folder, "").ends(0).says("Same: ").says("as in any of its rollouts");
    assert!(!report.stdout.contains("Before:"));

    folder.write("single.yaml", &deployment("search", 1));
    drains(&folder, "").ends(0).says("It deletes deployment/single").says("It adds 1 workload with weak points");
    drains(&folder, "--added fail").ends(1).says("deployment/search, new: drain");
}

#[test]
fn without_a_running_pod_only_a_change_of_no_manifest_passes() {
    let map = "{apiVersion: v1, kind: ConfigMap, metadata: {name: values}, data: {replicas: '3'}}";
    let folder = repository("no-pod", &[("values.yaml", map)]);
    drains(&folder, "--details").ends(0).says("Judged 0 of 0 workloads");
    folder.write("values.yaml", &map.replace('3', "0"));
    drains(&folder, "").ends(1).says("Not judged: no workload ran");
}

#[test]
fn a_commit_that_mends_a_refused_manifest_passes() {
    let web = deployment("web", 3);
    let folder = repository("mends", &[("web.yaml", &web.replacen("app: web", "app: other", 1))]);
    folder.write("web.yaml", &web);
    drains(&folder, "").ends(0).says("Judged 1 of 1 changed workload.");
}

#[test]
fn a_workload_may_go_only_with_its_service() {
    let service =
        "{apiVersion: v1, kind: Service, metadata: {name: web}, spec: {selector: {app: web}, ports: [{port: 80}]}}";
    let web = deployment("web", 3);
    let files = [("web.yaml", &*web), ("service.yaml", service), ("api.yaml", &deployment("api", 3))];
    let folder = repository("abandoned", &files);
    folder.write("web.yaml", &web.replace("name: web", "name: renamed"));
    // The old pods are pruned before the programs of the new ones listen.
    drains(&folder, "").ends(1).says("service/web has no available pod for 5.4s");

    folder.write("web.yaml", "");
    folder.write("service.yaml", "");
    drains(&folder, "").ends(0);

    folder.write("service.yaml", service);
    drains(&folder, "").ends(1).says("service.yaml:1").says("[service-selects-nothing]");
    folder.run("check --base HEAD --only drain --no-remedies --accept moved").ends(0);
    drains(&folder, "").ends(0).says("Accepted: ");
}

#[test]
fn a_workload_with_an_old_unknown_field_or_a_local_image_can_get_worse() {
    let web = with(&deployment("web", 3), "colour: red").replace("name: app,", "name: app, imagePullPolicy: Never,");
    let folder = repository("old-field", &[("web.yaml", &web)]);
    folder.write("web.yaml", &web.replace(":1'", ":2'"));
    drains(&folder, "--details").ends(0).says("Judged 1 of 1 workload.").says("spec.colour");

    folder.write("web.yaml", &web.replace("replicas: 3", "replicas: 1"));
    drains(&folder, "").ends(1).says("[single-replica]");
}

#[test]
fn an_assumed_volume_is_a_disk_unless_the_base_shares_it() {
    let mounts = "name: app, volumeMounts: [{name: data, mountPath: /data}],";
    let volumes = "      volumes: [{name: data, persistentVolumeClaim: {claimName: data}}]\n";
    let rolling = deployment("web", 1).replace("name: app,", mounts) + volumes;
    let folder = repository("shared", &[("web.yaml", &rolling)]);
    folder.write("web.yaml", &rolling.replace(":1'", ":2'"));
    drains(&folder, "").ends(0).says("two pods at once on persistentvolumeclaim/data");

    let alone = with(&rolling, "strategy: {type: Recreate}");
    let folder = repository("disk", &[("web.yaml", &alone)]);
    folder.write("web.yaml", &alone.replace("replicas: 1", "replicas: 3"));
    drains(&folder, "").ends(1).says("when the change is made");
}

#[test]
fn pods_that_happen_to_share_a_node_are_no_harm_of_a_new_image() {
    // This constraint has no effect, but takes the place of the scheduler's own.
    let unspread =
        "      topologySpreadConstraints: [{maxSkew: 1, topologyKey: none, whenUnsatisfiable: ScheduleAnyway}]\n---\n";
    let apps: String = (0..8).map(|number| deployment(&format!("app{number}"), 2) + unspread).collect();
    let folder = repository("chance", &[("apps.yaml", &apps)]);
    folder.write("apps.yaml", &apps.replace(":1'", ":2'"));

    let change = &drains(&folder, "--json").ends(0).json()["change"];
    assert_eq!(change["worse"], json!([]));
    assert_eq!(change["better"], json!([]));
}

#[test]
fn the_run_of_a_cron_job_that_a_failure_hits_is_no_harm_of_a_change() {
    let job = "{apiVersion: batch/v1, kind: CronJob, metadata: {name: mail}, spec: {schedule: '* * * * *', jobTemplate: {spec: \
        {backoffLimit: 0, template: {spec: {restartPolicy: Never, containers: [{name: a, image: busybox, command: [sleep, '59']}]}}}}}}";
    let web = with(&deployment("web", 3), "minReadySeconds: 60");
    let folder = repository("cron", &[("web.yaml", &web), ("mail.yaml", job)]);
    folder.write("web.yaml", &web.replace(":1'", ":2'"));
    drains(&folder, "--details").ends(0).says("[job-fails]");
}

#[test]
fn harmful_commits_fail_with_their_line() {
    let web = deployment("web", 3);
    let folder = repository("harmful", &[("web.yaml", &web)]);
    let budget = "---\n{apiVersion: policy/v1, kind: PodDisruptionBudget, metadata: {name: b}, \
        spec: {maxUnavailable: 0, selector: {matchLabels: {app: web}}}}";
    let unknown = "---\n{apiVersion: example.com/v1, kind: Database, metadata: {name: db}, spec: {replicas: 1}}";
    let changes = [
        (deployment("web", 1), "single-replica/default:deployment/web", 5),
        (deployment("shop", 1).replace("shop/shop", "shop/web"), "single-replica/default:deployment/shop", 5),
        (web.replace("  replicas: 3\n", ""), "single-replica/default:deployment/web", 1),
        (format!("{web}{budget}"), "budget-blocks/default:deployment/web", 12),
        (web.replace("app: web", "app: shop"), "change-refused/default:deployment/web", 6),
        (with(&web, "replica: 1"), "unknown-field/default:deployment/web/spec.replica", 5),
        (format!("{web}{unknown}"), "not-judged/default:database/db", 12),
    ];
    for (text, id, line) in changes {
        folder.write("web.yaml", &text);
        let first = &drains(&folder, "--json").ends(1).json()["findings"][0];
        assert_eq!(json!([first["id"], first["file"], first["line"]]), json!([id, "web.yaml", line]));
    }
    folder.run("check --base HEAD --only drain --strict").ends(5).says("Not judged: the change of database/db");

    folder.write("web.yaml", &with(&web, "strategy: {type: Recreate}"));
    folder.run(&format!("{GATE} --no-remedies")).ends(1).says("deployment/web, worse in: rollout");
}

#[test]
fn a_change_is_made_as_its_tool_makes_it() {
    let web = with(&deployment("web", 3), "oldTypo: 1");
    let kept = annotated(&deployment("kept", 3), "kustomize.toolkit.fluxcd.io/prune: disabled");
    let job = "{apiVersion: batch/v1, kind: Job, metadata: {name: seed}, spec: {template: {spec: \
        {restartPolicy: Never, containers: [{name: seed, image: 'shop/seed:1'}]}}}}";
    let folder = repository("tool", &[("all.yaml", &[&web, &kept, job].join("---\n"))]);

    folder.write("all.yaml", &[&web, job].join("---\n").replace(":1'", ":2'"));
    drains(&folder, "").ends(1).says("job/seed is refused: spec.template: field is immutable");
    let forced = annotated(job, "kustomize.toolkit.fluxcd.io/force: enabled");
    folder.write("all.yaml", &[web, forced].join("---\n").replace(":1'", ":2'"));
    assert_eq!(drains(&folder, "--json").ends(0).json()["change"]["deleted"], json!([]));
}

#[test]
fn the_remedy_works_in_the_place_that_the_reports_name() {
    let overlay = "resources: [../base]\nnamespace: shop\nnamePrefix: prod-\n";
    let web = deployment("web", 3);
    let files = [
        ("base/my web.yaml", &*web),
        ("base/kustomization.yaml", "resources: [my web.yaml]"),
        ("prod/kustomization.yaml", overlay),
    ];
    let folder = repository("remedy", &files);
    folder.write("base/my web.yaml", &deployment("web", 1));
    let fix = &folder.run(&format!("{GATE} --only drain --json")).ends(1).json()["findings"][0]["remedy"][0];
    assert_eq!(fix["belongs"], "add it to `patches` in prod/kustomization.yaml");

    let sarif: Value = serde_json::from_str(&folder.read("out/check/check.sarif")).unwrap();
    let place = json!({"artifactLocation": {"uri": "base/my%20web.yaml"}, "region": {"startLine": 5}});
    assert_eq!(sarif["runs"][0]["results"][0]["locations"][0]["physicalLocation"], place);
    let comment = folder.read("out/check/check.md");
    assert!(comment.lines().count() < 35 && comment.contains("```yaml") && !comment.contains("<details>"), "{comment}");
    let page = folder.read("out/check/check.html");
    assert!(page.contains("<span class=\"moment\">") && page.contains("The first finding over time"));

    folder.write("prod/fix.yaml", fix["yaml"].as_str().unwrap());
    folder.write("prod/kustomization.yaml", &format!("{overlay}patches: [{{path: fix.yaml}}]\n"));
    drains(&folder, "").ends(0);
}

#[test]
fn a_baseline_keeps_the_file_and_its_exceptions_are_shown_when_new_or_unused() {
    let settings = "# Ours.\r\nseed = 2 # lucky";
    let folder = repository("baseline", &[("web.yaml", &deployment("web", 1)), ("wavetank.toml", settings)]);
    folder.run("check . --only drain --accept known").ends(0).prints_error("added 1 exception to wavetank.toml");
    folder.run("check . --only drain --accept again").ends(0).prints_error("no finding is left");
    assert!(folder.read("wavetank.toml").starts_with(&format!("{settings}\r\n\r\n[[accept]]\r\n")));
    folder.run("check . --only drain --fail-on blocked").ends(0).says("1 accepted finding");

    folder.write("cart.yaml", &annotated(&deployment("cart", 1), "wavetank.dev/accept: 'single-replica: ask @all'"));
    drains(&folder, "--added fail --markdown").ends(0).says("this change adds").says("): known").says("ask `@all`");

    folder.write("web.yaml", &with(&deployment("web", 3), "typo: 1"));
    folder.run("check --base HEAD --only drain --accept newer").ends(0);
    drains(&folder, "").ends(0).says("Accepted: ");
    folder.run("check . --only drain").says("match nothing").says("single-replica of default:deployment/web");
}

#[test]
fn a_wrong_patch_is_named() {
    let folder = Folder::new("pull-request-patch");
    folder.write("web.yaml", &deployment("web", 3));
    let check = |patch: &str| {
        folder.write("patch.yaml", patch);
        folder.run("check web.yaml --patch patch.yaml --only drain --fail-on outage")
    };
    let patch = "apiVersion: apps/v1\nkind: Deployment\nmetadata: {name: web}\nspec: {replica: 1}\n";
    check(patch).ends(1).says("patch.yaml:4").says("unknown field spec.replica");
    folder
        .run("what-if --cluster web.yaml --seed 1 --patch patch.yaml drain worker-1")
        .ends(2)
        .prints_error("unknown field");
    check(&patch.replace("web", "wbe")).ends(1).says("\"wbe\" not found");
    check("# nothing\n").ends(2).prints_error("it has no patch");
}

#[test]
fn the_headline_about_making_a_change_quotes_no_later_failure() {
    let web = deployment("web", 3).replace("Deployment", "StatefulSet");
    let folder = repository("own-harm", &[("web.yaml", &web)]);
    folder.write("web.yaml", &web.replace("name: app,", "name: app, envFrom: [{configMapRef: {name: absent}}],"));
    let report = folder.run(&format!("{GATE} --only upgrade --no-remedies")).ends(1);
    report
        .says("Worse: when the change is made, statefulset/web has 2 of 3")
        .says("upgrade: statefulset/web has no available pod");
}

#[test]
fn a_label_that_nodes_get_only_for_the_change_is_named() {
    let web = deployment("web", 3) + "      nodeSelector: {disk: ssd}\n";
    let folder = repository("new-label", &[("web.yaml", &web)]);
    folder.write("web.yaml", &web.replace(":1'", ":2'"));
    assert!(!drains(&folder, "--details").ends(0).stdout.contains("adapted"));
    folder.write("web.yaml", &web.replace("ssd", "sdd"));
    drains(&folder, "--details").says("adapted to the change (check that real nodes have disk=sdd)");
}
