//! Accounts for every edit of a change: it is simulated, harmless, or named in a note.
//!
//! The table `edits.yaml` of the package `simulation` decides. `fields` compares two versions of an object along that
//! table, and `exemptions` recognises the edits that a row lets pass.

mod exemptions;
mod fields;

use std::collections::{BTreeMap, BTreeSet};

use references::Manifest;
use serde_json::Value;
use simulation::findings::Note;
use simulation::findings::change::{AppliedChange, to_subject};
use simulation::ignored::edits::{Exemption, KindRows, ObjectEdit};
use simulation::session::Session;
use wavetank_engine::apiserver::defaulting;
use wavetank_engine::objects::decode;
use wavetank_reports::account::{Reason, Subject};

use self::exemptions::Exemptions;
use crate::differences::find_maker;
use crate::hooks::is_hook;
use crate::manifest::{Id, find_stored, id};
use crate::plan::Plan;
use crate::value::Change;

const UNKNOWN_EFFECT: &str = "the effect of that is not simulated";

/// The objects that a change edits.
pub(crate) struct Edits<'a> {
    change: &'a Change,
    objects: BTreeMap<Id<'a>, Versions<'a>>,
}

enum Versions<'a> {
    /// The manifests before and after the change. A missing one is `null`.
    Written([&'a Value; 2]),
    /// For a patch, and for a manifest without a base, only the cluster shows what changes.
    Stored { manifest: &'a Value, old: Value },
}

/// The part of an object's edit that is neither simulated nor harmless.
struct Remainder {
    /// What follows the object's name: `is deleted`.
    action: String,
    fields: Vec<String>,
    reason: &'static str,
}

impl<'a> Edits<'a> {
    /// `session` is the cluster before the change.
    pub fn of(change: &'a Change, plan: &Plan<'_>, session: &Session) -> Self {
        let mut sides = BTreeMap::new();
        for old in change.base.iter().chain(&change.deleted).filter(|old| !Manifest(old).is_assumed()) {
            sides.insert(id(old), [old, &Value::Null]);
        }
        for new in &change.manifests {
            sides.entry(id(new)).or_insert([&Value::Null; 2])[1] = new;
        }

        // An edit that its tool does not carry out has a warning already.
        let planned = plan.list_objects();
        let mut objects = BTreeMap::new();
        for (id, [old, new]) in sides {
            if old != new && (planned.contains(&id.1) || is_hook(old)) {
                let versions = if old.is_null() { read_stored(session, new) } else { Versions::Written([old, new]) };
                objects.insert(id, versions);
            }
        }
        for [old, new] in &change.written {
            objects.insert(id(if new.is_null() { old } else { new }), Versions::Written([old, new]));
        }
        for patch in &change.patches {
            let is_deleted = Manifest(patch).get("$patch").text() == "delete";
            let versions =
                if is_deleted { Versions::Written([patch, &Value::Null]) } else { read_stored(session, patch) };
            objects.insert(id(patch), versions);
        }
        Edits { change, objects }
    }

    /// At most one note for each object. `session` is the cluster after the change.
    pub fn list_notes(&self, applied: &AppliedChange, session: &Session) -> Vec<Note> {
        let unjudged = applied.unjudged.iter().filter(|one| one.is_changed);
        let unjudged = BTreeSet::from_iter(unjudged.map(|one| &one.who));
        let used = list_used(self.change);
        let mut stated = BTreeMap::new();
        for one in &self.change.noted {
            stated.insert(&one.who, format!("{}, which is not simulated", one.why));
        }

        let mut notes = Vec::new();
        for ((_, who), versions) in &self.objects {
            let [old, new] = &versions.read(session);
            let maker = find_maker(new).or_else(|| find_maker(old));
            // A custom resource accounts for what its operator makes, except for the pod template that it passes on.
            let passes_template = [old, new].iter().all(|side| Manifest(side).pod_template().is_some());
            if unjudged.contains(who) || maker.is_some_and(|maker| !passes_template || unjudged.contains(&maker)) {
                continue;
            }

            let Some(remainder) = find_remainder([old, new], used.contains(who), session) else { continue };
            let reason = stated.remove(who).unwrap_or_else(|| remainder.reason.to_owned());
            let mut note = Note::about_unsimulated(who, format!("{}; {reason}", remainder.action));
            note.fields = remainder.fields;
            notes.push(note);
        }
        for (who, reason) in stated {
            notes.push(Note::about_unsimulated(who, format!("is part of the change; {reason}")));
        }
        notes
    }
}

impl Versions<'_> {
    fn read(&self, session: &Session) -> [Value; 2] {
        match self {
            Versions::Written(sides) => match sides.map(add_defaults) {
                [Some(old), Some(new)] => [old, new],
                _ => sides.map(Value::clone),
            },
            Versions::Stored { manifest, old } => {
                // A hook may be gone again.
                let new = find_stored(session, manifest).or_else(|| add_defaults(manifest));
                [old.clone(), new.unwrap_or_else(|| Value::clone(manifest))]
            }
        }
    }
}

fn read_stored<'a>(session: &Session, manifest: &'a Value) -> Versions<'a> {
    match find_stored(session, manifest) {
        Some(old) if !Manifest(&old).is_assumed() => Versions::Stored { manifest, old },
        _ => Versions::Written([&Value::Null, manifest]),
    }
}

