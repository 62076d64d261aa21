//! Paths without objects: `/livez`, `/readyz`, `/healthz`, their single checks, `/version` and `/metrics`.
//!
//! Most checks have a constant result once the server has started; two send a request to etcd, one after the other,
//! with a timeout of two seconds each. The check `shutdown` fails from SIGTERM on.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/apiserver/pkg/server/healthz/healthz.go, server/options/etcd.go,
//! storage/storagebackend/config.go (DefaultHealthcheckTimeout, DefaultReadinessTimeout).

use std::sync::Arc;

use serde_json::json;

use super::{ApiServer, ApiServerEvent};
use etcd::{KeyRange, RangeRequest, Request};
use kernel::{Duration, Endpoint, Instant};
use protocol::balancer::BalancerEvent;
use protocol::event::{Effects, Event};
use protocol::inside::InsideEvent;
use protocol::kubelet::{Outcome, ProbeKind};
use protocol::process::Process;
use protocol::request::{Answer, Delivery, Reply};
use protocol::setup::Setup;
use protocol::status::Status;

use super::etcd_client::{HEALTH, READINESS};

/// First ID of the checks' requests to etcd: below the API server's own requests, above those of clients.
const PROBES: u64 = 1 << 58;

/// Who waits for the result of a check.
#[derive(Clone, Copy, Debug)]
pub(super) enum Asker {
    /// A client outside the cluster, with the number of its request.
    Client(u64),
    /// The same, if the client has waited for the start of the process.
    EarlyClient(u64),
    Kubelet(ProbeKind),
    /// The load balancer, with the number of its check.
    Balancer(u32),
}

/// The part of a server's life in which a check has reached it.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Stage {
    /// It has begun to serve, and its post-start hooks still run.
    Starts,
    Serves,
    ShutsDown,
}

/// The post-start hook that ends last.
const LAST_HOOK: &str = "poststarthook/rbac/bootstrap-roles";

/// A running health check.
#[derive(Clone, Debug)]
pub(super) struct Checking {
    asker: Asker,
    path: Arc<str>,
    /// The results so far: etcd, etcd-readiness.
    results: Vec<bool>,
    /// ID of the current request to etcd; responses to others are ignored.
    asked: u64,
}

impl ApiServer {
    /// Whether all health checks of the server succeed, provided that etcd answers.
    pub fn is_up(&self, now: Instant) -> bool {
        self.refuse_probe(now).is_none() && self.stores_heartbeats()
    }

    pub(super) fn answer_probe(&mut self, which: ProbeKind, path: Arc<str>, setup: &Setup, out: &mut Effects) {
        match self.refuse_probe(out.now()) {
            Some(outcome) => self.tell_kubelet(which, outcome, out),
            None => self.health(Asker::Kubelet(which), path, setup, out),
        }
    }

    pub(super) fn answer_balancer(&mut self, number: u32, path: Arc<str>, setup: &Setup, out: &mut Effects) {
        match self.refuse_probe(out.now()) {
            Some(_) => self.answer_check(Asker::Balancer(number), Err(Status::refused()), out),
            None => self.health(Asker::Balancer(number), path, setup, out),
        }
    }

    fn tell_kubelet(&self, which: ProbeKind, outcome: Outcome, out: &mut Effects) {
        let result = InsideEvent::Probed { process: Process::ApiServer(self.me), which, outcome };
        out.after(Duration::ZERO, Event::Inside(Box::new(result)));
    }

    fn answer_check(&self, asker: Asker, result: Result<Answer, Status>, out: &mut Effects) {
        match asker {
            Asker::Client(number) | Asker::EarlyClient(number) => answer(Endpoint::Outside, number, result, out),
            Asker::Kubelet(which) => {
                self.tell_kubelet(which, Outcome::Status(result.map_or_else(|status| status.code, |_| 200)), out);
            }
            Asker::Balancer(number) => {
                let checked = BalancerEvent::Checked { server: self.me, number, has_passed: result.is_ok() };
                out.send(Endpoint::Outside, Duration::ZERO, Event::Balancer(checked));
            }
        }
    }

    /// Starts a health check.
    pub(super) fn health(&mut self, asker: Asker, path: Arc<str>, setup: &Setup, out: &mut Effects) {
        let plain = path.split('?').next().unwrap_or_default().trim_end_matches('/');
        if plain.is_empty() {
            return self.answer_check(asker, Ok(Answer::Json(Arc::new(paths().into()))), out);
        }
        if plain == "/version" {
            return self.answer_check(asker, Ok(Answer::Json(Arc::new(VERSION.into()))), out);
        }
        if plain == "/metrics" {
            return self.answer_check(asker, Ok(Answer::Json(Arc::new(self.exposition(setup, out.now()).into()))), out);
        }
        if !paths().iter().any(|known| known == plain) {
            return self.answer_check(asker, Err(Status::no_such_path()), out);
        }
        if plain.matches('/').count() > 1 && !plain.contains("/etcd") {
            return self.answer_check(asker, verdict(&path, &[], self.stage_for(asker)), out);
        }
        self.checks.push(Checking { asker, path, results: Vec::new(), asked: 0 });
        self.check_next(self.checks.len() - 1, setup, out);
    }

