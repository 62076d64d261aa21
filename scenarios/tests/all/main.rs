//! The package's integration tests, in one program: each further program would be linked again after every edit.

mod access;
mod account;
mod architecture;
mod assumptions;
mod check;
mod clusters;
mod command_line;
#[cfg(unix)]
mod copies;
mod documents;
mod etcd;
#[cfg(unix)]
mod every_command;
mod folder;
mod generated_tests;
mod interrupted;
#[cfg(unix)]
mod keeping;
mod library;
mod library_example;
mod load;
mod mutations;
mod one_account;
mod ports;
mod project;
mod protobuf;
mod protocol;
mod publishing;
#[cfg(unix)]
mod reading;
mod saved_clusters;
mod saved_sources;
mod script_functions;
mod serve;
mod shell;
mod snapshots;
mod spellings;
mod stored_account;
mod streams;
mod sweep;
mod test_pages;
mod test_workflow;
mod verdicts;
mod workloads;
