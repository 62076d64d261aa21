//! `metadata.managedFields`: which client wrote which field, and server-side apply.
//!
//! Only objects that users write are tracked, so a cluster's own objects cost nothing. The status is recorded as
//! belonging to the component that wrote it last.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/apimachinery/pkg/util/managedfields/internal (structuredmerge.go,
//! managedfields.go, stripmeta.go, conflict.go, lastappliedmanager.go);
//! sigs.k8s.io/structured-merge-diff/v6 merge/update.go.
//! Left out, with the assumption `apply-versions`: managers of several versions of a kind.
//! Left out, in the limits as "the oldest of more than ten managers": the limit on their number.

mod atomic;
mod compare;
mod entry;
mod fields;
mod merge;
mod scale;
mod types;

use std::collections::BTreeSet;
use std::sync::{Arc, LazyLock};

use kernel::sort::SharedSort;
use serde_json::{Value, json};

pub use self::atomic::atomic_parts;
pub use self::compare::duplicates;
pub use self::entry::Entry;
pub use self::fields::Fields;
pub use self::merge::merge;
pub use self::types::Type;
use crate::Name;
use kernel::Instant;

/// The fields that no client manages.
static UNMANAGED: LazyLock<Fields> = LazyLock::new(|| {
    Fields::of(&[
        &["apiVersion"],
        &["kind"],
        &["metadata"],
        &["metadata", "name"],
        &["metadata", "namespace"],
        &["metadata", "creationTimestamp"],
        &["metadata", "selfLink"],
        &["metadata", "uid"],
        &["metadata", "generation"],
        &["metadata", "managedFields"],
        &["metadata", "resourceVersion"],
    ])
});

/// The kind of request by which a client manages fields.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[allow(missing_docs)]
pub enum Operation {
    Apply,
    Update,
}

/// A client that writes an object.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Writer {
    /// `kubectl-client-side-apply`
    pub name: Name,
    pub operation: Operation,
    /// Empty for the object itself.
    pub subresource: &'static str,
    /// The version in which it writes.
    pub api_version: &'static str,
}

/// An entry of `managedFields`.
#[derive(Clone, Debug, PartialEq)]
pub struct Manager {
    writer: Writer,
    time: Option<Instant>,
    fields: Arc<Fields>,
    /// Whether it also manages the whole status.
    status: bool,
}

/// The managers of an object, in the order of `managedFields`.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Managers(Vec<Manager>);

/// An applied manifest that changes fields of other managers: their names with the fields.
#[derive(Clone, Debug, PartialEq)]
pub struct Conflicts(Vec<(Writer, String)>);

impl Conflicts {
    /// The message of the Status.
    pub fn message(&self) -> String {
        if let [(writer, path)] = self.0.as_slice() {
            return format!("Apply failed with 1 conflict: conflict with {}: {path}", named(writer));
        }
        let mut lines = Vec::new();
        let mut last = None;
        for (writer, path) in &self.0 {
            if last != Some(writer) {
                lines.push(format!("conflicts with {}:", named(writer)));
                last = Some(writer);
            }
            lines.push(format!("- {path}"));
        }
        format!("Apply failed with {} conflicts: {}", self.0.len(), lines.join("\n"))
    }

    /// The conflicts over fields that `manifest` does not state, or that `live` has with another value.
    pub fn not_stated_in(mut self, manifest: &Value, live: &Value, of: Type<'_>) -> Option<Conflicts> {
        let changes = compare::compare(manifest, live, of);
        let stated = compare::fields_of(manifest, of);
        let unchanged = stated.without(&changes.modified).without(&changes.added).without(&changes.removed);
        let paths = BTreeSet::from_iter(unchanged.paths());
        self.0.retain(|(_, path)| !paths.contains(path));
        (!self.0.is_empty()).then_some(self)
    }

    /// The details of the Status.
    pub fn details(&self) -> Value {
        let cause = |(writer, path): &(Writer, String)| json!({"reason": "FieldManagerConflict", "message": format!("conflict with {}", named(writer)), "field": path});
        json!({"causes": self.0.iter().map(cause).collect::<Vec<_>>()})
    }
}

