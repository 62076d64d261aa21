//! `--sort-by`.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/kubectl/pkg/cmd/get/sorter.go.

use objects::quantity::Quantity;
use serde_json::Value;

use super::super::errors::Failure;
use super::super::flags::Args;
use super::super::go_sort;

/// Sorts by the field given with `--sort-by`; objects without the field come first.
pub(crate) fn sort(args: &Args, objects: &mut [&Value]) -> Result<(), Failure> {
    let Some(field) = args.given("sort-by") else { return Ok(()) };
    let template = super::relaxed(&field)?;
    let mut keyed: Vec<(Option<&Value>, &Value)> = Vec::new();
    for object in objects.iter().copied() {
        let values = template.values(object).map_err(|why| Failure::message(why.to_string()))?;
        keyed.push((values.first().copied(), object));
    }
    if !keyed.is_empty() && keyed.iter().all(|(key, _)| key.is_none()) {
        let path = go::strconv::quote(template.source());
        return Err(Failure::message(format!("couldn't find any field with path {path} in the list of objects")));
    }
    go_sort::sort(&mut keyed, |(a, _), (b, _)| match (a, b) {
        (None, _) => true,
        (Some(_), None) => false,
        (Some(a), Some(b)) => is_less(a, b),
    });
    for (place, (_, object)) in objects.iter_mut().zip(keyed) {
        *place = object;
    }
    Ok(())
}

/// Texts are compared as quantities if both are, otherwise byte by byte.
fn is_less(a: &Value, b: &Value) -> bool {
    match (a, b) {
        (_, Value::Null) => false,
        (Value::Null, _) => true,
        (Value::Number(a), Value::Number(b)) => a.as_f64() < b.as_f64(),
        (Value::String(a), Value::String(b)) => match (Quantity::parse(a), Quantity::parse(b)) {
            (Ok(a), Ok(b)) => a < b,
            _ => a < b,
        },
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn texts_are_quantities_or_bytes() {
        assert!(is_less(&json!("2"), &json!("10")) && is_less(&json!("500Mi"), &json!("1Gi")));
        assert!(is_less(&json!("pod-10"), &json!("pod-2")));
        assert!(is_less(&json!(null), &json!("a")) && !is_less(&json!(null), &json!(null)));
    }
}
