//! Divides a run into steps, and fills them with its commands, values and outcome.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::LazyLock;

use regex::Regex;
use script::outline::{ActionKind, Attempted, Item};
use script::{Options, Run};
use simulation::session::Session;
use wavetank_reports::account::Nanos;

use super::command_line::{self, Effect, Meaning};
use super::masks::{self, Masks};
use super::outcome::{Filing, Outcome};
use super::output;
use super::step::{Command, Entry, Exit, Original, Step};

/// The tag or digest in `kubectl set image`.
static TAG: LazyLock<Regex> = LazyLock::new(|| masks::compile(r#"=(?:\S*/)?[^\s/:@]+[:@]([^\s/'"]+)"#));

/// What differs between the versions of snapshots.
#[derive(Clone, Copy)]
pub(super) struct Form {
    pub read_meaning: fn(&str) -> Meaning,
    /// Given a command and its output, returns the lines to keep with marks around their generated values.
    pub mark_output: fn(&str, &Meaning, &str, &Masks<'_>) -> Vec<String>,
}

pub(super) const CURRENT: Form = Form { read_meaning: Meaning::of, mark_output: output::mark };

/// Of the commands in `attempts`, only those of a wait's last attempt are kept.
pub(super) fn steps(
    run: &Run,
    options: &Options,
    attempts: &BTreeMap<usize, Attempted>,
    form: Form,
    filing: Filing,
) -> Vec<Step> {
    let account = run.session.as_ref().map(Session::account).unwrap_or_default();
    let origins = Origins::of(run, options, account.nodes.keys(), form);

    let mut division = Division { steps: vec![Step::default()], starts: vec![0], ..Division::default() };
    for part in &run.outline.parts {
        let attempt = if let Item::Command(index) = &part.item { attempts.get(index) } else { None };
        if attempt == Some(&Attempted::Earlier) {
            continue;
        }
        let (entry, original) = origins.entry(run, &part.item);
        let effect = effect(&part.item, &entry, &original);
        if !part.is_in_copy {
            // Count every attempt of a poll as a wait, so that the number of attempts does not change where steps
            // begin.
            division.advance(if attempt.is_some() { Effect::Waits } else { effect }, part.began, part.ended);
        }
        let step = division.current();
        step.has_own_trial |= matches!(part.item, Item::OwnTrial(_));
        step.has_action |= matches!(entry, Entry::Action(_)) && effect != Effect::Reads;
        step.looked_up.extend(origins.find_looked_up(&entry));
        if !matches!(entry, Entry::Mark(_)) {
            step.originals.insert(step.entries.len(), original);
        }
        step.entries.push(entry);
    }

    let world = run.session.as_ref().map(Session::world);
    let outcome = Outcome::with_filing(&account, &division.starts, account.end, world, filing);
    let mut facts = outcome.facts(&|text| origins.masks.mark(text));
    for fact in facts.iter_mut().flatten() {
        fact.text = origins.masks.store(&fact.marked_text);
    }
    let steps = division.steps.into_iter().zip(facts).map(|(step, facts)| Step { facts, ..step });
    let mut steps = Vec::from_iter(steps.filter(|step| *step != Step::default()));
    if let Some(last) = steps.last_mut() {
        for service in &account.services {
            let selected = service.workloads.iter().map(ToString::to_string).collect();
            last.services.push((service.subject.to_string(), selected));
        }
    }
    steps
}

/// The text of the script with its modules and settings.
pub(super) fn join_sources(run: &Run, options: &Options) -> String {
    let settings = options.settings.iter().map(|(_, value)| format!("\"{value}\""));
    Vec::from_iter(run.outline.sources.iter().cloned().chain(settings)).join("\n")
}

fn effect(item: &Item, entry: &Entry, original: &Original) -> Effect {
    match entry {
        Entry::Command(_) => original.meaning.effect,
        // Requests that are under way belong to the step that has sent them.
        Entry::Action(_) if matches!(item, Item::Action { kind: ActionKind::EndOfTraffic, .. }) => Effect::Reads,
        Entry::Action(_) => Effect::Changes,
        Entry::Mark(_) | Entry::Value { .. } => Effect::Reads,
    }
}

/// Begins a step at each action that follows a pause. The time that commands take is no pause, so latencies move no
/// border.
#[derive(Default)]
struct Division {
    steps: Vec<Step>,
    starts: Vec<Nanos>,
    busy_until: Nanos,
    has_paused: bool,
    /// A drain waits, but not for the replacements of its pods. So drains in a row are one step.
    has_drained: bool,
}

impl Division {
    fn advance(&mut self, effect: Effect, began: Nanos, ended: Nanos) {
        self.has_paused |= began > self.busy_until || effect == Effect::Waits;
        self.busy_until = self.busy_until.max(ended);

        let begins_step = match effect {
            Effect::Reads | Effect::Waits => false,
            Effect::Cordons | Effect::Drains => self.has_paused,
            Effect::Changes => self.has_paused || self.has_drained,
        };
        if begins_step {
            self.begin_step(began);
        }
        self.has_drained |= effect == Effect::Drains;
    }

    /// Marks go with what follows them.
    fn begin_step(&mut self, at: Nanos) {
        let before = &mut self.current().entries;
        let marks = before.iter().rev().take_while(|entry| matches!(entry, Entry::Mark(_))).count();
        let entries = before.split_off(before.len() - marks);

        self.steps.push(Step { entries, ..Step::default() });
        self.starts.push(at);
        self.has_paused = false;
        self.has_drained = false;
    }

    fn current(&mut self) -> &mut Step {
        self.steps.last_mut().expect("there is a first step")
    }
}

/// What the user has written, as opposed to what the script has looked up.
struct Origins<'a> {
    /// With its modules and settings.
    script: String,
    masks: Masks<'a>,
    form: Form,
    /// The nodes that the script does not name.
    unnamed_nodes: BTreeSet<String>,
    /// The workloads that it names, as `deployment/web`.
    named_workloads: BTreeSet<String>,
}

impl<'a> Origins<'a> {
    fn of<'b>(run: &'a Run, options: &Options, nodes: impl Iterator<Item = &'b String>, form: Form) -> Self {
        let script = join_sources(run, options);
        let masks = Masks::of(run, &script);

        let code = script.lines().filter(|line| !line.trim_start().starts_with("//"));
        let named: BTreeSet<&str> = code.flat_map(|line| line.split(ends_name)).collect();
        let unnamed_nodes = nodes.filter(|node| !named.contains(node.as_str())).cloned().collect();
        let words = script.split(|c| c != '/' && ends_name(c));
        let named_workloads = words.filter(|word| command_line::is_workload(word)).map(str::to_owned).collect();
        Origins { script, masks, form, unnamed_nodes, named_workloads }
    }

    /// The line of a command and its workload, if the script has looked that up.
    fn find_looked_up(&self, entry: &Entry) -> Option<(String, String)> {
        let Entry::Command(command) = entry else { return None };
        let (workload, namespace) = command_line::find_workload(&command.line)?;
        let subject = match (workload.as_str(), namespace.as_str()) {
            (workload, _) if self.named_workloads.contains(workload) => return None,
            (workload, "default") => workload.to_owned(),
            (workload, namespace) => format!("{workload} ({namespace})"),
        };
        Some((command.line.clone(), subject))
    }

    fn entry(&self, run: &Run, item: &Item) -> (Entry, Original) {
        let one_line = |text: &str| output::plain(&script::words::one_line(text));
        let action =
            |title: String| (Entry::Action(self.masks.store(&title)), Original { title, ..Original::default() });
        let value = |name: &str, text: &str| {
            let lines = text.lines().map(|line| self.masks.mark_with_times(&output::plain(line))).collect();
            let title = self.masks.mark(&one_line(name));
            let original = Original { title, lines, ..Original::default() };
            let lines = output::limited(self.masks.store_lines(&original.lines));
            (Entry::Value { name: self.masks.store(&original.title), lines }, original)
        };

        match item {
            Item::Mark(text) => {
                (Entry::Mark(self.masks.store(&self.masks.mark_with_times(&one_line(text)))), Original::default())
            }
            Item::Action { text, .. } => {
                let text = one_line(text.trim_start_matches(['↯', '⇉', ' ']));
                action(self.masks.mark(&self.without_nodes(&text, &text)))
            }
            Item::OwnTrial(name) => action(format!("trial {}", self.masks.mark(&one_line(name)))),
            Item::Command(index) => self.command(run, *index),
            Item::Value { name, text } => value(name, text),
            Item::Trace { target, index } => {
                let recorder = run.session.as_ref().and_then(Session::recorder);
                value(&format!("trace of {target}"), recorder.map_or("", |recorder| recorder.trace(*index)))
            }
        }
    }

    fn command(&self, run: &Run, index: usize) -> (Entry, Original) {
        let typed = &run.commands[index];
        let line = command_line::without_job(&typed.line);
        let line = command_line::without_manifest(&line);
        let meaning = (self.form.read_meaning)(line);

        let plain = Vec::from_iter(line.trim_end().lines().map(output::plain)).join("\n");
        let mut title = self.masks.mark(&self.without_nodes(&plain, line));
        if meaning.sets_image {
            // A tag that the script has not written is derived from the manifests, and changes with each release.
            let is_in_script =
                |tag: &str| [format!(":{tag}"), format!("\"{tag}\"")].iter().any(|it| self.script.contains(it));
            title = masks::mark_groups(&TAG, &title, &is_in_script);
        }
        let marked = (self.form.mark_output)(line, &meaning, &typed.output, &self.masks);
        let lines = marked.iter().map(|printed| self.without_nodes(printed.trim_end(), line)).collect();
        let is_output_stored = !run.outline.unstored_outputs.contains(&index);
        let original = Original { title, lines, command: Some(index), meaning };

        let command = Command {
            line: self.masks.store(&original.title),
            exit: typed.code.map_or(Exit::Running, Exit::Code),
            output: if is_output_stored {
                output::reduce(&original.meaning, self.masks.store_lines(&original.lines))
            } else {
                Vec::new()
            },
            is_output_stored,
        };
        (Entry::Command(command), original)
    }

    /// Masks the nodes that the script has looked up for an action, such as that of a pod.
    fn without_nodes(&self, text: &str, action: &str) -> String {
        let is_masked = |word: &str| self.unnamed_nodes.contains(word) && action.split(ends_name).any(|it| it == word);
        let pieces = text.split_inclusive(ends_name).map(|piece| {
            let word = piece.trim_end_matches(ends_name);
            if is_masked(word) { piece.replacen(word, "<node>", 1) } else { piece.to_owned() }
        });
        pieces.collect()
    }
}

fn ends_name(c: char) -> bool {
    !c.is_alphanumeric() && c != '-' && c != '.'
}
