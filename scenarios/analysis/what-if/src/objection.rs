//! What the API server has against a manifest, in a line: kubectl's own error may quote the whole object.

use script::Typed;
use serde::Serialize;
use serde_json::Value;
use simulation::policy::{Exception, pattern};
use verdict::{FindingName, Subject};

/// The beginning of the API server's warning; the field and a quote follow.
pub(crate) const UNKNOWN_FIELD: &str = "Warning: unknown field \"";
/// What kubectl and the server write before the cause.
const INTRODUCTIONS: [&str; 3] = ["\"STDIN\": ", " is invalid:", "): "];
const INVALID_VALUE: &str = "Invalid value: ";
/// Maximum length of a quoted value, and of a message. [characters]
const MAX_VALUE: usize = 40;
const MAX_MESSAGE: usize = 400;
const MAX_LINES: usize = 20;

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct Objection {
    pub who: Subject,
    /// The object was refused, or it was stored without an unknown field.
    pub name: FindingName,
    /// The first field that the message names: `spec.template.spec.containers[0].image`.
    pub field: Option<String>,
    pub message: String,
    /// The team's reason, if it accepts this.
    pub accepted: Option<String>,
}

impl Objection {
    /// Those in the output of a command that writes one object.
    pub(crate) fn all_of(who: &Subject, command: &Typed) -> Vec<Objection> {
        let fields = command.output.lines().filter_map(|line| line.strip_prefix(UNKNOWN_FIELD)?.strip_suffix('"'));
        let unknown = fields.map(|field| Objection {
            who: who.clone(),
            name: FindingName::UnknownField,
            accepted: None,
            field: Some(field.to_owned()),
            message: shortened(&format!("unknown field {field}")),
        });

        let refusal = (command.code != Some(0)).then(|| {
            let message = cause(&command.output);
            let field = message.split_once(": ").map(|(field, _)| field.to_owned()).filter(|it| !it.contains(' '));
            Objection { who: who.clone(), name: FindingName::ChangeRefused, field, message, accepted: None }
        });
        unknown.chain(refusal).collect()
    }

    /// Only an exception that names its finding accepts it.
    pub fn is_accepted_by(&self, exception: &Exception) -> bool {
        exception.finding == Some(self.name) && pattern::matches(&exception.object, &pattern::name(&self.who))
    }

    /// Whether another manifest has the same unknown field, at any index of a list.
    pub(crate) fn holds_for(&self, manifest: &Value) -> bool {
        self.name == FindingName::UnknownField && has_field(manifest, &self.keys())
    }

    /// The keys that lead to the field, without the indices of lists.
    pub fn keys(&self) -> Vec<&str> {
        self.field.iter().flat_map(|field| field.split('.')).filter_map(|key| key.split('[').next()).collect()
    }
}

/// The output of a failed command without the objects that went well, and with long lines cut.
pub(crate) fn short_output(output: &str) -> String {
    let went_well = |line: &&str| [" created", " configured", " unchanged"].iter().any(|end| line.ends_with(end));
    let lines = output.trim().lines().filter(|line| !went_well(line)).take(MAX_LINES);
    Vec::from_iter(lines.map(|line| shortened(&without_long_value(line)))).join("\n")
}

fn has_field(value: &Value, keys: &[&str]) -> bool {
    match (value, keys) {
        (_, []) => true,
        (Value::Array(items), _) => items.iter().any(|item| has_field(item, keys)),
        // A key may have dots itself.
        _ => (1..=keys.len()).any(|n| value.get(keys[..n].join(".")).is_some_and(|it| has_field(it, &keys[n..]))),
    }
}

fn cause(output: &str) -> String {
    let is_remark = |line: &&str| line.starts_with("Warning: ") || line.starts_with("ensure CRDs");
    let clauses = output.lines().filter(|line| !is_remark(line)).map(|line| match line.strip_prefix("* ") {
        Some(clause) => clause,
        None => INTRODUCTIONS.iter().find_map(|words| line.split_once(words)).map_or(line, |(_, rest)| rest).trim(),
    });
    let clauses: Vec<String> = clauses.filter(|clause| !clause.is_empty()).map(without_long_value).collect();
    shortened(&clauses.join("; "))
}

fn without_long_value(clause: &str) -> String {
    let shorter = || {
        let (field, rest) = clause.split_once(INVALID_VALUE)?;
        let mut values = serde_json::Deserializer::from_str(rest).into_iter::<Value>();
        let value = values.next()?.ok()?;
        let why = rest[values.byte_offset()..].strip_prefix(": ")?;
        (value.is_object() || values.byte_offset() > MAX_VALUE).then(|| format!("{field}{why}"))
    };
    shorter().unwrap_or_else(|| clause.to_owned())
}

fn shortened(text: &str) -> String {
    text.char_indices().nth(MAX_MESSAGE).map_or_else(|| text.to_owned(), |(end, _)| format!("{}…", &text[..end]))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_refusal_is_its_fields_and_their_causes() {
        let output = "The Deployment \"web\" is invalid:\n* spec.replicas: Invalid value: -1: too few\n\
            * spec.selector: Invalid value: {\"matchLabels\":{\"a\":\"b: c\"}}: field is immutable\n";
        assert_eq!(cause(output), "spec.replicas: Invalid value: -1: too few; spec.selector: field is immutable");
        assert_eq!(cause(&"ä".repeat(100_000)).chars().count(), MAX_MESSAGE + 1);
    }
}
