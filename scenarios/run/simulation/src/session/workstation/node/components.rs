//! What the manifest of a control plane component means: whether its flags exist, its files are there, and its ports
//! fit those of the others, and which settings it has. A change of anything else is reported as an assumption.
//!
//! The messages about flags and missing kubeconfigs are those of Kubernetes v1.34.3; the others follow its source
//! loosely. An API server without etcd ends at once, where a real one tries for 20 s.

use std::collections::BTreeMap;

use serde_json::Value;
use wavetank_engine::assumption::AssumptionKind;
use wavetank_engine::container::files::{Content, Files};
use wavetank_engine::distribution::STATIC_PODS;
use wavetank_engine::setup::Setup;
use wavetank_engine::world::{StartEffect, StartProblem};

use super::kubeconfig;
use super::manifests::items;
use crate::session::machine::DATABASE;
use crate::session::workstation::hosts::Hosts;
use crate::settings::flags::{self, Flags, Wrong};
use crate::settings::{Edit, Written, find_component};

const ETCD: &str = STATIC_PODS[0];
const API_SERVER: &str = STATIC_PODS[1];
/// The flags with which the API server finds etcd, and with which etcd is found.
const SERVERS: &str = "etcd-servers";
const LISTENS: &str = "listen-client-urls";
/// Flags whose change counts, besides those that name a file.
const UNDERSTOOD: [&str; 4] = ["data-dir", SERVERS, "listen-metrics-urls", "secure-port"];
/// The ports of components that have no flag for them.
const ETCD_PORT: &str = "2379";
const API_SERVER_PORT: &str = "6443";

/// A component as its manifest describes it.
struct Component<'a> {
    name: &'static str,
    pod: &'a Value,
    flags: Flags,
    /// The installer's manifest and flags.
    before: (Value, Flags),
}

struct Checking<'a> {
    setup: &'a Setup,
    node: u32,
    files: &'a Files,
    installed: &'a BTreeMap<String, Content>,
    /// Whether the API server looks for etcd at a port at which that listens.
    ports_agree: bool,
    assumptions: Vec<(AssumptionKind, String)>,
    /// The files of the node that were looked at.
    paths: Vec<String>,
    edit: Edit,
}

impl Hosts<'_> {
    /// Tells the world what each component of a node will meet at its next start. Returns the paths of the files that
    /// this follows from, besides the manifests.
    pub(super) fn check_components(&mut self, node: u32, files: &Files) -> Vec<String> {
        let mut paths = Vec::new();
        let Some(machine) = self.node_machine(node) else { return paths };
        let manifests = machine.manifests.clone();
        let installed = machine.installed.clone();
        let setup = self.world.setup().clone();
        let flag = |name: &str, flag: &str| flags_of(name, manifests.of_component(name)?).ok()?.remove(flag);
        let servers = flag(API_SERVER, SERVERS).unwrap_or_default();
        let listens = flag(ETCD, LISTENS);
        let listens = listens.unwrap_or_else(|| format!("https://127.0.0.1:{ETCD_PORT}"));
        let ports_agree = ports(&servers).any(|port| ports(&listens).any(|other| other == port));
        for name in STATIC_PODS {
            let (Some(process), Some(pod)) = (setup.process_of(node, name), manifests.of_component(name)) else {
                continue;
            };
            let mut checking = Checking {
                setup: &setup,
                node,
                files,
                installed: &installed,
                ports_agree,
                assumptions: Vec::new(),
                paths,
                edit: Edit::default(),
            };
            let problem = checking.check(name, pod, manifests.as_installed(name)).err();
            paths = checking.paths;
            self.report_settings(name, node, checking.assumptions);
            checking.edit.give_to(process, self.world);
            self.world.set_start_problem(process, problem);
            if let Some(folder) = flag(name, "data-dir") {
                let folder = on_host(pod, &folder).map(|(path, _)| path);
                paths.extend(folder.iter().map(|folder| format!("{folder}{DATABASE}")));
                self.mount_etcd_data(node, folder.as_deref(), files);
            }
        }
        paths
    }
}

fn flags_of(name: &str, pod: &Value) -> Result<Flags, Wrong> {
    let container = &pod["spec"]["containers"][0];
    let words = items(&container["command"]).skip(1).chain(items(&container["args"]));
    flags::read(name, &words.filter_map(Value::as_str).map(str::to_owned).collect::<Vec<_>>())
}