/// A manager as messages name it.
fn named(writer: &Writer) -> String {
    let mut text = format!("{:?}", &*writer.name);
    if !writer.subresource.is_empty() {
        text.push_str(&format!(" with subresource {:?}", writer.subresource));
    }
    if writer.operation == Operation::Update {
        text.push_str(&format!(" using {}", writer.api_version));
    }
    text
}

/// The result of an apply.
#[derive(Clone, Debug)]
pub struct Applied {
    /// The merged object, without defaults for new fields.
    pub object: Value,
    pub managers: Managers,
}

thread_local! {
    /// Those of every kubelet that has written a status. One per thread, so that parallel runs do not contend.
    static NO_FIELDS: Arc<Fields> = Arc::default();
}

impl Managers {
    /// Records an update from `before` (null for a new object) to `after`. Entries of the subresource `scale` have no
    /// time.
    #[must_use]
    pub fn updated(&self, before: &Value, after: &Value, of: Type<'_>, writer: Writer, now: Instant) -> Managers {
        let changes = compare::compare(before, after, of);
        let mut own = changes.added;
        own.add(&changes.modified);
        let mut next = self.decoded().without(&own, None).without(&changes.removed, None);
        let own = own.without(&UNMANAGED);
        if !own.is_empty() {
            let time = (writer.subresource != "scale").then_some(now);
            let entry = next.entry(writer);
            Arc::make_mut(&mut entry.fields).add(&own);
            entry.time = time;
        }
        next.sorted()
    }

    /// Records that a component wrote the whole status.
    #[must_use]
    pub fn with_status(&self, writer: Writer, now: Instant) -> Managers {
        let mut next = self.decoded();
        for other in next.0.iter_mut().filter(|manager| manager.writer != writer) {
            other.status = false;
        }
        next.0.retain(|manager| !manager.fields.is_empty() || manager.writer == writer);
        let entry = next.entry(writer);
        (entry.status, entry.time) = (true, Some(now));
        next.sorted()
    }

    /// Merges a manifest into the live object (null for a new one) and records its manager.
    ///
    /// # Errors
    /// The fields of other managers that it would change, unless it may take them over by `force`.
    pub fn apply(
        &self,
        live: &Value,
        applied: &Value,
        of: Type<'_>,
        writer: Writer,
        force: bool,
        now: Instant,
    ) -> Result<Applied, Conflicts> {
        let next = self.decoded();
        let mut last = Fields::default();
        let set = compare::fields_of(applied, of).without(&UNMANAGED);
        let mut kept = set.clone();
        for manager in &next.0 {
            if same(&manager.writer, &writer) { last.add(&manager.fields) } else { kept.add(&manager.fields) }
        }
        let mut object = merge::merge(live, applied, of);
        merge::prune(&mut object, &last, &kept, of);
        let changes = compare::compare(live, &object, of);
        let mut changed = changes.added;
        changed.add(&changes.modified);
        let conflicts = next.conflicts(&changed, &writer);
        if !conflicts.is_empty() && !force {
            return Err(Conflicts(conflicts));
        }
        let mut next = next.without(&changed, Some(&writer)).without(&changes.removed, Some(&writer));
        let unchanged = changed.is_empty() && changes.removed.is_empty();
        let entry = next.entry(writer);
        entry.fields = Arc::new(set);
        if !unchanged {
            entry.time = Some(now);
        }
        next.0.retain(|manager| manager.status || !manager.fields.is_empty());
        Ok(Applied { object, managers: next.sorted() })
    }

    /// `metadata.managedFields` of an object.
    pub fn to_json(&self, object: &Value, of: Type<'_>) -> Value {
        self.0.iter().map(|manager| manager.to_entry(object, of).to_json()).collect()
    }

