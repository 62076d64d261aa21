//! `kubeadm` on a node: what it prints for the cluster that is there.
//!
//! `init` reports the installation of this cluster, once; `join` that of its next worker. The version is always that of
//! the simulation, whatever `--kubernetes-version` asks for.
//! Models: kubernetes v1.36.2 cmd/kubeadm/app/cmd, cmd/kubeadm/app/phases.
//! Left out, with the assumption `ignored-flag`: configuration files.
//! Left out, with the assumption `missing-program`: single phases, `reset`.
//! Left out, in the limits as "`kubeadm --dry-run`": the output of dry runs.

mod upgrade;

use certificates::Authority;
use k8s_openapi::jiff::Timestamp;
use serde_json::Value;
use sha2::{Digest, Sha256};
use wavetank_engine::kernel::Instant;
use wavetank_engine::objects::{Kind, json};

use super::crictl::{clock, seconds};
use super::flags::KUBEADM;
use super::table::aligned;
use super::{Done, Line, Rest, text};
use crate::session::workstation::hosts::Hosts;

/// The only version there is.
pub(super) const VERSION: &str = "v1.36.2";
const COMMIT: &str = "98b35193b2ac7a23a673325f5e9b830ecd5ba406";
/// Where kubeadm reads its configuration.
const READING: &str = "Reading configuration from the \"kubeadm-config\" ConfigMap in namespace \"kube-system\"...";
const UPLOADING: &str = "Use 'kubeadm init phase upload-config kubeadm --config your-config-file' to re-upload it.";
/// Type of the Secrets that hold tokens.
const TOKEN: &str = "bootstrap.kubernetes.io/token";
const TOKEN_PATTERN: &str = r"\A([a-z0-9]{6})\.([a-z0-9]{16})\z";
/// [s]
const DAY: i64 = 86_400;

pub(super) fn run(hosts: &mut Hosts<'_>, args: &[String]) -> Done {
    let line = match KUBEADM.read(args) {
        Ok(line) => line,
        Err(done) => return done,
    };
    hosts.note_ignored("kubeadm", &line, &["config", "feature-gates", "patches", "skip-phases"]);
    if !line.has(&["dry-run"]) {
        return run_command(hosts, &line);
    }

    let initialised = hosts.station.initialised;
    let done = run_command(hosts, &line);
    hosts.station.initialised = initialised;
    match done {
        Done::After(rest) => Done::printed(rest.stdout),
        done => done,
    }
}

fn run_command(hosts: &mut Hosts<'_>, line: &Line) -> Done {
    let output = line.value(&["output"]).unwrap_or_default();
    match (line.operand(0), line.operand(1)) {
        ("version", _) if output == "short" => Done::printed(format!("{VERSION}\n")),
        ("version", _) => Done::printed(format!(
            "kubeadm version: &version.Info{{Major:\"1\", Minor:\"36\", EmulationMajor:\"\", EmulationMinor:\"\", \
             MinCompatibilityMajor:\"\", MinCompatibilityMinor:\"\", GitVersion:\"{VERSION}\", GitCommit:\"{COMMIT}\", \
             GitTreeState:\"clean\", BuildDate:\"2026-08-21T11:29:11Z\", GoVersion:\"go1.26.6\", Compiler:\"gc\", \
             Platform:\"linux/amd64\"}}\n"
        )),
        ("init", "") => init(hosts, line.value(&["token-ttl"])),
        ("join", _) if line.operands.len() > 1 => join(),
        ("token", "create") => create_token(hosts, line),
        ("token", "generate") => Done::printed(new_token(hosts) + "\n"),
        ("token", "list") => Done::printed(tokens(hosts)),
        ("token", "delete") if line.operands.len() > 2 => delete_tokens(&line.operands[2..]),
        ("config", "images") => images(line),
        ("certs", "check-expiration") => Done::printed(expirations(hosts)),
        ("certs", "renew") => renew(hosts, line.operand(2)),
        ("upgrade", "plan") => Done::printed(upgrade::plan()),
        ("upgrade", "apply") => upgrade::apply(line.operand(2)),
        ("upgrade", "node") => Done::printed(upgrade::node()),
        (first, second) => Done::Missing(format!("kubeadm {first} {second}").trim_end().to_owned()),
    }
}

