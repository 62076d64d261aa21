//! The `managedFields` that a client sends with an update or a patch. They replace those of the object.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/apimachinery/pkg/util/managedfields/internal/fieldmanager.go
//! (decodeLiveOrNew).

use std::borrow::Cow;

use serde_json::{Value, json};

use super::{Context, custom};
use objects::managed_fields::{Entry, Managers, Type};
use objects::patch::{self, PatchType};
use objects::{Object, json as api_json, versions};
use protocol::request::{Body, Patch, Request, Subresource};

const PATH: &str = "/metadata/managedFields";

/// What a client wants to happen to the managers.
pub(super) enum Sent {
    /// The client has sent no managers, or invalid ones.
    Nothing,
    /// The client has sent an empty list, or a list with an empty entry.
    Reset,
    Replacement(Managers),
}

pub(super) fn read(context: &Context<'_>, current: &Object) -> Sent {
    let request = context.request;
    let Some(body) = sent_object(request, current) else { return Sent::Nothing };
    let Some(Value::Array(entries)) = body.pointer(PATH) else { return Sent::Nothing };
    if entries.is_empty() || *entries == [json!({})] {
        return Sent::Reset;
    }
    let Some(mut entries) = Entry::parse_all(entries) else { return Sent::Nothing };

    // The fields of a version that the kind does not have cannot be compared with the object.
    entries.retain(|entry| has_version(context, &entry.api_version));
    let none = Managers::default();
    let present = current.meta().managers.as_deref().unwrap_or(&none);
    Sent::Replacement(present.replaced_by(entries, &api_json::to_json(current), Type::of(request.kind, None)))
}

/// The object to which a patch is applied. `managedFields` are costly to build, so they are included only if the patch
/// names them.
pub(super) fn object_to_patch(current: &Object, patch: &Value) -> Value {
    if names_managers(patch) { api_json::with_managed_fields(current) } else { api_json::to_json(current) }
}

/// Whether an operation of a JSON patch refers to the managers.
fn names_managers(patch: &Value) -> bool {
    let mut paths =
        patch.as_array().into_iter().flatten().flat_map(|operation| [&operation["path"], &operation["from"]]);
    paths.any(|path| path.as_str().is_some_and(|path| path.starts_with(PATH)))
}

/// The part of a request that may have managers. A subresource cannot change them.
fn sent_object<'a>(request: &'a Request, current: &Object) -> Option<Cow<'a, Value>> {
    match &request.body {
        _ if request.subresource != Subresource::None => None,
        Body::Patch(Patch::Json(PatchType::Json, operations)) if names_managers(operations) => {
            let present = api_json::with_managed_fields(current);
            patch::apply(request.kind.plural(), PatchType::Json, &present, operations).ok().map(Cow::Owned)
        }
        Body::Json(value) | Body::Patch(Patch::Json(_, value)) => Some(Cow::Borrowed(value)),
        _ => None,
    }
}

fn has_version(context: &Context<'_>, api_version: &str) -> bool {
    let kind = context.request.kind;
    api_version == kind.api_version()
        || versions::of_built_in(kind).contains(&api_version)
        || custom::defined(context.cache, kind).is_some_and(|defined| defined.version(api_version).is_some())
}