/// To spell out a default is no edit. `None` for a manifest whose defaults are not known.
fn add_defaults(manifest: &Value) -> Option<Value> {
    let kind = Manifest(manifest).built_in_kind()?;
    if kind.api_version() != Manifest(manifest).api_version() {
        return None;
    }
    let mut object = decode::decode(kind, manifest).ok()?.object;
    defaulting::apply(&mut object);
    Some(object.to_json())
}

fn list_used(change: &Change) -> BTreeSet<Subject> {
    let manifests = change.base.iter().chain(&change.manifests).chain(&change.deleted);
    let needs = manifests.chain(change.written.iter().flatten()).flat_map(|it| Manifest(it).list_needs());
    needs.map(|need| to_subject(&need.target.to_name())).collect()
}

fn find_remainder([old, new]: [&Value; 2], is_used: bool, session: &Session) -> Option<Remainder> {
    if new.is_null() {
        return find_remainder_of_object(KindRows::of(Manifest(old)), ObjectEdit::Deleted, is_used);
    }
    let rows = KindRows::of(Manifest(new));
    if old.is_null()
        && let Some(remainder) = find_remainder_of_object(rows, ObjectEdit::Added, is_used)
    {
        return Some(remainder);
    }

    let exemptions = Exemptions::of(Manifest(old), Manifest(new), &session.world().setup().kubelet.images);
    let noted = fields::list_noted(&rows.root, [old, new], &exemptions);
    let first = *noted.values().next()?;
    let reason = if noted.values().all(|reason| *reason == first) { first } else { UNKNOWN_EFFECT };
    let verb = if old.is_null() { "is added with" } else { "changes" };
    let names = Reason::names(noted.keys().map(|field| format!("`{field}`")));
    Some(Remainder { action: format!("{verb} {names}"), fields: noted.into_keys().collect(), reason })
}

fn find_remainder_of_object(rows: &'static KindRows, edit: ObjectEdit, is_used: bool) -> Option<Remainder> {
    let reason = match rows.objects.get(&edit) {
        Some(row) if row.unless == Some(Exemption::Used) && is_used => return None,
        Some(row) => row.noted.as_deref()?,
        None => UNKNOWN_EFFECT,
    };
    let action = if edit == ObjectEdit::Added { "is added" } else { "is deleted" };
    Some(Remainder { action: action.to_owned(), fields: Vec::new(), reason })
}
