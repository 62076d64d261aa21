//! Parses the keys of `cluster(…)` that define the processes of the control plane.

use std::sync::Arc;

use diagnostics::Diagnostic;
use inputs::files::Folder;
use serde_json::{Map, Value};
use wavetank_engine::apiserver::validation::names;
use wavetank_engine::distribution::Distribution;
use wavetank_engine::objects::Name;
use wavetank_engine::process::Process;
use wavetank_engine::protocol::scheduler::config::SchedulerConfiguration;
use wavetank_engine::scheduler::framework::Ties;
use wavetank_engine::setup::{MAX_REPLICAS, SchedulerSpec, Setup};

use super::{Context, keys, known, text};
use crate::scheduler_file;

/// Name of the default scheduler.
const DEFAULT: &str = "kube-scheduler";

/// A scheduler with one or several replicas.
struct Program {
    name: Name,
    configuration: Arc<SchedulerConfiguration>,
    replicas: u8,
}

/// Parses the keys into the setup, which must already contain the etcd members and nodes.
pub(super) fn control_plane(
    map: &Map<String, Value>,
    context: &Context<'_>,
    setup: &mut Setup,
) -> Result<(), Diagnostic> {
    // Installers run every component on each control plane node.
    let usual = if setup.like.is_some() { setup.etcd_members } else { 1 };
    setup.api_servers = replicas(map, "api_servers", usual)?;
    setup.controller_managers = replicas(map, "controller_managers", usual)?;
    let mut programs = schedulers(map, context, usual)?;
    match text(map, "node_ties")? {
        None | Some("order") => {}
        Some("random") => {
            let profiles =
                programs.iter_mut().flat_map(|program| &mut Arc::make_mut(&mut program.configuration).profiles);
            profiles.for_each(|profile| profile.ties = Ties::Drawn);
        }
        Some(other) => return Err(format!("`node_ties` must be \"order\" or \"random\", not \"{other}\"").into()),
    }
    setup.schedulers = processes(&programs)?;
    let all: Vec<Process> = Process::control_plane(setup).collect();
    for (place, process) in all.iter().enumerate() {
        let name = process.name(setup);
        let taken = all.iter().take(place).any(|other| other.name(setup) == name)
            || name.starts_with("etcd-")
            || setup.nodes.iter().any(|node| *node.name == *name);
        if taken {
            return Err(Diagnostic::new(format!("the name `{name}` is reserved or already in use"))
                .with_plain_hint("choose another `name` in `schedulers`"));
        }
    }
    Ok(())
}

fn schedulers(map: &Map<String, Value>, context: &Context<'_>, usual: u8) -> Result<Vec<Program>, Diagnostic> {
    let configuration = match (context.scheduler, map.get("scheduler")) {
        (Some(configuration), _) => configuration.clone(),
        (None, Some(value)) => scheduler_file::from_script("scheduler", value, &context.folder)?,
        (None, None) => SchedulerConfiguration::default(),
    };
    let default = Program { name: DEFAULT.into(), configuration: Arc::new(configuration), replicas: usual };
    match map.get("schedulers") {
        None => Ok(vec![default]),
        Some(Value::Array(list)) => {
            let mut all = vec![default];
            for value in list {
                let program = program(value, &context.folder, map.contains_key("scheduler"), &all)?;
                match all.iter_mut().find(|other| other.name == program.name) {
                    Some(default) => *default = program,
                    None => all.push(program),
                }
            }
            Ok(all)
        }
        Some(_) => Ok(vec![Program { replicas: replicas(map, "schedulers", usual)?, ..default }]),
    }
}