fn init(hosts: &mut Hosts<'_>, lifetime: Option<&str>) -> Done {
    let (address, port) = hosts.world.setup().api_server_address();
    let node = hosts.node_name(0);
    if std::mem::replace(&mut hosts.station.initialised, true) {
        let ports = [port, 10_259, 10_257, 10_250, 2_379, 2_380];
        let taken: String =
            ports.iter().map(|port| format!("\t[ERROR Port-{port}]: Port {port} is in use\n")).collect();
        return Done::failed(
            format!(
                "[init] Using Kubernetes version: {VERSION}\n[preflight] Running pre-flight checks\n[preflight] Some fatal errors \
                 occurred:\n{taken}[preflight] If you know what you are doing, you can make a check non-fatal with \
                 `--ignore-preflight-errors=...`\nerror: error execution phase preflight: preflight checks failed\n"
            ),
            1,
        );
    }
    let token = new_token(hosts);
    let text = include_str!("kubeadm/init.txt")
        .replace("{version}", VERSION)
        .replace("{node}", &node)
        .replace("{address}", &address.to_string())
        .replace("{port}", &port.to_string())
        .replace("{token}", &token)
        .replace("{join}", &join_command(hosts, &token, " \\\n\t"));
    Done::After(Rest {
        calls: [secret(hosts, &token, "The default bootstrap token generated by 'kubeadm init'.", lifetime)].into(),
        stdout: text,
    })
}

fn join() -> Done {
    Done::printed(format!(
        "[preflight] Running pre-flight checks\n[preflight] {READING}\n[preflight] {UPLOADING}\n\
         [kubelet-start] Writing kubelet configuration to file \"/var/lib/kubelet/config.yaml\"\n\
         [kubelet-start] Writing kubelet environment file with flags to file \"/var/lib/kubelet/kubeadm-flags.env\"\n\
         [kubelet-start] Starting the kubelet\n\
         [kubelet-check] Waiting for a healthy kubelet at http://127.0.0.1:10248/healthz. This can take up to 4m0s\n\
         [kubelet-check] The kubelet is healthy after 501.2ms\n\
         [kubelet-start] Waiting for the kubelet to perform the TLS Bootstrap\n\n\
         This node has joined the cluster:\n\
         * Certificate signing request was sent to apiserver and a response was received.\n\
         * The Kubelet was informed of the new secure connection details.\n\n\
         Run 'kubectl get nodes' on the control-plane to see this node join the cluster.\n\n"
    ))
}

/// A token such as `abcdef.0123456789abcdef`.
fn new_token(hosts: &Hosts<'_>) -> String {
    let mut rng = hosts.world.setup().rng("kubeadm", "token", "", hosts.world.handled());
    let mut part =
        |length: usize| -> String { (0..length).filter_map(|_| char::from_digit(rng.below(36) as u32, 36)).collect() };
    format!("{}.{}", part(6), part(16))
}

fn join_command(hosts: &Hosts<'_>, token: &str, between: &str) -> String {
    let (address, port) = hosts.world.setup().api_server_address();
    let authority = Authority::of_cluster(json::EPOCH_NS / 1_000_000_000);
    let hash: String =
        Sha256::digest(authority.key.public().to_der()).iter().map(|byte| format!("{byte:02x}")).collect();
    format!("kubeadm join {address}:{port} --token {token}{between}--discovery-token-ca-cert-hash sha256:{hash} ")
}

/// The call that stores a token. It holds for a day if no lifetime is given, and forever with `0`.
fn secret(hosts: &Hosts<'_>, token: &str, description: &str, lifetime: Option<&str>) -> (Vec<String>, Option<String>) {
    let (id, secret) = token.split_once('.').unwrap_or((token, ""));
    let seconds = lifetime.and_then(|text| go::time::parse_duration(text).ok()).map_or(DAY, |ns| ns / 1_000_000_000);
    let expiration = match seconds {
        0 => String::new(),
        _ => Timestamp::from_second(clock(hosts) + seconds).map_or_else(|_| String::new(), |time| time.to_string()),
    };
    let mut words = ["create", "secret", "generic", "-n", "kube-system", "--type", TOKEN].map(str::to_owned).to_vec();
    words.push(format!("bootstrap-token-{id}"));
    let fields = [
        ("token-id", id),
        ("token-secret", secret),
        ("expiration", expiration.as_str()),
        ("description", description),
        ("usage-bootstrap-authentication", "true"),
        ("usage-bootstrap-signing", "true"),
        ("auth-extra-groups", "system:bootstrappers:kubeadm:default-node-token"),
    ];
    let set = fields.iter().filter(|(_, value)| !value.is_empty());
    words.extend(set.map(|(name, value)| format!("--from-literal={name}={value}")));
    (words, None)
}

