//! Limits on a script: operations, call depth, sizes of values, output. Virtual time has its own, `--until`.
//!
//! They keep a runaway script from exhausting the machine; each error names its limit and how to raise it. They are the
//! same in every build, so a script that runs on one machine runs on all.

use std::collections::BTreeMap;
use std::sync::{Mutex, PoisonError};

use rhai::{Array, Dynamic, Engine, EvalContext, ImmutableString, Map};
use simulation::budget::{ELEMENT, MEMORY};
use simulation::number::with_commas;

use crate::errors::{Fallible, Problem};

/// The bounds of one run; raise one with `--limit NAME=NUMBER`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Limits {
    /// Operations the script may execute in all, closures included.
    pub operations: u64,
    /// Depth of function calls.
    pub calls: usize,
    /// Longest string. [bytes]
    pub string: usize,
    /// Maximum length of an array, nested elements included. The pods of the biggest cluster must fit.
    pub array: usize,
    /// Maximum size of a map, nested entries included. Rhai measures a map when it is given to a function; one that
    /// only grows by `m[key] = value` is held by the budget for memory.
    pub map: usize,
    /// Size of the transcript. [bytes]
    pub output: usize,
    /// Operations of one run of a function that the cluster runs: a reconcile, a plugin.
    pub reconcile: u64,
}

/// Name, default and meaning of each bound: what `--limit` takes and the reference prints.
pub const NAMES: [(&str, u64, &str); 7] = [
    ("operations", 100_000_000, "the total number of Rhai operations that the script executes"),
    ("calls", 64, "the depth of nested function calls"),
    ("string", 64 << 20, "the length of a string, in bytes"),
    ("array", 200_000, "the number of elements in an array, including nested elements"),
    ("map", 100_000, "the number of entries in a map, including nested entries"),
    ("output", 64 << 20, "the size of the transcript, in bytes"),
    (
        "reconcile",
        10_000_000,
        "the number of Rhai operations in one call of `reconcile`, `admit` or a scheduler plugin",
    ),
];

impl Default for Limits {
    fn default() -> Self {
        let [operations, calls, string, array, map, output, reconcile] = NAMES.map(|(_, value, _)| value);
        Limits {
            operations,
            calls: calls as usize,
            string: string as usize,
            array: array as usize,
            map: map as usize,
            output: output as usize,
            reconcile,
        }
    }
}

impl Limits {
    /// Takes a `NAME=NUMBER` from the command line; the error is a sentence for the user.
    pub fn set(&mut self, assignment: &str) -> Result<(), String> {
        let known = NAMES.map(|(name, ..)| name);
        let Some((name, value)) = assignment.split_once('=') else {
            return Err(format!("write it as NAME=NUMBER; the names are {}", known.join(", ")));
        };
        let number = value.replace('_', "").parse::<u64>().ok().filter(|number| *number > 0);
        let Some(number) = number else { return Err(format!("\"{value}\" is not a whole number above zero")) };
        let size = usize::try_from(number).unwrap_or(usize::MAX);
        match name {
            "operations" => self.operations = number,
            "calls" => self.calls = size.min(1_000),
            "string" => self.string = size,
            "array" => self.array = size,
            "map" => self.map = size,
            "output" => self.output = size,
            "reconcile" => self.reconcile = number,
            _ => {
                let hint = simulation::hints::did_you_mean(name, known).unwrap_or_else(|| known.join(", "));
                return Err(format!("there is no limit \"{name}\": {hint}"));
            }
        }
        Ok(())
    }

    /// The limits that are not the default, as [`Limits::set`] takes them.
    pub fn list_assignments(&self) -> Vec<String> {
        let [calls, string, array, map, output] =
            [self.calls, self.string, self.array, self.map, self.output].map(|size| size as u64);
        let values = [self.operations, calls, string, array, map, output, self.reconcile];
        let changed = NAMES.into_iter().zip(values).filter(|((_, default, _), value)| value != default);
        changed.map(|((name, ..), value)| format!("{name}={value}")).collect()
    }