/// Parses an entry of `schedulers`: an additional scheduler, or settings for the default one.
fn program(value: &Value, folder: &Folder, has_default: bool, before: &[Program]) -> Result<Program, Diagnostic> {
    let Value::Object(map) = value else {
        return Err(Diagnostic::new(format!(
            "a scheduler in `schedulers` must be a map like #{{ name: \"my-scheduler\", configuration: \
             \"my-scheduler.yaml\" }}, not {value}"
        )));
    };
    known("a scheduler in `schedulers`", map, keys::SCHEDULER)?;
    let name = text(map, "name")?
        .ok_or_else(|| Diagnostic::new("a scheduler in `schedulers` needs a `name`, such as \"my-scheduler\""))?;
    if !names::dns_subdomain(name).is_empty() {
        return Err(Diagnostic::new(format!(
            "`name` of a scheduler must consist of lower-case letters, digits, `-` and `.`, not \"{name}\""
        )));
    }
    let own = before.iter().find(|other| *other.name == *name);
    if own.is_some() && name != DEFAULT {
        return Err(Diagnostic::new(format!("`schedulers` names \"{name}\" twice"))
            .with_plain_hint("to run several processes of one scheduler, set `replicas: 2`"));
    }
    if own.is_some() && has_default && map.contains_key("configuration") {
        return Err(Diagnostic::new(format!(
            "`scheduler` and `configuration` of \"{DEFAULT}\" in `schedulers` set the same thing; use one of them"
        )));
    }
    let configuration = match (map.get("configuration"), own) {
        (Some(value), _) => Arc::new(scheduler_file::from_script("configuration", value, folder)?),
        (None, Some(default)) => default.configuration.clone(),
        (None, None) => {
            return Err(Diagnostic::new(format!(
                "the scheduler \"{name}\" needs a `configuration` with at least one profile that has its own \
                 schedulerName: #{{ profiles: [#{{ schedulerName: \"{name}\" }}] }}"
            )));
        }
    };
    Ok(Program { name: name.into(), configuration, replicas: replicas(map, "replicas", 1)? })
}

/// The number of replicas under `key`.
fn replicas(map: &Map<String, Value>, key: &str, default: u8) -> Result<u8, String> {
    let Some(value) = map.get(key) else { return Ok(default) };
    let number = value.as_u64().and_then(|number| u8::try_from(number).ok());
    number.filter(|number| (1..=MAX_REPLICAS).contains(number)).ok_or_else(|| {
        let list = if key == "schedulers" { ", or a list of maps like #{ name: \"my-scheduler\", … }" } else { "" };
        format!("`{key}` must be a whole number from 1 to {MAX_REPLICAS}{list}, not {value}")
    })
}

/// One process per replica.
fn processes(programs: &[Program]) -> Result<Vec<SchedulerSpec>, String> {
    let mut all = Vec::new();
    for Program { name, configuration, replicas } in programs {
        for replica in 0..*replicas {
            let process = if *replicas > 1 { format!("{name}-{replica}").into() } else { name.clone() };
            all.push(SchedulerSpec { process, replica, configuration: configuration.clone() });
        }
    }
    match all.len() <= usize::from(MAX_REPLICAS) {
        true => Ok(all),
        false => Err(format!("`schedulers` asks for {} processes; the maximum is {MAX_REPLICAS}", all.len())),
    }
}

/// Sets the name and the taint of the first node of a cluster that is like an installer's.
pub(super) fn first_node(value: Option<&Value>, setup: &mut Setup) -> Result<(), Diagnostic> {
    let Some(value) = value else { return Ok(()) };
    let mut map = value.as_object().filter(|_| setup.like.is_some()).cloned().unwrap_or_default();
    let tainted = map.remove("tainted");
    let is_valid = map.keys().all(|key| key == "name") && tainted.as_ref().is_none_or(Value::is_boolean);
    let first = setup.nodes.first().filter(|_| is_valid && (tainted.is_some() || !map.is_empty()));
    let first = first.ok_or_else(|| {
        format!(
            "`control_plane` works only with `like`, and must be a map like #{{ name: \"a\", tainted: false }}, not \
             {value}"
        )
    })?;
    let name = super::read_node(first.clone(), &Value::Object(map))?.name;
    for number in 1..setup.control_planes() as usize {
        if let Some(next) = name_further_node(&name, number).filter(|_| setup.like == Some(Distribution::Kind)) {
            setup.nodes[number].name = next.into();
        }
    }
    wavetank_engine::bootstrap::name_control_plane(setup, &name);
    for (place, own) in setup.nodes.iter().enumerate().take(setup.control_planes() as usize) {
        if setup.nodes[place + 1..].iter().any(|node| node.name == own.name) {
            return Err(format!("two nodes have the name \"{}\"", own.name).into());
        }
    }
    if tainted == Some(Value::Bool(false)) {
        setup.nodes[0].taints.clear();
    }
    Ok(())
}

