//! `to_json` and `parse_json` of scripts: JSON as RFC 8259 has it, whatever the text holds.
//!
//! Rhai's own functions write strings as Rust does (`\u{200d}`), and read texts that are not JSON.

use inputs::files::decode_lossy;
use rhai::{Array, Dynamic, Engine, Map};
use serde_json::{Number, Value};

use crate::convert::to_script;
use crate::errors::{Fallible, Problem};
use crate::object::Object;

/// Registers both functions.
pub(super) fn register(engine: &mut Engine) {
    // Rhai has a `to_json` for maps, which an exact match would prefer to that of any value.
    engine.register_fn("to_json", |map: &mut Map| of_map(map).to_string());
    engine.register_fn("to_json", |value: Dynamic| of(&value).to_string());
    engine.register_fn("parse_json", parse);
}

/// Any value of a script as JSON. Values without a JSON form become text; numbers that are not finite become `null`.
pub(super) fn of(value: &Dynamic) -> Value {
    if value.is_unit() {
        return Value::Null;
    }
    if let Ok(flag) = value.as_bool() {
        return flag.into();
    }
    if let Ok(integer) = value.as_int() {
        return integer.into();
    }
    if let Ok(float) = value.as_float() {
        return Number::from_f64(float).map_or(Value::Null, Value::Number);
    }
    if let Some(items) = value.read_lock::<Array>() {
        return items.iter().map(of).collect();
    }
    if let Some(fields) = value.read_lock::<Map>() {
        return of_map(&fields);
    }
    if let Some(bytes) = value.read_lock::<rhai::Blob>() {
        return bytes.iter().copied().collect();
    }
    if let Some(object) = value.read_lock::<Object>() {
        return object.json().clone();
    }
    value.to_string().into()
}

pub(crate) fn of_map(map: &Map) -> Value {
    Value::Object(map.iter().map(|(name, field)| (name.to_string(), of(field))).collect())
}

pub(super) fn parse(text: &str) -> Fallible<Dynamic> {
    // The output of `cat` has the bytes of a file, with its byte-order mark.
    match serde_json::from_str::<Value>(&decode_lossy(text.as_bytes())) {
        Ok(value) => Ok(to_script(&value)),
        Err(problem) => Err(Problem::new(format!("`parse_json` is given text that is not JSON: {problem}")).into()),
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use proptest::test_runner::RngSeed;
    use rhai::EvalAltResult;

    use super::*;

    /// JSON as a script can hold it: integers of 64 signed bits, fractions that are exact in binary, any text.
    fn json() -> impl Strategy<Value = Value> {
        let text = || proptest::collection::vec(any::<char>(), 0..12).prop_map(|text| text.into_iter().collect());
        let leaf = prop_oneof![
            Just(Value::Null),
            any::<bool>().prop_map(Value::from),
            any::<i64>().prop_map(Value::from),
            any::<i32>().prop_map(|number| Value::from(f64::from(number) / 8.0)),
            text().prop_map(|text: String| Value::from(text)),
        ];
        leaf.prop_recursive(4, 40, 6, move |inner| {
            prop_oneof![
                proptest::collection::vec(inner.clone(), 0..6).prop_map(Value::Array),
                proptest::collection::btree_map(text(), inner, 0..6)
                    .prop_map(|fields| Value::Object(fields.into_iter().collect())),
            ]
        })
    }

    fn engine() -> Engine {
        let mut engine = Engine::new();
        register(&mut engine);
        engine
    }

    proptest! {
        #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), ..ProptestConfig::default() })]

        #[test]
        fn what_a_script_writes_any_program_reads(value in json()) {
            let mut scope = rhai::Scope::new();
            scope.push_dynamic("value", to_script(&value));
            let text: String = engine().eval_with_scope(&mut scope, "to_json(value)").unwrap();
            prop_assert_eq!(serde_json::from_str::<Value>(&text).unwrap(), value.clone());
            scope.push("text", text);
            let back: Dynamic = engine().eval_with_scope(&mut scope, "parse_json(text)").unwrap();
            prop_assert_eq!(of(&back), value);
        }
    }

    #[test]
    fn values_without_a_form_in_json_are_still_json() {
        let text: String =
            engine().eval("to_json(#{ a: 0.0 / 0.0, b: |x| x, c: 'ü', d: blob(2, 7), e: [1..3] })").unwrap();
        let value: Value = serde_json::from_str(&text).unwrap();
        assert_eq!((&value["a"], &value["c"], &value["d"]), (&Value::Null, &"ü".into(), &serde_json::json!([7, 7])));
        assert!(value["b"].is_string() && value["e"][0].is_string());
    }

    #[test]
    fn a_byte_order_mark_is_no_part_of_the_text() {
        assert_eq!(parse("\u{feff}7").unwrap().as_int(), Ok(7));
    }

    #[test]
    fn what_is_not_json_is_an_error() {
        for text in [r#"{"a": "#, r#"{"a": 7,}"#, "{a: 7}", r#"{"a": 1 + 1}"#] {
            let error = *engine().eval::<Dynamic>(&format!("parse_json(`{text}`)")).unwrap_err();
            let EvalAltResult::ErrorRuntime(problem, _) = error else { panic!("{error}") };
            assert!(problem.cast::<Problem>().message.contains("not JSON"), "{text}");
        }
    }
}
