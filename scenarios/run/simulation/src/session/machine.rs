//! The virtual machine on which etcdctl and etcdutl run: its files, and the members' data directories.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::sync::Arc;

use diagnostics::Diagnostic;
use etcdctl::{FileCall, FileError, FileReply, Restore, SnapshotStatus};
use wavetank_engine::World;
use wavetank_engine::etcd::{Formation, Image, Member, MemberInfo, RestoreOptions};
use wavetank_engine::event::EtcdValue;
use wavetank_engine::kernel::Duration;
use wavetank_engine::process::Process;

use super::etcd_terms::{hash_kv, signed};

#[derive(Clone, Default)]
pub struct Machine {
    files: BTreeMap<String, File>,
    directories: BTreeMap<String, Directory>,
}

#[derive(Clone)]
enum File {
    Text(Arc<str>),
    /// A database file, and whether it ends with the hash that `snapshot save` appends.
    Database(Arc<Image<EtcdValue>>, bool),
}

/// Contents of a data directory.
#[derive(Clone)]
enum Directory {
    /// The data of this member of the cluster.
    Of(u8),
    /// The data of a member that is not, or no longer, part of the run.
    Apart(Box<Member<EtcdValue>>),
}

/// A snapshot that a member has sent.
#[derive(Clone)]
pub(super) struct Received {
    pub(super) path: String,
    pub(super) image: Arc<Image<EtcdValue>>,
}

impl Received {
    /// That of its file. [bytes]
    pub(super) fn size(&self) -> u64 {
        self.image.status().size + HASH
    }
}

/// Path of the database within a data directory.
pub(super) const DATABASE: &str = "/member/snap/db";
/// Path of the first file of the log within a data directory.
pub(super) const LOG: &str = "/member/wal/0000000000000000-0000000000000000.wal";
/// What a program reads at the beginning of a database. The database's name follows in the same line.
pub(super) const MARK: &str = "simulated data of etcd: ";
/// Length of the hash that `snapshot save` appends; with it, a length is no multiple of a sector. [bytes]
const HASH: u64 = 32;
/// [bytes]
const SECTOR: u64 = 512;
/// Size of a page of the database; the first two describe it. [bytes]
const PAGE: u64 = 4_096;

impl Machine {
    /// The machine of a new cluster: each member's data is in `NAME.etcd`.
    pub(super) fn new(formation: &Formation) -> Self {
        let numbered = formation.members.iter().zip(0..);
        let directories =
            numbered.map(|((name, ..), number)| (format!("{name}.etcd"), Directory::Of(number))).collect();
        Machine { files: BTreeMap::new(), directories }
    }

