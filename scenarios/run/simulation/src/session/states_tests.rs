//! The collected states equal the store's, and collecting them changes nothing.

use kubectl::rows::RowPrinter;
use proptest::prelude::*;
use proptest::test_runner::RngSeed;
use serde_json::{Value, json};

use super::{Nanos, Overrides, Session};

const KINDS: [(&str, &str, &str); 6] = [
    ("v1", "Pod", "pods"),
    ("v1", "Node", "nodes"),
    ("v1", "Event", "events"),
    ("apps/v1", "Deployment", "deployments"),
    ("apps/v1", "ReplicaSet", "replicasets"),
    ("discovery.k8s.io/v1", "EndpointSlice", "endpointslices"),
];

const COMMANDS: [&str; 9] = [
    "create deployment web --image=nginx:1.25 --replicas=3",
    "scale deployment web --replicas=5",
    "scale deployment web --replicas=1",
    "set image deployment/web nginx=nginx:1.26",
    "expose deployment web --port=80",
    "delete pods --all",
    "run broken --image=no/such:image",
    "cordon worker-1",
    "delete deployment web",
];

fn session(for_page: bool) -> Session {
    let overrides = Overrides { for_page, ..Overrides::default() };
    Session::create(&json!({"nodes": 2, "etcd": 3}), &overrides).unwrap()
}

fn rows_of(session: &Session, (version, kind, plural): (&str, &str, &str)) -> Vec<(String, Vec<String>)> {
    let printer = RowPrinter::of(version, kind, &[]).unwrap();
    let namespace = |object: &Value| object["metadata"]["namespace"].as_str().unwrap_or_default().to_owned();
    let objects = session.objects(plural).unwrap();
    objects.iter().map(|object| (namespace(object), printer.row(object))).collect()
}

/// The rows of a table, each with its namespace.
type Table = Vec<(String, Vec<String>)>;

proptest! {
    #![proptest_config(ProptestConfig { cases: 12, rng_seed: RngSeed::Fixed(1), ..ProptestConfig::default() })]

    #[test]
    fn the_state_at_each_instant_is_the_stores(steps in prop::collection::vec((0..COMMANDS.len(), 1u64..4_000), 1..8)) {
        let (mut session, mut plain) = (session(true), session(false));
        let mut seen: Vec<(Nanos, Vec<Table>)> = Vec::new();
        for (command, wait) in steps {
            let argv: Vec<String> = COMMANDS[command].split(' ').map(str::to_owned).collect();
            for session in [&mut session, &mut plain] {
                session.start_kubectl(argv.clone(), None);
            }
            // Also instants at which much is under way.
            for part in 1..=3 {
                let at = session.now() + wait * 333_000 * part;
                session.run_until(at);
                plain.run_until(at);
                seen.push((at, KINDS.map(|kind| rows_of(&session, kind)).into()));
            }
        }
        prop_assert_eq!(session.statistics(), plain.statistics(), "collecting changes nothing");
        let history = session.history().unwrap();
        prop_assert!(plain.history().is_none());
        for (at, kinds) in seen {
            for ((.., plural), expected) in KINDS.into_iter().zip(kinds) {
                let rows = history.rows(plural, at / 1_000).into_iter();
                // Pods have columns for the page besides kubectl's.
                let width = expected.first().map_or(0, |row| row.1.len());
                let rows: Vec<(String, Vec<String>)> = rows
                    .map(|(namespace, cells)| {
                        (namespace.to_owned(), cells.into_iter().take(width).map(str::to_owned).collect())
                    })
                    .collect();
                prop_assert_eq!(rows, expected, "{} at {} ns", plural, at);
            }
        }
    }
}

#[test]
fn causes_lead_from_a_ready_pod_to_the_command() {
    let mut session = session(true);
    session.start_kubectl(COMMANDS[0].split(' ').map(str::to_owned).collect(), None);
    session.run_until(10_000_000_000);
    let history = session.history().unwrap();
    let ready = history.steps.iter().rfind(|step| history.words(step.text) == "is ready");
    let causes = std::iter::successors(ready, |step| history.steps.get(step.cause?.number()));
    let mut chain =
        Vec::from_iter(causes.map(|step| format!("{}: {}", history.words(step.by), history.words(step.text))));
    chain.reverse();
    assert!(chain[0].starts_with("kubectl: $ kubectl create deployment web"), "{chain:?}");
    let expected = ["deployment-controller: created", "replicaset-controller: created", "kube-scheduler: bound to"];
    for step in expected {
        assert!(chain.iter().any(|one| one.starts_with(step)), "{step} in {chain:?}");
    }
}
