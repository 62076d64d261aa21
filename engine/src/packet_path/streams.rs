//! The clients of `traffic`: who and where they are, the names that they look up, and the way of their requests.

use std::collections::BTreeMap;
use std::sync::Arc;

use k8s_openapi::api::core::v1::{PodSpec, Service};

use super::balancers::LoadBalancer;
use super::name_servers::QUERY;
use super::{FirstPacket, NameService, Question, Receiver, Sender, Way, name_service, rules};
use crate::World;
use crate::world::names::{DOMAIN, Zone, domain_of};
use addons::traffic::{Attempt, Delays, FlowSpec, Obstacle, Path, Stopped, Traffic, TrafficEvent};
use container::Protocol;
use kernel::{Duration, Instant};
use kubelet::inside::resolver::{CLUSTER, NODE_CACHE, OF_NODES, Resolver};
use objects::selector::Selector;
use objects::{Key, Kind, Name, Pod};
use protocol::event::Effects;

/// The clients of a stream of requests.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Clients {
    /// The namespace and labels of their pods; `None`: nothing is known of them but their nodes.
    pub pods: Option<(Name, Selector)>,
    /// The name of the only one of these pods that sends.
    pub only: Option<Name>,
    /// `None`: they use the Service's address.
    pub lookups: Option<Lookups>,
    /// Whether they come through the load balancer, if the Service has one.
    pub balanced: bool,
}

/// The lookup before each new connection.
#[derive(Clone, Debug, PartialEq)]
pub struct Lookups {
    /// `None`: the shortest name of the Service.
    pub name: Option<String>,
    /// Time for which a client keeps an answer.
    pub cache: Duration,
}

impl Lookups {
    /// CPU time of a query in a name server.
    pub const QUERY: Duration = QUERY;
}

#[derive(Clone, Debug)]
pub(super) struct Stream {
    spec: Arc<FlowSpec>,
    clients: Clients,
    /// The name of the Service's port, and its protocol.
    port: (String, Protocol),
    is_for_name_server: bool,
    /// The clients by node: the running pods, or one of which nothing is known.
    on_node: BTreeMap<u32, Vec<Client>>,
    /// Where the queries of each node go, with the version of its rules.
    name_services: BTreeMap<u32, ((u64, u64), NameService)>,
    balancer: Option<LoadBalancer>,
    /// Number of tries up to the last second.
    tries: u64,
}

impl Stream {
    /// Its Service, and the name of the port.
    pub fn port(&self) -> (&Key, &str) {
        (&self.spec.service, &self.port.0)
    }

    /// Whether its clients look up a name of their own choice.
    fn has_other_name(&self) -> bool {
        self.clients.lookups.as_ref().is_some_and(|lookups| lookups.name.is_some())
    }

    /// Whether its requests can fail in a cluster in which all is well.
    fn is_demanding(&self) -> bool {
        self.has_other_name()
            || self.clients.pods.is_some()
            || self.balancer.as_ref().is_some_and(|balancer| !balancer.has_targets())
    }
}

#[derive(Clone, Debug)]
struct Client {
    sender: Sender,
    /// `None` if it does not ask the cluster's name server.
    question: Option<Arc<Question>>,
    cached_until: Instant,
}

/// Whether a full name is one outside the cluster, which is taken to exist.
fn is_outside(name: &str) -> bool {
    name.contains('.') && !name.ends_with(DOMAIN) && !name.ends_with(".svc")
}

/// The way, as the traffic generator uses it.
#[expect(clippy::disallowed_types, reason = "it is no state: it lasts for one event")]
struct Open<'a>(&'a World, std::cell::RefCell<&'a mut Way>);

impl Path for Open<'_> {
    fn take(&self, attempt: &Attempt<'_>) -> Result<Delays, Stopped> {
        let (world, mut way) = (self.0, self.1.borrow_mut());
        let Some(mut stream) = way.streams.remove(&attempt.flow) else { return Ok(Delays::default()) };
        let result = world.carry_attempt(&mut way, &mut stream, attempt);
        way.streams.insert(attempt.flow, stream);
        result
    }
}

