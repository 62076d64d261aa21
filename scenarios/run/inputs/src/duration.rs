//! Durations as scripts write them: Go's syntax, `1m30s`, `250ms`, `1.5h`, as kubectl's own flags take it.
//!
//! Left out, with an error: negative durations, which no function here can use.

pub use go::time::format_duration as text;
use go::time::{DurationError, parse_duration};

/// Virtual time: a duration, or an instant since the script's time zero. [ns]
pub type Nanos = u64;

/// Reads a Go duration such as `1m30s`; the error is a sentence for the user.
pub fn parse(text: &str) -> Result<Nanos, String> {
    let text = text.trim();
    let problem = match parse_duration(text) {
        Ok(ns) => return u64::try_from(ns).map_err(|_| format!("the duration \"{text}\" is negative")),
        Err(_) if text.is_empty() => {
            return Err("a duration cannot be empty: write it like \"15s\", \"1m30s\" or \"250ms\"".into());
        }
        Err(DurationError::MissingUnit(_)) => {
            let mut numbers = text.rsplit(|c: char| c != '.' && !c.is_ascii_digit()).filter(|part| !part.is_empty());
            let number = numbers.next().unwrap_or_default();
            format!("the unit is missing after {number} (write \"{number}s\" for seconds)")
        }
        Err(DurationError::UnknownUnit { unit, .. }) => {
            format!("unknown unit \"{unit}\" (units are ns, us, ms, s, m, h)")
        }
        Err(DurationError::Invalid(_)) => "write numbers with units, such as \"1m30s\", for at most 292 years".into(),
    };
    Err(format!("\"{text}\" is not a duration: {problem}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn errors_say_what_to_write() {
        assert_eq!(
            parse("15").unwrap_err(),
            "\"15\" is not a duration: the unit is missing after 15 (write \"15s\" for seconds)"
        );
        assert_eq!(
            parse("3 days").unwrap_err(),
            "\"3 days\" is not a duration: unknown unit \" days\" (units are ns, us, ms, s, m, h)"
        );
        assert!(parse("1.2.3s").is_err() && parse("s").is_err() && parse("-1s").is_err() && parse("").is_err());
        assert!(parse("99999999999999h").unwrap_err().contains("at most 292 years"));
    }
}
