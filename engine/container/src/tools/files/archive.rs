//! `tar`, `gzip` and `gunzip`.
//!
//! Models: busybox archival/tar.c, gzip.c; GNU tar 1.34. `kubectl cp` runs `tar` in the container.

use std::io::{Cursor, Read, Write};

use flate2::Compression;
use flate2::read::MultiGzDecoder;
use flate2::write::GzEncoder;
use tar::{Archive, Builder, EntryType, Header};

use crate::System;
use crate::budget::MEMORY;
use crate::budget::memory::Held;
use crate::files::FileKind;
use crate::tools::options::Options;
use crate::tools::replay::{Replay, Stop};
use crate::tools::{date, glob};

const SPEC: &[&str] = &[
    "c,create",
    "x,extract,get",
    "t,list",
    "f,file=",
    "C,directory=",
    "z,gzip,gunzip",
    "v,verbose",
    "O,to-stdout",
    "m,touch",
    "p,preserve-permissions,same-permissions",
    "k,keep-old-files",
    "h,dereference",
    "exclude=",
    "strip-components=",
    "overwrite",
    "no-same-owner",
    "o",
    "P,absolute-names",
    "no-same-permissions",
    "!j,bzip2",
    "!J,xz",
    "!r,append",
    "!u,update",
    "!A",
    "!T,files-from=",
    "!X,exclude-from=",
    "!a,auto-compress",
];

/// `tar czf x.tgz a` is `tar -c -z -f x.tgz a`.
fn dashed(args: &[String]) -> Vec<String> {
    let Some((first, rest)) = args.split_first().filter(|(first, _)| !first.starts_with('-')) else {
        return args.to_vec();
    };
    let mut rest = rest.iter().cloned();
    let mut out = Vec::new();
    for letter in first.chars() {
        out.push(format!("-{letter}"));
        if matches!(letter, 'f' | 'C' | 'T' | 'X') {
            out.extend(rest.next());
        }
    }
    out.extend(rest);
    out
}

pub(super) fn tar(replay: &mut Replay<'_, '_>) -> Result<i32, Stop> {
    let args = dashed(&replay.system.argv()[1..]);
    let options = Options::of(replay.system, &args, SPEC, false)?;
    let file = options.value("f").unwrap_or("-").to_owned();
    match options.last(&["c", "x", "t"]) {
        Some("c") => Ok(create(replay, &options, &file)),
        Some(mode) => {
            let bytes = match replay.whole(&file)? {
                Ok(bytes) => bytes,
                Err(error) if replay.system.is_gnu() => {
                    replay.fail(format!("{file}: Cannot open: {error}"));
                    replay.fail("Error is not recoverable: exiting now");
                    return Ok(2);
                }
                Err(error) => return Ok(replay.fail(format!("can't open '{file}': {error}"))),
            };
            Ok(replay.once(|system| unpack(system, &options, &bytes, mode == "x")))
        }
        None => Ok(match replay.system.is_gnu() {
            true => {
                replay.fail("You must specify one of the '-Acdtrux', '--delete' or '--test-label' options");
                replay.print_error("Try 'tar --help' or 'tar --usage' for more information.\n");
                2
            }
            false => replay.system.show_usage(),
        }),
    }
}

