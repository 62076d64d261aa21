//! The form of a component's table, and what its rows read.

use wavetank_engine::kernel::Duration;
use wavetank_engine::setup::Setup;

use super::error::SettingError;
use super::flags;
use crate::hints;

/// The largest number of Go's `int32`.
pub(super) const MAX: f64 = i32::MAX as f64;
/// Longer durations could overflow the clock: ten years. [s]
const LONGEST: f64 = 87_600.0 * 3_600.0;

#[derive(Debug)]
pub struct Component {
    pub name: &'static str,
    /// The map of `cluster(…)` that has the aliases of its rows.
    pub(super) aliases_in: &'static str,
    /// They are applied in this order.
    pub rows: &'static [Row],
    pub(super) rules: &'static [Rule],
}

#[derive(Clone, Copy, Debug)]
pub struct Row {
    /// The flag without its dashes, or the field if there is no flag.
    pub name: &'static str,
    /// Its path in the component's configuration file.
    pub field: Option<&'static str>,
    pub(super) alias: Option<&'static str>,
    /// As on a command line; empty if it is not set by default.
    pub default: &'static str,
    /// Another usual value.
    pub example: &'static str,
    pub meaning: &'static str,
    pub(super) form: Form,
    /// The lowest and the highest number with which the real component starts. Durations are in seconds.
    pub(super) accepted: (f64, f64),
    /// The same for the simulation.
    pub(super) simulated: (f64, f64),
    /// What the component takes in place of zero.
    pub(super) zero: Option<&'static str>,
    pub(super) set: fn(&mut Setup, Input<'_>),
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Form {
    Switch,
    Whole,
    Decimal,
    /// Requests per second. Upstream has fractions, and the simulation does not.
    Rate,
    Time,
    Seconds,
    Millis,
    Bytes,
    OneOf(&'static [&'static str]),
    /// A whole number or a duration.
    Retention,
    Sysctls,
    /// A range of ports.
    Ports,
    /// Eviction signals with amounts, and the sign between them.
    Amounts(char),
    /// Eviction signals with durations.
    Periods,
    /// Resources with quantities.
    Resources,
}

/// A condition on two settings without which the real component does not start.
#[derive(Debug)]
pub(super) struct Rule {
    pub first: &'static str,
    pub words: &'static str,
    pub second: &'static str,
    pub holds: fn(Input<'_>, Input<'_>) -> bool,
}

/// The checked value of a row.
#[derive(Clone, Copy)]
pub(super) struct Input<'a> {
    pub text: &'a str,
    /// False for a default.
    pub is_given: bool,
    /// The name, the text and `is_given` of each row of the component.
    pub all: &'a [(&'static str, String, bool)],
}

impl Component {
    pub(super) fn row(&self, name: &str) -> Option<&'static Row> {
        let flag = flags::normalize(self.name, name);
        self.rows.iter().find(|row| row.name == flag || row.field == Some(name))
    }

    pub(super) fn find_row(&self, name: &str) -> Result<&'static Row, SettingError> {
        if let Some(row) = self.row(name) {
            return Ok(row);
        }
        let full_name = format!("{}.{name}", self.name);
        if flags::is_known(self.name, &flags::normalize(self.name, name)) {
            return Err(SettingError::Unsimulated(full_name));
        }
        let hint = match self.find_similar(name) {
            Some(similar) => format!("did you mean `{similar}`?"),
            None => "`wavetank reference settings` lists the simulated settings".to_owned(),
        };
        Err(SettingError::Unknown { name: full_name, hint })
    }

    fn find_similar(&self, name: &str) -> Option<&'static str> {
        let names = || self.rows.iter().flat_map(Row::list_names);
        let aliased = self.rows.iter().find(|row| row.alias == Some(name)).map(|row| row.name);
        aliased.or_else(|| names().find(|it| it.contains(name))).or_else(|| hints::closest(name, names()))
    }
}

