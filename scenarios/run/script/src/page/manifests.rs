//! Manifests that a page shows and leaves to the reader to apply: "After the Pod's creation, check its state".

use page::{Command, Place, Step};
use simulation::assumptions::LessonAssumption;
use simulation::commands::{self, Effect, describe_kubectl};
use simulation::session::Session;
use simulation::session::workstation::TerminalId;
use wavetank_engine::objects::Kind;

use super::Following;
use super::edits::{is_whole, subject};

/// The words of a command, without comments and what is for a container.
fn words(text: &str) -> Vec<&str> {
    let line = text.split(" #").next().unwrap_or_default().split(" -- ").next().unwrap_or_default();
    line.split(|c: char| !c.is_ascii_alphanumeric() && !matches!(c, '-' | '.')).filter(|it| !it.is_empty()).collect()
}

/// Whether a command creates objects from files.
pub(super) fn applies(text: &str) -> bool {
    describe_kubectl(text).iter().any(|command| {
        let has_files = command.has("filename") || command.has("kustomize");
        has_files && matches!(command.verb.as_str(), "apply" | "create" | "replace")
    })
}

/// Whether the objects that a command names have to exist.
pub(super) fn needs_objects(command: &commands::Command) -> bool {
    match command.effect {
        Effect::Local | Effect::Unknown => false,
        Effect::Creates | Effect::Ensures => matches!(command.verb.as_str(), "edit" | "expose"),
        _ => !command.has("dry-run"),
    }
}

impl Following {
    /// Saves the manifest of an object that a command needs and that no command creates, and returns the command that
    /// applies it.
    pub fn apply_first(&mut self, session: &mut Session, at: TerminalId, command: &Command) -> Option<String> {
        let named = words(&command.text);
        let misses = command.fails || command.shown.as_ref().is_some_and(|shown| shown.text.contains("not found"));
        let asked = describe_kubectl(&command.text);
        let needs = matches!(named.first(), Some(&("kubectl" | "k")))
            && asked.iter().any(|it| needs_objects(it) && it.verb != "delete");
        if misses || !needs || command.place != Place::Machine {
            return None;
        }
        let page = self.run.page.clone();
        let (line, file, text, (kind, name)) = page.steps.iter().rev().find_map(|step| {
            let Step::File { line, names, example, text, .. } = step else { return None };
            let text = match example.as_ref().filter(|_| *line < command.line) {
                Some(example) => session.saved_page(&format!("https://k8s.io/examples/{example}"))?,
                None if *line < command.line && named.iter().skip(2).any(|it| text.contains(it)) => text.clone(),
                None => return None,
            };
            let object = subject(&text).filter(|(_, name)| is_whole(&text) && named[1..].contains(&name.as_str()))?;
            let file = example.as_ref().or(names.first()).and_then(|path| path.rsplit('/').next());
            Some((*line, file, text, object))
        })?;
        let known = Kind::ALL.into_iter().find(|it| it.name() == kind)?;
        let has_type = |word: &&str| {
            api::resources::Resource::find(word).is_ok_and(|resource| resource.kind == kind)
                || known == Kind::Pod && matches!(*word, "exec" | "logs" | "port-forward")
        };
        let is_elsewhere = asked.iter().any(|it| it.namespace.is_some()) != text.contains("\n  namespace:");
        let exists = session.world().objects(known).iter().any(|object| *object.meta().name == *name);
        let is_handled = page.commands().filter(|other| other.line > line).any(|other| {
            let is_between = other.line < command.line;
            let words = words(&other.text);
            let makes =
                describe_kubectl(&other.text).iter().any(|it| it.effect == Effect::Creates || it.verb == "delete");
            applies(&other.text) && (is_between || file.is_some_and(|file| other.text.contains(file)))
                || is_between && makes && words.contains(&name.as_str())
        });
        let object = (kind.clone(), name.clone());
        let is_other = exists && !self.applied.contains(&object);
        if self.used.contains(&line) || is_handled || is_other || is_elsewhere || !named.iter().any(has_type) {
            return None;
        }
        self.used.insert(line);
        self.applied.insert(object);
        self.assume(
            LessonAssumption::Applied,
            &format!("{}/{name}", kind.to_lowercase()),
            &format!("the block at {}", self.place(line)),
        );
        let path = format!("/tmp/block-{line}.yaml");
        session.save_file(at, &path, text.into_bytes());
        Some(format!("kubectl apply -f {path}"))
    }
}
