//! `kubectl replace`.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/kubectl/pkg/cmd/replace/replace.go; `deleteAndCreate` of
//! pkg/cmd/apply/patcher.go.

use api::json::text;
use serde_json::Value;

use super::applied::with_last_applied;
use super::errors::Failure;
use super::flags::{Args, DryRun, Flag, Takes};
use super::info::Info;
use super::replay::{Session, Step, attempt};
use super::writing::{unversioned, validation};
use super::{ApiCall, ApiVerb, delete, manifest, raw, record, writing};

pub(crate) const FLAGS: &[Flag] = &[("raw", ' ', Takes::Text)];

/// Interval at which kubectl looks whether a deleted object is gone – constant; Kubernetes: forceReplace, 1 s. [ns]
const INTERVAL: u64 = 1_000_000_000;
/// How long it waits for that without --timeout – constant; Kubernetes: forceReplace, 5 min. [ns]
const TIMEOUT: i64 = 300_000_000_000;

pub(crate) fn replace(session: &mut Session, args: &Args) -> Step<()> {
    if !manifest::are_given(args) {
        return Err(Failure::message("must specify one of -f and -k").into());
    }
    if args.has("raw") {
        return raw::send(session, args, ApiVerb::Update);
    }
    let dry_run = args.dry_run()?;
    let force = args.bool("force");
    let text = match () {
        _ if args.int("grace-period").is_some_and(|seconds| seconds >= 0) && !force => {
            "--grace-period must have --force specified"
        }
        _ if args.duration("timeout").is_some_and(|timeout| timeout != 0) && !force => {
            "--timeout must have --force specified"
        }
        _ if force && dry_run != DryRun::No => "--dry-run can not be used when --force is set",
        _ => "",
    };
    if !text.is_empty() {
        return Err(Failure::message(text).into());
    }
    let mut found = manifest::read(session, args)?;
    if force && found.infos.is_empty() && found.failures.is_empty() {
        return Err(Failure::message("no objects passed to replace").into());
    }
    if force {
        delete::before_replacement(session, args, &found.infos)?;
        for info in &found.infos {
            wait_until_gone(session, args, info)?;
        }
    }
    for info in &found.infos {
        let replaced = match force {
            true => attempt(create_again(session, args, info))?,
            false => attempt(replace_one(session, args, info, dry_run))?,
        };
        match replaced {
            Ok(object) => writing::print_result(session, args, &info.resource, &object, "replaced", dry_run)?,
            Err(failure) => found.failures.push(failure),
        }
    }
    Ok(Failure::collect(found.failures)?)
}

/// The object to send.
fn prepared(args: &Args, info: &Info) -> Value {
    let mut object = info.object.clone();
    if args.bool("save-config") {
        object = with_last_applied(&object);
    }
    record::note(args, &mut object);
    object
}

fn replace_one(session: &mut Session, args: &Args, info: &Info, dry_run: DryRun) -> Step<Value> {
    let mut object = prepared(args, info);
    if dry_run.is_local() {
        return Ok(object);
    }
    if text(&object, "/metadata/resourceVersion").is_empty() {
        // A manifest without a resourceVersion gets that of the live object: the update is unconditional.
        if let Ok(live) = attempt(session.get(&info.resource, info.namespace.as_deref(), &info.name))? {
            object["metadata"]["resourceVersion"] = text(live, "/metadata/resourceVersion").into();
        }
    }
    let call = ApiCall {
        body: Some(object),
        subresource: args.given("subresource"),
        dry_run: dry_run == DryRun::Server,
        field_manager: Some(args.text_or("field-manager", "kubectl-replace").into()),
        field_validation: Some(validation(args).into()),
        ..info.call(ApiVerb::Update)
    };
    let replaced = attempt(session.call(call))?;
    Ok(replaced.map_err(|failure| failure.with_source("replacing", &info.source))?.clone())
}

/// Looks every second whether a deleted object is gone.
fn wait_until_gone(session: &mut Session, args: &Args, info: &Info) -> Step<()> {
    let timeout = args.duration("timeout").filter(|timeout| *timeout > 0).unwrap_or(TIMEOUT);
    let deadline = session.now().saturating_add(timeout);
    loop {
        match attempt(session.get(&info.resource, info.namespace.as_deref(), &info.name))? {
            Err(failure) if failure.is_not_found() => return Ok(()),
            Err(failure) => return Err(failure.into()),
            Ok(_) if session.now() >= deadline => {
                return Err(Failure::message("timed out waiting for the condition").into());
            }
            Ok(_) => session.sleep(INTERVAL)?,
        }
    }
}

fn create_again(session: &mut Session, args: &Args, info: &Info) -> Step<Value> {
    let call = ApiCall {
        body: Some(unversioned(prepared(args, info))),
        field_manager: Some(args.text_or("field-manager", "kubectl-replace").into()),
        field_validation: Some(validation(args).into()),
        ..info.resource.call(ApiVerb::Create, info.namespace.as_deref())
    };
    session.call(call).cloned()
}

/// `apply --force`: deletes an object that cannot be patched and creates it again.
pub(crate) fn recreate(session: &mut Session, args: &Args, info: &Info, object: &Value) -> Step<Value> {
    delete::delete_quietly(session, args, info)?;
    wait_until_gone(session, args, info)?;
    let call = ApiCall {
        body: Some(unversioned(object.clone())),
        field_manager: Some(args.text_or("field-manager", "kubectl-client-side-apply").into()),
        ..info.resource.call(ApiVerb::Create, info.namespace.as_deref())
    };
    session.call(call).cloned()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use crate::testing::fake_server::FakeServer;

    #[test]
    fn force_deletes_the_object_and_creates_it_again() {
        let mut server = FakeServer::default();
        let manifest =
            |value: &str| format!("{{apiVersion: v1, kind: ConfigMap, metadata: {{name: a}}, data: {{x: {value}}}}}");
        server.kubectl_with("create -f -", Some(&manifest("old")));
        let before = server.objects["configmaps/default/a"]["metadata"]["uid"].clone();
        let answer = server.kubectl_with("replace --force -f -", Some(&manifest("new")));
        assert_eq!(answer.stdout, "configmap \"a\" deleted from default namespace\nconfigmap/a replaced\n");
        let object = &server.objects["configmaps/default/a"];
        assert_ne!(object["metadata"]["uid"], before);
        assert_eq!(object["data"], json!({"x": "new"}));
        let refused = server.kubectl_with("replace --grace-period=0 -f -", Some(&manifest("new"))).stderr;
        assert_eq!(refused, "error: --grace-period must have --force specified\n");
    }
}
