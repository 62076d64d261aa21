//! The parts of a script's text that determine when its faults happen.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use script::variation::{CallRecord, Role};
use simulation::duration;
use simulation::session::Nanos;

use super::marks::{Mark, find_marks};
use super::texts::{File, list_callers};
use super::tokens::{Token, blocks, is_call, items, partner, statements};

/// Most statements before which a fault is moved.
const EARLIER: usize = 4;

/// A duration in the text, as a string: its place in the text, and its length.
pub(super) type Literal = (Range<usize>, Nanos);

/// A way to move a fault, a repair or a command.
#[derive(Clone, Debug)]
pub(super) struct Movable {
    /// The number of its file.
    pub file: usize,
    /// The tokens of its statement or call.
    pub tokens: Range<usize>,
    pub timing: Timing,
    pub mark: Mark,
}

#[derive(Clone, Debug)]
pub(super) enum Timing {
    /// The times in `at` or `during`.
    Times(Vec<Literal>),
    /// A call that is part of a closure without braces, or of a `switch`. It can only be delayed.
    Expression,
    Statement(Surroundings),
}

/// What comes before a statement.
#[derive(Clone, Debug, Default)]
pub(super) struct Surroundings {
    /// The duration of the `run_for` before it.
    pub pause: Option<Literal>,
    /// The first tokens of the statements before which it can be scheduled, nearest first. Empty for repairs and
    /// commands.
    pub earlier: Vec<usize>,
    /// The first place at which it can be scheduled for a fixed time, and when the script gets there. [bytes, ns]
    pub earliest: Option<(usize, Nanos)>,
}

impl Movable {
    /// The statement `call` as an action at a time. A variable for its handle is declared outside of the closure.
    pub fn scheduled(&self, tokens: &[Token], call: &str, time: &str) -> String {
        match call.split_once('=').filter(|_| declares(tokens, &self.tokens)) {
            Some((_, call)) => {
                let name = &tokens[self.tokens.start + 1].text;
                format!("let {name} = (); at(\"{time}\", || {{ {name} ={call}; }});")
            }
            None => format!("at(\"{time}\", || {call});"),
        }
    }
}

/// All that can be moved, in the order of the text, and the number of the script's faults.
pub(super) fn find_movables(files: &[File], calls: &CallRecord) -> (Vec<Movable>, usize) {
    let (marks, fault_count) = find_marks(files, calls);
    let make_cluster = list_callers(files, "cluster");
    let make_controller = list_callers(files, "controller");
    let mut found = Vec::new();
    for (number, file) in files.iter().enumerate() {
        let own = marks.range((number, 0)..(number + 1, 0)).map(|((_, at), mark)| (*at, mark));
        let finder = Finder {
            number,
            file,
            calls,
            marks: own.collect(),
            make_cluster: &make_cluster,
            make_controller: &make_controller,
        };
        for block in blocks(&file.tokens).into_iter().filter(|block| !is_switch(&file.tokens, block)) {
            let mut steps = statements(&file.tokens, block);
            steps.retain(|statement| !defines_function(&file.tokens, statement));
            for (index, statement) in steps.iter().enumerate() {
                found.extend(finder.find_in(statement, &steps[..index]));
            }
        }
    }
    found.sort_by_key(|movable| (movable.file, movable.tokens.start));
    (found, fault_count)
}

/// Searches one file.
struct Finder<'a> {
    number: usize,
    file: &'a File,
    calls: &'a CallRecord,
    /// By their tokens.
    marks: BTreeMap<usize, &'a Mark>,
    /// The names of the functions that make the cluster, and of those that add a controller.
    make_cluster: &'a [&'a str],
    make_controller: &'a [&'a str],
}

