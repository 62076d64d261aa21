//! Expectations that say how a value differs from the expected one.

use rhai::{Array, Dynamic};
use serde_json::Value;
use simulation::duration;
use simulation::hints::did_you_mean;
use simulation::session::effects::note_waited;

use super::checks::record;
use super::field_reads::{fill_omitted, find_type};
use super::{Call, Chapter, Function, Receiver, Returns};
use crate::convert::to_json;
use crate::drive::{Test, pass_until};
use crate::effects::freshness::Subject;
use crate::errors::{Fallible, Problem};
use crate::evidence::shorten;
use crate::fields::comparison::NO_RESULT;
use crate::fields::types::{Type, Types};
use crate::host::{borrow, text};
use crate::object::Object;
use crate::reading::calls::may_expect_nothing;
use crate::words::one_line;

pub(super) const FUNCTIONS: &[Function] = &[
    Function {
        name: "expect_eq",
        signatures: &["expect_eq(found, expected)", "expect_eq(found, expected, message)"],
        summary: "Checks that two values are equal now. If they differ, the transcript shows both values and the \
            script continues, but the run ends with exit code 1. Returns whether the values were equal.",
        example: "expect_eq(pods(\"deployment/web\").len(), 3, \"web has three pods\");",
        receiver: Receiver::Cluster,
        arity: 2..=3,
        ..Function::new(Chapter::Checks, Returns::Bool, expect_eq)
    },
    Function {
        name: "expect_match",
        signatures: &["expect_match(object, #{ … })", "expect_match(target, #{ … }, timeout)"],
        summary: "Checks that an object has the given fields and values. \
            The object is a [target](#targets) such as `\"deployment/web\"`, or a value of the script. The expected \
            fields are a map or a YAML string. With a timeout, the simulation runs until the object matches. If the \
            check fails, the message names the first field that differs.\n\n\
            * Fields that you leave out may have any value.\n\
            * A field that the kind cannot have fails the check at once.\n\
            * An [omitted counter or flag](#fields-of-an-object) matches the value that it stands for.\n\
            * `()` means that the field must be missing.\n\
            * Each item of a list that you give must match some item of the object's list, which may have further \
            items. So `verbs: [\"get\"]` matches `[\"get\", \"delete\"]`. To compare a whole list, use \
            [`expect_eq`](#expect_eq).\n\
            * `[]` means that the list must be empty.",
        example: "kubectl(\"scale deployment web --replicas=5\");\n\
            expect_match(\"deployment/web\", #{ status: #{ readyReplicas: 5, conditions: [#{ type: \"Available\" }] } }, \"1m\");",
        receiver: Receiver::Cluster,
        arity: 2..=3,
        ..Function::new(Chapter::Checks, Returns::Bool, expect_match)
    },
];

/// Objects of the cluster are data here, also within a list.
fn read_data(value: &Dynamic) -> Fallible<Value> {
    if let Some(object) = value.read_lock::<Object>() {
        return Ok(object.json().clone());
    }
    match value.read_lock::<Array>() {
        Some(items) => items.iter().map(read_data).collect(),
        None => Ok(to_json(value).map_err(Problem::new)?),
    }
}

fn show(value: &Value) -> String {
    if value.is_null() { "()".to_owned() } else { shorten(&value.to_string()) }
}

/// As in a script, 1 equals 1.0.
fn are_equal(found: &Value, expected: &Value) -> bool {
    found == expected || (found.is_f64() || expected.is_f64()) && found.as_f64() == expected.as_f64()
}

fn expect_eq(call: &Call<'_>) -> Fallible<Dynamic> {
    let [found, expected] = fill_omitted(call.host, [call.arg(0)?.clone(), call.arg(1)?.clone()]);
    if [&found, &expected].iter().all(|value| value.is_unit() && !Type::of(value).has_schema()) {
        check_missing_values(call);
    }
    let found = read_data(&found)?;
    let expected = read_data(&expected)?;
    let is_equal = are_equal(&found, &expected);

    let [found, expected] = [show(&found), show(&expected)];
    let message = match call.args.len() {
        2 => format!("the value is {expected}"),
        _ => one_line(&call.text(2, "message")?).to_string(),
    };
    if is_equal {
        return record(call, true, &message, "");
    }
    let errors = borrow(call.host).describe_errors(&call.args[..2]);
    record(call, false, &message, &format!(" (found {found}, expected {expected}{errors})"))
}

