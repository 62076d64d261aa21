//! Random clusters with random operations and faults: all invariants hold, every cluster recovers, and every kind of
//! failure and recovery occurs.

use rayon::prelude::*;
use swarm::run::{run, run_without_outcomes_only};
use swarm::{Options, Outcome, Summary, cluster, renewals, report, run_kept};
use wavetank_engine::objects::Kind;

/// The first and the last seed; each takes about a third of a second in an optimised build. The rarest events occur in
/// few seeds, so not every range of 200 contains them.
const SEEDS: (u64, u64) = (301, 500);

#[test]
#[ignore = "slow"]
fn all_holds_in_the_first_seeds_and_fast_paths_change_no_history() {
    let summary = summary_without_failures(SEEDS.0, SEEDS.0 + 29, run);
    for compared in
        [renewals::COMPARED, "a history the same with every script run", "an account the same with outcomes only"]
    {
        assert!(summary.text().contains(compared), "{}", summary.text());
    }
}

#[test]
#[ignore = "a long check of .ci/run"]
fn in_200_seeds_all_holds_everything_happens_and_fast_paths_change_no_history() {
    // Comparing outcomes would double the time: a cluster comes to rest only in runs that are much longer.
    let summary = summary_without_failures(SEEDS.0, SEEDS.1, run_without_outcomes_only);
    assert!(summary.never().is_empty(), "never in {SEEDS:?}: {:?}\n{}", summary.never(), summary.text());
}

#[test]
fn a_seed_is_the_same_each_time() {
    let options = Options { length: 60_000_000_000, ..Options::default() };
    for seed in [3, 7] {
        assert_eq!(run(seed, &options), run(seed, &options));
    }
}

#[test]
fn the_seeds_of_the_tests_below_have_the_clusters_in_which_they_failed() {
    for seed in [1_003_006, 988, 1143, 900_238, 1113, 700_423, 820_048] {
        assert_eq!(cluster::draw(seed).1.installer, None, "{seed}");
    }
}

#[test]
fn a_late_scale_down_may_lose_a_request() {
    assert_eq!(run(1_003_006, &Options::default()).failure, None);
}

#[test]
fn renewals_do_not_overtake_what_a_slow_link_has_left_behind() {
    let mut options = Options { renewals: true, ..Options::default() };
    options.choice.only.push("slow-link".into());
    // One for each direction between API server and etcd.
    for outcome in [988, 1143].map(|seed| run(seed, &options)) {
        assert_eq!((outcome.failure, outcome.sometimes.get(renewals::COMPARED)), (None, 1));
    }
}

#[test]
fn renewals_do_not_overtake_the_events_of_a_late_watch() {
    let mut options = Options { renewals: true, ..Options::default() };
    options.choice.only.extend(["power".into(), "late-watch".into()]);
    let outcome = run(900_238, &options);
    assert_eq!((outcome.failure, outcome.sometimes.get(renewals::COMPARED)), (None, 1));
}

#[test]
#[ignore = "slow"]
fn a_renewal_waits_for_the_rate_limit_of_its_client() {
    // Its scheduler has used up its burst.
    let outcome = run(1113, &Options { renewals: true, ..Options::default() });
    assert_eq!((outcome.failure, outcome.sometimes.get(renewals::COMPARED)), (None, 1));
}

#[test]
fn a_deployment_that_upstream_leaves_with_two_old_sets_is_no_failure() {
    let mut options = Options::default();
    options.choice.only = ["deployment", "image", "apply", "crash", "hang", "partition"].map(Into::into).to_vec();
    let (outcome, session) = run_kept(700_423, &options);
    let deployments = session.expect("a session").world().objects(Kind::Deployment);
    let sizes = deployments.iter().filter_map(|it| it.as_deployment()).map(|it| (it.spec.replicas, it.status.replicas));
    assert_eq!((outcome.failure, sizes.max_by_key(|(_, has)| *has)), (None, Some((5, 16))));
}

#[test]
fn an_api_server_that_hangs_behind_a_cut_misses_no_change() {
    assert_eq!(run(820_048, &Options::default()).failure, None);
}

fn summary_without_failures(first: u64, last: u64, run: fn(u64, &Options) -> Outcome) -> Summary {
    let options = &Options { renewals: true, ..Options::default() };
    let outcomes: Vec<Outcome> = (first..=last).into_par_iter().map(|seed| run(seed, options)).collect();

    let mut summary = Summary::default();
    outcomes.iter().for_each(|outcome| summary.add(outcome));
    let failures: Vec<String> =
        summary.failures.iter().map(|(seed, failed)| report::describe_failure(*seed, failed, options)).collect();
    assert!(failures.is_empty(), "{}\n{}", failures.concat(), summary.text());
    summary
}