    /// The content of a file. A database has only its name and its length here; the rest is zeros.
    pub fn read(&self, path: &str) -> Option<Cow<'_, str>> {
        match self.files.get(path)? {
            File::Text(text) => Some(Cow::Borrowed(text)),
            File::Database(image, hashed) => {
                let size = usize::try_from(image.status().size + if *hashed { HASH } else { 0 }).ok()?;
                let name = format!("{MARK}{path}\n");
                let zeros = "\0".repeat(size.saturating_sub(name.len()));
                Some(Cow::Owned(name + &zeros))
            }
        }
    }

    /// Why a file that is no whole database cannot be used: it was cut, or is something else.
    fn damage(&self, path: &str) -> FileError {
        match self.files.get(path) {
            Some(File::Text(text)) if text.len() as u64 >= 2 * PAGE => FileError::Damaged("unexpected fault address"),
            Some(File::Text(_)) => FileError::Other("invalid database".into()),
            _ => FileError::NotFound,
        }
    }

    /// The same for `snapshot restore`, which first looks for the hash at the end of the file.
    fn damaged_snapshot(&self, restore: &Restore) -> FileError {
        let Some(File::Text(text)) = self.files.get(&restore.path) else { return FileError::NotFound };
        let size = text.len() as u64;
        if size < HASH {
            return FileError::Other(format!("seek {}: invalid argument", restore.path));
        }
        match (size % SECTOR == HASH, restore.skip_hash_check) {
            (false, false) => FileError::NoHash,
            (true, false) => FileError::Other("snapshot file is corrupt: its sha256 does not match".into()),
            _ if size >= 2 * PAGE => FileError::Damaged("unexpected fault address"),
            _ => FileError::Damaged("failed to open database"),
        }
    }

    pub fn write(&mut self, path: &str, text: &str) {
        let file = self.find_copied_database(text).unwrap_or_else(|| File::Text(text.into()));
        self.files.insert(path.to_owned(), file);
    }

    /// The database that a program such as `cat` has copied, unless the copy lacks a page. The hash must end the file.
    fn find_copied_database(&self, text: &str) -> Option<File> {
        let (name, _) = text.strip_prefix(MARK)?.split_once('\n')?;
        let File::Database(image, hashed) = self.files.get(name)? else { return None };
        let surplus = (text.len() as u64).checked_sub(image.status().size)?;
        Some(File::Database(image.clone(), *hashed && surplus == HASH))
    }

    /// Copies a file; false if it does not exist.
    pub fn copy(&mut self, from: &str, to: &str, world: &World) -> bool {
        let copy = match (self.files.get(from), self.database(from, world)) {
            (Some(file), _) => file.clone(),
            (None, Some((image, hashed))) => File::Database(image, hashed),
            (None, None) => return false,
        };
        self.files.insert(to.to_owned(), copy);
        true
    }

    /// Removes a file, or a data directory with its contents; false if neither exists.
    pub fn remove(&mut self, path: &str) -> bool {
        self.files.remove(path).is_some() | self.directories.remove(path.trim_end_matches('/')).is_some()
    }

    pub(super) fn receive(&mut self, received: Received) {
        self.files.insert(received.path, File::Database(received.image, true));
    }

    /// The database at a path: a snapshot, or the one in a data directory.
    fn database(&self, path: &str, world: &World) -> Option<(Arc<Image<EtcdValue>>, bool)> {
        if let Some(File::Database(image, hashed)) = self.files.get(path) {
            return Some((image.clone(), *hashed));
        }
        let image = match self.directories.get(path.strip_suffix(DATABASE)?)? {
            Directory::Of(number) => world.etcd().get(usize::from(*number))?.image(),
            Directory::Apart(member) => member.image(),
        };
        Some((Arc::new(image), false))
    }

    /// Runs an etcdutl operation; returns its result and duration.
    pub(super) fn work(&mut self, call: &FileCall, world: &mut World) -> (Result<FileReply, FileError>, Duration) {
        let mut took = Duration::ZERO;
        let result = match call {
            FileCall::SnapshotStatus { path } => {
                self.database(path, world).ok_or_else(|| self.damage(path)).map(|(image, _)| {
                    let status = image.status();
                    FileReply::SnapshotStatus(SnapshotStatus {
                        hash: status.hash,
                        revision: signed(status.revision),
                        total_key: signed(status.keys),
                        total_size: signed(status.size),
                        version: "3.6.0".into(),
                    })
                })
            }
            FileCall::HashKv { path, revision } => {
                let database = self.database(path, world).ok_or_else(|| self.damage(path));
                let revision = u64::try_from(*revision).unwrap_or(0);
                database.map(|(image, _)| FileReply::HashKv(hash_kv(image.store.hash_kv(revision))))
            }
            FileCall::Defragment { data_dir } => self.defragment(data_dir, world, &mut took),
            FileCall::SnapshotRestore(restore) => self.restore(restore, world, &mut took),
        };
        (result, took)
    }

    fn defragment(&mut self, dir: &str, world: &mut World, took: &mut Duration) -> Result<FileReply, FileError> {
        let now = world.now();
        let setup = world.setup().clone();
        let member = match self.directories.get_mut(dir.trim_end_matches('/')).ok_or(FileError::NotFound)? {
            Directory::Of(number) => world.etcd_stopped(*number).ok_or(FileError::Locked)?,
            Directory::Apart(member) => member,
        };
        *took = member.defragment_offline(now, setup.seed, &setup.profile.etcd);
        Ok(FileReply::Done)
    }

    fn restore(&mut self, restore: &Restore, world: &World, took: &mut Duration) -> Result<FileReply, FileError> {
        let dir = restore.data_dir.trim_end_matches('/');
        if self.directories.contains_key(dir) {
            return Err(FileError::NotEmpty);
        }
        let (image, hashed) = self.database(&restore.path, world).ok_or_else(|| self.damaged_snapshot(restore))?;
        if !hashed && !restore.skip_hash_check {
            return Err(FileError::NoHash);
        }
        let setup = world.setup();
        let founder = |(name, peer): &(String, String)| {
            let client = client_url(name, peer, &setup.formation);
            (name.as_str().into(), peer.as_str().into(), client)
        };
        let formation = Formation {
            token: restore.token.as_str().into(),
            members: restore.initial_cluster.iter().map(founder).collect(),
            first_leader: 0,
        };
        let place = restore.initial_cluster.iter().position(|(name, _)| *name == restore.name);
        let number = place.and_then(|place| u8::try_from(place).ok()).ok_or(FileError::NotFound)?;
        let options = RestoreOptions { bump_revision: restore.bump_revision, mark_compacted: restore.mark_compacted };
        let member = Member::restored(number, &formation, &image, options, setup.seed, &setup.profile.etcd);
        *took = setup.profile.etcd.costs.snapshot_per_mib.fraction(image.status().size, 1 << 20);
        self.directories.insert(dir.to_owned(), Directory::Apart(Box::new(member)));
        Ok(FileReply::Done)
    }

    /// Prepares a member to be started on a data directory and returns its number. The error says why that is not
    /// possible.
    pub(super) fn install(&mut self, dir: &str, world: &mut World) -> Result<u8, Diagnostic> {
        let dir = dir.trim_end_matches('/');
        // As with the real etcd, a member whose directory was removed begins a new cluster.
        let is_own = world.etcd().first().is_some_and(|member| dir == format!("{}.etcd", member.name()));
        if is_own && !self.directories.contains_key(dir) {
            self.directories.extend(make_empty_directory(world).map(|empty| (dir.to_owned(), empty)));
        }

        let known: Vec<&str> = self.directories.keys().map(String::as_str).collect();
        let member = match self.directories.get(dir) {
            None => return Err(format!("there is no data directory `{dir}`; there are {}", known.join(", ")).into()),
            Some(Directory::Of(number)) => return Ok(*number),
            Some(Directory::Apart(member)) => (**member).clone(),
        };
        let number = member.number();
        let before = world.replace_etcd_member(member).map_err(|_| {
            Diagnostic::new(format!("member {number} is still running and uses the same addresses"))
                .with_plain_hint(format!("stop it first: terminate(\"etcd-{number}\")"))
        })?;
        let of_before = self.directories.values_mut().find(|of| matches!(of, Directory::Of(n) if *n == number));
        if let (Some(place), Some(before)) = (of_before, before) {
            *place = Directory::Apart(Box::new(before));
        }
        self.directories.insert(dir.to_owned(), Directory::Of(number));
        Ok(number)
    }

    /// `wanted`, or a name like it that no file or directory has.
    pub(super) fn unused_name(&self, wanted: &str) -> String {
        match self.files.contains_key(wanted) || self.directories.contains_key(wanted) {
            true => format!("{wanted}#{}", self.files.len() + self.directories.len()),
            false => wanted.to_owned(),
        }
    }

    /// The directory on which a member runs.
    pub(super) fn directory_of(&self, member: u8) -> Option<String> {
        let mut all = self.directories.iter();
        all.find(|(_, it)| matches!(it, Directory::Of(number) if *number == member)).map(|(name, _)| name.clone())
    }

    /// The number of the member whose data a directory has.
    pub(super) fn member_in(&self, dir: &str) -> Option<u8> {
        self.directories.get(dir).map(|directory| match directory {
            Directory::Of(number) => *number,
            Directory::Apart(member) => member.number(),
        })
    }

    /// Adds the directory that a member makes of an empty folder; `None` in a cluster of several members.
    pub(super) fn add_empty_directory(&mut self, world: &World) -> Option<String> {
        let empty = make_empty_directory(world)?;
        let name = self.unused_name("empty");
        self.directories.insert(name.clone(), empty);
        Some(name)
    }

    /// Records that a member's data is in `NAME.etcd`.
    pub(super) fn joined(&mut self, name: &str, number: u8) {
        self.directories.insert(format!("{name}.etcd"), Directory::Of(number));
    }
}

