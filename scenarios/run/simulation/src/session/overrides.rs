//! The options of the command line that override a script's cluster.

use std::path::PathBuf;
use std::sync::Arc;

use inputs::files::UserFiles;
use wavetank_engine::protocol::scheduler::config::SchedulerConfiguration;

use super::Start;
use crate::history::StartWatcher;
use crate::spec;

/// Command-line options that override the script.
#[derive(Clone, Debug, Default)]
pub struct Overrides {
    pub seed: Option<u64>,
    pub profile: Option<String>,
    pub scheduler: Option<SchedulerConfiguration>,
    /// What the calendar shows when the cluster is switched on, unless the script says it.
    pub date: Option<String>,
    /// Shuffles events of the same instant with this seed.
    pub shuffle_ties: Option<u64>,
    /// Records what a snapshot needs.
    pub record_states: bool,
    /// Has an effect only with `record_states`.
    pub start_watcher: Option<StartWatcher>,
    /// Collects what the page of the run replays.
    pub for_page: bool,
    /// The script's folder, from which its manifests are read.
    pub folder: PathBuf,
    /// The cluster that `from` names, if it was read already.
    pub saved_cluster: Option<Arc<import::Saved>>,
    /// A cluster that was started already, for runs that only differ in their seed.
    pub start: Option<Arc<Start>>,
}

impl Overrides {
    /// What reading the description of a cluster needs of these options.
    pub fn context(&self, files: &UserFiles) -> spec::Context<'_> {
        spec::Context {
            seed: self.seed,
            profile: self.profile.as_deref(),
            scheduler: self.scheduler.as_ref(),
            date: self.date.as_deref(),
            shuffle_ties: self.shuffle_ties,
            folder: files.folder(&self.folder),
            saved_cluster: self.saved_cluster.as_ref(),
        }
    }
}
