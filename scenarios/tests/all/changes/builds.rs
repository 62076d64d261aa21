//! A change that the real tool rejects is blocked, and one that only wavetank cannot render is not judged.

use std::collections::BTreeMap;

use serde::Deserialize;

use super::commit_all;
use crate::folder::Folder;

const GATE: &str = "check --base main --only upgrade --not-judged warn";

type Files = BTreeMap<String, String>;

#[derive(Deserialize)]
struct Table {
    files: BTreeMap<String, Files>,
    changes: Vec<Row>,
    with_helm: Vec<Row>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Row {
    name: String,
    base: Vec<String>,
    edits: Vec<[String; 3]>,
    #[serde(default)]
    repair: bool,
    run: Option<String>,
}

impl Table {
    fn read() -> Table {
        serde_json::from_value(api::yaml_document(include_str!("builds.yaml")).unwrap()).unwrap()
    }

    /// The report up to its assumptions, without the line that has the hash of the base.
    fn answer(&self, row: &Row, flags: &str) -> String {
        let folder = self.create_repository(row);
        let command = row.run.as_deref().unwrap_or(GATE);
        let outcome = folder.run(&format!("{command} --no-remedies --fail-on blocked {flags}"));

        let lines =
            outcome.stdout.lines().take_while(|line| !line.starts_with("Assumed") && !line.starts_with("written to "));
        let lines = Vec::from_iter(lines.filter(|line| !line.is_empty() && !line.starts_with("  Tried:")));
        format!("## {}: exit code {}\n{}\n\n", row.name, outcome.code.unwrap(), lines.join("\n"))
    }

    fn create_repository(&self, row: &Row) -> Folder {
        let original: Files = row.base.iter().flat_map(|name| self.files[name].clone()).collect();
        let mut edited = original.clone();
        for [file, old, new] in &row.edits {
            let text = if old.is_empty() { new.clone() } else { edited[file].replace(old, new) };
            edited.insert(file.clone(), text);
        }

        let folder = Folder::outside_of_repositories();
        for (file, text) in if row.repair { &edited } else { &original } {
            folder.write(file, text);
        }
        commit_all(&folder);
        for (file, text) in if row.repair { &original } else { &edited } {
            folder.write(file, text);
        }
        folder
    }
}

#[test]
#[ignore = "slow"]
fn only_what_the_real_tool_newly_rejects_is_blocked() {
    let table = Table::read();
    let answers: String = table.changes.iter().map(|row| table.answer(row, "")).collect();
    insta::assert_snapshot!("answers", answers);
}

#[test]
#[ignore = "needs helm"]
fn with_real_helm_only_a_chart_that_fails_in_any_cluster_is_blocked() {
    let table = Table::read();
    let answers: String = table.with_helm.iter().map(|row| table.answer(row, "--allow-run helm")).collect();
    insta::assert_snapshot!("answers_with_helm", answers);
}
