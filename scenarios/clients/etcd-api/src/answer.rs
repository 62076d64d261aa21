//! Answers to requests.

use super::messages::WatchResponse;
use super::status::Status;

/// What etcd answers.
#[derive(Clone, Debug)]
pub enum Answer {
    /// The response, encoded.
    Response(Vec<u8>),
    /// A response of the watch that this request has created. The client's number of the watch is still missing.
    Watch(u64, Box<WatchResponse>),
    Failed(Status),
    /// No member runs that could be reached.
    Refused,
}
