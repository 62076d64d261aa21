//! A maximum for what a short text can make of its input: aliases of YAML, templates and paths multiply it.

use std::fmt;

use serde_json::Value;

/// What any input may grow to. [bytes]
const BASE: usize = 32 << 20;
/// How many times its own size an input may grow beyond that.
const FACTOR: usize = 16;
/// The cost of a step that makes nothing, so that time is bounded as well. [bytes]
const STEP: usize = 8;

/// About the memory of a value, which is more than its text in any format. [bytes]
pub fn of(value: &Value) -> usize {
    const VALUE: usize = 32;
    match value {
        Value::String(text) => VALUE + text.len(),
        Value::Array(items) => VALUE + items.iter().map(of).sum::<usize>(),
        Value::Object(map) => 4 * VALUE + map.iter().map(|(key, value)| VALUE + key.len() + of(value)).sum::<usize>(),
        _ => VALUE,
    }
}

/// What may still be made of an input.
#[derive(Clone, Debug)]
pub struct Allowance<'a> {
    /// [bytes]
    left: usize,
    /// The input, until its size is needed: most work ends long before.
    unmeasured: Option<&'a Value>,
}

/// An [`Allowance`] is used up.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TooLarge;

impl<'a> Allowance<'a> {
    pub fn for_value(input: &'a Value) -> Self {
        Allowance { left: BASE, unmeasured: Some(input) }
    }

    pub fn for_text(input: &str) -> Self {
        let mut allowance = Allowance { left: BASE, unmeasured: None };
        allowance.add_input(input.len());
        allowance
    }

    /// Raises it for further input. [bytes]
    pub fn add_input(&mut self, size: usize) {
        self.left = self.left.saturating_add(size.saturating_mul(FACTOR));
    }

    /// Call it before the bytes are made.
    pub fn spend(&mut self, bytes: usize) -> Result<(), TooLarge> {
        if let Some(input) = self.unmeasured.take_if(|_| bytes > self.left) {
            self.add_input(of(input));
        }
        let left = self.left.checked_sub(bytes);
        self.left = left.unwrap_or(0);
        left.map(|_| ()).ok_or(TooLarge)
    }

    pub fn step(&mut self) -> Result<(), TooLarge> {
        self.spend(STEP)
    }
}

impl fmt::Display for TooLarge {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "the result or its work exceeds wavetank's maximum, {} MiB plus {FACTOR} times the input", BASE >> 20)
    }
}

impl std::error::Error for TooLarge {}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_larger_input_may_give_more() {
        let small = Value::Null;
        let large = Value::from("x".repeat(1 << 20));
        assert_eq!(Allowance::for_value(&small).spend(BASE + (1 << 20)), Err(TooLarge));
        let mut allowance = Allowance::for_value(&large);
        assert_eq!((allowance.spend(BASE), allowance.spend(15 << 20)), (Ok(()), Ok(())));
        assert_eq!((allowance.spend(2 << 20), allowance.step()), (Err(TooLarge), Err(TooLarge)));
    }
}