/// The name of a further control plane node, if the first has one as kind or k3d give it. `number` counts from 0.
fn name_further_node(first: &str, number: usize) -> Option<String> {
    if first.ends_with("-control-plane") {
        return Some(format!("{first}{}", number + 1));
    }
    first.strip_suffix("-server-0").map(|cluster| format!("{cluster}-server-{number}"))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::super::setup;
    use super::*;

    fn of(spec: Value) -> Result<Setup, Diagnostic> {
        setup(&spec, &Context::plain())
    }

    fn names(spec: Value) -> Vec<String> {
        let setup = of(spec).unwrap_or_else(|error| panic!("{error}"));
        Process::control_plane(&setup).map(|process| process.name(&setup)).collect()
    }

    #[test]
    fn replicas_are_numbered_and_the_only_one_is_not() {
        assert_eq!(names(json!({})), ["kube-apiserver", "kube-controller-manager", "kube-scheduler"]);
        assert_eq!(
            names(json!({"controller_managers": 2, "schedulers": 2, "api_servers": 2})),
            [
                "kube-apiserver-0",
                "kube-apiserver-1",
                "kube-controller-manager-0",
                "kube-controller-manager-1",
                "kube-scheduler-0",
                "kube-scheduler-1"
            ]
        );
        let mine = json!({"name": "mine", "configuration": {"profiles": [{"schedulerName": "mine"}]}, "replicas": 2});
        let default = json!({"name": "kube-scheduler", "replicas": 2});
        assert_eq!(
            names(json!({"schedulers": [mine, default]}))[2..],
            ["kube-scheduler-0", "kube-scheduler-1", "mine-0", "mine-1"]
        );
    }

    #[test]
    fn each_scheduler_has_its_own_configuration_and_lease() {
        let mine = json!({
            "profiles": [{"schedulerName": "mine"}], "leaderElection": {"resourceName": "mine"},
        });
        let setup = of(json!({
            "scheduler": {"percentageOfNodesToScore": 100}, "schedulers": [{"name": "mine", "configuration": mine}],
        }))
        .unwrap();
        let of = |place: usize| &setup.schedulers[place].configuration;
        assert_eq!(of(0).profiles[0].percentage_of_nodes_to_score, 100);
        assert_eq!((&*of(0).election.name, &*of(1).election.name), ("kube-scheduler", "mine"));
        assert!(of(1).profile("mine").is_some() && of(1).profile("default-scheduler").is_none());
    }

    #[test]
    fn errors_are_named_with_what_would_be_right() {
        let wrong = |spec: Value| of(spec).unwrap_err().to_string();
        let mine = |more: Value| {
            let mut mine = json!({"name": "mine", "configuration": {"profiles": [{"schedulerName": "mine"}]}});
            more.as_object().into_iter().flatten().for_each(|(key, value)| mine[key] = value.clone());
            json!({"nodes": [{"name": "worker"}], "schedulers": [mine]})
        };
        for (spec, part) in [
            (json!({"api_servers": 0}), "`api_servers` must be a whole number from 1 to 32, not 0"),
            (json!({"controller_managers": "two"}), "not \"two\""),
            (json!({"schedulers": "two"}), "or a list of maps"),
            (json!({"schedulers": ["mine"]}), "must be a map like"),
            (json!({"schedulers": [{"replicas": 2}]}), "needs a `name`"),
            (json!({"schedulers": [{"name": "mine"}]}), "schedulerName: \"mine\""),
            (mine(json!({"name": "My_Scheduler"})), "lower-case"),
            (mine(json!({"name": "kube-apiserver"})), "`kube-apiserver` is reserved or already in use"),
            (mine(json!({"name": "worker"})), "`worker` is reserved or already in use"),
            (mine(json!({"name": "etcd-0"})), "`etcd-0` is reserved or already in use"),
            (mine(json!({"replica": 2})), "has no key `replica`"),
            (mine(json!({"replicas": 40})), "from 1 to 32"),
            (mine(json!({"configuration": {"profile": []}})), "`configuration`: "),
        ] {
            let text = wrong(spec.clone());
            assert!(text.contains(part), "{spec}: {text}");
        }
        assert!(wrong(mine(json!({"replica": 2}))).contains("replicas"));
        let twice = json!({"name": "mine", "configuration": {}});
        assert!(wrong(json!({"schedulers": [twice, twice]})).contains("twice"));
        let both = json!({"name": "kube-scheduler", "configuration": {}});
        assert!(wrong(json!({"scheduler": {}, "schedulers": [both]})).contains("use one of them"));
    }
}
