//! Authentication: determines the user of a request. Components use client certificates or service account tokens,
//! kubectl a kubeconfig; a client outside the cluster can name another user.
//!
//! A named user may have a token ([`super::tokens`]), and may be impersonated by another one.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/apiserver/pkg/endpoints/filters/authentication.go, impersonation/.
//! The world checks the certificates of agents.
//! Left out, with the assumption `field`: constrained impersonation.

use std::sync::Arc;

use super::cache::WatchCache;
use super::tokens::{self, ISSUER, seconds};
use super::{ApiServer, rbac};
use kernel::Instant;
use objects::{Key, Kind};
use protocol::client::Agent;
use protocol::request::Request;
use protocol::status::Status;
use protocol::user::User as NamedUser;

/// The user of a request.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum User {
    /// A member of `system:masters`.
    Admin,
    /// A component of the control plane, with its own user or service account.
    Component(Agent),
    /// `system:node:NAME`.
    Node(u32),
    /// Another user, whose roles count.
    Named(Arc<NamedUser>),
}

/// `now` is the server's wall clock.
pub fn authenticate(request: &Request, cache: &WatchCache, now: Instant) -> Result<User, Status> {
    if let Some(user) = &request.options.user {
        return admit(user, cache, now).map(|()| User::Named(user.clone()));
    }
    Ok(match request.agent {
        Agent::Script | Agent::Load(_) | Agent::Kubectl(_) | Agent::Etcdctl(_) | Agent::Installer => User::Admin,
        Agent::Kubelet(node) => User::Node(node),
        component => User::Component(component),
    })
}

impl ApiServer {
    /// Whether a user may request a path without objects, such as `/apis`. `now` is the server's wall clock.
    pub fn admit_to_path(&self, user: &NamedUser, verb: &str, path: &str, now: Instant) -> Result<(), Status> {
        admit(user, &self.cache, now).and_then(|()| rbac::authorize_path(user, verb, path, &self.cache))
    }

    /// What a kubelet asks about its client: whether the user may use this subresource of the node. The error is that
    /// of invalid credentials.
    pub fn allows_on_node(
        &self,
        user: &NamedUser,
        verb: &str,
        node: &str,
        subresource: &str,
        now: Instant,
    ) -> Result<bool, Status> {
        admit(user, &self.cache, now)?;

        let mut asked = rbac::question(user, verb, &self.cache);
        asked.resource = "nodes".to_owned();
        asked.subresource = subresource.to_owned();
        asked.name = node.to_owned();
        Ok(rbac::is_allowed(&asked))
    }
}

/// Checks the credentials behind a named user, and that their owner may impersonate it.
fn admit(user: &NamedUser, cache: &WatchCache, now: Instant) -> Result<(), Status> {
    let own = user.impersonator.as_ref().map_or(user, |by| &by.user);
    if own.name.is_empty() || !is_valid(own, cache, now) {
        return Err(Status::unauthorized());
    }
    user.impersonator.as_ref().map_or(Ok(()), |by| rbac::authorize_impersonation(by, user, cache))
}

/// Whether the token or certificate of a user is valid for the API server, if it has one.
pub fn is_valid(user: &NamedUser, cache: &WatchCache, now: Instant) -> bool {
    if let Some(end) = user.certificate_end {
        return seconds(now) <= end;
    }
    if let Some(claims) = &user.claims {
        return tokens::check(claims, vec![ISSUER.to_owned()], cache, now).is_ok();
    }
    let Some((issued, expires)) = user.token else { return true };
    let account = user.account().and_then(|(namespace, name)| {
        let account = cache.get(Kind::ServiceAccount, &Key::new(namespace, name))?;
        Some(account.meta())
    });
    let same = account.is_some_and(|meta| {
        meta.deletion.is_none()
            && seconds(meta.created) <= issued
            && (user.uid.is_empty() || user.uid == meta.uid.to_string())
    });
    same && seconds(now) < expires
}
