//! Kinds of probes, and the results that programs give.

use k8s_openapi::api::core::v1 as api;

use super::schedule::seconds;
use kernel::Duration;
use objects::Name;

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum ProbeKind {
    Startup,
    Readiness,
    Liveness,
}

impl ProbeKind {
    pub const ALL: [ProbeKind; 3] = [ProbeKind::Startup, ProbeKind::Readiness, ProbeKind::Liveness];

    /// `startup`, `readiness`, `liveness`.
    pub fn parse(word: &str) -> Option<Self> {
        ProbeKind::ALL.into_iter().find(|which| which.name().eq_ignore_ascii_case(word))
    }

    pub fn name(self) -> &'static str {
        match self {
            ProbeKind::Startup => "Startup",
            ProbeKind::Readiness => "Readiness",
            ProbeKind::Liveness => "Liveness",
        }
    }

    /// The annotation for the results of this kind.
    pub fn annotation(self) -> &'static str {
        match self {
            ProbeKind::Startup => "wavetank.dev/startup",
            ProbeKind::Readiness => "wavetank.dev/readiness",
            ProbeKind::Liveness => "wavetank.dev/liveness",
        }
    }

    pub fn of(self, container: &api::Container) -> Option<&api::Probe> {
        match self {
            ProbeKind::Startup => container.startup_probe.as_ref(),
            ProbeKind::Readiness => container.readiness_probe.as_ref(),
            ProbeKind::Liveness => container.liveness_probe.as_ref(),
        }
    }
}

/// A program's response to a probe.
#[derive(Clone, Debug, PartialEq)]
pub enum Outcome {
    Ok,
    /// This HTTP status. From 400 on, every probe that reaches the program fails; a TCP probe only checks the port.
    Status(u16),
    /// Connection refused.
    Refused,
    Timeout,
    /// Success after this time.
    Slow(Duration),
    /// Failure; an exec probe prints this text.
    Fail(Name),
    /// The program reports that it is not ready.
    Unready,
    /// The probe uses HTTPS, and the port does not speak TLS.
    NotTls,
}

impl Outcome {
    /// `ok`, `500`, `refused`, `timeout`, `slow 3s`, `fail`, `fail TEXT`.
    pub fn parse(text: &str) -> Option<Self> {
        let (word, rest) = text.split_once(' ').map_or((text, ""), |(word, rest)| (word, rest.trim()));
        match (word, rest) {
            ("ok", "") => Some(Outcome::Ok),
            ("refused", "") => Some(Outcome::Refused),
            ("timeout", "") => Some(Outcome::Timeout),
            ("slow", time) => seconds(time).map(Outcome::Slow),
            ("fail", output) => Some(Outcome::Fail(output.into())),
            (status, "") => status.parse().ok().filter(|status| (100..600).contains(status)).map(Outcome::Status),
            _ => None,
        }
    }
}
