//! What the registry and admission policies work with: the context of a write, and the change that it leads to.

use std::sync::Arc;

use serde_json::Value;

use super::cache::WatchCache;
use super::injections::Injections;
use kernel::{Instant, Rng};
use objects::Object;
use objects::managed_fields::Managers;
use protocol::request::{Answer, Request};
use protocol::setup::Setup;
use protocol::status::Status;

/// The context of a request.
pub struct Context<'a> {
    pub request: &'a Request,
    pub cache: &'a WatchCache,
    pub setup: &'a Setup,
    /// The time in whole seconds, as in the API's timestamps.
    pub now: Instant,
    /// For names and uids.
    pub rng: Rng,
    /// Warnings for the reply.
    pub warnings: Vec<String>,
    /// The managers after an apply.
    pub managers: Option<Arc<Managers>>,
    /// The object before a client's write, and what the client has sent with its defaults. Its manager gets the fields
    /// in which they differ, and none that admission or the registry set later.
    pub sent: Option<Box<[Value; 2]>>,
    /// For a creation: what new pods get from the webhooks of a saved cluster.
    pub injections: Option<&'a Injections>,
    /// The object that a check has refused, with its defaults and the changes of admission plugins.
    pub refused: Option<Value>,
}

impl Context<'_> {
    /// Passes on the result of a check that upstream makes after mutating admission, which may still fix the object.
    #[inline]
    pub(crate) fn mendable(&mut self, check: Result<(), Status>, object: impl FnOnce() -> Value) -> Result<(), Status> {
        check.inspect_err(|_| self.refused = Some(object()))
    }
}

/// The result of the registry and of admission policies.
pub(crate) struct Outcome {
    pub write: Result<Write, Status>,
    /// With an error that mutating admission may prevent.
    pub refused: Option<Box<Refused>>,
}

/// An object that a check has refused.
pub(crate) struct Refused {
    /// As mutating admission gets it; null for a deletion.
    pub object: Value,
    /// Those that it would have had.
    pub managers: Option<Arc<Managers>>,
}

impl Outcome {
    /// The managers after the client's own changes. What mutating admission sets later belongs to none of them.
    pub fn managers(&self, current: Option<&Arc<Object>>) -> Option<Arc<Managers>> {
        match (&self.write, &self.refused) {
            (_, Some(refused)) => refused.managers.clone(),
            (Ok(Write::Put(next)), _) => next.meta().managers.clone(),
            _ => current?.meta().managers.clone(),
        }
    }
}

/// The change to the store.
#[derive(Clone, Debug)]
pub enum Write {
    Put(Box<Object>),
    /// Delete the object, and reply with this version.
    Delete(Arc<Object>),
    /// Store this version, then delete it.
    PutThenDelete(Box<Object>),
    /// No change; this is the reply.
    Answer(Answer),
}

impl Write {
    /// The version that is stored, or the last one of a deleted object.
    pub(crate) fn object(&self) -> Option<&Object> {
        match self {
            Write::Put(object) | Write::PutThenDelete(object) => Some(object),
            Write::Delete(object) => Some(object),
            Write::Answer(_) => None,
        }
    }
}
