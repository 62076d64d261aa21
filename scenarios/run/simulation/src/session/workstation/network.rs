//! HTTP from the learner's machine: to local ports of `kubectl port-forward` and `kubectl proxy`, to the cluster's
//! addresses, and to saved web pages.

use std::net::Ipv4Addr;

use kubectl::Listener;
use wavetank_engine::container::{Address, HttpReply, HttpRequest, NetError, Packet, Protocol, Reply, Request};
use wavetank_engine::objects::{Kind, Uid, json};
use wavetank_engine::shortcut::Shortcut;

use super::super::callers::HttpClient;
use super::super::{Session, etcd_http};
use super::clients::Caller;
use super::downloads;
use crate::files::Refusal;

/// Ports of the API server as kubeconfig files name them.
const API_PORTS: [u16; 2] = [6443, 8443];
/// The address of saved web pages, from the range for documentation.
const SAVED: &str = "203.0.113.1";

/// What a host name means.
enum Place {
    Here,
    At(Ipv4Addr),
    Saved,
    Nowhere,
}

impl Session {
    /// Carries out a program's request to the network.
    pub(super) fn use_network(&mut self, id: u64, request: Request) {
        let reply = match &request {
            Request::Resolve { name, record, server: Some(server) } if self.world.is_name_server(server) => {
                Some(match self.world.resolve_outside(name, record) {
                    Some(records) => Reply::Resolved { server: format!("{server}:53"), records },
                    None => Reply::Failed(NetError::NotFound),
                })
            }
            Request::Resolve { name, .. } => Some(self.resolve(name)),
            // Its sockets get as far as being connected.
            Request::Open { protocol: Protocol::Tcp, host, port } => {
                return self.use_network(id, Request::Connect { host: host.clone(), port: *port });
            }
            Request::Open { host, .. } => Some(match self.resolve(host) {
                Reply::Resolved { mut records, .. } => Reply::Connected { address: records.remove(0).data },
                failure => failure,
            }),
            Request::Send(Packet::Data(_)) => {
                self.world
                    .report_shortcut(Shortcut::UnansweredData.taken(super::TERMINAL.to_owned()).subject("a server"));
                Some(Reply::Packet(Packet::Close))
            }
            Request::Send(Packet::Finish) => Some(Reply::Packet(Packet::Close)),
            Request::Connect { host, port } => match self.place(host) {
                Place::Here
                    if self.listener_at(*port).is_some()
                        || API_PORTS.contains(port)
                        || self.etcd_on_node(0, *port).is_some()
                        || self.published(*port).is_some() =>
                {
                    Some(Reply::Connected { address: "127.0.0.1".to_owned() })
                }
                Place::At(address) => self.send_to_cluster(id, address, request),
                place => Some(self.no_answer(&place)),
            },
            Request::Http(http) => {
                let http = http.clone();
                let given = http.headers.iter().find(|(name, _)| name == ":address");
                let place = match (self.place(&http.host), given) {
                    // `curl --resolve` names the address of a host.
                    (Place::Nowhere, Some((_, address))) => self.place(address),
                    (place, _) => place,
                };
                match place {
                    Place::Here if API_PORTS.contains(&http.port) => self.ask_api(id, &http),
                    Place::Here => self.ask_local(id, &http),
                    Place::At(address) => match self.etcd_at(address, http.port) {
                        Some(member) => Some(self.etcd_reply(member, http.port, &http)),
                        None => self.send_to_cluster(id, address, request),
                    },
                    Place::Saved => Some(self.saved_reply(&http)),
                    Place::Nowhere => Some(Reply::Failed(NetError::NotFound)),
                }
            }
            _ => None,
        };
        if let Some(reply) = reply {
            self.reply_to(Caller::Program(id), reply);
        }
    }

    /// Hands over the replies that have arrived from the cluster, and continues what waits for its API server.
    pub(in crate::session) fn take_network_replies(&mut self) {
        self.answer_from_pods();
        self.continue_starts();
        let Some(station) = self.workstation.as_ref().filter(|station| !station.requests.is_empty()) else { return };
        let open: Vec<(u64, u64)> = station.requests.iter().map(|(number, id)| (*number, *id)).collect();
        for (number, id) in open {
            let Some(reply) = self.world.take_reply(number) else { continue };
            if let Some(station) = &mut self.workstation {
                station.requests.remove(&number);
            }
            self.reply_to(Caller::Program(id), reply);
        }
    }

    fn place(&self, host: &str) -> Place {
        if let Ok(address) = host.parse::<Ipv4Addr>() {
            return if address.is_loopback() { Place::Here } else { Place::At(address) };
        }
        let Some(station) = &self.workstation else { return Place::Nowhere };
        let hosts = station.machine.files().read("/etc/hosts").unwrap_or_default();
        let hosts = String::from_utf8_lossy(&hosts);
        let named = hosts.lines().filter_map(|line| {
            let mut words = line.split('#').next()?.split_whitespace();
            let address = words.next()?;
            words.any(|name| name.eq_ignore_ascii_case(host)).then(|| address.parse::<Ipv4Addr>().ok())?
        });
        match named.into_iter().next() {
            Some(address) if address.is_loopback() => Place::Here,
            Some(address) => Place::At(address),
            None if station.web.knows(host) || downloads::knows(host) => Place::Saved,
            None => Place::Nowhere,
        }
    }

