//! Hides a run's private text in what reports are made of: records, the account and the histories.
//!
//! Pictures and packed pages cannot be masked once they are made, so their sources are.

use std::borrow::Cow;
use std::sync::Arc;

use private_text::{Mask, Origins};
use wavetank_engine::objects::{Kind, json};
use wavetank_engine::trace::{Record, What};

use super::Session;

/// No figure has room for more of an output, or of a command line. [characters]
const MAX_TEXT: usize = 200;

impl Session {
    /// Adds the values that Secrets have had, and the objects, whose names and images are public. Call it after adding
    /// the other origins: it skips the objects if nothing is private.
    pub fn describe_origins(&self, origins: &mut Origins) {
        let mut sessions = vec![self];
        if let Some(clusters) = self.clusters() {
            sessions.extend(clusters.earlier.iter().chain(clusters.deleted.as_deref()));
        }
        for session in &sessions {
            origins.extend(&session.observer.secrets);
        }
        if !origins.has_private_text() {
            return;
        }
        for session in sessions {
            session.world.each_stored(&mut |_, object, _| {
                if object.kind() != Kind::Event {
                    origins.add_object(&json::to_json(object));
                }
            });
        }
    }

    /// Changes only what is read for reports, never the simulation.
    pub fn set_mask(&mut self, mask: Mask) {
        if let Some(clusters) = self.clusters_mut() {
            for session in clusters.earlier.iter_mut().chain(clusters.deleted.as_deref_mut()) {
                session.mask = mask.clone();
            }
        }
        self.mask = mask;
    }

    pub fn mask(&self) -> &Mask {
        &self.mask
    }
}

pub(super) fn hide_in_record<'a>(record: &'a Record, mask: &Mask) -> Cow<'a, Record> {
    if mask.is_empty() {
        return Cow::Borrowed(record);
    }
    // The account names faults and streams too, so their names get the same strength as there.
    let hide_name = |name: &mut Arc<str>| *name = mask.hide_in_file(name).into_owned().into();
    let mut record = record.clone();
    match &mut record.note.what {
        What::Command { line, command } => {
            *line = mask.hide(line).into();
            let command = Arc::make_mut(command);
            let flags = command.flags.values_mut().flatten();
            for word in command.operands.iter_mut().chain(&mut command.after_dash).chain(flags) {
                *word = mask.hide(word);
            }
        }
        What::Mark { text } | What::Remark { text } | What::Input { text } | What::Event { message: text, .. } => {
            *text = mask.hide(text).into();
        }
        What::Reconciled { error } => *error = mask.hide(error).into(),
        What::Container(note) => note.detail = mask.hide(&note.detail).into(),
        What::Webhook(call) => call.outcome = mask.hide(&call.outcome).into(),
        What::Pod { detail: name, .. } | What::FaultEnded { fault: name } => hide_name(name),
        What::FaultBegan { fault } => hide_name(&mut Arc::make_mut(fault).label),
        What::Traffic(passing) => hide_name(&mut passing.flow),
        _ => {}
    }
    Cow::Owned(record)
}

pub(super) fn join_lines(text: &str) -> String {
    text.split_whitespace().collect::<Vec<_>>().join(" ")
}

pub(super) fn shorten_text(text: &str) -> String {
    let mut text = join_lines(text);
    if let Some((end, _)) = text.char_indices().nth(MAX_TEXT) {
        text.replace_range(end.., "…");
    }
    text
}
