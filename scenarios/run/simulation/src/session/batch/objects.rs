//! The Kubernetes objects for the rows of a file of jobs. The whole simulation and the scheduler alone both use them.

use std::collections::BTreeMap;
use std::sync::Arc;

use inputs::samples::jobs::{DeviceRequest, JobRow};
use k8s_openapi::api::core::v1 as api;
use k8s_openapi::apimachinery::pkg::api::resource::Quantity;
use serde_json::{Value, json};
use wavetank_engine::apiserver::validation::names;
use wavetank_engine::objects::decode::{Decoded, decode};
use wavetank_engine::objects::quantity::{self, Format};
use wavetank_engine::objects::{Key, Kind, Labels, Name, PodSpec, Uid};

use super::template::Template;
use crate::allocation::{ARRIVAL, FILE_LABEL, GROUP, JobFacts, LINE};
use crate::duration::Nanos;
use crate::spec::jobs::JobsSpec;

const NAMESPACE: &str = "default";
/// A preempted pod ends soon, whether or not its program handles the signal. [s]
pub(super) const GRACE_PERIOD: i64 = 2;
/// What a pod calls its claim.
const CLAIM: &str = "devices";

/// Makes the objects of one file.
#[derive(Debug)]
pub(in crate::session) struct Maker {
    /// The beginning of their names, such as `jobs`.
    pub name: Name,
    pub spec: JobsSpec,
    pub(super) template: Option<Template>,
}

fn write_bytes(bytes: u64) -> String {
    quantity::Quantity::from_value(bytes as i64, Format::BinarySi).canonical()
}

impl Maker {
    /// Names a Job after its number, and not after its line. Names decide ties between nodes, so they must not depend
    /// on titles or empty rows.
    pub fn name_job(&self, row: &JobRow) -> Key {
        let namespace = self.template.as_ref().and_then(|template| template.find_namespace(&row.group));
        Key::new(namespace.as_deref().unwrap_or(NAMESPACE), &format!("{}-{}", self.name, row.number))
    }

    pub fn name_claim_template(&self, request: DeviceRequest) -> String {
        let part =
            request.memory.map_or_else(String::new, |bytes| format!("-of-{}", write_bytes(bytes).to_lowercase()));
        format!("{}-devices-{}{part}", self.name, request.count)
    }

    fn name_class(&self, priority: i32) -> String {
        let sign = if priority < 0 { "minus-" } else { "" };
        format!("{}-priority-{sign}{}", self.name, priority.unsigned_abs())
    }

