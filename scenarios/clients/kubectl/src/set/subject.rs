//! `kubectl set subject`.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/kubectl/pkg/cmd/set/set_subject.go.

use api::json::list;
use api::resources::RBAC;
use serde_json::{Value, json};

use super::super::builder::infos;
use super::super::errors::Failure;
use super::super::flags::{Args, Flag, Takes};
use super::super::replay::{Session, Step, attempt};
use super::{Change, send};

pub(crate) const FLAGS: &[Flag] =
    &[("user", ' ', Takes::Array), ("group", ' ', Takes::Array), ("serviceaccount", ' ', Takes::Array)];

pub(crate) fn set_subject(session: &mut Session, args: &Args) -> Step<()> {
    let dry_run = args.dry_run()?;
    let (infos, mut failures) = infos(session, args, &args.words)?;
    Failure::collect(std::mem::take(&mut failures))?;
    let subjects = subjects(args, session.globals.namespace())?;
    let change = Change { outcome: "subjects updated", refused: "failed to patch subjects to rolebinding:" };
    for info in &infos {
        if !matches!(info.resource.kind, "RoleBinding" | "ClusterRoleBinding") {
            let text = "setting subjects is only supported for RoleBinding/ClusterRoleBinding";
            failures.push(Failure::message(format!("error: {}/{} {text}\n", info.resource.plural, info.name)));
            continue;
        }
        let mut all = list(&info.object, "/subjects").to_vec();
        all.extend(subjects.iter().filter(|subject| !list(&info.object, "/subjects").contains(subject)).cloned());
        let mut changed = info.object.clone();
        changed["subjects"] = all.into();
        if let Err(failure) = attempt(send(session, args, info, changed, &change, dry_run))? {
            failures.push(failure);
        }
    }
    Ok(Failure::collect(failures)?)
}

/// The subjects of the flags: users, groups, service accounts, each sorted.
fn subjects(args: &Args, namespace: &str) -> Result<Vec<Value>, Failure> {
    let sorted = |flag: &str| {
        let mut names = args.list(flag);
        names.sort();
        names.dedup();
        names
    };
    let mut subjects = Vec::new();
    for (flag, kind) in [("user", "User"), ("group", "Group")] {
        subjects.extend(sorted(flag).iter().map(|name| json!({"apiGroup": RBAC, "kind": kind, "name": name})));
    }
    for account in sorted("serviceaccount") {
        let Some((place, name)) = account.split_once(':').filter(|(_, name)| !name.is_empty() && !name.contains(':'))
        else {
            return Err(Failure::message("serviceaccount must be <namespace>:<name>"));
        };
        let place = if place.is_empty() { namespace } else { place };
        subjects.push(json!({"kind": "ServiceAccount", "name": name, "namespace": place}));
    }
    match subjects.is_empty() {
        true => Err(Failure::message("you must specify at least one value of user, group or serviceaccount")),
        false => Ok(subjects),
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use crate::testing::fake_server::FakeServer;

    #[test]
    fn subjects_are_added_to_a_binding() {
        let mut server = FakeServer::default();
        server.kubectl("create clusterrolebinding readers --clusterrole=view --group=dev");
        let answer = server.kubectl("set subject clusterrolebinding readers --user=jane --group=dev");
        assert_eq!(answer.stdout, "clusterrolebinding.rbac.authorization.k8s.io/readers subjects updated\n");
        let subjects = &server.objects["clusterrolebindings//readers"]["subjects"];
        assert_eq!((&subjects[0]["name"], &subjects[1]["name"]), (&json!("dev"), &json!("jane")));
    }
}
