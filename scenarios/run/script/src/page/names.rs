//! The command as a reader types it: with the names of this run instead of the author's, and with blanks filled in.

use std::collections::BTreeMap;
use std::net::Ipv4Addr;
use std::sync::LazyLock;

use page::{Command, Object, Place, Placeholder};
use regex::Regex;
use simulation::assumptions::LessonAssumption;
use simulation::commands::describe_kubectl;
use simulation::session::Session;
use simulation::session::workstation::{CommandJournal, is_program};
use wavetank_engine::distribution::STATIC_PODS;
use wavetank_engine::objects::{Kind, json};

use super::highlights::without_highlights;
use super::lookup::{Lookup, namespace_in};
use super::manifests::needs_objects;
use super::{Following, LeftOut, blanks};

/// The port at which etcd serves clients.
const ETCD: u64 = 2_379;

impl Following {
    /// The error says what is missing.
    pub fn filled(&mut self, command: &Command, session: &Session) -> Result<String, LeftOut> {
        if command.text.contains("{{< ") || command.text.contains("{{% ") {
            return Err(LeftOut::Shortcode);
        }
        if self.was_printed(command) {
            return Err(LeftOut::PrintedAbove);
        }
        self.find_counterparts(command, session);
        let translated = page::translate(&command.text, &self.names);
        self.note_renamed(&command.text, &translated);
        let straight = page::straightened(&translated);
        let text = without_highlights(straight.as_ref().unwrap_or(&translated));
        let mut lines = self.run.page.text.lines().take(command.end).skip(command.line.saturating_sub(1));
        let has_colours = command.pasted && lines.any(|line| line.contains('\x1b'));
        for (is_retyped, what) in [
            (has_colours, "the colour codes"),
            (command.pasted && !has_colours, "the no-break spaces"),
            (straight.is_some(), "the typographic quotes or dashes"),
            (straight.is_none() && text != translated, "the backticks"),
        ] {
            if is_retyped {
                self.assume(LessonAssumption::Retyped, what, "");
            }
        }
        let text = self.with_own_context(command, text);
        let mut filled = text.clone();
        for placeholder in page::placeholders(&text).into_iter().rev() {
            let found = blanks::etcd_revision(session, &placeholder, &text);
            let alone = placeholder.before.is_empty() && placeholder.behind.is_empty();
            let found = found.or_else(|| {
                if alone {
                    self.value_of(&placeholder, &filled, session)
                } else {
                    page::fill(&placeholder, &self.printed)
                }
            });
            match found.or_else(|| blanks::part_of_name(session, &placeholder)) {
                Some(value) => {
                    self.assume(LessonAssumption::Placeholder, &text[placeholder.range.clone()], &value);
                    filled.replace_range(placeholder.range.clone(), &value);
                }
                None => return Err(LeftOut::NoValue(text[placeholder.range].to_owned())),
            }
        }
        let typed = with_known_addresses(&filled, session);
        self.note_renamed(&filled, &typed);
        Ok(typed)
    }

    /// Gives the shell the values that a reader would choose, in case it finds a variable of the command unset.
    pub fn offer_variables(&self, command: &Command, text: &str, session: &mut Session) {
        let mut values = BTreeMap::new();
        for variable in page::variables(text) {
            if command.place == Place::Machine
                && CommandJournal(session).is_untouched(&variable.text)
                && let Some(value) = self.value_of(&variable, text, session)
            {
                values.insert(variable.text, value);
            }
        }
        CommandJournal(session).offer_values(values);
    }

    /// Whether a block that was read as the call of an unknown program is what the command above has just printed.
    fn was_printed(&self, command: &Command) -> bool {
        let program = command.text.split_whitespace().next().unwrap_or_default();
        let is_call = !command.prompt.is_empty() || is_program(program) || page::is_known_call(&command.text);
        let above = self.run.page.commands().take_while(|it| it.line < command.line).last();
        if is_call || above.is_none_or(|above| above.block == command.block) {
            return false;
        }
        self.printed.last().is_some_and(|output| output.lines().any(|line| line.trim() == command.text))
    }

    /// What a blank in a command stands for: what the outputs have, unless a name in the cluster fits its words better.
    fn value_of(&self, blank: &Placeholder, command: &str, session: &Session) -> Option<String> {
        let done = self.run.outcomes.values().rev().filter(|outcome| outcome.exit == Some(0));
        let sets_context =
            |line: &str| describe_kubectl(line).iter().any(|it| it.subcommand == "set-context" && it.has("current"));
        let mut contexts = done.filter(|outcome| sets_context(&outcome.command));
        let namespace = namespace_in(command).or_else(|| contexts.find_map(|outcome| namespace_in(&outcome.command)));
        let lookup = Lookup { session, namespace: namespace.as_deref().unwrap_or("default"), blank };

        let Some(printed) = page::fill(blank, &self.printed) else { return lookup.value() };
        let in_cluster = matches!(blank.object, Some(Object::Named(_))).then(|| lookup.value()).flatten();
        in_cluster.filter(|name| lookup.shared_words(name) > lookup.shared_words(&printed)).or(Some(printed))
    }

