//! Who may approve and sign CertificateSigningRequests, and that no client asks for the group `system:masters`.
//!
//! Models: kubernetes v1.36.2 plugin/pkg/admission/certificates/{approval,signing,subjectrestriction}.

use certificates::{Request, Signer};

use crate::rbac;
use crate::write::{Context, Write};
use objects::{Kind, Object};
use protocol::request::Subresource;
use protocol::status::Status;
use protocol::user::MASTERS;

/// Checks what the registry has computed. `current` is missing for a creation.
pub(crate) fn admit_write(context: &Context<'_>, current: Option<&Object>, write: &Write) -> Result<(), Status> {
    let kind = context.request.kind;
    if kind != Kind::CERTIFICATE_REQUEST {
        return Ok(());
    }
    let Some(next) = write.object().or(current).and_then(Object::as_custom) else { return Ok(()) };
    let spec = next.field("spec");
    let signer = spec["signerName"].as_str().unwrap_or_default();
    let refuse = |why: String| Err(Status::forbidden(kind, &next.meta.name, &why));

    let Some(current) = current.and_then(Object::as_custom) else {
        let asked = spec["request"].as_str().and_then(Request::from_base64);
        let is_master = asked.is_some_and(|asked| asked.subject().values("O").iter().any(|group| group == MASTERS));
        if is_master && Signer::named(signer) == Some(Signer::Client) {
            return refuse(format!("use of {signer} signer with {MASTERS} group is not allowed"));
        }
        return Ok(());
    };

    let verb = match context.request.subresource {
        Subresource::Approval => "approve",
        Subresource::Status if current.field("status") != next.field("status") => "sign",
        _ => return Ok(()),
    };
    if may(context, verb, signer) {
        return Ok(());
    }
    refuse(format!("user not permitted to {verb} requests with signerName {signer:?}"))
}

/// A role names the signer, or all of its domain.
fn may(context: &Context<'_>, verb: &str, signer: &str) -> bool {
    let Some(user) = &context.request.options.user else { return true };
    let mut asked = rbac::question(user, verb, context.cache);
    asked.group = Kind::CERTIFICATE_REQUEST.group().to_owned();
    asked.resource = "signers".to_owned();

    let domain = signer.split('/').next().unwrap_or_default();
    [signer.to_owned(), format!("{domain}/*")].into_iter().any(|name| {
        asked.name = name;
        rbac::is_allowed(&asked)
    })
}
