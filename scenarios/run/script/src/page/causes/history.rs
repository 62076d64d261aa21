//! Traces a failure back through the commands that ran before it.

use std::collections::BTreeMap;

use page::{Command, Omission, Place, Step};
use simulation::commands::{describe_kubectl, has_verb};
use simulation::session::ChangeKind;
use simulation::session::workstation::ClusterChange;

use super::messages::{self, address};
use super::{Cause, Owner, Remedy, Sign};
use super::{command_pattern, forwards, is_about, mentions, namespace, refusals, selector, words};
use crate::page::course::heading_pattern;
use crate::page::{LeftOut, Outcome, PageRun};

/// Words of commands that make objects, whichever program has them.
#[rustfmt::skip]
const CREATING: [&str; 14] = [
    "apply", "autoscale", "bootstrap", "create", "deploy", "enable", "expose", "init", "install", "replace", "restore",
    "run", "sync", "upgrade",
];
/// Words of commands that change the current namespace.
const SWITCHING: [&str; 4] = ["kubectx", "kubens", "set-context", "use-context"];
/// Programs that may do anything.
const OPAQUE: [&str; 11] =
    ["bash", "java", "make", "node", "npx", "python", "python3", "ruby", "sh", "source", "terraform"];
/// Programs that change neither the cluster nor the course's files.
const HARMLESS: [&str; 9] = ["apt", "apt-get", "brew", "choco", "docker-compose", "k6", "k9s", "scoop", "stern"];
/// Kinds whose text is what the page has made it, whatever runs in the pods.
const DECLARED: [&str; 9] =
    ["configmap", "deploy", "deployment", "ingress", "networkpolicy", "role", "rolebinding", "service", "svc"];
/// Kinds whose objects come with a cluster.
const OF_CLUSTER: [&str; 6] =
    ["apiservices", "csidrivers", "ingressclasses", "nodes", "runtimeclasses", "storageclasses"];
const EARLIER_GAPS: &str = "some commands of the lesson that this one continues did not run";
const POD_SECRETS: &str = "/var/run/secrets/kubernetes.io/";
/// Exit codes of curl, which with `-s` says no more.
const NO_HOST: i32 = 6;
const NO_CONNECTION: i32 = 7;

/// A command that the run has reached.
struct Turn<'a> {
    number: usize,
    command: &'a Command,
    /// With the course's values.
    text: String,
    outcome: &'a Outcome,
    fork: Option<usize>,
    cause: Option<Cause>,
}

/// One command among the others, which are in the order of the run.
pub(super) struct History<'a> {
    run: &'a PageRun,
    before: &'a [Turn<'a>],
    own: &'a Turn<'a>,
    after: &'a [Turn<'a>],
}

