//! `file`: what a file holds.
//!
//! Models: file 5.44 for the kinds that people meet here; the rest is `data` or text.

use crate::System;
use crate::files::{BINARY, FileKind};
use crate::tools::options::Options;

pub(super) fn file(system: &mut System<'_>) -> Result<i32, i32> {
    let spec =
        &["b,brief", "i,mime", "mime-type", "L,dereference", "h,no-dereference", "k,keep-going", "!f,files-from="];
    let options = Options::parse(system, spec)?;
    if options.operands.is_empty() {
        system.print_error("Usage: file [-bhiL] [--mime-type] FILE...\n");
        return Err(1);
    }
    let width = options.operands.iter().map(|name| name.chars().count()).max().unwrap_or(0);
    for name in &options.operands {
        let (text, mime) = kind(system, name, options.has("L"));
        let charset = match mime {
            "inode/directory" | "inode/x-empty" | "application/octet-stream" | "application/gzip" => "binary",
            _ if text.contains("UTF-8") => "utf-8",
            _ => "us-ascii",
        };
        let text = match (options.has("i"), options.has("mime-type")) {
            (true, _) => format!("{mime}; charset={charset}"),
            (_, true) => mime.to_owned(),
            _ => text,
        };
        if options.has("b") {
            system.print(format!("{text}\n"));
        } else {
            system.print(format!("{:<width$} {text}\n", format!("{name}:"), width = width + 1));
        }
    }
    Ok(0)
}

/// The description, and the type as mail and browsers name it.
fn kind(system: &mut System<'_>, path: &str, follow: bool) -> (String, &'static str) {
    let files = system.files();
    let stat = match if follow { files.stat(path) } else { files.lstat(path) } {
        Ok(stat) => stat,
        Err(error) => return (format!("cannot open `{path}' ({error})"), "cannot open"),
    };
    match stat.kind {
        FileKind::Directory => return ("directory".into(), "inode/directory"),
        FileKind::Device => return ("character special".into(), "inode/chardevice"),
        FileKind::Link => {
            let target = files.read_link(path).unwrap_or_default();
            let broken = if files.exists(path) { "" } else { "broken " };
            return (format!("{broken}symbolic link to {target}"), "inode/symlink");
        }
        FileKind::File => {}
    }
    match files.read(path) {
        Ok(bytes) => of_content(&bytes),
        Err(error) => (format!("regular file, no read permission ({error})"), "application/octet-stream"),
    }
}

fn of_content(bytes: &[u8]) -> (String, &'static str) {
    let starts = |start: &[u8]| bytes.starts_with(start);
    let known: [(&[u8], &str, &str); 9] = [
        (BINARY.as_bytes(), "ELF 64-bit LSB pie executable, x86-64", "application/x-pie-executable"),
        (b"\x1f\x8b", "gzip compressed data", "application/gzip"),
        (b"PK\x03\x04", "Zip archive data", "application/zip"),
        (b"-----BEGIN CERTIFICATE REQUEST", "PEM certificate request", "text/plain"),
        (b"-----BEGIN CERTIFICATE", "PEM certificate", "text/plain"),
        (b"-----BEGIN RSA PRIVATE", "PEM RSA private key", "text/plain"),
        (b"-----BEGIN OPENSSH PRIVATE", "OpenSSH private key", "text/plain"),
        (b"%PDF-", "PDF document", "application/pdf"),
        (b"\x89PNG", "PNG image data", "image/png"),
    ];
    if let Some((_, text, mime)) = known.iter().find(|(start, ..)| starts(start)) {
        return ((*text).to_owned(), mime);
    }
    match bytes.len() {
        0 => return ("empty".into(), "inode/x-empty"),
        1 => return ("very short file (no magic)".into(), "application/octet-stream"),
        _ if bytes.get(257..262) == Some(b"ustar") => return ("POSIX tar archive (GNU)".into(), "application/x-tar"),
        _ => {}
    }
    let text = match std::str::from_utf8(bytes) {
        Ok(text) if !text.contains(|c: char| c.is_control() && !matches!(c, '\t'..='\r' | '\x1b')) => text,
        _ => return ("data".into(), "application/octet-stream"),
    };
    let set = if text.is_ascii() { "ASCII text" } else { "Unicode text, UTF-8 text" };
    if let Some(line) = text.lines().next().and_then(|line| line.strip_prefix("#!")) {
        let program = line.split_whitespace().find(|word| !word.ends_with("/env")).unwrap_or("");
        let (name, mime) = match program.rsplit('/').next().unwrap_or("") {
            "bash" => ("Bourne-Again shell", "text/x-shellscript"),
            "sh" | "dash" => ("POSIX shell", "text/x-shellscript"),
            "python" | "python3" => ("Python", "text/x-script.python"),
            _ => return (format!("a {} script, {set} executable", line.trim()), "text/plain"),
        };
        return (format!("{name} script, {set} executable"), mime);
    }
    if text.starts_with(['{', '[']) && serde_json::from_str::<serde::de::IgnoredAny>(text).is_ok() {
        return ("JSON text data".into(), "application/json");
    }
    let ends = if text.contains("\r\n") { ", with CRLF line terminators" } else { "" };
    (format!("{set}{ends}"), "text/plain")
}