/// The ports in a list of URLs.
fn ports(urls: &str) -> impl Iterator<Item = &str> {
    urls.split(',').filter_map(|url| Some(url.trim_end_matches('/').rsplit_once(':')?.1))
}

/// The path on the node of a path in the first container, and whether the kubelet creates a missing file there.
fn on_host(pod: &Value, path: &str) -> Option<(String, bool)> {
    let mounts = items(&pod["spec"]["containers"][0]["volumeMounts"]).filter_map(|mount| {
        let rest = path.strip_prefix(mount["mountPath"].as_str()?.trim_end_matches('/'))?;
        (rest.is_empty() || rest.starts_with('/')).then_some((mount, rest))
    });
    let (mount, rest) = mounts.min_by_key(|(_, rest)| rest.len())?;
    let volume = &items(&pod["spec"]["volumes"]).find(|volume| volume["name"] == mount["name"])?["hostPath"];
    Some((format!("{}{rest}", volume["path"].as_str()?.trim_end_matches('/')), volume["type"] == "FileOrCreate"))
}

fn names_file(flag: &str) -> bool {
    flag != "log-file" && ["file", "config", "-certificate", "-key"].iter().any(|end| flag.ends_with(end))
}

fn problem(effect: StartEffect, log: impl IntoIterator<Item = String>) -> StartProblem {
    StartProblem { effect, log: log.into_iter().collect() }
}

/// The end of a component with an error.
fn failure(name: &str, error: &str) -> StartProblem {
    let line = match name {
        ETCD => format!("{{\"level\":\"fatal\",\"msg\":\"discovery failed\",\"error\":{error:?}}}"),
        _ => format!("E run.go:72] \"command failed\" err={error:?}"),
    };
    problem(StartEffect::Exits(1), [line])
}

/// The end of an API server that does not reach etcd.
fn without_etcd(server: &str, error: &str) -> StartProblem {
    let attempt = format!("grpc: addrConn.createTransport failed to connect to {{Addr: {server:?}}}");
    let lines = [
        format!("E logging.go:55] [core] {attempt}. Err: connection error: desc = \"transport: {error}\""),
        "E instance.go:233] Error creating leases: error creating storage factory: context deadline exceeded"
            .to_owned(),
    ];
    problem(StartEffect::Exits(255), lines)
}