    /// The managers as a write reads them. A `scale` can leave two entries for one client, and then the later entry
    /// counts.
    #[must_use]
    pub fn decoded(&self) -> Managers {
        let mut managers: Vec<Manager> = Vec::with_capacity(self.0.len());
        for manager in &self.0 {
            managers.retain(|earlier| !same(&earlier.writer, &manager.writer));
            managers.push(manager.clone());
        }
        Managers(managers)
    }

    /// Takes these fields at the top of the object from a client, with all that is below them.
    #[must_use]
    pub fn releasing(mut self, writer: &Writer, names: &[&str]) -> Managers {
        for manager in self.0.iter_mut().filter(|manager| same(&manager.writer, writer)) {
            names.iter().for_each(|name| Arc::make_mut(&mut manager.fields).remove(&format!("f:{name}")));
        }
        self.0.retain(|manager| manager.status || !manager.fields.is_empty());
        self
    }

    /// Whether both have the same managers with the same fields, whenever these wrote.
    pub fn same_fields(&self, other: &Managers) -> bool {
        let known = |one: &Manager| other.0.iter().any(|it| (&it.writer, &it.fields) == (&one.writer, &one.fields));
        self.0.len() == other.0.len() && self.0.iter().all(known)
    }

    /// The apiVersion of a manager whose fields are not named in this one.
    pub fn other_version(&self, api_version: &str) -> Option<&'static str> {
        let with_fields = self.0.iter().filter(|manager| !manager.fields.is_empty());
        with_fields.map(|manager| manager.writer.api_version).find(|own| *own != api_version)
    }

    /// The time of the latest write that has one.
    pub fn latest(&self) -> Option<Instant> {
        self.0.iter().filter_map(|manager| manager.time).max()
    }

    pub(crate) fn fields_mut(&mut self) -> impl Iterator<Item = &mut Arc<Fields>> {
        self.0.iter_mut().map(|manager| &mut manager.fields)
    }

    fn conflicts(&self, changed: &Fields, writer: &Writer) -> Vec<(Writer, String)> {
        let mut others: Vec<&Manager> = self.0.iter().filter(|manager| !same(&manager.writer, writer)).collect();
        others.shared_sort_by_key(|manager| named(&manager.writer));
        let paths = |manager: &&Manager| {
            let writer = manager.writer.clone();
            manager.fields.common(changed).paths().into_iter().map(move |path| (writer.clone(), path))
        };
        others.iter().flat_map(paths).collect()
    }

    /// Takes fields from all managers but `except`.
    fn without(&self, fields: &Fields, except: Option<&Writer>) -> Managers {
        let rest = self.0.iter().filter_map(|manager| {
            if fields.is_empty() || except.is_some_and(|writer| same(&manager.writer, writer)) {
                return Some(manager.clone());
            }
            let fields = manager.fields.without(fields);
            (manager.status || !fields.is_empty()).then(|| Manager { fields: Arc::new(fields), ..manager.clone() })
        });
        Managers(rest.collect())
    }

    /// The entry of a client, new if there is none.
    fn entry(&mut self, writer: Writer) -> &mut Manager {
        let at = self.0.iter().position(|manager| same(&manager.writer, &writer)).unwrap_or_else(|| {
            self.0.reserve_exact(1);
            self.0.push(Manager {
                writer: writer.clone(),
                time: None,
                fields: NO_FIELDS.with(Arc::clone),
                status: false,
            });
            self.0.len() - 1
        });
        self.0[at].writer = writer;
        &mut self.0[at]
    }

    fn sorted(mut self) -> Self {
        let order = |manager: &Manager| {
            let writer = &manager.writer;
            let seconds = manager.time.map(|time| time.whole_second());
            (writer.operation, seconds, writer.name.clone(), writer.api_version, writer.subresource)
        };
        self.0.sort_by_cached_key(order);
        self.0.shrink_to_fit();
        self
    }
}

/// Whether two writers share an entry. One that applies keeps its entry in another version.
fn same(one: &Writer, other: &Writer) -> bool {
    let version = one.operation == Operation::Apply || one.api_version == other.api_version;
    version && (&one.name, one.operation, one.subresource) == (&other.name, other.operation, other.subresource)
}

#[cfg(test)]
mod tests;
