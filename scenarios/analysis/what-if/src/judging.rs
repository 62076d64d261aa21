//! The statements by which a script comes to the same verdict as its question: what is not judged, and the trial with
//! autoscalers at their minimum.

use inputs::render::Unrendered;
use serde_json::json;
use verdict::Subject;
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

/// A chart or a folder that could not be rendered.
pub fn unrendered(missing: &Unrendered) -> Unjudged {
    let (kind, place) = missing.what.split_once(' ').unwrap_or(("File", &missing.what));
    let is_path = kind == "Chart" || missing.file.as_os_str() == place;
    let (namespace, name) = place.split_once('/').filter(|_| !is_path).unwrap_or(("", place));
    // An exception names an object in one word.
    let name = name.replace(char::is_whitespace, "_");

    let who = Subject { kind: kind.to_owned(), namespace: namespace.to_owned(), name };
    let add = missing.command.as_ref().map(|command| format!("run `{command}`")).unwrap_or_default();
    let mut unjudged = Unjudged::new(who, &missing.why, add);
    unjudged.is_workload = true;
    unjudged
}

/// The same statements, tried with autoscalers at their minimum too.
pub fn also_at_minimum(steps: &str) -> String {
    let indented: String = steps.lines().map(|line| format!("    {line}\n")).collect();
    format!("also_at_minimum(|| {{\n{indented}}});\n")
}
