//! An image pull as a kubelet asks for it, and the ways in which it fails.
//!
//! Models: the texts of containerd v2 core/remotes/docker/resolver.go, wrapped as kubernetes v1.36.2
//! staging/src/k8s.io/cri-client/pkg/remote_image.go passes them on: without the code where that is Unknown.

use kernel::{Duration, hash_bytes};
use objects::{Name, UidWords};

/// An image pull of a node.
#[derive(Clone, Debug)]
pub struct PullRequest {
    pub node: u32,
    /// The boot of the node's machine.
    pub boot: u32,
    pub pod: UidWords,
    /// The full name of the image.
    pub image: Name,
    /// Whether the image's name marks it as missing.
    pub missing: bool,
    /// Duration of the pull without a fault.
    pub takes: Duration,
    /// Bytes to transfer.
    pub bytes: u64,
    /// Time until the registry responds that an image is missing.
    pub refusal: Duration,
    /// Set if the image is private, and the pod has no login for it.
    pub denial: Option<Failure>,
}

/// Why a pull fails.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Failure {
    NotFound,
    Timeout,
    /// The connection was refused.
    Refused,
    TooManyRequests,
    /// The image is private, and the pod has no credentials for its registry.
    NoLogin,
    /// The registry accepts none of the pod's credentials.
    WrongLogin,
}

impl Failure {
    /// The error of a pull as the kubelet gets it from the container runtime; `image` is the full name.
    pub fn text(self, image: &str) -> String {
        let (host, rest) = image.split_once('/').unwrap_or(("docker.io", image));
        let (repository, tag) = rest.rsplit_once(':').unwrap_or((rest, "latest"));
        let server = if host == "docker.io" { "registry-1.docker.io" } else { host };
        let (name, port) = server.rsplit_once(':').unwrap_or((server, "443"));
        // An address of the block reserved for documentation, derived from the host name.
        let address = format!("203.0.113.{}:{port}", 1 + hash_bytes(name.as_bytes()) % 254);
        let pull = format!("failed to pull and unpack image \"{image}\": ");
        let resolve = format!("{pull}failed to resolve reference \"{image}\": ");
        let url = format!("https://{server}/v2/{repository}/manifests");
        match self {
            Failure::NotFound => format!("rpc error: code = NotFound desc = {resolve}{image}: not found"),
            Failure::Timeout => format!(
                "rpc error: code = DeadlineExceeded desc = {resolve}failed to do request: Head \"{url}/{tag}\": dial tcp \
                 {address}: i/o timeout"
            ),
            Failure::Refused => format!(
                "{resolve}failed to do request: Head \"{url}/{tag}\": dial tcp {address}: connect: connection refused"
            ),
            Failure::NoLogin => format!(
                "{resolve}pull access denied, repository does not exist or may require authorization: authorization \
                 failed: no basic auth credentials"
            ),
            Failure::WrongLogin => {
                format!("{resolve}unexpected status from HEAD request to {url}/{tag}: 401 Unauthorized")
            }
            Failure::TooManyRequests => {
                let word = |n: u64| kernel::hash_words(&[hash_bytes(image.as_bytes()), n]);
                let digest = format!("sha256:{:016x}{:016x}{:016x}{:016x}", word(5), word(6), word(7), word(8));
                let hint = match host {
                    "docker.io" => {
                        "You have reached your unauthenticated pull rate limit. https://www.docker.com/increase-rate-limit"
                    }
                    _ => "too many requests",
                };
                format!(
                    "{pull}failed to copy: httpReadSeeker: failed open: unexpected status code {url}/{digest}: 429 Too Many \
                     Requests - Server message: toomanyrequests: {hint}"
                )
            }
        }
    }
}