fn create_token(hosts: &Hosts<'_>, line: &Line) -> Done {
    let token = Some(line.operand(2)).filter(|token| !token.is_empty()).map_or_else(|| new_token(hosts), str::to_owned);
    if !is_token(&token) {
        let why = format!("the bootstrap token {token:?} was not of the form {TOKEN_PATTERN:?}");
        return Done::failed(format!("error: {why}\n"), 1);
    }
    let stdout = match line.has(&["print-join-command"]) {
        true => join_command(hosts, &token, " ") + "\n",
        false => format!("{token}\n"),
    };
    let description = line.value(&["description"]).unwrap_or_default();
    let call = secret(hosts, &token, description, line.value(&["ttl"]));
    Done::After(Rest { calls: [call].into(), stdout })
}

fn is_token(text: &str) -> bool {
    let part = |part: &str, length: usize| {
        part.len() == length && part.bytes().all(|byte| byte.is_ascii_lowercase() || byte.is_ascii_digit())
    };
    text.split_once('.').is_some_and(|(id, secret)| part(id, 6) && part(secret, 16))
}

/// Deletes tokens, which are named by their first part or as a whole.
fn delete_tokens(tokens: &[String]) -> Done {
    let ids: Vec<&str> = tokens.iter().map(|token| token.split('.').next().unwrap_or(token)).collect();
    let mut words = ["delete", "secret", "-n", "kube-system"].map(str::to_owned).to_vec();
    words.extend(ids.iter().map(|id| format!("bootstrap-token-{id}")));
    let stdout = ids.iter().map(|id| format!("bootstrap token {id:?} deleted\n")).collect();
    Done::After(Rest { calls: [(words, None)].into(), stdout })
}

fn tokens(hosts: &Hosts<'_>) -> String {
    let heading = ["TOKEN", "TTL", "EXPIRES", "USAGES", "DESCRIPTION", "EXTRA GROUPS"].map(str::to_owned).to_vec();
    let secrets = hosts.listed(Kind::Secret).into_iter().filter(|secret| secret["type"] == TOKEN);
    let field = |secret: &Value, name: &str| {
        let encoded = text(secret, &format!("/data/{name}")).to_owned();
        let bytes = base64::prelude::Engine::decode(&base64::prelude::BASE64_STANDARD, encoded).unwrap_or_default();
        let value = String::from_utf8_lossy(&bytes).into_owned();
        if value.is_empty() { "<none>".to_owned() } else { value }
    };
    let row = |secret: Value| {
        let expiration = field(&secret, "expiration");
        let (rest, expires) = match seconds(&expiration) {
            0 => ("<forever>".to_owned(), "<never>".to_owned()),
            at => (short_duration(at - clock(hosts)), expiration),
        };
        vec![
            format!("{}.{}", field(&secret, "token-id"), field(&secret, "token-secret")),
            rest,
            expires,
            "authentication,signing".to_owned(),
            field(&secret, "description"),
            field(&secret, "auth-extra-groups"),
        ]
    };
    aligned(&[heading].into_iter().chain(secrets.map(row)).collect::<Vec<_>>(), 10)
}

/// `23h` – Go: duration.ShortHumanDuration.
fn short_duration(seconds: i64) -> String {
    match seconds {
        ..0 => "<invalid>".to_owned(),
        0..60 => format!("{seconds}s"),
        60..3_600 => format!("{}m", seconds / 60),
        3_600..DAY => format!("{}h", seconds / 3_600),
        DAY..31_536_000 => format!("{}d", seconds / DAY),
        _ => format!("{}y", seconds / 31_536_000),
    }
}

