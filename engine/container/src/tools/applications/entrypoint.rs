//! Scripts such as `docker-entrypoint.sh`, which prepare a start and then run the command.
//!
//! Models: the entry points of the official images, which complete a command that begins with an option, and run their
//! server as a user of its own.

use super::description;
use super::service::{check, filled};
use crate::{Errno, System, User};
use container_data::images::Entrypoint;

pub(super) fn run(system: &mut System<'_>) -> Result<i32, i32> {
    let entrypoint: Entrypoint = description(system);
    let mut argv = [&entrypoint.always[..], &system.args()[1..]].concat();
    let program = &entrypoint.program;
    let path = system.env("PATH").map(str::to_owned);
    let unknown = |name: &str| entrypoint.completes && system.find_program(name, path.as_deref()).is_err();
    let runs =
        |name: &String| name.starts_with('-') || name.ends_with(".conf") || name.ends_with(".js") || unknown(name);
    if !program.is_empty() && argv.first().is_none_or(runs) {
        argv.insert(0, program.clone());
    }
    let Some(name) = argv.first().cloned() else { return Ok(0) };
    if name == *program {
        let path = filled(system, &entrypoint.initialized, None, 0, 0);
        let first = path.is_empty() || !system.files().exists(&path);
        if let Some(needs) = entrypoint.needs.as_ref().filter(|_| first) {
            check(needs, system)?;
        }
        if first {
            let text = filled(system, &entrypoint.text, None, 0, 0);
            system.print(text);
            if !path.is_empty() {
                let folders = path.match_indices('/').map(|(at, _)| at).filter(|at| *at > 0);
                for end in folders {
                    system.files().make_directory(&path[..end], 0o755).ok();
                }
                system.files().write(&path, b"").ok();
            }
        }
        let ids = entrypoint.user.split_once(':').map(|(uid, gid)| (uid.parse(), gid.parse()));
        if let Some((Ok(uid), Ok(gid))) = ids.filter(|_| system.user().uid == 0) {
            system.set_user(User { uid, gid, groups: vec![gid], ..User::default() }).ok();
        }
    }
    let env = system.vars().clone();
    match system.exec(&argv, env) {
        Ok(()) => Ok(0),
        Err(error) => {
            let path = system.args()[0].clone();
            system.print_error(format!("{path}: exec: {name}: {error}\n"));
            Err(if error == Errno::NotFound { 127 } else { 126 })
        }
    }
}
