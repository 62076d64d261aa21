//! Files, folders and archives that hold a saved cluster.
//!
//! Archives are recognized by their first bytes. Names only decide which files of a folder are not opened at all: logs,
//! pictures and pages, which make up most of a must-gather.

use std::io::Read;
use std::path::{Path, PathBuf};

use diagnostics::PathText;
use flate2::read::MultiGzDecoder;

/// Limit on the text of all files together, after decompression. [bytes] Ten times as much memory is needed.
pub const MAX_BYTES: u64 = 1 << 29;
/// Limit on the depth of folders, which may contain links to themselves.
const MAX_DEPTH: usize = 32;
/// Length of a block of a tar file, whose first one has a mark. [bytes]
const TAR_BLOCK: usize = 512;
/// First bytes of a compressed file.
const GZIP: [u8; 2] = [0x1F, 0x8B];

/// Extensions of files without objects.
const WITHOUT_OBJECTS: [&str; 14] =
    ["css", "db", "gif", "htm", "html", "jpg", "js", "log", "logs", "md", "pcap", "png", "svg", "xml"];

/// First bytes of formats that have to be unpacked first.
const PACKED: [(&[u8], &str); 5] = [
    (b"PK\x03\x04", "a zip archive"),
    (b"\x28\xB5\x2F\xFD", "compressed with zstd"),
    (b"\xFD7zXZ", "compressed with xz"),
    (b"BZh", "compressed with bzip2"),
    (b"7z\xBC\xAF", "a 7z archive"),
];

/// Access to the user's files. Errors are phrases: `no such file or directory`.
pub trait Files {
    fn read(&self, path: &Path) -> Result<Vec<u8>, String>;

    /// The files and folders in a folder, in any order; `None` if `path` is a file or does not exist.
    fn list(&self, path: &Path) -> Option<Vec<PathBuf>>;

    /// The size of a file, if that is known without reading it. [bytes]
    fn size(&self, path: &Path) -> Option<u64> {
        let _ = path;
        None
    }

    /// What messages call a path.
    fn name(&self, path: &Path) -> String {
        path.to_text()
    }

    /// The objects that a folder with a kustomization stands for, as JSON; `None` for other paths.
    fn build(&self, path: &Path) -> Option<Result<Vec<u8>, String>> {
        let _ = path;
        None
    }
}

/// A file with its content.
pub(crate) struct File {
    /// As in messages: `dump.tgz: default/pods.json`.
    pub(crate) name: String,
    pub(crate) content: Vec<u8>,
    /// Whether the user named this file, not a folder or an archive with it.
    pub(crate) named: bool,
}

/// Takes files one by one.
pub(crate) trait Sink {
    fn file(&mut self, file: File) -> Result<(), String>;

    /// Counts a file that is not opened.
    fn skipped(&mut self);
}

/// Passes all files to `sink`: those of a folder in the order of their names.
pub(crate) fn read(paths: &[PathBuf], files: &dyn Files, limit: u64, sink: &mut dyn Sink) -> Result<(), String> {
    let mut reader = Reader { limit, left: limit, sink };
    paths.iter().try_for_each(|path| reader.path(files, path, 0))
}

/// Passes one file to `sink`, or the files in it.
pub(crate) fn unpack(file: File, sink: &mut dyn Sink) -> Result<(), String> {
    Reader { limit: MAX_BYTES, left: MAX_BYTES, sink }.content(file)
}

/// Whether a file is compressed, and whether it is an archive.
pub(crate) fn packing(bytes: &[u8]) -> (bool, bool) {
    let compressed = bytes.starts_with(&GZIP);
    (compressed, if compressed { is_tar(MultiGzDecoder::new(bytes)) } else { is_tar(bytes) })
}

struct Reader<'a> {
    limit: u64,
    /// What may still be read. [bytes]
    left: u64,
    sink: &'a mut dyn Sink,
}

