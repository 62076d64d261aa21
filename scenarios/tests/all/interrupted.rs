//! `what-if` and `check` report what they have when they are interrupted.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use check::both_sides::BothSides;
use check::check::{Draft, Options};
use check::plan::{Kind, Scope};
use check::report::{self, Length};
use check::review::Review;
use script::Interrupt;
use what_if::answer::Answer;
use what_if::cluster::{Cluster, Progress, Settings};

use crate::folder::Folder;

/// Presses Ctrl-C after so many runs.
struct Impatient(Interrupt, AtomicUsize);

impl Progress for Impatient {
    fn end(&self) {
        if self.1.fetch_sub(1, Ordering::Relaxed) == 1 {
            self.0.cell().store(2, Ordering::Relaxed);
        }
    }

    fn interrupt(&self) -> Interrupt {
        self.0.clone()
    }
}

fn with_cluster<T: Send>(runs: usize, ask: impl FnOnce(Cluster) -> T + Send) -> T {
    let folder = Folder::outside_of_repositories();
    folder.run("new cluster --template sample-cluster").ends(0);
    let paths = [folder.0.join("cluster.yaml")];
    let saved = simulation::saved_cluster::read_named(&inputs::files::UserFiles::real(), &paths).unwrap();
    let progress = Arc::new(Impatient(Interrupt::default(), runs.into()));
    let cluster = Cluster::new(saved, &paths, Settings::default(), progress).unwrap();
    rayon::ThreadPoolBuilder::new().num_threads(1).stack_size(64 << 20).build().unwrap().install(|| ask(cluster))
}

#[test]
fn an_answer_has_the_seeds_that_were_done() {
    let answer = with_cluster(1, |mut cluster| {
        let asked = cluster.read_and_fit(&["drain", "1", "of", "workers"]).unwrap();
        Answer::of(&asked, &cluster.start(&[1, 2, 3], &[]).unwrap(), &*cluster.progress).unwrap()
    });
    assert_eq!(answer.by_seed.len(), 1);
}

#[test]
fn a_check_has_the_failures_that_were_done_and_compares_nothing() {
    let change = Some(BothSides::default());
    let options = Options { seeds: vec![1], remedies: true, change, ..Options::default() };
    let check = with_cluster(1, |cluster| Draft::of(cluster, options).and_then(Draft::add_remedies).unwrap());

    let text = report::text(&Review::of(vec![check.clone()], None, &Default::default(), None), Length::Screen);
    assert!(text.starts_with("Interrupted after 1 of") && text.contains("without the change"), "{text}");
    assert!(check.change.is_none() && check.survey.unanswered.is_empty());
}

#[test]
fn a_check_that_compares_nothing_does_not_count_the_comparisons_that_it_has_saved() {
    let mut change = BothSides::default();
    change.change.manifests.push(serde_json::json!({"apiVersion": "v1", "kind": "ConfigMap",
        "metadata": {"name": "unused", "namespace": "default"}}));
    let scope = Scope { kinds: vec![Kind::Drain], ..Scope::default() };
    let options = Options { seeds: vec![1], scope, change: Some(change), ..Options::default() };
    let check = with_cluster(2, |cluster| Draft::of(cluster, options).and_then(Draft::add_remedies).unwrap());

    assert!(check.interrupted.unwrap().contains("with the change"));
    assert!(check.assumed.of_short_cuts.is_empty(), "{:?}", check.assumed);
}
