//! Functions on lists, and searches with regular expressions.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/apiserver/pkg/cel/library/{lists,regex}.go.

use std::cmp::Ordering;
use std::sync::Arc;

use cel::common::types::{DYN_TYPE, INT_TYPE, LIST_TYPE, STRING_TYPE};
use cel::objects::OptionalValue;
use cel::{DeclarationError, Env, ExecutionError, Value};
use regex::Regex;

use super::library::{Outcome, failed, function, integer, list, method, on_values, optional, own, text};

pub(super) fn add(env: &mut Env) -> Result<(), DeclarationError> {
    method(env, "isSorted", LIST_TYPE, &[], on_values!(is_sorted))?;
    method(env, "sum", LIST_TYPE, &[], on_values!(sum))?;
    method(env, "min", LIST_TYPE, &[], on_values!(|args| extreme(args, "min", Ordering::Less)))?;
    method(env, "max", LIST_TYPE, &[], on_values!(|args| extreme(args, "max", Ordering::Greater)))?;
    method(env, "indexOf", LIST_TYPE, &[DYN_TYPE], on_values!(index_of))?;
    method(env, "lastIndexOf", LIST_TYPE, &[DYN_TYPE], on_values!(last_index_of))?;
    method(env, "first", LIST_TYPE, &[], on_values!(|args| Ok(optional(list(args, 0)?.first().cloned()))))?;
    method(env, "last", LIST_TYPE, &[], on_values!(|args| Ok(optional(list(args, 0)?.last().cloned()))))?;
    method(env, "unwrapOpt", LIST_TYPE, &[], on_values!(present))?;
    function(env, "optional.unwrap", &[LIST_TYPE], on_values!(present))?;
    method(env, "find", STRING_TYPE, &[STRING_TYPE], on_values!(find))?;
    method(env, "findAll", STRING_TYPE, &[STRING_TYPE], on_values!(find_all))?;
    method(env, "findAll", STRING_TYPE, &[STRING_TYPE, INT_TYPE], on_values!(find_all))
}

/// The values in a list of optional values.
fn present(args: &[Value]) -> Outcome {
    let all = list(args, 0)?;
    let values =
        (0..all.len()).filter_map(|at| own::<OptionalValue>(all, at).map(|one| one.value().cloned()).transpose());
    Ok(Value::List(Arc::new(values.collect::<Result<_, _>>()?)))
}

fn compare(a: &Value, b: &Value) -> Result<Ordering, ExecutionError> {
    a.partial_cmp(b).ok_or_else(|| {
        ExecutionError::no_such_overload("compare", vec![a.type_of().to_string(), b.type_of().to_string()])
    })
}

fn is_sorted(args: &[Value]) -> Outcome {
    for pair in list(args, 0)?.windows(2) {
        if let [first, second] = pair
            && compare(first, second)? == Ordering::Greater
        {
            return Ok(false.into());
        }
    }
    Ok(true.into())
}

fn sum(args: &[Value]) -> Outcome {
    let mut items = list(args, 0)?.iter();
    let Some(first) = items.next() else { return Ok(Value::Int(0)) };
    let overflow = || failed("integer overflow");
    items.try_fold(first.clone(), |sum, next| match (sum, next) {
        (Value::Int(a), Value::Int(b)) => a.checked_add(*b).map(Value::Int).ok_or_else(overflow),
        (Value::UInt(a), Value::UInt(b)) => a.checked_add(*b).map(Value::UInt).ok_or_else(overflow),
        (Value::Float(a), Value::Float(b)) => Ok(Value::Float(a + b)),
        (Value::Duration(a), Value::Duration(b)) => a.checked_add(b).map(Value::Duration).ok_or_else(overflow),
        (a, b) => Err(ExecutionError::no_such_overload("sum", vec![a.type_of().to_string(), b.type_of().to_string()])),
    })
}

fn extreme(args: &[Value], name: &str, wanted: Ordering) -> Outcome {
    let mut items = list(args, 0)?.iter();
    let first = items.next().ok_or_else(|| failed(format!("{name} called on empty list")))?;
    let mut best = first;
    for next in items {
        if compare(next, best)? == wanted {
            best = next;
        }
    }
    Ok(best.clone())
}

fn index(place: Option<usize>) -> Value {
    Value::Int(place.and_then(|place| i64::try_from(place).ok()).unwrap_or(-1))
}

fn index_of(args: &[Value]) -> Outcome {
    Ok(index(list(args, 0)?.iter().position(|item| Some(item) == args.get(1))))
}

fn last_index_of(args: &[Value]) -> Outcome {
    Ok(index(list(args, 0)?.iter().rposition(|item| Some(item) == args.get(1))))
}

fn expression(args: &[Value]) -> Result<Regex, ExecutionError> {
    Regex::new(text(args, 1)?).map_err(|error| failed(format!("Illegal regex: {error}")))
}

fn find(args: &[Value]) -> Outcome {
    Ok(expression(args)?.find(text(args, 0)?).map_or("", |found| found.as_str()).into())
}

fn find_all(args: &[Value]) -> Outcome {
    let limit = if args.len() > 2 { usize::try_from(integer(args, 2)?).unwrap_or(usize::MAX) } else { usize::MAX };
    let expression = expression(args)?;
    let found = expression.find_iter(text(args, 0)?).take(limit).map(|found| Value::from(found.as_str()));
    Ok(Value::List(Arc::new(found.collect())))
}
