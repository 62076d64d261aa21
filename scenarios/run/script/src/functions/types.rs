//! The types of parameters and results in the definition file for editors. `?` stands for several types.

use crate::call::Returns;

/// Each type with the names of its parameters.
const PARAMETERS: [(&str, &str); 4] = [
    (
        "String",
        "command component container delay directory duration fsync how image kind latency length message name \
         namespace offset old outcome output path peer_url probe state stdin time timeout unit url when window",
    ),
    ("Map", "map"),
    ("FnPtr", "action closure"),
    ("int", "attempt exit_code id number status"),
];

pub(crate) fn find_parameter_type(function: &str, parameter: &str) -> &'static str {
    match (function, parameter) {
        ("expect", "condition") => "bool",
        (_, "condition") | ("during", "fault") => "FnPtr",
        // Its fields may be YAML text too.
        ("expect_match", "options") => "?",
        (_, "options") => "Map",
        ("run", "other") | ("differences", "other") => "Copy",
        ("traffic_report", "traffic") => "Traffic",
        ("shuffled", "list") | ("trial", "workloads") | ("next_edit", "pairs") => "Array",
        _ => {
            let row = PARAMETERS.iter().find(|(_, names)| names.split_whitespace().any(|name| name == parameter));
            row.map_or("?", |(type_name, _)| type_name)
        }
    }
}

pub(crate) fn name_result_type(returns: Returns) -> &'static str {
    match returns {
        Returns::Nothing => "()",
        Returns::Any | Returns::RecordOrOther | Returns::Object | Returns::Clients => "?",
        Returns::Bool => "bool",
        Returns::Float => "float",
        Returns::Text => "String",
        Returns::Array | Returns::Objects => "Array",
        Returns::Map | Returns::Record => "Map",
        Returns::Cluster => "Cluster",
        Returns::Copy => "Copy",
        Returns::Process => "Process",
        Returns::Traffic => "Traffic",
        Returns::Load => "Load",
        Returns::Fault(_) => "Fault",
    }
}

#[cfg(test)]
pub(super) fn check_result(function: &super::Function, result: &rhai::Dynamic) {
    let is_fault = result.is::<crate::host::FaultHandle>();
    let fits = match function.returns {
        Returns::Nothing => result.is_unit(),
        // `run` passes on the result of its closure. Any other function with such a result is a fault.
        Returns::Any | Returns::RecordOrOther | Returns::Object => !is_fault || function.name == "run",
        Returns::Bool => result.is_bool(),
        Returns::Float => result.is_float(),
        Returns::Text => result.is_string(),
        Returns::Array | Returns::Objects => result.is_array() || result.is::<super::listing::Listing>(),
        Returns::Map | Returns::Record => result.is_map(),
        Returns::Cluster => result.is::<crate::values::Cluster>(),
        Returns::Copy => result.is::<super::futures::Future>(),
        Returns::Process => result.is::<crate::values::Handle>(),
        Returns::Traffic => result.is::<super::traffic::TrafficHandle>(),
        Returns::Load => result.is::<super::load::LoadHandle>(),
        Returns::Clients => result.is::<super::api_server::ClientsHandle>(),
        Returns::Fault(_) => is_fault,
    };
    assert!(fits, "`{}` has returned {}", function.name, result.type_name());
}
