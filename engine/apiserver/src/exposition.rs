//! `/metrics` of an API server, in the text format of Prometheus.
//!
//! Names, labels and buckets are those of the real server, for what is simulated.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/apiserver/pkg/endpoints/metrics/metrics.go,
//! storage/etcd3/metrics/metrics.go, component-base/metrics/version.go.
//! Left out, in the limits as "`/metrics` has": requests for other paths than resources, sizes of responses, the
//! counters and histograms of flow control, the metrics of Go's runtime.

use std::collections::BTreeMap;
use std::fmt::{Display, Write};

use super::ApiServer;
use super::metrics::{BUCKETS, Scope, Series};
use kernel::Instant;
use objects::{Kind, json as api_json};
use protocol::request::{Subresource, Verb};
use protocol::setup::Setup;

/// A text under construction.
#[derive(Default)]
pub(super) struct Text(String);

type Label<'a> = (&'a str, &'a str);

impl Text {
    /// Begins a metric.
    pub fn metric(&mut self, name: &str, kind: &str, help: &str) {
        // A String accepts everything.
        let _ = writeln!(self.0, "# HELP {name} {help}\n# TYPE {name} {kind}");
    }

    pub fn sample(&mut self, name: &str, labels: &[Label<'_>], value: impl Display) {
        let labels: Vec<String> = labels.iter().map(|(name, value)| format!("{name}=\"{}\"", escaped(value))).collect();
        let labels = if labels.is_empty() { String::new() } else { format!("{{{}}}", labels.join(",")) };
        let _ = writeln!(self.0, "{name}{labels} {value}");
    }
}

fn escaped(value: &str) -> String {
    value.replace('\\', "\\\\").replace('"', "\\\"").replace('\n', "\\n")
}

impl ApiServer {
    /// The text of `/metrics`.
    pub(super) fn exposition(&self, setup: &Setup, now: Instant) -> String {
        let mut text = Text::default();
        self.expose_requests(&mut text);
        self.expose_load(&mut text);
        self.expose_seats(&mut text, setup, now);
        self.expose_objects(&mut text);
        text.metric("kubernetes_build_info", "gauge", "The version of the server, as labels.");
        let version = [("git_version", "v1.36.2"), ("major", "1"), ("minor", "36"), ("platform", "linux/amd64")];
        text.sample("kubernetes_build_info", &version, 1);
        text.metric("process_start_time_seconds", "gauge", "Start of the process as a Unix time.");
        let start = api_json::unix(self.started).div_euclid(1_000_000_000);
        text.sample("process_start_time_seconds", &[], start);
        text.0
    }

    fn expose_requests(&self, text: &mut Text) {
        let name = "apiserver_request_total";
        text.metric(name, "counter", "Requests by their labels and the code of the response.");
        for (series, requests) in self.metrics.requests.range::<Series, _>(..) {
            for (code, count) in &requests.codes {
                let code = code.to_string();
                text.sample(name, &[&labels(series)[..], &[("code", code.as_str())]].concat(), count);
            }
        }
        let name = "apiserver_request_duration_seconds";
        text.metric(name, "histogram", "Durations of requests from arrival to response; watches have none.");
        for (series, requests) in self.metrics.requests.range::<Series, _>(..) {
            let labels = labels(series);
            let total: u64 = requests.buckets.iter().map(|count| u64::from(*count)).sum();
            if total == 0 {
                continue;
            }
            let mut sum = 0;
            for (place, count) in requests.buckets.iter().enumerate() {
                sum += u64::from(*count);
                let bound = BUCKETS.get(place).map_or("+Inf".to_owned(), |ms| (*ms as f64 / 1_000.0).to_string());
                text.sample(&format!("{name}_bucket"), &[&labels[..], &[("le", bound.as_str())]].concat(), sum);
            }
            text.sample(&format!("{name}_sum"), &labels, requests.time.as_secs_f64());
            text.sample(&format!("{name}_count"), &labels, total);
        }
    }