impl World {
    /// Says who sends a stream that has just been started. With pods or a balancer, it must be one from all nodes.
    pub fn describe_clients(&mut self, flow: u32, clients: Clients) {
        let Some(spec) = self.traffic.as_ref().and_then(|it| Some(it.flows().get(flow as usize)?.spec.clone())) else {
            return;
        };
        let object = self.object(Kind::Service, &spec.service);
        let service = object.as_ref().and_then(|object| object.as_resource::<Service>());
        let port = service.and_then(|service| addons::proxy::route::port_of(service, spec.port.as_deref()));
        let is_udp = port.is_some_and(|port| Protocol::Udp.is(port.protocol.as_deref()));
        let stream = Box::new(Stream {
            port: (
                port.and_then(|port| port.name.clone()).unwrap_or_default(),
                if is_udp { Protocol::Udp } else { Protocol::Tcp },
            ),
            is_for_name_server: spec.service == name_service() && port.is_some_and(|port| port.port == 53),
            spec,
            clients,
            on_node: BTreeMap::new(),
            name_services: BTreeMap::new(),
            balancer: None,
            tries: 0,
        });
        let way = self.way.get_or_insert_default();
        way.streams.insert(flow, stream);
        way.has_new_streams = true;
    }

    /// Whether pods send a stream, so that a new node can get clients.
    pub(in crate::world) fn has_sending_pods(&self) -> bool {
        self.way.iter().flat_map(|way| way.streams.values()).any(|stream| stream.clients.pods.is_some())
    }

    /// Passes an event to the traffic generator, with the way if something may be in it.
    pub(in crate::world) fn send_traffic(&mut self, event: TrafficEvent, out: &mut Effects) {
        let sends = matches!(event, TrafficEvent::Next(_) | TrafficEvent::Again(..))
            || self.traffic.as_ref().is_some_and(|traffic| traffic.has_calls());
        let is_new = sends && self.way.as_ref().is_some_and(|way| way.has_new_streams);
        if is_new || matches!(event, TrafficEvent::Second) {
            self.on_way(World::follow_streams);
        }
        if matches!(event, TrafficEvent::Second) {
            self.on_way(World::measure_name_servers);
        }
        let Some(mut traffic) = self.traffic.take() else { return };
        if sends && !self.is_way_clear() {
            self.on_way(|world, way| world.handle_traffic(&mut traffic, event, Some(&Open(world, way.into())), out));
            self.end_exceeding_name_servers(out);
        } else {
            self.handle_traffic(&mut traffic, event, None, out);
        }
        self.traffic = Some(traffic);
    }

    #[inline]
    fn is_way_clear(&self) -> bool {
        self.way.as_ref().is_none_or(|way| {
            !(way.has_demanding_streams || way.is_disturbed || way.conntrack.is_counting || way.api.has_policies)
                && self.network.is_healthy()
                && way.api.revision == self.revision()
        })
    }

    /// Follows what changes for the streams: every second, and before the first request of one.
    fn follow_streams(&mut self, way: &mut Way) {
        let flows = self.traffic.as_deref().map(Traffic::flows).unwrap_or_default();
        let (mut peak, mut measured, mut running) = (0, 0, Vec::new());
        way.has_new_streams = false;
        for (number, flow) in (0..).zip(flows).filter(|(_, flow)| !flow.stopped) {
            let Some(stream) = way.streams.get_mut(&number) else { continue };
            let tries = flow.tally.sent + flow.tally.retried;
            measured += tries - std::mem::replace(&mut stream.tries, tries);
            if flow.spec.keep_alive == 0 {
                peak += 1_000_000_000 / flow.spec.every.as_nanos().max(1);
            }
            way.has_new_streams |= flow.begun.is_none();
            running.push((number, flow.begun.is_none()));
        }
        // The number of a single second scatters.
        self.expect_connections(way, peak.max(measured * 3 / 4));
        for (number, is_new) in running {
            let Some(stream) = way.streams.get_mut(&number) else { continue };
            let nodes = if stream.clients.balanced { self.balance(stream, is_new) } else { self.find_pods(stream) };
            if let Some(nodes) = nodes {
                nodes.iter().for_each(|node| self.ensure_proxy(*node));
                self.traffic.iter_mut().for_each(|traffic| traffic.send_from(number, nodes.as_slice().into()));
            }
        }
        way.has_demanding_streams = way.api.has_name_servers
            || self.setup.network.route_reflectors.is_some()
            || way.streams.values().any(|stream| stream.is_demanding());
    }

    /// The nodes to which the load balancer of a stream sends, if it is time for its checks.
    fn balance(&mut self, stream: &mut Stream, is_new: bool) -> Option<Vec<u32>> {
        let Some(is_local) = self.balancer_is_local(&stream.spec.service) else {
            return stream.balancer.take().map(|_| stream.spec.nodes.to_vec());
        };
        let balancer = stream.balancer.get_or_insert_default();
        if !is_new && self.now < balancer.next_check {
            return None;
        }
        (stream.spec.nodes.len()..self.kubelets.len()).for_each(|node| self.ensure_proxy(node as u32));
        let nodes = self.check_targets(balancer, &stream.spec.service, is_local);
        // Without a target, requests are still sent, and lost.
        Some(if nodes.is_empty() { stream.spec.nodes.to_vec() } else { nodes })
    }