    fn stage_for(&self, asker: Asker) -> Stage {
        match asker {
            Asker::EarlyClient(_) => Stage::Starts,
            _ if self.is_shutting_down() => Stage::ShutsDown,
            _ => Stage::Serves,
        }
    }

    fn check_next(&mut self, place: usize, setup: &Setup, out: &mut Effects) {
        let Some(checking) = self.checks.get_mut(place) else { return };
        let ready = checking.path.starts_with("/readyz");
        let group = match checking.results.len() {
            0 => HEALTH,
            1 if ready => READINESS,
            _ => {
                let done = self.checks.remove(place);
                let result = verdict(&done.path, &done.results, self.stage_for(done.asker));
                return self.answer_check(done.asker, result, out);
            }
        };
        self.probes += 1;
        let id = PROBES + self.probes;
        checking.asked = id;
        let range = RangeRequest::new(KeyRange::Key("/registry/health".into()));
        self.storage.client.ask(id, group, Request::Range(range), out);
        let flags = &setup.flags.api_server;
        let timeout = if group == HEALTH { flags.etcd_health_timeout } else { flags.etcd_ready_timeout };
        out.after(timeout, Event::ApiServer(self.me, ApiServerEvent::HealthTimeout(id)));
    }

    /// Handles the result of a check: a response of etcd, or the timeout.
    pub(super) fn checked_health(&mut self, id: u64, good: bool, setup: &Setup, out: &mut Effects) {
        self.storage.client.forget(id, id);
        let Some(place) = self.checks.iter().position(|checking| checking.asked == id) else { return };
        if let Some(checking) = self.checks.get_mut(place) {
            checking.results.push(good);
        }
        self.check_next(place, setup, out);
    }

    /// Whether a response of etcd belongs to a health check.
    pub(super) fn is_probe(id: u64) -> bool {
        (PROBES..PROBES << 1).contains(&id)
    }
}

pub(super) fn answer(to: Endpoint, number: u64, result: Result<Answer, Status>, out: &mut Effects) {
    let reply = Reply { number, result, warnings: Vec::new(), created: false };
    out.send(to, Duration::ZERO, Event::delivery(to, Delivery::Reply(Box::new(reply))));
}

/// The checks of `livez`, `readyz` or `healthz` in the server's order.
fn checks(name: &str) -> impl Iterator<Item = &'static str> {
    let readyz = name == "readyz";
    let all = ["ping", "log", "etcd", "etcd-readiness"].into_iter().chain(CHECKS).chain(["shutdown"]);
    all.filter(move |check| readyz || !READY_ONLY.contains(check))
}

/// The paths that are answered here.
fn paths() -> Vec<String> {
    let mut all = vec!["/metrics".to_owned(), "/version".to_owned()];
    for name in ["healthz", "livez", "readyz"] {
        all.push(format!("/{name}"));
        all.extend(checks(name).map(|check| format!("/{name}/{check}")));
    }
    all
}

/// The response when the checks of etcd are done.
fn verdict(path: &str, results: &[bool], stage: Stage) -> Result<Answer, Status> {
    let (path, query) = path.split_once('?').unwrap_or((path, ""));
    let (name, single) = path.trim_matches('/').split_once('/').unwrap_or((path.trim_matches('/'), ""));
    let excluded: Vec<String> =
        query.split('&').filter_map(|part| part.strip_prefix("exclude=")).map(|it| it.replace("%2F", "/")).collect();
    let is_excluded = |check: &str| single.is_empty() && excluded.iter().any(|one| one == check);
    let etcd = ["etcd", "etcd-readiness"].into_iter().zip(results);
    let mut failed: Vec<&str> = etcd.filter(|(_, good)| !**good).map(|(check, _)| check).collect();
    match stage {
        Stage::Starts => failed.push(LAST_HOOK),
        Stage::ShutsDown if name == "readyz" => failed.push("shutdown"),
        _ => {}
    }
    let good = failed.iter().all(|check| is_excluded(check) || !single.is_empty() && single != *check);
    if good && (!single.is_empty() || !query.split('&').any(|part| part.starts_with("verbose"))) {
        return Ok(Answer::Json(Arc::new("ok".into())));
    }
    let mut text = String::new();
    for check in checks(name) {
        text += &match (is_excluded(check), failed.contains(&check)) {
            (true, _) => format!("[+]{check} excluded: ok\n"),
            (false, true) => format!("[-]{check} failed: reason withheld\n"),
            (false, false) => format!("[+]{check} ok\n"),
        };
    }
    let unknown = excluded.iter().filter(|one| !checks(name).any(|check| check == *one));
    let unknown: Vec<String> = unknown.map(|one| format!("{one:?}")).collect();
    if !unknown.is_empty() {
        text += &format!("warn: some health checks cannot be excluded: no matches for {}\n", unknown.join(","));
    }
    text += &format!("{name} check {}", if good { "passed\n" } else { "failed" });
    if good {
        return Ok(Answer::Json(Arc::new(text.into())));
    }
    if !single.is_empty() {
        let why = match single {
            "shutdown" => "process is shutting down",
            LAST_HOOK => "not finished",
            _ => "context deadline exceeded",
        };
        text = format!("internal server error: {why}");
    }
    // The body is plain text, which clients turn into a Status.
    let quoted = json!(text);
    let message = format!("an error on the server ({quoted}) has prevented the request from succeeding");
    Err(Status { code: 500, reason: "InternalError".into(), message: message.into(), details: None })
}

