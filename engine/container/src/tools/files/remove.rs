//! `rm`, `rmdir` and `unlink`.
//!
//! Models: busybox coreutils/rm.c, libbb/remove_file.c; coreutils src/remove.c.
//! Left out, with the assumption `program-feature`: questions (`-i`).

use crate::files::FileKind;
use crate::tools::options::Options;
use crate::{Errno, System};

pub(super) fn rm(system: &mut System<'_>) -> Result<i32, i32> {
    let spec = &[
        "r,R,recursive",
        "f,force",
        "v,verbose",
        "d,dir",
        "~i",
        "~I",
        "!preserve-root?",
        "no-preserve-root",
        "~one-file-system",
    ];
    let options = Options::parse(system, spec)?;
    let force = options.last(&["f", "i"]) == Some("f");
    if options.operands.is_empty() {
        return Err(match force {
            true => 0,
            false if system.is_gnu() => system.misused("missing operand"),
            false => system.show_usage(),
        });
    }
    let mut code = 0;
    for path in &options.operands {
        if matches!(path.trim_end_matches('/').rsplit('/').next(), Some("." | "..")) {
            code = system.fail_as(
                format!("refusing to remove '.' or '..' directory: skipping '{path}'"),
                "can't remove '.' or '..'",
            );
            continue;
        }
        if path.trim_end_matches('/').is_empty() && !options.has("no-preserve-root") && system.is_gnu() {
            system.fail("it is dangerous to operate recursively on '/'");
            code = system.fail("use --no-preserve-root to override this failsafe");
            continue;
        }
        code |= remove(system, path, &options, force);
    }
    Ok(code)
}

fn remove(system: &mut System<'_>, path: &str, options: &Options, force: bool) -> i32 {
    let kind = match system.files().lstat(path) {
        Ok(stat) => stat.kind,
        Err(Errno::NotFound | Errno::NotDirectory) if force => return 0,
        Err(error) => {
            return system
                .fail_as(format!("cannot remove '{path}': {error}"), format!("can't remove '{path}': {error}"));
        }
    };
    let folder = kind == FileKind::Directory;
    if folder && !options.has("r") && !options.has("d") {
        return system.fail_as(format!("cannot remove '{path}': Is a directory"), format!("'{path}' is a directory"));
    }
    let mut code = 0;
    if folder && options.has("r") {
        for name in system.files().list(path).unwrap_or_default() {
            code |= remove(system, &format!("{}/{name}", path.trim_end_matches('/')), options, force);
        }
    }
    if code != 0 {
        return code;
    }
    match system.files().remove(path) {
        Ok(()) if options.has("v") => {
            let what = if folder { "removed directory" } else { "removed" };
            system.print(format!("{what} '{path}'\n"));
            0
        }
        Ok(()) => 0,
        Err(error) => {
            system.fail_as(format!("cannot remove '{path}': {error}"), format!("can't remove '{path}': {error}"))
        }
    }
}

pub(super) fn rmdir(system: &mut System<'_>) -> Result<i32, i32> {
    let options = Options::parse(system, &["p,parents", "v,verbose", "ignore-fail-on-non-empty"])?;
    if options.operands.is_empty() {
        return Err(if system.is_gnu() { system.misused("missing operand") } else { system.show_usage() });
    }
    let mut code = 0;
    for path in &options.operands {
        let mut path = path.as_str();
        loop {
            let removed = match system.files().lstat(path) {
                Ok(stat) if stat.kind != FileKind::Directory => Err(Errno::NotDirectory),
                Ok(_) => system.files().remove(path),
                Err(error) => Err(error),
            };
            if let Err(error) = removed {
                if !(error == Errno::NotEmpty && options.has("ignore-fail-on-non-empty")) {
                    code = system.fail_as(format!("failed to remove '{path}': {error}"), format!("'{path}': {error}"));
                }
                break;
            }
            match path.trim_end_matches('/').rsplit_once('/') {
                Some((parent, _)) if options.has("p") && !parent.is_empty() => path = parent,
                _ => break,
            }
        }
    }
    Ok(code)
}

pub(super) fn unlink(system: &mut System<'_>) -> Result<i32, i32> {
    let options = Options::parse(system, &[])?;
    let Some(path) = options.operands.first() else { return Err(system.show_usage()) };
    match system.files().remove(path) {
        Ok(()) => Ok(0),
        Err(error) => {
            Err(system
                .fail_as(format!("cannot unlink '{path}': {error}"), format!("can't remove file '{path}': {error}")))
        }
    }
}
