//! The values that scripts and the functions that the cluster runs have in common, and what neither may use.

use std::any::TypeId;

use rhai::{Array, Dynamic, Engine, EvalAltResult, FnPtr, ImmutableString, Map};
use simulation::session::ProcessId;

use crate::convert::to_json;
use crate::errors::{Fallible, Problem};
use crate::object::Object;

/// The cluster as a value of a script. There is one per run, so it is empty.
#[derive(Clone, Copy, Debug)]
pub(super) struct Cluster;

/// A process in the background as a value of a script.
#[derive(Clone, Copy, Debug)]
pub(super) struct Handle(pub ProcessId);

/// Registers objects and errors, and disables what no script may use.
pub(super) fn register(engine: &mut Engine) {
    engine.register_type_with_name::<Object>("object");
    engine.register_type_with_name::<Problem>("error");
    register_object(engine);
    register_problem(engine);
    crate::json_text::register(engine);
    forbid(engine);
}

/// Types for which Rhai has its own `print`; it would take precedence over one for any type.
pub(super) fn printed_by_rhai() -> impl Iterator<Item = TypeId> {
    [
        TypeId::of::<ImmutableString>(),
        TypeId::of::<i64>(),
        TypeId::of::<f64>(),
        TypeId::of::<bool>(),
        TypeId::of::<char>(),
        TypeId::of::<()>(),
        TypeId::of::<Array>(),
        TypeId::of::<Map>(),
        TypeId::of::<FnPtr>(),
    ]
    .into_iter()
}

/// `pod.ready`, `pod["ready"]`, `pod.spec`, `pod.to_map()`.
fn register_object(engine: &mut Engine) {
    engine.register_indexer_get(|object: &mut Object, name: ImmutableString| -> Fallible<Dynamic> {
        object.field(&name).map_err(Into::into)
    });
    engine.register_indexer_set(|object: &mut Object, name: ImmutableString, value: Dynamic| -> Fallible<()> {
        let value = to_json(&value).map_err(|problem| Problem::new(format!("`{name}`: {problem}")))?;
        *object = object.with(&name, value)?;
        Ok(())
    });
    engine.register_fn("to_map", |object: &mut Object| object.to_map());
    engine.register_fn("to_json", |object: &mut Object| object.json().to_string());
    engine.register_fn("to_string", |object: &mut Object| object.json().to_string());
    engine.register_fn("to_debug", |object: &mut Object| object.json().to_string());
    engine.register_fn("==", |a: Object, b: Object| a.is_same(&b) || a.json() == b.json());
    engine.register_fn("!=", |a: Object, b: Object| !a.is_same(&b) && a.json() != b.json());
}

/// The fields of an error that a script catches.
fn register_problem(engine: &mut Engine) {
    engine.register_fn("to_string", |problem: &mut Problem| problem.message.clone());
    engine.register_fn("to_debug", |problem: &mut Problem| problem.message.clone());
    engine.register_get("message", |problem: &mut Problem| problem.message.clone());
    engine.register_get("hint", |problem: &mut Problem| problem.hint.clone().unwrap_or_default());
}

/// Disables functions whose results depend on the machine.
fn forbid(engine: &mut Engine) {
    type Never = Fallible<Dynamic>;
    fn no_sleep() -> Box<EvalAltResult> {
        Problem::new("scripts do not sleep").hint("let virtual time pass with run_for(\"5s\")").into()
    }
    fn no_maths(name: &str) -> Box<EvalAltResult> {
        Problem::new(format!("`{name}` is not available to scripts")).hint("its result differs between machines").into()
    }
    engine.register_fn("sleep", |_: i64| -> Never { Err(no_sleep()) });
    engine.register_fn("sleep", |_: f64| -> Never { Err(no_sleep()) });
    const ONE: [&str; 15] = [
        "sin", "cos", "tan", "sinh", "cosh", "tanh", "asin", "acos", "atan", "asinh", "acosh", "atanh", "exp", "ln",
        "log",
    ];
    for name in ONE {
        engine.register_fn(name, move |_: f64| -> Never { Err(no_maths(name)) });
    }
    for name in ["atan", "hypot", "log"] {
        engine.register_fn(name, move |_: f64, _: f64| -> Never { Err(no_maths(name)) });
    }
    engine.disable_symbol("**");
    engine.disable_symbol("**=");
    engine.disable_symbol("eval");
}
