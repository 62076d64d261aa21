//! `version`, of both tools.

use super::flags::Parsed;
use super::replay::{Session, Step};

/// Version of both tools and of the servers.
pub(crate) const VERSION: &str = "3.6.13";
pub(crate) const API_VERSION: &str = "3.6";

pub(crate) fn version(s: &mut Session, _: &Parsed) -> Step<()> {
    let name = s.process().program.tool.name();
    s.print(&format!("{name} version: {VERSION}\nAPI version: {API_VERSION}\n"));
    Ok(())
}
