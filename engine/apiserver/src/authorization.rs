//! Authorization: whether the user may make the request.
//!
//! Models: kubernetes v1.36.2 plugin/pkg/auth/authorizer/{rbac,node} and the bootstrap policy, for components only as
//! far as they separate them: a node may not change Deployments, and only components of the control plane may bind
//! pods. For users that clients name, the roles decide ([`super::rbac`]).

use super::authentication::User;
use super::cache::WatchCache;
use super::rbac;
use objects::Kind;
use protocol::client::Agent;
use protocol::request::{Request, Subresource, Verb};
use protocol::status::Status;

/// Rejects a request that `user` may not make.
pub fn authorize(user: &User, request: &Request, cache: &WatchCache) -> Result<(), Status> {
    let allowed = match user {
        User::Named(user) => return rbac::authorize(user, request, cache),
        User::Admin => true,
        User::Node(_) => {
            let reads = !request.verb.mutating();
            let own = matches!(request.kind, Kind::Pod | Kind::Node | Kind::Lease | Kind::Event | Kind::CSI_NODE);
            let expands = request.kind == Kind::PersistentVolumeClaim && request.subresource == Subresource::Status;
            // The kubelet also plays the node's device drivers, so it may write ResourceSlices.
            let publishes = request.kind == Kind::RESOURCE_SLICE;
            reads || own || expands || publishes || request.subresource == Subresource::Token
        }
        User::Component(Agent::Scheduler(_)) => {
            let own = matches!(request.kind, Kind::Pod | Kind::Event | Kind::Lease);
            // The role system:volume-scheduler.
            let volumes = matches!(request.kind, Kind::PersistentVolume | Kind::PersistentVolumeClaim)
                && matches!(request.verb, Verb::Update | Verb::Patch);
            !request.verb.mutating() || own || volumes || request.kind == Kind::ResourceClaim
        }
        User::Component(_) => request.subresource != Subresource::Binding,
    };
    if allowed {
        return Ok(());
    }
    let name = user_name(user);
    let verb = request.verb.as_str();
    let key = &request.key;
    let what = format!("resource \"{}\" in API group \"{}\"", request.kind.plural(), request.kind.group());
    let place = if request.kind.namespaced() {
        format!("in the namespace \"{}\"", key.namespace)
    } else {
        "at the cluster scope".to_owned()
    };
    let why = format!("User \"{name}\" cannot {verb} {what} {place}");
    Err(Status::forbidden(request.kind, &request.key.name, &why))
}

/// The user name in the message. That of a node ends with its number, as the request does not contain the node's name.
fn user_name(user: &User) -> String {
    match user {
        User::Named(user) => user.name.clone(),
        User::Admin => "kubernetes-admin".to_owned(),
        User::Node(node) => format!("system:node:{node}"),
        User::Component(agent @ (Agent::Scheduler(_) | Agent::ControllerManager(_))) => {
            format!("system:{}", agent.name())
        }
        User::Component(agent) => format!("system:serviceaccount:kube-system:{}", agent.name()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use kernel::Endpoint;
    use objects::Key;
    use protocol::request::Body;

    #[test]
    fn a_node_may_not_touch_deployments_and_is_told_in_the_api_s_words() {
        let request = Request {
            from: Endpoint::Kubelet(0),
            number: 1,
            agent: Agent::Kubelet(0),
            sequence: 1,
            verb: Verb::Delete,
            kind: Kind::Deployment,
            subresource: Subresource::None,
            key: Key::new("default", "web"),
            body: Body::None,
            options: Default::default(),
        };
        let cache = WatchCache::default();
        let refused = authorize(&User::Node(0), &request, &cache).expect_err("refused");
        assert_eq!(
            (refused.code, &*refused.message),
            (
                403,
                "deployments.apps \"web\" is forbidden: User \"system:node:0\" cannot delete resource \"deployments\" in API group \
                 \"apps\" in the namespace \"default\""
            )
        );
        assert_eq!(authorize(&User::Component(Agent::DeploymentController), &request, &cache), Ok(()));
        let scheduler = User::Component(Agent::Scheduler(0));
        let claim = |verb| Request { kind: Kind::PersistentVolumeClaim, verb, ..request.clone() };
        assert_eq!(authorize(&scheduler, &claim(Verb::Update), &cache), Ok(()));
        assert!(authorize(&scheduler, &claim(Verb::Delete), &cache).is_err());
    }
}