fn check_missing_values(call: &Call<'_>) {
    if text::of(call.context, call.host)
        .is_some_and(|text| !may_expect_nothing(&text.ast, call.context.call_position()))
    {
        let problem = Problem::new("both values of `expect_eq` are `()`").hint(NO_RESULT);
        borrow(call.host).effects.add(call.place(), problem);
    }
}

/// Whether every object matches, as with `#{ status: #{} }`.
fn is_blank(wanted: &Value) -> bool {
    wanted.as_object().is_some_and(|fields| fields.values().all(is_blank))
}

/// The first wanted field that a value of the type `own` cannot have.
fn find_unknown(types: &mut Types, own: Type, found: &Value, wanted: &Value) -> Option<Problem> {
    if let Value::Array(items) = wanted {
        let item = types.find_item(own);
        return items.iter().find_map(|wanted| find_unknown(types, item, &found[0], wanted));
    }
    wanted.as_object()?.iter().find_map(|(name, wanted)| match types.find_field(own, name) {
        Some(Type::RESULT) if found.is_object() && found.get(name).is_none() && !wanted.is_null() => {
            let hint = did_you_mean(name, found.as_object()?.keys().map(String::as_str));
            Some(Problem { message: format!("this result has no field `{name}`"), hint })
        }
        Some(field) => find_unknown(types, field, &found[name], wanted),
        // The script may have added it.
        None if found.get(name).is_some() => None,
        None => Some(types.describe_unknown(own, name)),
    })
}

/// Whether a missing field stands for the wanted value. Without a schema, any field may be a counter.
fn is_omitted_value(types: &Types, own: Type, wanted: &Value) -> bool {
    own == Type::ANY && *wanted == 0 || types.find_omitted(own).is_some_and(|omitted| are_equal(omitted, wanted))
}

/// A sentence about the first field that differs.
fn find_mismatch(types: &mut Types, own: Type, path: &str, found: &Value, wanted: &Value) -> Option<String> {
    let name = if path.is_empty() { "it" } else { path };
    match wanted {
        Value::Object(fields) if found.is_object() || found.is_null() && !path.is_empty() => {
            let dot = if path.is_empty() { "" } else { "." };
            let below = |key: &str| format!("{path}{dot}{}", key.escape_debug());
            fields.iter().find_map(|(key, wanted)| {
                let field = types.find_field(own, key).unwrap_or(Type::ANY);
                find_mismatch(types, field, &below(key), &found[key], wanted)
            })
        }
        Value::Array(items) if !items.is_empty() && found.is_array() => {
            let all = found.as_array()?;
            let own = types.find_item(own);
            let unmet =
                items.iter().find(|item| all.iter().all(|it| find_mismatch(types, own, path, it, item).is_some()))?;
            let same = ["name", "type"]
                .into_iter()
                .filter(|key| !unmet[key].is_null())
                .find_map(|key| Some((unmet[key].as_str()?, all.iter().find(|it| it[key] == unmet[key])?)));
            let detail = same.and_then(|(key, item)| find_mismatch(types, own, &format!("{path}[{key}]"), item, unmet));
            detail.or_else(|| Some(format!("no item of {name} matches {}: it is {}", show(unmet), show(found))))
        }
        // The API server leaves out what is empty or zero.
        Value::Array(items) if items.is_empty() && found.is_null() => None,
        _ if found.is_null() && is_omitted_value(types, own, wanted) || are_equal(found, wanted) => None,
        _ if found.is_null() && path.is_empty() => Some("it does not exist".to_owned()),
        _ if found.is_null() => Some(format!("{name} is missing, expected {}", show(wanted))),
        _ => Some(format!("{name} is {}, expected {}", show(found), show(wanted))),
    }
}

