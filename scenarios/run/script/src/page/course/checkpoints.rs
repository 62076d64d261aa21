//! The cluster at the end of each lesson that another one continues, so that a chain runs each of its lessons once.

use std::collections::VecDeque;
use std::path::PathBuf;
use std::sync::{Arc, Mutex};

use inputs::files::InputRecord;
use simulation::assumptions::Assumption;
use simulation::session::Session;

use super::Earlier;
use crate::imports::lock;
use crate::page::Legacy;

/// A course runs in its order, so the older ones are rarely needed again.
const MAX_KEPT: usize = 16;

/// What several runs of a course share. A run gives the same result with and without it.
#[derive(Clone, Default)]
pub struct Checkpoints(Arc<Mutex<VecDeque<Checkpoint>>>);

impl std::fmt::Debug for Checkpoints {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Checkpoints")
    }
}

/// All that the beginning of a chain depends on, besides its lessons.
#[derive(Clone, PartialEq)]
pub(crate) struct Beginning {
    pub cluster: serde_json::Value,
    /// The folder in which the paths in `cluster` begin, if it has any.
    pub folder: Option<PathBuf>,
    pub seed: u64,
}

/// What a lesson that has run unseen leaves to the next one.
#[derive(Clone)]
pub(crate) struct Passed {
    pub lesson: Earlier,
    pub legacy: Legacy,
    pub failures: usize,
    pub left_out: usize,
    pub has_gaps: bool,
    /// Those about the cluster.
    pub assumptions: Vec<Assumption>,
    /// That of the run in which it has passed. Its terminal's files report to it also when a later lesson reads them.
    pub inputs: InputRecord,
}

struct Checkpoint {
    beginning: Beginning,
    lessons: Vec<Arc<Passed>>,
    session: Session,
}

impl Checkpoints {
    /// A fork of the session after as many lessons of a chain as possible.
    pub(crate) fn find(&self, beginning: &Beginning, chain: &[Earlier]) -> Option<(Vec<Arc<Passed>>, Session)> {
        let all = lock(&self.0);
        let fitting = all.iter().filter(|checkpoint| checkpoint.beginning == *beginning && checkpoint.begins(chain));
        let longest = fitting.max_by_key(|checkpoint| checkpoint.lessons.len())?;
        Some((longest.lessons.clone(), longest.session.clone()))
    }

    pub(crate) fn keep(&self, beginning: &Beginning, lessons: &[Arc<Passed>], session: &Session) {
        let mut all = lock(&self.0);
        if all.len() == MAX_KEPT {
            all.pop_front();
        }
        all.push_back(Checkpoint { beginning: beginning.clone(), lessons: lessons.to_vec(), session: session.clone() });
    }
}

impl Checkpoint {
    fn begins(&self, chain: &[Earlier]) -> bool {
        let is_same = |(passed, earlier): (&Arc<Passed>, &Earlier)| {
            passed.lesson.script.folder == earlier.script.folder
                && passed.lesson.path == earlier.path
                && passed.lesson.page == earlier.page
        };
        self.lessons.len() <= chain.len() && self.lessons.iter().zip(chain).all(is_same)
    }
}
