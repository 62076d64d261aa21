//! Requests of a program to the API server of its own cluster, with the token of its pod.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/client-go/rest/config.go (InClusterConfig).

use std::fmt;

use serde_json::Value;

use crate::tools::date::stamp;
use crate::tools::replay::{Replay, Stop};
use crate::{HttpRequest, NetError, Reply, Request, System};

const TOKEN: &str = "/var/run/secrets/kubernetes.io/serviceaccount/token";

#[derive(Clone, Debug)]
pub(super) struct InCluster {
    pub host: String,
    pub port: u16,
    /// The header `Authorization`.
    pub bearer: String,
}

#[derive(Clone, Debug)]
pub(super) enum ApiError {
    NotInCluster,
    NoToken,
    Network(NetError),
    /// The code, and the message of the `Status` or else the body.
    Refused(u16, String),
}

impl fmt::Display for ApiError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            ApiError::NotInCluster => f.write_str(
                "unable to load in-cluster configuration, KUBERNETES_SERVICE_HOST and KUBERNETES_SERVICE_PORT must be \
                 defined",
            ),
            ApiError::NoToken => write!(f, "open {TOKEN}: no such file or directory"),
            ApiError::Network(NetError::Refused) => f.write_str("dial tcp: connect: connection refused"),
            ApiError::Network(NetError::NotFound) => f.write_str("dial tcp: no such host"),
            ApiError::Network(_) => f.write_str("dial tcp: i/o timeout"),
            ApiError::Refused(_, message) => f.write_str(message),
        }
    }
}

impl InCluster {
    pub fn of(system: &mut System<'_>) -> Result<Self, ApiError> {
        let variable = |name: &str| system.vars().get(name).map(|value| value.to_string());
        let port = variable("KUBERNETES_SERVICE_PORT").and_then(|port| port.parse().ok());
        let (host, port) = variable("KUBERNETES_SERVICE_HOST").zip(port).ok_or(ApiError::NotInCluster)?;
        let token = system.files().read(TOKEN).map_err(|_| ApiError::NoToken)?;
        Ok(InCluster { host, port, bearer: format!("Bearer {}", String::from_utf8_lossy(&token).trim()) })
    }

    /// A GET, or with an object a POST.
    pub fn request(&self, program: &str, path: &str, object: Option<&Value>) -> Request {
        let headers = [("Authorization", &*self.bearer), ("Content-Type", "application/json"), ("User-Agent", program)];
        Request::Http(HttpRequest {
            method: if object.is_some() { "POST" } else { "GET" }.to_owned(),
            tls: true,
            host: self.host.clone(),
            port: self.port,
            path: path.to_owned(),
            headers: headers.map(|(name, value)| (name.to_owned(), value.to_owned())).into(),
            body: object.map(|object| object.to_string().into_bytes()).unwrap_or_default(),
        })
    }

    /// Sends such a request, and returns the JSON of its response.
    pub fn ask(
        &self,
        replay: &mut Replay<'_, '_>,
        path: &str,
        object: Option<&Value>,
    ) -> Result<Result<Value, ApiError>, Stop> {
        let program = replay.system.tool().to_string();
        Ok(replay.ask(None, || self.request(&program, path, object))?.map_or(Ok(Value::Null), outcome))
    }
}

/// The JSON of a successful response; null if it has none.
pub(super) fn outcome(reply: Reply) -> Result<Value, ApiError> {
    let reply = match reply {
        Reply::Http(reply) => reply,
        Reply::Failed(error) => return Err(ApiError::Network(error)),
        _ => return Err(ApiError::Network(NetError::Reset)),
    };
    let body: Value = serde_json::from_slice(&reply.body).unwrap_or_default();
    if reply.status < 300 {
        return Ok(body);
    }
    let message = body["message"].as_str().map_or_else(|| String::from_utf8_lossy(&reply.body), Into::into);
    Err(ApiError::Refused(reply.status, message.into_owned()))
}

/// A line of Go's `log` at the time of the latest answer.
pub(crate) fn log(replay: &mut Replay<'_, '_>, text: impl fmt::Display) {
    let line = format!("{} {text}\n", stamp(replay.clock(), "%Y/%m/%d %H:%M:%S"));
    replay.print_error(line);
}
