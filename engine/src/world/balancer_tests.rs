//! Tests with several API servers: connections stay on their server, a crash breaks some of them, slow and hanging
//! servers affect their own clients only, and the balancer knows only the results of its checks.

use super::replica_tests::{bound, cluster, deployment, run};
use super::*;
use crate::faults::Fault;
use kernel::Duration;
use objects::Key;
use objects::Kind;
use objects::Object;
use protocol::balancer::Backend;
use protocol::client::Agent;
use protocol::distribution::Distribution;
use protocol::flags::BalancerFlags;
use protocol::request::{Answer, Body, ListOptions, Request, Subresource, Verb, WriteOptions};
use protocol::status::Status;
use protocol::trace::What;

const SECOND: Duration = Duration::from_secs(1);

fn three() -> World {
    let mut world = cluster(|setup| {
        setup.api_servers = 3;
        setup.etcd_members = 3;
        setup.formation = etcd::Formation::local(3);
        setup.supervised = true;
    });
    // Servers that a test ends are not restarted.
    (0..3).for_each(|server| world.supervise(Process::ApiServer(server), false));
    world
}

/// Three control plane machines and a worker.
fn machines() -> World {
    let mut world = cluster(|setup| {
        setup.nodes.truncate(1);
        (setup.etcd_members, setup.api_servers, setup.controller_managers) = (3, 3, 3);
        bootstrap::make_like(setup, Distribution::Kubeadm);
    });
    run(&mut world, 46);
    world
}

fn count_connections(world: &World) -> Vec<usize> {
    (0..3).map(|server| world.balancer.count_connections(server)).collect()
}

/// What the balancer has thought of a server, and since when. [s]
fn list_states(world: &World, server: u8) -> Vec<(Backend, u64)> {
    let state = |record: &protocol::trace::Record| match record.note.what {
        What::Balanced { state } if record.note.by == Agent::ApiServer(server) => {
            Some((state, record.at.as_nanos() / SECOND.as_nanos()))
        }
        _ => None,
    };
    world.trace().records().iter().filter_map(state).collect()
}

/// The request of a command, which has a connection of its own.
fn request(number: u32) -> Request {
    Request {
        from: Endpoint::Outside,
        number: 10_000 + u64::from(number),
        agent: Agent::Kubectl(number),
        sequence: 1,
        verb: Verb::List,
        kind: Kind::Pod,
        subresource: Subresource::None,
        key: Key::new("default", ""),
        body: Body::List(Box::default()),
        options: Default::default(),
    }
}

/// Lists objects over a new connection; returns duration and reply.
fn list(world: &mut World, number: u32) -> (Duration, Result<Answer, Status>) {
    ask(world, request(number))
}

fn ask(world: &mut World, request: Request) -> (Duration, Result<Answer, Status>) {
    while world.receive().is_some() {}
    let began = world.now();
    world.send(request, RecordId(0), Duration::ZERO);
    loop {
        assert!(world.step() && world.now().since(began) < SECOND.times(120), "no answer");
        while let Some(mail) = world.receive() {
            if let Delivery::Reply(reply) = mail.delivery {
                return (world.now().since(began), reply.result);
            }
        }
    }
}

/// Lists objects over three new connections, which all succeed; returns their whole seconds, the shortest first.
fn time_three_lists(world: &mut World, first: u32) -> Vec<u64> {
    let mut seconds = Vec::new();
    for number in first..first + 3 {
        let (took, answer) = list(world, number);
        assert!(answer.is_ok(), "{answer:?}");
        seconds.push(took.as_nanos() / SECOND.as_nanos());
    }
    seconds.sort_unstable();
    seconds
}

fn cut_from_outside(world: &mut World, server: u8) {
    world.cut_link(Endpoint::Outside, Endpoint::ApiServer(server));
}

#[test]
fn clients_are_spread_and_stay() {
    let mut world = three();
    // Controller manager, scheduler, three kubelets, and the installer.
    assert_eq!(count_connections(&world), [2, 2, 2]);
    deployment(&mut world, 1, "web");
    run(&mut world, 10);
    assert_eq!(bound(&world), 3);
    let revisions: Vec<u64> = world.apiservers().iter().map(|server| server.metrics().writes.count()).collect();
    assert!(revisions.iter().all(|writes| *writes > 5), "{revisions:?}");
}