    /// Sets the limits that Rhai enforces itself.
    pub(super) fn install(&self, engine: &mut Engine) {
        engine.set_max_call_levels(self.calls);
        engine.set_max_expr_depths(64, 64);
        engine.set_max_string_size(self.string);
        engine.set_max_array_size(self.array);
        engine.set_max_map_size(self.map);
        engine.set_max_modules(64);
        engine.set_max_functions(10_000);
        engine.set_max_variables(10_000);
        crate::strings::register(engine, self.array);
    }
}

/// Keeps what Rhai does not measure within the budget for memory: maps that grow by `m[key] = value`, and the long
/// strings of all calls together.
pub(super) struct Variables {
    /// [bytes]
    maximum: usize,
    measured: Mutex<Measured>,
}

#[derive(Default)]
struct Measured {
    /// The number of entries at which the map in a variable was measured last.
    maps: BTreeMap<String, usize>,
    /// For each depth of calls the long strings: their addresses, as copies share them, and their lengths.
    strings: BTreeMap<usize, Vec<(usize, usize)>>,
}

impl Variables {
    /// Length from which strings are counted. [bytes]
    const LONG: usize = 64 << 10;

    pub fn new(limits: &Limits) -> Self {
        Variables { maximum: MEMORY.max(limits.string.saturating_mul(2)), measured: Mutex::default() }
    }

    /// Measures when a variable is used that is a long string, or a map that has doubled.
    pub fn check(&self, name: &str, value: &Dynamic, context: &EvalContext) -> Fallible<()> {
        let measured = || self.measured.lock().unwrap_or_else(PoisonError::into_inner);
        let long = |value: &Dynamic| {
            let text = (!value.is_shared() && value.is_string()).then(|| value.read_lock::<ImmutableString>())??;
            (text.len() >= Variables::LONG).then(|| (text.as_ptr().addr(), text.len()))
        };
        if long(value).is_some() {
            let strings = &mut measured().strings;
            strings.retain(|level, _| *level < context.call_level());
            let own = context.scope().iter_raw().filter_map(|(_, _, value)| long(value));
            strings.insert(context.call_level(), own.collect());
            let distinct: BTreeMap<usize, usize> = strings.values().flatten().copied().collect();
            return self.fits(distinct.values().sum(), "the strings of the script have");
        }
        let Some(map) = value.read_lock::<Map>().filter(|map| map.len() >= 8) else { return Ok(()) };
        let maps = &mut measured().maps;
        if !maps.get(name).is_some_and(|entries| (entries / 2..2 * entries).contains(&map.len())) {
            self.fits(size_of_map(&map), &format!("the map `{name}` has"))?;
            maps.insert(name.to_owned(), map.len());
        }
        Ok(())
    }

    fn fits(&self, size: usize, subject: &str) -> Fallible<()> {
        if size <= self.maximum {
            return Ok(());
        }
        let problem = Problem::new(format!("{subject} grown beyond {} bytes", with_commas(self.maximum as u64)));
        Err(problem.hint(format!("a loop may never end; raise the limit with --limit string={}", self.maximum)).fatal())
    }
}

/// [bytes]
fn size_of_map(map: &Map) -> usize {
    map.iter().map(|(key, value)| ELEMENT + key.len() + size(value)).sum()
}

/// The memory of a value, without what it shares with closures. [bytes]
fn size(value: &Dynamic) -> usize {
    if value.is_shared() {
        return ELEMENT;
    }
    let text = || value.read_lock::<ImmutableString>().map(|text| text.len());
    let array = || value.read_lock::<Array>().map(|array| array.iter().map(size).sum());
    ELEMENT + text().or_else(array).or_else(|| value.read_lock::<Map>().map(|map| size_of_map(&map))).unwrap_or(0)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_limit_is_set_by_name() {
        let mut limits = Limits::default();
        limits.set("operations=1_000").unwrap();
        limits.set("output=5").unwrap();
        assert_eq!((limits.operations, limits.output), (1_000, 5));
        assert_eq!(
            limits.set("operation=1").unwrap_err(),
            "there is no limit \"operation\": did you mean `operations`?"
        );
        assert!(limits.set("array=0").is_err() && limits.set("array").is_err() && limits.set("array=x").is_err());
    }
}