/// `None` in a cluster of several members, where a member without data cannot start by itself.
fn make_empty_directory(world: &World) -> Option<Directory> {
    if world.etcd().len() != 1 {
        return None;
    }
    let setup = world.setup();
    let nothing = Member::<EtcdValue>::new(0, &setup.formation, setup.seed, &setup.profile.etcd).image();
    let options = RestoreOptions { bump_revision: 0, mark_compacted: false };
    let member = Member::restored(0, &setup.formation, &nothing, options, setup.seed, &setup.profile.etcd);
    Some(Directory::Apart(Box::new(member)))
}

/// The client URL of a member, derived from its peer URL: the earlier one, or the port below, as in etcd's defaults.
pub(super) fn client_url(name: &str, peer: &str, formation: &Formation) -> Arc<str> {
    if let Some((.., client)) = formation.members.iter().find(|(known, at, _)| &**known == name && &**at == peer) {
        return client.clone();
    }
    let lower = peer.rsplit_once(':').and_then(|(host, port)| Some((host, port.parse::<u32>().ok()?.checked_sub(1)?)));
    lower.map_or_else(|| peer.into(), |(host, port)| format!("{host}:{port}").into())
}

/// The member that listens at an endpoint as a user writes it. A stopped member is found by its last address.
pub(super) fn listener(endpoint: &str, world: &World) -> Option<u8> {
    let members = world.etcd().iter().rev();
    // Each member of a control plane with nodes also listens on its node's loopback interface; etcdctl runs on the
    // first node.
    let (secure, place) = address(endpoint);
    let here = place == "127.0.0.1:2379" && (world.setup().like.is_some() || secure && !world.setup().only_etcd);
    let is_at_node = |member: &Member<EtcdValue>| {
        let node = world.setup().machine_of(Process::Etcd(member.number()));
        node.is_some_and(|node| place == format!("{}:2379", world.setup().node_ip(node)))
    };
    let at = |member: &&Member<EtcdValue>| match here {
        true => member.number() == world.setup().member_on(0).unwrap_or(0),
        false if secure && is_at_node(member) => true,
        false => listens(member.client_urls(), endpoint),
    };
    let at: Vec<&Member<EtcdValue>> = members.filter(at).collect();
    let running = at.iter().find(|member| member.running());
    running.or(at.first()).map(|member| member.number())
}

