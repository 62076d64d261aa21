//! Responses in the types of the HTTP library.

use api::endpoints;
use bytes::Bytes;
use http_body_util::Full;
use hyper::header::{CONTENT_TYPE, HeaderMap, HeaderValue};
use hyper::{Response, StatusCode};
use serde_json::Value;

use super::feed::Content;

pub fn response(code: StatusCode, content_type: &'static str, content: Content) -> Response<Content> {
    let mut response = Response::new(content);
    *response.status_mut() = code;
    let headers: &mut HeaderMap = response.headers_mut();
    if !content_type.is_empty() {
        headers.insert(CONTENT_TYPE, HeaderValue::from_static(content_type));
    }
    headers.insert("cache-control", HeaderValue::from_static("no-cache, private"));
    headers.insert("x-content-type-options", HeaderValue::from_static("nosniff"));
    response
}

pub fn text_response(code: StatusCode, content_type: &'static str, text: impl Into<Bytes>) -> Response<Content> {
    response(code, content_type, Content::Whole(Full::new(text.into())))
}

/// A complete response of the endpoints.
pub fn whole(given: endpoints::Response) -> Response<Content> {
    let code = StatusCode::from_u16(given.code).unwrap_or(StatusCode::INTERNAL_SERVER_ERROR);
    let mut response = text_response(code, given.content_type, given.body);
    for (name, value) in given.headers {
        if let Ok(value) = HeaderValue::from_str(&value) {
            if name == "cache-control" {
                response.headers_mut().remove(name);
            }
            response.headers_mut().append(name, value);
        }
    }
    response
}

/// The response for a `Status`.
pub fn failure(status: &Value) -> Response<Content> {
    whole(endpoints::Response::failure(status))
}