fn create(replay: &mut Replay<'_, '_>, options: &Options, file: &str) -> i32 {
    let system = &mut *replay.system;
    if options.operands.is_empty() {
        if system.is_gnu() {
            system.fail("Cowardly refusing to create an empty archive");
            return 2;
        }
        return system.fail("empty archive");
    }
    let mut archive = Builder::new(Vec::new());
    let mut names = Vec::new();
    let mut code = 0;
    let folder = options.value("C").map_or(String::new(), |folder| format!("{}/", folder.trim_end_matches('/')));
    for path in &options.operands {
        if path.starts_with('/') && !options.has("P") && names.is_empty() {
            system.fail_as("Removing leading `/' from member names", "removing leading '/' from member names");
        }
        let place = if path.starts_with('/') { path.clone() } else { format!("{folder}{path}") };
        code |= add(system, options, &mut archive, &place, path, &mut names);
    }
    let mut bytes = archive.into_inner().unwrap_or_default();
    if options.has("z") {
        bytes = packed(&bytes);
    }
    if options.has("v") {
        let text: String = names.iter().map(|name| format!("{name}\n")).collect();
        if file == "-" { system.print_error(text) } else { system.print(text) }
    }
    if file == "-" {
        system.print(bytes);
    } else if let Err(error) = system.files().write(file, &bytes) {
        system.fail_as(format!("{file}: Cannot open: {error}"), format!("can't open '{file}': {error}"));
        return if system.is_gnu() { 2 } else { 1 };
    }
    if code != 0 && system.is_gnu() {
        system.fail("Exiting with failure status due to previous errors");
        return 2;
    }
    code
}

/// Adds a file, or a directory with all below it.
fn add(
    system: &mut System<'_>,
    options: &Options,
    archive: &mut Builder<Vec<u8>>,
    place: &str,
    name: &str,
    names: &mut Vec<String>,
) -> i32 {
    let last = name.trim_end_matches('/').rsplit('/').next().unwrap_or(name);
    if options.values("exclude").any(|pattern| glob(pattern, name) || glob(pattern, last)) {
        return 0;
    }
    let stat = if options.has("h") { system.files().stat(place) } else { system.files().lstat(place) };
    let stat = match stat {
        Ok(stat) => stat,
        Err(error) => {
            return system.fail_as(format!("{place}: Cannot stat: {error}"), format!("{place}: {error}"));
        }
    };
    let mut header = Header::new_gnu();
    header.set_mode(stat.mode);
    header.set_uid(stat.uid.into());
    header.set_gid(stat.gid.into());
    header.set_mtime(stat.modified.max(0) as u64);
    header.set_username(&system.user_name(stat.uid).unwrap_or_default()).ok();
    header.set_groupname(&system.group_name(stat.gid).unwrap_or_default()).ok();
    let folder = stat.kind == FileKind::Directory;
    let name = if folder { format!("{}/", name.trim_end_matches('/')) } else { name.to_owned() };
    let stored = name.trim_start_matches('/');
    let stored = if stored.is_empty() { "./" } else { stored };
    names.push(name.clone());
    let added = match stat.kind {
        FileKind::Directory => {
            header.set_entry_type(EntryType::Directory);
            header.set_size(0);
            archive.append_data(&mut header, stored, &b""[..])
        }
        FileKind::Link => {
            header.set_entry_type(EntryType::Symlink);
            header.set_size(0);
            let target = system.files().read_link(place).map(|it| it.to_string()).unwrap_or_default();
            archive.append_link(&mut header, stored, target)
        }
        FileKind::Device => return 0,
        FileKind::File => match system.files().read(place) {
            Ok(content) => {
                system.touch(content.len() / 4);
                if system.reserve(Held::buffered(archive.get_ref().len() + content.len())).is_err() {
                    return 1;
                }
                header.set_size(content.len() as u64);
                archive.append_data(&mut header, stored, &content[..])
            }
            Err(error) => {
                return system
                    .fail_as(format!("{place}: Cannot open: {error}"), format!("can't open '{place}': {error}"));
            }
        },
    };
    if let Err(error) = added {
        return system.fail(format!("{name}: {error}"));
    }
    let mut code = 0;
    if folder {
        for below in system.files().list(place).unwrap_or_default() {
            let place = format!("{}/{below}", place.trim_end_matches('/'));
            code |= add(system, options, archive, &place, &format!("{name}{below}"), names);
        }
    }
    code
}