    /// The node of each running pod that sends a stream, if pods do.
    fn find_pods(&self, stream: &mut Stream) -> Option<Vec<u32>> {
        let (namespace, selector) = stream.clients.pods.as_ref()?;
        let before = std::mem::take(&mut stream.on_node).into_values().flatten();
        let mut before: BTreeMap<Sender, Client> = before.map(|client| (client.sender, client)).collect();
        let numbers: BTreeMap<&Name, u32> = self.setup.nodes.iter().map(|node| &node.name).zip(0..).collect();
        let (mut nodes, mut last) = (Vec::new(), None::<(Resolver, Option<Arc<Question>>)>);
        for object in self.objects_in(Kind::Pod, namespace).iter().filter(|it| selector.matches(&it.meta().labels)) {
            let sends = |pod: &&Pod| stream.clients.only.as_ref().is_none_or(|only| pod.meta.name == *only);
            let Some(pod) = object.as_pod().filter(sends) else { continue };
            let (uid, node) = (pod.meta.uid, pod.node.as_ref().and_then(|name| numbers.get(name)));
            let Some(node) = node.copied().filter(|node| self.pod_listens(*node, uid)) else { continue };
            let sender = Sender::Pod(node, uid);
            let client = before.remove(&sender).unwrap_or_else(|| {
                let resolver = Resolver::of(&pod.spec.api, namespace);
                let known = last.take().filter(|(other, _)| *other == resolver).map(|(_, question)| question);
                let question = known.unwrap_or_else(|| self.question(stream, &resolver, namespace));
                last = Some((resolver, question.clone()));
                Client { sender, question, cached_until: Instant::START }
            });
            stream.on_node.entry(node).or_default().push(client);
            nodes.push(node);
        }
        Some(nodes)
    }

    /// The lookup of a client in a namespace, up to the name that has the answer.
    fn question(&self, stream: &Stream, resolver: &Resolver, namespace: &str) -> Option<Arc<Question>> {
        let (lookups, server) = (stream.clients.lookups.as_ref()?, resolver.servers.first()?.as_str());
        let Key { namespace: own, name } = &stream.spec.service;
        let short = if **own == *namespace { name.to_string() } else { format!("{name}.{own}") };
        let name = lookups.name.as_ref().unwrap_or(&short);
        let mut names = resolver.candidates(name);
        match server {
            CLUSTER | NODE_CACHE if stream.has_other_name() => {}
            CLUSTER | NODE_CACHE => {
                let zone = Zone { world: self, old: None };
                // The Service may be missing for a while.
                let own = domain_of(&stream.spec.service);
                let last = names.iter().position(|full| *full == own || zone.records(full, "A", 0).is_some());
                names.truncate(last.map_or(names.len(), |last| last + 1));
            }
            // The node's name server has no name of the cluster.
            OF_NODES if !stream.has_other_name() || !is_outside(name.trim_end_matches('.')) => names.clear(),
            _ => return None,
        }
        Some(Arc::new(Question { names, queries: 2, timeout: resolver.timeout(), attempts: resolver.attempts() }))
    }

    fn carry_attempt(&self, way: &mut Way, stream: &mut Stream, attempt: &Attempt<'_>) -> Result<Delays, Stopped> {
        if stream.balancer.as_ref().is_some_and(|balancer| !balancer.has_targets()) {
            return Err(Obstacle::Balancer.into());
        }
        let (sender, lookup) = match attempt.spec.outside {
            true => (Sender::Outside, Duration::ZERO),
            false => self.look_up_for(way, stream, attempt)?,
        };
        let Some((node, pod, address)) = attempt.to else { return Ok(Delays { lookup, link: Duration::ZERO }) };
        let port = || rules::target_port(attempt.tables?, &attempt.spec.service, &stream.port.0, address);
        let needs_port = way.api.has_policies || stream.is_for_name_server;
        let port =
            needs_port.then(|| *way.api.ports.entry((attempt.flow, address)).or_insert_with(|| port().unwrap_or(0)));
        let to = Receiver { node, pod, address, port: port.unwrap_or(0) };
        if sender == Sender::Unknown && way.api.has_policies && way.api.unknown_clients.insert((attempt.flow, to)) {
            let looks_up = stream.clients.lookups.is_some();
            self.check_egress(way, &attempt.spec.service.namespace, (to, stream.port.1), looks_up);
        }
        match attempt.is_new {
            true => self.deliver(way, FirstPacket { sender, node: Some(attempt.node), protocol: stream.port.1 }, to)?,
            false => self.cross(way, Some(attempt.node), node, address)?,
        }
        let link = self.added_time(attempt.node, node, || self.rng_of(attempt, "link")).fraction(1, 2);
        if stream.is_for_name_server && self.pod_listens(node, pod) {
            // These requests are queries, behind which lookups wait.
            let each = attempt.spec.service_time.median().fraction(1, attempt.spec.concurrency.max(1).into());
            let (wait, _) = self.query(way, to, 1, each).ok_or(Obstacle::Dns)?;
            if wait >= attempt.spec.timeout {
                return Err(Obstacle::Dns.into());
            }
        }
        Ok(Delays { lookup, link })
    }

