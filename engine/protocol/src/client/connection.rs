//! A component's connection to the API server: numbers its requests and delays those that exceed QPS and burst.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/client-go/rest/request.go (tryThrottle), one limiter per client
//! object.

use super::agent::Agent;
use super::rate_limit::TokenBucket;
use crate::api_server::ApiServerEvent;
use crate::event::{Effects, Event};
use crate::request::{Body, DeleteOptions, ListOptions, Patch, Request, Subresource, Verb, WriteOptions};
use kernel::{Duration, Endpoint, Instant};
use objects::selector::Selector;
use objects::{Key, Kind, Name, Object};
use std::collections::BTreeMap;
use std::sync::Arc;

/// A request without a number.
#[derive(Clone, Debug)]
pub struct Call {
    pub verb: Verb,
    pub kind: Kind,
    pub subresource: Subresource,
    /// The object; the name is empty for lists, watches and generated names.
    pub key: Key,
    pub body: Body,
}

impl Call {
    #[inline]
    fn new(verb: Verb, kind: Kind, key: Key, body: Body) -> Self {
        Call { verb, kind, subresource: Subresource::None, key, body }
    }

    /// The same call for a subresource.
    pub fn of(mut self, subresource: Subresource) -> Self {
        self.subresource = subresource;
        self
    }

    pub fn get(kind: Kind, key: Key) -> Self {
        Call::new(Verb::Get, kind, key, Body::None)
    }

    pub fn list(kind: Kind, namespace: &Name, options: ListOptions) -> Self {
        let key = Key { namespace: namespace.clone(), name: "".into() };
        Call::new(Verb::List, kind, key, Body::List(Box::new(options)))
    }

    /// LIST of `pods.metrics.k8s.io`.
    pub fn pod_metrics(namespace: &Name, labels: Selector) -> Self {
        let options = ListOptions { labels: Some(labels), ..ListOptions::default() };
        Call::list(Kind::Pod, namespace, options).of(Subresource::Metrics)
    }

    pub fn watch(kind: Kind, options: ListOptions) -> Self {
        Call::new(Verb::Watch, kind, Key::new("", ""), Body::List(Box::new(options)))
    }

    pub fn create(object: Object) -> Self {
        let (kind, key) = (object.kind(), object.key());
        Call::new(Verb::Create, kind, key, Body::Object(Arc::new(object)))
    }

    #[inline]
    pub fn update(object: Object) -> Self {
        let (kind, key) = (object.kind(), object.key());
        Call::new(Verb::Update, kind, key, Body::Object(Arc::new(object)))
    }

    pub fn update_status(object: Object) -> Self {
        Call::update(object).of(Subresource::Status)
    }

    pub fn patch(kind: Kind, key: Key, patch: Patch) -> Self {
        Call::new(Verb::Patch, kind, key, Body::Patch(patch))
    }

    pub fn delete(kind: Kind, key: Key, options: DeleteOptions) -> Self {
        Call::new(Verb::Delete, kind, key, Body::Delete(options))
    }

    /// DELETE of a collection: all objects of a kind in a namespace.
    pub fn delete_collection(kind: Kind, namespace: &Name, options: DeleteOptions) -> Self {
        let key = Key { namespace: namespace.clone(), name: "".into() };
        Call::new(Verb::DeleteCollection, kind, key, Body::Delete(options))
    }

    /// POST of a pod's binding.
    pub fn bind(pod: Key, node: Name) -> Self {
        Call::new(Verb::Create, Kind::Pod, pod, Body::Binding { node }).of(Subresource::Binding)
    }
}

#[derive(Clone, Debug)]
pub struct Connection {
    endpoint: Endpoint,
    next: u64,
    qps: u32,
    burst: u32,
    agents: BTreeMap<Agent, Limit>,
}

#[derive(Clone, Debug)]
struct Limit {
    sent: u64,
    bucket: TokenBucket,
}

impl Connection {
    /// A connection of `endpoint`. Each agent may send `qps` requests per second with bursts of `burst`; 0: no limit.
    pub fn new(endpoint: Endpoint, qps: u32, burst: u32) -> Self {
        Connection { endpoint, next: 1, qps, burst, agents: BTreeMap::new() }
    }

    /// The replica number of the process; 0 for a kubelet.
    pub fn number(&self) -> u8 {
        match self.endpoint {
            Endpoint::ControllerManager(number) | Endpoint::Scheduler(number) => number,
            _ => 0,
        }
    }

    /// Resets the rate limits for a new process. Request numbers are never reused, so late replies are dropped.
    pub fn reopen(&mut self) {
        let (qps, burst) = (self.qps, self.burst);
        for (agent, limit) in &mut self.agents {
            limit.bucket = bucket(*agent, qps, burst);
        }
    }

    /// The number of the next request.
    pub fn next(&self) -> u64 {
        self.next
    }

    /// Sends `call` as `agent` after `work`, or later if its limit says so. Returns the request's number.
    pub fn send(&mut self, agent: Agent, call: Call, work: Duration, out: &mut Effects) -> u64 {
        let work = out.cpu(work);
        let (request, wait) = self.request(agent, call, out.now() + work);
        let number = request.number;
        // The load balancer chooses the server.
        out.send(Endpoint::ApiServer(0), work + wait, Event::ApiServer(0, ApiServerEvent::Request(Box::new(request))));
        number
    }

    /// Whether the agent's limit lets a request leave now.
    pub fn has_room(&self, agent: Agent, now: Instant) -> bool {
        self.agents.get(&agent).is_none_or(|limit| { limit.bucket }.reserve(now) == Duration::ZERO)
    }

    /// The request for a call that is ready at `at`, and how long the limit holds it back. The caller sends it.
    #[inline]
    pub fn request(&mut self, agent: Agent, call: Call, at: Instant) -> (Request, Duration) {
        let number = self.next;
        self.next += 1;
        let (qps, burst) = (self.qps, self.burst);
        let limit = self.agents.entry(agent).or_insert_with(|| Limit { sent: 0, bucket: bucket(agent, qps, burst) });
        limit.sent += 1;
        let wait = if call.verb == Verb::Watch { Duration::ZERO } else { limit.bucket.reserve(at) };
        let request = Request {
            from: self.endpoint,
            number,
            agent,
            sequence: limit.sent,
            verb: call.verb,
            kind: call.kind,
            subresource: call.subresource,
            key: call.key,
            body: call.body,
            options: WriteOptions::default(),
        };
        (request, wait)
    }
}

/// The rate limits of an agent whose process sets `qps` and `burst`. Two controllers have higher limits. Kubernetes:
/// startGarbageCollectorController, startNamespaceController.
fn bucket(agent: Agent, qps: u32, burst: u32) -> TokenBucket {
    let (more, at_once) = match agent {
        Agent::GarbageCollector => (2, 1),
        Agent::NamespaceController => (20, 100),
        _ => (1, 1),
    };
    TokenBucket::per_second(qps.saturating_mul(more), burst.saturating_mul(at_once))
}
