//! An entry of the catalogue: a row that a run has, and the names by which a description asks for it.

use objects::Key;

use crate::choosing::drawing::Period;
use crate::choosing::drawing::model::Row;

/// A row that can be drawn. Only those that a figure shows are built, since a run may have 100,000 pods.
pub(in crate::choosing::drawing) struct Entry<'a> {
    /// Unique in the run, and the same for every time range: `scheduler`, `pods of web`, `container app`. Rows of a pod
    /// have the name that they have within it; that of the pod itself is the one that a chart shows.
    pub name: String,
    /// Other names, which several rows may share: `probes`, `nodes`, `kube-scheduler`.
    pub also: Vec<String>,
    pub pod: Option<OfPod>,
    /// The kind and name of the object whose own row this is.
    pub object: Option<(&'static str, Key)>,
    pub build: Box<dyn Fn() -> Row + 'a>,
}

/// The pod that a row shows, or shows a part of.
#[derive(Clone, Debug, Default)]
pub(in crate::choosing::drawing) struct OfPod {
    /// In full, as kubectl prints it.
    pub name: String,
    pub namespace: String,
    /// Its own name, if it has no owner.
    pub workload: String,
    /// Its place among the pods of the workload in the whole run, in order of creation, from 1.
    pub number: usize,
    /// From 1, in the whole run.
    pub version: usize,
    /// Those of later pods with the same name, each from an instant on.
    pub later_versions: Vec<(u64, usize)>,
    /// Whether colours by version apply to its workload.
    pub is_versioned: bool,
    pub node: String,
    /// `zone a`; empty unless the cluster has several.
    pub zone: String,
    pub life: Period,
    /// When a kubelet had stopped the pod, and each later pod with the same name.
    pub terminated: Vec<u64>,
    /// Whether it belongs to the control plane or an add-on.
    pub is_system: bool,
    /// Whether the row is one below the pod's own: a container, a probe, its place in the endpoints.
    pub is_part: bool,
}

impl<'a> Entry<'a> {
    pub fn new(name: impl Into<String>, build: impl Fn() -> Row + 'a) -> Entry<'a> {
        Entry { name: name.into(), also: Vec::new(), pod: None, object: None, build: Box::new(build) }
    }

    /// The entry of a row that is already built.
    pub fn of(row: Row) -> Entry<'a> {
        Entry::new(row.name.clone(), move || row.clone())
    }

    pub fn also(mut self, name: impl Into<String>) -> Entry<'a> {
        self.also.push(name.into());
        self
    }

    pub fn of_object(self, kind: &'static str, key: &Key) -> Entry<'a> {
        Entry { object: Some((kind, key.clone())), ..self }
    }

    pub fn of_pod(self, pod: OfPod) -> Entry<'a> {
        Entry { pod: Some(pod), ..self }
    }

    /// The name that means this row and no other, without a random suffix: `web #2`, `web #2 / container app`.
    pub fn path(&self) -> String {
        match &self.pod {
            None => self.name.clone(),
            Some(pod) if pod.is_part => format!("{} / {}", pod.path(), self.name),
            Some(pod) => pod.path(),
        }
    }
}

/// Whether a pod has the same name in every run: that of its workload, or with an ordinal.
pub(super) fn is_stable(pod: &str, workload: &str) -> bool {
    let ordinal = pod.strip_prefix(workload).and_then(|rest| rest.strip_prefix('-'));
    pod == workload || ordinal.is_some_and(|it| it.len() < 5 && it.parse::<u32>().is_ok())
}

impl OfPod {
    /// `pod etcd`, `pod db-0`, `web #2`; outside of the default namespace, `web #2 in staging`.
    pub fn path(&self) -> String {
        let name = if is_stable(&self.name, &self.workload) {
            format!("pod {}", self.name)
        } else {
            format!("{} #{}", self.workload, self.number)
        };

        if self.namespace == "default" { name } else { format!("{name} in {}", self.namespace) }
    }
}
