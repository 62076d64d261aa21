//! Tests of the processes on their machines: a server and its member of etcd, its address, its shutdown, and a kubelet
//! that sees its Node.

use super::replica_tests::{cluster, deployment, run};
use super::*;
use crate::faults::Fault;
use kernel::Duration;
use objects::{Key, Kind, Object};
use protocol::client::Agent;
use protocol::distribution::Distribution;
use protocol::request::{Body, Request, Subresource, Verb};
use protocol::status::Status;
use protocol::trace::What;

const SERVER: Process = Process::ApiServer(0);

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

fn find_follower(world: &World) -> u8 {
    world.etcd().iter().find(|member| !member.raft().is_leader()).expect("a follower").number()
}

/// The servers whose addresses the Service `kubernetes` has.
fn list_servers(world: &World) -> Vec<u8> {
    let slice = world.object(Kind::EndpointSlice, &Key::new("default", "kubernetes"));
    let Some(Object::EndpointSlice(slice)) = slice.as_deref() else { return Vec::new() };
    let addresses = slice.api.endpoints.iter().flatten().map(|endpoint| &endpoint.addresses[0]);
    addresses.map(|text| world.setup.server_at(text.parse().expect("an address")).expect("a server")).collect()
}

fn all_rest(world: &World) -> bool {
    world.apiservers().iter().all(ApiServer::has_resting_address)
}

fn send(world: &mut World, verb: Verb, (kind, key): (Kind, Key), subresource: Subresource, body: Body) {
    let request = Request {
        from: Endpoint::Outside,
        number: 10_000,
        agent: Agent::Kubectl(7),
        sequence: 1,
        verb,
        kind,
        subresource,
        key,
        body,
        options: Default::default(),
    };
    world.send(request, RecordId(0), Duration::ZERO);
}

/// The errors of the replies that have arrived outside since the last call; `None` for a success.
fn take_errors(world: &mut World) -> Vec<Option<Status>> {
    let mut errors = Vec::new();
    while let Some(mail) = world.receive() {
        if let Delivery::Reply(reply) = mail.delivery {
            errors.push(reply.result.err());
        }
    }
    errors
}

fn ask_etcd(world: &mut World, member: u8, request: etcd::Request<EtcdValue>) {
    world.ask_etcd(member, world.handled(), request, RecordId(0));
    run(world, 1);
    let answer = world.receive_from_etcd().expect("an answer").response.body;
    assert!(answer.is_ok(), "{answer:?}");
}

fn first_node(world: &World) -> objects::Node {
    world.objects(Kind::Node)[0].as_node().expect("a node").clone()
}

fn mark_first_node(world: &mut World) {
    let mut node = first_node(world);
    node.status.conditions.retain(|condition| &*condition.kind != "Ready");
    let target = (Kind::Node, node.meta.key());
    send(world, Verb::Update, target, Subresource::Status, Body::Object(Arc::new(Object::Node(node))));
}

#[test]
fn a_server_loses_its_address_with_its_member_and_both_return() {
    let mut world = machines();
    assert!(all_rest(&world) && list_servers(&world) == [0, 1, 2]);

    let lost = find_follower(&world);
    let fault = world.begin_fault("crash", vec![Fault::Down { process: Process::Etcd(lost), gently: false }]);
    run(&mut world, 4);
    assert_eq!(list_servers(&world), [0, 1, 2], "its lease has at least 5 s left");
    run(&mut world, 22);
    assert_eq!(list_servers(&world), Vec::from_iter((0..3).filter(|server| *server != lost)));

    world.end_fault(fault);
    run(&mut world, 120);
    assert!(all_rest(&world) && list_servers(&world) == [0, 1, 2]);
}

#[test]
fn the_keys_of_a_healthy_cluster_stay_and_are_not_written() {
    let find_revision =
        |world: &World| world.etcd()[0].store().get("/registry/masterleases/172.18.0.3").expect("a key").mod_revision;
    let mut world = machines();
    let before = find_revision(&world);
    run(&mut world, 400);
    assert_eq!(find_revision(&world), before);
}

#[test]
fn deleted_endpoints_return_with_the_next_round() {
    let mut world = machines();
    let slice = (Kind::EndpointSlice, Key::new("default", "kubernetes"));
    take_errors(&mut world);
    send(&mut world, Verb::Delete, slice, Subresource::None, Body::Delete(Default::default()));
    run(&mut world, 11);
    assert_eq!((take_errors(&mut world), list_servers(&world)), (vec![None], vec![0, 1, 2]));
}

