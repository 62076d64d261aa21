//! The settings of a [`Cluster`].

use std::path::PathBuf;
use std::time::Duration;

use inputs::files::UserFiles;
use serde_json::{Map, Value};
use simulation::interrupt::Interrupt;
use simulation::project::ProjectFile;
use simulation::session::{Overrides, Session};

use super::effects::SharedSteps;
use super::{Cluster, Error};

/// Describes a [`Cluster`]. What it leaves open comes from `wavetank.toml`, if there is one.
#[derive(Clone, Debug)]
#[must_use]
pub struct ClusterBuilder {
    keys: Map<String, Value>,
    folder: PathBuf,
    command_timeout: Duration,
}

impl Cluster {
    pub fn builder() -> ClusterBuilder {
        ClusterBuilder { keys: Map::new(), folder: ".".into(), command_timeout: Duration::from_secs(30 * 60) }
    }
}

impl ClusterBuilder {
    /// The number of workers (default 3).
    pub fn nodes(self, count: u32) -> Self {
        self.set("nodes", count)
    }

    /// The seed of latencies, names and ties (default 1).
    pub fn seed(self, seed: u64) -> Self {
        self.set("seed", seed)
    }

    /// Any key of a script's `cluster(…)`, as in `.set("like", "kind")`.
    pub fn set(mut self, key: &str, value: impl Into<Value>) -> Self {
        self.keys.insert(key.to_owned(), value.into());
        self
    }

    /// The folder in which paths begin (default: the working directory). Only it and its project can be read.
    pub fn folder(self, folder: impl Into<PathBuf>) -> Self {
        ClusterBuilder { folder: folder.into(), ..self }
    }

    /// The virtual time after which kubectl is stopped (default 30 minutes).
    pub fn command_timeout(self, command_timeout: Duration) -> Self {
        ClusterBuilder { command_timeout, ..self }
    }

    /// Starts the cluster, and waits until its nodes are ready.
    pub fn build(self) -> Result<Cluster, Error> {
        let files = UserFiles::real().of_script(&self.folder, false);
        let project =
            ProjectFile::find(&files, &self.folder).map_err(|error| Error::Start { reason: error.to_string() })?;
        let keys = project.cluster_for(&files.folder(&self.folder), self.keys);

        let overrides = Overrides { folder: self.folder, ..Overrides::default() };
        let session = Session::create_with(&files, &keys.into(), &overrides, &Interrupt::default())
            .map_err(|error| Error::Start { reason: error.to_string() })?;
        if session.world().setup().only_scheduler {
            let reason = "`only: \"scheduler\"` is for `submit_jobs` in a script; this API needs an API server";
            return Err(Error::Start { reason: reason.to_owned() });
        }
        let command_timeout = self.command_timeout;
        Ok(Cluster { session, steps: Vec::new(), drains: Vec::new(), command_timeout, effects: SharedSteps::default() })
    }
}
