//! Whether a port speaks TLS, as the description of an image or a simulated server says.
//!
//! Models: the answers of Go's net/http to a client with the other scheme.
//! Left out, with the assumption `pod-certificate`: the certificate of such a port.

use container::{HttpReply, HttpRequest, NetError, Reply};
use k8s_openapi::api::core::v1 as api;
use objects::Kind;
use protocol::assumption::{AssumptionKind, object_name};
use protocol::kubelet::{Outcome, ProbeKind};

use super::port_of;
use crate::Context;
use crate::state::PodWorker;

pub(super) fn uses_tls(probe: &api::Probe) -> bool {
    probe.http_get.as_ref().is_some_and(|get| get.scheme.as_deref() == Some("HTTPS"))
}

impl PodWorker {
    /// `None` if no description says so. `n` is the container that has the port, unless another one declares it.
    fn is_described_as_tls(&self, n: usize, port: u16, ctx: &Context<'_, '_>) -> Option<bool> {
        let find_ports = |n: usize| ctx.setup.kubelet.images.find_traits(&self.locate(n).1.image)?.tls_ports.as_ref();
        (0..self.first_ephemeral()).find_map(find_ports)?;
        let server = self.owners(port.into()).first().copied().unwrap_or(n);
        Some(find_ports(server)?.contains(&port))
    }

    /// Whether a simulated server speaks TLS at a port; `None` if no such server knows the port. A server that is
    /// assumed to work is ignored, because it may lack its real configuration.
    fn is_simulated_as_tls(&self, port: u16) -> Option<bool> {
        let runs = self.containers().map(|container| &container.program).filter(|run| !run.is_trusted);
        let open = runs.filter_map(|run| run.inside.as_deref()).filter(|inside| !inside.is_namesake);
        open.filter_map(|inside| inside.container.speaks_tls(port)).next()
    }

    /// What a client gets from a port of the n-th container if it uses the wrong scheme.
    pub(crate) fn refuse_scheme(&self, n: usize, port: u16, is_tls: bool, ctx: &Context<'_, '_>) -> Option<Reply> {
        match (is_tls, self.is_described_as_tls(n, port, ctx)) {
            (true, Some(false)) => Some(Reply::Failed(NetError::NotTls)),
            (true, None) if self.is_simulated_as_tls(port) == Some(false) => Some(Reply::Failed(NetError::NotTls)),
            // Answer here only for a described image. A simulated server refuses plain HTTP in its own words.
            (false, Some(true)) => {
                let body = b"Client sent an HTTP request to an HTTPS server.\n".to_vec();
                Some(Reply::Http(HttpReply { status: 400, body, ..HttpReply::default() }))
            }
            _ => None,
        }
    }

    /// The pod takes a request. Reports it if its client would have checked the pod's certificate.
    pub(crate) fn report_unchecked_certificate(&self, request: &HttpRequest, ctx: &mut Context<'_, '_>) {
        if request.tls && request.headers.iter().any(|(name, _)| name == ":cacert") {
            let report = AssumptionKind::PodCertificate.about(object_name(Kind::Pod, &self.object.key()));
            report.subject(&request.host).report(ctx.out);
        }
    }

    /// As [`PodWorker::refuse_scheme`], for a probe of the n-th container.
    pub(super) fn refuse_probe(&self, n: usize, probe: &api::Probe, ctx: &Context<'_, '_>) -> Option<Outcome> {
        if probe.http_get.is_none() && probe.grpc.is_none() {
            return None;
        }
        Some(match self.refuse_scheme(n, port_of(probe, self.spec_of(n)?)?, uses_tls(probe), ctx)? {
            // The kubelet's gRPC client has no TLS, and never gets a connection.
            _ if probe.grpc.is_some() => Outcome::Refused,
            Reply::Http(reply) => Outcome::Status(reply.status),
            _ => Outcome::NotTls,
        })
    }

    /// A probe of the n-th container has succeeded: reports if nothing has checked its scheme.
    pub(super) fn report_unchecked_scheme(&self, n: usize, which: ProbeKind, ctx: &mut Context<'_, '_>) {
        let Some(spec) = self.spec_of(n) else { return };
        if let Some(probe) = which.of(spec).filter(|probe| uses_tls(probe))
            && let Some(port) = port_of(probe, spec)
            && self.is_described_as_tls(n, port, ctx).or_else(|| self.is_simulated_as_tls(port)).is_none()
            && !self.repeats(n, ctx)
            && !self.is_installed(ctx)
        {
            let subject = format!("{} {port}", self.locate(n).1.image);
            self.assumption(n, AssumptionKind::TlsPort).subject(subject).detail(port.to_string()).report(ctx.out);
        }
    }

    /// Whether the pod is in a namespace of the cluster's own add-ons, whose ports are known.
    pub(super) fn is_installed(&self, ctx: &Context<'_, '_>) -> bool {
        (ctx.setup.like.is_some() || ctx.setup.metrics_server.is_some()) && &*self.pod().meta.namespace == "kube-system"
    }
}
