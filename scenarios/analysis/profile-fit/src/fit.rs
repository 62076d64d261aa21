//! Fits the keys from the inside out: the disk, then a request to etcd, then a request to the API server.
//!
//! The duration of a request includes etcd's, which includes an fsync. So each step gets only the time that is missing
//! in a run of the profile without that step.

use std::collections::BTreeMap;

use diagnostics::Diagnostic;
use go::humanize::{counted, with_commas};

use crate::comparison::Comparison;
use crate::draft::Draft;
use crate::histogram::{Histogram, quantile};
use crate::measures::{Measure, SOURCES, Share, Source};
use crate::metrics::Metrics;
use crate::probe::Probe;
use crate::remainder::{RARE, find_remainder};

/// A measure with fewer samples is not used.
const MIN_SAMPLES: f64 = 10.0;
/// The largest cluster that Kubernetes supports.
const MAX_NODES: u64 = 5_000;
const PROBE: Probe = Probe { seed: 1, nodes: 4, members: 1, pods: 200 };
/// The steps of a write to etcd, whose defaults are reduced for a cluster that is faster than they allow.
const STORAGE_KEYS: [&str; 4] = ["network.etcd", "etcd.fsync", "etcd.commit", "etcd.apply"];

#[derive(Debug)]
pub struct Fit {
    /// The text of the file.
    pub profile: String,
    pub comparison: Comparison,
}

struct Fitting {
    real: BTreeMap<Measure, Histogram>,
    draft: Draft,
    probe: Probe,
    /// The nodes of the real cluster, and how many times longer they make a scheduling cycle than those of the probe.
    nodes: u64,
    cycle_growth: f64,
}

/// Fits a profile, runs it, and compares the run with the metrics.
pub fn fit_profile(metrics: &Metrics) -> Result<Fit, Diagnostic> {
    let mut notes =
        Vec::from_iter(metrics.unused.iter().map(|file| format!("{file} has no metric that a profile uses")));
    let real = select_histograms(metrics, &mut notes);
    if real.is_empty() {
        let hint = "save /metrics of an API server, etcd, the leading scheduler or a kubelet that has done some work";
        return Err(Diagnostic::new(notes.join("; ")).with_context("there is nothing to fit").with_hint(hint));
    }

    let mut probe = PROBE;
    if real.contains_key(&Measure::PeerRoundTrip) {
        probe.members = 3;
        notes
            .push("etcd has peers, so the profile is fitted with `etcd: 3`; give your cluster that key too".to_owned());
    }
    let nodes = if metrics.nodes == 0 { PROBE.nodes } else { metrics.nodes.min(MAX_NODES) };
    let mut fitting = Fitting { real, draft: Draft::default(), probe, nodes, cycle_growth: 1.0 };
    fitting.estimate_disk();
    for source in SOURCES {
        fitting.fit_key(source)?;
    }
    fitting.compare(notes)
}

fn select_histograms(metrics: &Metrics, notes: &mut Vec<String>) -> BTreeMap<Measure, Histogram> {
    let mut real = BTreeMap::new();
    for Source { measure, title, share, .. } in SOURCES {
        let Some(mut histogram) = metrics.histogram(*measure) else { continue };
        if histogram.count < MIN_SAMPLES {
            let samples = counted(histogram.count as u64, "sample");
            notes.push(format!("\"{title}\" has {samples}, and a fit needs {MIN_SAMPLES}"));
            continue;
        }
        if matches!(share, Share::Half) {
            histogram = histogram.keep_lower_half();
        }
        if let Some(last) = histogram.buckets.last().filter(|last| last.count > 0.0) {
            let samples = counted(last.count as u64, "sample");
            notes.push(format!(
                "\"{title}\" has {samples} above its highest bound; at most twice that bound is assumed"
            ));
        }
        real.insert(*measure, histogram);
    }
    real
}

impl Fitting {
    /// Without etcd's own metrics, as in a managed cluster, the disk shows in how much longer writes take than reads.
    fn estimate_disk(&mut self) {
        let [None, Some(writes), Some(reads)] =
            [Measure::Fsync, Measure::EtcdWrite, Measure::EtcdRead].map(|it| self.real.get(&it))
        else {
            return;
        };
        let buckets = writes.refine();
        let share = 1.0 - quantile(&reads.refine(), 0.5) / quantile(&buckets, 0.5);
        if share > 0.0 {
            // Stalls stay with single requests: on the disk each of them would delay many.
            let usual = buckets.iter().filter(|bucket| writes.share_above(bucket.low) >= RARE);
            let origin = "estimated: the time that writes to etcd take longer than reads".to_owned();
            self.draft.set_histogram("etcd.fsync", &Vec::from_iter(usual.map(|bucket| bucket.scaled(share))), origin);
        }
    }

