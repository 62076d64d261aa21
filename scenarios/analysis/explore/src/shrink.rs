//! Reduces a script in which an expectation breaks to the smallest one found in which it still does.
//!
//! Delta debugging over the syntax: each pass of `reductions` proposes smaller scripts, and the first that still breaks
//! the same expectation is taken. The statement of the expectation and the functions that it calls stay as they are.
//! Controllers, scheduler plugins and webhooks are what is tested: they stay as they are, or go as a whole.
//!
//! An expectation can also break for a trivial reason: `eventually(|| pods().len() == 3, …)` does once the command that
//! creates the pods is removed. So the conditions under which it holds in the failing script are found out first
//! ([`Control`]), and a smaller script must hold under the same ones.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use private_text::Mask;
use rayon::prelude::*;
use script::variation::Role;
use script::{FailedCheck, Place};
use simulation::duration;
use simulation::session::Nanos;

use super::attempt::{Attempt, Runner};
use super::layout::{Printed, print};
use super::reductions::{PASSES, Pass, size, without_cluster_handle};
use super::search::{Broken, Prepared};
use super::texts::Texts;
use super::tokens::{Spot, Token, blocks, is_call, partner, statements, tokens};
use super::variants::Source;

/// Maximum number of scripts that are tried.
const MAX_SCRIPTS: u32 = 3_000;
/// Variants among which one must hold, for [`Control::Elsewhere`].
const VARIANTS: u64 = 8;
/// Scripts that are tried at the same time. The number does not depend on the threads.
const BATCH: usize = 8;
/// Operations that a smaller script may execute: removing a statement can make a loop endless.
const MAX_OPERATIONS: u64 = 5_000_000;
/// Virtual time that a smaller script may take longer than the failing one. [ns]
const SPARE_TIME: Nanos = 60_000_000_000;

/// A condition under which the expectation holds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Control {
    /// With another seed, other times of the faults or another order of events.
    Elsewhere,
    /// Without the faults.
    Unharmed,
    /// At first: it breaks only later.
    AtFirst,
}

/// The smallest script found.
#[derive(Clone, Debug)]
pub struct Smallest {
    /// The script, with a comment that says what breaks. Its modules are those of the failing attempt.
    pub texts: Texts,
    /// How the expectation breaks in it.
    pub failure: FailedCheck,
    /// Number of scripts that were tried.
    pub scripts: u32,
}

struct Shrinker<'a> {
    runner: Runner,
    /// Those of the failing attempt.
    texts: &'a Texts,
    /// Where the expectation stands in the failing script. Tokens keep their places while others are removed.
    target: Spot,
    /// Places of tokens that stay.
    kept: BTreeSet<Spot>,
    /// Places of the tokens of each statement that stays as it is or goes as a whole.
    tested: Vec<BTreeSet<Spot>>,
    controls: Vec<Control>,
    /// Faults without a repair in the failing script; a smaller one has no others.
    unrepaired: BTreeSet<(&'static str, Option<String>)>,
    /// Whether a time may only be rounded up, since anything breaks that is not given enough time.
    only_rounds_up: bool,
    /// Whether the failing script runs to its end.
    complete: bool,
    /// Scripts that do not show the failure.
    useless: BTreeSet<String>,
    scripts: u32,
}

/// Reduces the script of a broken expectation. `going_on` gets the number of scripts tried and the number of lines, and
/// decides whether to continue. `None` if the expectation does not stand in the script itself.
pub fn shrink(prepared: &Prepared, broken: &Broken, going_on: &mut dyn FnMut(u32, usize) -> bool) -> Option<Smallest> {
    let Runner { script, options } = &prepared.runner;
    if broken.failure.place.file != script.name {
        return None;
    }
    let mut found: Vec<Token> = tokens(&broken.texts.script);
    let target = (broken.failure.place.line, broken.failure.place.column);
    let target = found.iter().find(|token| token.spot >= target && token.is_word())?.spot;
    let mut shrinker = Shrinker {
        runner: prepared.runner.clone(),
        texts: &broken.texts,
        target,
        kept: BTreeSet::new(),
        tested: Vec::new(),
        controls: Vec::new(),
        unrepaired: BTreeSet::new(),
        only_rounds_up: !found.iter().any(|token| token.spot == target && (token.is("always") || token.is("never"))),
        complete: broken.complete,
        useless: BTreeSet::new(),
        scripts: 0,
    };
    let (_, attempt) = shrinker.run(&found);
    shrinker.unrepaired = attempt.list_unrepaired();
    shrinker.runner.options.until = options.until.min(attempt.end.saturating_add(SPARE_TIME));
    shrinker.runner.options.limits.operations = options.limits.operations.min(MAX_OPERATIONS);
    // So that the expectation does not depend on the variable that holds the cluster.
    found = without_cluster_handle(&found).filter(|script| shrinker.failure(script).is_some()).unwrap_or(found);
    shrinker.kept = with_functions(&found, innermost(&found, target));
    shrinker.tested = tested(&found);
    let (failure, attempt) = shrinker.failure(&found)?;
    let all = [Control::Elsewhere, Control::Unharmed, Control::AtFirst];
    shrinker.controls =
        all.into_iter().filter(|control| shrinker.holds(*control, &found, &failure, &attempt)).collect();
    let mut best = (found, failure);
    if !shrinker.controls.is_empty() {
        shrinker.reduce(&mut best, going_on);
    }
    let (smallest, failure) = best;
    let text = format!("{}{}", comment(&failure, prepared.mask()), print(&smallest).text);
    Some(Smallest { texts: broken.texts.with_script(text), failure, scripts: shrinker.scripts })
}

