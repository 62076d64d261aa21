//! Parts of manifests that are stored but have no effect in the simulator.
//!
//! They are the rows of `ignored/assumed.yaml`. All other fields are in `ignored/silent.yaml`, which only the tests
//! read: they compare both with the Kubernetes schema and with the engine's source. `ignored/edits.yaml` says
//! which edits of a change get a note.

pub mod edits;
mod paths;
mod search;
mod table;

use serde_json::Value;

use table::TABLE;

/// A field or a kind that makes a run rely on an assumption.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Row {
    /// As in [`Ignored::fields`]: `securityContext.procMount`; for a kind, its resource. A final `*` stands for any
    /// text.
    pub name: String,
    /// `pod` for pods and their templates, otherwise the kind: `Service`.
    pub of: String,
    pub whole_kind: bool,
    /// What the run does instead, as a clause without a full stop: "the root file system stays writable".
    pub assumed: String,
    /// What a user can set or call in wavetank to get the effect.
    pub setting: Option<String>,
}

/// The parts of a written object that have no effect.
#[derive(Clone, Debug, PartialEq, Eq, serde::Serialize)]
pub struct Ignored {
    /// The resource: `deployments`.
    pub resource: String,
    /// The object, as kubectl names it: `deployment/web`.
    pub object: String,
    /// The fields, without the path to the pod's spec; empty if it is the whole kind.
    pub fields: Vec<String>,
    /// What the whole kind does not do; empty if it is only fields.
    pub missing: String,
}

impl Ignored {
    /// The notice as a sentence without a full stop.
    pub fn text(&self) -> String {
        match self.fields.as_slice() {
            [] => format!("{} is only stored in the simulator: it {}", self.object, self.missing),
            [one] => format!("{one} of {} has no effect in the simulator", self.object),
            [all @ .., last] => {
                format!("{} and {last} of {} have no effect in the simulator", all.join(", "), self.object)
            }
        }
    }
}

/// All rows, grouped by [`Row::of`]: first the kinds, then the fields.
pub fn rows() -> &'static [Row] {
    &TABLE.rows
}

/// The row for an entry of [`Ignored::fields`], or for the whole kind if `field` is empty.
pub fn row(resource: &str, field: &str) -> Option<&'static Row> {
    let of = TABLE.resources.get(resource)?;
    let place = match field {
        "" => of.kind,
        _ if field.starts_with(search::EXPRESSION) => of.expressions,
        _ => of.fields.iter().copied().find(|place| paths::after(&TABLE.rows[*place].name, field).is_some()),
    };
    TABLE.rows.get(place?)
}

/// The parts of an object or a patch of any type that have no effect. `object` is its name.
///
/// Allocates only if it finds something, or to check expressions.
pub fn of(resource: &str, object: &str, content: &Value) -> Option<Ignored> {
    let of = TABLE.resources.get(resource)?;
    let fields = search::fields(of, content);
    let missing = of.kind.map_or("", |place| TABLE.rows[place].assumed.trim_start_matches(table::SUBJECT));
    (!fields.is_empty() || !missing.is_empty()).then(|| Ignored {
        resource: resource.to_owned(),
        object: object.to_owned(),
        fields: fields.into_iter().collect(),
        missing: missing.to_owned(),
    })
}

#[cfg(test)]
mod schema_tests;
#[cfg(test)]
mod tests;
