//! The cluster as a file from which a script can begin.

use serde_json::{Value, json};
use simulation::session::Session;
use wavetank_engine::objects::{Kind, json as api_json};

/// All objects as a `List`, in the form in which `cluster(#{ from: … })` reads them.
pub(super) fn document(session: &Session) -> String {
    let kinds = Kind::ALL.into_iter().chain(Kind::EXTENSIONS).chain(session.custom_kinds());
    let objects = kinds.flat_map(|kind| session.world().objects(kind));
    let items: Vec<Value> = objects.map(|object| api_json::to_json(&object)).collect();
    format!("{:#}\n", json!({"apiVersion": "v1", "kind": "List", "items": items}))
}
