//! The workloads of a run: their pods, the Services and budgets that select them, and what the team states.

use std::cell::OnceCell;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use k8s_openapi::api::core::v1::{Service, ServicePort, ServiceSpec};
use k8s_openapi::api::policy::v1::PodDisruptionBudget;
use simulation::policy::{Annotated, Stated, pattern};
use simulation::session::Session;
use simulation::session::follower::Followed;
use simulation::session::follower::causes::Causes;
use wavetank_engine::objects::labels::{self, Labels};
use wavetank_engine::objects::selector::Selector;
use wavetank_engine::objects::{Kind, Name, Object, Pod, json};

use super::{Subject, roles};

pub(super) struct Inventory<'a> {
    pub session: &'a Session,
    pub causes: &'a Causes<'a>,
    pub followed: BTreeMap<Subject, &'a Followed>,
    /// The pods of each workload at the end; if it has none left, those that it had at the start.
    pub pods: BTreeMap<&'a Subject, Vec<&'a Pod>>,
    pub groups: Vec<Group<'a>>,
    /// The Services that admission webhooks call.
    pub webhooks: BTreeSet<Subject>,
    /// The labels in the templates of the workloads without pods, by namespace.
    idle_templates: OnceCell<BTreeMap<String, Vec<Labels>>>,
    /// Indices of `groups`.
    groups_of: BTreeMap<&'a Subject, Vec<usize>>,
}

/// A Service or a budget, as it is at the end.
pub(super) struct Group<'a> {
    pub who: Subject,
    pub object: Arc<Object>,
    pub selector: Selector,
    /// The workloads of which it selects all pods.
    pub members: Vec<&'a Subject>,
    /// Whether it selects any pod.
    pub has_pods: bool,
}

/// Workloads by namespace, and by a label of any of their pods with its value; under `None`, all of the namespace.
type ByLabel<'a> = BTreeMap<(Name, Option<(Name, Name)>), Vec<&'a Subject>>;

impl<'a> Inventory<'a> {
    pub fn of(session: &'a Session, causes: &'a Causes<'a>) -> Self {
        let own = session.follower().workloads.iter();
        let own = own.map(|((kind, key), followed)| (Subject::new(kind.name(), key), followed));
        let others = causes.others.iter().map(|(subject, followed)| (subject.clone(), followed));

        let mut pods: BTreeMap<&Subject, Vec<&Pod>> = BTreeMap::new();
        for notes in causes.pods.iter().filter(|notes| notes.pod.active()) {
            pods.entry(notes.owner).or_default().push(notes.pod);
        }
        for (owner, earlier) in &causes.before.pods {
            pods.entry(owner).or_insert_with(|| earlier.iter().filter_map(|pod| pod.as_pod()).collect());
        }

        let mut inventory = Inventory {
            session,
            causes,
            followed: own.chain(others).collect(),
            pods,
            groups: Vec::new(),
            webhooks: roles::services_of_webhooks(session.world()),
            idle_templates: OnceCell::new(),
            groups_of: BTreeMap::new(),
        };
        inventory.add_groups();
        inventory
    }

