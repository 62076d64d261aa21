//! Renewals in one step change the same objects as when each step is an event.

use std::collections::BTreeMap;

use super::tests::{SECOND, apply_replicas, run};
use super::*;
use crate::faults::Fault;
use kernel::{Duration, Rng};
use objects::{Key, Kind, Object, json as api_json};
use protocol::process::Process;
use protocol::profiles;
use protocol::trace::TraceLevel;
use serde_json::Value;

/// A cluster of one etcd member: four nodes and a Deployment.
fn cluster(seed: u64, every_renewal: bool, replicas: u8) -> World {
    let mut setup = Setup::new(seed, 4, 1, profiles::production());
    setup.every_renewal = every_renewal;
    setup.etcd_compaction_interval = Duration::ZERO;
    let mut world = World::new(setup.shared());
    run(&mut world, SECOND.times(14));
    apply_replicas(&mut world, replicas);
    world
}

type Histories<T> = BTreeMap<(Kind, Key), Vec<T>>;

/// What `of` takes from each version of each object.
fn histories<T>(world: &World, of: impl Fn(Option<&Object>) -> T) -> Histories<T> {
    let mut versions = Histories::new();
    for kind in Kind::ALL {
        for entry in world.history(kind, 0) {
            versions.entry((kind, entry.key)).or_default().push(of(entry.object.as_deref()));
        }
    }
    versions
}

/// Compares histories, except those of Leases.
fn compare<T: PartialEq + std::fmt::Debug>(long: &Histories<T>, short: &Histories<T>, what: &str) {
    let keys = long.keys().chain(short.keys()).filter(|(kind, _)| *kind != Kind::Lease);
    for key in keys {
        assert_eq!(long.get(key), short.get(key), "{what}: {key:?}");
    }
}

/// Even times are equal. Renewals themselves may shift by milliseconds where two of them meet.
#[test]
fn in_a_quiet_cluster_a_short_cut_leaves_the_same_history() {
    let [every, short] = [true, false].map(|every| {
        let mut world = cluster(5, every, 3);
        run(&mut world, SECOND.times(600));
        world
    });
    let versions = |world: &World| {
        histories(world, |object| {
            let mut object = object.cloned()?;
            object.meta_mut().resource_version = 0;
            Some(object)
        })
    };
    let long = versions(&every);
    let brief = versions(&short);
    compare(&long, &brief, "ten minutes");
    let time = |object: &Option<Object>| match object {
        Some(Object::Lease(lease)) => lease.renewed,
        other => panic!("{other:?}"),
    };
    for (key, versions) in long.iter().filter(|((kind, _), _)| *kind == Kind::Lease) {
        let others = &brief[key];
        assert_eq!(versions.len(), others.len());
        for (a, b) in versions.iter().map(time).zip(others.iter().map(time)) {
            assert!(a.since(b).max(b.since(a)) < Duration::from_millis(100), "{key:?}: {a:?}, {b:?}");
        }
    }
    assert_eq!(short.watches_opened(), every.watches_opened());
    assert!(short.handled() * 3 < every.handled(), "{} of {} events", short.handled(), every.handled());
}

/// A cluster of three etcd members and API servers, whose renewals may take one step from the start.
fn replicated(every_renewal: bool) -> World {
    let mut setup = Setup::new(5, 4, 3, profiles::production());
    (setup.every_renewal, setup.stepwise_entries, setup.api_servers) = (every_renewal, 0, 3);
    let mut world = World::new(setup.shared());
    run(&mut world, SECOND.times(14));
    apply_replicas(&mut world, 3);
    run(&mut world, SECOND.times(600));
    world
}

fn assert_members_agree(world: &World) {
    let changes = |member: &Member<EtcdValue>| Vec::from_iter(member.store().events_from(0).cloned());
    let last = world.etcd().iter().map(|member| member.store().revision()).min().expect("members");
    let settled = |member| Vec::from_iter(changes(member).into_iter().filter(|event| event.revision <= last));
    assert!(world.etcd().iter().all(|member| settled(member) == settled(&world.etcd()[0])));
    assert!(world.etcd().iter().all(|member| member.store().revision() <= last + 2));
}

