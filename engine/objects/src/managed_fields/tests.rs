use super::*;

fn writer(name: &str, operation: Operation) -> Writer {
    Writer { name: name.into(), operation, subresource: "", api_version: "v1" }
}

const NOW: Instant = Instant::from_nanos(1_000_000_000);
const MAP: Type<'_> = Type::BuiltIn("ConfigMap");

fn map(data: &Value) -> Value {
    json!({"metadata": {"name": "x"}, "data": data})
}

/// Applies a map's data by a manager; returns the data.
fn apply(object: &mut Value, managers: &mut Managers, name: &str, data: &Value, force: bool) -> Result<Value, String> {
    let writer = writer(name, Operation::Apply);
    let applied = managers.apply(object, &map(data), MAP, writer, force, NOW).map_err(|why| why.message())?;
    (*object, *managers) = (applied.object, applied.managers);
    Ok(object["data"].clone())
}

fn owners(managers: &Managers, object: &Value) -> Vec<(String, String)> {
    let entries = managers.to_json(object, MAP);
    let entry = |entry: &Value| (entry["manager"].as_str().unwrap_or("").to_owned(), entry["fieldsV1"].to_string());
    entries.as_array().into_iter().flatten().map(entry).collect()
}

#[test]
fn a_field_goes_with_the_last_manager_that_applies_it() {
    let mut object = Value::Null;
    let mut managers = Managers::default();
    assert!(apply(&mut object, &mut managers, "a", &json!({"k": "1", "z": "1"}), false).is_ok());
    assert!(apply(&mut object, &mut managers, "b", &json!({"z": "1"}), false).is_ok());
    let both = json!({"k": "1", "z": "1"});
    assert_eq!(apply(&mut object, &mut managers, "a", &json!({"k": "1"}), false), Ok(both));
    assert_eq!(apply(&mut object, &mut managers, "b", &json!({}), false), Ok(json!({"k": "1"})));
    let expected = [("a", r#"{"f:data":{"f:k":{}}}"#), ("b", r#"{"f:data":{}}"#)];
    assert_eq!(owners(&managers, &object), expected.map(|(name, fields)| (name.to_owned(), fields.to_owned())));
}

#[test]
fn changing_a_field_of_another_manager_needs_force() {
    let created = map(&json!({"k": "1"}));
    let creator = writer("creator", Operation::Update);
    let mut managers = Managers::default().updated(&Value::Null, &created, MAP, creator, NOW);
    let mut object = created;
    let refused = apply(&mut object, &mut managers, "a", &json!({"k": "2"}), false);
    let why = r#"Apply failed with 1 conflict: conflict with "creator" using v1: .data.k"#;
    assert_eq!(refused, Err(why.to_owned()));
    assert_eq!(apply(&mut object, &mut managers, "a", &json!({"k": "2"}), true), Ok(json!({"k": "2"})));
    assert_eq!(owners(&managers, &object)[1], ("creator".to_owned(), r#"{"f:data":{}}"#.to_owned()));
    // The same value is no conflict: both manage it.
    assert!(apply(&mut object, &mut managers, "c", &json!({"k": "2"}), false).is_ok());
    assert_eq!(owners(&managers, &object).len(), 3);
}

#[test]
fn a_component_manages_the_status_that_it_writes() {
    let component = Writer { subresource: "status", ..writer("kubelet", Operation::Update) };
    let managers = Managers::default().with_status(component, NOW);
    let pod = json!({"status": {"phase": "Running", "conditions": [{"type": "Ready", "status": "True"}]}});
    let shown = managers.to_json(&pod, Type::BuiltIn("Pod"));
    let conditions = concat!(
        r#"{".":{},"k:{\"type\":\"Ready\"}":"#,
        // Go writes both times, also as null.
        r#"{".":{},"f:lastProbeTime":{},"f:lastTransitionTime":{},"f:status":{},"f:type":{}}}"#
    );
    let fields = format!(r#"{{"f:status":{{"f:conditions":{conditions},"f:phase":{{}}}}}}"#);
    assert_eq!(shown[0]["fieldsV1"].to_string(), fields);
}
