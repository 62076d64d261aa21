//! Collects what a session assumes: the reports of its world, and the parts without effect of what was written.

use std::collections::BTreeSet;

use import::derive::Dropped;
use import::operators::{MADE_BY, UNREAD};
use references::Manifest;
use serde_json::Value;
use wavetank_engine::assumption::{AssumptionKind, object_name};
use wavetank_engine::objects::{Key, Kind, Uid, json};
use wavetank_engine::process::Process;
use wavetank_reports::account::Subject;

use super::Session;
use crate::assumptions::Assumption;
use crate::ignored::{self, Ignored};

/// The only ingress controller that is simulated.
const INGRESS_NGINX: &str = "k8s.io/ingress-nginx";

/// The kinds on which a real API server acts by itself.
const OF_THE_SERVER: [Kind; 9] = [
    Kind::CRD,
    Kind::API_SERVICE,
    Kind::SERVICE_CIDR,
    Kind::MUTATING_WEBHOOKS,
    Kind::VALIDATING_WEBHOOKS,
    Kind::MUTATING_POLICY,
    Kind::MUTATING_POLICY_BINDING,
    Kind::VALIDATING_POLICY,
    Kind::VALIDATING_POLICY_BINDING,
];

#[derive(Clone, Default)]
pub(super) struct Assuming {
    /// The subjects of the kinds and fields that have been reported.
    reported: BTreeSet<String>,
    /// What has not been taken out yet.
    new: Vec<Assumption>,
    /// What would have no effect in a real cluster either, until that has a node or controllers.
    held: Vec<Assumption>,
}

impl Assuming {
    pub fn note_dropped(&mut self, objects: Vec<Dropped>) {
        self.new.extend(objects.into_iter().map(Assumption::of_dropped));
    }
}

impl Session {
    /// Takes the assumptions that are new since the last call. Each comes once in a session.
    #[inline]
    pub fn take_assumptions(&mut self) -> Vec<Assumption> {
        let mut all = std::mem::take(&mut self.assuming.new);
        if !self.assuming.held.is_empty() && !self.only_stores() {
            all.append(&mut self.assuming.held);
        }
        all.extend(self.world.take_assumptions().into_iter().map(Assumption::from));
        all
    }

    /// In a saved cluster, notes the fields without effect of the pods that were made since its start. The others have
    /// had their effect in the real cluster.
    pub fn check_new_pods(&mut self) {
        let saved = self.world.setup().objects.iter().filter(|object| object.kind() == Kind::Pod);
        let saved: BTreeSet<Uid> = saved.map(|pod| pod.meta().uid).collect();
        if saved.is_empty() {
            return;
        }
        let mut owners = BTreeSet::new();
        for pod in self.world.objects(Kind::Pod) {
            // The pods of a controller are alike.
            let meta = pod.meta();
            if !saved.contains(&meta.uid) && owners.insert(meta.controller().map_or(meta.uid, |owner| owner.uid)) {
                self.note_ignored(ignored::of("pods", &object_name(Kind::Pod, &pod.key()), &json::to_json(&pod)));
            }
        }
    }

    /// Notes what these manifests leave out of the custom resources for which they stand in.
    pub fn note_unread_fields<'a>(&mut self, manifests: impl IntoIterator<Item = &'a Value>) {
        for made in manifests.into_iter().map(Manifest).filter(|it| it.annotation(UNREAD).is_set()) {
            let Some((kind, name)) = made.annotation(MADE_BY).text().split_once('/') else { continue };
            let resource = Subject::new(kind, &Key::new(made.namespace(), name));
            let report = AssumptionKind::OperatorField.about(resource.to_string());
            // The world would report it only once, and the answer about a change leaves out what came before.
            self.assuming.new.push(report.detail(made.annotation(UNREAD).text()).into());
        }
    }

    /// Notes the parts without effect of written objects, each once.
    pub(super) fn note_ignored(&mut self, written: impl IntoIterator<Item = Ignored>) {
        for mut ignored in written {
            if ignored.resource == Kind::Ingress.plural() && self.has_ingress_controller() {
                ignored.missing.clear();
            }
            let waits = !OF_THE_SERVER.iter().any(|kind| kind.plural() == ignored.resource) && self.only_stores();
            let Assuming { reported, new, held } = &mut self.assuming;
            let all = if waits { held } else { new };
            all.extend(Assumption::of_manifest(&ignored).filter(|one| reported.insert(one.subject.clone())));
        }
    }

    /// Whether nothing but the API server acts on objects: there is no node, and no controller manager runs.
    fn only_stores(&self) -> bool {
        !self.world.process_list().any(|process| match process {
            Process::ControllerManager(_) => self.world.is_running(process),
            other => matches!(other, Process::Kubelet(_)),
        })
    }

    fn has_ingress_controller(&self) -> bool {
        let classes = self.world.objects(Kind::IngressClass);
        classes.iter().any(|class| json::to_json(class)["spec"]["controller"] == INGRESS_NGINX)
    }
}
