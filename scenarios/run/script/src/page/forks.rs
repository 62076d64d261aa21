//! What a page knows of its terminals and files while a part of it runs in a copy of the cluster.

use std::collections::{BTreeMap, BTreeSet};

use simulation::session::ProcessId;
use simulation::session::workstation::TerminalId;

use super::editors::Editor;
use super::edits::Written;
use super::rewrites::Rewrites;
use super::unsimulated::Unsimulated;
use super::{Following, Open};

/// The fork in which a page is.
pub(crate) struct Forked {
    /// Its number in the page's plan, and its place among the host's copies.
    pub number: usize,
    pub aside: usize,
    /// How many commands were typed before it.
    pub typed: usize,
    pub before: Knowledge,
}

/// The fields of [`Following`] that are true of one copy only.
pub(crate) struct Knowledge {
    applied: BTreeSet<(String, String)>,
    terminal: TerminalId,
    named: BTreeMap<String, TerminalId>,
    left_node: Option<u32>,
    open: Vec<Open>,
    printed: usize,
    names: Vec<(String, String)>,
    saved: BTreeMap<String, usize>,
    editors: BTreeMap<String, Editor>,
    written: BTreeMap<String, Written>,
    rewrites: Rewrites,
    unsimulated: Unsimulated,
    last_applies: BTreeMap<String, usize>,
    typed: BTreeMap<ProcessId, usize>,
}

/// What a page has found out, for the page that continues it.
#[derive(Clone)]
pub(crate) struct Legacy {
    terminal: TerminalId,
    names: Vec<(String, String)>,
    unsimulated: Unsimulated,
}

impl Following {
    /// Commands that keep running get their outputs from the cluster itself, so the copy leaves them alone.
    pub fn set_aside(&mut self) -> Knowledge {
        Knowledge {
            applied: self.applied.clone(),
            terminal: self.terminal,
            named: self.named.clone(),
            left_node: self.left_node,
            open: std::mem::take(&mut self.open),
            printed: self.printed.len(),
            names: self.names.clone(),
            saved: self.saved.clone(),
            editors: self.editors.clone(),
            written: self.written.clone(),
            rewrites: self.rewrites.clone(),
            unsimulated: self.unsimulated.clone(),
            last_applies: self.last_applies.clone(),
            typed: std::mem::take(&mut self.typed),
        }
    }

    pub fn take_back(&mut self, before: Knowledge) {
        self.applied = before.applied;
        self.terminal = before.terminal;
        self.named = before.named;
        self.left_node = before.left_node;
        self.open = before.open;
        self.printed.truncate(before.printed);
        self.names = before.names;
        self.saved = before.saved;
        self.editors = before.editors;
        self.written = before.written;
        self.rewrites = before.rewrites;
        self.unsimulated = before.unsimulated;
        self.last_applies = before.last_applies;
        self.typed = before.typed;
        self.recorded_revision = 0;
    }

    pub fn leave_legacy(&self) -> Legacy {
        Legacy { terminal: self.terminal, names: self.names.clone(), unsimulated: self.unsimulated.clone() }
    }

    /// Goes on in the shell of another page, with what that page has found out.
    pub fn go_on_from(&mut self, other: &Legacy) {
        self.terminal = other.terminal;
        self.names.clone_from(&other.names);
        self.unsimulated.clone_from(&other.unsimulated);
    }
}