impl History<'_> {
    pub fn causes(run: &PageRun) -> BTreeMap<usize, Cause> {
        let plan = &run.page.plan;
        let turns = run.page.commands().enumerate().filter_map(|(number, command)| {
            let outcome = run.outcomes.get(&number)?;
            let text = plan.filled(command.line, &command.text);
            Some(Turn { number, command, text, outcome, fork: plan.fork_at(command.line), cause: None })
        });
        let mut turns: Vec<Turn<'_>> = turns.collect();
        turns.sort_by_key(|turn| plan.turn(turn.command.line));

        let mut first_lines = BTreeMap::new();
        for place in 0..turns.len() {
            let history = History { run, before: &turns[..place], own: &turns[place], after: &turns[place + 1..] };
            let Some(mut cause) = history.cause() else { continue };
            if cause.line == 0 {
                cause.line = *first_lines.entry(cause.text.clone()).or_insert(turns[place].command.line);
            }
            turns[place].cause = Some(cause);
        }
        turns.into_iter().filter_map(|turn| Some((turn.number, turn.cause?))).collect()
    }

    fn cause(&self) -> Option<Cause> {
        match &self.own.outcome.left_out {
            None => self.of_failure(),
            Some(LeftOut::PrintedAbove) => None,
            // It has run, so its failure may say more about what is missing.
            Some(reason @ LeftOut::BehindGap(_)) => self.of_failure().or_else(|| Some(self.of_left_out(reason))),
            Some(reason) => Some(self.of_left_out(reason)),
        }
    }

    fn of_failure(&self) -> Option<Cause> {
        let Turn { outcome, text, .. } = self.own;
        // A job in the background, or the beginning of a pipe, fails without an exit code.
        let is_error = |errors: &str| {
            let is_in_pipe = text.contains('|') && messages::sign(text, errors).is_some_and(|it| it != Sign::NoMatch);
            errors.to_lowercase().starts_with("error") || is_in_pipe
        };
        let is_shown = self.own.command.shown.as_ref().is_some_and(|shown| is_error(&shown.text));
        let refused = refusals::read_sign(text, outcome);
        let has_error =
            is_error(&outcome.stderr) || refused.is_some() && (text.contains('|') || !outcome.stderr.is_empty());
        if !outcome.has_failed() && (!has_error || is_shown) {
            return self.explain(outcome.sign.clone()?);
        }

        if let Some(Sign::Cause(early @ Cause { remedy: Some(Remedy::Wait { .. }), .. })) = &outcome.sign {
            return Some(early.clone().at(outcome.line));
        }
        let sign = refused.or_else(|| messages::sign(text, &outcome.stderr)).or_else(|| self.silent_request());
        let of_message = || self.explain(sign?);
        let cause = self.of_variable().or_else(of_message).or_else(|| self.explain(outcome.sign.clone()?));
        let cause = cause.or_else(|| self.of_input()).or_else(|| self.of_search());
        let cause = cause.or_else(|| Some(self.of_left_out(outcome.left_out.as_ref()?)));
        Some(cause.unwrap_or_else(|| Cause::new(Owner::Unknown, "wavetank found no cause").at(outcome.line)))
    }

    /// `line 3`, or `step1.md:3` in a page of several files.
    fn place(&self, line: usize) -> String {
        self.run
            .page
            .origins
            .place(line)
            .map_or_else(|| format!("line {line}"), |(file, line)| format!("{file}:{line}"))
    }

    /// The commands whose effects this one sees, the latest first.
    fn past(&self) -> impl Iterator<Item = &Turn<'_>> {
        let ran = self.before.iter().rev().filter(|turn| !self.run.page.plan.is_replaced(turn.command.line));
        ran.filter(|turn| turn.fork.is_none() || turn.fork == self.own.fork)
    }

    /// The cause of the latest such command that has one.
    fn follows(&self, is_meant: impl Fn(&Turn<'_>) -> bool) -> Option<Cause> {
        self.past().filter(|turn| turn.cause.is_some()).find(|turn| is_meant(turn))?.passed_on()
    }

    fn of_left_out(&self, reason: &LeftOut) -> Cause {
        let Turn { command, text, .. } = self.own;
        let cause = |owner| Cause::new(owner, reason.to_string());
        match reason {
            LeftOut::ByAuthor(_) => cause(Owner::Author),
            _ if let Some(cause) = self.follows(|turn| Some(turn.number) == command.opened_by) => cause,
            LeftOut::NotSimulated(program) => {
                let called = program.clone().filter(|program| text.split_whitespace().next() == Some(program));
                cause(Owner::Wavetank).with(called.map(|command| Remedy::Show { command }))
            }
            LeftOut::BehindGap(program) => {
                let is_gap = |turn: &Turn<'_>| turn.outcome.left_out == Some(LeftOut::program(program));
                self.follows(is_gap).unwrap_or_else(|| cause(Owner::Wavetank))
            }
            // The course can give a value only to a placeholder that the page itself has.
            LeftOut::NoValue(blank) if page::placeholders(text).into_iter().any(|it| text[it.range] == *blank) => {
                let cause = Cause::new(Owner::Setting, format!("`{blank}` has no value"));
                cause.with(Remedy::Value { placeholder: blank.clone() })
            }
            LeftOut::RefusedFile { .. } | LeftOut::StaleRecording(_) => cause(Owner::Setting),
            _ => cause(Owner::Unknown),
        }
    }

    /// The cause of the command that should have given a value to a variable.
    fn of_variable(&self) -> Option<Cause> {
        // A command that was left out has set nothing, so only the texts connect the two commands.
        self.own.text.split('$').skip(1).find_map(|rest| {
            let mut words = rest.trim_start_matches('{').split(|c: char| !c.is_ascii_alphanumeric() && c != '_');
            let name = words.next().filter(|name| !name.is_empty())?;
            let assignment = format!("{name}=");
            self.past().find(|turn| turn.text.split_whitespace().any(|word| word.starts_with(&assignment)))?.passed_on()
        })
    }

    /// The cause of the command that should have written a file.
    fn of_input(&self) -> Option<Cause> {
        self.follows(|turn| {
            let target = turn.text.split_once(" > ").and_then(|(_, rest)| rest.split_whitespace().next());
            target.is_some_and(|file| !file.starts_with("/dev/") && self.own.text.contains(file))
        })
    }

    fn silent_request(&self) -> Option<Sign> {
        let (host, port) = address(&self.own.text).filter(|_| self.own.text.starts_with("curl "))?;
        match self.own.outcome.exit? {
            NO_HOST => Some(Sign::NoHost(host.to_owned())),
            NO_CONNECTION => Some(Sign::ClosedPort(port.to_owned())),
            _ => None,
        }
    }

    fn explain(&self, sign: Sign) -> Option<Cause> {
        let is_in_pod = self.own.command.place != Place::Machine || self.own.text.contains(" -- ");
        let cause = match sign {
            Sign::Cause(cause) => self.unless_edited(cause),
            Sign::Missing(text) => self.unless_edited(self.unless_gap(text)),
            Sign::NoObject { kind, name } => self.of_object(&kind, &name),
            Sign::NoMatch => self.of_selector()?,
            Sign::Exists { kind, name } => self.of_duplicate(&kind, &name)?,
            Sign::NoKind(kind) => self.of_kind(&kind),
            Sign::NoApiServer => self.of_deleted_cluster()?,
            Sign::NoFile(path) if path.starts_with(POD_SECRETS) && self.is_read_by_own_shell(&path) => {
                Cause::new(Owner::Page, "`$(cat …)` looks for a pod's file on the reader's machine")
            }
            _ if is_in_pod => return None,
            Sign::NoFile(path) => self.of_file(&path),
            Sign::ClosedPort(port) => self.of_port(&port)?,
            Sign::UsedPort(port) => {
                let holder = self.past().find(|turn| forwards(&turn.text, &port) && turn.cause.is_none())?;
                // A reader would stop one in the foreground, even if the page does not say so.
                let owner = if holder.outcome.exit.is_some() { Owner::Page } else { Owner::Unknown };
                Cause::new(owner, format!("this port-forward still has port {port}")).at(holder.command.line)
            }
            Sign::NoHost(host) => self.of_host(&host),
        };

        let is_new_blame = cause.owner == Owner::Page && cause.line == 0;
        if is_new_blame && self.own.outcome.is_guessed {
            return Some(Cause::new(
                Owner::Unknown,
                format!("{}; but wavetank has guessed a name or a file in the command", cause.text),
            ));
        }
        let is_quiz = |(.., title): &(usize, u8, &str)| mentions(&title.to_lowercase(), "quiz");
        if is_new_blame && self.headings(self.own.command.line).iter().any(is_quiz) {
            return Some(Cause::new(
                Owner::Unknown,
                format!("{}; but readers may not type the answer to a quiz", cause.text),
            ));
        }
        Some(cause)
    }

    fn is_read_by_own_shell(&self, path: &str) -> bool {
        let before = self.own.text.split_once(&format!("$(cat {path}")).map(|(before, _)| before);
        self.own.command.place == Place::Machine && before.is_some_and(|it| !it.contains('\'') && !it.ends_with('\\'))
    }

    fn of_object(&self, kind: &str, name: &str) -> Cause {
        let object = format!("{} `{name}`", kind.split('.').next().unwrap_or(kind));
        let own_namespace = namespace(&self.own.text);
        if let Some(cause) =
            self.of_deletion(kind, name).or_else(|| self.of_deletion("namespaces", own_namespace.as_deref()?))
        {
            return cause;
        }

        let mut until_creator = self.past().take_while(|turn| !turn.creates(kind, name));
        if let Some(last) = until_creator.find(|turn| turn.outcome.facts.cluster == Some(ClusterChange::Replaced)) {
            let text = format!("{object}: the cluster that {} creates is empty", self.place(last.command.line));
            if self.past().any(|turn| turn.creates(kind, name)) {
                return self.unless_gap(text);
            }
        }

        let names_it = |turn: &Turn<'_>| mentions(&turn.text, name) || mentions(&turn.outcome.stderr, name);
        let creator = self.past().find(|turn| turn.creates(kind, name));
        if let Some(creator) = creator {
            let text =
                format!("{object}: created in {}, but not where the command looks", self.place(creator.command.line));
            let last = self.own.text.rsplit('|').find(|part| part.contains("kubectl")).unwrap_or_default();
            let is_elsewhere = creator.namespace().is_some_and(|there| Some(there) != namespace(last))
                || own_namespace != namespace(last);
            if !is_elsewhere || last.contains('$') {
                return Cause::new(Owner::Unknown, text);
            }
            return match self.left_out(|command| SWITCHING.iter().any(|word| mentions(command, word))) {
                Some(doubt) => Cause::new(Owner::Unknown, format!("{text}; {doubt}")),
                None => self.unless_gap(text),
            };
        }
        if let Some(cause) = self.follows(|turn| turn.may_have_made(kind) && names_it(turn)) {
            return cause;
        }

        if let Some(later) = self.after.iter().find(|turn| turn.creates(kind, name)) {
            let heading = self.section_apart(self.own, later).filter(|_| kind == "namespaces");
            let setup = Some(format!("kubectl create namespace {name}"));
            let cause = self.unless_gap(format!("{object}: used before {} creates it", self.place(later.command.line)));
            return cause.with(heading.map(|heading| Remedy::Fork { heading, setup }));
        }

        self.of_prerequisite(&object, name).or_else(|| self.of_unread_manifest()).unwrap_or_else(|| {
            let remedy = Remedy::Continue { kind: kind.to_owned(), name: name.to_owned() };
            if self.unused_block_has(&format!("name: {name}\n")) {
                return Cause::new(
                    Owner::Unknown,
                    format!("{object}: its manifest is in a block that no command applies"),
                );
            }
            if OF_CLUSTER.iter().any(|of_cluster| kind.starts_with(of_cluster)) {
                return Cause::new(Owner::Unknown, format!("{object}: the reader's cluster may have it"));
            }
            if kind == "pods" && page::is_alike(name, name) {
                return Cause::new(
                    Owner::Unknown,
                    format!("{object}: this generated name is probably from the author's cluster"),
                );
            }
            self.unless_gap(format!("{object}: no command of the lesson creates it")).with(remedy)
        })
    }

    /// The cause if a sentence above has the command that creates an object.
    fn of_prerequisite(&self, object: &str, name: &str) -> Option<Cause> {
        let page = &self.run.page;
        let above = page.untyped.iter().filter(|it| it.reason == Omission::Inline && it.line < self.own.command.line);
        let creates = |command: &str| {
            let asked = describe_kubectl(command);
            let names_it = asked.iter().any(|it| it.verb == "create" && it.operands.iter().any(|word| word == name));
            command.starts_with("kubectl ") && names_it && page::placeholders(command).is_empty()
        };
        let (line, command) = above.filter_map(|it| Some((it.line, it.command.as_ref()?))).rfind(|it| creates(it.1))?;
        let text = format!("{object}: the command that creates it is part of a sentence, in {}", self.place(line));
        Some(Cause::new(Owner::Setting, text).with(Remedy::Setup { command: command.clone() }))
    }

    fn of_deletion(&self, kind: &str, name: &str) -> Option<Cause> {
        let last = self.past().find(|turn| turn.creates(kind, name) || turn.deletes(kind, name))?;
        // A controller may be about to replace a pod.
        if !last.deletes(kind, name) || kind == "pods" && !self.past().any(|turn| turn.creates(kind, name)) {
            return None;
        }
        let mut since = self.past().take_while(|turn| turn.number != last.number);
        let gap = since.find(|turn| turn.is_gap() && turn.may_have_made(kind) && !turn.outcome.stderr.contains(name));
        if let Some(gap) = gap {
            let text =
                format!("this deletes `{name}`; {} may bring it back for a reader", self.place(gap.command.line));
            return Some(Cause::new(Owner::Unknown, text).at(last.command.line));
        }

        let cause = Cause::new(Owner::Page, format!("this deletes `{name}`, which later commands use"));
        Some(
            cause
                .at(last.command.line)
                .with(self.section_apart(last, self.own).map(|heading| Remedy::Last { heading })),
        )
    }

    fn of_deleted_cluster(&self) -> Option<Cause> {
        let last = self.past().find(|turn| turn.outcome.facts.cluster.is_some())?;
        let deletes = last.outcome.facts.cluster == Some(ClusterChange::Deleted);
        let cause = Cause::new(Owner::Page, "this deletes the cluster, which later commands use").at(last.command.line);
        deletes.then(|| cause.with(self.section_apart(last, self.own).map(|heading| Remedy::Last { heading })))
    }

    /// The cause for which a manifest for the command's namespace was not applied.
    fn of_unread_manifest(&self) -> Option<Cause> {
        let own = namespace(&self.own.text)?;
        self.follows(|turn| {
            let is_whole = !turn.text.contains("<<") && !turn.has_invalid_object();
            let is_near = turn.namespace().is_none() && self.section_apart(turn, self.own).is_none();
            is_whole && turn.may_have_made("") && (mentions(&turn.text, &own) || is_near)
        })
    }

    fn of_selector(&self) -> Option<Cause> {
        let deleted = namespace(&self.own.text).and_then(|name| self.of_deletion("namespaces", &name));
        deleted.or_else(|| self.of_unread_manifest()).or_else(|| {
            let labels = selector(&self.own.text).filter(|_| !self.own.text.contains("--field-selector"))?;
            let value = labels.rsplit('=').next()?;
            if self.unused_block_has(&format!(": {value}\n")) {
                return None;
            }
            let failed = self.follows(|turn| may_create(&turn.text) && mentions(&turn.text, value));
            Some(failed.unwrap_or_else(|| self.unless_gap(format!("nothing has the label `{labels}`"))))
        })
    }

    fn of_duplicate(&self, kind: &str, name: &str) -> Option<Cause> {
        let first = self.past().find(|turn| turn.creates(kind, name))?;
        let not_deleted = self.follows(|turn| mentions(&turn.text, "delete") && turn.number > first.number);
        not_deleted.or_else(|| {
            let cause = Cause::new(Owner::Page, format!("this creates `{name}`, and a later command does so again"));
            let remedy = self.section_apart(first, self.own).map(|heading| Remedy::Fork { heading, setup: None });
            Some(cause.at(first.command.line).with(remedy))
        })
    }

    fn of_kind(&self, kind: &str) -> Cause {
        let stem = kind.to_lowercase();
        let same = self.follows(|turn| turn.outcome.stderr.to_lowercase().contains(&format!("kind \"{stem}\"")));
        same.unwrap_or_else(|| Cause { owner: Owner::Unknown, ..self.unless_gap(format!("there is no kind `{kind}`")) })
    }

    fn of_file(&self, path: &str) -> Cause {
        let mut parts = words(path).filter(|part| !part.starts_with('.'));
        let first = parts.next().unwrap_or(path);
        let name = parts.last().unwrap_or(first);
        let names_it = |turn: &Turn<'_>| mentions(&turn.text, name) || mentions(&turn.text, first);
        if let Some(cause) = self.follows(|turn| may_write(&turn.text) && names_it(turn)) {
            return cause;
        }

        let missing = format!("there is no file `{path}`");
        let doubt = |why: &str| Cause::new(Owner::Unknown, format!("{missing}; {why}"));
        if path.starts_with(['/', '~']) {
            return doubt("the reader's machine may have it");
        }
        if let Some(why) = self.left_out(may_write) {
            return doubt(&why);
        }

        let is_typed = |line: usize| self.run.page.commands().any(|it| (it.line..=it.end).contains(&line));
        // A path with folders is one of the repository, unless the sentence or a block's first comment says otherwise.
        let may_ask = |text: &str| {
            let has_verb =
                ["add", "creat", "edit", "sav", "writ"].iter().any(|verb| text.to_lowercase().contains(verb));
            first == name || has_verb || text.trim_start().starts_with('#') || text.trim_end().ends_with(':')
        };
        let mut above = (1..self.own.command.line).zip(self.run.page.text.lines());
        match above.find(|(line, text)| name.contains('.') && mentions(text, name) && may_ask(text) && !is_typed(*line))
        {
            Some((line, _)) => doubt(&format!("{} may ask the reader to write it", self.place(line))),
            None if self
                .past()
                .any(|turn| may_write(&turn.text) && mentions(&turn.text, name) && name.contains('.')) =>
            {
                doubt("an earlier command names it")
            }
            None => Cause::new(Owner::Page, format!("{missing}, and the lesson does not write it")),
        }
    }

    fn of_port(&self, port: &str) -> Option<Cause> {
        let forward = self.past().find(|turn| forwards(&turn.text, port))?;
        if forward.outcome.exit.is_some() || self.run.page.plan.is_background(forward.command.line) {
            let is_lost = |turn: &Turn<'_>| turn.outcome.output.contains("lost connection to pod");
            let mut since = self.past().take_while(|turn| turn.number != forward.number).chain([self.own, forward]);
            let lost = Cause::new(Owner::Unknown, "this port-forward has lost its pod").at(forward.command.line);
            return forward.passed_on().or((self.own.outcome.sign.is_none() && since.any(is_lost)).then_some(lost));
        }
        forward.passed_on().or_else(|| {
            let cause = Cause::new(Owner::Setting, "wavetank stops this port-forward at the next heading");
            Some(
                cause
                    .at(forward.command.line)
                    .with(Remedy::Background { command: command_pattern(&forward.command.text) }),
            )
        })
    }

    fn of_host(&self, host: &str) -> Cause {
        let adds = |turn: &&Turn<'_>| turn.text.contains("/etc/hosts") && mentions(&turn.text, host);
        match self.after.iter().find(adds).filter(|_| !self.past().any(|turn| adds(&turn))) {
            Some(later) => Cause::new(
                Owner::Page,
                format!("`{host}` is used before {} adds it to /etc/hosts", self.place(later.command.line)),
            ),
            None => Cause::new(Owner::Unknown, format!("the host `{host}` is not in the simulation")),
        }
    }

    /// For a `grep` that finds nothing in an object.
    fn of_search(&self) -> Option<Cause> {
        let (source, search) = self.own.text.split_once("| grep ").filter(|_| self.own.outcome.output.is_empty())?;
        let wanted = format!("\"{}\"", words(search).last()?);
        if let Some(cause) = self.follows(|turn| turn.may_have_made("") && turn.outcome.stderr.contains(&wanted)) {
            return Some(cause);
        }

        let operand = describe_kubectl(source).pop().and_then(|command| command.operands.into_iter().next());
        let is_declared =
            operand.is_some_and(|operand| words(&operand).next().is_some_and(|it| DECLARED.contains(&it)));
        let is_edited = self.past().any(|turn| has_verb(&turn.text, "edit"));
        let text = format!("`grep {search}` finds nothing");
        Some(if is_declared && !is_edited { self.unless_gap(text) } else { Cause::new(Owner::Unknown, text) })
    }

    /// Something is missing: the page's error, unless a reader may have it from what did not run here.
    fn unless_gap(&self, text: String) -> Cause {
        let gaps = || self.past().filter(|turn| turn.is_gap());
        let unknown_program = || gaps().find(|turn| turn.outcome.stderr.contains(": command not found"));
        let doubt = match gaps().find(|turn| may_create(&turn.text)).or_else(unknown_program) {
            Some(gap) => {
                format!("{} did not run in the simulation, which may be the reason", self.place(gap.command.line))
            }
            None if self.run.follows_gaps => EARLIER_GAPS.to_owned(),
            None if mentions(&self.own.text, "kube-system") => "the reader's cluster may differ".to_owned(),
            None if let Some(doubt) = self.other_source() => doubt,
            None => return Cause::new(Owner::Page, text),
        };
        Cause::new(Owner::Unknown, format!("{text}; {doubt}"))
    }

    /// Why such a command may have had an effect for a reader that it has not had here.
    fn left_out(&self, is_meant: fn(&str) -> bool) -> Option<String> {
        if let Some(gap) = self.past().find(|turn| turn.is_gap() && is_meant(&turn.text)) {
            return Some(format!(
                "{} did not run in the simulation, which may be the reason",
                self.place(gap.command.line)
            ));
        }
        self.untyped(is_meant).or_else(|| self.run.follows_gaps.then(|| EARLIER_GAPS.to_owned()))
    }

    /// Names the last such command above that only a reader types.
    fn untyped(&self, is_meant: fn(&str) -> bool) -> Option<String> {
        let page = &self.run.page;
        let untyped = page.untyped.iter().rfind(|it| {
            let is_for_reader = !matches!(it.reason, Omission::Tab(_)) && !page.plan.is_replaced(it.line);
            it.line < self.own.command.line && is_for_reader && it.command.as_deref().is_some_and(is_meant)
        })?;
        Some(format!("{} was not typed", self.place(untyped.line)))
    }

    /// What may give a reader more objects, although no command has failed.
    fn other_source(&self) -> Option<String> {
        if let Some(doubt) = self.untyped(|command| may_create(command) && !mentions(command, "get")) {
            return Some(doubt);
        }
        if let Some(editor) = self.past().find(|turn| turn.opens_editor() && !has_verb(&turn.text, "edit")) {
            return Some(format!("a reader edits a file in {}", self.place(editor.command.line)));
        }

        let operator = self.past().find(|turn| turn.installs_operator())?;
        Some(format!("{} installs an operator, which may not be simulated", self.place(operator.command.line)))
    }

    /// The state of an object is not the page's error if a reader would have edited it.
    fn unless_edited(&self, cause: Cause) -> Cause {
        let name = cause.text.split('`').nth(1).unwrap_or_default();
        let edit = self.past().find(|turn| turn.opens_editor() && mentions(&turn.text, name));
        let Some(edit) = edit.filter(|_| cause.owner == Owner::Page) else { return cause };
        Cause::new(Owner::Unknown, format!("{}; a reader edits it in {}", cause.text, self.place(edit.command.line)))
    }

    /// Whether a manifest that the reader may be meant to apply has a text. One in another section is an illustration.
    fn unused_block_has(&self, part: &str) -> bool {
        let page = &self.run.page;
        let is_unused = |line: usize| page.untyped.iter().any(|untyped| untyped.line == line);
        let above = page.steps.iter().rev().skip_while(|step| step.line() >= self.own.command.line);
        let mut section = above.take_while(|step| !matches!(step, Step::Section { level: ..=2, .. }));
        let has_part = |text: &str| text.contains(part) && text.contains("metadata:");
        section.any(|step| matches!(step, Step::File { line, text, .. } if has_part(text) && is_unused(*line)))
    }

    /// The heading of the largest section that has one command and not the other.
    fn section_apart(&self, within: &Turn<'_>, outside: &Turn<'_>) -> Option<String> {
        let others = self.headings(outside.command.line);
        let (.., title) = self.headings(within.command.line).into_iter().find(|heading| !others.contains(heading))?;
        Some(heading_pattern(title)).filter(|pattern| !pattern.is_empty())
    }

    /// Line, level and title of the sections around a line, the largest first.
    fn headings(&self, around: usize) -> Vec<(usize, u8, &str)> {
        let mut open: Vec<(usize, u8, &str)> = Vec::new();
        for step in self.run.page.steps.iter().filter(|step| step.line() <= around) {
            if let Step::Section { line, title, level } = step {
                open.retain(|(_, higher, _)| higher < level);
                open.push((*line, *level, title));
            }
        }
        open
    }
}

