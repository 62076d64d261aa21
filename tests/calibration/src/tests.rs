//! Sends the loads to the simulated API server, and compares what it uses with `measured.tsv`.

use std::fmt::Write;
use std::sync::Arc;

use wavetank_engine::client::Agent;
use wavetank_engine::kernel::out::RecordId;
use wavetank_engine::kernel::{Duration, Endpoint};
use wavetank_engine::objects::patch::PatchType;
use wavetank_engine::objects::{Key, Kind};
use wavetank_engine::protocol::request::Unread;
use wavetank_engine::protocol::request::{
    Body, Delivery, ListOptions, Patch, Request, Subresource, Verb, WriteOptions,
};
use wavetank_engine::protocol::user::User;
use wavetank_engine::trace::TraceLevel;
use wavetank_engine::{Process, Setup, World, profiles};

use super::*;

const SERVER: Process = Process::ApiServer(0);

struct Simulated {
    world: World,
    sent: u64,
    /// The maximum since the process started. [bytes]
    memory: u64,
}

impl Simulated {
    fn wait(&mut self, time: Duration) {
        self.world.run_until(self.world.now() + time);
        self.memory = self.memory.max(self.usage().memory);
    }

    fn usage(&self) -> wavetank_engine::apiserver::Usage {
        self.world.apiservers()[0].usage(self.world.setup(), self.world.now())
    }

    /// Sends requests and waits for their replies; returns how many have succeeded.
    fn send(&mut self, mut requests: impl Iterator<Item = Request>, at_once: u32) -> u32 {
        let mut open = 0;
        let mut succeeded = 0;
        loop {
            for request in requests.by_ref().take((at_once - open) as usize) {
                (self.sent, open) = (self.sent + 1, open + 1);
                let request = Request { number: self.sent, sequence: self.sent, ..request };
                self.world.send(request, RecordId(0), Duration::ZERO);
            }
            if open == 0 {
                return succeeded;
            }
            self.wait(Duration::from_millis(20));
            while let Some(mail) = self.world.receive() {
                if let Delivery::Reply(reply) = mail.delivery {
                    (open, succeeded) = (open - 1, succeeded + u32::from(reply.result.is_ok()));
                }
            }
        }
    }

    /// Opens watches, runs `meanwhile`, and closes them. Returns the CPU time of the former and of the latter. [ms]
    fn watching(&mut self, watchers: u32, from_now: bool, meanwhile: impl FnOnce(&mut Self)) -> [f64; 2] {
        let options =
            ListOptions { from_now, unread: Some(Unread { group: 0, protobuf: false }), ..Default::default() };
        let watch = request(Verb::Watch, Resource::Pods, "", Body::List(Box::new(options)));
        let first = self.sent + 1;
        let opening = self.cpu_of(|all| assert_eq!(all.send((0..watchers).map(|_| watch.clone()), 1), watchers));
        let watching = self.cpu_of(meanwhile);
        (first..first + u64::from(watchers)).for_each(|number| self.world.unwatch(number));
        [opening, watching]
    }

    /// [ms]
    fn cpu_of(&mut self, load: impl FnOnce(&mut Self)) -> f64 {
        let before = self.usage().cpu;
        load(self);
        self.wait(Duration::from_secs(5));
        (self.usage().cpu - before).as_millis_f64()
    }

    /// The CPU time of each operation of a load. [ms]
    fn run(&mut self, load: Load) -> f64 {
        let each = |all: &mut Self, times: u32, at_once: u32, make: &dyn Fn(u32) -> Request| {
            let mut succeeded = 0;
            let cpu = all.cpu_of(|all| succeeded = all.send((0..times).map(make), at_once));
            assert!(succeeded == times || at_once == times && succeeded > 0, "only a storm has failures");
            cpu / f64::from(succeeded)
        };
        match load {
            Load::Start => self.cpu_of(|all| {
                assert!(all.world.kill(SERVER) && all.world.start(SERVER));
                all.memory = 0;
                all.wait(Duration::from_secs(15));
            }),
            Load::Create { of, from, to } => each(self, to - from, 4, &|n| {
                request(Verb::Create, of, "", Body::Json(Arc::new(of.manifest(from + n))))
            }),
            Load::Get(times) => each(self, times, 4, &|n| request(Verb::Get, Resource::Pods, &name(n), Body::None)),
            Load::List(lists) => {
                let list = list(lists, self.world.revision());
                each(self, lists.times, lists.at_once, &|_| list.clone())
            }
            Load::Patch { times, watchers } => {
                let body = Body::Patch(Patch::Json(PatchType::Merge, Arc::new(patch(watchers))));
                let one = |n| request(Verb::Patch, Resource::Pods, &name(n), body.clone());
                self.watching(watchers, true, |all| assert_eq!(all.send((0..times).map(one), 1), times))[1]
                    / f64::from(times)
            }
            Load::Informers(number) => self.watching(number, false, |_| {})[0] / f64::from(number),
        }
    }
}