    fn expose_load(&self, text: &mut Text) {
        let name = "apiserver_current_inflight_requests";
        text.metric(name, "gauge", "Requests that are being handled.");
        for (kind, mutating) in [("mutating", true), ("readOnly", false)] {
            let count = self.in_flight.values().filter(|flight| flight.request.verb.mutating() == mutating).count();
            text.sample(name, &[("request_kind", kind)], count);
        }
        let name = "apiserver_longrunning_requests";
        text.metric(name, "gauge", "Open watches by their labels.");
        for kind in self.served() {
            let mut scopes = BTreeMap::<Scope, u64>::new();
            self.cache.scopes_of_watchers(kind).for_each(|scope| *scopes.entry(scope).or_default() += 1);
            for (scope, count) in scopes {
                let series = Series {
                    kind,
                    subresource: Subresource::None,
                    verb: Verb::Watch,
                    applies: false,
                    scope,
                    dry_run: false,
                };
                let labels = labels(&series);
                let labels: Vec<Label<'_>> = labels.into_iter().filter(|(name, _)| *name != "dry_run").collect();
                text.sample(name, &labels, count);
            }
        }
    }

    fn expose_objects(&self, text: &mut Text) {
        let name = "apiserver_storage_objects";
        text.metric(name, "gauge", "Stored objects by resource; apiserver_resource_objects replaces it.");
        for kind in self.served() {
            text.sample(name, &[("resource", kind.qualified().as_str())], self.cache.len(kind));
        }
        let name = "apiserver_resource_objects";
        text.metric(name, "gauge", "Stored objects by group and resource.");
        for kind in self.served() {
            text.sample(name, &[("group", kind.group()), ("resource", kind.plural())], self.cache.len(kind));
        }
    }

    /// The kinds that the server caches.
    fn served(&self) -> impl Iterator<Item = Kind> {
        self.all_kinds().filter(|kind| kind.definition().is_none() || self.storage.client.has(*kind))
    }
}

/// The labels of requests, in the order of the real server's.
fn labels(series: &Series) -> Vec<Label<'static>> {
    let Series { kind, subresource, verb, applies, scope, dry_run } = *series;
    let metrics = subresource == Subresource::Metrics;
    let verb = match (verb, subresource) {
        (_, Subresource::Log | Subresource::Exec) => "CONNECT",
        (Verb::Get, _) => "GET",
        (Verb::List, _) => "LIST",
        (Verb::Watch, _) => "WATCH",
        (Verb::Create, _) => "POST",
        (Verb::Update, _) => "PUT",
        (Verb::Patch, _) if applies => "APPLY",
        (Verb::Patch, _) => "PATCH",
        (Verb::Delete | Verb::DeleteCollection, _) => "DELETE",
    };
    let (group, version) = match metrics {
        true => ("metrics.k8s.io", "v1beta1"),
        false => (kind.group(), kind.api_version().rsplit('/').next().unwrap_or_default()),
    };
    vec![
        ("component", "apiserver"),
        ("dry_run", if dry_run { "All" } else { "" }),
        ("group", group),
        ("resource", kind.plural()),
        ("scope", scope.as_str()),
        ("subresource", if metrics { "" } else { subresource.as_str() }),
        ("verb", verb),
        ("version", version),
    ]
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn labels_are_escaped_and_each_metric_has_a_type() {
        let mut text = Text::default();
        text.metric("a", "gauge", "A number.");
        text.sample("a", &[("b", "c\"\\\n")], 1.5);
        assert_eq!(text.0, "# HELP a A number.\n# TYPE a gauge\na{b=\"c\\\"\\\\\\n\"} 1.5\n");
        let setup = Setup::new(1, 2, 1, protocol::profiles::laptop());
        let all = ApiServer::default().exposition(&setup, Instant::START);
        assert!(all.contains("apiserver_storage_objects{resource=\"deployments.apps\"} 0\n"), "{all}");
        let names = |start: &str| all.lines().filter(|line| line.starts_with(start)).count();
        assert_eq!(names("# HELP"), names("# TYPE"));
    }
}