/// Virtual time to the millisecond.
pub(super) fn moment(at: Nanos) -> String {
    duration::text(at / 1_000_000 * 1_000_000)
}

/// The comment at the top of the script. It lacks the values if they may have been computed from private text.
fn comment(failure: &FailedCheck, mask: &Mask) -> String {
    let remark = failure.message.strip_prefix(&failure.expected).filter(|_| mask.is_empty()).unwrap_or_default();
    let when = remark.strip_prefix(" (broken when ").and_then(|rest| rest.strip_suffix(')'));
    let remark = when.map_or(remark.to_owned(), |when| format!(", when {when}"));
    format!("// Breaks \"{}\" at {}{remark}.\n", mask.hide(&failure.expected), moment(failure.at))
}

/// The innermost statement with a token.
fn innermost(tokens: &[Token], target: Spot) -> Range<usize> {
    let all = blocks(tokens).into_iter().flat_map(|block| statements(tokens, block));
    let holds = |range: &Range<usize>| tokens[range.clone()].iter().any(|token| token.spot == target);
    all.filter(holds).min_by_key(ExactSizeIterator::len).unwrap_or_default()
}

/// The statements that define what is tested, with the functions that they call.
fn tested(tokens: &[Token]) -> Vec<BTreeSet<Spot>> {
    const TESTED: [&str; 3] = ["controller", "scheduler_plugin", "webhook"];
    let calls = (0..tokens.len()).filter(|at| is_call(tokens, *at) && TESTED.iter().any(|name| tokens[*at].is(name)));
    calls.map(|at| with_functions(tokens, innermost(tokens, tokens[at].spot))).collect()
}

/// The places of the tokens of a statement, and of the functions that it calls.
fn with_functions(tokens: &[Token], statement: Range<usize>) -> BTreeSet<Spot> {
    let mut open = vec![statement];
    let mut kept = BTreeSet::new();
    while let Some(range) = open.pop() {
        for at in range {
            if !kept.insert(tokens[at].spot) || !is_call(tokens, at) {
                continue;
            }
            let defined = tokens.windows(2).position(|pair| pair[0].is("fn") && pair[1].text == tokens[at].text);
            if let Some(defined) = defined
                && let Some(body) = (defined..tokens.len()).find(|at| tokens[*at].is("{"))
            {
                open.push(defined..partner(tokens, body) + 1);
            }
        }
    }
    kept
}