impl Checking<'_> {
    fn check(&mut self, name: &'static str, pod: &Value, before: Option<&Value>) -> Result<(), StartProblem> {
        let flags = flags_of(name, pod).map_err(|wrong| self.refusal(name, wrong))?;
        let before = before.cloned().unwrap_or_default();
        let of_before = flags_of(name, &before).unwrap_or_default();
        let component = Component { name, pod, flags, before: (before, of_before) };
        let table = find_component(name).expect("each static pod has a table of settings");
        let written = |flags| Written { flags, file: &Value::Null };
        self.edit = Edit::between(table, written(&component.before.1), written(&component.flags), self.setup)
            .map_err(|error| failure(name, &error.to_log_line()))?;
        self.assumptions.extend(self.edit.unsimulated.drain(..).map(|flag| (AssumptionKind::NodeSetting, flag)));

        for flag in flags::changed(&component.before.1, &component.flags).filter(|flag| !table.simulates_flag(flag)) {
            let counts = UNDERSTOOD.contains(&flag) || names_file(flag) || flag == LISTENS && !self.ports_agree;
            if !counts || !component.flags.contains_key(flag) {
                self.assumptions.push((AssumptionKind::NodeSetting, format!("--{flag}")));
            }
        }
        for (flag, path) in component.flags.iter().filter(|(flag, path)| names_file(flag) && !path.is_empty()) {
            self.check_file(&component, flag, path)?;
        }
        self.check_connection(&component)?;
        check_secure_port(&component)
    }

    fn refusal(&mut self, name: &str, wrong: Wrong) -> StartProblem {
        let line = match (&wrong, name) {
            (Wrong::Unknown { flag, .. }, ETCD) => format!("flag provided but not defined: -{flag}"),
            (Wrong::Unknown { flag, .. }, _) => format!("Error: unknown flag: --{flag}"),
            (Wrong::Operand(word), ETCD) => format!("{word:?} is not a valid flag"),
            (Wrong::Operand(word), _) => format!("Error: {name:?} does not take any arguments, got [{word:?}]"),
        };
        if let Wrong::Unknown { flag, is_misspelt: false } = wrong {
            self.assumptions.push((AssumptionKind::UnknownFlag, format!("--{flag}")));
        }
        problem(StartEffect::Exits(if name == ETCD { 2 } else { 1 }), [line])
    }

    fn check_file(&mut self, component: &Component<'_>, flag: &str, path: &str) -> Result<(), StartProblem> {
        let is_kubeconfig = flag.ends_with("kubeconfig");
        let content = on_host(component.pod, path)
            .inspect(|(path, _)| self.paths.push(path.clone()))
            .and_then(|(path, is_created)| self.files.content(&path).ok().or(is_created.then(Content::default)));
        let Some(content) = content else {
            let call = if is_kubeconfig { "stat" } else { "open" };
            return Err(failure(component.name, &format!("{call} {path}: no such file or directory")));
        };
        let (pod, flags) = &component.before;
        let before = flags.get(flag).and_then(|path| self.installed.get(&on_host(pod, path)?.0));
        let bytes = |content: &Content| content.bytes().unwrap_or_default();
        let check = |before| kubeconfig::check(self.setup, self.node, path, &bytes(&content), &bytes(before));
        let is_as_before = match before {
            Some(before) if *before == content => true,
            Some(before) if is_kubeconfig => match check(before) {
                Ok(is_same) => is_same,
                Err(wrong @ kubeconfig::Wrong::Server(_)) => {
                    let line = format!("E reflector.go:227] \"Failed to watch\" err={:?}", wrong.to_string());
                    return Err(problem(StartEffect::Unconnected, [line]));
                }
                Err(wrong) => return Err(failure(component.name, &wrong.to_string())),
            },
            Some(_) if flag == "etcd-cafile" => {
                let error = "authentication handshake failed: tls: failed to verify certificate: x509: certificate \
                             signed by unknown authority";
                return Err(without_etcd("127.0.0.1:2379", error));
            }
            _ => false,
        };
        if !is_as_before {
            self.assumptions.push((AssumptionKind::NodeSetting, path.to_owned()));
        }
        Ok(())
    }

    /// The way from the API server to etcd. Of two flags that disagree, the one that was changed is wrong.
    fn check_connection(&mut self, component: &Component<'_>) -> Result<(), StartProblem> {
        let is_changed = |flag: &str| component.flags.get(flag) != component.before.1.get(flag);
        match (component.name, component.flags.get(SERVERS)) {
            (API_SERVER, None) => Err(failure(API_SERVER, "--etcd-servers must be specified")),
            (API_SERVER, Some(servers)) if is_changed(SERVERS) => {
                let find_node = |url: &str| {
                    let host = url.strip_prefix("https://")?.split(':').next()?;
                    let is_own = matches!(host, "127.0.0.1" | "localhost");
                    let mut nodes = 0..self.setup.control_planes();
                    if is_own { Some(self.node) } else { nodes.find(|it| self.setup.node_ip(*it).to_string() == host) }
                };
                let nodes = servers.split(',').filter_map(find_node).fold(0_u32, |bits, node| bits | (1 << node));
                if self.ports_agree && nodes != 0 {
                    self.edit.etcd_nodes = nodes;
                    return Ok(());
                }
                let server = servers.rsplit("://").next().unwrap_or_default();
                Err(without_etcd(
                    server,
                    &format!("Error while dialing: dial tcp {server}: connect: connection refused"),
                ))
            }
            (ETCD, _) if is_changed(LISTENS) && !self.ports_agree => Err(problem(StartEffect::Unconnected, [])),
            _ => Ok(()),
        }
    }
}

/// The clients of an API server do not follow it to another port.
fn check_secure_port(component: &Component<'_>) -> Result<(), StartProblem> {
    let port_of = |flags: &Flags| flags.get("secure-port").map_or(API_SERVER_PORT, String::as_str).to_owned();
    let port = port_of(&component.flags);
    if component.name == API_SERVER && port != port_of(&component.before.1) {
        let line = format!("I secure_serving.go:214] Serving securely on [::]:{port}");
        return Err(problem(StartEffect::Unconnected, [line]));
    }
    Ok(())
}
