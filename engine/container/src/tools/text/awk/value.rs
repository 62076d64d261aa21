//! Values of `awk`: strings, numbers, and input that is both.

use std::cmp::Ordering;

use crate::budget::MEMORY;
use crate::tools::format::{Conversion, Number, Part, parts};

#[derive(Clone, PartialEq, Debug, Default)]
pub(super) enum Value {
    /// A variable that was never set: 0 and the empty string.
    #[default]
    Unset,
    Number(f64),
    Text(String),
    /// Text from the input, which is compared as a number if it looks like one.
    Input(String),
}

impl Value {
    pub fn number(&self) -> f64 {
        match self {
            Value::Unset => 0.0,
            Value::Number(number) => *number,
            Value::Text(text) | Value::Input(text) => leading_number(text).0,
        }
    }

    /// The text, with numbers as `format` says. `mawk`: whole numbers above 2^31 are not written out.
    pub fn text(&self, format: &str, mawk: bool) -> String {
        match self {
            Value::Unset => String::new(),
            Value::Text(text) | Value::Input(text) => text.clone(),
            Value::Number(number) => {
                let maximum = if mawk { 2_147_483_647.0 } else { 1e16 };
                if *number == number.trunc() && number.abs() <= maximum {
                    return format!("{}", *number as i64);
                }
                match parts(format).into_iter().next() {
                    Some(Part::Conversion(conversion)) => conversion.float(*number),
                    _ => number.to_string(),
                }
            }
        }
    }

    pub fn is_true(&self) -> bool {
        match self {
            Value::Unset => false,
            Value::Number(number) => *number != 0.0,
            Value::Text(text) => !text.is_empty(),
            Value::Input(text) => as_number(text).map_or(!text.is_empty(), |number| number != 0.0),
        }
    }

    /// The number, if the value is compared as one.
    fn numeric(&self) -> Option<f64> {
        match self {
            Value::Unset => Some(0.0),
            Value::Number(number) => Some(*number),
            Value::Text(_) => None,
            Value::Input(text) => as_number(text),
        }
    }

    pub fn compare(&self, other: &Value, text: impl Fn(&Value) -> String) -> Ordering {
        match (self.numeric(), other.numeric()) {
            (Some(a), Some(b)) => a.partial_cmp(&b).unwrap_or(Ordering::Equal),
            _ => text(self).cmp(&text(other)),
        }
    }
}

impl From<f64> for Value {
    fn from(number: f64) -> Self {
        Value::Number(number)
    }
}

impl From<bool> for Value {
    fn from(it: bool) -> Self {
        Value::Number(f64::from(u8::from(it)))
    }
}

/// The number if the whole text is one.
fn as_number(text: &str) -> Option<f64> {
    let (number, length) = leading_number(text);
    (length > 0 && text[length..].trim().is_empty()).then_some(number)
}

/// The number at the beginning of a text, and where it ends.
fn leading_number(text: &str) -> (f64, usize) {
    let start = text.len() - text.trim_start().len();
    let digits = |from: usize| from + text[from..].bytes().take_while(u8::is_ascii_digit).count();
    let first = start + usize::from(text[start..].starts_with(['+', '-']));
    let mut end = digits(first);
    let mut found = end > first;
    if text[end..].starts_with('.') {
        let decimals = digits(end + 1);
        found |= decimals > end + 1;
        end = decimals;
    }
    if !found {
        return (0.0, 0);
    }
    if text[end..].starts_with(['e', 'E']) {
        let from = end + 1 + usize::from(text[end + 1..].starts_with(['+', '-']));
        if digits(from) > from {
            end = digits(from);
        }
    }
    (text[start..end].parse().unwrap_or(0.0), end)
}

/// `sprintf`.
pub(super) fn sprintf(format: &str, values: &[Value], text: impl Fn(&Value) -> String) -> String {
    let mut out = String::new();
    let mut rest = values.iter();
    for part in parts(format) {
        if out.len() > MEMORY {
            break;
        }
        let mut conversion = match part {
            Part::Text(text) => {
                out.push_str(&text);
                continue;
            }
            Part::Conversion(conversion) => conversion,
        };
        conversion.fill(|| rest.next().map_or(0, |value| value.number() as i64));
        let value = rest.next().cloned().unwrap_or_default();
        out.push_str(&match conversion.kind {
            'd' | 'i' | 'u' | 'o' | 'x' | 'X' => integer(&conversion, value.number()),
            'f' | 'F' | 'e' | 'E' | 'g' | 'G' => conversion.float(value.number()),
            'c' => match value {
                Value::Number(code) => conversion.text(&char::from_u32(code as u32).unwrap_or(' ').to_string()),
                value => conversion.text(&text(&value).chars().take(1).collect::<String>()),
            },
            _ => conversion.text(&text(&value)),
        });
    }
    out
}

fn integer(conversion: &Conversion, number: f64) -> String {
    if number.abs() < 9.2e18 {
        return conversion.integer(number as i64);
    }
    Conversion { kind: 'f', precision: Some(Number::Is(0)), ..conversion.clone() }.float(number)
}
