//! `kubeadm token`: bootstrap tokens, which are Secrets.
//!
//! Models: kubernetes v1.36.2 cmd/kubeadm/app/cmd/token.go.

use certificates::Authority;
use k8s_openapi::jiff::Timestamp;
use kubectl::{Reading, ReadingKind};
use serde_json::Value;
use wavetank_engine::objects::{Kind, json};

use super::super::crictl::{clock, seconds};
use super::super::table::aligned;
use super::super::{Done, Line, Rest, text};
use super::{Stop, short_duration};
use crate::session::workstation::hosts::Hosts;

/// Type of the Secrets that hold tokens.
const TOKEN: &str = "bootstrap.kubernetes.io/token";
const TOKEN_PATTERN: &str = r"\A([a-z0-9]{6})\.([a-z0-9]{16})\z";
const USAGES: [&str; 2] = ["authentication", "signing"];

/// A token such as `abcdef.0123456789abcdef`.
pub(super) fn generate(hosts: &mut Hosts<'_>) -> String {
    let mut rng = hosts.world.setup().rng("kubeadm", "token", "", hosts.world.handled());
    let mut part =
        |length: usize| -> String { (0..length).filter_map(|_| char::from_digit(rng.below(36) as u32, 36)).collect() };
    let token = format!("{}.{}", part(6), part(16));
    let reading = Reading { kind: ReadingKind::Random, word: token.clone(), before: String::new() };
    hosts.facts_of_caller().readings.insert(reading);
    token
}

/// The value of `--discovery-token-ca-cert-hash`.
pub(super) fn authority_hash() -> String {
    let authority = Authority::of_cluster(json::EPOCH_NS / 1_000_000_000);
    format!("sha256:{}", crate::web::sha256(&authority.key.public().to_der()))
}

pub(super) fn join_command(hosts: &Hosts<'_>, token: &str, between: &str) -> String {
    let (address, port) = hosts.world.setup().api_server_address();
    format!(
        "kubeadm join {address}:{port} --token {token}{between}--discovery-token-ca-cert-hash {} ",
        authority_hash()
    )
}

/// Stores a token, and then prints a text. The token holds for a day if no lifetime is given, and forever with `0`.
pub(super) fn store(
    hosts: &Hosts<'_>,
    line: &Line,
    token: &str,
    description: &str,
    stdout: String,
) -> Result<Rest, Stop> {
    let Some((id, secret)) = token.split_once('.').filter(|_| is_token(token)) else {
        return Err(Stop::Error(format!("the bootstrap token {token:?} was not of the form {TOKEN_PATTERN:?}")));
    };
    let lifetime = line.value(&["ttl", "token-ttl"]).unwrap_or("24h");
    let invalid = |why| Stop::Error(format!("invalid argument {lifetime:?} for \"--ttl\" flag: {why}"));
    let nanos = go::time::parse_duration(lifetime).map_err(invalid)?;
    let end = Timestamp::from_second(clock(hosts) + nanos / 1_000_000_000).ok().filter(|_| nanos > 0);
    let expiration = end.map(|end| end.to_string()).unwrap_or_default();

    let usages = line.value(&["usages"]).map_or(USAGES.to_vec(), |list| list.split(',').collect());
    if let Some(usage) = usages.iter().find(|usage| !USAGES.contains(usage)) {
        return Err(Stop::Error(format!("invalid bootstrap token usage string: {usage}")));
    }

    let mut words = ["create", "secret", "generic", "-n", "kube-system", "--type", TOKEN].map(str::to_owned).to_vec();
    words.push(format!("bootstrap-token-{id}"));
    let fields = [
        ("token-id", id),
        ("token-secret", secret),
        ("expiration", expiration.as_str()),
        ("description", description),
        ("auth-extra-groups", line.value(&["groups"]).unwrap_or("system:bootstrappers:kubeadm:default-node-token")),
    ];
    let set = fields.iter().filter(|(_, value)| !value.is_empty());
    words.extend(set.map(|(name, value)| format!("--from-literal={name}={value}")));
    words.extend(usages.iter().map(|usage| format!("--from-literal=usage-bootstrap-{usage}=true")));
    Ok(Rest { calls: [(words, None)].into(), stdout })
}

