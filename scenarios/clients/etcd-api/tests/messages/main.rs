//! The generated messages of etcd's API are those of `messages.proto`.
//!
//! The generator takes two minutes to compile, so it leaves a checksum of what it read and wrote.

#![expect(clippy::disallowed_methods, reason = "the sources are what is tested")]

#[cfg(feature = "generator")]
mod generator;

use std::fs;
use std::path::Path;

use sha2::{Digest, Sha256};

const FILES: [&str; 3] = ["src/messages.proto", "tests/messages/generator.rs", "src/messages.rs"];

/// The same whichever line ends a checkout has.
fn checksum(package: &Path) -> String {
    let text = FILES.map(|file| fs::read_to_string(package.join(file)).unwrap()).concat();
    format!("{}\n", hex::encode(Sha256::digest(text.replace('\r', ""))))
}

#[test]
fn messages_are_generated_from_their_definition() {
    let package = Path::new(env!("CARGO_MANIFEST_DIR"));
    let file = package.join("tests/messages/checksum.txt");
    #[cfg(feature = "generator")]
    {
        generator::generate(&package.join("src"));
        if std::env::var_os("WAVETANK_UPDATE").is_some() {
            fs::write(&file, checksum(package)).unwrap();
        }
    }

    let stored = fs::read_to_string(&file).unwrap();
    assert!(stored.trim() == checksum(package).trim(), "one of {FILES:?} has changed; run tests/update.sh");
}
