//! What an object is waiting for, and what a script can do about it: for the error of a wait that times out.

use diagnosis::{Link, Problem};
use diagnostics::Diagnostic;
use references::{Manifest, ObjectName};
use wavetank_engine::objects::{Key, Kind, Labels, Object, json};
use wavetank_reports::account::NodeRefusal;
use wavetank_reports::history::wanted::find_condition;

use super::Session;
use super::observer::obstacles::budgets_against;
use super::waits::Waits;
use crate::target::Selection;

const CLAIM_PROTECTION: &str = "kubernetes.io/pvc-protection";
const DEFAULT_CLASS: &str = "storageclass.kubernetes.io/is-default-class";

/// `None` if nothing is known to hold the object back.
pub fn find_awaited(session: &Session, object: &Object) -> Option<Diagnostic> {
    let name = name_for_kubectl(object);
    let last_state = find_last_state(object);
    let of_end = last_state.map(|state| format!("wait for \"{state}\", or read its log: kubectl(\"logs {name}\")"));

    let waits = Waits::of(session);
    let Some(chain) = waits.diagnose_stored(object).filter(Link::has_answer) else {
        let Some(hint) = of_end else { return find_missing_controller(session, object) };
        let noun = if object.kind() == Kind::Job { "Job" } else { "pod" };
        return Some(Diagnostic::new(format!("the {noun} has completed")).with_hint(hint));
    };

    // Keep only the links that add something: the error already has the object's state, and a link that only waits is
    // explained by the next link.
    let mut links = chain.list_all();
    links.retain(|link| link.problem != Problem::Waits || link.next.is_empty());
    let sentences = Vec::from_iter(links.iter().map(|link| link.write_sentence(&object.meta().namespace)));
    let hint = of_end.or_else(|| find_hint(session, &waits, &chain));
    let hint = hint.unwrap_or_else(|| format!("look with kubectl(\"describe {name}\")"));
    Some(Diagnostic::new(sentences.join("\n  ")).with_hint(hint))
}

/// Why a selection of pods is empty, if a workload should create them.
pub fn explain_absence(session: &Session, selection: &Selection) -> Option<Diagnostic> {
    if session.kind(&selection.kind).ok()? != Kind::Pod {
        return None;
    }
    let kinds = [Kind::Deployment, Kind::StatefulSet, Kind::DaemonSet, Kind::Job];
    let workloads = kinds.into_iter().flat_map(|kind| session.world.objects(kind));
    let workload = workloads.into_iter().find(|workload| would_create(workload, selection))?;
    if json::to_json(&workload)["spec"]["replicas"] == 0 {
        let name = name_for_kubectl(&workload);
        let hint = format!("scale it up: kubectl(\"scale {name} --replicas=1\")");
        return Some(Diagnostic::new(format!("{name} has 0 replicas")).with_hint(hint));
    }
    find_awaited(session, &workload)
}

fn would_create(workload: &Object, pods: &Selection) -> bool {
    let prefix = format!("{}-", workload.meta().name);
    pods.covers_namespace(&workload.meta().namespace)
        && pods.name.as_ref().is_none_or(|name| name.starts_with(&prefix))
        && pods.labels.matches(&read_template_labels(workload))
}

/// The labels that a workload gives to its pods.
pub(super) fn read_template_labels(workload: &Object) -> Labels {
    let fields = json::to_json(workload);
    let labels = fields["spec"]["template"]["metadata"]["labels"].as_object().into_iter().flatten();
    labels.filter_map(|(key, value)| Some((key.as_str().into(), value.as_str()?.into()))).collect()
}

/// Why an object is still there that is not being deleted.
pub fn explain_presence(session: &Session, object: &Object) -> Diagnostic {
    find_budget(session, object).unwrap_or_else(|| find_owner(session, object))
}

/// A node that is cordoned is taken to be drained.
fn find_budget(session: &Session, object: &Object) -> Option<Diagnostic> {
    let pod = object.as_pod()?;
    if !session.world.object(Kind::Node, &Key::new("", pod.node.as_ref()?))?.as_node()?.unschedulable {
        return None;
    }
    let cause = format!("the pod cannot be evicted: {}", budgets_against(&session.world, pod)?);
    let hint = format!("add replicas or relax the budget; look with kubectl(\"get pdb -n {}\")", pod.meta.namespace);
    Some(Diagnostic::new(cause).with_hint(hint))
}

fn find_owner(session: &Session, object: &Object) -> Diagnostic {
    let owner = object.meta().controller().and_then(|owner| {
        let key = Key::new(&object.meta().namespace, &owner.name);
        session.world.object(session.kind(&owner.kind.to_lowercase()).ok()?, &key)
    });
    let name = name_for_kubectl(object);
    match owner {
        Some(owner) if owner.meta().controller().is_some() && owner.kind() == Kind::ReplicaSet => {
            find_owner(session, &owner)
        }
        Some(owner) => {
            let owner = name_for_kubectl(&owner);
            let problem = Diagnostic::new(format!("{owner} still exists, and replaces its pods"));
            problem.with_hint(format!("delete the owner: kubectl(\"delete {owner}\")"))
        }
        None => Diagnostic::new(format!("nothing has deleted {name}"))
            .with_hint(format!("delete it first: kubectl(\"delete {name}\")")),
    }
}

