//! The records about one object: those of the object, of what belongs to it, and of the requests that wrote them.
//!
//! Marks, faults, commands and what happens to processes and nodes belong to every scope.

use objects::Kind;
use protocol::trace::Record;

use super::log::{Act, Log, Place};
use super::owners::Owners;
use super::{NoStory, states, words};

/// Steps of a write in etcd. They have no object.
const WRITE: [&str; 4] = ["etcd-proposed", "etcd-persisted", "etcd-committed", "etcd-applied"];

/// An object and what belongs to it.
#[derive(Clone, Debug)]
pub struct Scope {
    /// `Deployment web`.
    pub name: String,
    /// Whether each object of the log belongs to it.
    objects: Vec<bool>,
    /// Id of the first record.
    first: u64,
    /// Whether each record belongs to it, by its id.
    records: Vec<bool>,
}

impl Scope {
    /// The scope of `deployment/web` or another object of the run.
    ///
    /// # Errors
    /// A sentence with the nearest names, or the namespaces among which to choose.
    pub fn find(log: &Log<'_>, name: &str, namespace: Option<&str>) -> Result<Scope, NoStory> {
        let object = states::find(log, name, namespace)?;
        let owners = Owners::new(log);
        let top = object.commits.first().and_then(|commit| log.entry(*commit as Place).object);
        let belongs = |number: u32| top.is_some_and(|top| number == top || owners.belongs(number, top));
        let objects: Vec<bool> = (0..log.objects().len() as u32).map(belongs).collect();
        let records = records(log, &objects);
        let first = if log.len() > 0 { log.entry(0).id } else { 0 };
        let mut by_id: Vec<bool> = Vec::with_capacity(records.len());
        for (place, belongs) in records.into_iter().enumerate() {
            // Records of unknown types were skipped.
            by_id.resize((log.entry(place).id - first) as usize, false);
            by_id.push(belongs);
        }
        Ok(Scope { name: words::object(object, ""), objects, first, records: by_id })
    }

    /// Whether an object belongs to it, by its number in the log.
    pub(super) fn has_object(&self, number: u32) -> bool {
        self.objects.get(number as usize).is_some_and(|belongs| *belongs)
    }

    /// Whether a record belongs to it.
    pub fn has(&self, record: &Record) -> bool {
        self.has_id(record.id.0)
    }

    pub(crate) fn has_id(&self, record: u64) -> bool {
        let place = record.checked_sub(self.first).and_then(|place| usize::try_from(place).ok());
        place.and_then(|place| self.records.get(place)).is_some_and(|belongs| *belongs)
    }
}

fn records(log: &Log<'_>, objects: &[bool]) -> Vec<bool> {
    let is_write = |place: Place| matches!(log.entry(place).act, Act::Etcd(what) if WRITE.contains(&what));
    let belongs = |place: Place| match log.entry(place).object {
        Some(object) => objects[object as usize] || log.objects()[object as usize].kind == Kind::Node,
        None => !is_write(place),
    };
    let mut records: Vec<bool> = (0..log.len()).map(belongs).collect();
    // A request to create an object need not name it, and etcd's records name none: they lead to a write that does.
    for place in (0..log.len()).filter(|place| matches!(log.entry(*place).act, Act::Committed(_))) {
        let mut next = log.entry(place).cause.filter(|_| records[place]);
        while let Some(cause) = next {
            let cause = cause as Place;
            let request = matches!(log.entry(cause).act, Act::Request { .. });
            if !request && !is_write(cause) {
                break;
            }
            records[cause] = true;
            next = log.entry(cause).cause.filter(|_| !request);
        }
    }
    for place in 0..log.len() {
        let follows = matches!(log.entry(place).act, Act::Reply { .. }) || is_write(place);
        if let (true, Some(cause)) = (follows, log.entry(place).cause) {
            records[place] |= records[cause as Place];
        }
    }
    records
}
