//! The commands of agnhost that print a fact about their container, and end.
//!
//! Models: kubernetes v1.36.2 test/images/agnhost/{entrypoint-tester,nonewprivs}, dns/common.go (printHostsFile);
//! test/images/nonewprivs.

use super::command_line::Given;
use super::mounttest::go_error;
use crate::System;

pub(super) fn entrypoint_tester(system: &mut System<'_>) -> Result<i32, i32> {
    let line = format!("[{}]\n", system.args().join(" "));
    system.print(line);
    Ok(0)
}

pub(super) fn etc_hosts(system: &mut System<'_>) -> Result<i32, i32> {
    Given::read(system, &[], 0)?;
    let text = system.files().read("/etc/hosts").map_err(|error| {
        system.print_error(format!("panic: open /etc/hosts: {}\n", go_error(error)));
        2
    })?;
    system.print([&text[..], b"\n"].concat());
    Ok(0)
}

pub(super) fn no_new_privileges(system: &mut System<'_>) -> Result<i32, i32> {
    Given::read(system, &[], 0)?;
    let uid = system.user().uid;
    effective_user(system, uid)
}

/// The same as a program of its own. It belongs to root and has the setuid bit, which `no_new_privs` switches off.
pub(in crate::tools::applications) fn setuid_program(system: &mut System<'_>) -> Result<i32, i32> {
    let uid = if system.user().privileges.fixed { system.user().uid } else { 0 };
    effective_user(system, uid)
}

fn effective_user(system: &mut System<'_>, uid: u32) -> Result<i32, i32> {
    system.print(format!("Effective uid: {uid}\n"));
    Ok(0)
}
