//! Reads the settings of a saved cluster: the flags in the pods of its components, and kubeadm's ConfigMaps.
//!
//! Nothing here is an error, since users cannot fix a dump. What is not simulated becomes an assumption, which names
//! the setting and never its value.

use std::collections::BTreeSet;

use container_data::pattern::fits_stars;
use import::Saved;
use serde_json::Value;
use wavetank_engine::assumption::{AssumptionKind, AssumptionReport};
use wavetank_engine::protocol::scheduler::config::SchedulerConfiguration;
use wavetank_engine::setup::Setup;

use super::edited::Written;
use super::flags::Flags;
use super::row::{Component, Row};
use super::saved_flags::find_flags;
use super::tables::{API_SERVER, COMPONENTS, FORCE_NEW_CLUSTER, HAPROXY, PROXY, SCHEDULER, SHOWN_BY_NODES};
use super::value::{Given, Syntax, to_text};
use super::values::Settings;

/// The minor version of Kubernetes that is simulated.
const VERSION: &str = "1.36";
/// A component, the ConfigMap with its configuration file, and the key of that file.
const FILES: [(&str, &str, &str); 2] =
    [("kubelet", "kubelet-config", "kubelet"), ("kube-proxy", "kube-proxy", "config.conf")];

struct Reader<'a> {
    setup: &'a Setup,
    /// What the user sets. The saved values of these settings do not matter.
    described: &'a Settings,
    /// Whether the user gives the scheduler's configuration file.
    has_scheduler: bool,
    /// The objects in the namespaces of the control plane.
    objects: Vec<&'a Value>,
}

/// Returns the saved settings, and notes in the setup what is assumed.
pub(crate) fn read_saved(saved: &Saved, described: &Settings, has_scheduler: bool, setup: &mut Setup) -> Settings {
    let is_system =
        |name: &str| ["kube-system", "openshift-etcd"].contains(&name) || name.starts_with("openshift-kube-");
    let objects = saved.objects.iter().filter(|it| it["metadata"]["namespace"].as_str().is_some_and(is_system));
    let reader = Reader { setup, described, has_scheduler, objects: objects.collect() };

    let mut settings = Settings::default();
    let mut assumptions = Vec::from_iter(saved.version.as_deref().and_then(compare_version));
    // A pod of HAProxy has its settings in a file, which a saved cluster lacks.
    for component in COMPONENTS.into_iter().filter(|component| component.name != HAPROXY.name) {
        let (simulated, others) = reader.read_component(component);
        settings.extend(simulated);
        for name in others {
            let report = AssumptionKind::SavedSetting.about(component.name.to_owned());
            assumptions.push(report.subject(format!("{} {name}", component.name)).detail(name));
        }
    }
    for row in API_SERVER.rows.iter().filter(|row| row.name.ends_with("-toleration-seconds")) {
        if described.has(&API_SERVER, row) {
            let report = AssumptionKind::SavedTolerations.about(API_SERVER.name.to_owned());
            assumptions.push(report.subject(row.name.to_owned()).detail(format!("--{}", row.name)));
        }
    }
    setup.flags.unsimulated = assumptions;
    settings
}

fn compare_version(version: &str) -> Option<AssumptionReport> {
    let mut numbers = version.trim_start_matches('v').split(['.', '-', '+']).map(|part| part.parse::<u32>().ok());
    let minor = format!("{}.{}", numbers.next()??, numbers.next()??);
    (minor != VERSION).then(|| AssumptionKind::SavedVersion.about(format!("Kubernetes v{minor}")).detail(VERSION))
}

