//! The headers of a response that name the FlowSchema and the priority level of its request.
//!
//! The simulation is asked for them as for a document, before the request itself, so the response does not wait.

use api::{ApiCall, Asked};
use hyper::header::{HeaderMap, HeaderValue};
use serde_json::json;

const HEADERS: [&str; 2] = ["x-kubernetes-pf-flowschema-uid", "x-kubernetes-pf-prioritylevel-uid"];
const PREFIX: &str = "flow of ";

/// The name of the document for a request.
pub(crate) fn question(asked: &Asked, call: Option<&ApiCall>) -> String {
    let words = match call.filter(|call| call.raw.is_none()) {
        Some(call) => {
            let subresource = call.subresource.as_deref().unwrap_or_default();
            let namespace = call.namespace.as_deref().unwrap_or_default();
            json!([call.verb.as_str(), call.group, call.resource, subresource, namespace])
        }
        None => json!([asked.method.to_lowercase(), asked.path()]),
    };
    format!("{PREFIX}{}", json!([asked.user, words]))
}

/// The user and the words of a request, if this is the name of such a document.
pub fn request_in(question: &str) -> Option<(String, Vec<String>)> {
    serde_json::from_str(question.strip_prefix(PREFIX)?).ok()
}

/// `uids`: the document, which has one in each line.
pub(crate) fn add_headers(uids: &str, headers: &mut HeaderMap) {
    for (name, uid) in HEADERS.into_iter().zip(uids.lines()) {
        headers.insert(name, HeaderValue::from_str(uid).expect("a uid is ASCII"));
    }
}
