//! Follows the recorded run of a program, step by step.
//!
//! What the program did is done again at the same time. What it received is a condition: the replay goes on only when
//! the cluster has given the same answer. If that comes later than in the recording, so do all further steps.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;

use serde_json::Value;

use super::format::{Action, ProgramRun, Request, Step};
use super::seen::{DELETED, Seen, digest};

/// How much later than recorded an answer may come. [ms]
const PATIENCE: u64 = 15_000;
/// Time between two looks while it has not come. [ms]
const POLL: u64 = 20;
/// Time after which a read with another answer is sent again. [ms]
const RETRY: u64 = 500;
/// How long a watch may show an unknown state, and how long a program may outlive its recording. [ms]
const SLACK: u64 = 2_000;

/// Why a recording cannot be replayed.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Misfit {
    #[error("this command was not recorded")]
    Command,
    #[error("it was recorded with another {0}")]
    Setting(String),
    #[error("the file {0} {1}")]
    File(String, Change),
    #[error("its input has changed")]
    Input,
    #[error("in the cluster, {0} {1}")]
    Object(String, Change),
    #[error("the cluster answers {request} with status {now}, not {recorded}")]
    Code { request: String, recorded: u64, now: u64 },
    #[error("the cluster does not answer {0}")]
    Unanswered(String),
    #[error("it was recorded for only {0} s")]
    TooShort(u64),
    #[error("the program could not be recorded")]
    NotRecorded,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Change {
    #[error("is new")]
    New,
    #[error("is missing")]
    Missing,
    #[error("has changed")]
    Differs,
}

pub enum Next {
    Do(Action),
    /// Until this time since the start. [ms]
    Wait(u64),
}

pub struct Replay {
    run: Arc<ProgramRun>,
    next_step: usize,
    /// How much later than recorded the steps are. [ms]
    delay: u64,
    /// Answers and events that a newer one replaced before the program acted.
    superseded: BTreeSet<usize>,
    /// The names and contents of all recorded events.
    known: BTreeSet<(String, String)>,
    /// The values that the cluster has chosen and the program has repeated.
    repeated: BTreeSet<String>,
    /// Requests whose answer has not been compared yet, with the time at which they were sent.
    sent: BTreeMap<u32, (Request, u64)>,
    answers: BTreeMap<u32, Action>,
    /// By request and name, the states that no step has used yet.
    events: BTreeMap<(u32, String), VecDeque<Seen>>,
    /// Objects in a state that the program has never seen, and since when.
    surprises: BTreeMap<String, (Change, u64)>,
    /// For the resource versions and UIDs of the recording, those of this run.
    renamed: BTreeMap<String, String>,
    input: Vec<u8>,
    input_has_ended: bool,
    /// Why the next step is not taken yet.
    awaited: Option<Misfit>,
}

impl Replay {
    pub fn new(run: Arc<ProgramRun>) -> Self {
        let known = run.steps.iter().filter_map(|step| match &step.action {
            Action::Event { object, .. } => Some((object.name.clone(), object.content.clone())),
            _ => None,
        });
        Replay {
            known: known.collect(),
            superseded: superseded(&run.steps),
            repeated: repeated(&run.steps),
            run,
            next_step: 0,
            delay: 0,
            sent: BTreeMap::new(),
            answers: BTreeMap::new(),
            events: BTreeMap::new(),
            surprises: BTreeMap::new(),
            renamed: BTreeMap::new(),
            input: Vec::new(),
            input_has_ended: false,
            awaited: None,
        }
    }

    /// Takes an answer or an event of this run.
    pub fn receive(&mut self, now: u64, action: Action) {
        match action {
            Action::Answer { id, .. } => drop(self.answers.insert(id, action)),
            Action::Event { id, object } => {
                self.note_surprise(now, &object);
                self.events.entry((id, object.name.clone())).or_default().push_back(object);
            }
            other => panic!("the cluster does not send {other:?}"),
        }
    }

    pub fn input(&mut self, data: Option<Vec<u8>>) {
        self.input_has_ended |= data.is_none();
        self.input.extend(data.into_iter().flatten());
    }

    /// What the program does `now`, in ms since its start.
    pub fn next(&mut self, now: u64) -> Result<Next, Misfit> {
        self.check_surprises(now, SLACK)?;

        let run = self.run.clone();
        while let Some(step) = run.steps.get(self.next_step) {
            let due = step.ms.saturating_add(self.delay);
            if now < due {
                return Ok(Next::Wait(due.min(now + SLACK)));
            }
            if let Err(misfit) = self.check(&step.action) {
                return self.wait_for(&step.action, misfit, now, due);
            }

            self.awaited = None;
            self.delay += now - due;
            self.next_step += 1;
            match &step.action {
                Action::Request(request) => return Ok(self.send(self.translated(request), now)),
                Action::Exit(_) => self.check_surprises(now, 0)?,
                Action::HangUp { .. } => {}
                received if !received.is_effect() => continue,
                _ => {}
            }
            return Ok(Next::Do(step.action.clone()));
        }

        let end = run.length_ms.saturating_add(self.delay + SLACK);
        if now < end { Ok(Next::Wait(end.min(now + SLACK))) } else { Err(Misfit::TooShort(run.length_ms / 1_000)) }
    }

