//! Native implementations of the admission webhooks in a swarm run.

use std::sync::Arc;

use serde_json::{Value, json};
use wavetank_engine::scripted::{ScriptError, Scripts};

/// The webhook that labels pods.
pub(super) const MARKS: &str = "marks.wavetank.dev";
/// The image that all other webhooks reject.
pub(super) const REFUSED: &str = "does-not-exist";

/// One program labels pods; all others reject [`REFUSED`].
#[derive(Clone, Copy, Debug)]
pub(super) struct Programs;

impl Scripts for Programs {
    fn admit(&self, webhook: &str, request: &Arc<Value>) -> Result<Value, ScriptError> {
        if webhook == MARKS {
            let mut object = request["object"].clone();
            object["metadata"]["annotations"]["swarm/marked"] = json!("yes");
            return Ok(json!({"allowed": true, "object": object}));
        }
        let images = request["object"]["spec"]["containers"].as_array().into_iter().flatten();
        let refused = images.filter_map(|container| container["image"].as_str()).any(|image| image.contains(REFUSED));
        Ok(match refused {
            true => json!({"allowed": false, "status": {"message": "there is no such image"}}),
            false => json!({"allowed": true}),
        })
    }
}