    /// The place of an attempt's client among those of its node. A calling pod, or an unknown client, is added.
    fn client_of(&self, stream: &mut Stream, attempt: &Attempt<'_>) -> usize {
        let node = attempt.node;
        let sender = attempt.caller.map_or(Sender::Unknown, |pod| Sender::Pod(node, pod));
        let known = stream.on_node.get(&node).and_then(|clients| match attempt.caller {
            Some(_) => clients.iter().position(|client| client.sender == sender),
            None => Some((attempt.number.0 % clients.len() as u64) as usize),
        });
        known.unwrap_or_else(|| {
            let (object, unknown) = (attempt.caller.and_then(|pod| self.pod_on(node, pod)), PodSpec::default());
            let pod = object.as_ref().and_then(|object| object.as_pod());
            let namespace = pod.map_or(&attempt.spec.service.namespace, |pod| &pod.meta.namespace);
            let resolver =
                pod.map_or_else(|| Resolver::of(&unknown, namespace), |it| Resolver::of(&it.spec.api, namespace));
            let question = self.question(stream, &resolver, namespace);
            let clients = stream.on_node.entry(node).or_default();
            clients.retain(|client| !matches!(client.sender, Sender::Pod(_, pod) if self.pod_on(node, pod).is_none()));
            clients.push(Client { sender, question, cached_until: Instant::START });
            clients.len() - 1
        })
    }

    /// The client of an attempt inside the cluster, and the time of its lookup.
    fn look_up_for(
        &self,
        way: &mut Way,
        stream: &mut Stream,
        attempt: &Attempt<'_>,
    ) -> Result<(Sender, Duration), Stopped> {
        let Attempt { node, spec, .. } = *attempt;
        let place = self.client_of(stream, attempt);
        let cache = stream.clients.lookups.as_ref().map_or(Duration::ZERO, |lookups| lookups.cache);
        let has_other_name = stream.has_other_name();
        let clients = stream.on_node.entry(node).or_default();
        let client = &mut clients[place];
        let Some(question) = client.question.as_ref().filter(|_| attempt.is_new && client.cached_until <= self.now)
        else {
            return Ok((client.sender, Duration::ZERO));
        };
        let version = attempt.tables.map_or((0, 0), |tables| tables.version);
        if stream.name_services.get(&node).is_none_or(|(known, _)| *known != version) {
            let tables = attempt.tables.cloned().unwrap_or_default();
            let routed = self.routed(node, tables, (&name_service(), Protocol::Udp, 53), false);
            stream.name_services.insert(node, (version, self.name_service_of(&routed)));
        }
        // Otherwise most requests are sent without a lookup, so that none should fail at it.
        let is_strict = way.has_demanding_streams;
        let has_service = || !is_strict || self.object(Kind::Service, &spec.service).is_some();
        let find = |zone: &Zone<'_>, name: &str| {
            let exists = match has_other_name || zone.old.is_some() {
                true => has_other_name && is_outside(name) || zone.records(name, "A", 0).is_some(),
                false => {
                    name.ends_with(DOMAIN) && question.names.last().is_some_and(|last| last == name) && has_service()
                }
            };
            exists.then_some(())
        };
        let (from, mut rng) = ((client.sender, node, &stream.name_services[&node].1), self.rng_of(attempt, "lookup"));
        let (took, found) = self.ask(way, from, (question, spec.timeout), &mut rng, find);
        found.map_err(|_| Stopped { by: Obstacle::Dns, after: Some(took) })?;
        client.cached_until = self.now + cache;
        Ok((client.sender, took))
    }

    fn rng_of(&self, attempt: &Attempt<'_>, purpose: &str) -> kernel::Rng {
        let (number, tries) = attempt.number;
        self.setup.rng("traffic", purpose, &attempt.spec.name, number << 8 | u64::from(tries))
    }
}
