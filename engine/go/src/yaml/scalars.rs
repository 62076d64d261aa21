//! Which scalars of YAML are null, booleans, numbers and strings.

use base64::prelude::{BASE64_STANDARD, Engine};
use granit_parser::{ScalarStyle, Tag};
use serde_json::{Number, Value};

use super::Scalar;
use crate::strconv;

/// The value of a scalar for go-yaml v2.
pub(super) fn scalar(text: &str, style: ScalarStyle, tag: Option<&Tag>) -> Result<Value, String> {
    if tag.and_then(|tag| tag.suffix_in_namespace("tag:yaml.org,2002:")).is_some_and(|name| name == "binary") {
        let bytes = BASE64_STANDARD.decode(text.replace(['\n', '\r'], ""));
        let bytes = bytes.map_err(|_| "!!binary value contains invalid base64 data")?;
        return Ok(String::from_utf8_lossy(&bytes).into());
    }

    let tag = tag.and_then(Tag::core_suffix);
    match tag {
        Some("str") => return Ok(Value::String(text.into())),
        Some("null") => return Ok(Value::Null),
        None if !style.is_plain() => return Ok(Value::String(text.into())),
        _ => {}
    }
    let resolved = resolve(text);
    let fits = match (tag, &resolved) {
        (Some("int"), Value::Number(n)) => n.is_i64() || n.is_u64(),
        (Some("float"), Value::Number(_)) | (Some("bool"), Value::Bool(_)) => true,
        (Some("int" | "float" | "bool"), _) => false,
        _ => true,
    };
    if fits { Ok(resolved) } else { Err(format!("cannot decode !!str `{text}` as a !!{}", tag.unwrap_or(""))) }
}

/// Whether a plain scalar is read as a string. Times are not.
pub fn is_text(plain: &str) -> bool {
    resolve(plain).is_string() && !is_time(plain)
}

/// `2026-1-2`, optionally with a time of day after `T`, `t` or a blank.
pub fn is_time(text: &str) -> bool {
    // Every scalar of a file comes here, and some are whole dashboards.
    if text.as_bytes().get(4) != Some(&b'-') {
        return false;
    }
    let (date, clock) = match text.find(['T', 't', ' ']) {
        Some(at) => (text.get(..at).unwrap_or(""), text.get(at + 1..)),
        None => (text, None),
    };
    let number =
        |part: &str, maximum: usize| (1..=maximum).contains(&part.len()) && part.bytes().all(|b| b.is_ascii_digit());
    let parts: Vec<&str> = date.split('-').collect();
    let is_date = matches!(parts.as_slice(), [year, month, day] if year.len() == 4 && number(year, 4) &&
    number(month, 2) && number(day, 2));
    let is_clock = |clock: &str| {
        let bare = clock.find(['Z', '+', '-']).and_then(|end| clock.get(..end)).unwrap_or(clock);
        let bare = bare.split('.').next().unwrap_or(bare);
        bare.split(':').count() == 3 && bare.split(':').all(|part| number(part, 2))
    };
    is_date && clock.is_none_or(is_clock)
}

/// The value of a plain scalar in YAML 1.1, as go-yaml reads it.
pub fn resolve(text: &str) -> Value {
    match text {
        "" | "~" | "null" | "Null" | "NULL" => return Value::Null,
        "y" | "Y" | "yes" | "Yes" | "YES" | "true" | "True" | "TRUE" | "on" | "On" | "ON" => return Value::Bool(true),
        "n" | "N" | "no" | "No" | "NO" | "false" | "False" | "FALSE" | "off" | "Off" | "OFF" => {
            return Value::Bool(false);
        }
        _ => {}
    }
    if text.starts_with(|c: char| c.is_ascii_digit() || matches!(c, '+' | '-' | '.')) {
        let plain = text.replace('_', "");
        if let Ok(number) = strconv::parse_int(&plain, 0, 64) {
            return number.into();
        }
        if let Ok(number) = strconv::parse_uint(&plain, 0, 64) {
            return number.into();
        }
        if is_float(&plain)
            && let Ok(float) = plain.parse::<f64>()
            && let Some(number) = Number::from_f64(float)
        {
            let whole = float as i64;
            let is_whole = whole as f64 == float && whole.unsigned_abs() < 1 << 53;
            return Value::Number(if is_whole { whole.into() } else { number });
        }
    }
    Value::String(text.into())
}

/// The value of a scalar in YAML 1.2, as yq reads it. A key stays as it is written.
pub(super) fn resolve_1_2(scalar: &Scalar<'_>) -> Value {
    let text = scalar.text;
    if scalar.is_key || !scalar.is_plain {
        return text.into();
    }
    match resolve(text) {
        Value::Bool(_) if !text.eq_ignore_ascii_case("true") && !text.eq_ignore_ascii_case("false") => text.into(),
        Value::Number(number) => {
            let digits = text.replace('_', "");
            if let Ok(whole) = digits.parse::<i64>() {
                whole.into()
            } else if let Ok(float) = digits.parse::<f64>()
                && digits.contains(['.', 'e', 'E'])
            {
                float.into()
            } else {
                number.into()
            }
        }
        other => other,
    }
}

/// `[-+]?(\.[0-9]+|[0-9]+(\.[0-9]*)?)([eE][-+]?[0-9]+)?`
fn is_float(text: &str) -> bool {
    let text = text.strip_prefix(['+', '-']).unwrap_or(text);
    let (mantissa, exponent) = match text.find(['e', 'E']) {
        Some(at) => (text.get(..at).unwrap_or(""), text.get(at + 1..)),
        None => (text, None),
    };
    let digits = |t: &str| !t.is_empty() && t.bytes().all(|b| b.is_ascii_digit());
    let exponent_ok = exponent.is_none_or(|e| digits(e.strip_prefix(['+', '-']).unwrap_or(e)));
    let mantissa_ok = match mantissa.split_once('.') {
        None => digits(mantissa),
        Some(("", fraction)) => digits(fraction),
        Some((whole, fraction)) => digits(whole) && (fraction.is_empty() || digits(fraction)),
    };
    mantissa_ok && exponent_ok
}
