//! The gate on the changes in `namespaces.yaml`: folders of other namespaces are in the cluster, unless they are meant
//! for another cluster.

use std::collections::BTreeMap;

use rayon::prelude::*;
use serde::Deserialize;
use serde_json::Value;

use super::commit_all;
use super::links::edit_files;
use crate::folder::Folder;

const GATE: &str = "check --base main --fail-on degraded --no-remedies --only drain";

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Row {
    name: String,
    /// The file of each application, with its name and its namespace.
    apps: BTreeMap<String, [String; 2]>,
    #[serde(default)]
    before: Value,
    after: Value,
    /// The files that the change adds, each with the file that it is a copy of.
    #[serde(default)]
    copies: BTreeMap<String, String>,
    /// Number of charts that the change leaves alone.
    #[serde(default)]
    charts: usize,
    #[serde(default)]
    flags: String,
}

fn check_group(group: &str) {
    let table = api::yaml_document(include_str!("namespaces.yaml")).unwrap();
    let rows = Vec::<Row>::deserialize(&table[group]).unwrap();
    let answers = Vec::from_par_iter(rows.par_iter().map(|row| ask(table["app"].as_str().unwrap(), row)));
    insta::assert_snapshot!(group, answers.join("\n"));
}

/// The headline, and what is assumed about the other folders.
fn ask(app: &str, row: &Row) -> String {
    let folder = Folder::outside_of_repositories();
    let mut files = BTreeMap::new();
    for (file, [name, namespace]) in &row.apps {
        let text = app.replace("NAMESPACE", namespace).replace("NAME", name);
        folder.write(file, &text);
        files.insert(file.clone(), text);
    }
    for number in 0..row.charts {
        folder.write(
            &format!("charts/{number}/Chart.yaml"),
            &format!("{{apiVersion: v2, name: c{number}, version: 1.0.0}}"),
        );
    }
    edit_files(&folder, &mut files, &row.before);
    commit_all(&folder);
    edit_files(&folder, &mut files, &row.after);
    for (copy, original) in &row.copies {
        folder.write(copy, &files[original]);
    }

    let outcome = folder.run(&format!("{GATE} {}", row.flags));
    assert_eq!(outcome.stderr, "", "{}", row.name);
    let mut answer = format!("=== {}: exit code {}\n", row.name, outcome.code.unwrap());
    for line in outcome.stdout.lines().take_while(|line| !line.is_empty() && !line.starts_with("  Tried: ")) {
        answer += &format!("{line}\n");
    }
    let report: Value = serde_json::from_str(&folder.read("out/check/check.json")).unwrap();
    let screen = Vec::from_iter(outcome.stdout.split_whitespace()).join(" ");
    let comment = folder.read("out/check/check.md").replace(['\\', '`'], "");
    for line in list_assumptions(&report) {
        if ["another cluster", "one cluster", "that cluster", "left out", "node port", "default values"]
            .iter()
            .any(|words| line.contains(words))
        {
            assert_eq!(comment.contains(line), screen.contains(line), "{}: {line}\n{comment}", row.name);
            let place = if screen.contains(line) { "screen" } else { "details" };
            answer += &format!("- {place}: {line}\n");
        }
    }
    answer
}

/// Those of all environments, each once.
fn list_assumptions(report: &Value) -> Vec<&str> {
    let mut lines = Vec::new();
    for environment in [report].into_iter().chain(report["other_environments"].as_array().unwrap()) {
        for line in environment["assumed"].as_array().unwrap().iter().map(|line| line.as_str().unwrap()) {
            if !lines.contains(&line) {
                lines.push(line);
            }
        }
    }
    lines
}

#[test]
fn a_change_is_judged_with_the_folders_of_other_namespaces() {
    check_group("together");
}

#[test]
fn the_folders_of_other_clusters_raise_no_alarm() {
    check_group("apart");
}

#[test]
fn an_assumption_names_each_environment_that_shares_it() {
    let table = api::yaml_document(include_str!("namespaces.yaml")).unwrap();
    let app = table["app"].as_str().unwrap().replace("NAMESPACE", "data").replace("NAME", "db");
    let folder = Folder::outside_of_repositories();
    for environment in ["dev", "prod", "staging"] {
        folder.write(&format!("db/{environment}/all.yaml"), &app);
    }
    commit_all(&folder);
    let with_priority = app.replace("affinity: {}", "priorityClassName: high");
    folder.write("db/dev/all.yaml", &app.replace("replicas: 2", "replicas: 1"));
    folder.write("db/prod/all.yaml", &with_priority);
    folder.write("db/staging/all.yaml", &with_priority.replace("replicas: 2", "replicas: 3"));

    folder.run(GATE);

    let comment = folder.read("out/check/check.md");
    let (_, assumptions) = comment.split_once("#### Assumed about its files").unwrap();
    insta::assert_snapshot!(
        assumptions.trim(),
        @"- for db/prod, db/staging: other tools are assumed to provide what the change needs and lacks: priorityclass/high"
    );
}

#[test]
#[ignore = "needs helm"]
fn with_real_helm_the_report_names_the_values_that_an_unchanged_chart_lacks() {
    check_group("charts");
}
