//! Images: what is in them, what they run, and how their servers answer.
//!
//! A table of YAML files says it, one entry an image. Users extend it with entries of the same form, see [`Image`]. An
//! entry names its source, the Dockerfile of the image, in a comment.

/// The content of a file of the folder `table`. Every run reads these, and YAML takes many times as long as JSON, so
/// `tests/update.sh` writes a copy of each into the folder `json`.
macro_rules! table {
    ($name:literal) => {
        serde_json::from_str(include_str!(concat!("json/", $name, ".json")))
            .expect(concat!($name, ".yaml has the form of its table; a text that looks like a number needs quotes"))
    };
}

mod accounts;
mod base;
mod catalog;
mod creation;
mod entrypoint;
mod idle;
mod outline;
mod programs;
mod service;
mod tags;

use std::collections::BTreeMap;
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use crate::files::{BINARY, Inode, Kind, Node, Tree};
use crate::{Environment, Flavor, User};

use accounts::Accounts;
pub use base::Base;
pub use catalog::{BuiltIn, Images, Observed, PullOutcome, Traits, Tries};
pub use creation::Creation;
pub use entrypoint::Entrypoint;
pub use idle::IdleUse;
pub use outline::{Arguments, Outline, Start, Writes};
pub use programs::Hog;
pub use service::{Line, Needs, Page, Service};

/// An entry of the table.
#[derive(Clone, PartialEq, Debug, Default, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Image {
    /// The last parts of the names for which the entry holds: `nginx` is also `docker.io/library/nginx`.
    pub names: Vec<String>,
    /// Patterns for tags, such as `*alpine*`, separated by spaces; empty for all. Of several entries with a name the
    /// first that fits holds.
    pub tags: String,
    /// Name of another entry, without tags, that says what this one leaves out.
    pub like: String,
    /// The distribution, which brings shells and tools.
    pub base: Base,
    /// The version of `latest`. `{version}` stands for the version of the tag in other fields.
    pub version: String,
    /// Whether all of its programs are known, so that others do not exist.
    pub complete: bool,
    /// The languages of `programs.yaml` that it has besides those of its base and its `programs`; it lacks all others.
    /// `None`: not known, unless the image is complete.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub languages: Option<Vec<String>>,
    /// Newest versions of each series, for tags such as `1.25`.
    pub releases: Vec<String>,
    pub entrypoint: Vec<String>,
    pub command: Vec<String>,
    /// Name or number, also with a group: `101:101`. Root if empty.
    pub user: String,
    /// Working directory.
    pub folder: String,
    /// `NAME=value`
    pub env: Vec<String>,
    pub ports: Vec<u16>,
    /// Time from the start until it listens, if that differs from the entry that it is like. [s]
    pub starts: Option<f64>,
    /// Whether its server answers probes apart from the queue of its requests.
    pub probes_apart: bool,
    /// Signal that ends the container, if not SIGTERM.
    pub stop: String,
    /// Further lines of `/etc/passwd`. Each user has a group of the same name.
    pub users: Vec<String>,
    /// Further lines of `/etc/group`.
    pub groups: Vec<String>,
    /// Directories with user and group: `/data: "999:999"`.
    pub owners: BTreeMap<String, String>,
    /// Texts by path.
    pub files: BTreeMap<String, String>,
    /// Symbolic links by path.
    pub links: BTreeMap<String, String>,
    /// Simulated programs by path: names of the container's tools.
    pub programs: BTreeMap<String, String>,
    /// Servers that the table describes, by path.
    pub services: BTreeMap<String, Service>,
    /// Scripts that prepare a start, by path.
    pub entrypoints: BTreeMap<String, Entrypoint>,
}

impl Image {
    /// Takes from another entry what this one leaves out.
    fn filled_from(self, base: &Image) -> Image {
        fn or<T: Default + PartialEq + Clone>(own: T, base: &T) -> T {
            if own == T::default() { base.clone() } else { own }
        }
        fn both<V: Clone>(own: BTreeMap<String, V>, base: &BTreeMap<String, V>) -> BTreeMap<String, V> {
            base.clone().into_iter().chain(own).collect()
        }
        Image {
            names: self.names,
            tags: self.tags,
            like: base.like.clone(),
            base: or(self.base, &base.base),
            version: or(self.version, &base.version),
            complete: self.complete || base.complete,
            languages: self.languages.or_else(|| base.languages.clone()),
            releases: or(self.releases, &base.releases),
            entrypoint: or(self.entrypoint, &base.entrypoint),
            command: or(self.command, &base.command),
            user: or(self.user, &base.user),
            folder: or(self.folder, &base.folder),
            env: or(self.env, &base.env),
            ports: or(self.ports, &base.ports),
            starts: self.starts.or(base.starts),
            probes_apart: self.probes_apart || base.probes_apart,
            stop: or(self.stop, &base.stop),
            users: or(self.users, &base.users),
            groups: or(self.groups, &base.groups),
            owners: both(self.owners, &base.owners),
            files: both(self.files, &base.files),
            links: both(self.links, &base.links),
            programs: both(self.programs, &base.programs),
            services: both(self.services, &base.services),
            entrypoints: both(self.entrypoints, &base.entrypoints),
        }
    }

