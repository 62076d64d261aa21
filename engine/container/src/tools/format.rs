//! Conversions of C's `printf`, for `printf`, `awk`, `seq` and others.
//!
//! Models: POSIX's file format notation, with the output of glibc.
//! The crates for this compute floating-point digits with platform maths; the standard library's are exact.
//! Left out, with an error: `%a`.

/// A conversion such as `%-5.2f`.
#[derive(Clone, Debug, Default)]
pub(super) struct Conversion {
    pub left: bool,
    pub plus: bool,
    pub space: bool,
    pub alternative: bool,
    pub zeros: bool,
    pub width: Number,
    pub precision: Option<Number>,
    /// `d`, `s`, `f` …
    pub kind: char,
}

/// A width or precision, which may be taken from the arguments.
#[derive(Clone, Copy, PartialEq, Debug)]
pub(super) enum Number {
    Is(usize),
    Argument,
}

impl Default for Number {
    fn default() -> Self {
        Number::Is(0)
    }
}

/// A part of a format string.
#[derive(Clone, Debug)]
pub(super) enum Part {
    Text(String),
    Conversion(Conversion),
}

/// Most digits that a precision may ask for; Rust's formats end at 65,535.
const MAX_DIGITS: usize = 65_000;
/// A wider field is cut to this, which still exceeds the budget when it is printed or assigned. [characters]
const WIDEST: usize = crate::budget::MEMORY + 1;

/// Splits a format into its parts. `%%` is text.
pub(super) fn parts(format: &str) -> Vec<Part> {
    let mut parts = Vec::new();
    let mut text = String::new();
    let mut rest = format.chars().peekable();
    while let Some(c) = rest.next() {
        if c != '%' || rest.peek().is_none() {
            text.push(c);
            continue;
        }
        if rest.peek() == Some(&'%') {
            text.extend(rest.next());
            continue;
        }
        let mut conversion = Conversion::default();
        while let Some(flag) = rest.next_if(|c| "-+ #0".contains(*c)) {
            match flag {
                '-' => conversion.left = true,
                '+' => conversion.plus = true,
                ' ' => conversion.space = true,
                '#' => conversion.alternative = true,
                _ => conversion.zeros = true,
            }
        }
        let number = |rest: &mut std::iter::Peekable<std::str::Chars<'_>>| {
            if rest.next_if_eq(&'*').is_some() {
                return Number::Argument;
            }
            let mut value = 0;
            while let Some(digit) = rest.peek().and_then(|c| c.to_digit(10)) {
                rest.next();
                value = (value * 10 + digit as usize).min(WIDEST);
            }
            Number::Is(value)
        };
        conversion.width = number(&mut rest);
        conversion.precision = rest.next_if_eq(&'.').map(|_| number(&mut rest));
        // Lengths of numbers in C, which stand before a letter.
        while rest.peek().is_some_and(|c| "hlLqjzt".contains(*c))
            && rest.clone().nth(1).is_some_and(|next| next.is_ascii_alphabetic())
        {
            rest.next();
        }
        conversion.kind = rest.next().unwrap_or_default();
        if !text.is_empty() {
            parts.push(Part::Text(std::mem::take(&mut text)));
        }
        parts.push(Part::Conversion(conversion));
    }
    if !text.is_empty() {
        parts.push(Part::Text(text));
    }
    parts
}

impl Conversion {
    /// Width or precision from the arguments; a negative width means left-justified.
    pub fn fill(&mut self, mut argument: impl FnMut() -> i64) {
        if self.width == Number::Argument {
            let width = argument();
            self.left |= width < 0;
            self.width = Number::Is(usize::try_from(width.unsigned_abs()).unwrap_or(WIDEST).min(WIDEST));
        }
        if self.precision == Some(Number::Argument) {
            self.precision = usize::try_from(argument()).ok().map(|precision| Number::Is(precision.min(WIDEST)));
        }
    }

    fn precision(&self) -> Option<usize> {
        self.precision
            .map(|precision| if let Number::Is(precision) = precision { precision.min(MAX_DIGITS) } else { 0 })
    }

    fn padded(&self, text: &str, zeros: bool) -> String {
        let Number::Is(width) = self.width else { return text.to_owned() };
        let missing = width.saturating_sub(text.chars().count());
        if self.left {
            return format!("{text}{}", " ".repeat(missing));
        }
        if !zeros {
            return format!("{}{text}", " ".repeat(missing));
        }
        let digits = text.find(|c: char| !"+- ".contains(c)).unwrap_or(0);
        let digits = if text[digits..].starts_with("0x") { digits + 2 } else { digits };
        format!("{}{}{}", &text[..digits], "0".repeat(missing), &text[digits..])
    }

    pub fn text(&self, text: &str) -> String {
        let end =
            self.precision().and_then(|maximum| text.char_indices().nth(maximum)).map_or(text.len(), |(end, _)| end);
        self.padded(&text[..end], false)
    }

    /// `d`, `i`, `u`, `o`, `x` and `X`.
    pub fn integer(&self, value: i64) -> String {
        let bits = value as u64;
        let digits = match self.kind {
            'u' => bits.to_string(),
            'o' => format!("{bits:o}"),
            'x' => format!("{bits:x}"),
            'X' => format!("{bits:X}"),
            _ => value.unsigned_abs().to_string(),
        };
        let digits = match self.precision() {
            Some(0) if value == 0 => String::new(),
            Some(minimum) => format!("{}{digits}", "0".repeat(minimum.saturating_sub(digits.len()))),
            None => digits,
        };
        let prefix = match self.kind {
            'x' | 'X' if self.alternative && value != 0 => format!("0{}", self.kind),
            'o' if self.alternative && !digits.starts_with('0') => "0".to_owned(),
            'd' | 'i' => self.sign(value < 0).to_owned(),
            _ => String::new(),
        };
        self.padded(&format!("{prefix}{digits}"), self.zeros && self.precision.is_none())
    }

