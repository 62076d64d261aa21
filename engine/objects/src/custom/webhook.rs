//! Admission webhooks, compiled from their configurations.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/api/admissionregistration/v1/types.go,
//! staging/src/k8s.io/apiserver/pkg/admission/plugin/webhook/predicates/rules/rules.go.

use std::sync::Arc;

use k8s_openapi::apimachinery::pkg::apis::meta::v1::LabelSelector;
use serde_json::{Map, Value};

use crate::selector::Selector;
use crate::{Key, Name, ObjectMeta, Uid};
use kernel::Duration;

#[derive(Clone, Debug)]
pub struct Webhook {
    /// `sidecar.wavetank.dev`
    pub name: Name,
    /// The URL as error texts show it.
    pub url: Name,
    pub client: Arc<ClientConfig>,
    pub rules: Vec<Rule>,
    /// `matchPolicy: Exact`: not called for requests in other versions than those of its rules.
    pub exact: bool,
    /// `namespaceSelector`
    pub namespaces: Selector,
    /// `objectSelector`
    pub objects: Selector,
    /// The expressions of `matchConditions`.
    pub conditions: Vec<String>,
    pub failure: FailurePolicy,
    pub timeout: Duration,
    /// `reinvocationPolicy: IfNeeded`: called again if a later webhook has changed the object.
    pub reinvoke: bool,
}

/// Where an admission or conversion webhook is, and how it is called.
#[derive(Clone, Debug)]
pub struct ClientConfig {
    /// The configuration or definition that names it.
    pub owner: Uid,
    /// `https://sidecar.default.svc:443/mutate`
    pub url: Name,
    /// The Service and its port, unless it is outside the cluster.
    pub service: Option<(Key, u16)>,
    /// As it is sent: client-go drops empty and dot segments, as in the `//mutate` that envtest registers.
    pub path: Name,
    /// In Base64.
    pub ca_bundle: Name,
    /// The version of its reviews: `v1` or `v1beta1`.
    pub review_version: &'static str,
}

impl ClientConfig {
    /// Reads a `clientConfig`, and the versions of reviews that the webhook accepts.
    pub fn of(owner: Uid, config: &Value, review_versions: &Value) -> Self {
        let url = config["url"].as_str().map_or_else(|| service_url(&config["service"]), str::to_owned);
        let (authority, path) = authority_and_path(&url);
        let mut steps = Vec::new();
        for step in path.split('/').filter(|step| !matches!(*step, "" | ".")) {
            if step == ".." { steps.truncate(steps.len().saturating_sub(1)) } else { steps.push(step) }
        }
        let (host, port) = authority.split_once(':').unwrap_or((authority, "443"));
        let service = match host.split('.').collect::<Vec<_>>()[..] {
            [name, namespace, "svc", ..] => Some((Key::new(namespace, name), port.parse().unwrap_or(443))),
            _ => None,
        };
        let known = |version: &String| ["v1", "v1beta1"].into_iter().find(|known| known == version);
        ClientConfig {
            owner,
            service,
            path: format!("/{}", steps.join("/")).into(),
            url: url.as_str().into(),
            ca_bundle: config["caBundle"].as_str().unwrap_or_default().into(),
            review_version: texts(review_versions).iter().find_map(known).unwrap_or("v1"),
        }
    }

    /// The URL of a call with this timeout, as errors show it.
    pub fn shown(&self, seconds: u64) -> String {
        format!("https://{}{}?timeout={seconds}s", authority_and_path(&self.url).0, self.path)
    }
}

fn authority_and_path(url: &str) -> (&str, &str) {
    let rest = url.strip_prefix("https://").unwrap_or(url);
    rest.split_once('/').unwrap_or((rest, ""))
}

/// What happens to a request if the call fails.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[allow(missing_docs)]
pub enum FailurePolicy {
    Fail,
    Ignore,
}