impl Finder<'_> {
    /// `before` has the earlier statements of the same block.
    fn find_in(&self, statement: &Range<usize>, before: &[Range<usize>]) -> Vec<Movable> {
        let tokens = &self.file.tokens;
        let Some(all) = join(self.marks.range(statement.clone()).map(|(_, mark)| *mark)) else { return Vec::new() };
        let movable = |tokens: Range<usize>, timing, mark| Movable { file: self.number, tokens, timing, mark };

        let schedules =
            only_call(tokens, statement).filter(|name| tokens[*name].is("at") || tokens[*name].is("during"));
        let times = schedules.map_or_else(Vec::new, |name| literals(tokens, name));
        if let Some(name) = schedules.filter(|_| !times.is_empty()) {
            if has_own_time(tokens, name) {
                return vec![movable(statement.clone(), Timing::Times(times), all)];
            }
            // `during` with a length starts at once, so its time moves only the end.
            let end = Mark { faults: BTreeSet::new(), ..all.clone() };
            let start = self.read_surroundings(statement, before, &all);
            return vec![
                movable(statement.clone(), Timing::Statement(start), all),
                movable(statement.clone(), Timing::Times(times), end),
            ];
        }

        let mut found = Vec::new();
        let mut direct = Vec::new();
        // What stands in a block inside is found there.
        for (at, mark) in self.marks.range(statement.clone()).filter(|(at, _)| !is_in_block(tokens, statement, **at)) {
            if tokens[statement.start..*at].iter().any(|token| token.is("||") || token.is("=>")) {
                let call = call_start(tokens, *at)..partner(tokens, at + 1) + 1;
                found.push(movable(call, Timing::Expression, (*mark).clone()));
            } else {
                direct.push(*mark);
            }
        }
        if let Some(mark) = join(direct.into_iter()) {
            let surroundings = self.read_surroundings(statement, before, &mark);
            found.push(movable(statement.clone(), Timing::Statement(surroundings), mark));
        }
        found
    }

    fn read_surroundings(&self, statement: &Range<usize>, before: &[Range<usize>], mark: &Mark) -> Surroundings {
        let tokens = &self.file.tokens;
        let pause = find_pause(tokens, before);
        let call = only_call(tokens, statement).filter(|name| self.marks.contains_key(name));
        // Without a semicolon, the handle may be the value of the block.
        let is_statement = tokens[statement.end - 1].is(";");
        if mark.role != Role::Fault || !is_statement || call.is_none_or(|name| has_own_time(tokens, name)) {
            return Surroundings { pause, ..Surroundings::default() };
        }

        let is_needed =
            |other: &Range<usize>| self.calls_any(other, self.make_cluster) || uses(tokens, statement, other);
        let first = before.iter().rposition(is_needed).map_or(0, |index| index + 1);
        let earlier = Vec::from_iter(before[first..].iter().rev().take(EARLIER).map(|other| other.start));
        // A loop could not schedule each turn for the same time.
        let can_schedule = mark.count == 1 && !earlier.is_empty();
        let earliest = can_schedule.then(|| self.find_earliest(statement, before, first, mark));
        Surroundings { pause, earlier, earliest }
    }

    /// `first` is the first of the statements `before` that the fault does not need.
    fn find_earliest(
        &self,
        statement: &Range<usize>,
        before: &[Range<usize>],
        mut first: usize,
        mark: &Mark,
    ) -> (usize, Nanos) {
        if mark.target.as_ref().is_some_and(|target| target.starts_with("controller/"))
            && let Some(index) = before.iter().rposition(|other| self.calls_any(other, self.make_controller))
        {
            first = first.max(index + 1);
        }
        let start = before.get(first).unwrap_or(statement).start;
        let place = start.checked_sub(1).map_or(0, |last| self.file.tokens[last].end());

        // The time is that of the next call that the run has noted. That is too late if a helper comes first, so the
        // start of the cluster or of a controller is preferred, which takes no time.
        let previous = first.checked_sub(1).map(|index| &before[index]);
        let follows_start = previous.is_some_and(|previous| self.calls_any(previous, &["cluster", "controller"]));
        let from = previous.filter(|_| follows_start).map_or(start, |previous| previous.start);
        let time = self.file.calls_in(from..statement.end).find_map(|name| self.file.first_called(name, self.calls));
        (place, time.unwrap_or(0))
    }

    fn calls_any(&self, statement: &Range<usize>, functions: &[&str]) -> bool {
        self.file.calls_in(statement.clone()).any(|name| functions.contains(&&*self.file.tokens[name].text))
    }
}

