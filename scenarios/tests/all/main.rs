//! The package's integration tests, in one program: each further program would be linked again after every edit.

mod access;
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
mod interrupted;
#[cfg(unix)]
mod keeping;
mod load;
mod project;
mod protobuf;
mod protocol;
mod publishing;
#[cfg(unix)]
mod reading;
mod saved_clusters;
mod saved_sources;
mod serve;
mod shell;
mod spellings;
mod streams;
mod sweep;
mod verdicts;
mod workloads;