fn unpack(system: &mut System<'_>, options: &Options, bytes: &[u8], extract: bool) -> i32 {
    let bytes = match unpacked(system, bytes) {
        Some(bytes) => bytes,
        None if options.has("z") => {
            system.fail_as("Child returned status 1", "invalid magic");
            return if system.is_gnu() { 2 } else { 1 };
        }
        None => bytes.to_vec(),
    };
    let mut archive = Archive::new(Cursor::new(bytes));
    let Ok(entries) = archive.entries() else { return broken(system) };
    for entry in entries {
        let Ok(mut entry) = entry else { return broken(system) };
        let name = String::from_utf8_lossy(&entry.path_bytes()).into_owned();
        let wanted = |pattern: &String| {
            let pattern = pattern.trim_end_matches('/').trim_start_matches("./");
            let name = name.trim_start_matches("./");
            name == pattern || name.starts_with(&format!("{pattern}/"))
        };
        if !options.operands.is_empty() && !options.operands.iter().any(wanted) {
            continue;
        }
        let header = entry.header().clone();
        if !extract {
            let line = if options.has("v") { listed(&header, &name) } else { name };
            system.print(line + "\n");
            continue;
        }
        if options.has("v") {
            system.print(format!("{name}\n"));
        }
        let mut content = Vec::new();
        if entry.read_to_end(&mut content).is_err() {
            return broken(system);
        }
        let link = entry.link_name_bytes().map(|link| String::from_utf8_lossy(&link).into_owned());
        if let Err(error) = place(system, options, &header, &name, &content, link) {
            system.fail_as(format!("{name}: Cannot open: {error}"), format!("can't open '{name}': {error}"));
            return if system.is_gnu() { 2 } else { 1 };
        }
    }
    0
}

fn place(
    system: &mut System<'_>,
    options: &Options,
    header: &Header,
    name: &str,
    content: &[u8],
    link: Option<String>,
) -> Result<(), crate::Errno> {
    let strip = options.value("strip-components").and_then(|text| text.parse().ok()).unwrap_or(0);
    let parts: Vec<&str> = name.split('/').filter(|part| !matches!(*part, "" | "." | "..")).skip(strip).collect();
    if parts.is_empty() {
        return Ok(());
    }
    if options.has("O") {
        system.print(content);
        return Ok(());
    }
    let folder = options.value("C").map_or(String::new(), |folder| format!("{}/", folder.trim_end_matches('/')));
    for end in 1..parts.len() {
        let parent = format!("{folder}{}", parts[..end].join("/"));
        if !system.files().exists(&parent) {
            system.files().make_directory(&parent, 0o755)?;
        }
    }
    let path = format!("{folder}{}", parts.join("/"));
    match (header.entry_type(), link) {
        (EntryType::Directory, _) if system.files().is_directory(&path) => {}
        (EntryType::Directory, _) => system.files().make_directory(&path, 0o777)?,
        (EntryType::Symlink, Some(target)) => {
            system.files().remove(&path).ok();
            return system.files().link(&target, &path);
        }
        (EntryType::Link, Some(target)) => {
            system.files().remove(&path).ok();
            return system.files().hard_link(&format!("{folder}{target}"), &path);
        }
        _ => system.files().write(&path, content)?,
    }
    let root = system.user().uid == 0;
    system.files().set_mode(&path, header.mode().unwrap_or(0o644))?;
    if root && !options.has("o") && !options.has("no-same-owner") {
        let id = |id: std::io::Result<u64>| id.ok().and_then(|id| u32::try_from(id).ok());
        system.files().set_owner(&path, id(header.uid()), id(header.gid()))?;
    }
    if !options.has("m") {
        system.files().set_modified(&path, header.mtime().unwrap_or(0) as i64)?;
    }
    Ok(())
}

