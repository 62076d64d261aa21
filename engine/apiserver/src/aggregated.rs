//! Requests for an aggregated API, which the API server forwards: usage of nodes and pods from the metrics server.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/kube-aggregator/pkg/apiserver/handler_proxy.go; metrics-server v0.8
//! pkg/api/{node,pod,filter}.go.

use std::sync::Arc;

use serde_json::Value;

use super::{ApiServer, selectable};
use crate::cache::WatchCache;
use crate::initial::METRICS;
use kernel::{Duration, Endpoint};
use objects::{Key, Kind};
use protocol::client::Agent;
use protocol::event::{Effects, Event};
use protocol::metrics::{MetricsEvent, PodUsage};
use protocol::request::{Answer, Body, Request, Verb};
use protocol::setup::Setup;
use protocol::status::Status;

impl ApiServer {
    /// Forwards a request for an aggregated API to its server, if there is one.
    pub(super) fn hand_on(&mut self, id: u64, setup: &Setup, out: &mut Effects) {
        let Some(flight) = self.in_flight.get(&id) else { return };
        let request = &flight.request;
        if setup.metrics_server.is_none() || self.lacks_metrics_api() {
            let status = Status::no_resource(request.verb, request.kind);
            return self.reply(id, Err(status), out);
        }
        if self.discovery_failure(METRICS).is_some() {
            let status = Status::unavailable(request.verb, request.kind);
            return self.reply(id, Err(status), out);
        }
        if !matches!(request.verb, Verb::Get | Verb::List) {
            let status = Status::method_not_allowed(request.verb.as_str(), request.kind);
            return self.reply(id, Err(status), out);
        }
        let labels = match &request.body {
            Body::List(options) => options.labels.clone(),
            _ => None,
        };
        let which = Box::new((request.key.namespace.clone(), labels));
        let query = match request.agent {
            Agent::HorizontalPodAutoscaler => MetricsEvent::Usage { server: self.me, id, which },
            _ => MetricsEvent::Query { server: self.me, id, which, nodes: request.kind == Kind::Node },
        };
        out.send(Endpoint::Outside, Duration::ZERO, Event::MetricsServer(query));
    }

    /// Passes on the usage of pods, unless the request has been given up.
    pub(super) fn usage_arrived(&mut self, id: u64, pods: Arc<[PodUsage]>, out: &mut Effects) {
        if self.in_flight.contains_key(&id) {
            self.reply(id, Ok(Answer::Usage(pods)), out);
        }
    }

    /// Passes on the response of the server behind an aggregated API; `None` if it is not reachable.
    pub(super) fn aggregated(&mut self, id: u64, value: Option<Arc<Value>>, out: &mut Effects) {
        let Some(flight) = self.in_flight.get(&id) else { return };
        let request = &flight.request;
        let answer = match value {
            None => Err(Status::unavailable(request.verb, request.kind)),
            Some(list) if request.verb == Verb::Get => one(request, &list),
            Some(list) => Ok(chosen(request, list, &self.cache)),
        };
        self.reply(id, answer.map(Answer::Json), out);
    }
}

/// The object of a list that is asked for.
fn one(request: &Request, list: &Value) -> Result<Arc<Value>, Status> {
    let Key { namespace, name } = &request.key;
    let mut items = list["items"].as_array().into_iter().flatten();
    let Some(found) = items.find(|item| item["metadata"]["name"] == **name) else {
        let (resource, full) = match request.kind {
            Kind::Node => ("nodemetrics", name.to_string()),
            _ => ("podmetrics", format!("{namespace}/{name}")),
        };
        let message = format!("{resource}.metrics.k8s.io \"{full}\" not found");
        let details = serde_json::json!({"name": full, "group": "metrics.k8s.io", "kind": resource});
        let details = Some(Arc::new(details));
        return Err(Status { code: 404, reason: "NotFound".into(), message: message.into(), details });
    };
    let mut found = found.clone();
    found["kind"] = if request.kind == Kind::Node { "NodeMetrics" } else { "PodMetrics" }.into();
    found["apiVersion"] = list["apiVersion"].clone();
    Ok(Arc::new(found))
}

/// The list with only the objects that are selected by a field, or by the labels of a node: the metrics server selects
/// pods by their labels itself.
fn chosen(request: &Request, list: Arc<Value>, cache: &WatchCache) -> Arc<Value> {
    let Body::List(options) = &request.body else { return list };
    if options.fields.is_none() && (options.labels.is_none() || request.kind != Kind::Node) {
        return list;
    }
    let mut list = Arc::unwrap_or_clone(list);
    if let Some(items) = list["items"].as_array_mut() {
        items.retain(|item| {
            let text = |field: &str| item["metadata"][field].as_str().unwrap_or_default();
            let object = cache.get(request.kind, &Key::new(text("namespace"), text("name")));
            object.is_some_and(|object| {
                let labels = options.labels.as_ref().filter(|_| request.kind == Kind::Node);
                labels.is_none_or(|labels| labels.matches(&object.meta().labels))
                    && options.fields.as_ref().is_none_or(|all| all.matches(|field| selectable::field(object, field)))
            })
        });
    }
    Arc::new(list)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use protocol::request::Subresource;

    #[test]
    fn the_usage_of_one_pod_is_taken_from_the_list() {
        let asked = |name: &str| Request {
            from: Endpoint::Outside,
            number: 1,
            agent: Agent::Kubectl(0),
            sequence: 1,
            verb: Verb::Get,
            kind: Kind::Pod,
            subresource: Subresource::Metrics,
            key: Key::new("dev", name),
            body: Body::None,
            options: Default::default(),
        };
        let list = json!({"apiVersion": "metrics.k8s.io/v1beta1", "items": [{"metadata": {"name": "web"}}]});
        let found = one(&asked("web"), &list).expect("its usage");
        assert_eq!((&found["kind"], &found["apiVersion"]), (&json!("PodMetrics"), &json!("metrics.k8s.io/v1beta1")));
        let missing = one(&asked("api"), &list).expect_err("no usage");
        assert_eq!(&*missing.message, "podmetrics.metrics.k8s.io \"dev/api\" not found");
    }
}
