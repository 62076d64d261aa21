//! The statements by which a script comes to the same verdict as its question: what is not judged, and the trial with
//! autoscalers at their minimum.

use serde_json::json;
use verdict::coverage::Unjudged;

use crate::text::in_rhai;

/// The statements that add these objects to the coverage. Among the steps of a change, they count as changed.
pub fn not_judged(all: &[Unjudged]) -> String {
    let statement = |one: &Unjudged| {
        let map = json!({"who": one.who, "why": one.why, "add": one.add, "is_workload": one.is_workload});
        format!("not_judged({});\n", in_rhai(&map))
    };
    all.iter().map(statement).collect()
}

/// The same statements, tried with autoscalers at their minimum too.
pub fn also_at_minimum(steps: &str) -> String {
    let indented: String = steps.lines().map(|line| format!("    {line}\n")).collect();
    format!("also_at_minimum(|| {{\n{indented}}});\n")
}
