//! The answers to the changes in `operators.yaml`, and what scripts see of the same custom resources.

use rayon::prelude::*;
use serde_json::Value;

use super::{Objects, edit, to_yaml};
use crate::folder::Folder;

fn check_group(group: &str) {
    let table = api::yaml_document(include_str!("operators.yaml")).unwrap();
    let answers = Vec::from_par_iter(table[group].as_array().unwrap().par_iter().map(|row| ask(&table, row)));
    insta::assert_snapshot!(group, answers.join("\n"));
}

fn ask(table: &Value, row: &Value) -> String {
    let folder = Folder::outside_of_repositories();
    let before = edit(&edit(&Objects::new(), &table["objects"]), &row["before"]);
    folder.write("old.yaml", &to_yaml(before.values()));
    folder.write("new.yaml", &to_yaml(edit(&before, &row["after"]).values()));
    if row["has_fitted_nodes"] != true {
        folder.write("wavetank.toml", "[[cluster.pools]]\nname = \"work\"\ncount = 3\ncpu = 4\n");
    }

    let answer = match row["script"].as_str() {
        Some(steps) => {
            folder.write(
                "t.rhai",
                &format!("cluster(#{{ from: \"old.yaml\", derive: true, metrics_server: true }});\n{steps}"),
            );
            format!("{:#}\n", folder.run("run t.rhai --json").ends(0).json()["notices"]["assumptions"])
        }
        None => folder.run("what-if old.yaml apply -f new.yaml --seed 1 --no-remedies").ends(0).stdout,
    };
    assert!(answer.contains(row["says"].as_str().unwrap()), "{}: {answer}", row["name"]);
    format!("=== {}\n{answer}", row["name"].as_str().unwrap())
}

#[test]
fn a_rollout_keeps_its_stable_pods_for_as_long_as_its_strategy_says() {
    check_group("rollouts");
}

#[test]
fn the_triggers_for_cpu_and_memory_are_metrics() {
    check_group("triggers");
}

#[test]
fn a_change_that_depends_on_an_unread_field_is_not_judged() {
    check_group("unread");
}