fn listed(header: &Header, name: &str) -> String {
    let mode = header.mode().unwrap_or(0);
    let kind = match header.entry_type() {
        EntryType::Directory => 'd',
        EntryType::Symlink => 'l',
        _ => '-',
    };
    let bits: String =
        (0..9).rev().map(|bit| if mode >> bit & 1 > 0 { ['x', 'w', 'r'][bit % 3] } else { '-' }).collect();
    let owner = |name: Result<Option<&str>, _>, id: std::io::Result<u64>| -> String {
        let _: &Result<Option<&str>, std::str::Utf8Error> = &name;
        name.ok().flatten().filter(|name| !name.is_empty()).map_or(id.unwrap_or(0).to_string(), str::to_owned)
    };
    let owner = format!("{}/{}", owner(header.username(), header.uid()), owner(header.groupname(), header.gid()));
    let time = date::stamp(header.mtime().unwrap_or(0) as i64, "%Y-%m-%d %H:%M");
    format!(
        "{kind}{bits} {owner} {:>width$} {time} {name}",
        header.size().unwrap_or(0),
        width = 18 - owner.len().min(17)
    )
}

fn broken(system: &mut System<'_>) -> i32 {
    if system.is_gnu() {
        system.fail("This does not look like a tar archive");
        system.fail("Exiting with failure status due to previous errors");
        return 2;
    }
    system.fail("invalid tar magic")
}

fn packed(bytes: &[u8]) -> Vec<u8> {
    let mut encoder = GzEncoder::new(Vec::new(), Compression::default());
    encoder.write_all(bytes).ok();
    encoder.finish().unwrap_or_default()
}

/// The content of a gzip file; `None` if it is not one.
fn unpacked(system: &mut System<'_>, bytes: &[u8]) -> Option<Vec<u8>> {
    let mut out = Vec::new();
    MultiGzDecoder::new(bytes).take(MEMORY as u64 + 1).read_to_end(&mut out).ok()?;
    system.touch(out.len() / 4);
    system.reserve(Held::buffered(out.len())).ok()?;
    Some(out)
}

pub(super) fn gzip(replay: &mut Replay<'_, '_>) -> Result<i32, Stop> {
    let spec = &[
        "c,stdout,to-stdout",
        "d,decompress,uncompress",
        "f,force",
        "k,keep",
        "1",
        "9",
        "n,no-name",
        "q,quiet",
        "!l,list",
        "!r,recursive",
        "!t,test",
    ];
    let options = Options::parse(replay.system, spec)?;
    let name = replay.system.tool();
    let unpack = options.has("d") || name != "gzip";
    let print = options.has("c") || name == "zcat" || options.operands.is_empty();
    let files = if options.operands.is_empty() { vec!["-".to_owned()] } else { options.operands.clone() };
    let mut code = 0;
    for file in files {
        let bytes = match replay.whole(&file)? {
            Ok(bytes) => bytes,
            Err(error) => {
                code = replay.fail(format!("{file}: {error}"));
                continue;
            }
        };
        let result = if unpack { unpacked(replay.system, &bytes) } else { Some(packed(&bytes)) };
        let target = match file.strip_suffix(".gz").or(file.strip_suffix(".tgz")) {
            Some(plain) if unpack => plain.to_owned(),
            _ if unpack && !print => {
                code = replay
                    .fail_as(format!("{file}: unknown suffix -- ignored"), format!("{file}: unknown suffix - ignored"));
                continue;
            }
            _ => format!("{file}.gz"),
        };
        let Some(result) = result else {
            let shown = if file == "-" { "stdin" } else { &file };
            code = replay.fail_as(format!("\n{name}: {shown}: not in gzip format"), "invalid magic");
            continue;
        };
        if print {
            replay.print(result);
            continue;
        }
        code |= replay.once(|system| match system.files().write(&target, &result) {
            Ok(()) if options.has("k") => 0,
            Ok(()) => i32::from(system.files().remove(&file).is_err()),
            Err(error) => system.fail(format!("{target}: {error}")),
        });
    }
    Ok(code)
}
