//! Variables, arrays, records and fields of `awk`.

use std::cmp::Ordering;
use std::collections::BTreeMap;

use regex::bytes::Regex;

use super::parse::Expr;
use super::run::{Cell, Flow, Machine};
use super::value::Value;
use crate::System;
use crate::budget::{AWK_DEPTH, ELEMENT, Exceeded, MEMORY};
use crate::tools::pattern::{Syntax, compile};

/// Number of compiled patterns that are kept, and the value that takes as long to make as one of them. [bytes]
const PATTERNS: usize = 256;
const COMPILING: usize = 16 << 10;
/// Space on the stack that must be left for the body of a function. [bytes]
const RED_ZONE: usize = 1 << 20;

impl Machine {
    pub(super) fn cell(&self, name: &str) -> Option<&Cell> {
        self.frames.last().and_then(|frame| frame.get(name)).or_else(|| self.globals.get(name))
    }

    pub(super) fn variable(&self, name: &str) -> Value {
        match self.cell(name) {
            Some(Cell::Value(value)) => value.clone(),
            _ => Value::Unset,
        }
    }

    pub(super) fn set(&mut self, name: &str, value: Value) {
        let cell = Cell::Value(value);
        match self.frames.last_mut().and_then(|frame| frame.get_mut(name)) {
            Some(local) => *local = cell,
            None => match self.globals.get_mut(name) {
                Some(global) => *global = cell,
                None => drop(self.globals.insert(name.to_owned(), cell)),
            },
        }
        if name == "NF" && !self.record.is_empty() {
            self.fields.resize(self.variable("NF").number().clamp(0.0, 1e6) as usize, String::new());
            self.join_fields();
        }
    }

    /// The place of an array, which is created if need be.
    pub(super) fn array(&mut self, name: &str) -> usize {
        let place = match self.cell(name) {
            Some(Cell::Array(place)) => return *place,
            Some(Cell::Open(place)) => *place,
            _ => {
                self.arrays.push(BTreeMap::new());
                self.arrays.len() - 1
            }
        };
        let scope = match self.frames.last_mut() {
            Some(frame) if frame.contains_key(name) => frame,
            _ => &mut self.globals,
        };
        scope.insert(name.to_owned(), Cell::Array(place));
        place
    }

    /// Calls a function of the program.
    pub(super) fn call_own(&mut self, system: &mut System<'_>, name: &str, arguments: &[Expr]) -> Option<Value> {
        let program = self.program.clone();
        let function = program.functions.get(name)?;
        if self.frames.len() > AWK_DEPTH {
            system.exceed(Exceeded::Depth);
            return Some(Value::Unset);
        }
        let mut frame = BTreeMap::new();
        for (at, parameter) in function.parameters.iter().enumerate() {
            let cell = match arguments.get(at) {
                Some(Expr::Variable(name)) => match self.cell(name).cloned() {
                    Some(Cell::Value(Value::Unset)) | None => {
                        self.arrays.push(BTreeMap::new());
                        let open = Cell::Open(self.arrays.len() - 1);
                        let scope = match self.frames.last_mut() {
                            Some(frame) if frame.contains_key(name) => frame,
                            _ => &mut self.globals,
                        };
                        scope.insert(name.clone(), open.clone());
                        open
                    }
                    Some(cell) => cell,
                },
                Some(value) => Cell::Value(self.value(system, value)),
                None => Cell::Value(Value::Unset),
            };
            frame.insert(parameter.clone(), cell);
        }
        self.frames.push(frame);
        let flow = stacker::maybe_grow(RED_ZONE, 8 * RED_ZONE, || self.block(system, &function.body));
        let frame = self.frames.pop().unwrap_or_default();
        // Parameters without an argument are local, and their arrays go with the call.
        for parameter in function.parameters.iter().skip(arguments.len()) {
            if let Some(Cell::Array(place) | Cell::Open(place)) = frame.get(parameter) {
                self.arrays[*place].clear();
            }
        }
        Some(if let Flow::Return(value) = flow { value } else { Value::Unset })
    }

    pub(super) fn set_record(&mut self, record: String) {
        let separator = self.text(&self.variable("FS"));
        self.fields = self.split(&record, &separator);
        self.made += record.len() + ELEMENT * self.fields.len();
        self.record.clear();
        self.set("NF", (self.fields.len() as f64).into());
        self.record = record;
    }

    pub(super) fn field(&self, at: usize) -> Value {
        match at {
            0 => Value::Input(self.record.clone()),
            _ => self.fields.get(at - 1).map_or(Value::Unset, |field| Value::Input(field.clone())),
        }
    }

    pub(super) fn set_field(&mut self, at: usize, value: String) {
        if at == 0 {
            return self.set_record(value);
        }
        if at > self.fields.len() {
            self.fields.resize(at.min(1_000_000), String::new());
            self.record.clear();
            self.set("NF", (self.fields.len() as f64).into());
        }
        if let Some(field) = self.fields.get_mut(at - 1) {
            *field = value;
        }
        self.join_fields();
    }

    pub(super) fn join_fields(&mut self) {
        self.record = self.fields.join(&self.text(&self.variable("OFS")));
        self.made += self.record.len() + ELEMENT * self.fields.len();
    }

    /// Splits by a separator: blanks, one character, or an expression.
    pub(super) fn split(&mut self, text: &str, separator: &str) -> Vec<String> {
        if text.is_empty() {
            return Vec::new();
        }
        // So many parts exceed the budget already.
        let maximum = MEMORY / ELEMENT + 1;
        let mut characters = separator.chars();
        match (characters.next(), characters.next()) {
            (None, _) => text.chars().take(maximum).map(String::from).collect(),
            (Some(' '), None) => text.split_ascii_whitespace().take(maximum).map(str::to_owned).collect(),
            (Some(single), None) if single != '\\' => text.split(single).take(maximum).map(str::to_owned).collect(),
            _ => match self.pattern(separator) {
                Some(pattern) => {
                    let parts = pattern.split(text.as_bytes()).take(maximum);
                    parts.map(|part| String::from_utf8_lossy(part).into_owned()).collect()
                }
                None => vec![text.to_owned()],
            },
        }
    }

    pub(super) fn pattern(&mut self, text: &str) -> Option<Regex> {
        if let Some(known) = self.patterns.get(text) {
            return known.clone();
        }
        let syntax = Syntax { extended: true, escapes: true, ..Syntax::default() };
        let pattern = compile(text, syntax).ok();
        // Patterns that are computed may differ each time.
        if self.patterns.len() >= PATTERNS {
            self.patterns.clear();
        }
        self.made += COMPILING;
        self.patterns.insert(text.to_owned(), pattern.clone());
        pattern
    }

    pub(super) fn text(&self, value: &Value) -> String {
        match value {
            Value::Number(_) => {
                let format = match self.cell("CONVFMT") {
                    Some(Cell::Value(Value::Text(format))) => format.as_str(),
                    _ => "%.6g",
                };
                value.text(format, self.mawk)
            }
            other => other.text("", false),
        }
    }

    pub(super) fn compare(&self, a: &Value, b: &Value) -> Ordering {
        a.compare(b, |value| self.text(value))
    }
}