    pub fn groups_of(&self, who: &Subject) -> impl Iterator<Item = &Group<'a>> + Clone {
        self.groups_of.get(who).into_iter().flatten().map(|index| &self.groups[*index])
    }

    pub fn services_of(&self, who: &Subject) -> impl Iterator<Item = &Group<'a>> {
        self.groups_of(who).filter(|group| group.object.kind() == Kind::Service)
    }

    /// One of a workload's pods.
    pub fn pod(&self, who: &Subject) -> Option<&'a Pod> {
        self.pods.get(who).map(|pods| pods[0])
    }

    /// A built-in workload that still exists.
    pub fn object(&self, who: &Subject) -> Option<&'a Object> {
        self.session.observed().owners.get(who)?.object.as_deref()
    }

    /// The labels that the workloads without pods would give to theirs.
    pub fn idle_templates(&self, namespace: &str) -> &[Labels] {
        let all = self.idle_templates.get_or_init(|| {
            let mut all = BTreeMap::<_, Vec<_>>::new();
            for who in self.followed.keys().filter(|who| self.pod(who).is_none()) {
                let Some(mut workload) = self.object(who).map(json::to_json) else { continue };
                let template = serde_json::from_value(workload["spec"]["template"]["metadata"]["labels"].take());
                all.entry(who.namespace.clone()).or_default().push(labels::from_api(template.ok().as_ref()));
            }
            all
        });
        all.get(namespace).map_or(&[], Vec::as_slice)
    }

    /// The pods that a workload should have at the end.
    pub fn desired(&self, who: &Subject) -> i64 {
        self.followed.get(who).and_then(|followed| followed.steps.last()).map_or(0, |step| step.1)
    }

    /// The names by which the team can mean a workload: its own, and those of its custom resource and its Services.
    pub fn names(&self, who: &Subject) -> Vec<String> {
        pattern::list_names(who, self.object(who), self.services_of(who).map(|service| &service.who))
    }

    /// The annotations of a workload, and then those of its pods.
    pub fn annotations(&self, who: &Subject) -> impl Iterator<Item = &Labels> {
        let own = self.object(who).map(|object| &*object.meta().annotations);
        own.into_iter().chain(self.pod(who).map(|pod| &*pod.meta.annotations))
    }

    pub fn stated(&self, who: &Subject) -> Stated {
        let of_file = self.session.judging().policy.stated(&self.names(who));
        let of_services = self.services_of(who).map(|service| &*service.object.meta().annotations);
        let annotations = self.annotations(who).chain(of_services);
        annotations.fold(of_file, |stated, annotations| stated.or(Annotated::read(annotations).stated))
    }

    /// The objects that are new, or differ from their originals at a JSON pointer.
    pub fn changed(&self, kind: Kind, pointer: &str) -> Vec<Subject> {
        let differs = |new: &Arc<Object>| {
            let Some(old) = self.causes.before.originals.get(&(kind, new.key())) else { return true };
            // Most writes of a ReplicaSet are of its status.
            let has_same_spec = kind == Kind::ReplicaSet
                && old.meta().uid == new.meta().uid
                && old.meta().generation == new.meta().generation;
            !Arc::ptr_eq(old, new)
                && !has_same_spec
                && json::to_json(old).pointer(pointer) != json::to_json(new).pointer(pointer)
        };
        let objects = self.session.world().objects(kind).into_iter().filter(differs);
        objects.map(|object| Subject::new(kind.name(), &object.key())).collect()
    }

    pub fn deleted(&self, kind: Kind) -> Vec<Subject> {
        let keys = self.causes.before.originals.keys().filter(|(own, _)| *own == kind).map(|(_, key)| key);
        let gone = keys.filter(|key| self.session.world().object(kind, key).is_none());
        gone.map(|key| Subject::new(kind.name(), key)).collect()
    }

    fn add_groups(&mut self) {
        let by_label = OnceCell::new();
        let world = self.session.world();
        for object in [Kind::Service, Kind::PodDisruptionBudget].into_iter().flat_map(|kind| world.objects(kind)) {
            let Some(selector) = selector(&object) else { continue };
            let who = Subject::new(object.kind().name(), &object.key());

            let by_label = by_label.get_or_init(|| self.by_label());
            let labels = selector.exact_labels().map(|(key, value)| Some((key.clone(), value.clone()))).chain([None]);
            let lists = labels
                .map(|label| by_label.get(&(object.meta().namespace.clone(), label)).map_or(&[][..], Vec::as_slice));
            let candidates = lists.min_by_key(|list| list.len()).into_iter().flatten();
            let candidates = candidates.filter_map(|candidate| self.pods.get_key_value(*candidate));
            let is_selected = |pod: &&Pod| selector.matches(&pod.meta.labels);
            let has_pods = candidates.clone().any(|(_, pods)| pods.iter().any(is_selected));
            let selected = candidates.filter(|(who, pods)| {
                who.kind != "Job" && self.followed.contains_key(**who) && pods.iter().all(is_selected)
            });
            let members: Vec<&'a Subject> = selected.map(|(member, _)| *member).collect();

            for member in &members {
                self.groups_of.entry(member).or_default().push(self.groups.len());
            }
            self.groups.push(Group { who, object, selector, members, has_pods });
        }
    }

    fn by_label(&self) -> ByLabel<'a> {
        let mut all = ByLabel::new();
        for (who, pods) in &self.pods {
            let distinct = pods.chunk_by(|a, b| a.meta.labels == b.meta.labels).map(|alike| &alike[0].meta.labels);
            let labels = BTreeSet::from_iter(distinct.flat_map(|labels| labels.iter()));
            for label in labels.into_iter().map(|(key, value)| Some((key.clone(), value.clone()))).chain([None]) {
                all.entry((pods[0].meta.namespace.clone(), label)).or_default().push(who);
            }
        }
        all
    }
}

/// The selector of a Service or a budget, if it has one.
pub(super) fn selector(object: &Object) -> Option<Selector> {
    if let Some(budget) = object.as_resource::<PodDisruptionBudget>() {
        return Selector::from_api(budget.api.spec.as_ref()?.selector.as_ref()).ok();
    }
    let wanted = labels::from_api(object.as_resource::<Service>()?.api.spec.as_ref()?.selector.as_ref());
    (!wanted.is_empty()).then(|| Selector::from_labels(&wanted))
}

pub(super) fn read_spec(service: &Object) -> Option<&ServiceSpec> {
    service.as_resource::<Service>()?.api.spec.as_ref()
}

pub(super) fn list_ports(service: &Object) -> &[ServicePort] {
    read_spec(service).and_then(|spec| spec.ports.as_deref()).unwrap_or(&[])
}
