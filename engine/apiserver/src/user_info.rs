//! The name and groups of a request's user, as reviews, policies and roles see them.

use serde_json::{Value, json};

use protocol::client::Agent;
use protocol::request::Request;
use protocol::setup::Setup;

/// The user of a request with its groups, as authentication finds them. Upstream: authentication/v1 UserInfo.
pub(crate) fn user_info(request: &Request, setup: &Setup) -> Value {
    request.options.user.as_ref().map_or_else(|| agent_info(request.agent, setup), |user| user.to_json())
}

fn agent_info(agent: Agent, setup: &Setup) -> Value {
    let name = user(agent, setup);
    let groups = match agent {
        Agent::Kubelet(_) => json!(["system:nodes", "system:authenticated"]),
        Agent::ApiServer(_) => json!(["system:masters", "system:authenticated"]),
        _ if name == "kubernetes-admin" => json!(["system:masters", "system:authenticated"]),
        _ if name.starts_with("system:serviceaccount:") => {
            json!(["system:serviceaccounts", "system:serviceaccounts:kube-system", "system:authenticated"])
        }
        _ => json!(["system:authenticated"]),
    };
    json!({"username": name, "groups": groups})
}

fn user(agent: Agent, setup: &Setup) -> String {
    match agent {
        Agent::Script | Agent::Load(_) | Agent::Kubectl(_) | Agent::Installer => "kubernetes-admin".to_owned(),
        Agent::Scheduler(_) | Agent::ControllerManager(_) => format!("system:{}", agent.name()),
        Agent::Kubelet(node) => {
            let name = setup.nodes.get(node as usize).map_or("", |node| &node.name);
            format!("system:node:{name}")
        }
        Agent::ApiServer(_) => "system:apiserver".to_owned(),
        other => format!("system:serviceaccount:kube-system:{}", other.name()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use protocol::profiles;

    #[test]
    fn a_kubelet_s_user_has_the_name_of_its_node() {
        let setup = Setup::new(1, 2, 1, profiles::laptop());
        assert_eq!(agent_info(Agent::Kubelet(1), &setup)["username"], "system:node:worker-2");
    }
}
