//! Each edit in `fields.yaml` is simulated, harmless, or named in a note.

use rayon::prelude::*;
use serde_json::{Value, json};

use super::requests::write_sides;
use super::resolver::check_row;

fn check_group(group: &str) {
    let table = api::yaml_document(include_str!("fields.yaml")).unwrap();
    let rows = table[group].as_array().unwrap().par_iter().enumerate();
    let answers: String = rows.map(|(place, row)| check_row(&format!("fields-{group}-{place}"), row)).collect();
    insta::assert_snapshot!(group, answers);
}

#[test]
#[ignore = "slow"]
fn ordinary_edits_get_no_note() {
    check_group("quiet");
}

#[test]
#[ignore = "slow"]
fn any_other_edit_is_named_without_its_values() {
    check_group("noted");
}

#[test]
#[ignore = "slow"]
fn a_moved_probe_fails_only_against_better_evidence() {
    check_group("probes");
}

#[test]
fn a_manifest_and_a_patch_get_the_same_note() {
    let folder = write_sides("fields-ways", &Value::Null, &json!({"service/spec/sessionAffinity": "ClientIP"}));
    folder.write(
        "patch.yaml",
        "{apiVersion: v1, kind: Service, metadata: {name: web}, spec: {sessionAffinity: ClientIP}}",
    );
    for command in ["what-if old apply -f new --seed 1", "check old --patch patch.yaml --only drain"] {
        folder.run(&format!("{command} --no-remedies")).says("service/web changes `spec.sessionAffinity`");
    }
}