impl Reader<'_> {
    /// Its settings, and the names of those that are left out.
    fn read_component(&self, component: &Component) -> (Settings, BTreeSet<String>) {
        let file = self.find_file(component).unwrap_or(Value::Null);
        let mut replicas: Vec<Flags> = self.objects.iter().filter_map(|pod| find_flags(component, pod)).collect();
        if replicas.is_empty() {
            replicas.push(Flags::new());
        }

        let mut left_out = self.list_unsimulated(component, &replicas, &file);
        let mut settings = Settings::default();
        for row in component.rows {
            if SHOWN_BY_NODES.contains(&row.name) || self.is_replaced(component, row) {
                continue;
            }
            let find = |flags| Written { flags, file: &file }.find(component, row);
            let first = find(&replicas[0]);
            if !self.described.has(component, row) && replicas.iter().any(|other| find(other) != first) {
                left_out.insert(format!("the other replicas' --{}", row.name));
            }
            let Some((name, value)) = first else { continue };
            if row.name == FORCE_NEW_CLUSTER {
                left_out.extend((value != "false").then_some(name));
                continue;
            }
            let given = Given { row, name: &name, value: &value, syntax: Syntax::Upstream };
            if settings.set(component, &given).is_err() && !self.described.has(component, row) {
                left_out.insert(format!("{name}={}", to_text(&value)));
            }
        }
        left_out.extend(settings.remove_refused(component, self.setup));
        (settings, left_out)
    }

    /// Whether the user's configuration of the scheduler takes the place of a saved flag.
    fn is_replaced(&self, component: &Component, row: &Row) -> bool {
        if component.name != SCHEDULER.name || !self.has_scheduler {
            return false;
        }
        let given = &self.setup.schedulers[0].configuration;
        let usual = SchedulerConfiguration::default();
        match row.name {
            "kube-api-qps" => given.qps != usual.qps,
            "kube-api-burst" => given.burst != usual.burst,
            name => name.starts_with("leader-elect") && given.election != usual.election,
        }
    }

    fn find_file(&self, component: &Component) -> Option<Value> {
        let (_, name, key) = FILES.iter().find(|(of, ..)| *of == component.name)?;
        let map = self.objects.iter().find(|it| it["kind"] == "ConfigMap" && it["metadata"]["name"] == *name)?;
        kubectl::yaml_document(map["data"][key].as_str()?).ok()
    }

    fn list_unsimulated(&self, component: &Component, replicas: &[Flags], file: &Value) -> BTreeSet<String> {
        // Every kube-proxy has a file, so its flag shows nothing unusual.
        let knows_file = component.name == PROXY.name || self.has_scheduler;
        let mut names = BTreeSet::new();
        for (flag, value) in BTreeSet::from_iter(replicas.iter().flatten()) {
            if !(component.simulates_flag(flag) || flag == "config" && knows_file || is_harmless(flag, value)) {
                names.insert(format!("--{flag}"));
            }
        }
        for (field, value) in list_other_fields(component, file) {
            let text = value.as_str().map_or_else(|| value.to_string(), str::to_owned);
            if !(is_unset(value) || is_harmless(&field, &text)) {
                names.insert(field);
            }
        }
        names
    }
}

/// The fields of a configuration file that have no row, by their paths.
fn list_other_fields<'a>(component: &Component, file: &'a Value) -> Vec<(String, &'a Value)> {
    let mut fields = Vec::new();
    for (name, value) in file.as_object().into_iter().flatten() {
        match value {
            Value::Object(inner) if component.simulates_field(name) && component.row(name).is_none() => {
                fields.extend(inner.iter().map(|(key, value)| (format!("{name}.{key}"), value)));
            }
            _ => fields.push((name.clone(), value)),
        }
    }
    fields.retain(|(path, _)| component.row(path).is_none());
    fields
}

fn is_unset(value: &Value) -> bool {
    match value {
        Value::Object(fields) => fields.values().all(is_unset),
        Value::Array(items) => items.is_empty(),
        _ => value.is_null() || *value == 0 || *value == "0s" || *value == "",
    }
}

fn is_harmless(name: &str, value: &str) -> bool {
    let lines = include_str!("harmless.txt").lines().filter(|line| !line.starts_with('#'));
    let patterns = lines.flat_map(str::split_whitespace).map(|entry| entry.split_once('=').unwrap_or((entry, "*")));
    let values: Vec<&str> = patterns.filter(|(pattern, _)| fits_stars(pattern, name)).map(|(_, value)| value).collect();
    // In a list of controllers, `*` stands for the default ones.
    value.split_terminator(',').all(|item| item == "*" || values.iter().any(|pattern| fits_stars(pattern, item)))
}
