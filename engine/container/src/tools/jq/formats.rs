//! `@csv`, `@sh`, `@base64` and others.
//!
//! Models: jq 1.7 src/builtin.c (`f_format`).

use base64::prelude::{BASE64_STANDARD, Engine};
use go::shellescape;

use super::functions::text_of;
use super::value::{ValR, Value};
use crate::http::percent_encoded;

/// The cells of a row, each as `shown` has strings.
fn row(value: &Value, name: &str, between: &str, shown: fn(&str) -> String) -> ValR {
    let Some(items) = value.items() else {
        return Err(value.unfit(&format!("cannot be {name}-formatted, only array")));
    };
    let cell = |item: &Value| match item {
        Value::Null => Ok(String::new()),
        Value::Text(text) => Ok(shown(text)),
        Value::Bool(_) | Value::Number(_) => Ok(item.to_string()),
        _ => Err(item.unfit("is not valid in a csv row")),
    };
    Ok(Value::from(items.iter().map(cell).collect::<Result<Vec<_>, _>>()?.join(between)))
}

pub(super) fn csv(value: &Value) -> ValR {
    row(value, "csv", ",", |text| format!("\"{}\"", text.replace('"', "\"\"")))
}

pub(super) fn tsv(value: &Value) -> ValR {
    row(value, "tsv", "\t", |text| {
        text.replace('\\', "\\\\").replace('\t', "\\t").replace('\n', "\\n").replace('\r', "\\r")
    })
}

pub(super) fn html(value: &Value) -> Value {
    let signs = [("&", "&amp;"), ("<", "&lt;"), (">", "&gt;"), ("'", "&apos;"), ("\"", "&quot;")];
    Value::from(signs.iter().fold(text_of(value), |text, (sign, name)| text.replace(sign, name)))
}

pub(super) fn uri(value: &Value) -> Value {
    Value::from(percent_encoded(&text_of(value)))
}

pub(super) fn shell(value: &Value) -> ValR {
    let word = |item: &Value| match item {
        Value::Text(text) => Ok(shellescape::quote(text)),
        Value::Array(_) | Value::Object(_) | Value::Deep => Err(item.unfit("can not be escaped for shell")),
        other => Ok(other.to_string()),
    };
    let words = value.items().unwrap_or(std::slice::from_ref(value)).iter().map(word);
    Ok(Value::from(words.collect::<Result<Vec<_>, _>>()?.join(" ")))
}

pub(super) fn base64(value: &Value) -> Value {
    Value::from(BASE64_STANDARD.encode(text_of(value)))
}

/// Missing signs at the end do not matter.
pub(super) fn from_base64(value: &Value) -> ValR {
    let text = text_of(value);
    let digits = text.trim_end_matches('=');
    let padded = format!("{digits}{}", "=".repeat((4 - digits.len() % 4) % 4));
    match BASE64_STANDARD.decode(padded) {
        Ok(bytes) => Ok(Value::from(&*String::from_utf8_lossy(&bytes))),
        Err(_) => Err(value.unfit("is not valid base64 data")),
    }
}