#[test]
fn a_crash_breaks_the_connections_to_that_server_and_nobody_comes_back() {
    let mut world = three();
    assert!(world.kill(Process::ApiServer(1)));
    deployment(&mut world, 1, "web");
    run(&mut world, 15);
    assert_eq!(bound(&world), 3);
    let connections = count_connections(&world);
    assert!(connections[1] == 0 && connections[0] + connections[2] >= 6, "{connections:?}");
    assert!(world.start(Process::ApiServer(1)));
    run(&mut world, 60);
    assert_eq!(count_connections(&world)[1], 0, "connections stay where they are");
    // The server gets new connections in turn.
    let before = count_connections(&world);
    (11..14).for_each(|number| assert!(list(&mut world, number).1.is_ok()));
    let after: Vec<usize> =
        count_connections(&world).iter().zip(&before).map(|(after, before)| after - before).collect();
    assert_eq!(after, [1, 1, 1]);
}

#[test]
fn all_may_crash_one_after_the_other() {
    let mut world = three();
    for server in [0, 1, 2, 0] {
        world.kill(Process::ApiServer(server));
        run(&mut world, 5);
        world.start(Process::ApiServer(server));
        run(&mut world, 15);
    }
    deployment(&mut world, 1, "web");
    run(&mut world, 20);
    assert_eq!(bound(&world), 3);
    assert!(world.is_running(Process::Scheduler(0)) && world.is_running(Process::ControllerManager(0)));
    (0..3).for_each(|server| assert!(world.kill(Process::ApiServer(server))));
    let (_, answer) = list(&mut world, 9);
    assert!(answer.is_err_and(|status| status == Status::broken()));
}

#[test]
fn a_server_that_hangs_keeps_its_clients_for_45_seconds() {
    let mut world = three();
    world.hang(Process::ApiServer(1));
    let slow: Vec<Duration> = (1..4).map(|number| list(&mut world, number).0).filter(|took| *took > SECOND).collect();
    // The health check has not failed yet, so one of three connections goes to the hanging server.
    assert!(slow.len() == 1 && (SECOND.times(45)..SECOND.times(46)).contains(&slow[0]), "{slow:?}");
    assert_eq!(count_connections(&world)[1], 0);
    assert!((4..7).all(|number| list(&mut world, number).1.is_ok()));
    deployment(&mut world, 1, "web");
    run(&mut world, 40);
    assert_eq!(bound(&world), 3);
    world.resume(Process::ApiServer(1));
    run(&mut world, 30);
    assert!(world.is_running(Process::Scheduler(0)) && world.schedulers()[0].leading());
    assert_eq!(bound(&world), 3);
}

#[test]
fn a_client_cut_off_from_its_server_goes_to_another() {
    let mut world = three();
    let scheduler = Endpoint::Scheduler(0);
    for server in 0..2 {
        world.cut_link(scheduler, Endpoint::ApiServer(server));
        world.cut_link(Endpoint::ApiServer(server), scheduler);
    }
    run(&mut world, 70);
    deployment(&mut world, 1, "web");
    run(&mut world, 20);
    assert_eq!(bound(&world), 3);
}

#[test]
fn one_slow_server_is_slow_for_its_own_clients() {
    let mut world = three();
    world.slow_api_server(2, 5_000);
    let took: Vec<Duration> = (1..4).map(|number| list(&mut world, number).0).collect();
    let slow = took.iter().filter(|took| **took > Duration::from_millis(10)).count();
    assert_eq!(slow, 1, "{took:?}");
    world.slow_api_server(2, 100);
    assert!((4..7).all(|number| list(&mut world, number).0 < Duration::from_millis(10)));
}

#[test]
fn servers_agree_in_the_end_and_runs_are_repeatable() {
    let end = |mut world: World| {
        deployment(&mut world, 1, "web");
        run(&mut world, 5);
        world.kill(Process::ApiServer(0));
        run(&mut world, 20);
        let known = |server: &ApiServer| server.cache().list(Kind::Pod, &"".into(), &ListOptions::default());
        let all: Vec<Vec<Arc<Object>>> = world.apiservers()[1..].iter().map(known).collect();
        assert_eq!(all[0].len(), 3);
        assert!(all[0].iter().zip(&all[1]).all(|(a, b)| a.meta().resource_version == b.meta().resource_version));
        world.trace().fingerprint()
    };
    assert_eq!(end(three()), end(three()));
}

#[test]
fn a_server_without_etcd_gets_connections_until_two_checks_have_failed() {
    let mut world = three();
    let links = [0, 1, 2].map(|member| (Endpoint::ApiServer(0), Endpoint::Etcd(member)));
    links.iter().for_each(|(from, to)| world.cut_link(*from, *to));
    run(&mut world, 26);
    // The checks begin at 20 s and 34 s, and each waits twice for etcd.
    assert_eq!(list_states(&world, 0), [(Backend::Failing, 24), (Backend::Down, 38)]);
    assert_eq!(time_three_lists(&mut world, 1), [0, 0, 0]);

    links.iter().for_each(|(from, to)| world.mend_link(*from, *to));
    run(&mut world, 60);
    assert_eq!(list_states(&world, 0).last().map(|(state, _)| *state), Some(Backend::Up));
    assert!(list_states(&world, 1).is_empty() && world.balancer.rests());
}