/// A row whose `values` are its default and an example.
pub(super) const fn row(
    name: &'static str,
    form: Form,
    values: [&'static str; 2],
    meaning: &'static str,
    set: fn(&mut Setup, Input<'_>),
) -> Row {
    let [default, example] = values;
    let highest = match form {
        Form::Time | Form::Seconds | Form::Millis | Form::Retention => LONGEST,
        Form::Bytes => (1_u64 << 53) as f64,
        _ => MAX,
    };
    let accepted = (f64::MIN, f64::MAX);
    let simulated = (0.0, highest);
    Row { name, field: None, alias: None, default, example, meaning, form, accepted, simulated, zero: None, set }
}

impl Row {
    pub(super) const fn field(self, field: &'static str) -> Row {
        Row { field: Some(field), ..self }
    }

    /// For a setting that has no flag.
    pub(super) const fn only_field(self) -> Row {
        self.field(self.name)
    }

    pub(super) const fn alias(self, alias: &'static str) -> Row {
        Row { alias: Some(alias), ..self }
    }

    pub(super) const fn accepted(self, lowest: f64, highest: f64) -> Row {
        Row { accepted: (lowest, highest), ..self }
    }

    pub(super) const fn simulated_from(self, lowest: f64) -> Row {
        Row { simulated: (lowest, self.simulated.1), ..self }
    }

    pub(super) const fn simulated_to(self, highest: f64) -> Row {
        Row { simulated: (self.simulated.0, highest), ..self }
    }

    pub(super) const fn zero_is(self, value: &'static str) -> Row {
        Row { zero: Some(value), ..self }
    }

    pub(super) const fn zero_is_default(self) -> Row {
        self.zero_is(self.default)
    }

    pub fn list_names(&self) -> impl Iterator<Item = &'static str> + use<> {
        std::iter::once(self.name).chain(self.field.filter(|field| *field != self.name))
    }
}

impl<'a> Input<'a> {
    pub fn of(all: &'a [(&'static str, String, bool)], name: &str) -> Self {
        let (_, text, is_given) = all.iter().find(|(row, ..)| *row == name).expect("a table names only its own rows");
        Input { text, is_given: *is_given, all }
    }

    /// The value of another row of the component.
    pub fn other(self, name: &str) -> Self {
        Input::of(self.all, name)
    }

    pub fn is_on(self) -> bool {
        self.text == "true"
    }

    /// Zero for a setting that is not set.
    pub fn number(self) -> f64 {
        self.text.parse().unwrap_or(0.0)
    }

    /// Zero for a negative number.
    pub fn count(self) -> u32 {
        self.number() as u32
    }

    pub fn size(self) -> usize {
        self.number() as usize
    }

    pub fn time(self) -> Duration {
        Duration::from_nanos(go::time::parse_duration(self.text).expect("the value was checked").unsigned_abs())
    }

    pub fn seconds(self) -> Duration {
        Duration::from_secs(self.number() as u64)
    }

    pub fn millis(self) -> Duration {
        Duration::from_millis(self.number() as u64)
    }

    pub fn ports(self) -> [i32; 2] {
        read_ports(self.text).expect("the value was checked")
    }

    /// The value for an eviction signal or a resource.
    pub fn entry(self, signal: &str) -> Option<Self> {
        let mut entries = self.text.split(',').filter_map(|entry| entry.split_once(['<', '=']));
        entries.find(|(name, _)| *name == signal).map(|(_, text)| Input { text, ..self })
    }
}

/// The first and the last port of `80-90`, `80+10` or `80`. Kubernetes: PortRange.Set.
pub(super) fn read_ports(text: &str) -> Option<[i32; 2]> {
    let read = |number: &str| number.trim().parse::<u16>().ok();
    let (first, second) = text.split_once(['-', '+']).unwrap_or((text, text));
    let first = read(first)?;
    let last = if text.contains('+') { first.checked_add(read(second)?)? } else { read(second)? };
    (first <= last).then_some([first.into(), last.into()])
}
