//! Splits strings, and stops at the limit. Rhai's functions make their whole result before it is measured, which may be
//! many times the limit. Also `trim`, which in Rhai returns nothing, so that any two trimmed texts are equal.

use rhai::{Array, Dynamic, Engine, EvalAltResult, ImmutableString, Position};

use crate::errors::Fallible;

/// Replaces Rhai's functions. `elements` is the limit for arrays.
pub(super) fn register(engine: &mut Engine, elements: usize) {
    engine.register_fn("trim", |text: &mut ImmutableString| {
        *text = text.trim().into();
        text.clone()
    });
    let parts = move |text: &str, parts: &mut dyn Iterator<Item = &str>| match text.is_empty() {
        true => Ok(vec![Dynamic::from("")]),
        false => array(&mut parts.map(Into::into), elements),
    };
    engine.register_fn("to_chars", move |text: &str| array(&mut text.chars().map(Into::into), elements));
    engine.register_fn("split", move |text: &str| parts(text, &mut text.split_whitespace()));
    engine.register_fn("split", move |text: &str, at: &str| parts(text, &mut text.split(at)));
    engine.register_fn("split", move |text: &str, at: char| parts(text, &mut text.split(at)));
    engine.register_fn("split_rev", move |text: &str, at: &str| parts(text, &mut text.rsplit(at)));
    engine.register_fn("split_rev", move |text: &str, at: char| parts(text, &mut text.rsplit(at)));
}

fn array(values: &mut dyn Iterator<Item = Dynamic>, maximum: usize) -> Fallible<Array> {
    let all: Array = values.take(maximum.saturating_add(1)).collect();
    if all.len() > maximum {
        // Rhai reports the limit with this error.
        return Err(EvalAltResult::ErrorDataTooLarge("Size of array/BLOB".into(), Position::NONE).into());
    }
    Ok(all)
}