impl Reader<'_> {
    fn path(&mut self, files: &dyn Files, path: &Path, depth: usize) -> Result<(), String> {
        let name = files.name(path);
        // Further down, bases and overlays would give several versions of each object.
        if let Some(built) = (depth == 0).then(|| files.build(path)).flatten() {
            let content = built.map_err(|why| format!("{name}: {why}"))?;
            return self.content(File { name, content, named: true });
        }
        if depth == 0 && text_size(files, path, 0) > self.left {
            return Err(self.too_large(&name));
        }
        if depth > 0 && path.file_name().is_some_and(|name| is_hidden(&name.to_string_lossy())) {
            return Ok(());
        }
        if let Some(mut entries) = files.list(path) {
            if depth == MAX_DEPTH {
                return Err(format!("{name}: more than {MAX_DEPTH} folders in each other"));
            }
            entries.sort();
            return entries.iter().try_for_each(|entry| self.path(files, entry, depth + 1));
        }
        if depth > 0 && is_without_objects(path) {
            self.sink.skipped();
            return Ok(());
        }
        let content = files.read(path).map_err(|why| format!("{name}: {why}"))?;
        self.content(File { name, content, named: depth == 0 })
    }

    /// Passes on a file, or the files in it.
    fn content(&mut self, file: File) -> Result<(), String> {
        let bytes = &file.content[..];
        if bytes.starts_with(&GZIP) {
            if is_tar(MultiGzDecoder::new(bytes)) {
                return self.archive(&file.name, MultiGzDecoder::new(bytes));
            }
            let content = self.up_to_limit(&file.name, MultiGzDecoder::new(bytes))?;
            return self.content(File { content, ..file });
        }
        if is_tar(bytes) {
            return self.archive(&file.name, bytes);
        }
        if let Some((_, format)) = PACKED.iter().find(|(start, _)| bytes.starts_with(start)) {
            if file.named {
                return Err(format!("{}: it is {format}; unpack it first", file.name));
            }
            self.sink.skipped();
            return Ok(());
        }
        let size = bytes.len() as u64;
        self.left = self.left.checked_sub(size).ok_or_else(|| self.too_large(&file.name))?;
        self.sink.file(file)
    }

    fn archive(&mut self, archive: &str, bytes: impl Read) -> Result<(), String> {
        let broken = |error: std::io::Error| format!("{archive}: {}", in_words(&error));
        for entry in tar::Archive::new(bytes).entries().map_err(broken)? {
            let entry = entry.map_err(broken)?;
            let path = entry.path().map_err(broken)?.into_owned();
            let hidden = path.components().any(|part| is_hidden(&part.as_os_str().to_string_lossy()));
            if hidden || !entry.header().entry_type().is_file() {
                continue;
            }
            if is_without_objects(&path) {
                self.sink.skipped();
                continue;
            }
            let name = format!("{archive}: {}", path.to_text());
            let content = self.up_to_limit(&name, entry)?;
            self.content(File { name, content, named: false })?;
        }
        Ok(())
    }

    fn up_to_limit(&self, name: &str, bytes: impl Read) -> Result<Vec<u8>, String> {
        let mut content = Vec::new();
        let read = bytes.take(self.left + 1).read_to_end(&mut content);
        read.map_err(|error| format!("{name}: {}", in_words(&error)))?;
        if content.len() as u64 > self.left { Err(self.too_large(name)) } else { Ok(content) }
    }

    fn too_large(&self, name: &str) -> String {
        let limit = self.limit;
        format!("{name}: the files have more than {limit} bytes of text; save fewer namespaces, or without events")
    }
}

/// The size of the JSON and YAML files at a path, so that too many are refused before the first fills the memory.
fn text_size(files: &dyn Files, path: &Path, depth: usize) -> u64 {
    if depth > MAX_DEPTH || depth > 0 && path.file_name().is_some_and(|name| is_hidden(&name.to_string_lossy())) {
        return 0;
    }
    let is_text = path.extension().is_some_and(|ending| ending == "json" || ending == "yaml" || ending == "yml");
    match files.size(path) {
        Some(size) if is_text => size,
        Some(_) => 0,
        None => files.list(path).iter().flatten().map(|entry| text_size(files, entry, depth + 1)).sum(),
    }
}

fn in_words(error: &std::io::Error) -> String {
    match error.kind() {
        std::io::ErrorKind::UnexpectedEof => "the compressed file ends too early; it was cut off".to_owned(),
        std::io::ErrorKind::OutOfMemory => "there is not enough memory to unpack it".to_owned(),
        _ => format!("the archive is damaged: {error}"),
    }
}

fn is_tar(bytes: impl Read) -> bool {
    let mut block = Vec::new();
    let read = bytes.take(TAR_BLOCK as u64).read_to_end(&mut block);
    read.is_ok() && block.get(257..262) == Some(b"ustar")
}

/// Files of an editor, git or the operating system.
fn is_hidden(name: &str) -> bool {
    name.starts_with('.') && !matches!(name, "." | "..")
}

pub(crate) fn is_without_objects(path: &Path) -> bool {
    let name = path.file_name().map(|name| name.to_string_lossy().to_lowercase()).unwrap_or_default();
    let name = name.strip_suffix(".gz").unwrap_or(&name);
    let extension = name.rsplit_once('.').map_or("", |(_, extension)| extension);
    name == "logs.txt" || WITHOUT_OBJECTS.contains(&extension)
}