#[test]
fn the_settings_decide_when_a_server_is_down_and_up() {
    let mut world = cluster(|setup| {
        setup.api_servers = 3;
        setup.flags.balancer =
            BalancerFlags { inter: SECOND.times(3), downinter: SECOND, rise: 3, fall: 1, ..BalancerFlags::default() };
    });
    world.supervise(Process::ApiServer(0), false);
    world.kill(Process::ApiServer(0));
    run(&mut world, 5);
    world.start(Process::ApiServer(0));
    run(&mut world, 20);
    let states = list_states(&world, 0);
    assert!(matches!(states[..], [(Backend::Down, 15), (Backend::Up, 25..=29)]), "{states:?}");
}

#[test]
fn without_a_server_that_is_up_the_balancer_closes_connections_also_to_one_that_is_back() {
    let mut world = three();
    (0..3).for_each(|server| assert!(world.kill(Process::ApiServer(server))));
    run(&mut world, 30);
    world.start(Process::ApiServer(0));
    run(&mut world, 5);
    assert_eq!(list(&mut world, 1).1.err(), Some(Status::broken()));
    run(&mut world, 20);
    assert!(list(&mut world, 2).1.is_ok());
}

#[test]
fn a_machine_without_power_delays_its_share_of_new_connections_until_it_is_down() {
    let mut world = machines();
    assert!(world.balancer.rests());
    let leader = world.etcd().iter().position(|member| member.raft().is_leader()).expect("a leader");
    let server = (leader as u8 + 1) % 3;
    let fault = world.begin_fault("power", vec![Fault::NoPower(server.into())]);
    let seconds = time_three_lists(&mut world, 1);
    assert!(seconds[2] == 5 && seconds.iter().all(|it| [0, 5].contains(it)), "{seconds:?}");
    run(&mut world, 30);
    assert_eq!(time_three_lists(&mut world, 4), [0, 0, 0]);

    let records = world.trace().records();
    let down = records.iter().find(|record| matches!(record.note.what, What::Balanced { state: Backend::Down }));
    let causes = world.trace().causes(down.expect("a server is down").id);
    assert!(causes.iter().any(|record| matches!(record.note.what, What::FaultBegan { .. })), "{causes:?}");

    world.end_fault(fault);
    run(&mut world, 120);
    assert_eq!(list_states(&world, server).last().map(|(state, _)| *state), Some(Backend::Up));
    assert!(world.balancer.rests());
}

#[test]
fn a_named_server_refuses_when_it_has_ended_and_is_silent_without_power() {
    let named = |number| Request { options: WriteOptions { server: Some(1), ..Default::default() }, ..request(number) };
    let mut world = machines();
    world.begin_fault("crash", vec![Fault::Down { process: Process::ApiServer(1), gently: false }]);
    assert_eq!(ask(&mut world, named(1)).1.err(), Some(Status::refused()));

    world.begin_fault("power", vec![Fault::NoPower(1)]);
    let (took, answer) = ask(&mut world, named(2));
    assert_eq!((took, answer.err()), (SECOND.times(45), Some(Status::lost())));
}

#[test]
fn a_controller_manager_loses_its_lease_with_the_server_on_its_machine() {
    let find_leader = |world: &World| world.controller_managers().iter().position(ControllerManager::leading);
    let mut world = machines();
    let leader = find_leader(&world).expect("a leader");
    world.begin_fault("crash", vec![Fault::Down { process: Process::ApiServer(leader as u8), gently: false }]);
    run(&mut world, 30);
    assert!(find_leader(&world).is_some_and(|other| other != leader));
}

#[test]
fn a_write_that_is_given_up_before_its_connection_is_never_carried_out() {
    for gives_up in [false, true] {
        let mut world = three();
        // The installer and five processes have had two turns at each server, so this connection goes to the first.
        cut_from_outside(&mut world, 0);
        deployment(&mut world, 1, "web");
        run(&mut world, 2);
        assert!(world.objects(Kind::Deployment).is_empty());
        if gives_up {
            world.unwatch(1);
        }
        run(&mut world, 10);
        assert_eq!(world.objects(Kind::Deployment).is_empty(), gives_up);
    }
}

#[test]
fn a_connection_fails_when_its_retry_meets_silence_too() {
    let mut world = three();
    (0..2).for_each(|server| cut_from_outside(&mut world, server));
    let (took, answer) = list(&mut world, 1);
    assert_eq!((took.as_nanos() / SECOND.as_nanos(), answer.err()), (10, Some(Status::broken())));
}
