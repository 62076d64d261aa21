//! The gate on the changes in `placements.yaml`, whose harm depends on where the pods run.

use rayon::prelude::*;
use serde_json::Value;

use super::{Objects, edit, to_yaml};
use crate::folder::Folder;

fn check_group(group: &str, code: i32) {
    let table = api::yaml_document(include_str!("placements.yaml")).unwrap();
    let application: Objects = serde_json::from_value(table["application"].clone()).unwrap();
    let answers = table[group].as_array().unwrap().par_iter().map(|row| ask(&application, row, code));
    insta::assert_snapshot!(group, Vec::from_par_iter(answers).join("\n"));
}

fn ask(application: &Objects, row: &Value, code: i32) -> String {
    let old = edit(application, &row["before"]);
    let folder = Folder::outside_of_repositories();
    folder.write("old/app.yaml", &to_yaml(old.values()));
    folder.write("new/app.yaml", &to_yaml(edit(&old, &row["after"]).values()));

    let options = row["options"].as_str().unwrap_or("");
    let outcome = folder.run(&format!("check new --base old --fail-on degraded --no-remedies {options}")).ends(code);
    format!("=== {}\n{}", row["name"].as_str().unwrap(), outcome.stdout)
}

#[test]
#[ignore = "slow"]
fn a_change_fails_if_it_allows_or_forces_a_worse_placement() {
    check_group("harmful", 1);
}

#[test]
#[ignore = "slow"]
fn a_change_passes_if_the_base_shows_the_same() {
    check_group("harmless", 0);
}

#[test]
fn a_change_that_passes_shows_the_cells_that_it_alters() {
    check_group("cells", 0);
}

#[test]
fn a_smaller_harm_in_place_of_a_greater_one_passes_and_both_are_named() {
    check_group("traded", 0);
}
