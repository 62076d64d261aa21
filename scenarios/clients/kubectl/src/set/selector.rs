//! `kubectl set selector`.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/kubectl/pkg/cmd/set/set_selector.go.

use serde_json::{Map, Value};

use super::super::builder::infos;
use super::super::errors::Failure;
use super::super::flags::{Args, DryRun, Flag, Takes};
use super::super::replay::{Session, Step, attempt};
use crate::writing;
use crate::{ApiCall, ApiVerb, PatchType, patch, record};

pub(crate) const FLAGS: &[Flag] = &[("resource-version", ' ', Takes::Text)];

pub(crate) fn set_selector(session: &mut Session, args: &Args) -> Step<()> {
    let dry_run = args.dry_run()?;
    let Some((selector, resources)) = args.words.split_last() else {
        return Err(Failure::message("one selector is required").into());
    };
    let labels = labels(selector)?;
    let (infos, mut failures) = infos(session, args, resources)?;
    for info in &infos {
        if info.resource.kind != "Service" {
            failures.push(Failure::message("setting a selector is only supported for Services"));
            continue;
        }
        let mut changed = info.object.clone();
        changed["spec"]["selector"] = Value::Object(labels.clone());
        record::note(args, &mut changed);
        if !dry_run.is_local() {
            let mut body = patch::two_way(info.resource.kind, &info.object, &changed);
            if let Some(version) = args.given("resource-version") {
                body["metadata"]["resourceVersion"] = version.into();
            }
            let call = ApiCall {
                body: Some(body),
                dry_run: dry_run == DryRun::Server,
                field_manager: Some(args.text_or("field-manager", "kubectl-set").into()),
                ..info.call(ApiVerb::Patch(PatchType::StrategicMerge))
            };
            match attempt(session.call(call))? {
                Ok(patched) => changed = patched.clone(),
                Err(failure) => {
                    failures.push(failure);
                    continue;
                }
            }
        }
        writing::print_result(session, args, &info.resource, &changed, "selector updated", dry_run)?;
    }
    Ok(Failure::collect(failures)?)
}

/// The labels of `a=b,c=d`. Services know no other selectors.
fn labels(selector: &str) -> Result<Map<String, Value>, Failure> {
    let label = |part: &str| match part.split_once('=') {
        Some((key, value)) if !key.ends_with('!') && !part.contains(['(', ' ']) => {
            Ok((key.to_string(), value.strip_prefix('=').unwrap_or(value).into()))
        }
        _ => Err(Failure::message(format!("match expression [{part}] not supported on this object"))),
    };
    selector.split(',').filter(|part| !part.is_empty()).map(label).collect()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use crate::testing::fake_server::FakeServer;

    #[test]
    fn the_selector_of_a_service_is_replaced() {
        let mut server = FakeServer::default();
        let service = json!({"kind": "Service", "metadata": {"name": "web"}, "spec": {"selector": {"app": "old"}}});
        server.objects.insert("services/default/web".into(), service);
        assert_eq!(
            server.kubectl("set selector service web tier=front,app=blue").stdout,
            "service/web selector updated\n"
        );
        assert_eq!(server.objects["services/default/web"]["spec"]["selector"], json!({"app": "blue", "tier": "front"}));
        let local = "{apiVersion: v1, kind: Service, metadata: {name: a}}";
        let changed = server.kubectl_with("set selector --local -f - x=y -o yaml", Some(local)).stdout;
        assert!(changed.ends_with("spec:\n  selector:\n    x: \"y\"\n"), "{changed}");
    }
}
