//! Shortens a long story to the steps that matter.
//!
//! In this order, until the story is short enough: the pods that a rollout started before are one step, repetitions are
//! one step, a write and its storage are one step, and the shortest neighbours are joined.

use std::mem::discriminant;

use objects::Kind;
use protocol::request::Verb;

use super::chain::is_ready;
use super::log::{Log, Place};
use super::steps::{Action, Span};
use super::{Arrow, MAX_STEPS, Step, step, words};

/// Neighbouring spans that are shown as one step.
struct Part<'s> {
    spans: &'s [Span],
    shown: Shown,
}

#[derive(Clone)]
enum Shown {
    /// The step of its only span, or of the first of two.
    First,
    /// The lives of other pods, by name.
    Pods(Vec<String>),
    /// Repetitions of its longest span.
    Repeated(usize),
    Joined,
}

/// The steps of a story that ends with the record `end`: at most [`MAX_STEPS`].
pub(super) fn shortened(log: &Log<'_>, spans: Vec<Span>, end: Place, namespace: &str) -> Vec<Step> {
    let own = log.entry(end).object;
    let mut parts = singles(&spans);
    if parts.len() > MAX_STEPS {
        parts = with_pods_folded(log, &spans, own);
    }
    if parts.len() > MAX_STEPS {
        parts = with_repetitions_folded(&spans, parts);
    }
    if parts.len() > MAX_STEPS {
        parts = with_writes_joined(&spans, parts);
    }
    while parts.len() > MAX_STEPS {
        join_shortest(&spans, &mut parts);
    }
    parts.iter().map(|part| part.step(log, namespace)).collect()
}

impl Part<'_> {
    fn took(&self) -> i64 {
        self.spans.iter().map(|span| span.end - span.start).sum()
    }

    fn step(&self, log: &Log<'_>, namespace: &str) -> Step {
        let longest = || self.spans.iter().max_by_key(|span| span.end - span.start);
        let chosen = if matches!(self.shown, Shown::Repeated(_)) { longest() } else { self.spans.first() };
        let mut whole = chosen.map(|span| step(log, span, namespace)).unwrap_or_else(Step::empty);
        match &self.shown {
            Shown::First => {}
            Shown::Pods(names) => {
                whole.count = names.len();
                whole.arrow = Arrow::Own;
                whole.text = match &names[..] {
                    [only] => format!("starts another pod first: {only}"),
                    [first, .., last] => format!("starts {} other pods first, from {first} to {last}", names.len()),
                    [] => String::new(),
                };
            }
            Shown::Repeated(times) => {
                whole.count = *times;
                whole.text += &format!(" ({times} times)");
            }
            Shown::Joined => {
                whole.arrow = Arrow::Own;
                whole.text = format!("{}, and {} more steps", whole.text, self.spans.len() - 1);
            }
        }
        whole.at = self.spans.first().map_or(0, |span| span.start);
        whole.took = self.took().max(0) as u64;
        // In longer parts etcd is one of many things that took time.
        whole.etcd = if self.spans.len() > 2 { 0 } else { self.spans.iter().map(|span| span.etcd).sum() };
        whole.records = self.spans.iter().map(|span| span.count).sum();
        whole
    }
}

/// From the creation of the first other pod that the story waited for to the readiness of the last one.
fn with_pods_folded<'s>(log: &Log<'_>, spans: &'s [Span], own: Option<u32>) -> Vec<Part<'s>> {
    let is_other = |span: &Span| {
        span.object != own && span.object.is_some_and(|object| log.objects()[object as usize].kind == Kind::Pod)
    };
    let creates = |span: &&Span| is_other(span) && matches!(span.action, Action::Sends { verb: Verb::Create, .. });
    let ready = |span: &&Span| is_other(span) && matches!(&span.action, Action::Stores(change) if is_ready(change));
    let first = spans.iter().position(|span| creates(&span));
    let last = spans.iter().rposition(|span| ready(&span));
    let (Some(first), Some(last)) = (first, last) else { return singles(spans) };
    if last < first {
        return singles(spans);
    }
    let mut names: Vec<String> = Vec::new();
    for span in spans[first..=last].iter().filter(ready) {
        let name = span.object.map(|object| log.objects()[object as usize].key.name.to_string()).unwrap_or_default();
        if !names.contains(&name) {
            names.push(name);
        }
    }
    let folded = Part { spans: &spans[first..=last], shown: Shown::Pods(names) };
    let mut parts = singles(&spans[..first]);
    parts.push(folded);
    parts.extend(singles(&spans[last + 1..]));
    parts
}

fn singles(spans: &[Span]) -> Vec<Part<'_>> {
    spans.iter().map(|span| Part { spans: std::slice::from_ref(span), shown: Shown::First }).collect()
}

/// Longest repetition that is searched for.
const LONGEST: usize = 6;

