//! The commands with their flags.
//!
//! Models: the tree of commands in kubernetes v1.36.2 staging/src/k8s.io/kubectl/pkg/cmd/cmd.go.

use std::collections::BTreeMap;

use super::config::{change, view};
use super::flags::{Args, FILES, Flag, PRINT, RECORD};
use super::replay::{Session, Step};
use super::{
    api_resources, apply, attach, auth, autoscale, certificate, cordon, cp, create, debug, delete, describe, diff_verb,
    drain, dump, edit, events_verb, exec, explain, expose, forward, get, information, kustomize, label, last_applied,
    logs, patch_verb, reconcile, replace, rollout, run, scale, set, taint, top, wait,
};

type Verb = fn(&mut Session, &Args) -> Step<()>;

pub(crate) struct Command {
    pub words: &'static [&'static str],
    pub flags: &'static [&'static [Flag]],
    pub verb: Verb,
}

pub(crate) const COMMANDS: &[Command] = &[
    Command { words: &["get"], flags: &[get::FLAGS, FILES], verb: get::get },
    Command { words: &["describe"], flags: &[describe::FLAGS, FILES], verb: describe::describe },
    Command {
        words: &["create"],
        flags: &[create::FLAGS, create::FILE_FLAGS, FILES, PRINT, RECORD],
        verb: create::from_files,
    },
    Command { words: &["create", "namespace"], flags: &[create::FLAGS, PRINT], verb: create::namespace },
    Command {
        words: &["create", "deployment"],
        flags: &[create::FLAGS, create::workload::DEPLOYMENT_FLAGS, PRINT],
        verb: create::workload::deployment,
    },
    Command {
        words: &["create", "job"],
        flags: &[create::FLAGS, create::workload::JOB_FLAGS, PRINT],
        verb: create::workload::job,
    },
    Command {
        words: &["create", "cronjob"],
        flags: &[create::FLAGS, create::workload::CRON_JOB_FLAGS, PRINT],
        verb: create::workload::cron_job,
    },
    Command {
        words: &["create", "configmap"],
        flags: &[create::FLAGS, create::config::DATA_FLAGS, PRINT],
        verb: create::config::config_map,
    },
    Command {
        words: &["create", "serviceaccount"],
        flags: &[create::FLAGS, PRINT],
        verb: create::config::service_account,
    },
    Command {
        words: &["create", "token"],
        flags: &[create::FLAGS, create::config::TOKEN_FLAGS, PRINT],
        verb: create::config::token,
    },
    Command {
        words: &["create", "secret", "generic"],
        flags: &[create::FLAGS, create::config::DATA_FLAGS, create::secret::GENERIC_FLAGS, PRINT],
        verb: create::secret::generic,
    },
    Command {
        words: &["create", "secret", "docker-registry"],
        flags: &[create::FLAGS, create::secret::DOCKER_FLAGS, PRINT],
        verb: create::secret::docker_registry,
    },
    Command {
        words: &["create", "secret", "tls"],
        flags: &[create::FLAGS, create::secret::TLS_FLAGS, PRINT],
        verb: create::secret::tls,
    },
    Command {
        words: &["create", "service", "clusterip"],
        flags: &[create::FLAGS, create::service::FLAGS, create::service::CLUSTER_IP_FLAGS, PRINT],
        verb: create::service::cluster_ip,
    },
    Command {
        words: &["create", "service", "nodeport"],
        flags: &[create::FLAGS, create::service::FLAGS, create::service::NODE_PORT_FLAGS, PRINT],
        verb: create::service::node_port,
    },
    Command {
        words: &["create", "service", "loadbalancer"],
        flags: &[create::FLAGS, create::service::FLAGS, PRINT],
        verb: create::service::load_balancer,
    },
    Command {
        words: &["create", "service", "externalname"],
        flags: &[create::FLAGS, create::service::FLAGS, create::service::EXTERNAL_NAME_FLAGS, PRINT],
        verb: create::service::external_name,
    },
    Command {
        words: &["create", "ingress"],
        flags: &[create::FLAGS, create::ingress::FLAGS, PRINT],
        verb: create::ingress::ingress,
    },
    Command {
        words: &["create", "quota"],
        flags: &[create::FLAGS, create::policy::QUOTA_FLAGS, PRINT],
        verb: create::policy::quota,
    },
    Command {
        words: &["create", "poddisruptionbudget"],
        flags: &[create::FLAGS, create::policy::BUDGET_FLAGS, PRINT],
        verb: create::policy::budget,
    },
    Command {
        words: &["create", "priorityclass"],
        flags: &[create::FLAGS, create::policy::PRIORITY_CLASS_FLAGS, PRINT],
        verb: create::policy::priority_class,
    },
    Command {
        words: &["create", "role"],
        flags: &[create::FLAGS, create::rbac::ROLE_FLAGS, PRINT],
        verb: create::rbac::role,
    },
    Command {
        words: &["create", "clusterrole"],
        flags: &[create::FLAGS, create::rbac::ROLE_FLAGS, create::rbac::CLUSTER_ROLE_FLAGS, PRINT],
        verb: create::rbac::cluster_role,
    },
    Command {
        words: &["create", "rolebinding"],
        flags: &[create::FLAGS, create::rbac::BINDING_FLAGS, create::rbac::ROLE_BINDING_FLAGS, PRINT],
        verb: create::rbac::role_binding,
    },
    Command {
        words: &["create", "clusterrolebinding"],
        flags: &[create::FLAGS, create::rbac::BINDING_FLAGS, PRINT],
        verb: create::rbac::cluster_role_binding,
    },
    Command { words: &["apply"], flags: &[apply::FLAGS, FILES, PRINT, RECORD], verb: apply::apply },
    Command { words: &["apply", "view-last-applied"], flags: &[last_applied::FLAGS, FILES], verb: last_applied::view },
    Command {
        words: &["apply", "edit-last-applied"],
        flags: &[last_applied::FLAGS, FILES],
        verb: last_applied::refuse,
    },
    Command { words: &["apply", "set-last-applied"], flags: &[last_applied::FLAGS, FILES], verb: last_applied::refuse },
    Command { words: &["diff"], flags: &[diff_verb::FLAGS, FILES], verb: diff_verb::diff },
    Command {
        words: &["replace"],
        flags: &[apply::FLAGS, replace::FLAGS, FILES, PRINT, RECORD],
        verb: replace::replace,
    },
    Command { words: &["run"], flags: &[run::FLAGS, PRINT, RECORD], verb: run::run_pod },
    Command { words: &["expose"], flags: &[expose::FLAGS, FILES, PRINT, RECORD], verb: expose::expose },
    Command { words: &["scale"], flags: &[scale::FLAGS, FILES, PRINT, RECORD], verb: scale::scale },
    Command { words: &["autoscale"], flags: &[autoscale::FLAGS, FILES, PRINT, RECORD], verb: autoscale::autoscale },
    Command { words: &["set", "image"], flags: &[set::FLAGS, FILES, PRINT, RECORD], verb: set::image::set_image },
    Command { words: &["set", "env"], flags: &[set::FLAGS, set::env::FLAGS, FILES, PRINT], verb: set::env::set_env },
    Command {
        words: &["set", "resources"],
        flags: &[set::FLAGS, set::resources::FLAGS, FILES, PRINT, RECORD],
        verb: set::resources::set_resources,
    },
    Command {
        words: &["set", "serviceaccount"],
        flags: &[set::FLAGS, FILES, PRINT, RECORD],
        verb: set::account::set_service_account,
    },
    Command { words: &["rollout", "status"], flags: &[rollout::FLAGS, FILES], verb: rollout::status::status },
    Command { words: &["rollout", "undo"], flags: &[rollout::FLAGS, FILES, PRINT], verb: rollout::undo::undo },
    Command { words: &["rollout", "history"], flags: &[rollout::FLAGS, FILES, PRINT], verb: rollout::history::history },
    Command { words: &["rollout", "pause"], flags: &[rollout::FLAGS, FILES, PRINT], verb: rollout::pause::pause },
    Command { words: &["rollout", "resume"], flags: &[rollout::FLAGS, FILES, PRINT], verb: rollout::pause::resume },
    Command { words: &["rollout", "restart"], flags: &[rollout::FLAGS, FILES, PRINT], verb: rollout::pause::restart },
    Command { words: &["delete"], flags: &[delete::FLAGS, FILES], verb: delete::delete },
    Command { words: &["cordon"], flags: &[cordon::FLAGS], verb: cordon::cordon },
    Command { words: &["uncordon"], flags: &[cordon::FLAGS], verb: cordon::uncordon },
    Command { words: &["drain"], flags: &[drain::FLAGS], verb: drain::drain },
    Command { words: &["label"], flags: &[label::FLAGS, FILES, PRINT, RECORD], verb: label::label },
    Command { words: &["annotate"], flags: &[label::FLAGS, FILES, PRINT, RECORD], verb: label::annotate },
    Command { words: &["taint"], flags: &[taint::FLAGS, PRINT], verb: taint::taint },
    Command { words: &["wait"], flags: &[wait::FLAGS, FILES], verb: wait::wait },
    Command { words: &["patch"], flags: &[patch_verb::FLAGS, FILES, PRINT, RECORD], verb: patch_verb::patch },
    Command { words: &["events"], flags: &[events_verb::FLAGS], verb: events_verb::events },
    Command { words: &["logs"], flags: &[logs::FLAGS], verb: logs::logs },
    Command { words: &["exec"], flags: &[exec::FLAGS], verb: exec::exec },
    Command { words: &["attach"], flags: &[attach::FLAGS], verb: attach::attach },
    Command { words: &["cp"], flags: &[cp::FLAGS], verb: cp::cp },
    Command { words: &["debug"], flags: &[debug::FLAGS], verb: debug::debug },
    Command { words: &["port-forward"], flags: &[forward::FLAGS], verb: forward::port_forward },
    Command { words: &["proxy"], flags: &[forward::PROXY_FLAGS], verb: forward::proxy },
    Command { words: &["api-resources"], flags: &[api_resources::FLAGS], verb: api_resources::api_resources },
    Command { words: &["api-versions"], flags: &[], verb: api_resources::api_versions },
    Command { words: &["completion"], flags: &[], verb: information::completion },
    Command { words: &["version"], flags: &[information::VERSION_FLAGS], verb: information::version },
    Command { words: &["config", "current-context"], flags: &[], verb: view::current_context },
    Command { words: &["config", "get-contexts"], flags: &[view::CONTEXT_FLAGS], verb: view::contexts },
    Command { words: &["config", "get-clusters"], flags: &[], verb: view::clusters },
    Command { words: &["config", "get-users"], flags: &[], verb: view::users },
    Command { words: &["config", "view"], flags: &[view::VIEW_FLAGS, PRINT], verb: view::view },
    Command { words: &["config", "use-context"], flags: &[], verb: change::use_context },
    Command { words: &["config", "set-context"], flags: &[change::SET_CONTEXT_FLAGS], verb: change::set_context },
    Command { words: &["config", "set-cluster"], flags: &[change::SET_CLUSTER_FLAGS], verb: change::set_cluster },
    Command {
        words: &["config", "set-credentials"],
        flags: &[change::SET_CREDENTIALS_FLAGS],
        verb: change::set_credentials,
    },
    Command { words: &["config", "delete-context"], flags: &[], verb: change::delete_context },
    Command { words: &["config", "delete-cluster"], flags: &[], verb: change::delete_cluster },
    Command { words: &["config", "delete-user"], flags: &[], verb: change::delete_user },
    Command { words: &["config", "rename-context"], flags: &[], verb: change::rename_context },
    Command { words: &["config", "set"], flags: &[change::SET_FLAGS], verb: change::set },
    Command { words: &["config", "unset"], flags: &[], verb: change::unset },
    Command {
        words: &["certificate", "approve"],
        flags: &[certificate::FLAGS, FILES, PRINT],
        verb: certificate::approve,
    },
    Command { words: &["certificate", "deny"], flags: &[certificate::FLAGS, FILES, PRINT], verb: certificate::deny },
    Command { words: &["kustomize"], flags: &[kustomize::FLAGS], verb: kustomize::print },
    Command { words: &["explain"], flags: &[explain::FLAGS], verb: explain::explain },
    Command { words: &["edit"], flags: &[edit::FLAGS, FILES, PRINT, RECORD], verb: edit::edit },
    Command { words: &["auth", "reconcile"], flags: &[reconcile::FLAGS, FILES, PRINT], verb: reconcile::reconcile },
    Command {
        words: &["set", "selector"],
        flags: &[set::FLAGS, set::selector::FLAGS, FILES, PRINT, RECORD],
        verb: set::selector::set_selector,
    },
    Command {
        words: &["set", "subject"],
        flags: &[set::FLAGS, set::subject::FLAGS, FILES, PRINT],
        verb: set::subject::set_subject,
    },
    Command { words: &["cluster-info", "dump"], flags: &[dump::FLAGS, PRINT], verb: dump::dump },
    Command { words: &["cluster-info"], flags: &[], verb: information::cluster_info },
    Command { words: &["auth", "can-i"], flags: &[auth::CAN_I_FLAGS], verb: auth::can_i },
    Command { words: &["auth", "whoami"], flags: &[auth::WHOAMI_FLAGS], verb: auth::whoami },
    Command { words: &["top", "node"], flags: &[information::TOP_FLAGS], verb: top::nodes },
    Command { words: &["top", "pod"], flags: &[information::TOP_FLAGS], verb: top::pods },
];