/// The requests for which a webhook is called.
#[derive(Clone, Debug, Default)]
pub struct Rule {
    /// `CREATE`, `UPDATE`, `DELETE`, `CONNECT`, `*`.
    pub operations: Vec<String>,
    /// `apps`, `*`.
    pub groups: Vec<String>,
    /// `v1`, `*`.
    pub versions: Vec<String>,
    /// `pods`, `pods/status`, `*`, `*/*`, `pods/*`, `*/scale`.
    pub resources: Vec<String>,
    /// `Cluster`, `Namespaced`, `*`.
    pub scope: String,
}

impl Rule {
    /// Reads a rule of a webhook or an admission policy.
    pub fn of(rule: &Value) -> Self {
        Rule {
            operations: texts(&rule["operations"]),
            groups: texts(&rule["apiGroups"]),
            versions: texts(&rule["apiVersions"]),
            resources: texts(&rule["resources"]),
            scope: rule["scope"].as_str().unwrap_or("*").to_owned(),
        }
    }

    /// Whether the rule covers a request; `api_version` need not be the stored one.
    pub fn matches(&self, operation: &str, kind: crate::Kind, api_version: &str, subresource: &str) -> bool {
        let one = |list: &[String], wanted: &str| list.iter().any(|item| item == "*" || item == wanted);
        let (group, version) = api_version.rsplit_once('/').unwrap_or(("", api_version));
        let scope = match self.scope.as_str() {
            "Cluster" => !kind.namespaced(),
            "Namespaced" => kind.namespaced(),
            _ => true,
        };
        let resource = self.resources.iter().any(|item| {
            let (resource, part) = item.split_once('/').unwrap_or((item, ""));
            (resource == "*" || resource == kind.plural()) && (part == subresource || part == "*" && item.contains('/'))
        });
        scope
            && resource
            && one(&self.operations, operation)
            && one(&self.groups, group)
            && one(&self.versions, version)
    }
}

/// The webhooks of a configuration.
pub fn compile(meta: &ObjectMeta, content: &Map<String, Value>) -> Arc<[Webhook]> {
    let webhooks = content.get("webhooks").and_then(Value::as_array);
    webhooks.into_iter().flatten().map(|value| webhook(meta, value)).collect()
}

fn texts(value: &Value) -> Vec<String> {
    value.as_array().into_iter().flatten().filter_map(|text| Some(text.as_str()?.to_owned())).collect()
}

/// A label selector; a missing one selects everything.
pub fn selector(value: &Value) -> Selector {
    let given: Option<LabelSelector> = serde_json::from_value(value.clone()).ok();
    given.and_then(|given| Selector::from_api(Some(&given)).ok()).unwrap_or_else(Selector::everything)
}

fn webhook(meta: &ObjectMeta, value: &Value) -> Webhook {
    let rules = value["rules"].as_array().into_iter().flatten();
    let conditions = value["matchConditions"].as_array().into_iter().flatten();
    let client = ClientConfig::of(meta.uid, &value["clientConfig"], &value["admissionReviewVersions"]);
    Webhook {
        name: value["name"].as_str().unwrap_or_default().into(),
        url: client.shown(value["timeoutSeconds"].as_u64().unwrap_or(10)).into(),
        client: Arc::new(client),
        exact: value["matchPolicy"] == "Exact",
        rules: rules.map(Rule::of).collect(),
        namespaces: selector(&value["namespaceSelector"]),
        objects: selector(&value["objectSelector"]),
        conditions: conditions.map(|one| one["expression"].as_str().unwrap_or_default().to_owned()).collect(),
        failure: if value["failurePolicy"] == "Ignore" { FailurePolicy::Ignore } else { FailurePolicy::Fail },
        timeout: Duration::from_secs(value["timeoutSeconds"].as_u64().unwrap_or(10)),
        reinvoke: value["reinvocationPolicy"] == "IfNeeded",
    }
}

fn service_url(service: &Value) -> String {
    let [name, namespace] = ["name", "namespace"].map(|field| service[field].as_str().unwrap_or_default());
    let port = service["port"].as_u64().unwrap_or(443);
    let path = service["path"].as_str().unwrap_or("/");
    let slash = if path.starts_with('/') { "" } else { "/" };
    format!("https://{name}.{namespace}.svc:{port}{slash}{path}")
}
