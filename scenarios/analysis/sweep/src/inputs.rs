//! Digests of the files that runs have read, to recognise results of another version of them.
//!
//! They are those of the copies, so that other machines find the same, and no Secret can be guessed from them.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

use artifacts::relative;
use inputs::files::{Input, Inputs, Role, UserFiles, copies_for_digests, without_dots};
use script::Script;
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};
use simulation::session::workstation::saved_pages;

use crate::copy::Copies;

/// By the paths from the script's folder.
pub type Versions = BTreeMap<String, Version>;

/// A file as a run has read it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Version {
    pub sha256: String,
    roles: BTreeSet<Role>,
}

/// The present versions of a script's inputs.
pub fn versions(script: &Script, inputs: &Inputs) -> Versions {
    let files = UserFiles::real();
    let own = files.resolved(&script.folder);

    let mut versions = Versions::new();
    for (path, copy) in copies_for_digests(&files, inputs) {
        let Ok(copy) = copy else { continue };
        if inputs[&path].roles.contains(&Role::Published) {
            continue;
        }
        let version = Version { sha256: digest_of(&copy.content), roles: inputs[&path].roles.clone() };
        versions.insert(relative(&own, &own.join(path)), version);
    }
    versions
}

/// The first of these files that has changed or is gone.
pub fn changed<'a>(script: &Script, stored: &'a Versions) -> Option<&'a String> {
    let files = UserFiles::real();
    let own = files.resolved(&script.folder);
    let locate = |(name, version): (&String, &Version)| {
        let path = without_dots(&own.join(name));
        let places: Vec<PathBuf> = if version.roles.contains(&Role::WebPage) {
            saved_pages(&files, &own).iter().map(|folder| folder.with_file_name(name)).collect()
        } else {
            vec![path.clone()]
        };
        let real = places.into_iter().find(|place| files.has_file(place))?;
        Some((path, Input { real, roles: version.roles.clone() }))
    };

    let present = versions(script, &stored.iter().filter_map(locate).collect());
    stored.keys().find(|name| present.get(*name) != stored.get(*name))
}

/// One digest of a script and of these files.
pub fn digest(script: &Script, copies: &Copies) -> String {
    let mut whole = Sha256::new();
    whole.update(&script.text);
    for (name, file) in &copies.files {
        whole.update(format!("\0{name}\0{}", digest_of(&file.content)));
    }
    hex::encode(whole.finalize())
}

/// The digest of one file's content.
pub fn digest_of(bytes: &[u8]) -> String {
    hex::encode(Sha256::digest(bytes))
}
