//! Reads the value of a sample: a number as any locale writes it, with a unit as Kubernetes or Grafana writes it.

use super::Cause;

/// What the values of a series measure.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Measure {
    /// In cores.
    Cpu,
    /// In bytes.
    Memory,
    /// In requests a second.
    Rate,
    /// A custom or external metric, in any of these units or in seconds.
    Metric,
}

/// A cell with a number.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Number {
    /// With the decimal mark that it shows, if it does.
    Sure(f64, Option<char>),
    /// Like `1,234`: its value if this mark is the decimal one. Otherwise it is a thousand times that.
    Either(f64, char),
}

/// What exports write where there is no value, in lower case.
const ABSENT: [&str; 13] =
    ["", "-", "–", "nan", "null", "none", "undefined", "na", "n/a", "#n/a", "no data", "inf", "+inf"];

const PREFIXES: [(&str, f64); 19] = [
    ("", 1.0),
    ("n", 1e-9),
    ("u", 1e-6),
    ("µ", 1e-6),
    ("m", 1e-3),
    ("milli", 1e-3),
    ("k", 1e3),
    ("K", 1e3),
    ("M", 1e6),
    ("Mil", 1e6),
    ("G", 1e9),
    ("Bil", 1e9),
    ("T", 1e12),
    ("P", 1e15),
    ("Ki", (1_u64 << 10) as f64),
    ("Mi", (1_u64 << 20) as f64),
    ("Gi", (1_u64 << 30) as f64),
    ("Ti", (1_u64 << 40) as f64),
    ("Pi", (1_u64 << 50) as f64),
];

impl Measure {
    /// The factor from a unit with its prefix to the base unit.
    pub(super) fn factor(self, unit: &str) -> Option<f64> {
        let with = |(prefix, factor): &(&str, f64)| Some(factor * self.base(unit.strip_prefix(prefix)?.trim_start())?);
        PREFIXES.iter().find_map(with)
    }

    /// The factor of the plain numbers below a heading. Its brackets hold a unit or any remark, but a unit that does
    /// not fit must not pass for a remark: `None`.
    pub(super) fn factor_in(self, heading: &str) -> Option<f64> {
        let bracket = heading.strip_suffix([')', ']']).and_then(|rest| rest.rsplit_once(['(', '[']));
        let Some(unit) = bracket.map(|(_, unit)| unit.trim()) else { return Some(1.0) };
        let lower = unit.to_lowercase();
        let is_base = |base: &str| matches!(base, "b" | "cpus" | "vcpu") || Measure::Metric.base(base).is_some();
        let after = |(prefix, _): &(&str, f64)| lower.strip_prefix(&prefix.to_lowercase()).map(str::trim_start);
        let is_unit = lower.contains('%') || lower == "percent" || PREFIXES.iter().filter_map(after).any(is_base);
        self.factor(unit).or((!is_unit).then_some(1.0))
    }

    fn base(self, unit: &str) -> Option<f64> {
        let is_word = |text: &str| text.chars().all(char::is_alphabetic);
        let (measure, factor) = match (unit, unit.split_once('/')) {
            ("", _) => return Some(1.0),
            ("core" | "cores" | "CPU" | "CPUs" | "cpu" | "vCPU", _) => (Measure::Cpu, 1.0),
            ("B" | "bytes", _) => (Measure::Memory, 1.0),
            ("rps" | "qps" | "ops" | "reqps", _) => (Measure::Rate, 1.0),
            ("rpm" | "opm", _) => (Measure::Rate, 1.0 / 60.0),
            (_, Some(("" | "req" | "requests" | "ops" | "c" | "rd" | "wr" | "msg", per))) if is_word(per) => {
                match per {
                    "s" | "sec" => (Measure::Rate, 1.0),
                    "m" | "min" => (Measure::Rate, 1.0 / 60.0),
                    _ => return None,
                }
            }
            ("s", _) => (Measure::Metric, 1.0),
            _ => return None,
        };
        // The target of a metric is in the metric's own unit, also if that is per minute.
        if self == Measure::Metric { Some(1.0) } else { (self == measure).then_some(factor) }
    }