    /// Whether it has run for longer than the recorded program, and has to be stopped soon.
    pub fn is_over(&self, now: u64) -> bool {
        self.next_step == self.run.steps.len() && now > self.run.length_ms.saturating_add(self.delay + RETRY)
    }

    /// For a program that is stopped: what it has waited for in vain, or would have reacted to.
    pub fn stop(&self, now: u64) -> Result<(), Misfit> {
        self.check_surprises(now, 0)?;
        let due = self.run.steps.get(self.next_step).map_or(now, |step| step.ms.saturating_add(self.delay));
        self.awaited.clone().filter(|_| now.saturating_sub(due) > RETRY).map_or(Ok(()), Err)
    }

    fn send(&mut self, request: Request, now: u64) -> Next {
        self.sent.insert(request.id, (request.clone(), now));
        Next::Do(Action::Request(request))
    }

    fn wait_for(&mut self, action: &Action, misfit: Misfit, now: u64, due: u64) -> Result<Next, Misfit> {
        // A controller waits for the reader's next command, however long that takes.
        let exits = matches!(self.run.steps.last(), Some(Step { action: Action::Exit(_), .. }));
        let has_deadline = exits || !matches!(action, Action::Event { .. });
        if !matches!(misfit, Misfit::Unanswered(_)) || self.awaited.is_none() {
            self.awaited = Some(misfit.clone());
        }
        if has_deadline && now - due >= PATIENCE {
            return Err(self.awaited.take().unwrap_or(misfit));
        }

        if let Action::Answer { id, .. } = action
            && self.answers.contains_key(id)
            && let Some((request, sent_at)) = self.sent.get(id).cloned()
        {
            if !is_repeatable(&request) {
                return Err(misfit);
            }
            if now >= sent_at + RETRY {
                self.answers.remove(id);
                return Ok(self.send(request, now));
            }
        }
        Ok(Next::Wait(now + POLL))
    }

    /// Uses up what the program has received in this step; an error if this run lacks it so far.
    fn check(&mut self, action: &Action) -> Result<(), Misfit> {
        let is_superseded = self.superseded.contains(&self.next_step);
        match action {
            Action::Answer { id, code, version, objects } => {
                let request = self.sent.get(id).map(|(it, _)| format!("{} {}", it.method, it.path()));
                let request = request.unwrap_or_else(|| format!("request {id}"));
                let Some(Action::Answer { code: now, version: own, objects: mut found, .. }) =
                    self.answers.get(id).cloned()
                else {
                    return Err(Misfit::Unanswered(request));
                };

                if !is_superseded {
                    if now != *code {
                        return Err(Misfit::Code { request, recorded: *code, now });
                    }
                    if let ([recorded], [found]) = (&objects[..], &mut found[..])
                        && !self.compares_content(*id, recorded)
                    {
                        found.content.clone_from(&recorded.content);
                        found.status.clone_from(&recorded.status);
                    }
                    compare(objects, &found, &self.repeated)?;
                    objects.iter().zip(&found).for_each(|(recorded, found)| self.learn(recorded, found));
                }
                self.renamed.insert(version.clone(), own);
                self.answers.remove(id);
                self.sent.remove(id);
            }
            Action::Event { id, object } => match self.find_event(*id, object) {
                Ok(found) => self.learn(object, &found),
                Err(_) if is_superseded => {}
                Err(change) => return Err(Misfit::Object(object.name.clone(), change)),
            },
            Action::Stdin { bytes, digest: recorded } => {
                self.input.get(..*bytes).filter(|piece| digest(piece) == *recorded).ok_or(Misfit::Input)?;
                self.input.drain(..*bytes);
            }
            Action::EndOfStdin {} if !self.input_has_ended || !self.input.is_empty() => return Err(Misfit::Input),
            _ => {}
        }
        Ok(())
    }

    /// A write to a watched object races with the cluster's controllers, and cannot be sent again. The events of the
    /// object are compared instead.
    fn compares_content(&self, id: u32, recorded: &Seen) -> bool {
        let is_write = self.sent.get(&id).is_some_and(|(request, _)| request.writes());
        let is_left_to_events = is_write && self.has_events_of(&recorded.name);
        !recorded.content.is_empty() && !is_left_to_events
    }

    fn has_events_of(&self, name: &str) -> bool {
        self.known.range((name.to_owned(), String::new())..).next().is_some_and(|(known, _)| known == name)
    }

    fn find_event(&mut self, id: u32, recorded: &Seen) -> Result<Seen, Change> {
        let states = self.events.get_mut(&(id, recorded.name.clone())).ok_or(Change::Missing)?;
        let is_like = |state: &Seen| state.is_like(recorded, &self.repeated);

        // Two events may differ only in their times. The last state stays, since this run may have just one of them.
        let place = states.iter().position(is_like).ok_or(Change::Differs)?;
        let is_same = |state: &Seen| is_like(state) && state.version == recorded.version;
        let further = states.iter().skip(place + 1).take_while(|state| is_like(state)).count();
        let place = states.iter().position(is_same).unwrap_or(place + further);

        states.drain(..place);
        Ok(states[0].clone())
    }

