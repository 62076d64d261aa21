//! HTTP requests of clients outside the simulator to programs in pods: those of `kubectl port-forward`, and those that
//! the API server passes on (the subresource `proxy` of pods and Services).
//!
//! Models: kubernetes v1.36.2 pkg/registry/core/service/storage/storage.go (ResourceLocation),
//! pkg/registry/core/pod/strategy.go (ResourceLocation), staging/src/k8s.io/apimachinery/pkg/util/proxy/transport.go;
//! containerd v2.1 internal/cri/server/sandbox_portforward_linux.go.

use base64::prelude::{BASE64_STANDARD, Engine};
use kubectl::Answer;
use serde_json::{Value, json};
use wavetank_engine::World;
use wavetank_engine::container::{HttpRequest, NetError, Reply, Request};
use wavetank_engine::objects::{Kind, Object, Uid, json as api_json, labels};

use super::super::{Session, dial, wall};

/// Port of a program whose pod names none.
const HTTP: u16 = 80;

/// A failure of the API server, as a `Status`.
fn unavailable(message: &str) -> Value {
    dial::status("ServiceUnavailable", message, 503)
}

impl Session {
    /// Sends the request of a forwarded connection to its pod. Without one the client only asks for the pod.
    pub(super) fn forward(&mut self, number: u64, place: &Value) {
        let at = wall(&self.world, self.world.now());
        let Some(caller) = self.callers.open.get(&number) else { return };
        let options = caller.call.body.clone().unwrap_or_default();
        let node = place["node"].as_u64().and_then(|node| u32::try_from(node).ok());
        let (Some(node), Some(pod)) = (node, place["uid"].as_str().and_then(Uid::parse)) else { return };
        if options["http"].is_null() {
            return self.end_call(number, Answer::Ok { at, body: place.clone(), warnings: Vec::new() });
        }
        if options["uid"].as_str().is_some_and(|uid| Uid::parse(uid) != Some(pod)) {
            // Another pod has got the name.
            let name = caller.call.name.as_deref().unwrap_or_default();
            let status =
                dial::status("NotFound", &format!("the pod {name} to which the client was connected is gone"), 404);
            return self.end_call(number, Answer::Err { at, status });
        }
        let port = options["port"].as_u64().and_then(|port| u16::try_from(port).ok()).unwrap_or_default();
        let request = http_request(&options["http"], port);
        self.callers.forwarded.insert(number);
        self.world.request_pod(node, pod, port, request, number);
    }

    /// Sends a request to the program behind a pod or a Service.
    pub(super) fn proxy(&mut self, number: u64, object: &Object) {
        let at = wall(&self.world, self.world.now());
        let Some(caller) = self.callers.open.get(&number) else { return };
        let options = caller.call.body.clone().unwrap_or_default();
        let port = options["port"].as_str().unwrap_or_default();
        let found = match object.kind() {
            Kind::Service => of_service(&self.world, object, port, number),
            _ => of_pod(object, port),
        };
        let (address, port) = match found {
            Ok(found) => found,
            Err(status) => return self.end_call(number, Answer::Err { at, status }),
        };
        let mut request = http_request(&options["http"], port);
        request.host = address.to_string();
        request.tls = options["scheme"] == "https";
        request.headers.retain(|(name, _)| !name.eq_ignore_ascii_case("host"));
        request.headers.insert(0, ("Host".to_owned(), format!("{address}:{port}")));
        if let Some(caller) = self.callers.open.get_mut(&number)
            && let Some(options) = &mut caller.call.body
        {
            options["address"] = format!("{address}:{port}").into();
        }
        self.callers.forwarded.insert(number);
        self.world.request_address(address, Request::Http(request), number);
    }