    fn fit_key(&mut self, source: &Source) -> Result<(), Diagnostic> {
        let Some(real) = self.real.get(&source.measure).cloned() else { return Ok(()) };
        let mut origin = format!("measured: {} samples of {}", with_commas(real.count as u64), source.metric);
        let factor = match source.share {
            Share::Whole => 1.0,
            Share::Half => {
                origin += " (the shorter half), halved for one way";
                let room = self.find_room_in_write().map_or(1.0, |room| room / real.mean);
                if room < 1.0 {
                    origin += ", and shortened to fit into a write";
                }
                0.5 * room.min(1.0)
            }
            Share::WithoutNodes => {
                origin += &format!(", minus the time for {}", counted(self.nodes, "node"));
                let growth = measure_cycle(source.key, self.nodes)?;
                self.cycle_growth = growth / measure_cycle(source.key, PROBE.nodes)?;
                1.0 / growth
            }
            Share::Remainder { includes } => {
                return self.fit_remainder(source, &real, includes, origin + ", minus the time of the other steps");
            }
        };
        let buckets = Vec::from_iter(real.refine().iter().map(|bucket| bucket.scaled(factor)));
        self.draft.set_histogram(source.key, &buckets, origin);
        Ok(())
    }

    /// The longest mean round trip that the measured writes leave time for, beside their fsync. [ms]
    fn find_room_in_write(&self) -> Option<f64> {
        let write = [Measure::EtcdWrite, Measure::Write].iter().find_map(|measure| self.real.get(measure))?.mean;
        let fsync = self.real.get(&Measure::Fsync).map_or(0.0, |fsync| fsync.mean);
        // Give the round trip only half of the remaining time, and leave the other half to the other steps.
        Some((write - fsync).max(write / 10.0) / 2.0)
    }

    /// Runs the profile without the step, and gives the step the time that is missing.
    fn fit_remainder(
        &mut self,
        source: &Source,
        real: &Histogram,
        includes: &[Measure],
        origin: String,
    ) -> Result<(), Diagnostic> {
        self.draft.set_constant(source.key, 0.0, origin.clone());
        let mut samples = self.probe.run(&self.draft.to_toml())?;

        let is_innermost_write = [Measure::EtcdWrite, Measure::Write].into_iter().find(|it| self.real.contains_key(it))
            == Some(source.measure);
        if is_innermost_write && let Some(others) = samples.get(source.measure) {
            let room = quantile(&real.refine(), 0.5) / others[others.len() / 2];
            if room < 1.0 {
                // Half of the time is left to the step, so that it can give the sum its measured shape.
                self.draft.reduce_defaults(&STORAGE_KEYS, room.max(0.01) / 2.0);
                samples = self.probe.run(&self.draft.to_toml())?;
            }
        }

        let included = Vec::from_iter(includes.iter().filter_map(|measure| self.real.get(measure)));
        if let Some(buckets) = samples.get(source.measure).and_then(|others| find_remainder(real, others, &included)) {
            self.draft.set_histogram(source.key, &buckets, origin);
        }
        Ok(())
    }

    /// The comparison has its own seed, so that it does not repeat the random numbers of the earlier runs.
    fn compare(self, notes: Vec<String>) -> Result<Fit, Diagnostic> {
        let profile = self.draft.to_toml();
        let samples = Probe { seed: PROBE.seed + 1, pods: 2 * PROBE.pods, ..self.probe }.run(&profile)?;

        let mut comparison = Comparison::new(notes);
        for source in SOURCES {
            let Some(real) = self.real.get(&source.measure) else {
                comparison.add_unmeasured(source);
                continue;
            };
            let factor = if source.measure == Measure::Scheduling { self.cycle_growth } else { 1.0 };
            let recount = |durations: &[f64]| real.recount(&Vec::from_iter(durations.iter().map(|ms| ms * factor)));
            comparison.add_row(source, real, samples.get(source.measure).map(recount).as_ref());
        }
        Ok(Fit { profile, comparison })
    }
}

/// How many times longer than its key a scheduling cycle takes with so many nodes.
fn measure_cycle(key: &'static str, nodes: u64) -> Result<f64, Diagnostic> {
    let mut draft = Draft::default();
    draft.set_constant(key, 1.0, String::new());
    let samples = Probe { nodes, pods: 3, ..PROBE }.run(&draft.to_toml())?;
    Ok(samples.get(Measure::Scheduling).map_or(1.0, |cycles| cycles[cycles.len() / 2]))
}
