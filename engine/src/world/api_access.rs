//! How programs reach the API: the tokens in their volumes, and their HTTP requests, which the host passes on.
//!
//! Models: kubernetes v1.36.2 pkg/kubelet/token/token_manager.go (`requiresRefresh`, without its jitter).

use std::net::Ipv4Addr;
use std::sync::Arc;

use apiserver::ApiServerEvent;
use apiserver::tokens::{self, Claims, ISSUER};
use container::{HttpRequest, Reply};
use kubelet::inside::MountedToken;
use objects::{Key, Kind, Pod, Uid};
use protocol::assumption::AssumptionKind;
use protocol::capacity::ApiServerSize;
use protocol::event::Event;
use protocol::inside::{Caller, InsideEvent};
use protocol::process::Process;
use protocol::status::Status;
use protocol::user::User;

use super::World;
use super::rest::Part;
use crate::packet_path::Health;

/// Lifetime of a token whose volume names none. [s]
const USUAL: i64 = 3_600;
/// Age at which the kubelet replaces a token at the latest. [s]
const MAX_AGE: i64 = 86_400;

/// An HTTP request that has reached the port of the API server or of a kubelet.
#[derive(Clone, Debug)]
pub struct ApiRequest {
    pub from: Caller,
    pub request: HttpRequest,
    /// The address to which it was sent.
    pub address: Ipv4Addr,
}

impl World {
    /// Changes the size of all API servers, which go on running.
    pub fn resize_api_servers(&mut self, size: ApiServerSize) {
        self.disturb(Part::ControlPlane);
        Arc::make_mut(&mut self.setup).api_server = size;
        (0..self.setup.api_servers).for_each(|number| self.plan_api_work(number));
    }

    /// Lets an API server find out when its jobs end with its new size or speed.
    pub(super) fn plan_api_work(&mut self, number: u8) {
        if self.apiservers.get_mut(usize::from(number)).is_some_and(|server| server.must_plan_again(self.now)) {
            self.now_at(Event::ApiServer(number, ApiServerEvent::Worked), self.cause);
        }
    }

    /// Sets whether the cores, memory and seats of the API servers are limited, as they are at first.
    pub fn limit_api_servers(&mut self, limited: bool) {
        self.apiservers.iter_mut().for_each(|server| server.set_limited(limited));
    }

    /// Takes the HTTP requests to the API server. [`World::answer_request`] replies to them.
    #[inline]
    pub fn take_api_requests(&mut self) -> Vec<ApiRequest> {
        self.outside.as_mut().map(|outside| std::mem::take(&mut outside.api_requests)).unwrap_or_default()
    }

    pub fn answer_request(&mut self, from: Caller, reply: Reply) {
        self.now_at(Event::Inside(Box::new(InsideEvent::Answer(from, reply))), self.cause);
    }

    /// Whether an API server listens and does not hang.
    pub fn has_answering_api_server(&self) -> bool {
        (0..).zip(&self.apiservers).any(|(number, _)| self.api_server_answers(number))
    }

    fn api_server_answers(&self, server: u8) -> bool {
        self.listens(server) && !self.is_hanging(Process::ApiServer(server))
    }

    /// Why a user may not request a path without objects, if an API server is there to say so.
    pub fn refusal_of_path(&self, user: &User, verb: &str, path: &str) -> Option<Status> {
        let (_, server) = (0..).zip(&self.apiservers).find(|(number, _)| self.api_server_answers(*number))?;
        server.admit_to_path(user, verb, path, self.setup.wall(self.now)).err()
    }

    /// What the kubelet of a node learns about its client: whether the user may use this subresource of the node. The
    /// error is that of invalid credentials; `None` if no API server answers the kubelet.
    pub fn review_for_kubelet(&self, node: u32, user: &User, verb: &str, part: &str) -> Option<Result<bool, Status>> {
        let (_, server) = (0..).zip(&self.apiservers).find(|(number, _)| self.api_server_answers(*number))?;
        let name = &self.setup.nodes[node as usize].name;
        self.view().reaches_api(node).then(|| server.allows_on_node(user, verb, name, part, self.setup.wall(self.now)))
    }

    /// A response that goes on has been ended for a client that reads only whole ones.
    pub fn report_ended_stream(&mut self, from: Option<Caller>, path: &str) {
        let pod = match from {
            Some(Caller::Program(place, _)) => self.kubelets.get(place.node as usize).and_then(|it| it.pod(place.pod)),
            _ => None,
        };
        let name = pod.map(|pod| protocol::assumption::object_name(Kind::Pod, &pod.key()));
        let taken = AssumptionKind::ApiFromPod.about(name.unwrap_or_else(|| "a command".to_owned()));
        self.report_assumption(taken.subject("").detail(path));
    }

    /// The tokens that the volumes of a pod have now. They follow from the time, so it makes no difference when a
    /// container first reads them.
    pub(super) fn tokens_of(&self, pod: &Pod) -> Vec<MountedToken> {
        let volumes = pod.spec.api.volumes.iter().flatten().filter_map(|volume| volume.projected.as_ref());
        let sources = volumes.flat_map(|volume| volume.sources.iter().flatten());
        let named = sources.filter_map(|source| source.service_account_token.as_ref());
        let named = named.map(|token| (token.audience.clone(), token.expiration_seconds));
        let wanted = pod.token.is_some().then_some((None, Some(tokens::OF_PODS))).into_iter().chain(named);
        let name = pod.spec.api.service_account_name.as_deref().unwrap_or("default");
        let Some(account) = self.object(Kind::ServiceAccount, &Key::new(&pod.meta.namespace, name)) else {
            return Vec::new();
        };
        let node = pod.node.as_deref().map(|name| {
            let node = self.object(Kind::Node, &Key::new("", name));
            (name, node.map(|node| node.meta().uid))
        });
        let created = tokens::seconds(pod.meta.created);
        let age = (tokens::seconds(self.setup.wall(self.now)) - created).max(0);
        let mounted = |(audience, seconds): (Option<String>, Option<i64>)| {
            let meant = audience.as_deref().filter(|audience| !audience.is_empty()).unwrap_or(ISSUER);
            let audiences = vec![meant.to_owned()];
            let lifetime = seconds.unwrap_or(USUAL);
            let claims =
                Claims { account: account.meta(), audiences, lifetime, pod: Some(&pod.meta), secret: None, node };
            // To replace the token that every pod has would be an event in every container.
            let period = (claims.holds() / 5 * 4).clamp(1, if claims.is_extended() { i64::MAX } else { MAX_AGE });
            let issued = created + age / period * period;
            let of = [pod.meta.uid.0 as u64, kernel::hash_bytes(meant.as_bytes()), lifetime as u64, issued as u64];
            let low = kernel::hash_words(&of);
            let id = Uid::random(u128::from(kernel::hash_words(&[low])) << 64 | u128::from(low));
            MountedToken { token: claims.token(issued, id), audience, seconds }
        };
        wanted.map(mounted).collect()
    }
}