fn expect_match(call: &Call<'_>) -> Fallible<Dynamic> {
    let wanted = match read_data(call.arg(1)?)? {
        Value::String(yaml) => api::yaml_document(&crate::words::dedent(&yaml)).ok(),
        other => Some(other),
    };
    let Some(wanted) = wanted.filter(|wanted| wanted.is_object() || wanted.is_array()) else {
        return Err(call.wrong("description", "a map, or YAML text of one", call.arg(1)?).into());
    };
    let target = call.arg(0)?.clone().into_string().ok();
    if target.is_none() && call.args.len() > 2 {
        let problem = Problem::new("`expect_match` was given a fixed value, which waiting cannot change");
        return Err(problem.hint("name the object instead, such as \"deployment/web\"").into());
    }

    if is_blank(&wanted) {
        let problem = Problem::new("`expect_match` is given no value to compare");
        borrow(call.host).effects.add(call.place(), problem.hint("name a field: #{ status: #{ readyReplicas: 3 } }"));
    }

    let timeout = if call.args.len() > 2 { call.duration(2)? } else { 0 };
    let began = borrow(call.host).now();
    let lookup = Call { args: call.args[..1].to_vec(), ..*call };
    let mut mismatch = None;
    let mut unknown = None;
    let mut subject = None;
    let mut compare = || -> Fallible<bool> {
        let found = if target.is_some() { super::objects::get(&lookup)? } else { call.arg(0)?.clone() };
        subject = Subject::of(&found);
        let mut host = borrow(call.host);
        let own = find_type(&mut host, &found);
        let found = read_data(&found)?;
        unknown = find_unknown(&mut host.fields.types, own, &found, &wanted);
        mismatch = find_mismatch(&mut host.fields.types, own, "", &found, &wanted);
        Ok(unknown.is_some() || mismatch.is_none())
    };
    let is_decided =
        compare()? || timeout > 0 && pass_until(call, began.saturating_add(timeout), Test::OnRead, &mut compare)?;

    if borrow(call.host).now() > began {
        note_waited(borrow(call.host).session()?);
    }
    if target.is_some() {
        borrow(call.host).note_read_of(subject);
    }
    if wanted.get("status").is_some() {
        borrow(call.host).note_state_read();
    }

    let wanted = show(&wanted);
    let message = format!("{} matches {wanted}", target.as_deref().unwrap_or("the value"));
    if let Some(problem) = unknown {
        let sentences = Vec::from_iter([problem.message].into_iter().chain(problem.hint));
        return record(call, false, &message, &format!(" ({})", sentences.join("; ")));
    }
    let waited = duration::text((borrow(call.host).now() - began) / 1_000_000 * 1_000_000);
    let remark = match (mismatch, timeout) {
        (None, 0) => String::new(),
        (None, _) => format!(" (after {waited})"),
        (Some(mismatch), 0) => format!(" ({mismatch}{})", borrow(call.host).describe_errors(&call.args[..1])),
        (Some(mismatch), _) => format!(" (not within {waited}: {mismatch})"),
    };
    record(call, is_decided, &message, &remark)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_mismatch_names_its_field() {
        let job = json!({"status": {"active": 2, "conditions": [{"type": "Failed", "status": "False"}]}});
        let compare =
            |status: Value| find_mismatch(&mut Types::default(), Type::ANY, "", &job, &json!({"status": status}));

        assert_eq!(
            compare(json!({"active": 2.0, "failed": 0, "ready": null, "conditions": [{"type": "Failed"}]})),
            None
        );
        assert_eq!(compare(json!({"active": 3})).unwrap(), "status.active is 2, expected 3");
        assert_eq!(compare(json!({"a": {"b": "c"}})).unwrap(), r#"status.a.b is missing, expected "c""#);
        assert_eq!(
            compare(json!({"conditions": [{"type": "Failed", "status": "True"}]})).unwrap(),
            r#"status.conditions[Failed].status is "False", expected "True""#
        );
        assert!(
            compare(json!({"conditions": []})).is_some() && compare(json!({"conditions": [{"type": "X"}]})).is_some()
        );
        assert_eq!(
            find_mismatch(&mut Types::default(), Type::ANY, "", &Value::Null, &json!({"a": null})).unwrap(),
            "it does not exist"
        );
    }
}
