//! Assumptions of `api_clients`: their tokens are not checked, and the objects that they read take no memory.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::Checks;
use addons::metrics_server::limit;
use kernel::Duration;
use kubelet::memory::MEMORY;
use objects::quantity::Quantity;
use objects::selector::FieldSelector;
use objects::{Key, Kind, Object, Pod, Uid};
use protocol::api_clients::ApiClientsSpec;
use protocol::assumption::{AssumptionKind, object_name};
use protocol::request::ListOptions;

/// The longest time after which a kubelet replaces the token of a pod.
const TOKEN_RENEWAL: Duration = Duration::from_secs(3_600);

/// The ServiceAccount for which a pod has got its token.
#[derive(Clone, Debug)]
pub(in crate::world) struct TokenOwner {
    account: Key,
    /// `None` if that account was gone before the client began.
    uid: Option<Uid>,
}

impl Checks<'_> {
    /// `None` if it is not known: a static pod has no account, and a saved cluster may lack it.
    pub(in crate::world) fn find_token_owner(&self, pod: &Pod) -> Option<TokenOwner> {
        let account = Key::new(&pod.meta.namespace, pod.spec.api.service_account_name.as_deref()?);
        let found = self.store.object(Kind::ServiceAccount, &account);
        if self.setup.describes_real_nodes() {
            return Some(TokenOwner { account, uid: Some(found?.meta().uid) });
        }

        let uid = found.and_then(|found| {
            let created = found.meta().created;
            let has_token = created <= pod.meta.created || self.setup.wall(self.now).since(created) >= TOKEN_RENEWAL;
            has_token.then_some(found.meta().uid)
        });
        Some(TokenOwner { account, uid })
    }

    /// A client has got an answer.
    pub(in crate::world) fn check_token(&mut self, spec: &ApiClientsSpec, owner: &TokenOwner) {
        let present = self.store.object(Kind::ServiceAccount, &owner.account).map(|account| account.meta().uid);
        if present.is_none() || present != owner.uid {
            let report = AssumptionKind::ClientToken.about(object_name(spec.workload.0, &spec.workload.1));
            self.report_assumption(report.detail(format!("`{}`", owner.account.name)));
        }
    }

    /// Reports if what the clients read would not fit in one of their pods, each given with its node's number.
    pub(in crate::world) fn check_client_memory(&mut self, spec: &ApiClientsSpec, pods: &[(u32, &Arc<Object>)]) {
        // The least memory among the pods that read the same objects, and what sets it.
        let mut least: BTreeMap<Option<u32>, (u64, &str)> = BTreeMap::new();
        for (node, pod) in pods {
            if pod.meta().annotations.iter().any(|(key, _)| key.starts_with(MEMORY)) {
                continue;
            }
            let maximum = match limit(pod, "memory", Quantity::value) {
                Some(bytes) => (bytes, "memory limit"),
                None => {
                    let Ok(of_node) = Quantity::parse(&self.setup.nodes[*node as usize].memory) else { continue };
                    (of_node.value().unsigned_abs(), "node's memory")
                }
            };
            let known = least.entry(spec.own_node.then_some(*node)).or_insert(maximum);
            *known = maximum.min(*known);
        }

        for (node, (maximum, source)) in least {
            let fields =
                node.map(|node| FieldSelector::exactly("spec.nodeName", &self.setup.nodes[node as usize].name));
            let options = ListOptions { fields, ..spec.options.clone() };
            let read = (spec.kind, &spec.namespace);
            let above = self.apiservers.iter().find_map(|it| it.find_memory_above(maximum, read, &options, self.setup));
            if let Some(bytes) = above {
                let detail =
                    format!("about {}Mi, above their {source} of {}Mi", bytes.div_ceil(1 << 20), maximum >> 20);
                let report = AssumptionKind::ClientMemory.about(object_name(spec.workload.0, &spec.workload.1));
                return self.report_assumption(report.detail(detail));
            }
        }
    }
}