impl Turn<'_> {
    /// Its cause as that of a command that needs it.
    fn passed_on(&self) -> Option<Cause> {
        let cause = self.cause.clone()?;
        if cause.owner == Owner::Author {
            return Some(
                Cause::new(Owner::Setting, "this command is only shown, but later commands need its result")
                    .at(self.command.line),
            );
        }
        Some(cause)
    }

    /// Whether it may have had effects for a reader that it has not had here.
    fn is_gap(&self) -> bool {
        let is_expected = self.command.fails && self.outcome.skipped.is_none();
        self.cause.as_ref().is_some_and(|cause| cause.owner != Owner::Page) && !is_expected
    }

    fn installs_operator(&self) -> bool {
        let has = |resource: &str| self.outcome.facts.changes.iter().any(|change| change.resource == resource);
        may_create(&self.text) && has("customresourcedefinitions") && has("deployments")
    }

    fn opens_editor(&self) -> bool {
        self.outcome.facts.has_left_file_unedited
    }

    fn has_invalid_object(&self) -> bool {
        self.outcome.facts.list_refusals().any(|refusal| refusal.status.reason == "Invalid")
    }

    fn has_change(&self, how: ChangeKind, kind: &str, name: &str) -> bool {
        self.outcome.facts.changes.iter().any(|change| change.kind == how && is_about(change, kind, name))
    }

    fn may_have_made(&self, kind: &str) -> bool {
        may_create(&self.text) && (kind == "pods" || !has_verb(&self.text, "run"))
    }

    fn creates(&self, kind: &str, name: &str) -> bool {
        self.has_change(ChangeKind::Created, kind, name)
    }

    fn deletes(&self, kind: &str, name: &str) -> bool {
        self.has_change(ChangeKind::Deleted, kind, name)
    }

    fn namespace(&self) -> Option<String> {
        let in_manifest = || self.text.split_once("namespace: ")?.1.split_whitespace().next().map(str::to_owned);
        namespace(&self.text).or_else(in_manifest)
    }
}

fn program(command: &str) -> &str {
    command.split_whitespace().find(|word| *word != "sudo").unwrap_or_default()
}

/// Whether a command may leave new files on the reader's machine.
fn may_write(command: &str) -> bool {
    let program = program(command);
    let is_reader = ["aws", "az", "cat", "gcloud", "kubectl", "kustomize", "ls"].contains(&program);
    let saves = |word: &str| {
        let is_redirection = word.starts_with('>') && !word.starts_with(">/dev/") && !word.starts_with(">&");
        is_redirection || ["cp", "download", "sync", "tee"].contains(&word)
    };
    !HARMLESS.contains(&program) && (!is_reader || command.split_whitespace().any(saves))
}

/// Whether a command may leave new objects in the cluster.
pub(in crate::page) fn may_create(command: &str) -> bool {
    let program = program(command);
    let line = command.lines().next().unwrap_or_default().split(" -- ").next().unwrap_or_default();
    let is_opaque = OPAQUE.contains(&program) || program.contains('/');
    let has_verb = line.split_whitespace().any(|word| CREATING.contains(&word));
    (is_opaque || has_verb) && !HARMLESS.contains(&program) && !mentions(line, "--rm")
}
