//! One thing that happened, as values, and the one way from these values to a sentence.

use super::kinds::ROWS;
use super::{Topic, What};
use crate::account::Count;
use crate::drawing::{Period, words};

#[derive(Clone, Debug)]
pub(in crate::drawing) struct Finding {
    pub what: What,
    pub subject: String,
    /// From the cause to the effect, or to the end of the time that is looked at.
    pub period: Period,
    pub has_ended: bool,
    /// The wait whose length is stated; `None` unless it has ended.
    pub measure: Option<Period>,
    /// The amount and further details, by their names in the sentence.
    pub values: Vec<(&'static str, Value)>,
    pub cause: Option<Cause>,
    pub weight: u32,
    pub topic: Topic,
    /// The waits that it consists of, with their names.
    pub brackets: Vec<(Period, String)>,
    /// The places of the workloads that it is about.
    pub workloads: Vec<usize>,
    /// The same for components.
    pub components: Vec<usize>,
    /// If several pods have had the name of its pod: which of them is meant, from 1, and their number.
    pub namesake: Option<(usize, usize)>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(in crate::drawing) enum Value {
    Number(u64),
    /// A number of things, with their noun.
    Things(usize, &'static str),
    Times(usize),
    Requests(Count),
    /// [ns]
    Time(u64),
    Bytes(u64),
    Text(String),
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(in crate::drawing) enum Cause {
    Command(String),
    /// `etcd down for 30 s` at the start of a sentence, and `with etcd down` at its end.
    Fault {
        heading: String,
        clause: String,
    },
    /// The reason that the cluster has recorded.
    Recorded(String),
}

impl Finding {
    pub(super) fn new(what: What, subject: impl Into<String>, period: Period) -> Finding {
        let (weight, topic, _) = ROWS[what as usize];
        Finding {
            what,
            subject: subject.into(),
            period,
            has_ended: true,
            measure: None,
            values: Vec::new(),
            cause: None,
            weight,
            topic,
            brackets: Vec::new(),
            workloads: Vec::new(),
            components: Vec::new(),
            namesake: None,
        }
    }

    pub(super) fn with(mut self, name: &'static str, value: impl Into<Option<Value>>) -> Finding {
        self.values.extend(value.into().map(|value| (name, value)));
        self
    }

    /// Adds a value without words, which only chooses a part of the sentence.
    pub(super) fn flag(self, name: &'static str, holds: bool) -> Finding {
        self.with(name, holds.then(|| Value::Text(String::new())))
    }

    pub(super) fn caused_by(self, cause: impl Into<Option<Cause>>) -> Finding {
        Finding { cause: cause.into(), ..self }
    }

    pub(super) fn measured(self) -> Finding {
        Finding { measure: Some(self.period), ..self }
    }

    /// States the length of a wait, if that has ended.
    pub(super) fn waiting(self, wait: Period, has_ended: bool) -> Finding {
        Finding { has_ended, measure: has_ended.then_some(wait), ..self }
    }

    /// Replaces the weight of the table if a condition holds.
    pub(super) fn weigh_if(self, holds: bool, weight: u32) -> Finding {
        if holds { Finding { weight, ..self } } else { self }
    }

    pub(super) fn about(self, workloads: impl IntoIterator<Item = usize>) -> Finding {
        Finding { workloads: workloads.into_iter().collect(), ..self }
    }

    /// The sentence, without a full stop. It does not repeat a cause with which the `previous` one begins.
    pub fn say(&self, previous: Option<&Finding>) -> String {
        let effect = |finding: &Finding| ROWS[finding.what as usize].2.strip_prefix("{cause}: ");
        let repeats = previous.is_some_and(|it| it.cause == self.cause && effect(it).is_some());
        let (mut sentence, pattern) = match effect(self) {
            Some(pattern) if repeats => ("Also, ".to_owned(), pattern),
            _ => (String::new(), ROWS[self.what as usize].2),
        };
        for (place, part) in pattern.split(['[', ']']).enumerate() {
            let words = part.split('|').find_map(|choice| self.fill_in(choice));
            debug_assert!(words.is_some() || place % 2 == 1, "{self:?} lacks a value for {part:?}");
            sentence.extend(words);
        }
        if let Some((place, all)) = self.namesake {
            sentence += &format!(" (pod {place} of {all} with that name)");
        }
        sentence
    }

    fn fill_in(&self, pattern: &str) -> Option<String> {
        let parts = pattern.split(['{', '}']).enumerate();
        parts.map(|(place, part)| if place % 2 == 0 { Some(part.to_owned()) } else { self.say_value(part) }).collect()
    }

    fn say_value(&self, name: &str) -> Option<String> {
        Some(match (name, &self.cause) {
            ("subject", _) if !self.subject.is_empty() => self.subject.clone(),
            ("length", _) => self.measure.map(|(start, end)| words::time(end - start))?,
            ("lasting", _) if !self.has_ended => String::new(),
            ("after", Some(Cause::Command(command))) => format!("after {command}"),
            ("after", Some(Cause::Fault { clause, .. })) => clause.clone(),
            ("cause", Some(Cause::Fault { heading, .. })) => heading.clone(),
            ("reason", Some(Cause::Recorded(reason))) => reason.clone(),
            _ => match &self.values.iter().find(|(own, _)| *own == name)?.1 {
                Value::Number(number) => go::humanize::with_commas(*number),
                Value::Things(number, noun) => words::count(*number, noun),
                Value::Times(number) => words::times(*number),
                Value::Requests(number) => words::requests(*number),
                Value::Time(length) => words::time(*length),
                Value::Bytes(bytes) => words::size(*bytes),
                Value::Text(text) => text.clone(),
            },
        })
    }
}