/// `kubeadm config images list` and `pull`
fn images(line: &Line) -> Done {
    let registry = line.value(&["image-repository"]).unwrap_or("registry.k8s.io");
    let components = ["kube-apiserver", "kube-controller-manager", "kube-scheduler", "kube-proxy"];
    let own = components.map(|name| format!("{name}:{VERSION}"));
    let others = ["coredns/coredns:v1.14.2", "pause:3.10.2", "etcd:3.6.8-0"].map(str::to_owned);
    let before = if line.operand(2) == "pull" { "[config/images] Pulled " } else { "" };
    Done::printed(own.iter().chain(&others).map(|image| format!("{before}{registry}/{image}\n")).collect::<String>())
}

/// The certificates that kubeadm renews: name, authority, and what they are.
#[rustfmt::skip]
const CERTIFICATES: [(&str, &str, &str); 11] = [
    ("admin.conf", "ca", "certificate embedded in the kubeconfig file for the admin to use and for kubeadm itself"),
    ("apiserver", "ca", "certificate for serving the Kubernetes API"),
    ("apiserver-etcd-client", "etcd-ca", "certificate the apiserver uses to access etcd"),
    ("apiserver-kubelet-client", "ca", "certificate for the API server to connect to kubelet"),
    ("controller-manager.conf", "ca", "certificate embedded in the kubeconfig file for the controller manager to use"),
    ("etcd-healthcheck-client", "etcd-ca", "certificate for liveness probes to healthcheck etcd"),
    ("etcd-peer", "etcd-ca", "certificate for etcd nodes to communicate with each other"),
    ("etcd-server", "etcd-ca", "certificate for serving etcd"),
    ("front-proxy-client", "front-proxy-ca", "certificate for the front proxy client"),
    ("scheduler.conf", "ca", "certificate embedded in the kubeconfig file for the scheduler manager to use"),
    ("super-admin.conf", "ca", "certificate embedded in the kubeconfig file for the super-admin"),
];

/// `kubeadm certs renew NAME`, or `all`. The files in `/etc/kubernetes` stay as they are.
fn renew(hosts: &mut Hosts<'_>, name: &str) -> Done {
    let renewed = CERTIFICATES.iter().filter(|(known, ..)| name == "all" || name == *known);
    renewed.clone().for_each(|(name, ..)| hosts.world.renew_certificate(name));
    let renewed: String = renewed.map(|(.., what)| format!("{what} renewed\n")).collect();
    if renewed.is_empty() {
        return Done::Missing(format!("kubeadm certs renew {name}").trim_end().to_owned());
    }
    let hint = "\nDone renewing certificates. You must restart the kube-apiserver, kube-controller-manager, \
        kube-scheduler and etcd, so that they can use the new certificates.\n";
    let hint = if name == "all" { hint } else { "" };
    Done::printed(format!("[renew] {READING}\n[renew] {UPLOADING}\n\n{renewed}{hint}"))
}

/// In a field of eight characters.
const NO: &str = "no      ";

/// Certificates hold for a year, and those of authorities for ten.
fn expirations(hosts: &Hosts<'_>) -> String {
    let now = clock(hosts);
    let shown = |end: i64| {
        let date = Timestamp::from_second(end).map(|time| time.strftime("%b %d, %Y %H:%M UTC").to_string());
        (date.unwrap_or_default(), short_duration(end - now))
    };
    let unix = |time| json::unix(time).div_euclid(1_000_000_000);
    let row = |cells: &[&str]| cells.iter().map(|cell| (*cell).to_owned()).collect::<Vec<_>>();
    let mut leaves =
        vec![row(&["CERTIFICATE", "EXPIRES", "RESIDUAL TIME", "CERTIFICATE AUTHORITY", "EXTERNALLY MANAGED"])];
    leaves.extend(CERTIFICATES.map(|(name, authority, _)| {
        // The command itself takes a moment.
        let end = unix(hosts.world.certificate_end(name));
        row(&[name, &shown(end).0, &short_duration(end - now - 1), authority, NO])
    }));
    let late = shown(unix(hosts.world.setup().wall(Instant::START)) + 3_650 * DAY);
    let mut authorities = vec![row(&["CERTIFICATE AUTHORITY", "EXPIRES", "RESIDUAL TIME", "EXTERNALLY MANAGED"])];
    authorities.extend(["ca", "etcd-ca", "front-proxy-ca"].map(|name| row(&[name, &late.0, &late.1, NO])));
    format!(
        "[check-expiration] {READING}\n[check-expiration] {UPLOADING}\n\n{}\n{}",
        aligned(&leaves, 10),
        aligned(&authorities, 10)
    )
}
