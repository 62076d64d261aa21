//! Requests are resolved before and after each change of `resolver.yaml`. The snapshots have all findings and notes.

use rayon::prelude::*;
use serde_json::Value;

use super::requests::write_sides;

fn check_group(group: &str) -> String {
    let table = api::yaml_document(include_str!("resolver.yaml")).unwrap();
    let rows = table[group].as_array().unwrap().par_iter().enumerate();
    rows.map(|(place, row)| check_row(&format!("{group}-{place}"), row)).collect()
}

pub(super) fn check_row(folder_name: &str, row: &Value) -> String {
    let folder = write_sides(folder_name, &row["before"], &row["after"]);
    if let Some(project) = row["project"].as_str() {
        folder.write("wavetank.toml", project);
    }
    let outcome = folder.run("check new --base old --no-remedies --fail-on degraded --seeds 1..1 --json");
    let report = outcome.json();
    let open = report["findings"].as_array().unwrap().iter().filter(|finding| finding["status"] == "open");

    let mut text = format!("{}: exit code {}\n", row["name"].as_str().unwrap(), outcome.code.unwrap());
    for entry in open.chain(report["notes"].as_array().unwrap()) {
        let fields = ["/level", "/name", "/kind", "/who/kind", "/who/name"];
        let words = Vec::from_iter(fields.iter().filter_map(|field| entry.pointer(field)?.as_str()));
        text += &format!("  {}: {}\n", words.join(" "), entry["text"].as_str().unwrap());
    }
    text
}

#[test]
#[ignore = "slow"]
fn an_ingress_gives_a_request_to_its_most_specific_rule() {
    insta::assert_snapshot!("ingresses", check_group("ingresses"));
}

#[test]
#[ignore = "slow"]
fn each_listener_of_a_gateway_gets_its_own_requests() {
    insta::assert_snapshot!("gateways", check_group("gateways"));
}

#[test]
#[ignore = "slow"]
fn calls_pass_aliases_and_policies() {
    insta::assert_snapshot!("calls", check_group("calls"));
}