fn request(verb: Verb, of: Resource, name: &str, body: Body) -> Request {
    Request {
        from: Endpoint::Outside,
        number: 0,
        agent: Agent::Script,
        sequence: 0,
        verb,
        kind: if of == Resource::Pods { Kind::Pod } else { Kind::ConfigMap },
        subresource: Subresource::None,
        key: Key::new("default", name),
        body,
        options: WriteOptions::default(),
    }
}

fn list(lists: Lists, revision: u64) -> Request {
    let options = ListOptions {
        labels: lists.selects.then(|| SELECTOR.parse().unwrap()),
        resource_version: Some(if lists.from_etcd { revision } else { 0 }),
        exact: lists.from_etcd,
        unread: Some(Unread { group: 1, protobuf: lists.protobuf }),
        ..ListOptions::default()
    };
    // The measuring program does not retry either.
    let options_of_user =
        WriteOptions { retries: u8::MAX, user: Some(Arc::new(User::parse(ACCOUNT))), ..WriteOptions::default() };
    Request { options: options_of_user, ..request(Verb::List, lists.of, "", Body::List(Box::new(options))) }
}

#[test]
fn the_costs_are_within_a_factor_of_the_measured_ones() {
    let mut setup = Setup::new(1, 0, 1, profiles::laptop());
    (setup.bare, setup.trace) = (true, TraceLevel::FingerprintOnly);
    // An estimate: the real server had about this much of a busy machine, which decides how long a storm lasts.
    setup.api_server.cpu = Some(200);
    let mut server = Simulated { world: World::new(setup.shared()), sent: 1_000, memory: 0 };
    server.wait(Duration::from_secs(5));
    while server.world.receive().is_some() {}
    let binding = json!({
        "apiVersion": "rbac.authorization.k8s.io/v1", "kind": "ClusterRoleBinding", "metadata": {"name": "reader"},
        "roleRef": {"kind": "ClusterRole", "name": "view"}, "subjects": [{"kind": "User", "name": ACCOUNT}],
    });
    let create = request(Verb::Create, Resource::Pods, "", Body::Json(Arc::new(binding)));
    let create = Request { kind: Kind::ClusterRoleBinding, key: Key::new("", ""), ..create };
    assert_eq!(server.send([create].into_iter(), 1), 1);

    let mut table = String::new();
    let mut missed = Vec::new();
    let mut peak = 0.0_f64;
    for (step, line) in STEPS.iter().zip(include_str!("../measured.tsv").lines().skip(1)) {
        let cells: Vec<&str> = line.split('\t').collect();
        assert_eq!(cells[0], step.name);
        let [cpu, memory] = [cells[2], cells[3]].map(|cell| cell.parse::<f64>().unwrap());
        let predicted = server.run(step.load);
        peak = if let Load::Start = step.load { memory } else { peak.max(memory) };
        let name = step.name;
        let own = (server.memory >> 20) as f64;
        let role = if step.fitted { "fitted" } else { "predicted" };
        let ratios = [predicted / cpu, own / peak];
        let [of_cpu, of_memory] = ratios;
        writeln!(
            table,
            "| {name} | {role} | {cpu:.1} | {predicted:.1} | {of_cpu:.2} | {peak} | {own} | {of_memory:.2} |"
        )
        .unwrap();
        missed.extend(ratios.iter().any(|ratio| !(1.0 / 1.5..=1.5).contains(ratio)).then_some(name));
    }
    assert!(include_str!("../README.md").contains(&table), "README.md should have this table:\n{table}");
    assert!(missed.is_empty(), "further than a factor of 1.5: {missed:?}");
}
