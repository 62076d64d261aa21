//! Runs `&&`, `||`, `!` and searches in text as Rhai does, and keeps the [evidence](crate::evidence) of their results.

use std::sync::Arc;

use rhai::{Dynamic, Engine, EvalAltResult, EvalContext, Expression, ImmutableString};

use crate::errors::Fallible;
use crate::evidence::Evidence;
use crate::fields::rewrite::Junction;
use crate::host::{Shared, borrow};

type Search = fn(&str, &str) -> bool;

pub(super) fn register_searches(engine: &mut Engine, shared: &Shared) {
    let searches: [(&'static str, Search); 3] = [
        ("contains", |text, part| text.contains(part)),
        ("starts_with", |text, part| text.starts_with(part)),
        ("ends_with", |text, part| text.ends_with(part)),
    ];
    for (method, search) in searches {
        let host = shared.clone();
        engine.register_fn(method, move |text: ImmutableString, part: ImmutableString| {
            let result = search(&text, &part);
            let evidence = Evidence::Search { method, result, operands: [text.into(), part.into()] };
            borrow(&host).evidence.attach(result, evidence)
        });
    }
}

pub(super) fn run_junction(
    host: &Shared,
    context: &mut EvalContext,
    inputs: &[Expression],
    state: &Dynamic,
) -> Fallible<Dynamic> {
    let junction = state.read_lock::<Junction>().expect("the hook holds a junction");
    let mut parts = Vec::new();
    let mut missing = None;
    for (input, code) in inputs.iter().zip(&junction.codes) {
        let (result, evidence) = match evaluate_part(host, context, input, code) {
            // A later part of `||` may be true already.
            Err(error) if junction.decisive && borrow(host).means_not_yet(&error) => {
                missing.get_or_insert(error);
                continue;
            }
            other => other?,
        };
        if result == junction.decisive {
            return Ok(borrow(host).evidence.attach(result, evidence));
        }
        parts.push(evidence);
    }
    if let Some(error) = missing {
        return Err(error);
    }
    Ok(borrow(host).evidence.attach(!junction.decisive, Evidence::join(parts)))
}

pub(super) fn run_negation(
    host: &Shared,
    context: &mut EvalContext,
    inputs: &[Expression],
    state: &Dynamic,
) -> Fallible<Dynamic> {
    let code = state.read_lock::<ImmutableString>().expect("the hook holds the code of its operand");
    let (result, evidence) = evaluate_part(host, context, &inputs[0], &code)?;
    Ok(borrow(host).evidence.attach(!result, evidence))
}

fn evaluate_part(
    host: &Shared,
    context: &mut EvalContext,
    part: &Expression,
    code: &ImmutableString,
) -> Fallible<(bool, Arc<Evidence>)> {
    let value = context.eval_expression_tree(part)?.flatten();
    let result = value.as_bool().map_err(|found| {
        let found = context.engine().map_type_name(found).to_owned();
        EvalAltResult::ErrorMismatchDataType("bool".to_owned(), found, part.position())
    })?;
    let known = borrow(host).evidence.find(&value);
    Ok((result, known.unwrap_or_else(|| Evidence::Flag { code: code.clone(), result }.into())))
}