/// Each member whose place on a node another has taken, with that successor.
pub(super) fn list_replaced_members(world: &World) -> Vec<(u8, u8)> {
    let members = world.etcd();
    let mut replaced = Vec::new();
    for (place, member) in members.iter().enumerate().filter(|_| world.setup().like.is_some()) {
        let successor = members[place + 1..].iter().find(|later| later.client_urls() == member.client_urls());
        replaced.extend(successor.map(|successor| (member.number(), successor.number())));
    }
    replaced
}

fn listens(urls: &str, endpoint: &str) -> bool {
    urls.split(',').any(|url| address(url) == address(endpoint))
}

/// Whether the URL uses TLS, and its host and port; `localhost` becomes 127.0.0.1.
fn address(url: &str) -> (bool, String) {
    let (secure, rest) = match url.split_once("://") {
        Some((scheme, rest)) => (scheme == "https", rest),
        None => (false, url),
    };
    let rest = rest.trim_end_matches('/');
    (secure, rest.strip_prefix("localhost:").map_or_else(|| rest.to_owned(), |port| format!("127.0.0.1:{port}")))
}

/// The member that was added with these peer URLs and has not started yet.
pub(super) fn awaited(peer: &str, world: &World) -> Option<MemberInfo> {
    let ahead = world.etcd().iter().filter(|member| member.running()).max_by_key(|member| member.applied_index())?;
    ahead.store().members().list().into_iter().find(|member| !member.started() && &*member.peer_urls == peer)
}
