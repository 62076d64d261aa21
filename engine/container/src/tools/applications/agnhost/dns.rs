//! `agnhost dns-suffix` and `dns-server-list`: a line of `/etc/resolv.conf`.
//!
//! Models: kubernetes v1.36.2 test/images/agnhost/dns.

use super::command_line::Given;
use crate::System;

pub(super) fn suffixes(system: &mut System<'_>) -> Result<i32, i32> {
    values(system, "search")
}

pub(super) fn servers(system: &mut System<'_>) -> Result<i32, i32> {
    values(system, "nameserver")
}

/// Prints the values of the first line with a key.
fn values(system: &mut System<'_>, key: &str) -> Result<i32, i32> {
    Given::read(system, &[], 0)?;
    let text = system.files().read("/etc/resolv.conf").unwrap_or_default();
    let text = String::from_utf8_lossy(&text);
    let Some(line) = text.lines().find(|line| line.starts_with(key)) else {
        system.print_error("panic: Could not find DNS search list!\n");
        return Err(2);
    };
    system.print(line.split(' ').skip(1).collect::<Vec<_>>().join(",") + "\n");
    Ok(0)
}