#[test]
fn several_members_take_a_renewal_in_one_step_and_in_about_the_same_time() {
    let [every, short] = [true, false].map(replicated);
    assert!(short.handled() * 5 < every.handled(), "{} of {} events", short.handled(), every.handled());
    assert_members_agree(&short);
    let [long, brief] = [&every, &short].map(|world| {
        histories(world, |object| if let Some(Object::Lease(lease)) = object { Some(lease.renewed) } else { None })
    });
    for (key, times) in long.iter().filter(|((kind, _), _)| *kind == Kind::Lease) {
        assert_eq!(times.len(), brief[key].len(), "{key:?}");
        // Each renewal is due a fixed time after the reply to the last, so their durations add up.
        let [a, b] = [times, &brief[key]].map(|times| times.last().copied().flatten().expect("a renewal"));
        assert!(a.since(b).max(b.since(a)) < Duration::from_millis(300), "{key:?}: {a:?}, {b:?}");
    }
    for server in short.apiservers() {
        assert!(server.cache().all(Kind::Lease).eq(&short.objects(Kind::Lease)));
    }
}

#[test]
fn a_member_that_was_down_catches_up_from_the_log_and_renewals_are_short_again() {
    let mut world = replicated(false);
    for member in 0..3 {
        let fault = world.begin_fault("", vec![Fault::Down { process: Process::Etcd(member), gently: false }]);
        run(&mut world, SECOND.times(40));
        world.end_fault(fault);
        run(&mut world, SECOND.times(60));
    }
    let before = world.handled();
    run(&mut world, SECOND.times(100));
    assert_members_agree(&world);
    assert!(world.handled() - before < 1_000, "{} events", world.handled() - before);
    let is_snapshot = |what: &_| matches!(what, protocol::trace::What::Etcd(etcd::EtcdNote::SnapshotSent { .. }));
    assert!(!world.trace().records().iter().any(|record| is_snapshot(&record.note.what)));
}

/// Records of renewals are hashed without being built if they are not kept.
#[test]
fn the_fingerprint_does_not_depend_on_the_records_that_are_kept() {
    let [full, hashed] = [TraceLevel::Full, TraceLevel::FingerprintOnly].map(|trace| {
        let mut world = World::new(Setup { trace, ..Setup::new(5, 4, 1, profiles::production()) }.shared());
        run(&mut world, SECOND.times(600));
        (world.trace().fingerprint(), world.trace().next_id())
    });
    assert_eq!(full, hashed);
}

/// One fault after the other, and a single pod. With more, two requests of the same millisecond may change places, as
/// they do with another seed. Events are left out, because their names are times.
#[test]
#[ignore = "slow"]
fn faults_find_the_same_leases() {
    for seed in 0..20 {
        let [long, short] = [true, false].map(|every| {
            let mut world = cluster(seed, every, 1);
            let mut rng = kernel::Seed(seed).rng(0, 0, 0, 0);
            for _ in 0..8 {
                let quiet = Duration::from_millis(20_000 + rng.below(60_000));
                run(&mut world, quiet);
                let fault = world.begin_fault("", fault(&mut rng));
                run(&mut world, Duration::from_millis(rng.below(90_000)));
                world.end_fault(fault);
            }
            run(&mut world, SECOND.times(120));
            let mut found = histories(&world, |object| object.map(timeless).unwrap_or_default());
            found.retain(|(kind, _), _| *kind != Kind::Event);
            found
        });
        compare(&long, &short, &format!("seed {seed}"));
    }
}

fn fault(rng: &mut Rng) -> Vec<Fault> {
    let node = rng.below(4) as u32;
    let kubelet = Endpoint::Kubelet(node);
    let server = Endpoint::ApiServer(0);
    vec![match rng.below(9) {
        0 => Fault::Down { process: Process::Kubelet(node), gently: false },
        1 => Fault::NoPower(node),
        2 => Fault::Hangs(Process::Kubelet(node)),
        3 => Fault::Cut { from: kubelet, to: server },
        4 => Fault::Cut { from: server, to: kubelet },
        5 => Fault::Down { process: Process::ApiServer(0), gently: false },
        6 => Fault::Down { process: Process::Etcd(0), gently: false },
        7 => Fault::Hangs(Process::ControllerManager(0)),
        _ => Fault::Disk { member: 0, slower: 30.0, narrower: 1.0 },
    }]
}

/// The object as JSON, without times and its version.
fn timeless(object: &Object) -> String {
    let mut value = api_json::to_json(object);
    if let Some(metadata) = value["metadata"].as_object_mut() {
        metadata.remove("resourceVersion");
    }
    without_times(&mut value);
    value.to_string()
}

fn without_times(value: &mut Value) {
    match value {
        Value::Object(fields) => fields.values_mut().for_each(without_times),
        Value::Array(items) => items.iter_mut().for_each(without_times),
        Value::String(text) if text.len() >= 20 && text.ends_with('Z') && text.as_bytes()[10] == b'T' => text.clear(),
        _ => {}
    }
}
