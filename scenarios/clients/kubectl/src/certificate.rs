//! `kubectl certificate approve` and `deny`.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/kubectl/pkg/cmd/certificates/certificates.go.

use api::duration;
use api::json::{list, text};
use api::resources::Resource;
use serde_json::{Value, json};

use super::errors::Failure;
use super::flags::{Args, DryRun, Flag, Takes};
use super::replay::{Session, Step, attempt};
use super::{ApiCall, ApiVerb, manifest, writing};

pub(crate) const FLAGS: &[Flag] = &[("force", ' ', Takes::Bool)];

/// Tries after conflicts – constant; Kubernetes: modifyCertificateCondition, 10.
const MAX_TRIES: usize = 10;

/// A decision about a request.
struct Decision {
    condition: &'static str,
    opposite: &'static str,
    reason: &'static str,
    outcome: &'static str,
}

pub(crate) fn approve(session: &mut Session, args: &Args) -> Step<()> {
    let decision =
        Decision { condition: "Approved", opposite: "Denied", reason: "KubectlApprove", outcome: "approved" };
    decide(session, args, &decision)
}

pub(crate) fn deny(session: &mut Session, args: &Args) -> Step<()> {
    let decision = Decision { condition: "Denied", opposite: "Approved", reason: "KubectlDeny", outcome: "denied" };
    decide(session, args, &decision)
}

fn decide(session: &mut Session, args: &Args, decision: &Decision) -> Step<()> {
    let mut names: Vec<String> =
        args.words.iter().map(|word| word.rsplit('/').next().unwrap_or(word).to_string()).collect();
    let mut failures = Vec::new();
    if manifest::are_given(args) {
        let read = manifest::read(session, args)?;
        names.extend(read.infos.into_iter().map(|info| info.name));
        failures = read.failures;
    } else if names.is_empty() {
        return Err(Failure::message("one or more CSRs must be specified as <name> or -f <filename>").into());
    }
    for name in names {
        match attempt(decide_one(session, args, decision, &name))? {
            Ok(request) => {
                let resource = Resource::CERTIFICATESIGNINGREQUESTS;
                writing::print_result(session, args, &resource, &request, decision.outcome, DryRun::No)?;
            }
            Err(failure) => failures.push(failure),
        }
    }
    Ok(Failure::collect(failures)?)
}

fn decide_one(session: &mut Session, args: &Args, decision: &Decision, name: &str) -> Step<Value> {
    let Decision { condition, opposite, reason, .. } = *decision;
    for tries in 0.. {
        let mut request = session.get(&Resource::CERTIFICATESIGNINGREQUESTS, None, name)?.clone();
        let conditions = list(&request, "/status/conditions");
        let has = |kind: &str| conditions.iter().any(|one| text(one, "/type") == kind);
        if has(opposite) {
            return Err(
                Failure::message(format!("certificate signing request \"{name}\" is already {opposite}")).into()
            );
        }
        let is_decided = has(condition);
        if is_decided && !args.bool("force") {
            return Ok(request);
        }
        if !is_decided {
            let verb = if condition == "Approved" { "approve" } else { "deny" };
            let mut all = conditions.to_vec();
            all.push(json!({
                "type": condition, "status": "True", "reason": reason,
                "message": format!("This CSR was {} by kubectl certificate {verb}.", decision.outcome),
                "lastUpdateTime": duration::rfc3339(session.now()),
            }));
            request["status"]["conditions"] = all.into();
        }
        let call = ApiCall {
            name: Some(name.into()),
            subresource: Some("approval".into()),
            body: Some(request),
            ..Resource::CERTIFICATESIGNINGREQUESTS.call(ApiVerb::Update, None)
        };
        match attempt(session.call(call))? {
            Ok(updated) => return Ok(updated.clone()),
            Err(failure) if failure.is_conflict() && tries < MAX_TRIES => {}
            Err(failure) => return Err(failure.into()),
        }
    }
    Err(Failure::Silent.into())
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use crate::testing::fake_server::FakeServer;

    #[test]
    fn a_request_is_approved_once_and_then_not_denied() {
        let mut server = FakeServer::default();
        server.objects.insert("certificatesigningrequests//jane".into(), json!({"metadata": {"name": "jane"}}));
        let approved = "certificatesigningrequest.certificates.k8s.io/jane approved\n";
        assert_eq!(server.kubectl("certificate approve jane").stdout, approved);
        assert_eq!(server.calls.last().map(String::as_str), Some("update certificatesigningrequests/approval"));
        let condition = &server.objects["certificatesigningrequests//jane"]["status"]["conditions"][0];
        assert_eq!((&condition["type"], &condition["reason"]), (&json!("Approved"), &json!("KubectlApprove")));
        let refused = "error: certificate signing request \"jane\" is already Approved\n";
        assert_eq!(server.kubectl("certificate deny jane").stderr, refused);
    }
}
