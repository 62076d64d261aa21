//! The ties between all objects of a cluster, before and after a change, and the objects that a change reaches by them.
//!
//! An object *uses* those that it names: a Deployment uses its ConfigMap, and a Service that it calls. A change of the
//! used object affects the user, and the user needs it to run. Objects are *joined* if each can affect the other, as a
//! budget and its workloads do.

use std::collections::{BTreeMap, BTreeSet};

use change::manifest::subject;
use import::derive::template;
use serde_json::Value;
use verdict::Subject;

use super::reading::{
    Selection, Shared, Texts, is_part_of_network, list_fields, list_items, list_selections, list_shared,
};

/// Kinds without a namespace that act only on the objects that use them. Any other such kind may act on all pods.
const OF_THEIR_USERS: [&str; 5] =
    ["Namespace", "CustomResourceDefinition", "ClusterRole", "ClusterRoleBinding", "PersistentVolume"];
/// Kinds that each object of their namespace uses.
const OF_NAMESPACES: [&str; 2] = ["LimitRange", "ReferenceGrant"];
const ROUTES: [&str; 3] = ["Ingress", "HTTPRoute", "GRPCRoute"];
const GATEWAY_API: &str = "gateway.networking.k8s.io";

/// The number of an object, or of something that objects share.
type Id = usize;
/// A namespace, and a label with its value; `None` for all workloads of the namespace.
type LabelKey<'a> = (&'a str, Option<(&'a str, &'a str)>);

pub(super) struct Ties {
    ids: BTreeMap<Subject, Id>,
    nodes: Vec<Node>,
}

#[derive(Clone, Default)]
struct Node {
    /// Whether it acts on all pods.
    is_global: bool,
    /// What must be simulated with it.
    needs: Vec<Id>,
    /// What may fare differently if it does.
    affects: Vec<Id>,
    /// What may fare differently if its own manifest changes.
    governs: Vec<Id>,
}

/// One manifest. An object has two if the change edits it.
struct Version<'a> {
    id: Id,
    who: Subject,
    manifest: &'a Value,
}

impl Ties {
    /// `stated` gives further texts about a manifest, in which it may name Services.
    pub fn of(manifests: &[&Value], stated: &dyn Fn(&Value) -> Vec<String>) -> Self {
        let mut ties = Ties { ids: BTreeMap::new(), nodes: Vec::new() };
        let describe = |manifest| Version { id: ties.add(subject(manifest)), who: subject(manifest), manifest };
        let all = Vec::from_iter(manifests.iter().copied().map(describe));
        // Other custom resources are only stored. What their operators make of them is among the manifests.
        let acting = Vec::from_iter(all.iter().filter(|it| find_custom_group(it).is_none_or(|it| it == GATEWAY_API)));

        for version in &acting {
            ties.nodes[version.id].is_global |= acts_on_all(version);
        }
        ties.add_surroundings(&all);
        ties.add_names(&acting, stated);
        ties.add_selections(&acting);
        ties.add_shared(&acting);
        ties
    }

    /// The objects that a change of `changed` can affect, and all that they and `also` need. `None` for all objects.
    pub fn select(&self, changed: &BTreeSet<Subject>, also: &BTreeSet<Subject>) -> Option<BTreeSet<Subject>> {
        let changed = Vec::from_iter(changed.iter().filter_map(|who| self.ids.get(who).copied()));
        let governed = changed.iter().flat_map(|id| &self.nodes[*id].governs).chain(&changed).copied();
        let affected = self.follow(governed.collect(), |node| &node.affects);
        if affected.iter().any(|id| self.nodes[*id].is_global) {
            return None;
        }

        let global = (0..self.nodes.len()).filter(|id| self.nodes[*id].is_global);
        let also = also.iter().filter_map(|who| self.ids.get(who).copied());
        let needed = self.follow(affected.into_iter().chain(global).chain(also).collect(), |node| &node.needs);
        Some(self.ids.iter().filter(|(_, id)| needed.contains(id)).map(|(who, _)| who.clone()).collect())
    }

    fn follow(&self, mut open: Vec<Id>, next: fn(&Node) -> &[Id]) -> BTreeSet<Id> {
        let mut reached = BTreeSet::new();
        while let Some(id) = open.pop() {
            if reached.insert(id) {
                open.extend(next(&self.nodes[id]));
            }
        }
        reached
    }

    fn add(&mut self, who: Subject) -> Id {
        *self.ids.entry(who).or_insert_with(|| {
            self.nodes.push(Node::default());
            self.nodes.len() - 1
        })
    }

