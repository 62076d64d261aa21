//! Whole answers about lost requests, for the questions in `answers.yaml`.

use std::collections::BTreeSet;

use rayon::prelude::*;
use serde_json::{Value, json};

use super::{list_losses, run_script, write_revisions};
use crate::folder::Folder;

fn check_answers(group: &str) {
    let table = api::yaml_document(include_str!("answers.yaml")).unwrap();
    let rows = table[group].as_array().unwrap().par_iter().enumerate();
    let answers = Vec::from_par_iter(rows.map(|(place, row)| ask(&format!("answers-{group}-{place}"), row)));
    insta::assert_snapshot!(group, answers.join("\n"));
}

fn ask(name: &str, row: &Value) -> String {
    let folder = Folder::new(name);
    write_revisions(&folder, &row["before"], &row["after"]);
    folder.write("wavetank.toml", row["project"].as_str().unwrap_or(""));
    let line = row["ask"].as_str().unwrap_or("what-if old.yaml trial rollout");
    let outcome = folder.run(&format!("{line} --seed 1 --fail-on degraded"));
    let code = outcome.code.unwrap();
    format!(
        "=== {}\n$ wavetank {line}\n{}{}exit code {code}\n",
        row["name"].as_str().unwrap(),
        outcome.stdout,
        outcome.stderr
    )
}

#[test]
fn answers_about_pods() {
    check_answers("pods");
}

#[test]
fn answers_about_load_balancers() {
    check_answers("load_balancers");
}

#[test]
#[ignore = "slow"]
fn answers_of_check() {
    check_answers("checks");
}

#[test]
fn whether_a_hook_is_long_enough_does_not_depend_on_the_seed() {
    for (seconds, expected) in [(1, vec![12]), (2, vec![])] {
        let folder = Folder::new(&format!("hook-of-{seconds}"));
        write_revisions(&folder, &json!({"main/lifecycle/preStop/sleep/seconds": seconds}), &Value::Null);
        let line = "what-if old.yaml scale deployment/web 2 --seeds 1..12 --no-remedies --json";
        let answer = folder.run(line).json();
        let runs = Vec::from_iter(list_losses(&answer["verdict"]).iter().map(|it| it["runs"].as_u64().unwrap()));
        assert_eq!(runs, expected, "{answer}");
        assert_eq!(folder.run(line).json(), answer);
    }
}

#[test]
fn a_script_estimates_no_start_outside_of_a_trial() {
    let folder = Folder::new("no-estimate");
    write_revisions(&folder, &json!({"main/readinessProbe": null}), &Value::Null);
    let script = r#"cluster();
        kubectl("apply -f old.yaml");
        run_for("1m");
        let users = traffic("service/web", #{ rps: 10 });
        let result = #{ trial: trial("rollout"), in_trial: users.lost };
        kubectl("rollout restart deployment/web");
        run_for("1m");
        result.afterwards = users.lost - result.in_trial;"#;
    let result = run_script(&folder, script, 1);
    assert!(result["in_trial"] != 0 && result["afterwards"] == 0, "{result}");
    assert_eq!(result["trial"].as_array().unwrap().len(), 1, "{result}");
}

#[test]
fn a_partition_lowers_the_share() {
    let folder = Folder::new("share-of-faults");
    write_revisions(&folder, &Value::Null, &Value::Null);
    let script = r#"cluster(#{ nodes: 3 });
        kubectl("apply -f old.yaml");
        run_for("1m");
        let before = fork();
        partition(["node/worker-1"], ["node/worker-2"]);
        run_for("20s");
        heal();
        run_for("10s");
        let result = differences(before).verdict;"#;
    insta::assert_snapshot!(run_script(&folder, script, 1)["text"].as_str().unwrap());
}

#[test]
fn an_older_snapshot_that_names_the_routing_lag_still_passes() {
    let folder = Folder::new("snapshot-with-lag");
    write_revisions(&folder, &json!({"main/lifecycle": null}), &Value::Null);
    folder.write("it.rhai", r#"cluster(); kubectl("apply -f old.yaml"); run_for("1m"); trial("rollout");"#);
    folder.run("test it.rhai --update").ends(0);

    let snapshot = folder.read("it.snapshot").replace("wavetank snapshot 5", "wavetank snapshot 3");
    let older = snapshot.replace(" [stops-too-early]", ", and requests keep arriving for 2s [stops-too-early]");
    assert_ne!(older, snapshot);
    folder.write("it.snapshot", &older);
    folder.run("test it.rhai").ends(0);
    folder.write("it.snapshot", &older.replace("container main", "container other"));
    folder.run("test it.rhai").ends(1);
}

#[test]
fn the_picture_has_the_cells_of_the_table_and_the_timeline_has_the_share() {
    let folder = Folder::new("share-pictures");
    folder.run("new cluster --template sample-cluster").ends(0);
    let report = folder.run("check cluster.yaml --only node,drain --no-remedies").ends(0).stdout;

    let row = report.lines().find(|line| line.starts_with("service/web")).unwrap();
    let cells = BTreeSet::from_iter(row.split("  ").map(str::trim).filter(|cell| cell.contains('%')));
    assert_eq!(cells, ["25 % for 1.1s", "25 % for 52s"].into());
    let picture = folder.read("out/check/check.svg");
    assert!(cells.iter().all(|cell| picture.contains(&format!(">{}<", cell.replace("%", "% fail")))), "{picture}");
    assert!(folder.read("out/check/check.html").contains("requests that fail"));
}