/// Rows of the table that only say that they are not simulated.
const REFUSED: &[&[&str]] = &[&["apply", "edit-last-applied"], &["apply", "set-last-applied"]];

/// The long flags of the command that begins with these words, and those of all commands.
pub fn flag_names(words: &[&str]) -> Vec<&'static str> {
    let fitting = COMMANDS.iter().filter(|command| words.starts_with(command.words));
    let own = fitting.max_by_key(|command| command.words.len()).map_or(&[][..], |command| command.flags);
    own.iter().copied().flatten().chain(super::flags::GLOBAL).map(|flag| flag.0).collect()
}

/// The implemented verbs, each with its subcommands such as `secret tls`; both sorted.
pub fn verbs() -> BTreeMap<&'static str, Vec<String>> {
    let mut verbs: BTreeMap<&str, Vec<String>> = BTreeMap::new();
    for command in COMMANDS.iter().filter(|command| !REFUSED.contains(&command.words)) {
        let Some((verb, rest)) = command.words.split_first() else { continue };
        verbs.entry(verb).or_default().extend((!rest.is_empty()).then(|| rest.join(" ")));
    }
    verbs.values_mut().for_each(|subcommands| subcommands.sort());
    verbs
}

/// Aliases of subcommands: parent command, alias, name.
pub(crate) const ALIASES: &[(&str, &str, &str)] = &[
    ("config", "use", "use-context"),
    ("create", "cj", "cronjob"),
    ("create", "cm", "configmap"),
    ("create", "deploy", "deployment"),
    ("create", "ing", "ingress"),
    ("create", "ns", "namespace"),
    ("create", "pc", "priorityclass"),
    ("create", "pdb", "poddisruptionbudget"),
    ("create", "resourcequota", "quota"),
    ("create", "sa", "serviceaccount"),
    ("create", "svc", "service"),
    ("set", "sa", "serviceaccount"),
    ("top", "no", "node"),
    ("top", "nodes", "node"),
    ("top", "po", "pod"),
    ("top", "pods", "pod"),
];

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn verbs_are_listed_with_their_implemented_subcommands() {
        let verbs = verbs();
        assert!(verbs["get"].is_empty() && !verbs.contains_key("plugin"));
        assert_eq!(verbs["auth"], ["can-i", "reconcile", "whoami"]);
        assert_eq!(verbs["apply"], ["view-last-applied"]);
        assert!(verbs["create"].contains(&"secret tls".to_owned()));
    }
}
