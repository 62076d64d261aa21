//! The managers after a write to the subresource `scale`, which has one field of its object.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/apimachinery/pkg/util/managedfields/scalehandler.go,
//! internal/skipnonapplied.go.

use std::sync::Arc;

use super::{Conflicts, Fields, Manager, Managers, Operation, Writer, same};

impl Managers {
    /// Records an update of a Scale from `live` replicas to `wanted`. `path` leads to the replicas of the object.
    #[must_use]
    pub fn scaled(&self, path: &[&str], live: i32, wanted: i32, writer: Writer) -> Managers {
        let replicas = Fields::of(&[path]);
        let mut next = self.decoded();
        // The server does not track the updates of a Scale that has no manager.
        if wanted != live && next.manages(&replicas) {
            next = next.without(&replicas, None);
            // A Scale leaves out a zero, so that update removes the field.
            if wanted != 0 {
                next.entry(writer).fields = Arc::new(replicas.clone());
            }
        }
        next.split_off(&replicas)
    }

    /// Applies a Scale. `path` leads to the replicas of the object, which are `live`; `applied` are those of the
    /// manifest, if it has any. Returns the new number and the managers.
    ///
    /// # Errors
    /// The other managers of the replicas, if the number changes without `force`.
    pub fn apply_scale(
        &self,
        path: &[&str],
        (live, applied): (i32, Option<i32>),
        writer: Writer,
        force: bool,
    ) -> Result<(i32, Managers), Conflicts> {
        let replicas = Fields::of(&[path]);
        let mut next = self.decoded();
        if live != 0 && !next.manages(&replicas) {
            let earlier = Writer { name: "before-first-apply".into(), operation: Operation::Update, ..writer.clone() };
            next.entry(earlier).fields = Arc::new(replicas.clone());
        }
        let others = next.conflicts(&replicas, &writer);
        let Some(applied) = applied else {
            let count = next.0.len();
            next.0.retain(|manager| !same(&manager.writer, &writer));
            // A field that its last manager gives up is removed.
            let removed = next.0.len() < count && others.is_empty();
            return Ok((if removed { 0 } else { live }, next.split_off(&replicas)));
        };
        if applied != live && !force && !others.is_empty() {
            let in_scale =
                |(other, _)| (Writer { api_version: "autoscaling/v1", ..other }, ".spec.replicas".to_owned());
            return Err(Conflicts(others.into_iter().map(in_scale).collect()));
        }
        if applied != live {
            next = next.without(&replicas, Some(&writer));
        }
        next.entry(writer).fields = Arc::new(replicas.clone());
        Ok((applied, next.split_off(&replicas)))
    }

    fn manages(&self, fields: &Fields) -> bool {
        self.0.iter().any(|manager| !manager.fields.common(fields).is_empty())
    }

    /// Moves the replicas of each client that updates into a second entry without a time, which the next write drops.
    /// Upstream identifies such a client by its version too, and so does not recognise it in the entries of the Scale.
    fn split_off(self, replicas: &Fields) -> Managers {
        let mut managers = Vec::new();
        for mut manager in self.0 {
            if manager.writer.operation == Operation::Update && !manager.fields.common(replicas).is_empty() {
                managers.push(Manager { time: None, fields: Arc::new(replicas.clone()), ..manager.clone() });
                manager.fields = Arc::new(manager.fields.without(replicas));
            }
            if manager.status || !manager.fields.is_empty() {
                managers.push(manager);
            }
        }
        Managers(managers).sorted()
    }
}
