//! Numbers for people: about four digits.

/// `0.0123`, `3.45`, `1235`, `12,345,678`: at most four digits that matter after the point.
pub fn number(value: f64) -> String {
    let size = value.abs();
    let decimals = match size {
        _ if size >= 1e16 => return format!("{value:.2e}"),
        _ if size >= 1_000.0 || value.fract() == 0.0 => 0,
        _ if size >= 100.0 => 1,
        _ if size >= 10.0 => 2,
        _ if size >= 1.0 => 3,
        _ if size >= 0.001 => 4,
        _ => return format!("{value:.2e}"),
    };
    let text = format!("{value:.decimals$}");
    match text.contains('.') {
        true => text.trim_end_matches('0').trim_end_matches('.').to_owned(),
        false => text,
    }
}

/// A share as `97 %`. Only none and all are 0 and 100.
pub fn percent(share: f64) -> String {
    match share * 100.0 {
        percent if percent == 0.0 || percent == 100.0 => format!("{percent:.0} %"),
        percent if !(1.0..=99.0).contains(&percent) => format!("{percent:.1} %"),
        percent => format!("{percent:.0} %"),
    }
}

/// `3.1 – 4.2`; an unknown end is a question mark.
pub fn range(low: Option<f64>, high: Option<f64>, unit: &str) -> String {
    let end = |value: Option<f64>| value.map_or("?".to_owned(), number);
    format!("{} – {}{unit}", end(low), end(high))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_have_about_four_digits() {
        let numbers = [0.0, 0.1 + 0.2, 3.0, 12.345_6, 123.456, 98_765.4, -2.5, 0.000_012_3, 1e15];
        let texts = ["0", "0.3", "3", "12.35", "123.5", "98765", "-2.5", "1.23e-5", "1000000000000000"];
        assert_eq!(numbers.map(number), texts);
        assert_eq!(number(1e300), "1.00e300");
        assert_eq!([0.0, 0.004, 0.5, 0.996, 1.0].map(percent), ["0 %", "0.4 %", "50 %", "99.6 %", "100 %"]);
        assert_eq!(range(None, Some(2.0), " s"), "? – 2 s");
    }
}
