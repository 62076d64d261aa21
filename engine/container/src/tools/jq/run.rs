//! Runs a filter on one value, with a limit for its steps.
//!
//! The interpreter works on the machine's stack and cannot be left and entered again. A program that needs more steps
//! is therefore run again from its start with twice as many, and what it has printed is left out: that costs at most
//! three times the steps. Functions count as steps, so that endless loops end.

use std::cell::Cell;
use std::sync::Arc;

use jaq_core::data::HasLut;
use jaq_core::{Ctx, DataT, Lut, Vars};
use jiff::tz::TimeZone;

use super::value::{Error, Value, fail};
use crate::System;
use crate::budget::memory::Held;
use crate::budget::work::TOUCHED;
use crate::budget::{Exceeded, JQ_DEPTH, MEMORY, TURN_STEPS};

/// Steps after which a filter is ended. The earlier tries have taken as many again.
pub(super) const MAX_STEPS: u64 = TURN_STEPS / 2;
/// Space on the stack that must be left before a nested call, and how much is added if it is not. [bytes]
const RED_ZONE: usize = 256 << 10;
const STACK: usize = 4 << 20;

/// What jaq's functions work with: values of jq, and the run.
pub(super) struct Data;

#[derive(Clone, Copy)]
pub(super) struct Context<'a> {
    lut: &'a Lut<Data>,
    pub run: &'a Run<'a>,
}

impl DataT for Data {
    type V<'a> = Value;
    type Data<'a> = Context<'a>;
}

impl<'a> HasLut<'a, Data> for Context<'a> {
    fn lut(&self) -> &'a Lut<Data> {
        self.lut
    }
}

/// Something that a program prints.
#[derive(Clone, Debug)]
pub(super) enum Printed {
    Value(Value),
    /// To standard error.
    Note(String),
}

/// Where the value was read.
#[derive(Clone, Debug, Default)]
pub(super) struct Place {
    pub file: Option<Arc<str>>,
    pub line: u32,
}

/// The surroundings of a run. The cells live no longer than it.
pub(super) struct Run<'a> {
    /// `now`. [s since 1970]
    pub clock: f64,
    pub zone: TimeZone,
    pub place: &'a Place,
    /// Values for `input`.
    pub inputs: &'a [Value],
    pub taken: Cell<usize>,
    pub steps: Cell<u64>,
    pub max_steps: u64,
    pub calls: Cell<u32>,
    /// The memory of the largest array or output, and of all that have been made. [bytes]
    pub largest: Cell<usize>,
    pub made: Cell<usize>,
    pub printed: Cell<Vec<Printed>>,
}

pub(super) enum End {
    Done,
    /// The value of an error.
    Failed(Value),
    Halted(i32),
    /// More steps are needed.
    Unfinished,
}

impl<'a> Run<'a> {
    pub fn step(&self) -> Result<(), Error> {
        self.steps.set(self.steps.get() + 1);
        if self.is_spent() { Err(fail("out of steps")) } else { Ok(()) }
    }

    /// Whether it has used up its steps or the budget. That stays so, even if the program catches the error.
    fn is_spent(&self) -> bool {
        self.steps.get() > self.max_steps || self.largest.get() > MEMORY || self.work() > TOUCHED * TURN_STEPS as usize
    }

    /// The data that it has produced, counted as for other programs. [bytes]
    fn work(&self) -> usize {
        self.made.get() / 8
    }

    /// Adds a value to the memory of a collection.
    pub fn keep(&self, value: &Value, sum: &mut usize) -> Result<(), Error> {
        let before = *sum;
        value.weigh(sum);
        self.largest.set(self.largest.get().max(*sum));
        self.made.set(self.made.get().saturating_add(*sum - before));
        if self.is_spent() { Err(fail("out of steps")) } else { Ok(()) }
    }

    /// Counts the run for the process, which is stopped if the run has ended for the budget.
    pub fn account(&self, end: &End, system: &mut System<'_>) {
        system.work(u32::try_from(self.steps.get()).unwrap_or(u32::MAX));
        system.reserve(Held::buffered(self.largest.get())).ok();
        system.touch(self.work());
        match end {
            End::Unfinished if self.max_steps >= MAX_STEPS => system.exceed(Exceeded::Work),
            // Operators cannot reach the run, so these come as errors of jq.
            End::Failed(error) => {
                let is = |it: &Exceeded| error.text().is_some_and(|text| text[..] == it.to_string());
                [Exceeded::Memory, Exceeded::Depth].into_iter().filter(is).for_each(|it| system.exceed(it));
            }
            _ => {}
        }
    }

    pub fn print(&self, what: Printed) {
        let mut all = self.printed.take();
        all.push(what);
        self.printed.set(all);
    }

    pub fn input(&self) -> Option<Value> {
        let value = self.inputs.get(self.taken.get())?;
        self.taken.set(self.taken.get() + 1);
        Some(value.clone())
    }

    /// Does something that a function does within itself.
    pub fn within<T>(&self, action: impl FnOnce() -> T) -> Result<T, Error> {
        let calls = self.calls.get();
        if calls >= JQ_DEPTH {
            return Err(fail(Exceeded::Depth.to_string()));
        }
        self.calls.set(calls + 1);
        let result = stacker::maybe_grow(RED_ZONE, STACK, action);
        self.calls.set(calls);
        Ok(result)
    }

    /// Runs a filter; what it prints is in [`Run::printed`].
    pub fn evaluate(&'a self, filter: &'a jaq_core::Filter<Data>, variables: &[Value], input: Value) -> End {
        let context = Ctx::<Data>::new(Context { lut: &filter.lut, run: self }, Vars::new(variables.to_vec()));
        let mut printed = 0;
        for output in filter.id.run((context, input)) {
            // An error for lack of steps may have been caught.
            if self.step().is_err() {
                return End::Unfinished;
            }
            match output {
                Ok(value) if self.keep(&value, &mut printed).is_err() => return End::Unfinished,
                Ok(value) => self.print(Printed::Value(value)),
                Err(error) => {
                    return match error.get_err() {
                        Ok(error) => End::Failed(error.into_val()),
                        Err(other) => other.get_halt().map_or_else(|_| End::Failed(Value::from("break")), End::Halted),
                    };
                }
            }
        }
        if self.is_spent() { End::Unfinished } else { End::Done }
    }
}
