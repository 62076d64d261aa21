//! The checks of the global flags with which a command begins.
//!
//! Models: etcd v3.6.13 etcdctl/ctlv3/command/global.go.

use super::failure::{BAD_CONNECTION, BAD_FEATURE, Failure};
use super::replay::{Session, Step};

/// The checks etcdctl makes when it creates a client: the output format, then the endpoints.
pub(crate) fn client(s: &Session) -> Step<Vec<String>> {
    check_output_format(s)?;
    if s.settings.endpoints.is_empty() {
        return Err(Failure::new(BAD_CONNECTION, "etcdclient: no available endpoints").into());
    }
    Ok(s.settings.endpoints.clone())
}

/// Checks the output format.
pub(crate) fn check_output_format(s: &Session) -> Step<()> {
    match s.settings.format_name.as_str() {
        "simple" | "json" | "fields" | "table" | "protobuf" => Ok(()),
        _ => Err(Failure::new(BAD_FEATURE, "unsupported output format").into()),
    }
}