impl Shrinker<'_> {
    fn run(&self, tokens: &[Token]) -> (Printed, Attempt) {
        let printed = print(tokens);
        let attempt = self.runner.run(&self.texts.with_script(printed.text.clone()));
        (printed, attempt)
    }

    /// How the expectation breaks in a script, and the run of the script; `None` if it does not break.
    fn failure(&self, tokens: &[Token]) -> Option<(FailedCheck, Attempt)> {
        let (printed, attempt) = self.run(tokens);
        if self.complete && !attempt.is_complete() || !attempt.list_unrepaired().is_subset(&self.unrepaired) {
            return None;
        }
        let failure = attempt.failed.iter().find(|failed| self.is_target(tokens, &printed, &failed.place))?.clone();
        Some((failure, attempt))
    }

    /// Whether the expectation stands at a place in the printed script.
    fn is_target(&self, tokens: &[Token], printed: &Printed, place: &Place) -> bool {
        let mut spots = printed.spots.iter().zip(tokens);
        let there = spots.find(|(spot, token)| **spot >= (place.line, place.column) && token.is_word());
        place.file == self.runner.script.name && there.is_some_and(|(_, token)| token.spot == self.target)
    }

    /// Whether the expectation holds in a script under other conditions, although it breaks in its run `attempt`.
    fn holds(&self, control: Control, tokens: &[Token], failure: &FailedCheck, attempt: &Attempt) -> bool {
        let printed = print(tokens);
        let texts = self.texts.with_script(printed.text.clone());
        let is_target = |place: &Place| self.is_target(tokens, &printed, place);
        match control {
            Control::AtFirst => failure.since.is_some_and(|since| failure.at > since),
            Control::Unharmed => {
                let unharmed = self.runner.run_without(&texts, None, |it| it.role != Role::Command);
                unharmed.is_some_and(|run| run.is_complete() && !run.failed.iter().any(|it| is_target(&it.place)))
            }
            Control::Elsewhere => {
                let source = Source::new(&self.runner.script.name, &texts, &attempt.calls, Vec::new());
                (1..=VARIANTS).any(|number| {
                    let variant = source.variant(number, 0);
                    let run = self.runner.run(&variant.texts);
                    run.is_complete() && !run.failed.iter().any(|it| is_target(&variant.original(&source, &it.place)))
                })
            }
        }
    }

    /// Whether a smaller script shows the same failure as the original one.
    fn is_as_good(&self, tokens: &[Token]) -> Option<FailedCheck> {
        let (failure, attempt) = self.failure(tokens)?;
        self.controls.iter().all(|control| self.holds(*control, tokens, &failure, &attempt)).then_some(failure)
    }

    fn reduce(&mut self, best: &mut (Vec<Token>, FailedCheck), going_on: &mut dyn FnMut(u32, usize) -> bool) {
        loop {
            let before = best.0.len();
            let size_before = size(&best.0);
            for pass in PASSES {
                if !self.exhaust(pass, best, going_on) {
                    return;
                }
            }
            if before == best.0.len() && size_before == size(&best.0) {
                return;
            }
        }
    }

    /// Takes what a pass proposes until nothing of it helps any more; false if the budget is used up.
    fn exhaust(
        &mut self,
        pass: Pass,
        best: &mut (Vec<Token>, FailedCheck),
        going_on: &mut dyn FnMut(u32, usize) -> bool,
    ) -> bool {
        // After a success, the pass goes on where it was: what it proposed before has not helped.
        let mut done = 0;
        'proposals: loop {
            let lines = print(&best.0).text.lines().count();
            let proposed = pass(&best.0).into_iter().enumerate().skip(done);
            let proposed: Vec<(usize, Vec<Token>)> =
                proposed.filter(|(_, script)| self.is_allowed(script, &best.0)).collect();
            for batch in proposed.chunks(BATCH) {
                let interrupted = self.runner.options.interrupt.signal().is_some();
                if interrupted || self.scripts >= MAX_SCRIPTS || !going_on(self.scripts, lines) {
                    return false;
                }
                self.scripts += batch.len() as u32;
                let found: Vec<_> = batch.par_iter().map(|(_, script)| self.is_as_good(script)).collect();
                for ((at, script), failure) in batch.iter().zip(found) {
                    if let Some(failure) = failure {
                        *best = (script.clone(), failure);
                        done = *at;
                        continue 'proposals;
                    }
                    self.useless.insert(print(script).text);
                }
            }
            return true;
        }
    }

    /// Whether a proposed script is smaller, states the expectation as before, and was not tried yet.
    fn is_allowed(&self, script: &[Token], best: &[Token]) -> bool {
        let is_gone = |part: &BTreeSet<Spot>| !script.iter().any(|token| part.contains(&token.spot));
        size(script) < size(best)
            && is_same(&self.kept, script, best)
            && self.tested.iter().all(|part| is_same(part, script, best) || is_gone(part))
            && !(self.only_rounds_up && is_hurried(script, best))
            && !self.useless.contains(&print(script).text)
    }
}

/// Whether some tokens are the same in two scripts. A variable may have been replaced by its value.
fn is_same(part: &BTreeSet<Spot>, script: &[Token], other: &[Token]) -> bool {
    let is_part = |token: &&Token| part.contains(&token.spot);
    let same = |old: &Token, new: &Token| old.text == new.text || old.is_word() || old.text.contains("${");
    let mut new = script.iter().filter(is_part);
    other.iter().filter(is_part).all(|old| new.next().is_some_and(|new| old.spot == new.spot && same(old, new)))
}

/// Whether a script waits less than another one, by `run_for` or `run_until`.
fn is_hurried(script: &[Token], other: &[Token]) -> bool {
    let waits = |tokens: &[Token]| -> BTreeMap<Spot, Nanos> {
        let literals = tokens.windows(3).filter(|part| part[0].is("run_for") || part[0].is("run_until"));
        let time = |part: &[Token]| Some((part[2].spot, duration::parse(part[2].plain_text()?).ok()?));
        literals.filter_map(time).collect()
    };
    let new = waits(script);
    waits(other).iter().any(|(spot, old)| new.get(spot).is_none_or(|new| new < old))
}