    fn resolve(&self, name: &str) -> Reply {
        let data = match self.place(name) {
            Place::Here => "127.0.0.1".to_owned(),
            Place::At(address) => address.to_string(),
            Place::Saved => SAVED.to_owned(),
            Place::Nowhere => return Reply::Failed(NetError::NotFound),
        };
        Reply::Resolved { server: "127.0.0.53:53".to_owned(), records: vec![Address { name: name.to_owned(), data }] }
    }

    fn no_answer(&self, place: &Place) -> Reply {
        match place {
            Place::Saved => Reply::Connected { address: SAVED.to_owned() },
            Place::Nowhere => Reply::Failed(NetError::NotFound),
            _ => Reply::Failed(NetError::Refused),
        }
    }

    fn saved_reply(&self, http: &HttpRequest) -> Reply {
        let found = match self.workstation.as_ref().map(|station| station.web.read(&http.host, &http.path)) {
            None | Some(Err(Refusal::Missing)) => None,
            Some(Ok(content)) => Some(content),
            Some(Err(why)) => {
                let body = format!("wavetank does not read the saved page: {why}\n").into_bytes();
                return Reply::Http(HttpReply { status: 403, headers: Vec::new(), body, address: SAVED.to_owned() });
            }
        };
        let found = found.or_else(|| downloads::content(&http.host, &http.path));
        if found.is_none() && downloads::knows(&http.host) {
            return Reply::Failed(NetError::Unreachable);
        }
        let (status, body) = found.map_or((404, b"404: Not Found".to_vec()), |body| (200, body));
        let headers = vec![("Content-Type".to_owned(), "text/plain; charset=utf-8".to_owned())];
        Reply::Http(HttpReply { status, headers, body, address: SAVED.to_owned() })
    }

    /// A request to an address of the cluster; its reply comes later.
    fn send_to_cluster(&mut self, id: u64, address: Ipv4Addr, request: Request) -> Option<Reply> {
        let number = self.new_request(id);
        self.world.request_address(address, request, number);
        self.serve_http();
        self.take_network_replies();
        None
    }

    fn new_request(&mut self, id: u64) -> u64 {
        let number = self.next_request;
        self.next_request += 1;
        if let Some(station) = &mut self.workstation {
            station.requests.insert(number, id);
        }
        number
    }

    /// A request to a local port.
    fn ask_local(&mut self, id: u64, http: &HttpRequest) -> Option<Reply> {
        let Some((process, listener)) = self.listener_at(http.port) else {
            return match self.published(http.port) {
                Some(address) => self.send_to_cluster(id, address, Request::Http(http.clone())),
                None => Some(match self.etcd_on_node(0, http.port) {
                    Some(member) => self.etcd_reply(member, http.port, http),
                    None => self.ask_node(http).map_or(Reply::Failed(NetError::Refused), Reply::Http),
                }),
            };
        };
        self.connected(process, http.port);
        if listener.node.is_empty() {
            // `kubectl proxy` adds the credentials of the administrator.
            self.ask_http(HttpClient::Machine { id, proxied: true }, http, Some(String::new()));
            return None;
        }
        if let Some(member) = self.etcd_behind(&listener) {
            return Some(self.etcd_reply(member, listener.port, http));
        }
        match self.pod_of(&listener) {
            None => Some(Reply::Failed(NetError::Reset)),
            Some((node, pod)) => {
                let number = self.new_request(id);
                self.world.request_pod(node, pod, listener.port, http.clone(), number);
                self.take_network_replies();
                None
            }
        }
    }

    /// The etcd member that serves clients at an address.
    fn etcd_at(&self, address: Ipv4Addr, port: u16) -> Option<u8> {
        let setup = self.world.setup();
        let node = (0..setup.control_planes()).find(|node| setup.node_ip(*node) == address)?;
        self.etcd_on_node(node, port).filter(|_| port == etcd_http::CLIENTS)
    }

    fn etcd_reply(&mut self, member: u8, port: u16, http: &HttpRequest) -> Reply {
        if port == etcd_http::CLIENTS && !http.tls {
            self.note_without_tls("this request");
        }
        self.ask_etcd(member, &http.path).map_or(Reply::Failed(NetError::Refused), Reply::Http)
    }

    /// The address behind a port of this machine that belongs to a Service: clusters on a learner's machine publish
    /// node ports and load balancers there.
    fn published(&self, port: u16) -> Option<Ipv4Addr> {
        self.world.objects(Kind::Service).iter().find_map(|service| {
            let service = json::to_json(service);
            let has = |field: &str| service["spec"]["ports"].as_array()?.iter().find(|it| it[field] == port);
            if has("nodePort").is_some() {
                return Some(self.world.setup().node_ip(0));
            }
            let balanced = service["spec"]["type"] == "LoadBalancer" && has("port").is_some();
            let address = &service["status"]["loadBalancer"]["ingress"][0]["ip"];
            let address = address.as_str().or_else(|| service["spec"]["clusterIP"].as_str());
            address.filter(|_| balanced)?.parse().ok()
        })
    }

    fn pod_of(&self, listener: &Listener) -> Option<(u32, Uid)> {
        let node = self.world.setup().nodes.iter().position(|spec| *spec.name == *listener.node)?;
        Some((u32::try_from(node).ok()?, Uid::parse(&listener.uid)?))
    }

    /// A request to the API server itself, with the credentials that it carries.
    fn ask_api(&mut self, id: u64, http: &HttpRequest) -> Option<Reply> {
        self.ask_http(HttpClient::Machine { id, proxied: false }, http, None);
        None
    }
}
