//! The custom and external metrics of a cluster: what an adapter such as KEDA's would answer to autoscalers.
//!
//! Left out, in the limits as "Metrics adapters and their APIs": the adapter's process. Autoscalers read the values
//! that a script gives directly, without a delay.
//! Left out, with an error: requests to `custom.metrics.k8s.io` and `external.metrics.k8s.io`.

use std::collections::BTreeMap;

use k8s_openapi::api::autoscaling::v2::{CrossVersionObjectReference, MetricSpec};
use kernel::Instant;
use objects::Name;
use objects::labels::Labels;
use objects::selector::Selector;

use crate::curve::Curve;

/// The values of all metrics. [1/1000 of a metric's unit]
#[derive(Clone, Debug, Default)]
pub struct CustomMetrics {
    /// By the name of their metric, each with the start of its curve.
    series: BTreeMap<String, Vec<(Series, Instant)>>,
    /// What the autoscalers of a saved cluster read last.
    saved: BTreeMap<Query, i64>,
}

/// One series of a metric.
#[derive(Clone, Debug, PartialEq)]
pub struct Series {
    pub metric: String,
    /// `None`: every namespace that has no series of its own.
    pub namespace: Option<Name>,
    /// The object that a custom metric describes, or whose pods share it; `None` for an external metric.
    pub object: Option<Described>,
    /// A series without labels answers every selector that matches no other.
    pub labels: Labels,
    pub curve: Curve,
}

/// An object in the namespace of an autoscaler.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Described {
    /// In lower case.
    pub kind: String,
    pub name: String,
}

/// What an autoscaler asks for one metric of its spec.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Query {
    pub metric: String,
    namespace: Name,
    /// As in [`Series::object`].
    pub object: Option<Described>,
    /// The selector as text, which can be ordered.
    selector: String,
    /// Autoscalers of different workloads have read the same metric at different times.
    scaled: Described,
}

impl Described {
    pub fn new(kind: &str, name: &str) -> Self {
        Described { kind: kind.to_lowercase(), name: name.to_owned() }
    }
}

impl Query {
    /// The query of an autoscaler that scales `target`. `None` for the metrics of the metrics server, and for an
    /// invalid selector.
    pub fn of(namespace: &Name, target: &CrossVersionObjectReference, spec: &MetricSpec) -> Option<Query> {
        let scaled = Described::new(&target.kind, &target.name);
        let (metric, object) = match &*spec.type_ {
            "External" => (&spec.external.as_ref()?.metric, None),
            "Pods" => (&spec.pods.as_ref()?.metric, Some(scaled.clone())),
            "Object" => {
                let source = spec.object.as_ref()?;
                let about = &source.described_object;
                // An autoscaler cannot read the metrics of another namespace than its own.
                let name = if about.kind == "Namespace" { &**namespace } else { about.name.as_str() };
                (&source.metric, Some(Described::new(&about.kind, name)))
            }
            _ => return None,
        };
        let selector = match &metric.selector {
            Some(selector) => Selector::from_label_selector(selector).ok()?.to_string(),
            None => String::new(),
        };
        Some(Query { metric: metric.name.clone(), namespace: namespace.clone(), object, selector, scaled })
    }
}

impl CustomMetrics {
    /// Adds a series, or replaces the one with the same metric, namespace, object and labels.
    pub fn set(&mut self, new: Series, now: Instant) {
        let all = self.series.entry(new.metric.clone()).or_default();
        all.retain(|(old, _)| old.namespace != new.namespace || old.object != new.object || old.labels != new.labels);
        all.push((new, now));
    }

    /// Sets the answer to a query for as long as no series answers it.
    pub fn set_saved(&mut self, query: Query, value: i64) {
        self.saved.insert(query, value);
    }

    /// The sum of the series that a query selects.
    pub fn read(&self, query: &Query, now: Instant) -> Option<i64> {
        self.read_series(query, now).or_else(|| self.saved.get(query).copied())
    }

    /// Whether the answer to a query stays the same from now on.
    pub fn is_constant(&self, query: &Query, now: Instant) -> bool {
        let mut all = self.series.get(&query.metric).into_iter().flatten();
        all.all(|(series, began)| series.curve.corner(now.since(*began)).is_none())
    }

    fn read_series(&self, query: &Query, now: Instant) -> Option<i64> {
        let all = self.series.get(&query.metric)?;
        let selector: Selector = query.selector.parse().ok()?;
        let sum = |namespace: Option<&Name>, labelled: bool| {
            let selected = all.iter().filter(|(series, _)| {
                let fits =
                    if series.labels.is_empty() { !labelled } else { labelled && selector.matches(&series.labels) };
                fits && series.namespace.as_ref() == namespace && series.object == query.object
            });
            let values = selected.map(|(series, began)| series.curve.value(now.since(*began)));
            values.reduce(u64::saturating_add).map(|sum| i64::try_from(sum).unwrap_or(i64::MAX))
        };
        let own = Some(&query.namespace);
        sum(own, true).or_else(|| sum(own, false)).or_else(|| sum(None, true)).or_else(|| sum(None, false))
    }
}
