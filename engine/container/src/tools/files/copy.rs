//! `cp`, `mv` and `install`.
//!
//! Models: busybox coreutils/cp.c, mv.c, libbb/copy_file.c; coreutils src/copy.c.
//! Left out, with the assumption `program-feature`: questions (`-i`).

use super::attributes::mode_bits;
use super::make::missing;
use crate::files::FileKind;
use crate::tools::options::Options;
use crate::{Errno, System};

const SPEC: &[&str] = &[
    "a,archive",
    "r,R,recursive",
    "p,preserve?",
    "P,no-dereference",
    "L,dereference",
    "d",
    "f,force",
    "~i,interactive",
    "n,no-clobber",
    "u,update?",
    "v,verbose",
    "T,no-target-directory",
    "t,target-directory=",
    "H",
    "x",
    "!l,link",
    "!s,symbolic-link",
    "!b,backup?",
    "!parents",
];

/// Sources with their destinations, or the exit code after an error.
fn pairs(system: &mut System<'_>, options: &Options) -> Result<Vec<(String, String)>, i32> {
    let mut sources = options.operands.clone();
    let folder = match options.value("t") {
        Some(folder) => folder.to_owned(),
        None => match sources.as_slice() {
            [] => return Err(missing(system, "file ")),
            [only] if system.is_gnu() => {
                return Err(system.misused(&format!("missing destination file operand after '{only}'")));
            }
            [_] => return Err(system.show_usage()),
            _ => sources.pop().unwrap_or_default(),
        },
    };
    let inside = system.files().is_directory(&folder) && !options.has("T");
    if !inside && (sources.len() > 1 || options.has("t")) {
        return Err(system
            .fail_as(format!("target '{folder}': Not a directory"), format!("target '{folder}' is not a directory")));
    }
    let target = |source: &String| {
        let name = source.trim_end_matches('/').rsplit('/').next().unwrap_or(source);
        if inside { format!("{}/{name}", folder.trim_end_matches('/')) } else { folder.clone() }
    };
    Ok(sources.iter().map(|source| (source.clone(), target(source))).collect())
}

/// Whether `-n` or `-u` keeps what is at the destination.
fn kept(system: &mut System<'_>, options: &Options, source: &str, target: &str) -> bool {
    let Ok(there) = system.files().stat(target) else { return false };
    options.has("n")
        || options.has("u") && system.files().stat(source).is_ok_and(|stat| stat.modified <= there.modified)
}

pub(super) fn cp(system: &mut System<'_>) -> Result<i32, i32> {
    let options = Options::parse(system, SPEC)?;
    let mut code = 0;
    for (source, target) in pairs(system, &options)? {
        let recursive = options.has("r") || options.has("a");
        let follow = !(options.has("P") || options.has("d") || recursive) || options.has("L");
        if recursive && is_inside(system, &source, &target, follow) {
            code |= system.fail_as(
                format!("cannot copy a directory, '{source}', into itself, '{target}'"),
                format!("recursion detected, omitting directory '{target}'"),
            );
            continue;
        }
        code |= copy(system, &options, &source, &target, follow);
    }
    Ok(code)
}

/// Whether `source` is a directory, and `target` is or would be below it.
fn is_inside(system: &mut System<'_>, source: &str, target: &str, follow: bool) -> bool {
    let files = system.files();
    let (Ok(from), Ok(to)) = (files.walk(source, follow), files.walk(target, true)) else { return false };
    let folder = from.place.is_some_and(|place| files.status(&place).is_ok_and(|it| it.kind == FileKind::Directory));
    folder && to.path.strip_prefix(from.path.trim_end_matches('/')).is_some_and(|rest| rest.starts_with('/'))
}

fn copy(system: &mut System<'_>, options: &Options, source: &str, target: &str, follow: bool) -> i32 {
    let stat = if follow { system.files().stat(source) } else { system.files().lstat(source) };
    let stat = match stat {
        Ok(stat) => stat,
        Err(error) => {
            return system
                .fail_as(format!("cannot stat '{source}': {error}"), format!("can't stat '{source}': {error}"));
        }
    };
    let recursive = options.has("r") || options.has("a");
    if stat.kind == FileKind::Directory && !recursive {
        return system.fail_as(
            format!("-r not specified; omitting directory '{source}'"),
            format!("omitting directory '{source}'"),
        );
    }
    if stat.kind != FileKind::Directory && kept(system, options, source, target) {
        return 0;
    }
    let place = system.files().canonical(source);
    if stat.kind == FileKind::File && place.is_ok() && place == system.files().canonical(target) {
        return system.fail(format!("'{source}' and '{target}' are the same file"));
    }
    let fresh = system.files().lstat(target).is_err();
    let made = match stat.kind {
        FileKind::Directory if system.files().is_directory(target) => Ok(()),
        FileKind::Directory => system.files().make_directory(target, 0o777),
        FileKind::Link => {
            system.files().remove(target).ok();
            system.files().read_link(source).and_then(|to| system.files().link(&to, target))
        }
        FileKind::File | FileKind::Device => match system.files().read(source) {
            Ok(content) => {
                system.touch(content.len() / 32);
                system.files().write(target, &content)
            }
            Err(error) => {
                return system.fail_as(
                    format!("cannot open '{source}' for reading: {error}"),
                    format!("can't open '{source}': {error}"),
                );
            }
        },
    };
    if let Err(error) = made {
        let kind = if stat.kind == FileKind::Directory { "directory" } else { "regular file" };
        return system
            .fail_as(format!("cannot create {kind} '{target}': {error}"), format!("can't create '{target}': {error}"));
    }
    if options.has("v") {
        system.print(format!("'{source}' -> '{target}'\n"));
    }
    let keeps = options.has("p") || options.has("a");
    if stat.kind != FileKind::Link && (fresh || keeps) {
        let mode = if keeps { stat.mode } else { stat.mode & !0o022 };
        system.files().set_mode(target, mode).ok();
    }
    if keeps && stat.kind != FileKind::Link {
        system.files().set_owner(target, Some(stat.uid), Some(stat.gid)).ok();
        system.files().set_modified(target, stat.modified).ok();
    }
    let mut code = 0;
    if stat.kind == FileKind::Directory {
        for name in system.files().list(source).unwrap_or_default() {
            let below = |path: &str| format!("{}/{name}", path.trim_end_matches('/'));
            code |= copy(system, options, &below(source), &below(target), options.has("L"));
        }
    }
    code
}

