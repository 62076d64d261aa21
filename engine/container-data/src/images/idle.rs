//! What a container uses while it has no work. It is only shown, and decides nothing.

use std::sync::OnceLock;

use serde::Deserialize;

use super::Images;
use super::catalog::{ends_with, parts};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct IdleUse {
    /// [10^-9 CPU]
    pub cpu: u64,
    /// [bytes]
    pub memory: u64,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Row {
    #[serde(default)]
    names: Vec<String>,
    #[serde(default)]
    programs: Vec<String>,
    millicores: u64,
    mebibytes: u64,
}

impl Images {
    /// `program`: the first word of the container's command or arguments.
    pub fn idle_use(&self, image: &str, program: Option<&str>) -> IdleUse {
        static TABLE: OnceLock<Vec<Row>> = OnceLock::new();
        let rows = TABLE.get_or_init(|| table!("idle"));

        let (name, _) = parts(image);
        let has = |ends: &[String], path: &str| ends.iter().any(|end| ends_with(path, end));
        let fits = |row: &&Row| has(&row.names, name) || program.is_some_and(|path| has(&row.programs, path));
        let row = rows.iter().find(fits).or(rows.last()).expect("the table has a row for other images");
        IdleUse { cpu: row.millicores * 1_000_000, memory: row.mebibytes << 20 }
    }
}