    /// The text with this run's cluster and user where a new context has those of the author's current one.
    fn with_own_context(&mut self, command: &Command, mut text: String) -> String {
        let page = self.run.page.clone();
        let before = || page.commands().filter(|it| it.line < command.line);
        let asked = before().find(|it| it.text.contains("config current-context")).and_then(|it| it.shown.as_ref());
        let Some(current) = asked.map(|shown| shown.text.trim()).filter(|_| command.text.contains("set-context"))
        else {
            return text;
        };
        if before().any(|it| it.text.contains(current) && !it.text.contains("set-context")) {
            return text;
        }
        for (flag, own) in [("--cluster", "kubernetes"), ("--user", "kubernetes-admin")] {
            let given = format!("{flag}={current}");
            if text.split_whitespace().any(|word| word == given) {
                self.assume(LessonAssumption::Renamed, &given, own);
                text = text.replace(&given, &format!("{flag}={own}"));
            }
        }
        text
    }

    /// Finds objects for generated names that a command has and that no output has explained: `kubectl logs web-x7k2p`.
    fn find_counterparts(&mut self, command: &Command, session: &Session) {
        let line = command.text.lines().next().unwrap_or_default();
        let line = line.split(" #").next().unwrap_or_default().split(" -- ").next().unwrap_or_default();
        let words: Vec<&str> = line.split(|c: char| !c.is_ascii_alphanumeric() && !matches!(c, '-' | '.')).collect();
        let misses = command.fails || command.shown.as_ref().is_some_and(|shown| shown.text.contains("not found"));
        if misses || !matches!(words[0], "kubectl" | "k") || !describe_kubectl(&command.text).iter().any(needs_objects)
        {
            return;
        }
        let of_pods = words.iter().any(|word| matches!(*word, "attach" | "exec" | "logs" | "po" | "pod" | "pods"))
            && !line.contains(['/', '=']);
        for word in words.into_iter().filter(|word| page::is_alike(word, word)) {
            // `web-xxxxx` is a pattern, which stands for another pod each time.
            if word.contains("-xxxxx") {
                self.names.retain(|(shown, _)| shown != word);
            }
            // A name that this run has printed is its own, also if the object is gone.
            if self.names.iter().any(|(shown, _)| shown == word) || self.printed.iter().any(|it| it.contains(word)) {
                continue;
            }
            let all = [Kind::Pod, Kind::ReplicaSet, Kind::Job].map(|kind| session.world().objects(kind));
            let all = || all.iter().flatten().map(|object| object.meta());
            if all().any(|meta| *meta.name == *word) {
                continue;
            }
            let pods = session.world().objects(Kind::Pod);
            let is_pod = |uid| pods.iter().any(|pod| pod.meta().uid == uid);
            let owned = all().filter(|meta| meta.controller().is_some() && !meta.deleting());
            let mut alike: Vec<_> = owned.filter(|meta| page::is_alike(word, &meta.name)).collect();
            alike.retain(|meta| !of_pods || is_pod(meta.uid));
            if alike.is_empty() && of_pods {
                // Older versions named the pods of a workload without its hash or their index.
                let stem = word.rsplit_once('-').map(|(stem, _)| stem);
                let is_of_stem = |name: &str| name.rsplitn(3, '-').nth(2) == stem && page::is_alike(name, name);
                let owned = pods.iter().map(|pod| pod.meta()).filter(|it| it.controller().is_some() && !it.deleting());
                alike.extend(owned.filter(|meta| is_of_stem(&meta.name)));
            }
            // The newest one that stands for no other name yet.
            let is_free = |name: &str| self.names.iter().all(|(_, own)| own != name);
            if let Some(own) = alike.into_iter().max_by_key(|meta| (is_free(&meta.name), meta.created)) {
                self.names.push((word.to_owned(), own.name.to_string()));
            }
        }
    }

    /// Keeps what the run calls the things that an output names.
    pub fn compare_names(&mut self, shown: &str, printed: &str, session: &Session) {
        let planes = session.world().setup().control_planes() as usize;
        let control_plane =
            |name: &str| session.world().setup().nodes.iter().take(planes).any(|node| *node.name == *name);
        for (shown, own) in page::renamed(shown, printed) {
            if control_plane(&own) {
                // The pods of the control plane have its node's name.
                let pods = STATIC_PODS.iter().map(|pod| (format!("{pod}-{shown}"), format!("{pod}-{own}")));
                self.names.extend(pods);
            }
            self.names.push((shown, own));
        }
    }
}

/// The text with a node's address instead of one that the cluster does not have, where the port is open on nodes.
fn with_known_addresses(text: &str, session: &Session) -> String {
    static PLACE: LazyLock<Option<Regex>> = LazyLock::new(|| Regex::new(r"\b(\d+\.\d+\.\d+\.\d+):(\d+)\b").ok());
    let may_have = text.contains(':') && text.matches('.').count() >= 3;
    let place = may_have.then(|| PLACE.as_ref()).flatten().filter(|place| place.is_match(text));
    let Some(place) = place else { return text.to_owned() };
    let services: Vec<_> = session.world().objects(Kind::Service).iter().map(|it| json::to_json(it)).collect();
    let is_node_port = |port: u64| {
        services.iter().any(|it| it["spec"]["ports"].as_array().into_iter().flatten().any(|it| it["nodePort"] == port))
    };
    let setup = session.world().setup();
    let node = |found: &regex::Captures<'_>| {
        let address = found[1].parse::<Ipv4Addr>().ok();
        let port = found[2].parse::<u64>().unwrap_or(0);
        let known = |address: Ipv4Addr| {
            address.is_loopback()
                || address.is_unspecified()
                || (0..setup.nodes.len() as u32).any(|node| setup.node_ip(node) == address)
        };
        match address.is_some_and(|address| !known(address)) && (port == ETCD || is_node_port(port)) {
            true => format!("{}:{port}", setup.node_ip(0)),
            false => found[0].to_owned(),
        }
    };
    place.replace_all(text, node).into_owned()
}
