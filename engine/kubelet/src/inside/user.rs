//! As what the programs of a container run: user, groups and privileges.
//!
//! Models: kubernetes v1.36.2 pkg/kubelet/kuberuntime/security_context.go, pkg/securitycontext/util.go
//! (AddNoNewPrivileges); containerd internal/cri/server/container_create.go.
//! Left out, with the assumption `field`: AppArmor, SELinux.

use std::sync::Arc;

use container::images::Images;
use container::{Privileges, User};
use k8s_openapi::api::core::v1 as api;
use kernel::sharing::OfThread;
use objects::effective::RunAs;

use crate::Context;
use crate::state::PodWorker;

thread_local! {
    /// Most containers have one of a few users.
    static REPORTED: OfThread<api::LinuxContainerUser, 64> = OfThread::default();
}

impl PodWorker {
    /// The n-th container starts: keeps its user for its status.
    pub(crate) fn keep_user(&mut self, n: usize, ctx: &Context<'_, '_>) {
        let Some(container) = self.spec_of(n) else { return };
        let User { uid, gid, groups, .. } = user(&ctx.setup.kubelet.images, &self.pod().spec.api, container);

        // The runtime reports the primary group first.
        let groups = [gid].into_iter().chain(groups.into_iter().filter(|other| *other != gid));
        let supplemental_groups = Some(groups.map(i64::from).collect());
        let user = api::LinuxContainerUser { uid: uid.into(), gid: gid.into(), supplemental_groups };
        let key = (uid, &user.supplemental_groups);
        self.container_mut(n).user = Some(REPORTED.with(|recent| recent.get_or(key, &user, || Arc::new(user.clone()))));
    }
}

pub(super) fn user(images: &Images, spec: &api::PodSpec, container: &api::Container) -> User {
    let pod = spec.security_context.as_ref();
    let run_as = RunAs::of(spec, container);
    let mut user = images.user(container.image.as_deref().unwrap_or_default(), run_as.user);
    if let Some(gid) = run_as.group {
        user.groups.retain(|it| *it != user.gid);
        user.gid = gid as u32;
    }
    if pod.is_some_and(|it| it.supplemental_groups_policy.as_deref() == Some("Strict")) {
        user.groups.clear();
    }
    let groups = pod.iter().flat_map(|it| it.supplemental_groups.iter().flatten().chain(&it.fs_group));
    user.groups.extend(groups.map(|gid| *gid as u32).chain([user.gid]));
    // Linux keeps them sorted.
    user.groups.sort_unstable();
    user.groups.dedup();
    user.privileges = privileges(container.security_context.as_ref(), pod);
    user
}

/// What a container's security context allows.
fn privileges(own: Option<&api::SecurityContext>, pod: Option<&api::PodSecurityContext>) -> Privileges {
    let mut privileges = Privileges::default();
    if own.is_some_and(|it| it.privileged == Some(true)) {
        privileges.set("ALL", true);
        return privileges;
    }
    let lists = own.and_then(|it| it.capabilities.as_ref());
    let changes = [(lists.and_then(|it| it.add.as_ref()), true), (lists.and_then(|it| it.drop.as_ref()), false)];
    // `ALL` comes first, so that single ones can be added to all or taken from them.
    for all in [true, false] {
        for (names, allowed) in changes {
            let names = names.into_iter().flatten().filter(|name| name.eq_ignore_ascii_case("ALL") == all);
            names.for_each(|name| privileges.set(name, allowed));
        }
    }
    privileges.fixed = own.is_some_and(|it| it.allow_privilege_escalation == Some(false));
    let profile = own.and_then(|it| it.seccomp_profile.as_ref()).or(pod.and_then(|it| it.seccomp_profile.as_ref()));
    privileges.filtered = profile.is_some_and(|profile| profile.type_ != "Unconfined");
    privileges
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::{Value, json};

    #[test]
    fn the_security_context_decides() {
        let of = |pod: Value, own: Value| {
            let pod = json!({"containers": [], "securityContext": pod});
            let spec: api::PodSpec = serde_json::from_value(pod).expect("a pod's spec");
            let container = serde_json::from_value(json!({"name": "a", "securityContext": own})).expect("a container");
            user(&Images::default(), &spec, &container)
        };
        let demo = of(json!({"runAsUser": 1000, "runAsGroup": 3000, "fsGroup": 2000}), json!({}));
        assert_eq!((demo.uid, demo.gid, &demo.groups[..]), (1000, 3000, &[2000, 3000][..]));
        let own = of(json!({"runAsUser": 1000}), json!({"runAsUser": 2000}));
        assert_eq!((own.uid, own.gid, &own.groups[..]), (2000, 0, &[0][..]));
        let strict = json!({"supplementalGroups": [4000], "supplementalGroupsPolicy": "Strict"});
        assert_eq!(of(strict, json!({})).groups, [0, 4000]);
        let mut bind = privileges(None, None);
        bind.fixed = true;
        bind.set("ALL", false);
        bind.set("NET_BIND_SERVICE", true);
        let dropped =
            json!({"capabilities": {"drop": ["ALL"], "add": ["NET_BIND_SERVICE"]}, "allowPrivilegeEscalation": false});
        assert_eq!(of(json!({}), dropped).privileges, bind);
    }
}
