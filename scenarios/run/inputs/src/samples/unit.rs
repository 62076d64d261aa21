//! Units as Kubernetes, Grafana and people write them. Upper and lower case differ in symbols, but not in words.

use super::{is_among, time};

/// What the values of a series measure.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Measure {
    /// In cores.
    Cpu,
    /// In bytes.
    Memory,
    /// In requests a second.
    Rate,
    /// A custom or external metric, in any of these units, in seconds, bytes a second or percent.
    Metric,
}

/// The symbols, the words and the factor of each prefix.
const PREFIXES: [(&str, &str, f64); 13] = [
    ("n", "nano", 1e-9),
    ("u µ μ", "micro", 1e-6),
    ("m", "milli", 1e-3),
    ("k K", "kilo thousand thousands", 1e3),
    ("M Mil", "mega million millions", 1e6),
    ("G Bil", "giga billion billions", 1e9),
    ("T", "tera", 1e12),
    ("P", "peta", 1e15),
    ("Ki", "kibi", (1_u64 << 10) as f64),
    ("Mi", "mebi", (1_u64 << 20) as f64),
    ("Gi", "gibi", (1_u64 << 30) as f64),
    ("Ti", "tebi", (1_u64 << 40) as f64),
    ("Pi", "pebi", (1_u64 << 50) as f64),
];

/// What a rate counts.
const EVENTS: &str = "req reqs request requests r op ops operations c count counts rd reads wr writes msg msgs \
    messages io evt events rec records rows p packets hits calls queries jobs tx transactions 1";
pub(super) const PERCENT: &str = "% percent percentage pct";

impl Measure {
    /// The factor from a unit with its prefix to the base unit.
    pub(super) fn factor(self, unit: &str) -> Option<f64> {
        let with_prefix = |(symbols, words, factor): &(&str, &str, f64)| {
            let after_symbol = symbols.split(' ').filter_map(|symbol| unit.strip_prefix(symbol));
            let after_word = words.split(' ').filter_map(|word| after(unit, word));
            // `mB` is a misspelling, not a thousandth of a byte.
            let is_meant = |base: &&str| *factor > 1.0 || !base.starts_with(['b', 'B']);
            let base = after_symbol.chain(after_word).filter(is_meant).find_map(|base| self.base(base.trim_start()))?;
            Some(factor * base)
        };
        self.base(unit).or_else(|| PREFIXES.iter().find_map(with_prefix))
    }

    /// Whether it is a unit if upper and lower case are ignored, as `mb` is.
    pub(super) fn resembles(self, unit: &str) -> bool {
        let symbols = PREFIXES.iter().flat_map(|(symbols, ..)| symbols.split(' '));
        let mut bases = symbols.filter_map(|symbol| after(unit, symbol));
        self.factor(unit).is_some() || bases.any(|base| self.base(&base.to_uppercase()).is_some())
    }

    fn base(self, unit: &str) -> Option<f64> {
        let (measure, factor) = match unit {
            "" => return Some(1.0),
            "B" => (Measure::Memory, 1.0),
            _ if is_among(unit, "byte bytes") => (Measure::Memory, 1.0),
            _ if is_among(unit, "core cores cpu cpus vcpu vcpus") => (Measure::Cpu, 1.0),
            _ if is_among(unit, "rps qps tps ops iops reqps") => (Measure::Rate, 1.0),
            _ if is_among(unit, "rpm qpm tpm opm") => (Measure::Rate, 1.0 / 60.0),
            _ if is_among(unit, "rph qph") => (Measure::Rate, 1.0 / 3_600.0),
            _ if is_among(unit, "s sec second seconds bps bit bits") => (Measure::Metric, 1.0),
            _ if is_among(unit, PERCENT) => (Measure::Metric, 1.0),
            _ => rate(unit)?,
        };
        // The target of a metric is in the metric's own unit, also if that is per minute or percent.
        if self == Measure::Metric { Some(1.0) } else { (self == measure).then_some(factor) }
    }

    /// Its name with examples, for messages.
    pub(super) fn units(self) -> &'static str {
        match self {
            Measure::Cpu => "CPU, such as cores or m",
            Measure::Memory => "memory, such as bytes, MB or GiB",
            Measure::Rate => "a rate, such as req/s, req/min or req/5m",
            Measure::Metric => "a metric, such as K, req/s or ms",
        }
    }

    /// The unit that leaves numbers as they are.
    pub(super) fn base_unit(self) -> &'static str {
        match self {
            Measure::Cpu => "cores",
            Measure::Memory => "bytes",
            Measure::Rate => "req/s",
            Measure::Metric => "",
        }
    }
}

/// Whether it is a prefix without a unit, such as `k` or `millions`.
pub(super) fn is_prefix(text: &str) -> bool {
    PREFIXES.iter().any(|(symbols, words, _)| is_among(text, symbols) || is_among(text, words))
}

/// Reads `req/h`, `requests per 5 minutes` or `B/s`.
fn rate(unit: &str) -> Option<(Measure, f64)> {
    let unit = unit.to_lowercase();
    let (counted, period) = unit.split_once('/').or_else(|| unit.split_once("per "))?;
    let measure = match counted.trim() {
        "b" | "bytes" | "bit" | "bits" => Measure::Metric,
        counted if counted.is_empty() || is_among(counted, EVENTS) => Measure::Rate,
        _ => return None,
    };

    let period = period.trim();
    let (count, name) = period.split_at(period.find(|c: char| !c.is_ascii_digit())?);
    let count: f64 = if count.is_empty() { 1.0 } else { count.parse().ok().filter(|count| *count > 0.0)? };
    Some((measure, 1e9 / (count * time::length_of(name.trim())? as f64)))
}

/// What follows a beginning in any case.
fn after<'a>(text: &'a str, beginning: &str) -> Option<&'a str> {
    let (start, rest) = text.split_at_checked(beginning.len())?;
    start.eq_ignore_ascii_case(beginning).then_some(rest)
}