pub(super) fn mv(system: &mut System<'_>) -> Result<i32, i32> {
    let options = Options::parse(system, SPEC)?;
    let mut code = 0;
    for (source, target) in pairs(system, &options)? {
        if let Err(error) = system.files().lstat(&source) {
            code |=
                system.fail_as(format!("cannot stat '{source}': {error}"), format!("can't rename '{source}': {error}"));
            continue;
        }
        if kept(system, &options, &source, &target) {
            continue;
        }
        if is_inside(system, &source, &target, false) {
            code |= system.fail_as(
                format!("cannot move '{source}' to a subdirectory of itself, '{target}'"),
                format!("can't rename '{source}': {}", Errno::Invalid),
            );
            continue;
        }
        let moved = match system.files().rename(&source, &target) {
            // Between volumes the files are copied and then removed.
            Err(Errno::CrossDevice) => {
                let failed = copy_tree(system, &source, &target);
                failed.map_or(Ok(()), Err).and_then(|()| remove_tree(system, &source))
            }
            other => other,
        };
        match moved {
            Ok(()) if options.has("v") => {
                let verb = if system.is_gnu() { "renamed " } else { "" };
                system.print(format!("{verb}'{source}' -> '{target}'\n"));
            }
            Ok(()) => {}
            Err(error) => {
                code |= system.fail_as(
                    format!("cannot move '{source}' to '{target}': {error}"),
                    format!("can't rename '{source}': {error}"),
                );
            }
        }
    }
    Ok(code)
}

fn copy_tree(system: &mut System<'_>, source: &str, target: &str) -> Option<Errno> {
    let files = system.files();
    let copied = (|| {
        let stat = files.lstat(source)?;
        match stat.kind {
            FileKind::Directory => files.make_directory(target, stat.mode)?,
            FileKind::Link => return files.link(&files.read_link(source)?.clone(), target).map(|()| Vec::new()),
            _ => files.write(target, &files.read(source)?)?,
        }
        files.set_mode(target, stat.mode)?;
        files.set_owner(target, Some(stat.uid), Some(stat.gid)).ok();
        files.set_modified(target, stat.modified)?;
        if stat.kind == FileKind::Directory { files.list(source) } else { Ok(Vec::new()) }
    })();
    match copied {
        Ok(names) => {
            names.iter().find_map(|name| copy_tree(system, &format!("{source}/{name}"), &format!("{target}/{name}")))
        }
        Err(error) => Some(error),
    }
}

fn remove_tree(system: &mut System<'_>, path: &str) -> Result<(), Errno> {
    if system.files().lstat(path)?.kind == FileKind::Directory {
        for name in system.files().list(path)? {
            remove_tree(system, &format!("{path}/{name}"))?;
        }
    }
    system.files().remove(path)
}

pub(super) fn install(system: &mut System<'_>) -> Result<i32, i32> {
    let spec = &[
        "d,directory",
        "m,mode=",
        "v,verbose",
        "D",
        "p",
        "~o,owner=",
        "~g,group=",
        "t,target-directory=",
        "T",
        "c",
        "!s",
    ];
    let options = Options::parse(system, spec)?;
    let text = options.value("m").unwrap_or("755");
    let Some(mode) = mode_bits(text, 0, false) else { return Err(system.fail(format!("invalid mode '{text}'"))) };
    if options.has("d") {
        for path in &options.operands {
            let folders = path.match_indices('/').map(|(at, _)| at).filter(|at| *at > 0).chain([path.len()]);
            for end in folders {
                match system.files().make_directory(&path[..end], mode) {
                    Ok(()) | Err(Errno::Exists) => {}
                    Err(error) => return Err(system.fail(format!("cannot create directory '{path}': {error}"))),
                }
            }
            system.files().set_mode(path, mode).ok();
        }
        return Ok(0);
    }
    let mut code = 0;
    for (source, target) in pairs(system, &options)? {
        if options.has("D") {
            for (end, _) in target.match_indices('/') {
                // If a folder stays missing, writing the file fails.
                system.files().make_directory(&target[..end], 0o755).ok();
            }
        }
        let written = system.files().read(&source).and_then(|content| system.files().write(&target, &content));
        match written.and_then(|()| system.files().set_mode(&target, mode)) {
            Ok(()) => {}
            Err(error) => code = system.fail(format!("cannot install '{source}' as '{target}': {error}")),
        }
    }
    Ok(code)
}