    /// Hands over the replies that have arrived.
    pub(super) fn take_forwarded(&mut self) {
        let at = wall(&self.world, self.world.now());
        for number in self.callers.forwarded.clone() {
            let Some(reply) = self.world.take_reply(number) else { continue };
            self.callers.forwarded.remove(&number);
            let Some(caller) = self.callers.open.get(&number) else { continue };
            let options = caller.call.body.as_ref();
            let address = options.and_then(|options| options["address"].as_str()).map(str::to_owned);
            let port = options.map(|options| options["port"].clone()).unwrap_or_default();
            let answer = match reply {
                Reply::Http(reply) => {
                    let body = json!({
                        "status": reply.status, "headers": reply.headers, "body": BASE64_STANDARD.encode(reply.body),
                    });
                    Answer::Ok { at, body, warnings: Vec::new() }
                }
                Reply::Failed(error) => {
                    let why = in_words(&error);
                    let message = match address {
                        Some(address) => format!("error trying to reach service: dial tcp {address}: {why}"),
                        None => format!("failed to connect to localhost:{port} inside the pod: {why}"),
                    };
                    Answer::Err { at, status: unavailable(&message) }
                }
                _ => Answer::Broken { at },
            };
            self.end_call(number, answer);
        }
    }
}

fn in_words(error: &NetError) -> &'static str {
    match error {
        NetError::TimedOut => "i/o timeout",
        NetError::Unreachable | NetError::NotFound | NetError::NoServer => "connect: no route to host",
        NetError::Reset => "read: connection reset by peer",
        NetError::Refused | NetError::Certificate(_) => "connect: connection refused",
    }
}

/// The request as the client has sent it.
fn http_request(http: &Value, port: u16) -> HttpRequest {
    let text = |field: &str| http[field].as_str().unwrap_or_default().to_owned();
    let headers: Vec<(String, String)> = serde_json::from_value(http["headers"].clone()).unwrap_or_default();
    HttpRequest {
        method: text("method"),
        tls: false,
        host: "localhost".to_owned(),
        port,
        path: text("path"),
        headers,
        body: BASE64_STANDARD.decode(text("body")).unwrap_or_default(),
    }
}

type Found = Result<(std::net::Ipv4Addr, u16), Value>;

fn of_pod(object: &Object, port: &str) -> Found {
    let pod = api_json::to_json(object);
    let address = pod["status"]["podIP"].as_str().and_then(|address| address.parse().ok());
    let address = address.ok_or_else(|| dial::status("BadRequest", "address not allowed", 400))?;
    let containers = pod["spec"]["containers"].as_array().into_iter().flatten();
    let mut ports = containers.filter_map(|container| container["ports"].as_array()).flatten();
    let mut declared = || ports.find_map(|port| port["containerPort"].as_u64()?.try_into().ok());
    let port = if port.is_empty() { declared().unwrap_or(HTTP) } else { port.parse().unwrap_or_default() };
    Ok((address, port))
}

/// A ready endpoint of a Service, chosen at random.
fn of_service(world: &World, service: &Object, port: &str, number: u64) -> Found {
    let (name, namespace) = (&*service.meta().name, &service.meta().namespace);
    let spec = api_json::to_json(service)["spec"].clone();
    let mut ports = spec["ports"].as_array().into_iter().flatten();
    let port = match port.parse::<u64>() {
        Ok(wanted) => {
            let missing = || unavailable(&format!("no service port {wanted} found for service {name:?}"));
            ports.find(|it| it["port"] == wanted).ok_or_else(missing)?["name"].as_str().unwrap_or_default().to_owned()
        }
        Err(_) => port.to_owned(),
    };
    let slices = world.objects(Kind::EndpointSlice).into_iter().filter(|slice| {
        let meta = slice.meta();
        meta.namespace == *namespace && meta.labels.get(labels::SERVICE_NAME).is_some_and(|owner| **owner == *name)
    });
    let mut found = Vec::new();
    for slice in slices {
        let slice = api_json::to_json(&slice);
        let mut ports = slice["ports"].as_array().into_iter().flatten();
        let Some(port) = ports.find(|it| it["name"].as_str().unwrap_or_default() == port) else { continue };
        let Some(port) = port["port"].as_u64().and_then(|port| u16::try_from(port).ok()) else { continue };
        for endpoint in slice["endpoints"].as_array().into_iter().flatten() {
            let address = endpoint["addresses"][0].as_str().and_then(|address| address.parse().ok());
            let ready = endpoint["conditions"]["ready"] != false;
            found.extend(address.filter(|_| ready).map(|address| (address, port)));
        }
    }
    if found.is_empty() {
        return Err(unavailable(&format!("no endpoints available for service {name:?}")));
    }
    let mut rng = world.setup().rng("apiserver", "proxy", name, number);
    Ok(found[rng.below(found.len() as u64) as usize])
}
