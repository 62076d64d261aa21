//! The signers of the controller manager, and which names and usages each accepts.
//!
//! Models: kubernetes v1.36.2 pkg/controller/certificates/signer/signer.go, pkg/apis/certificates/helpers.go.

use x509_cert::ext::pkix::name::GeneralName;

use super::Request;

const CLIENT: &str = "client auth";
const SERVER: &str = "server auth";
const SIGNATURE: &str = "digital signature";
const ENCIPHERMENT: &str = "key encipherment";

/// A `spec.signerName` for which the cluster signs.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Signer {
    Client,
    KubeletClient,
    KubeletServing,
    Legacy,
}

/// Why a signer refuses a request, as its condition `Failed` says.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
pub enum SignerError {
    #[error("unable to parse or verify the certificate request")]
    Unreadable,
    #[error("invalid usage for client certificate: {0}")]
    ClientUsage(String),
    #[error("missing required usage for client certificate: client auth")]
    NoClientUsage,
    #[error("subject organization is not system:nodes")]
    Organization,
    #[error("subject common name does not begin with system:node:")]
    CommonName,
    #[error("DNS or IP subjectAltName is required")]
    NoHost,
    #[error("{0} subjectAltNames are not allowed")]
    AlternativeName(&'static str),
    #[error("usages did not match [{}]", .0.join(" "))]
    Usages([&'static str; 3]),
}

impl Signer {
    pub fn named(name: &str) -> Option<Self> {
        match name.strip_prefix("kubernetes.io/")? {
            "kube-apiserver-client" => Some(Signer::Client),
            "kube-apiserver-client-kubelet" => Some(Signer::KubeletClient),
            "kubelet-serving" => Some(Signer::KubeletServing),
            "legacy-unknown" => Some(Signer::Legacy),
            _ => None,
        }
    }

    /// Refuses a request that this signer is not meant for.
    pub fn check(self, request: &Request, usages: &[&str]) -> Result<(), SignerError> {
        match self {
            Signer::Client => check_client(usages),
            Signer::KubeletClient => check_kubelet(request, usages, [CLIENT, SIGNATURE, ENCIPHERMENT]),
            Signer::KubeletServing => check_kubelet(request, usages, [SIGNATURE, ENCIPHERMENT, SERVER]),
            Signer::Legacy => Ok(()),
        }
    }
}

fn check_client(usages: &[&str]) -> Result<(), SignerError> {
    if let Some(other) = usages.iter().find(|usage| ![CLIENT, SIGNATURE, ENCIPHERMENT].contains(usage)) {
        return Err(SignerError::ClientUsage((*other).to_owned()));
    }
    if usages.contains(&CLIENT) { Ok(()) } else { Err(SignerError::NoClientUsage) }
}

fn check_kubelet(request: &Request, usages: &[&str], wanted: [&'static str; 3]) -> Result<(), SignerError> {
    let subject = request.subject();
    if subject.values("O") != ["system:nodes"] {
        return Err(SignerError::Organization);
    }

    let serves = wanted.contains(&SERVER);
    let is_host = |kind: &str| matches!(kind, "DNS" | "IP");
    let kinds: Vec<&str> = request.extensions().alternative_names().iter().filter_map(kind_of).collect();
    if serves && !kinds.iter().any(|kind| is_host(kind)) {
        return Err(SignerError::NoHost);
    }
    if let Some(kind) = kinds.into_iter().filter(|kind| !(serves && is_host(kind))).min() {
        return Err(SignerError::AlternativeName(kind));
    }
    if !subject.common_name().starts_with("system:node:") {
        return Err(SignerError::CommonName);
    }

    // Only RSA keys encipher, so that usage may be missing.
    let has_all = wanted.iter().all(|usage| *usage == ENCIPHERMENT || usages.contains(usage));
    let has_others = usages.iter().any(|usage| !wanted.contains(usage));
    if has_all && !has_others { Ok(()) } else { Err(SignerError::Usages(wanted)) }
}

fn kind_of(name: &GeneralName) -> Option<&'static str> {
    match name {
        GeneralName::DnsName(_) => Some("DNS"),
        GeneralName::Rfc822Name(_) => Some("Email"),
        GeneralName::IpAddress(_) => Some("IP"),
        GeneralName::UniformResourceIdentifier(_) => Some("URI"),
        _ => None,
    }
}