    fn note_surprise(&mut self, now: u64, object: &Seen) {
        if self.known.contains(&(object.name.clone(), object.content.clone())) {
            self.surprises.remove(&object.name);
            return;
        }

        let change = if !self.has_events_of(&object.name) {
            Change::New
        } else if object.content == DELETED {
            Change::Missing
        } else {
            Change::Differs
        };
        self.surprises.entry(object.name.clone()).or_insert((change, now));
    }

    fn check_surprises(&self, now: u64, age: u64) -> Result<(), Misfit> {
        let lasting = self.surprises.iter().find(|(_, (_, since))| now >= since + age);
        lasting.map_or(Ok(()), |(name, (change, _))| Err(Misfit::Object(name.clone(), *change)))
    }

    fn learn(&mut self, recorded: &Seen, found: &Seen) {
        self.renamed.insert(recorded.version.clone(), found.version.clone());
        self.renamed.insert(recorded.uid.clone(), found.uid.clone());
    }

    /// The request with the resource versions and UIDs of this run.
    fn translated(&self, request: &Request) -> Request {
        const PARAMETER: &str = "resourceVersion=";
        let mut request = request.clone();

        if let Some((before, rest)) = request.target.split_once(PARAMETER) {
            let (version, after) = rest.split_at(rest.find('&').unwrap_or(rest.len()));
            if let Some(own) = self.own_name(version) {
                request.target = format!("{before}{PARAMETER}{own}{after}");
            }
        }

        if let Ok(mut body) = serde_json::from_str::<Value>(&request.body)
            && self.translate(&mut body) > 0
        {
            request.body = body.to_string();
        }
        request
    }

    /// Returns the number of fields that it has changed.
    fn translate(&self, value: &mut Value) -> usize {
        let of_field = |(name, field): (&String, &mut Value)| {
            let quoted = field.as_str().filter(|_| name == "uid" || name == "resourceVersion");
            let Some(own) = quoted.and_then(|quoted| self.own_name(quoted)) else { return self.translate(field) };
            *field = own.into();
            1
        };
        match value {
            Value::Array(items) => items.iter_mut().map(|item| self.translate(item)).sum(),
            Value::Object(fields) => fields.iter_mut().map(of_field).sum(),
            _ => 0,
        }
    }

    /// `None` if it is the recorded one.
    fn own_name(&self, recorded: &str) -> Option<&str> {
        self.renamed.get(recorded).map(String::as_str).filter(|own| !recorded.is_empty() && *own != recorded)
    }
}

fn is_repeatable(request: &Request) -> bool {
    !request.writes() && request.call().is_some_and(|call| !call.is_long_running())
}

fn compare(recorded: &[Seen], found: &[Seen], repeated: &BTreeSet<String>) -> Result<(), Misfit> {
    let mut others: BTreeMap<&str, &Seen> = found.iter().map(|object| (object.name.as_str(), object)).collect();
    for object in recorded {
        match others.remove(object.name.as_str()) {
            Some(other) if other.is_like(object, repeated) => {}
            Some(_) => return Err(Misfit::Object(object.name.clone(), Change::Differs)),
            None => return Err(Misfit::Object(object.name.clone(), Change::Missing)),
        }
    }
    others.into_keys().next().map_or(Ok(()), |name| Err(Misfit::Object(name.to_owned(), Change::New)))
}

fn repeated(steps: &[Step]) -> BTreeSet<String> {
    let mut chosen = BTreeSet::new();
    let mut said = String::new();
    for step in steps {
        match &step.action {
            Action::Answer { objects, .. } => chosen.extend(objects.iter().flat_map(|object| &object.chosen)),
            Action::Event { object, .. } => chosen.extend(&object.chosen),
            Action::Request(request) => said.extend([request.target.as_str(), request.body.as_str()]),
            Action::Stdout(data) | Action::Stderr(data) | Action::Write { content: data, .. } => {
                said.push_str(&String::from_utf8_lossy(&data.0));
            }
            _ => {}
        }
    }
    chosen.into_iter().filter(|value| said.contains(value.as_str())).cloned().collect()
}

/// The answers of a program that polls, and the events of an object, but for the last ones before each effect.
fn superseded(steps: &[Step]) -> BTreeSet<usize> {
    let mut reads = BTreeMap::new();
    let mut latest = BTreeMap::new();
    let mut superseded = BTreeSet::new();

    for (place, step) in steps.iter().enumerate() {
        let source = match &step.action {
            Action::Request(request) if is_repeatable(request) => {
                reads.insert(request.id, request.target.as_str());
                None
            }
            Action::Answer { id, .. } => reads.get(id).map(|target| (None, *target)),
            Action::Event { id, object } => Some((Some(*id), object.name.as_str())),
            _ => None,
        };
        superseded.extend(source.and_then(|source| latest.insert(source, place)));
        if step.action.is_effect() {
            latest.clear();
        }
    }
    superseded
}
