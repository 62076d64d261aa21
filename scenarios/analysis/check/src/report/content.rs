//! What a report says.

use std::collections::BTreeSet;

use simulation::number::counted;
use simulation::outcome::verdict::Level;
use simulation::outcome::verdict::text::{brief, headline, names, what};
use wavetank_reports::Align;

use super::blocks::{Block, Item};
use crate::causes::Cause;
use crate::check::Check;
use crate::comparison::{Comparison, Difference};
use crate::plan::Kind;
use crate::survey::{Survey, Tried};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Length {
    /// The worst of each list.
    Screen,
    Whole,
}

impl Length {
    /// The number of entries of a list of which a screen has `short`.
    fn maximum(self, short: usize) -> usize {
        if self == Length::Screen { short } else { usize::MAX }
    }

    fn names<T: ToString>(self, all: impl IntoIterator<Item = T>) -> String {
        match self {
            Length::Screen => names(all),
            Length::Whole => all.into_iter().map(|one| one.to_string()).collect::<Vec<_>>().join(", "),
        }
    }
}

pub(super) fn of(check: &Check, length: Length) -> Vec<Block> {
    let survey = &check.survey;
    let seeds = match check.seeds.as_slice() {
        [seed] => format!("seed {seed}"),
        many => counted(many.len(), "seed"),
    };
    let tried = format!("Tried: {}, with {seeds}.", kinds(survey.failures.iter()));
    let mut blocks = match &check.change {
        None => vec![Block::Headline(verdict(survey)), Block::Text(tried), Block::Chart],
        Some(change) => compared(change, survey, tried, length),
    };
    if let (Some(interrupted), Some(Block::Headline(headline))) = (&check.interrupted, blocks.first_mut()) {
        *headline = format!("{interrupted} {headline}");
    }
    if !survey.unanswered.is_empty() {
        let errors = survey.unanswered.iter().map(|one| format!("{}: {}", one.question, one.error));
        blocks.extend([Block::Heading("Without an answer"), Block::List(errors.take(length.maximum(3)).collect())]);
    }
    // With a change, the short report is about what it changes.
    let is_shown = |cause: &&Cause| check.change.is_none() || length == Length::Whole || !cause.remedies.is_empty();
    let causes = check.causes.iter().filter(is_shown).map(|cause| cause_item(cause, survey, length));
    blocks.extend(section("Causes", causes.collect(), length.maximum(6), "cause"));
    if check.change.is_none() || length == Length::Whole {
        blocks.extend(ranking(survey, length.maximum(5)));
    }
    let short = survey.failures.first().map(|tried| &tried.verdict.short_before).filter(|short| !short.is_empty());
    blocks
        .extend(short.map(|short| Block::Text(format!("Short of pods without any failure: {}.", length.names(short)))));
    blocks
        .extend([Block::Heading("Assumed"), Block::List([check.assumed.clone(), check.assumptions.lines()].concat())]);
    blocks
}

/// Nothing if there are no items.
fn section(heading: &'static str, items: Vec<Item>, maximum: usize, noun: &str) -> Vec<Block> {
    let more = rest(items.len(), maximum, noun);
    let heading = (!items.is_empty()).then_some(Block::Heading(heading));
    heading.into_iter().chain(items.into_iter().take(maximum).map(Block::Item)).chain(more).collect()
}

fn rest(all: usize, shown: usize, noun: &str) -> Option<Block> {
    (all > shown).then(|| {
        Block::Text(format!("--details and check.html list {}.", counted(all - shown, &format!("more {noun}"))))
    })
}

/// `2 lost zones, 1 drain`
fn kinds<'a>(failures: impl Iterator<Item = &'a Tried> + Clone) -> String {
    let count = |kind: Kind| failures.clone().filter(|tried| tried.failure.kind == kind).count();
    let all = Kind::ALL.into_iter().map(|kind| (count(kind), kind)).filter(|(count, _)| *count > 0);
    all.map(|(count, kind)| counted(count, kind.noun())).collect::<Vec<_>>().join(", ")
}

/// How many failures have which verdict: `Outage in 4 of 12 single failures, blocked in 1`.
pub(super) fn tally(survey: &Survey) -> String {
    let count = |level| survey.failures.iter().filter(|tried| tried.verdict.level == level).count();
    let (worst, all) = (survey.level(), survey.failures.len() + survey.unanswered.len());
    let others = Level::ALL.into_iter().rev().filter(|level| *level < worst && count(*level) > 0);
    let others: String = others.map(|level| format!(", {} in {}", level.name(), count(level))).collect();
    let open = if survey.unanswered.is_empty() {
        String::new()
    } else {
        format!(", no answer in {}", survey.unanswered.len())
    };
    let (first, rest) = worst.name().split_at(1);
    format!("{}{rest} in {} of {}{others}{open}", first.to_uppercase(), count(worst), counted(all, "single failure"))
}

fn verdict(survey: &Survey) -> String {
    let worst =
        survey.failures.first().and_then(|tried| Some((&tried.failure.question, tried.verdict.findings.first()?)));
    let worst = worst.map(|(question, finding)| format!(" The worst is {question}: {}.", what(finding)));
    let short = survey.failures.first().map_or(0, |tried| tried.verdict.short_before.len());
    let short = (short > 0).then(|| format!(" {} lacked pods already.", counted(short, "workload")));
    format!("{}.{}{}", tally(survey), worst.unwrap_or_default(), short.unwrap_or_default())
}

