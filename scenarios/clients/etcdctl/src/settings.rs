//! What the global flags have set.
//!
//! Models: etcd v3.6.13 etcdctl/ctlv3/command/global.go.

use super::flags::Parsed;

/// Values of the global flags.
#[derive(Debug, Default)]
pub(crate) struct Settings {
    pub endpoints: Vec<String>,
    /// [ns]
    pub command_timeout: u64,
    pub command_timeout_set: bool,
    pub format: Format,
    pub format_name: String,
    pub hex: bool,
    /// 0: the default. [bytes]
    pub max_request_bytes: u64,
}

/// Output format, `--write-out`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Format {
    #[default]
    Simple,
    Json,
    Fields,
    Table,
    Protobuf,
}

pub(crate) fn settings(line: &Parsed) -> Settings {
    let format_name = line.text("write-out").to_string();
    Settings {
        endpoints: line.list("endpoints"),
        command_timeout: line.duration("command-timeout"),
        command_timeout_set: line.is_set("command-timeout"),
        format: match format_name.as_str() {
            "json" => Format::Json,
            "fields" => Format::Fields,
            "table" => Format::Table,
            "protobuf" => Format::Protobuf,
            _ => Format::Simple,
        },
        format_name,
        hex: line.on("hex"),
        max_request_bytes: u64::try_from(line.integer("max-request-bytes")).unwrap_or(0),
    }
}