    pub(super) fn units(self) -> &'static str {
        match self {
            Measure::Cpu => "CPU, such as 0.25 or 250m",
            Measure::Memory => "memory, such as 512Mi or 1.5 GiB",
            Measure::Rate => "a rate, such as 12 req/s or 1.2K req/m",
            Measure::Metric => "a metric, such as 1.2K, 12 req/s or 250 ms",
        }
    }
}

/// Reads a cell; `None` if it has no value. `plain` is the factor of a number without a unit.
pub(super) fn read(cell: &str, measure: Measure, plain: f64) -> Result<Option<Number>, Cause> {
    let cell = cell.trim();
    if ABSENT.iter().any(|absent| cell.eq_ignore_ascii_case(absent)) {
        return Ok(None);
    }
    let unsigned = cell.strip_prefix(['+', '-', '−']).unwrap_or(cell);
    let is_grouping = |c: char| c.is_whitespace() || matches!(c, '\'' | '’');
    let end = unsigned.find(|c: char| !c.is_ascii_digit() && !matches!(c, '.' | ',') && !is_grouping(c));
    let (digits, rest) = unsigned.split_at(end.unwrap_or(unsigned.len()));
    let (exponent, unit) = exponent(rest);
    let mut groups = digits.trim_end().split(is_grouping).skip(1);
    let is_grouped = groups.all(|group| group.split(['.', ',']).next().is_some_and(|group| group.len() == 3));
    let number = is_grouped.then(|| number(&digits.replace(is_grouping, ""), exponent)).flatten();
    let number = number.ok_or_else(|| Cause::Number(cell.to_owned()))?;
    let factor = match unit.trim() {
        "" => plain,
        unit => measure.factor(unit).ok_or_else(|| Cause::Unit(cell.to_owned(), measure.units()))?,
    };
    match number {
        Number::Sure(value, _) | Number::Either(value, _) if value > 0.0 && cell.starts_with(['-', '−']) => {
            Err(Cause::Negative(cell.to_owned()))
        }
        Number::Sure(value, mark) => Ok(Some(Number::Sure(value * factor, mark))),
        Number::Either(value, mark) => Ok(Some(Number::Either(value * factor, mark))),
    }
}

/// Splits `e-3` from the start of a text.
fn exponent(text: &str) -> (&str, &str) {
    let Some(signed) = text.strip_prefix(['e', 'E']) else { return ("", text) };
    let digits = signed.strip_prefix(['+', '-']).unwrap_or(signed);
    let rest = digits.trim_start_matches(|c: char| c.is_ascii_digit());
    if rest.len() == digits.len() { ("", text) } else { text.split_at(text.len() - rest.len()) }
}

/// Reads digits with points and commas.
fn number(text: &str, exponent: &str) -> Option<Number> {
    let value = |whole: &str, fraction: &str| {
        format!("{whole}.{fraction}{exponent}").parse::<f64>().ok().filter(|value| value.is_finite())
    };
    let Some(place) = text.rfind(['.', ',']) else { return Some(Number::Sure(value(text, "")?, None)) };
    let (before, after) = (&text[..place], &text[place + 1..]);
    let (mark, other) = if text[place..].starts_with('.') { ('.', ',') } else { (',', '.') };
    let ungrouped =
        |text: &str, by: char| text.split(by).skip(1).all(|group| group.len() == 3).then(|| text.replace(by, ""));
    if before.contains(mark) {
        return Some(Number::Sure(value(&ungrouped(text, mark)?, "")?, Some(other)));
    }
    let as_decimal = value(&ungrouped(before, other)?, after)?;
    let may_group =
        after.len() == 3 && (1..=3).contains(&before.len()) && !before.starts_with('0') && exponent.is_empty();
    Some(if may_group { Number::Either(as_decimal, mark) } else { Number::Sure(as_decimal, Some(mark)) })
}