/// The response of `/version`.
const VERSION: &str = r#"{
  "major": "1",
  "minor": "36",
  "emulationMajor": "1",
  "emulationMinor": "36",
  "minCompatibilityMajor": "1",
  "minCompatibilityMinor": "35",
  "gitVersion": "v1.36.2",
  "gitCommit": "98b35193b2ac7a23a673325f5e9b830ecd5ba406",
  "gitTreeState": "clean",
  "buildDate": "2026-08-21T11:29:11Z",
  "goVersion": "go1.26.6",
  "compiler": "gc",
  "platform": "linux/amd64"
}"#;

/// Checks of `/readyz` only.
const READY_ONLY: [&str; 3] = ["etcd-readiness", "informer-sync", "shutdown"];

/// Checks that always pass, in the server's order.
const CHECKS: [&str; 33] = [
    "informer-sync",
    "poststarthook/start-apiserver-admission-initializer",
    "poststarthook/generic-apiserver-start-informers",
    "poststarthook/priority-and-fairness-config-consumer",
    "poststarthook/priority-and-fairness-filter",
    "poststarthook/storage-object-count-tracker-hook",
    "poststarthook/start-apiextensions-informers",
    "poststarthook/start-apiextensions-controllers",
    "poststarthook/crd-informer-synced",
    "poststarthook/start-system-namespaces-controller",
    "poststarthook/peer-endpoint-reconciler-controller",
    "poststarthook/start-cluster-authentication-info-controller",
    "poststarthook/start-kube-apiserver-identity-lease-controller",
    "poststarthook/start-kube-apiserver-identity-lease-garbage-collector",
    "poststarthook/storage-readiness",
    "poststarthook/start-legacy-token-tracking-controller",
    "poststarthook/start-service-ip-repair-controllers",
    "poststarthook/rbac/bootstrap-roles",
    "poststarthook/scheduling/bootstrap-system-priority-classes",
    "poststarthook/priority-and-fairness-config-producer",
    "poststarthook/bootstrap-controller",
    "poststarthook/start-kubernetes-service-cidr-controller",
    "poststarthook/aggregator-reload-proxy-client-cert",
    "poststarthook/start-kube-aggregator-informers",
    "poststarthook/apiservice-status-local-available-controller",
    "poststarthook/apiservice-status-remote-available-controller",
    "poststarthook/apiservice-registration-controller",
    "poststarthook/apiservice-wait-for-first-sync",
    "poststarthook/apiservice-discovery-controller",
    "poststarthook/kube-apiserver-autoregistration",
    "autoregister-completion",
    "poststarthook/apiservice-openapi-controller",
    "poststarthook/apiservice-openapiv3-controller",
];

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_server_without_etcd_is_neither_alive_nor_ready() {
        let ok = Answer::Json(Arc::new("ok".into()));
        let ready = verdict("/readyz", &[true, true], Stage::Serves);
        assert!(matches!((ready, ok), (Ok(Answer::Json(a)), Answer::Json(b)) if a == b));
        let Err(status) = verdict("/readyz", &[false, false], Stage::Serves) else { panic!("etcd is down") };
        let start =
            r#"an error on the server ("[+]ping ok\n[+]log ok\n[-]etcd failed: reason withheld\n[-]etcd-readiness"#;
        assert!(status.message.starts_with(start) && status.message.contains(r"[+]shutdown ok\nreadyz check failed"));
        let Err(status) = verdict("/livez", &[false], Stage::Serves) else { panic!("etcd is down") };
        assert!(!status.message.contains("etcd-readiness") && !status.message.contains("shutdown"));
        assert!(
            verdict("/livez?exclude=etcd", &[false], Stage::Serves).is_ok()
                && verdict("/livez/etcd", &[false], Stage::Serves).is_err()
        );
        assert!(verdict("/readyz/etcd", &[true, false], Stage::Serves).is_ok());
        let Ok(Answer::Json(text)) = verdict("/livez?verbose", &[true], Stage::Serves) else { panic!("it is alive") };
        assert!(text.as_str().is_some_and(|text| text.ends_with("livez check passed\n")));
    }
}