fn ranking(survey: &Survey, maximum: usize) -> Vec<Block> {
    let numbers = ["Outage", "Blocked", "Degraded"].map(|name| (name, Align::Right));
    let columns = [("Failure", Align::Left)].into_iter().chain(numbers).chain([("Worst", Align::Left)]).collect();
    let row = |tried: &Tried| {
        let counts = tried.counts().map(|count| if count == 0 { "–".to_owned() } else { count.to_string() });
        let worst = tried.verdict.findings.first().map_or("safe".to_owned(), what);
        [tried.failure.question.clone()].into_iter().chain(counts).chain([worst]).collect()
    };
    let table = Block::Table { columns, rows: survey.failures.iter().take(maximum).map(row).collect() };
    let more = rest(survey.failures.len(), maximum, "failure");
    [Block::Heading("Failures by harm, with the workloads that they hit"), table].into_iter().chain(more).collect()
}

fn cause_item(cause: &Cause, survey: &Survey, length: Length) -> Item {
    let (question, worst) = &cause.worst;
    // What ends an outage is not its cause.
    let why = worst.worst.reasons.last().filter(|_| worst.worst.until_end || cause.level < Level::Outage);
    let why = why.map(|reason| format!(": {}", brief(reason))).unwrap_or_default();
    let mut lines = vec![
        format!("in {}", kinds(cause.hits.keys().map(|rank| &survey.failures[*rank]))),
        format!("worst: {question}: {}{why}", what(worst)),
    ];
    let best = || cause.remedies.iter().filter_map(|tried| Some((&tried.question, tried.found.best()?)));
    let without: Vec<_> = cause.remedies.iter().flat_map(|tried| &tried.found.without).collect();
    let helped: BTreeSet<_> = best().flat_map(|(_, remedy)| &remedy.helps).collect();
    let only = cause.remedies.iter().filter(|tried| tried.found.best().is_none());
    let freed: Vec<_> = only.flat_map(|tried| &tried.found.worked).flat_map(|remedy| &remedy.helps).collect();
    if !freed.is_empty() {
        lines.push(format!("maxUnavailable: 1 lets the drain finish, but does no good to {}", length.names(&freed)));
    }
    if !without.is_empty() {
        lines.push(format!("no usual remedy helps {}", length.names(&without)));
    }
    if !helped.is_empty() {
        let some = match helped.len() < cause.workloads.len() {
            true => format!(" for {} of the {}", helped.len(), cause.workloads.len()),
            false => String::new(),
        };
        let left = best().flat_map(|(_, remedy)| &remedy.verdict.findings);
        let left = left.filter(|one| one.worst.is_serious() && helped.contains(&one.worst.who));
        let left = left.min_by(|a, b| a.worst.by_harm(&b.worst)).map(|one| format!("; then {}", what(one)));
        let questions = length.names(best().map(|(question, _)| question));
        lines.push(format!("remedy{some}, tried with {questions}{}:", left.unwrap_or_default()));
    }
    let (first, all) = (names(&cause.workloads), length.names(&cause.workloads));
    if all != first {
        lines.insert(0, format!("workloads: {all}"));
    }
    let title = format!("{}: {first}", cause.cause);
    Item { level: cause.level.name(), title, lines, commands: cause.patch().commands(length.maximum(2)) }
}

fn compared(change: &Comparison, survey: &Survey, tried: String, length: Length) -> Vec<Block> {
    let workloads = |all: &[Difference]| BTreeSet::from_iter(all.iter().map(|one| one.who.clone())).len();
    let is_harmful = change.verdict.findings.iter().any(|one| one.worst.is_serious());
    let effect = match (workloads(&change.worse), workloads(&change.better)) {
        (0, 0) => "no workload fares worse or better in a single failure".to_owned(),
        (0, better) => format!("the change helps {} in single failures, and harms none", counted(better, "workload")),
        (worse, 0) => format!("the change harms {} in single failures", counted(worse, "workload")),
        (worse, better) => {
            format!("the change harms {} in single failures, and helps {better}", counted(worse, "workload"))
        }
    };
    let first = match (is_harmful, change.worse.is_empty(), change.better.is_empty()) {
        (true, ..) => format!("Worse: making the change goes wrong. {}", headline(&change.verdict)),
        (false, false, _) => format!("Worse: {effect}."),
        (false, true, false) => format!("Better: {effect}."),
        (false, true, true) => format!("Same: {effect}."),
    };
    let own = match change.verdict.findings.first() {
        _ if is_harmful => format!("Afterwards {effect}."),
        Some(worst) => format!("While the change is made, {}.", what(worst)),
        None => "Making the change is safe.".to_owned(),
    };
    let deleted = (!change.deleted.is_empty()).then(|| format!("It deletes {}.", length.names(&change.deleted)));
    let lines = [own, format!("Before: {}.", tally(&change.before)), format!("After: {}.", tally(survey))];
    let mut blocks = vec![Block::Headline(first), Block::Text(tried)];
    blocks.extend([Block::List(lines.into_iter().chain(deleted).collect()), Block::Chart]);
    for (heading, all) in [("Worse", &change.worse), ("Better", &change.better)] {
        blocks.extend(section(heading, all.iter().map(difference_item).collect(), length.maximum(8), "difference"));
    }
    blocks
}

fn difference_item(one: &Difference) -> Item {
    // Any workload lacks pods while they are replaced.
    let name = |level: Option<Level>| level.map_or("fine", Level::name);
    let was = if one.is_new { "new".to_owned() } else { format!("was {}", name(one.before)) };
    let kinds = Kind::ALL.into_iter().filter(|kind| one.kinds.contains(kind)).map(Kind::noun);
    let when = if one.is_worse { "" } else { "before, " };
    Item {
        level: name(one.after),
        title: format!("{}, {was}: {}", one.who, kinds.collect::<Vec<_>>().join(", ")),
        lines: vec![format!("{when}{}; {}: {}", one.cause, one.question, what(&one.finding))],
        commands: Vec::new(),
    }
}
