//! The checksums of saved URLs, in the format of `sha256sum`.

use std::collections::BTreeMap;
use std::fmt;
use std::path::Path;

use inputs::files::{Folder, Refusal, decode};
use sha2::{Digest, Sha256};

use super::{URLS, WebError};

/// Their file in a folder `_urls`.
pub const CHECKSUMS: &str = "SHA256SUMS";
/// Its maximum size. [bytes]
const MAX_BYTES: u64 = 8 << 20;
const DIGITS: usize = 64;

/// By the paths of the files below the folder.
#[derive(Debug, Default)]
pub struct Checksums(BTreeMap<String, String>);

impl Checksums {
    pub fn read(folder: &Folder) -> Result<Checksums, WebError> {
        // A copy of a run has only files that passed the test, perhaps from several folders.
        let unrecorded = folder.files.unrecorded().folder(&folder.path);
        let bytes = unrecorded.web_page(Path::new(CHECKSUMS), URLS, MAX_BYTES);
        let text = match bytes.and_then(|bytes| decode(bytes).map_err(Refusal::System)) {
            Ok(text) => text,
            Err(Refusal::Missing) => return Ok(Checksums::default()),
            Err(why) => return Err(WebError::Refused(format!("{URLS}/{CHECKSUMS}"), why)),
        };

        let lines = (1..).zip(text.lines()).filter(|(_, line)| !line.trim().is_empty());
        let entries = lines.map(|(number, line)| entry(line).ok_or(WebError::DamagedChecksums(number)));
        entries.collect::<Result<_, _>>().map(Checksums)
    }

    pub fn get(&self, file: &str) -> Option<&str> {
        self.0.get(file).map(String::as_str)
    }

    pub fn set(&mut self, file: &str, checksum: String) {
        self.0.insert(file.to_owned(), checksum);
    }
}

impl fmt::Display for Checksums {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.iter().try_for_each(|(file, checksum)| writeln!(f, "{checksum}  {file}"))
    }
}

pub fn sha256(content: &[u8]) -> String {
    hex::encode(Sha256::digest(content))
}

fn entry(line: &str) -> Option<(String, String)> {
    let (checksum, file) = line.trim_end().split_once(' ')?;
    let file = file.trim_start_matches([' ', '*']).trim_start_matches("./");
    let is_checksum = checksum.len() == DIGITS && checksum.bytes().all(|digit| digit.is_ascii_hexdigit());
    is_checksum.then(|| (file.to_owned(), checksum.to_ascii_lowercase()))
}