/// Sequences of steps that occur several times in a row, as of a controller that checks an object every few seconds.
fn with_repetitions_folded<'s>(spans: &'s [Span], parts: Vec<Part<'s>>) -> Vec<Part<'s>> {
    let key = |part: &Part<'_>| {
        let span = &part.spans[0];
        (part.spans.len() == 1).then_some((span.by, discriminant(&span.action), span.object))
    };
    let keys: Vec<_> = parts.iter().map(key).collect();
    let (mut folded, mut place, mut passed) = (Vec::new(), 0, 0);
    let mut parts = parts.into_iter();
    while place < keys.len() {
        let repeated = (1..=LONGEST).find_map(|length| {
            let pattern = keys.get(place..place + length).filter(|pattern| pattern.iter().all(Option::is_some))?;
            let times = keys[place..].chunks_exact(length).take_while(|next| *next == pattern).count();
            (times > 1).then_some((length * times, times))
        });
        let (count, times) = repeated.unwrap_or((1, 1));
        let group: Vec<Part<'s>> = parts.by_ref().take(count).collect();
        let covered: usize = group.iter().map(|part| part.spans.len()).sum();
        match (times, group.into_iter().next()) {
            (1, Some(part)) => folded.push(part),
            (times, _) => {
                folded.push(Part { spans: &spans[passed..passed + covered], shown: Shown::Repeated(times) });
            }
        }
        passed += covered;
        place += count;
    }
    with_checks_folded(spans, folded)
}

/// All that a controller does between two of its regular checks, and the checks, as one step.
fn with_checks_folded<'s>(spans: &'s [Span], parts: Vec<Part<'s>>) -> Vec<Part<'s>> {
    let waits = |part: &Part<'_>| {
        let wait = part.spans.iter().find(|span| span.action == Action::Waits)?;
        let times = if let Shown::Repeated(times) = part.shown { times } else { 1 };
        Some((wait.by, times))
    };
    let (mut folded, mut place, mut passed) = (Vec::new(), 0, 0);
    while place < parts.len() {
        let mut last = (place, 1);
        if let Some((by, mut times)) = waits(&parts[place]) {
            let own = |part: &&Part<'_>| {
                part.spans.iter().all(|span| span.by == by || matches!(span.action, Action::Stores(_)))
            };
            for (next, part) in parts.iter().enumerate().skip(place + 1).take_while(|(_, part)| own(part)) {
                if let Some((_, more)) = waits(part) {
                    times += more;
                    last = (next, times);
                }
            }
        }
        let covered: usize = parts[place..=last.0].iter().map(|part| part.spans.len()).sum();
        let shown = if last.0 > place { Shown::Repeated(last.1) } else { parts[place].shown.clone() };
        folded.push(Part { spans: &spans[passed..passed + covered], shown });
        passed += covered;
        place = last.0 + 1;
    }
    folded
}

/// A component's write and its storage as one step.
fn with_writes_joined<'s>(spans: &'s [Span], parts: Vec<Part<'s>>) -> Vec<Part<'s>> {
    let mut joined: Vec<Part<'s>> = Vec::new();
    let mut passed = 0;
    for part in parts {
        let begin = passed;
        passed += part.spans.len();
        let stores = part.spans.len() == 1 && matches!(part.spans[0].action, Action::Stores(_));
        match joined.last_mut() {
            Some(sent) if stores && sent.spans.len() == 1 && matches!(sent.shown, Shown::First) => {
                sent.spans = &spans[begin - 1..=begin];
            }
            _ => joined.push(part),
        }
    }
    joined
}

/// Joins the two neighbours that took the least time together; the first and the last step stay.
fn join_shortest<'s>(spans: &'s [Span], parts: &mut Vec<Part<'s>>) {
    let inner = 1..parts.len().saturating_sub(2);
    let Some(place) = inner.min_by_key(|place| parts[*place].took() + parts[place + 1].took()) else {
        parts.truncate(MAX_STEPS);
        return;
    };
    let begin: usize = parts[..place].iter().map(|part| part.spans.len()).sum();
    let second = parts.remove(place + 1);
    let first = &mut parts[place];
    first.spans = &spans[begin..begin + first.spans.len() + second.spans.len()];
    first.shown = Shown::Joined;
}

/// Joins each write with its storage; for stories of many pods.
pub(super) fn writes(spans: Vec<Span>) -> Vec<Span> {
    let mut joined: Vec<Span> = Vec::new();
    for span in spans {
        match joined.last_mut() {
            Some(sent) if matches!(span.action, Action::Stores(_)) && !matches!(sent.action, Action::Stores(_)) => {
                sent.end = span.end;
                sent.object = span.object;
                sent.etcd = span.etcd;
                sent.records.1 = span.records.1;
                sent.count += span.count;
            }
            _ => joined.push(span),
        }
    }
    joined
}

/// `4 Pods`, or the object's name if there is only one.
pub(super) fn subject(log: &Log<'_>, objects: &[u32], namespace: &str) -> String {
    match objects {
        [] => String::new(),
        [only] => words::object(&log.objects()[*only as usize], namespace),
        [first, ..] => {
            format!("{} {}", objects.len(), words::plural(log.objects()[*first as usize].kind.name()))
        }
    }
}