    /// Puts the version of a tag in all texts.
    pub fn of_version(mut self, tag: &str) -> Image {
        let number = tag.trim_start_matches('v').split(['-', '_']).next().unwrap_or("").to_owned();
        let numeric = number.starts_with(|c: char| c.is_ascii_digit());
        let series = self.releases.iter().find(|release| release.starts_with(&format!("{number}.")));
        let version = match series {
            Some(release) if numeric => release.clone(),
            _ if numeric && number.contains('.') => number,
            _ => self.version.clone(),
        };
        self.version.clone_from(&version);
        let major = version.split('.').next().unwrap_or("").to_owned();
        let fill = |text: &mut String| *text = text.replace("{version}", &version).replace("{major}", &major);
        self.env.iter_mut().chain(&mut self.command).chain(&mut self.entrypoint).for_each(fill);
        self.files.values_mut().for_each(fill);
        self.services.values_mut().for_each(|service| service.texts().for_each(fill));
        self.entrypoints.values_mut().for_each(|entrypoint| entrypoint.texts().for_each(fill));
        self
    }

    /// What a container runs: its `command` and `args` replace those of the image, as Kubernetes has it.
    pub fn argv(&self, command: &[String], args: &[String]) -> Vec<String> {
        match (command, args) {
            ([], []) => [&self.entrypoint[..], &self.command].concat(),
            ([], args) => [&self.entrypoint[..], args].concat(),
            (command, args) => [command, args].concat(),
        }
    }

    pub fn flavor(&self) -> Flavor {
        if matches!(self.base, Base::Busybox | Base::Alpine | Base::None) { Flavor::Busybox } else { Flavor::Gnu }
    }

    /// The image's variables, with `PATH` first as runtimes have it.
    pub fn environment(&self) -> Environment {
        let mut env = Environment::default();
        env.set("PATH", "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin");
        self.env.iter().filter_map(|pair| pair.split_once('=')).for_each(|(name, value)| env.set(name, value));
        env
    }

    /// The image's files. Trees of the same base share its files; a caller that starts many containers keeps the tree.
    pub fn tree(&self) -> Arc<Tree> {
        let mut tree = Tree::over(self.base.tree());
        if !self.users.is_empty() || !self.groups.is_empty() {
            let accounts = Accounts::of(self);
            tree.put("/etc/passwd", Node::file(&*accounts.users, 0o644));
            tree.put("/etc/group", Node::file(&*accounts.groups, 0o644));
        }
        for (path, owner) in &self.owners {
            let ids: Vec<u32> = owner.split(':').filter_map(|id| id.parse().ok()).collect();
            let owned = Node::directory().owned(ids.first().copied().unwrap_or(0), ids.last().copied().unwrap_or(0));
            tree.put(path, owned);
        }
        for (path, text) in &self.files {
            let mode = if text.starts_with("#!") { 0o755 } else { 0o644 };
            tree.put(path, Node::file(text.as_str(), mode));
        }
        for (path, name) in &self.programs {
            // An entry without a program leaves out that of `like`.
            if !name.is_empty() {
                tree.put(path, Node::binary(name, if path.ends_with(".sh") { 1_620 } else { 1 << 20 }));
            }
        }
        for (path, service) in &self.services {
            tree.put(path, described("service", service));
        }
        for (path, entrypoint) in &self.entrypoints {
            tree.put(path, described("entrypoint", entrypoint));
        }
        for (path, target) in &self.links {
            tree.put(path, Node::link(target));
        }
        if !self.folder.is_empty() && tree.find(&self.folder).is_none() {
            tree.put(&self.folder, Node::directory());
        }
        stamp(&mut tree, Tree::ROOT);
        Arc::new(tree)
    }

    /// The user of a field such as [`Image::user`] or `runAsUser`, with its group from the image's `/etc/passwd`.
    pub fn user(&self, tree: &Tree, user: &str) -> User {
        Accounts { users: text_of(tree, "/etc/passwd").into(), groups: text_of(tree, "/etc/group").into() }.user(user)
    }
}

fn text_of(tree: &Tree, path: &str) -> String {
    match tree.find(path).map(|node| &node.kind) {
        Some(Kind::File(content)) => String::from_utf8_lossy(&content.bytes().unwrap_or_default()).into_owned(),
        _ => String::new(),
    }
}

/// When images were built, in seconds since 1970: 2026-04-14. Their files have that time.
pub const BUILT: i64 = 1_776_124_800;

/// Gives files and directories without a time that of the image.
fn stamp(tree: &mut Tree, id: Inode) {
    let Some(node) = tree.get(id) else { return };
    let below: Vec<Inode> = match &node.kind {
        Kind::Directory(names) => names.values().copied().collect(),
        _ => Vec::new(),
    };
    if node.modified == 0
        && let Some(node) = tree.get_mut(id)
    {
        node.modified = BUILT;
    }
    below.into_iter().for_each(|id| stamp(tree, id));
}

/// An executable that holds what a program of the table does.
fn described(program: &str, what: &impl Serialize) -> Node {
    let text = serde_json::to_string(what).unwrap_or_default();
    Node::file(format!("{BINARY}{program}\n{text}"), 0o755)
}

#[cfg(test)]
mod tests;