/// Several marks as one, which is a fault if any of them is.
fn join<'a>(mut marks: impl Iterator<Item = &'a Mark>) -> Option<Mark> {
    let mut all = marks.next()?.clone();
    for mark in marks {
        if all.faults.is_empty() {
            all.target.clone_from(&mark.target);
        }
        all.role = all.role.min(mark.role);
        all.faults.extend(&mark.faults);
    }
    Some(all)
}

/// Whether a call says when its closure runs, as `at` and `during(from, to, …)` do.
fn has_own_time(tokens: &[Token], name: usize) -> bool {
    tokens[name].is("at") || tokens[name].is("during") && items(tokens, name + 1).len() > 2
}

pub(super) fn defines_function(tokens: &[Token], statement: &Range<usize>) -> bool {
    tokens[statement.start].is("fn") || tokens[statement.start].is("private")
}

/// Whether the inside of braces has the cases of a `switch`, which are no statements.
fn is_switch(tokens: &[Token], block: &Range<usize>) -> bool {
    tokens[block.clone()].iter().take_while(|token| !token.is("{")).any(|token| token.is("=>"))
}

/// Whether a token of a statement belongs to a statement inside of it.
fn is_in_block(tokens: &[Token], statement: &Range<usize>, at: usize) -> bool {
    let mut blocks =
        (statement.start..at).filter(|open| tokens[*open].is("{")).map(|open| open + 1..partner(tokens, open));
    blocks.any(|block| block.contains(&at) && !is_switch(tokens, &block))
}

/// Whether a statement needs the variable or the module that another one declares.
fn uses(tokens: &[Token], statement: &Range<usize>, other: &Range<usize>) -> bool {
    let [keyword, name, ..] = &tokens[other.clone()] else { return false };
    let names_it =
        |token: &Token| token.text == name.text || token.text.starts_with('`') && token.text.contains(&*name.text);
    keyword.is("import") || (keyword.is("let") || keyword.is("const")) && tokens[statement.clone()].iter().any(names_it)
}

/// Where a call begins, with the cluster or module before it: at the `c` of `c.crash(…)`.
fn call_start(tokens: &[Token], name: usize) -> usize {
    if name >= 2 && (tokens[name - 1].is(".") || tokens[name - 1].is("::")) { name - 2 } else { name }
}

/// The literal durations among the arguments of a call. The place of `"+5s"` begins after the sign.
fn literals(tokens: &[Token], name: usize) -> Vec<Literal> {
    let literal = |item: Range<usize>| {
        let token = tokens.get(item.start).filter(|_| item.len() == 1)?;
        let text = token.plain_text()?.trim_start().trim_start_matches('+');
        Some((token.end() - 1 - text.len()..token.end() - 1, duration::parse(text).ok()?))
    };
    items(tokens, name + 1).into_iter().map_while(literal).collect()
}

/// The duration of the last statement, if that is a `run_for`.
fn find_pause(tokens: &[Token], statements: &[Range<usize>]) -> Option<Literal> {
    let name = only_call(tokens, statements.last()?).filter(|name| tokens[*name].is("run_for"))?;
    literals(tokens, name).pop()
}

/// Whether a statement begins like `let f =`.
fn declares(tokens: &[Token], statement: &Range<usize>) -> bool {
    matches!(&tokens[statement.clone()], [word, _, sign, _, ..] if word.is("let") && sign.is("="))
}

/// The function that a statement calls and nothing else: `crash("x");`, `let f = c.crash("x");`, `lib::outage();`.
fn only_call(tokens: &[Token], statement: &Range<usize>) -> Option<usize> {
    let first = statement.start + if declares(tokens, statement) { 3 } else { 0 };
    let second = tokens.get(first + 1)?;
    let name = if second.is(".") || second.is("::") { first + 2 } else { first };
    let end = if tokens[statement.end - 1].is(";") { statement.end - 1 } else { statement.end };
    (name < end && is_call(tokens, name) && partner(tokens, name + 1) + 1 == end).then_some(name)
}