/// `deployment/web -n shop`
pub fn name_for_kubectl(object: &Object) -> String {
    let Key { namespace, name } = object.key();
    let kind = object.kind().name().to_lowercase();
    if matches!(&*namespace, "" | "default") {
        format!("{kind}/{name}")
    } else {
        format!("{kind}/{name} -n {namespace}")
    }
}

/// The state of a Job or a pod that has ended for good.
fn find_last_state(object: &Object) -> Option<&'static str> {
    if object.meta().deleting() {
        return None;
    }
    if let Some(pod) = object.as_pod() {
        return (!pod.active()).then(|| pod.status.phase.as_str());
    }
    let fields = json::to_json(object);
    let holds = |name: &&str| find_condition(&fields, name).is_some_and(|condition| condition["status"] == "True");
    if object.kind() == Kind::Job { ["Failed", "Complete"].into_iter().find(holds) } else { None }
}

fn find_missing_controller(session: &Session, object: &Object) -> Option<Diagnostic> {
    let is_custom = object.kind().definition().is_some_and(|definition| !definition.built_in());
    if !is_custom || !session.world.custom_controllers().is_empty() || session.has_real_controllers() {
        return None;
    }
    let problem = Diagnostic::new(format!("no controller writes the status of a {}", object.kind().name()));
    Some(problem.with_hint("add one with `controller` or `real_controller`"))
}

/// The hint of the link that is nearest to the end of a chain.
fn find_hint(session: &Session, waits: &Waits<'_>, link: &Link) -> Option<String> {
    if let Some(hint) = link.next.iter().find_map(|next| find_hint(session, waits, next)) {
        return Some(hint);
    }
    let Some(object) = waits.find_object(link) else { return write_hint_for_missing(link) };
    let name = name_for_kubectl(&object);
    let namespace = &link.object.namespace;
    Some(match (&link.problem, object.kind()) {
        (_, Kind::ResourceQuota) => {
            format!("raise the quota or ask for less; look with kubectl(\"describe quota -n {namespace}\")")
        }
        (Problem::Field(path), Kind::Deployment) if path == "spec.paused" => {
            format!("resume it: kubectl(\"rollout resume {name}\")")
        }
        (Problem::Field(path), Kind::Job) if path == "spec.suspend" => {
            format!(r#"resume it: kubectl(`patch {name} -p '{{"spec":{{"suspend":false}}}}'`)"#)
        }
        // A claim gets the default class as soon as there is one.
        (Problem::Field(_), Kind::PersistentVolumeClaim) if !names_storage(&object) => {
            write_class_hint(&format!("name: \"standard\", annotations: #{{ \"{DEFAULT_CLASS}\": \"true\" }}"))
        }
        (Problem::AwaitsConsumer, _) => "create a pod that uses the claim, and wait for that".to_owned(),
        // This finalizer goes away by itself once no pod uses the claim.
        (Problem::Finalizer(_), _) if object.meta().has_finalizer(CLAIM_PROTECTION) && !link.next.is_empty() => {
            let user = waits.find_object(&link.next[0])?;
            find_owner(session, &user).hints.pop()?.text
        }
        (Problem::Finalizer(_), _) => format!(
            r#"if nothing will remove that: kubectl(`patch {name} --type=merge -p '{{"metadata":{{"finalizers":null}}}}'`)"#
        ),
        (Problem::Unschedulable(message), _) if lacks_room(message) => {
            "request less, or add a node that is large enough: add_node(#{ cpu: \"64\", memory: \"256Gi\" })".to_owned()
        }
        (Problem::Unschedulable(_), _) => format!("see why each node is refused: explain(\"{name}\")"),
        (Problem::Exits { container, .. }, _) if has_restarted(&object, container) => {
            format!("read its log: kubectl(\"logs {name} -c {container} --previous\")")
        }
        (Problem::Exits { container, .. } | Problem::NotReady { container }, _) => {
            format!("read its log: kubectl(\"logs {name} -c {container}\")")
        }
        (Problem::CannotStart { .. } | Problem::Refused, _) => format!("look with kubectl(\"describe {name}\")"),
        _ => return None,
    })
}

fn names_storage(claim: &Object) -> bool {
    let fields = json::to_json(claim);
    let claim = Manifest(&fields);
    claim.get("spec.storageClassName").is_set() || claim.get("spec.volumeName").is_set()
}

fn has_restarted(pod: &Object, container: &str) -> bool {
    let Some(pod) = pod.as_pod() else { return false };
    let mut statuses = pod.status.init_containers.iter().chain(pod.status.containers.iter());
    statuses.any(|status| &*status.name == container && status.restarts > 0)
}

fn lacks_room(message: &str) -> bool {
    NodeRefusal::all_in(message).iter().any(|refusal| matches!(refusal, NodeRefusal::Insufficient(_)))
}

fn write_hint_for_missing(link: &Link) -> Option<String> {
    let ObjectName { kind, namespace, name } = &link.object;
    match Kind::from_name(kind)? {
        Kind::PersistentVolumeClaim => {
            Some(format!("apply it, or compare the names: kubectl(\"get pvc -n {namespace}\")"))
        }
        Kind::StorageClass => Some(write_class_hint(&format!("name: \"{name}\""))),
        _ => None,
    }
}

fn write_class_hint(metadata: &str) -> String {
    format!(
        "create it first: apply(#{{ apiVersion: \"storage.k8s.io/v1\", kind: \"StorageClass\", \
         metadata: #{{ {metadata} }}, provisioner: \"rancher.io/local-path\" }})"
    )
}