#[test]
fn after_sigterm_a_server_removes_its_address_closes_its_port_and_stays_until_it_is_killed() {
    let mut world = machines();
    world.begin_fault("stop", vec![Fault::Down { process: SERVER, gently: true }]);
    run(&mut world, 2);
    assert_eq!(list_servers(&world), [1, 2]);
    run(&mut world, 25);
    assert!(world.is_running(SERVER) && !world.apiservers()[0].listens(world.now()));
    run(&mut world, 6);
    assert!(!world.is_running(SERVER));
}

#[test]
fn a_server_without_etcd_keeps_its_port_open_for_20_seconds_after_sigterm() {
    let mut world = machines();
    world.hang(Process::Etcd(0));
    world.terminate(SERVER);
    run(&mut world, 19);
    assert!(world.apiservers()[0].listens(world.now()));
    run(&mut world, 2);
    assert!(!world.apiservers()[0].listens(world.now()));
}

#[test]
fn a_server_finishes_what_it_has_accepted_refuses_the_rest_and_waits_a_minute_for_watches() {
    let mut world = cluster(|_| {});
    take_errors(&mut world);
    world.hang(Process::Etcd(0));
    deployment(&mut world, 1, "accepted");
    run(&mut world, 1);
    world.terminate(SERVER);
    deployment(&mut world, 2, "late");
    run(&mut world, 1);
    world.resume(Process::Etcd(0));
    run(&mut world, 58);
    assert_eq!(take_errors(&mut world), [Some(Status::refused()), None]);
    assert!(world.is_running(SERVER));
    let closed = world.trace().records().iter().find(|record| matches!(record.note.what, What::PortClosed));
    assert_eq!(closed.map(|record| record.at), Some(Instant::START + Duration::from_secs(15)));
    run(&mut world, 2);
    assert!(!world.is_running(SERVER));
}

#[test]
fn a_server_without_a_pod_restarts_without_waiting_for_its_watches() {
    let mut world = cluster(|_| {});
    world.restart_gently(SERVER);
    run(&mut world, 5);
    assert!(world.is_running(SERVER) && world.apiservers()[0].is_up(world.now()));
}

#[test]
fn a_member_that_replaces_another_serves_the_server_of_its_machine_and_fails_with_that_machine() {
    let mut world = machines();
    let node = find_follower(&world);
    let other = (node + 1) % 3;
    let (name, peer_urls, client_urls) = world.setup.formation.members[usize::from(node)].clone();
    let id = world.etcd()[0].store().members().id(node);
    ask_etcd(&mut world, other, etcd::Request::MemberRemove(id));
    run(&mut world, 6);
    ask_etcd(&mut world, other, etcd::Request::MemberAdd { peer_urls, learner: false });
    let member = world.add_etcd_member(&name, &client_urls);
    world.etcd_event(member, EtcdEvent::Started);
    run(&mut world, 60);
    assert_eq!(world.apiservers()[usize::from(node)].member_for_leases(), Some(member));
    assert_eq!(list_servers(&world), [0, 1, 2]);

    let fault = world.begin_fault("power", vec![Fault::NoPower(node.into())]);
    assert!(!world.is_running(Process::Etcd(member)));
    world.end_fault(fault);
    run(&mut world, 60);
    assert!(world.is_running(Process::Etcd(member)) && !world.is_running(Process::Etcd(node)));
}

#[test]
fn the_checks_of_a_server_wake_when_its_member_is_removed() {
    let mut world = machines();
    let node = find_follower(&world);
    let id = world.etcd()[0].store().members().id(node);
    ask_etcd(&mut world, (node + 1) % 3, etcd::Request::MemberRemove(id));
    run(&mut world, 15);
    let mut notes = world.trace().records().iter().map(|record| &record.note);
    assert!(notes.any(|note| note.by == Agent::ApiServer(node) && matches!(note.what, What::Balanced { .. })));
}

#[test]
fn a_kubelet_corrects_its_node_within_ten_seconds() {
    let mut world = cluster(|_| {});
    mark_first_node(&mut world);
    while first_node(&world).ready() {
        assert!(world.step() && world.now() < Instant::START + Duration::from_secs(15), "the node is not marked");
    }
    run(&mut world, 11);
    assert!(first_node(&world).ready());
}

#[test]
fn a_kubelet_also_sees_a_write_that_has_timed_out_and_is_applied_later() {
    let mut world = cluster(|setup| setup.flags.api_server.request_timeout = Duration::from_secs(2));
    take_errors(&mut world);
    world.hang(Process::Etcd(0));
    mark_first_node(&mut world);
    run(&mut world, 3);
    assert!(matches!(&take_errors(&mut world)[..], [Some(status)] if status.code == 504));

    world.resume(Process::Etcd(0));
    while first_node(&world).ready() {
        assert!(world.step() && world.now() < Instant::START + Duration::from_secs(18), "the write is not applied");
    }
    run(&mut world, 11);
    assert!(first_node(&world).ready());
}