pub(super) fn create(hosts: &mut Hosts<'_>, line: &Line) -> Result<Done, Stop> {
    let token = line.operands.get(2).cloned().unwrap_or_else(|| generate(hosts));
    let stdout = if line.has(&["print-join-command"]) {
        let key = line.value(&["certificate-key"]).map(|key| format!("--control-plane --certificate-key {key}"));
        format!("{}{}\n", join_command(hosts, &token, " "), key.unwrap_or_default())
    } else {
        format!("{token}\n")
    };
    store(hosts, line, &token, line.value(&["description"]).unwrap_or_default(), stdout).map(Done::After)
}

/// Whether a node can join with a token.
pub(super) fn is_valid(hosts: &Hosts<'_>, token: &str) -> bool {
    let has_expired = |secret: &Value| (1..=clock(hosts)).contains(&seconds(&field(secret, "expiration")));
    stored(hosts).iter().any(|secret| token_of(secret) == token && !has_expired(secret) && usages(secret) == USAGES)
}

fn stored(hosts: &Hosts<'_>) -> Vec<Value> {
    let is_token = |secret: &Value| secret["type"] == TOKEN && secret["metadata"]["namespace"] == "kube-system";
    hosts.listed(Kind::Secret).into_iter().filter(is_token).collect()
}

fn token_of(secret: &Value) -> String {
    format!("{}.{}", field(secret, "token-id"), field(secret, "token-secret"))
}

fn usages(secret: &Value) -> Vec<&'static str> {
    USAGES.into_iter().filter(|usage| field(secret, &format!("usage-bootstrap-{usage}")) == "true").collect()
}

fn is_token(text: &str) -> bool {
    let part = |part: &str, length: usize| {
        part.len() == length && part.bytes().all(|byte| byte.is_ascii_lowercase() || byte.is_ascii_digit())
    };
    text.split_once('.').is_some_and(|(id, secret)| part(id, 6) && part(secret, 16))
}

/// Deletes tokens, which are named by their first part or as a whole.
pub(super) fn delete(tokens: &[String]) -> Done {
    let ids: Vec<&str> = tokens.iter().map(|token| token.split('.').next().unwrap_or(token)).collect();
    let mut words = ["delete", "secret", "-n", "kube-system"].map(str::to_owned).to_vec();
    words.extend(ids.iter().map(|id| format!("bootstrap-token-{id}")));
    let stdout = ids.iter().map(|id| format!("bootstrap token {id:?} deleted\n")).collect();
    Done::After(Rest { calls: [(words, None)].into(), stdout })
}

pub(super) fn list(hosts: &Hosts<'_>) -> Done {
    let heading = ["TOKEN", "TTL", "EXPIRES", "USAGES", "DESCRIPTION", "EXTRA GROUPS"].map(str::to_owned).to_vec();
    let row = |secret: Value| {
        let expiration = field(&secret, "expiration");
        let (rest, expires) = match seconds(&expiration) {
            0 => ("<forever>".to_owned(), "<never>".to_owned()),
            at => (short_duration(at - clock(hosts)), expiration),
        };
        vec![
            token_of(&secret),
            rest,
            expires,
            usages(&secret).join(","),
            field(&secret, "description"),
            field(&secret, "auth-extra-groups"),
        ]
    };
    let stdout = aligned(&[heading].into_iter().chain(stored(hosts).into_iter().map(row)).collect::<Vec<_>>(), 10);

    // It prints only if the API server answers.
    let request = ["get", "secrets", "-n", "kube-system"].map(str::to_owned).to_vec();
    Done::After(Rest { calls: [(request, None)].into(), stdout })
}

fn field(secret: &Value, name: &str) -> String {
    let encoded = text(secret, &format!("/data/{name}")).to_owned();
    let bytes = base64::prelude::Engine::decode(&base64::prelude::BASE64_STANDARD, encoded).unwrap_or_default();
    let value = String::from_utf8_lossy(&bytes).into_owned();
    if value.is_empty() { "<none>".to_owned() } else { value }
}
