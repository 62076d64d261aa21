//! Reads of clients outside the cluster that name a resource version: lists of an earlier version, which etcd has
//! until it compacts them, and versions that do not exist yet.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/apiserver/pkg/storage/etcd3/{store,errors}.go (`GetList`,
//! `validateMinimumResourceVersion`), pkg/storage/errors.go.
//! Left out, in the limits as "a resource version that is too large": the three seconds for which upstream waits for
//! it.

use std::ops::Range;
use std::sync::Arc;

use serde_json::json;

use super::{ApiServer, cache, storage};
use etcd::{EtcdError, Reply, Response};
use kernel::Endpoint;
use objects::Object;
use protocol::event::{Effects, EtcdValue};
use protocol::request::{Answer, Body, ListOptions, Page, Request};
use protocol::status::Status;

/// The options of a read, with the version that they name.
pub(super) fn wanted(request: &Request) -> Option<(&ListOptions, u64)> {
    let (Body::List(options), Endpoint::Outside) = (&request.body, request.from) else { return None };
    Some((options, options.resource_version.filter(|version| *version > 0)?))
}

/// The items of a list that its client gets. `unselected`: a selector is still to be applied, so any later one may be.
pub(super) fn page(request: &Request, items: &[Arc<Object>], unselected: bool) -> Range<usize> {
    let page = if let Body::List(options) = &request.body { options.page.as_deref() } else { None };
    let Some(Page { after, limit }) = page else { return 0..items.len() };
    let after = (&after.namespace, &after.name);
    let start = items.partition_point(|item| (&item.meta().namespace, &item.meta().name) <= after);
    start..if *limit == 0 || unselected { items.len() } else { items.len().min(start.saturating_add(*limit)) }
}

/// Refuses a read of a later version than etcd's.
pub(super) fn check_reached(request: &Request, revision: u64) -> Result<(), Status> {
    match wanted(request) {
        Some((options, version)) if version > revision => Err(too_large(options, version, revision)),
        _ => Ok(()),
    }
}

fn too_large(options: &ListOptions, version: u64, revision: u64) -> Status {
    let mut details =
        json!({"causes": [{"reason": "ResourceVersionTooLarge", "message": "Too large resource version"}]});
    if !options.exact {
        details["retryAfterSeconds"] = 1.into();
    }
    let status = Status::timeout(&format!("Too large resource version: {version}, current: {revision}"));
    Status { details: Some(Arc::new(details)), ..status }
}

impl ApiServer {
    /// Replies with the objects that etcd had at the version of a list.
    pub(super) fn listed_exactly(&mut self, id: u64, response: Response<EtcdValue>, out: &mut Effects) {
        let Some(request) = self.in_flight.get(&id).map(|flight| &flight.request) else { return };
        let Some((options, resource_version)) = wanted(request) else { return };
        let result = match response.body {
            Ok(Reply::Range(range)) => {
                let objects = range.kvs.iter().filter_map(|kv| kv.value.object());
                let mut items: Vec<Arc<Object>> =
                    objects.filter(|object| cache::matches(options, object)).cloned().collect();
                // Pages follow each other in the order of the cache, where `a` precedes `a-b` as a namespace.
                items.sort_by(|a, b| a.meta().namespace.cmp(&b.meta().namespace));
                Ok(Answer::List { resource_version, items })
            }
            Ok(_) => Err(Status::internal("etcd has not answered with a range")),
            Err(EtcdError::Compacted) => {
                let message = "The resourceVersion for the provided list is too old.".into();
                Err(Status { code: 410, reason: "Expired".into(), message, details: None })
            }
            Err(EtcdError::FutureRevision) => Err(too_large(options, resource_version, response.revision)),
            Err(error) => Err(storage::to_status(error)),
        };
        self.reply(id, result, out);
    }
}
