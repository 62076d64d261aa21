//! `--record`: the command line in the annotation of the change cause, which `rollout history` shows.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/cli-runtime/pkg/genericclioptions/record_flags.go.

use serde_json::{Value, json};

use super::flags::{Args, DryRun};
use super::info::Info;
use super::replay::{Session, Step, attempt};
use super::{ApiCall, ApiVerb, PatchType};

pub(crate) const CHANGE_CAUSE: &str = "kubernetes.io/change-cause";

/// Notes the command in an object that is about to be sent.
pub(crate) fn note(args: &Args, object: &mut Value) {
    if let Some(cause) = args.change_cause() {
        if !object["metadata"]["annotations"].is_object() {
            object["metadata"]["annotations"] = json!({});
        }
        object["metadata"]["annotations"][CHANGE_CAUSE] = cause.into();
    }
}

/// Notes the command in an object that has been changed, with a patch of its own. A failure is ignored.
pub(crate) fn note_afterwards(session: &mut Session, args: &Args, info: &Info, dry_run: DryRun) -> Step<()> {
    let Some(cause) = args.change_cause().filter(|_| dry_run == DryRun::No) else { return Ok(()) };
    let body = Some(json!({"metadata": {"annotations": {CHANGE_CAUSE: cause}}}));
    attempt(session.call(ApiCall { body, ..info.call(ApiVerb::Patch(PatchType::Merge)) }))?.ok();
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::CHANGE_CAUSE;
    use crate::testing::fake_server::FakeServer;

    #[test]
    fn the_command_is_the_change_cause_of_its_object() {
        let mut server = FakeServer::default();
        server.kubectl("create deployment web --image=nginx:1.25");
        let changed = server.kubectl("set image deployment/web nginx=nginx:1.26 --record");
        let notice = "Flag --record has been deprecated, --record will be removed in the future\n";
        assert_eq!((changed.stderr.as_str(), changed.exit_code), (notice, 0));
        let annotations = &server.objects["deployments/default/web"]["metadata"]["annotations"];
        assert_eq!(annotations[CHANGE_CAUSE], "kubectl set image deployment/web nginx=nginx:1.26 --record=true");
    }
}
