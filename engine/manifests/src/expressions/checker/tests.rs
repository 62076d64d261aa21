use serde_json::json;

use super::declarations::DECLARED;
use super::*;

fn schema() -> Schema {
    let text = json!({"type": "string"});
    let port = json!({"type": "object", "properties": {"name": {"type": "string", "maxLength": 10}}});
    Schema::of(&json!({"type": "object", "properties": {
        "size": {"type": "integer"}, "max-age": {"type": "string", "format": "duration"}, "namespace": text,
        "share": {"x-kubernetes-int-or-string": true}, "raw": {"x-kubernetes-preserve-unknown-fields": true},
        "labels": {"type": "object", "additionalProperties": text}, "names": {"type": "array", "items": text},
        "ports": {"type": "array", "maxItems": 5, "items": port}}}))
}

fn checked<'s>(text: &str, schema: &'s Schema) -> Result<Checked<'s>, CompileErrors> {
    let variables = vec![("self", Type::of(schema).expect("an object"))];
    check(text, &Scope { variables, mutates: false, schema: Some(schema) })
}

/// The type of the result, or the first error.
fn outcome(text: &str) -> String {
    match checked(text, &schema()) {
        Ok(checked) => checked.result.map_or_else(|| "unknown".to_owned(), |of| of.to_string()),
        Err(errors) => errors.errors[0].2.clone(),
    }
}

#[test]
fn results_have_the_types_that_follow_from_the_schema() {
    for (text, result) in [
        ("self.size < 1.5 && self.max__dash__age > duration('1s')", "bool"),
        ("self.namespace + self.__namespace__", "string"),
        ("type(self.share) == int ? self.share : 0", "dyn"),
        ("self.ports.filter(p, has(p.name)).map(p, p.name)", "list(string)"),
        ("self.?labels.app.orValue('')", "string"),
        ("self.labels.all(key, value, key != value)", "bool"),
        ("self.labels.transformList(key, value, value)[0]", "string"),
        ("self.labels.transformMap(key, value, value)['a']", "string"),
        ("self.ports.all(place, port, port.nome == '')", "undefined field 'nome'"),
        ("'%d%% of %s'.format([1])", "index 1 out of range"),
        ("'%d %s'.format([1, 'a'])", "string"),
        ("cidr(self.namespace).ip().family()", "int"),
        ("[] + [[]]", "list(list(dyn))"),
    ] {
        assert_eq!(outcome(text), result, "{text}");
    }
}

#[test]
fn errors_are_those_of_cel_go() {
    for (text, error) in [
        ("self.colour", "undefined field 'colour'"),
        ("has(self.raw)", "undefined field 'raw'"),
        ("self.size.a", "type 'int' does not support field selection"),
        ("self.size == 1.0", "found no matching overload for '_==_' applied to '(int, double)'"),
        ("self.names.contains('a')", "found no matching overload for 'contains' applied to 'list(string).(string)'"),
        ("self.size && true", "expected type 'bool' but found 'int'"),
        ("[1, 'a']", "expected type 'int' but found 'string'"),
        ("count(self)", "undeclared reference to 'count' (in container '')"),
        ("duration('soon')", "invalid duration argument"),
    ] {
        assert_eq!(outcome(text), error, "{text}");
    }
    let errors = checked("true &&\n  1 > 'a'", &schema()).expect_err("wrong types").to_string();
    assert!(
        errors.starts_with("ERROR: <input>:2:5: found") && errors.ends_with("\n |   1 > 'a'\n | ....^"),
        "{errors}"
    );
}

#[test]
fn the_cost_grows_with_the_sizes_that_the_schema_allows() {
    let cost = |text: &str| checked(text, &schema()).expect("valid").cost;
    assert_eq!(cost("self.size > 1"), 3);
    assert_eq!(cost("self.ports.distinct()"), 2 + 2 * 5 * 5 + 11);
    assert_eq!(cost("self.ports.all(p, p.name.startsWith('a'))"), 2 + 1 + 5 * (2 + 4));
    assert!(cost("self.names.all(a, self.names.exists(b, a == b))") > 1 << 50);
}

#[test]
fn every_declared_function_can_be_evaluated() {
    let missing = |name: &&&str| !super::super::library::declared(&super::super::ENVIRONMENT, name);
    assert_eq!(DECLARED.functions.keys().filter(missing).collect::<Vec<_>>(), [&""; 0]);
}
