//! Real controllers: what the command line allows a run to start, and the interface to the machine that starts it.
//!
//! * `faults` – the names of faults and of writes; `reads` – those of reads.

mod faults;
mod reads;

use std::collections::BTreeSet;
use std::io;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;

use api::Answer;
use api::endpoints::Kinds;

pub use self::faults::{ControllerFault, NameError, StepFault, Write, WriteFault, WriteName};
pub use self::reads::{Read, ReadName};
use crate::real_programs::Action;

/// Only the command line makes one, so a script alone starts no program.
#[derive(Clone)]
pub struct Permit {
    pub launcher: Arc<dyn Launcher>,
    /// The real time, which the controllers see. [ns since 1970]
    pub read_clock: fn() -> i64,
    /// The programs that a script may start.
    pub programs: BTreeSet<String>,
    /// The controller of the command line.
    pub given: Option<Controller>,
    /// The names and texts of the manifests that are applied before that controller starts.
    pub setup: Vec<(String, String)>,
    pub trial: Option<Trial>,
}

#[derive(Clone, Debug)]
pub struct Controller {
    /// Without `controller/`.
    pub name: String,
    /// The program and its arguments; at least one word.
    pub words: Vec<String>,
    pub folder: PathBuf,
    pub account: Option<ServiceAccount>,
}

#[derive(Clone, Debug)]
pub struct ServiceAccount {
    pub namespace: String,
    pub name: String,
}

/// A run of `explore`. Each command waits until the first real controller is quiet, and time is skipped while it is.
#[derive(Clone, Debug)]
pub struct Trial {
    pub fault: Option<ControllerFault>,
    pub times: Times,
    /// Whether the controller gets `times.retry` after the fault and at the end, even if it is quiet.
    pub is_patient: bool,
    /// The run sets this while it only waits for real time to pass, and so needs no core.
    pub is_waiting: Arc<AtomicBool>,
}

/// Lengths of real time. [ns]
#[derive(Clone, Copy, Debug)]
pub struct Times {
    /// The silence after which a controller counts as quiet.
    pub quiet: u64,
    /// The same after an error, or while watches are missing.
    pub retry: u64,
    /// The longest wait for quiet.
    pub settle: u64,
}

pub trait Launcher: Send + Sync {
    fn launch(&self, controller: &Controller) -> io::Result<Box<dyn Process>>;
}

/// A running controller. Dropping it kills it, with all that it has started.
pub trait Process: Send {
    /// Waits until `interval` [ns] has passed since the last call, and returns what the controller has done. `kinds` is
    /// called for each request, and is `None` while no API server answers.
    fn poll(&mut self, interval: u64, kinds: &mut dyn FnMut() -> Option<Arc<Kinds>>) -> Vec<Action>;

    /// `None` ends the response.
    fn answer(&mut self, id: u32, answer: Option<Answer>);

    /// Whether one of its threads computes, or waits for a core.
    fn is_busy(&self) -> bool;

    /// SIGSTOP, or SIGCONT.
    fn suspend(&mut self, is_suspended: bool);
}

impl std::str::FromStr for ServiceAccount {
    type Err = NameError;

    /// `NAME` or `NAMESPACE/NAME`
    fn from_str(text: &str) -> Result<Self, NameError> {
        let (namespace, name) = text.split_once('/').unwrap_or(("default", text));
        let is_letter = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit() || "-.".contains(c);
        match [namespace, name].iter().all(|part| !part.is_empty() && part.chars().all(is_letter)) {
            true => Ok(ServiceAccount { namespace: namespace.to_owned(), name: name.to_owned() }),
            false => Err(NameError::Account(text.to_owned())),
        }
    }
}
