//! The text of scripts: literals, and the frame around the statements of a question.

use change::Change;
use serde_json::Value;
use verdict::Level;

/// The statement that lets the cluster settle after a change.
pub const SETTLE: &str = "settle();\n";
/// What follows a change of objects.
pub(crate) const SETTLE_AND_TRY: &str = "settle();\ntry_templates();\n";
/// Time in which new nodes join and start their daemons.
pub(crate) const JOIN: &str = "run_for(\"1m\");\n";

/// A script cannot raise its own limit.
const LONG: &str =
    "// Many drains, a slow rollout or a long outage take over an hour: then run or sweep it with --until 1000h.";

/// States the verdict as figures, for a sweep.
const FIGURES: &str = r#"let findings = found.verdict.findings;
for level in ["outage", "blocked", "degraded"] {
    measure(`${level} findings`, findings.filter(|it| it.level == level).len());
}
measure("longest shortage", found.workloads.reduce(|most, it| max(most, it.below_desired), 0.0), "s");
measure("nodes", found.nodes.after);
"#;

/// A script for users. `before` are statements that prepare the cluster; with `limit`, it expects a better verdict.
pub(crate) fn script(question: &str, cluster: &Value, before: &str, steps: &str, limit: Option<Level>) -> String {
    let expectation = limit.map(|limit| {
        let allowed: Vec<&str> = Level::ALL.into_iter().filter(|level| *level < limit).map(Level::name).collect();
        let text = literal(&format!("the verdict is {}", allowed.join(" or ")));
        let failing: Vec<&str> = Level::ALL.into_iter().filter(|level| *level >= limit).map(Level::name).collect();
        let passes = match limit {
            Level::Degraded => "found.verdict.findings.all(|it| it.as_before)".to_owned(),
            _ => format!("found.verdict.level !in {}", array(&failing)),
        };
        format!("expect(found.verdict.is_covered && {passes}, {text});\n")
    });
    format!(
        "// What if: {}\n{LONG}\n\ncluster({});\n{before}let before = fork();\n{steps}{}let found = differences(before);\n\
         print(found.verdict.text);\nprint(found.text);\n{FIGURES}{}",
        question.replace(['\n', '\r'], " "),
        in_rhai(cluster),
        scale_down(cluster),
        expectation.unwrap_or_default(),
    )
}

/// Waits for the cluster autoscaler, which removes unneeded nodes after ten minutes.
pub(crate) fn scale_down(cluster: &Value) -> &'static str {
    let autoscaler = &cluster["autoscaler"];
    if autoscaler.is_null() || *autoscaler == false || autoscaler["scale_down_enabled"] == false {
        ""
    } else {
        "run_for(\"20m\");\n"
    }
}

/// The statement that applies a change.
pub(crate) fn apply_change(change: &Change) -> String {
    let mut fields = serde_json::to_value(change).expect("a change is plain data");
    if let Some(fields) = fields.as_object_mut() {
        fields.retain(|_, list| list.as_array().is_none_or(|items| !items.is_empty()));
    }
    format!("apply_change(#{{ prepared: {} }});\n", literal(&fields.to_string()))
}

/// Gives the statements of a question the name of its file.
pub(crate) fn files(names: &[String]) -> String {
    names.first().map(|file| format!("let file = {};\n", literal(file))).unwrap_or_default()
}

/// A JSON value as a script has it.
pub(crate) fn in_rhai(value: &Value) -> String {
    let key = |name: &str| if script::project::is_plain_key(name) { name.to_owned() } else { literal(name) };
    match value {
        Value::Object(map) => {
            let fields: Vec<String> =
                map.iter().map(|(name, value)| format!("{}: {}", key(name), in_rhai(value))).collect();
            format!("#{{ {} }}", fields.join(", "))
        }
        Value::Array(list) => format!("[{}]", list.iter().map(in_rhai).collect::<Vec<_>>().join(", ")),
        other => other.to_string(),
    }
}

/// A text literal of a script.
pub(crate) fn literal(text: &str) -> String {
    Value::from(text).to_string()
}

/// One text, or a list of texts, as a script has them.
pub fn list(names: &[String]) -> String {
    match names {
        [one] => literal(one),
        many => array(many),
    }
}

pub(crate) fn array(names: &[impl AsRef<str>]) -> String {
    format!("[{}]", names.iter().map(|name| literal(name.as_ref())).collect::<Vec<_>>().join(", "))
}

/// Words as one line for a shell, or for `kubectl(…)` of a script.
pub(crate) fn command_line(words: &[impl AsRef<str>]) -> String {
    words.iter().map(|word| command_line::quoted(word.as_ref())).collect::<Vec<_>>().join(" ")
}

/// The statement that runs kubectl with these words.
pub(crate) fn kubectl(words: &[impl AsRef<str>]) -> String {
    format!("kubectl({});\n", literal(&command_line(words)))
}