    fn sign(&self, negative: bool) -> &'static str {
        match (negative, self.plus, self.space) {
            (true, ..) => "-",
            (_, true, _) => "+",
            (_, _, true) => " ",
            _ => "",
        }
    }

    /// `f`, `e`, `g` and their capitals.
    pub fn float(&self, value: f64) -> String {
        let sign = self.sign(value.is_sign_negative());
        let magnitude = value.abs();
        let precision = self.precision().unwrap_or(6);
        let text = match self.kind.to_ascii_lowercase() {
            _ if value.is_nan() => "nan".to_owned(),
            _ if value.is_infinite() => "inf".to_owned(),
            'f' => format!("{magnitude:.precision$}"),
            'e' => scientific(magnitude, precision),
            _ => self.general(magnitude, precision.max(1)),
        };
        let text = if self.kind.is_ascii_uppercase() { text.to_uppercase() } else { text };
        self.padded(&format!("{sign}{text}"), self.zeros && value.is_finite())
    }

    fn general(&self, value: f64, precision: usize) -> String {
        let exponent = exponent(value, precision - 1);
        let text = if exponent < -4 || exponent >= precision as i32 {
            scientific(value, precision - 1)
        } else {
            format!("{value:.*}", (precision as i32 - 1 - exponent) as usize)
        };
        if self.alternative || !text.contains('.') {
            return text;
        }
        let (number, power) = text.find('e').map_or((text.as_str(), ""), |at| text.split_at(at));
        format!("{}{power}", number.trim_end_matches('0').trim_end_matches('.'))
    }
}

/// The decimal exponent after rounding to `precision` digits behind the point.
fn exponent(value: f64, precision: usize) -> i32 {
    let text = format!("{value:.precision$e}");
    text.split_once('e').and_then(|(_, exponent)| exponent.parse().ok()).unwrap_or(0)
}

/// `1.5e+03`.
fn scientific(value: f64, precision: usize) -> String {
    let text = format!("{value:.precision$e}");
    let (number, _) = text.split_once('e').unwrap_or((&text, ""));
    let exponent = exponent(value, precision);
    let sign = if exponent < 0 { '-' } else { '+' };
    format!("{number}e{sign}{:02}", exponent.abs())
}

/// A number as `%.6g` prints it.
pub(super) fn short(value: f64) -> String {
    Conversion { kind: 'g', ..Conversion::default() }.float(value)
}

/// Replaces backslash escapes. Returns the bytes, and whether `\c` ended the output.
pub(super) fn unescaped(text: &str, octal_needs_zero: bool) -> (Vec<u8>, bool) {
    let mut out = Vec::new();
    let bytes = text.as_bytes();
    let mut at = 0;
    while let Some(byte) = bytes.get(at).copied() {
        at += 1;
        let Some(escape) = bytes.get(at).copied().filter(|_| byte == b'\\') else {
            out.push(byte);
            continue;
        };
        at += 1;
        let digits = |from: usize, radix: u32, maximum: usize| {
            let count = bytes[from..].iter().take(maximum).take_while(|c| char::from(**c).is_digit(radix)).count();
            let digits = std::str::from_utf8(&bytes[from..from + count]).unwrap_or("");
            (u32::from_str_radix(digits, radix).unwrap_or(0) as u8, from + count)
        };
        match escape {
            b'a' => out.push(7),
            b'b' => out.push(8),
            b'e' => out.push(27),
            b'f' => out.push(12),
            b'n' => out.push(b'\n'),
            b'r' => out.push(b'\r'),
            b't' => out.push(b'\t'),
            b'v' => out.push(11),
            b'\\' => out.push(b'\\'),
            b'c' => return (out, true),
            b'x' => {
                let (value, end) = digits(at, 16, 2);
                if end == at {
                    out.extend(b"\\x")
                } else {
                    out.push(value)
                }
                at = end;
            }
            b'0' if octal_needs_zero => {
                let (value, end) = digits(at, 8, 3);
                out.push(value);
                at = end;
            }
            b'0'..=b'7' => {
                let (value, end) = digits(at - 1, 8, 3);
                out.push(value);
                at = end;
            }
            other => out.extend([b'\\', other]),
        }
    }
    (out, false)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_look_as_c_prints_them() {
        let shown = |format: &str, value: f64| match &parts(format)[0] {
            Part::Conversion(conversion) if "dxo".contains(conversion.kind) => conversion.integer(value as i64),
            Part::Conversion(conversion) => conversion.float(value),
            Part::Text(text) => text.clone(),
        };
        for (format, value, expected) in [
            ("%5.2f", 1.005, " 1.00"),
            ("%-8g|", 1e6, "1e+06   "),
            ("%g", 100_000.0, "100000"),
            ("%.10g", 0.1 + 0.2, "0.3"),
            ("%g", 1e-5, "1e-05"),
            ("%e", 12345.678, "1.234568e+04"),
            ("%05d", -42.0, "-0042"),
            ("%+d", 7.0, "+7"),
            ("%#x", 255.0, "0xff"),
            ("%.3d", 7.0, "007"),
            ("%G", f64::INFINITY, "INF"),
        ] {
            assert_eq!(shown(format, value), expected, "{format}");
        }
        assert_eq!(unescaped("a\\tb\\101\\x41\\q\\c?", false), (b"a\tbAA\\q".to_vec(), true));
    }
}