    fn name_policy(&self) -> &'static str {
        if self.spec.preempts { "PreemptLowerPriority" } else { "Never" }
    }

    pub fn make_priority_class(&self, priority: i32) -> Value {
        json!({
            "apiVersion": "scheduling.k8s.io/v1",
            "kind": "PriorityClass",
            "metadata": {"name": self.name_class(priority)},
            "value": priority,
            "preemptionPolicy": self.name_policy(),
        })
    }

    pub fn make_claim_spec(&self, request: DeviceRequest) -> Value {
        let mut exactly =
            json!({"deviceClassName": self.spec.device_class, "allocationMode": "ExactCount", "count": request.count});
        if let Some(bytes) = request.memory {
            exactly["capacity"] = json!({"requests": {"memory": write_bytes(bytes)}});
        }
        json!({"devices": {"requests": [{"name": CLAIM, "exactly": exactly}]}})
    }

    pub fn make_claim_template(&self, request: DeviceRequest) -> Value {
        json!({
            "apiVersion": "resource.k8s.io/v1",
            "kind": "ResourceClaimTemplate",
            "metadata": {"name": self.name_claim_template(request)},
            "spec": {"spec": self.make_claim_spec(request)},
        })
    }

    /// The labels of the Job and of its pods. A group that is not a valid label value appears only in the Job's
    /// annotation.
    fn make_labels(&self, row: &JobRow) -> Labels {
        let mut labels = Labels::new();
        labels.insert(FILE_LABEL.into(), self.name.clone());
        if !row.group.is_empty() && names::label_value(&row.group).is_empty() {
            labels.insert(GROUP.into(), row.group.as_str().into());
        }
        labels
    }

    /// The labels of a job's pods, and their spec with the fields that admission would fill in from the PriorityClass.
    pub fn make_admitted_pod(&self, row: &JobRow) -> (Labels, Arc<PodSpec>) {
        let (labels, spec) = match self.template {
            None => (self.make_labels(row), self.make_pod_spec(row)),
            Some(_) => self.decode_pod(row).expect("the template was validated for each group"),
        };
        let preemption_policy = Some(self.name_policy().to_owned());
        (labels, PodSpec::new(api::PodSpec { priority: Some(row.priority), preemption_policy, ..spec }))
    }

    fn decode_pod(&self, row: &JobRow) -> Option<(Labels, api::PodSpec)> {
        let Decoded::Job(job) = decode(Kind::Job, &self.make_job(row, 0)).ok()?.object else { return None };
        let pod = job.spec?.template;
        Some((objects::labels::from_api(pod.metadata?.labels.as_ref()), pod.spec?))
    }

    /// What the measures need of a job that has no object in the cluster. Without a `uid` it is held.
    pub fn describe_job(&self, row: &JobRow, spec: Arc<PodSpec>, uid: Option<Uid>) -> JobFacts {
        JobFacts {
            uid: uid.unwrap_or(Uid(0)),
            arrival: None,
            pods: row.pods,
            spec,
            group: row.group.as_str().into(),
            file: Some(self.name.clone()),
            line: Some(row.line),
            is_suspended: uid.is_none(),
        }
    }

    fn make_pod_spec(&self, row: &JobRow) -> api::PodSpec {
        let to_quantity = |(name, count): &(String, u64)| (name.clone(), Quantity(count.to_string()));
        let limits = BTreeMap::from_iter(row.extended.iter().map(to_quantity));
        let mut requests = limits.clone();
        if row.cpu > 0 {
            requests.insert("cpu".to_owned(), Quantity(format!("{}m", row.cpu)));
        }
        if row.memory > 0 {
            requests.insert("memory".to_owned(), Quantity(write_bytes(row.memory)));
        }

        let claims = row.devices.map(|_| vec![api::ResourceClaim { name: CLAIM.to_owned(), request: None }]);
        let container = api::Container {
            name: "job".to_owned(),
            image: Some("busybox:1.36".to_owned()),
            command: Some(vec!["sleep".to_owned(), (row.duration as f64 / 1e9).to_string()]),
            resources: Some(api::ResourceRequirements { claims, limits: Some(limits), requests: Some(requests) }),
            ..Default::default()
        };
        let to_entry = |request| api::PodResourceClaim {
            name: CLAIM.to_owned(),
            resource_claim_name: None,
            resource_claim_template_name: Some(self.name_claim_template(request)),
        };
        api::PodSpec {
            containers: vec![container],
            priority_class_name: Some(self.name_class(row.priority)),
            resource_claims: row.devices.map(|request| vec![to_entry(request)]),
            restart_policy: Some("Never".to_owned()),
            termination_grace_period_seconds: Some(GRACE_PERIOD),
            ..Default::default()
        }
    }

    /// A pod that is preempted or loses its node is replaced however often that happens. A finished Job is deleted.
    pub fn make_job(&self, row: &JobRow, arrival: Nanos) -> Value {
        let labels = Value::from_iter(self.make_labels(row).iter().map(|(key, value)| (&**key, &**value)));
        let annotations = json!({GROUP: row.group, ARRIVAL: arrival.to_string(), LINE: row.line.to_string()});
        let mut own = json!({
            "apiVersion": "batch/v1",
            "kind": "Job",
            "metadata": {"name": &*self.name_job(row).name, "labels": labels, "annotations": annotations},
            "spec": {
                "completions": row.pods,
                "parallelism": row.pods,
                "suspend": self.spec.is_suspended,
                "backoffLimit": i32::MAX,
                "podReplacementPolicy": "Failed",
                "ttlSecondsAfterFinished": 0,
                "template": {"metadata": {"labels": labels}, "spec": self.make_pod_spec(row)},
            },
        });
        let Some(template) = &self.template else { return own };
        own["metadata"]["namespace"] = json!(NAMESPACE);
        template.fill(&row.group, own)
    }
}
