//! `Cluster::canonical_outcome` is the same for all seeds.

use std::collections::BTreeSet;
use std::time::Duration;

use rayon::prelude::*;
use wavetank::{Cluster, Error};

/// The runs are separated by empty lines. Each begins with its name, which is followed by one action on each line.
/// Seeds rarely move the pods of so small a cluster, so `NODE` stands for another worker with each seed.
const RUNS: &str = include_str!("runs.txt");

#[test]
fn a_drain_a_rollout_and_a_crash_have_one_canonical_outcome() {
    let clusters = run_with_seeds(RUNS.split("\n\n").next().unwrap(), 4);

    assert!(BTreeSet::from_iter(clusters.iter().map(Cluster::outcome)).len() > 1, "the seeds make no difference");
    let canonical = BTreeSet::from_iter(clusters.iter().map(Cluster::canonical_outcome));
    assert_eq!(canonical.len(), 1, "{canonical:#?}");
}

#[test]
#[ignore = "slow"]
fn each_run_has_one_canonical_outcome() {
    let mut all = String::new();
    let mut differing = Vec::new();
    for run in RUNS.split("\n\n") {
        let name = run.lines().next().unwrap();
        let outcomes = BTreeSet::from_iter(run_with_seeds(run, 8).iter().map(Cluster::canonical_outcome));
        for outcome in &outcomes {
            all += &format!("=== {name}\n{outcome}\n");
        }
        if outcomes.len() > 1 {
            differing.push(name.to_owned());
        }
    }
    assert!(differing.is_empty(), "the seed decides in {differing:?}:\n{all}");
    insta::assert_snapshot!(all);
}

fn run_with_seeds(run: &str, seeds: u64) -> Vec<Cluster> {
    (1..=seeds).into_par_iter().map(|seed| run_with_seed(run, seed).unwrap()).collect()
}

fn run_with_seed(run: &str, seed: u64) -> Result<Cluster, Error> {
    let mut cluster = Cluster::builder().nodes(4).seed(seed).build()?;
    let run = run.replace("NODE", &format!("worker-{}", seed % 4 + 1));
    for line in run.lines().skip(1) {
        match line.split_once(' ').unwrap() {
            ("kubectl", command) => drop(cluster.kubectl(command)?),
            ("apply", manifest) => cluster.apply(manifest)?,
            ("traffic", service) => cluster.traffic(service, 10)?,
            ("wait", seconds) => cluster.run_for(Duration::from_secs(seconds.parse().unwrap())),
            ("step", name) => cluster.step(name),
            // With some seeds the node is empty, and the outcome must be the same.
            ("crash", target) => drop(cluster.session().may_have_no_effect().crash(target, false)?),
            ("restart", target) => cluster.restart(target)?,
            ("partition", node) => cluster.partition(node, "kube-apiserver")?,
            ("heal", _) => cluster.heal(),
            _ => panic!("`{line}` is no action"),
        }
    }
    Ok(cluster)
}