    fn add_use(&mut self, user: Id, used: Id) {
        self.nodes[user].needs.push(used);
        self.nodes[used].affects.push(user);
    }

    fn join(&mut self, one: Id, other: Id) {
        self.add_use(one, other);
        self.add_use(other, one);
    }

    /// A route or a NetworkPolicy is simulated with its target. It passes on no change but its own.
    fn add_rule(&mut self, rule: Id, target: Id) {
        self.nodes[target].needs.push(rule);
        self.nodes[rule].governs.push(target);
    }

    /// What an object uses without naming it: its namespace, its definition, and the default ServiceAccount.
    fn add_surroundings(&mut self, all: &[Version<'_>]) {
        let describe = |kind: &str, namespace: &str, name: &str| Subject {
            kind: kind.to_owned(),
            namespace: namespace.to_owned(),
            name: name.to_owned(),
        };
        let definitions = all.iter().filter(|it| it.who.kind == "CustomResourceDefinition").map(|it| {
            let spec = &it.manifest["spec"];
            ((spec["group"].as_str(), spec["names"]["kind"].as_str()), it.id)
        });
        let definitions = BTreeMap::from_iter(definitions);

        for version @ Version { id, who, manifest } in all {
            if let Some(definition) = definitions.get(&(find_custom_group(version), Some(&*who.kind))) {
                self.add_use(*id, *definition);
            }
            if who.namespace.is_empty() {
                continue;
            }

            let namespace = self.add(describe("Namespace", "", &who.namespace));
            self.add_use(*id, namespace);
            if OF_NAMESPACES.contains(&&*who.kind) {
                self.add_use(namespace, *id);
            }
            if template(manifest)
                .is_some_and(|pod| pod["spec"]["serviceAccountName"].as_str().is_none_or(str::is_empty))
            {
                let account = self.add(describe("ServiceAccount", &who.namespace, "default"));
                self.add_use(*id, account);
            }
        }
    }

    fn add_names(&mut self, all: &[&Version<'_>], stated: &dyn Fn(&Value) -> Vec<String>) {
        let workloads = BTreeSet::from_iter(all.iter().filter(|it| template(it.manifest).is_some()).map(|it| it.id));
        let ids = self.ids.clone();
        let mut by_name = BTreeMap::<(&str, &str), Vec<(&str, Id)>>::new();
        for (who, id) in &ids {
            by_name.entry((&who.namespace, &who.name)).or_default().push((&who.kind, *id));
        }
        let namespaces = BTreeSet::from_iter(ids.keys().map(|who| who.namespace.as_str()));

        for Version { id, who, manifest } in all.iter().filter(|it| it.who.kind != "CustomResourceDefinition") {
            let mut texts = Texts::of(manifest);
            stated(manifest).iter().for_each(|text| texts.add_words(text));
            let named = texts.words.iter().map(String::as_str).filter(|word| namespaces.contains(word));

            for namespace in BTreeSet::from_iter(named.chain([&*who.namespace, ""])) {
                let find = |name| by_name.get(&(namespace, name)).into_iter().flatten().copied();
                let in_addresses = texts.words.iter().flat_map(|word| find(word));
                let in_addresses = in_addresses.filter(|(kind, _)| matches!(*kind, "Service" | "Namespace"));

                for (kind, other) in texts.values.iter().flat_map(|value| find(value)).chain(in_addresses) {
                    match (&*who.kind, kind) {
                        ("HorizontalPodAutoscaler", _) if workloads.contains(&other) => self.join(*id, other),
                        _ if workloads.contains(&other) => {}
                        ("Endpoints" | "EndpointSlice", "Service") => self.join(*id, other),
                        ("RoleBinding" | "ClusterRoleBinding", "ServiceAccount") => self.add_use(other, *id),
                        (own, "Service") if ROUTES.contains(&own) => {
                            self.add_use(*id, other);
                            self.add_rule(*id, other);
                        }
                        _ => self.add_use(*id, other),
                    }
                }
            }
        }
    }

    fn add_selections(&mut self, all: &[&Version<'_>]) {
        let mut by_label = BTreeMap::<LabelKey<'_>, Vec<&Version<'_>>>::new();
        for version in all.iter().filter(|it| template(it.manifest).is_some()) {
            let labels = list_fields(read_pod_labels(version)).filter_map(|(key, value)| Some((key, value.as_str()?)));
            for label in labels.map(Some).chain([None]) {
                by_label.entry((&version.who.namespace, label)).or_default().push(version);
            }
        }
        let namespaces = BTreeSet::from_iter(by_label.keys().map(|(namespace, _)| *namespace));

        for Version { id, who, manifest } in all.iter().filter(|it| it.who.kind != "CustomResourceDefinition") {
            for selection in list_selections(manifest) {
                let own = BTreeSet::from([&*who.namespace]);
                let searched = if selection.is_for_any_namespace { &namespaces } else { &own };
                for other in searched.iter().flat_map(|namespace| list_selected(&by_label, namespace, &selection)) {
                    if who.kind == "NetworkPolicy" { self.add_rule(*id, other) } else { self.join(*id, other) }
                }
            }
        }
    }

    fn add_shared(&mut self, all: &[&Version<'_>]) {
        let of_kind = |kind: &'static str| all.iter().filter(move |it| it.who.kind == kind);
        let mut members = BTreeMap::<Shared, Vec<Id>>::new();
        for Version { id, who, manifest } in all {
            list_shared(manifest, &who.namespace).into_iter().for_each(|it| members.entry(it).or_default().push(*id));
        }

        let with_quota = BTreeSet::from_iter(of_kind("ResourceQuota").map(|it| &it.who.namespace));
        let taken = of_kind("PersistentVolumeClaim").filter_map(|it| it.manifest["spec"]["volumeName"].as_str());
        let taken = BTreeSet::from_iter(taken);
        let free = Vec::from_iter(of_kind("PersistentVolume").filter(|it| !taken.contains(&*it.who.name)));
        members.entry(Shared::FreeVolumes).or_default().extend(free.iter().map(|volume| volume.id));
        members.retain(|shared, _| match shared {
            Shared::Quota(namespace) => with_quota.contains(namespace),
            Shared::FreeVolumes => !free.is_empty(),
            _ => true,
        });
        for own in members.into_values() {
            own.windows(2).for_each(|pair| self.join(pair[0], pair[1]));
        }

        // A NetworkPolicy may admit the requests of a route only from an exposed controller in its own namespace.
        let with_policy = BTreeSet::from_iter(of_kind("NetworkPolicy").map(|it| &it.who.namespace));
        let is_exposed =
            |it: &Version<'_>| matches!(it.manifest["spec"]["type"].as_str(), Some("NodePort" | "LoadBalancer"));
        for exposed in of_kind("Service").filter(|it| is_exposed(it) && with_policy.contains(&it.who.namespace)) {
            let routes = all.iter().filter(|it| ROUTES.contains(&&*it.who.kind));
            routes
                .filter(|it| it.who.namespace == exposed.who.namespace)
                .for_each(|it| self.add_use(it.id, exposed.id));
        }
    }
}

fn find_custom_group<'a>(version: &Version<'a>) -> Option<&'a str> {
    let (group, _) = version.manifest["apiVersion"].as_str()?.split_once('/')?;
    import::is_custom_group(group).then_some(group)
}

fn acts_on_all(Version { who, manifest, .. }: &Version<'_>) -> bool {
    let is_of_all_pods = |subject: &Value| {
        subject["kind"] != "ServiceAccount" && subject["name"].as_str().is_some_and(|it| it.starts_with("system:"))
    };
    who.namespace.is_empty() && !OF_THEIR_USERS.contains(&&*who.kind)
        || list_items(&manifest["subjects"]).iter().any(is_of_all_pods)
        || is_part_of_network(manifest)
}

fn read_pod_labels<'a>(workload: &Version<'a>) -> &'a Value {
    template(workload.manifest).map_or(&Value::Null, |pod| &pod["metadata"]["labels"])
}

fn list_selected<'a>(
    by_label: &BTreeMap<LabelKey<'a>, Vec<&Version<'_>>>,
    namespace: &'a str,
    selection: &Selection<'a>,
) -> Vec<Id> {
    let exact = selection
        .labels
        .iter()
        .filter_map(|(key, values)| Some((*key, *values.first()?)).filter(|_| values.len() == 1));
    let lists = exact.map(Some).chain([None]).map(|label| by_label.get(&(namespace, label)));
    let candidates = lists.min_by_key(|list| list.map_or(0, Vec::len)).flatten().into_iter().flatten();

    let has_labels = |workload: &&&Version<'_>| {
        let own = read_pod_labels(workload);
        selection.labels.iter().all(|(key, values)| own[*key].as_str().is_some_and(|value| values.contains(&value)))
    };
    candidates.filter(has_labels).map(|workload| workload.id).collect()
}
