//! Reads settings from a component's own command line and configuration file.

use serde_json::Value;
use wavetank_engine::World;
use wavetank_engine::process::Process;
use wavetank_engine::setup::Setup;

use super::error::SettingError;
use super::flags::Flags;
use super::row::{Component, Row};
use super::tables::SCHEDULER;
use super::value::{Given, Syntax};
use super::values::Settings;

/// Fields in which zero is a value. In all others it stands for the default, and kubeadm writes many of those.
const FIELDS_WITH_ZERO: [&str; 9] = [
    "conntrack.maxPerCore",
    "conntrack.min",
    "crashLoopBackOff.maxContainerRestartPeriod",
    "imageGCHighThresholdPercent",
    "imageGCLowThresholdPercent",
    "kubeAPIQPS",
    "maxParallelImagePulls",
    "nodeStatusMaxImages",
    "registryPullQPS",
];

/// What a component reads when it starts.
#[derive(Clone, Copy)]
pub struct Written<'a> {
    pub flags: &'a Flags,
    /// Null if there is none.
    pub file: &'a Value,
}

/// How the settings of one process differ from the cluster's.
#[derive(Debug, Default)]
pub struct Edit {
    settings: Settings,
    /// The flags and fields whose new values are not simulated.
    pub unsimulated: Vec<String>,
    /// For an API server: one bit for each node that an edited `--etcd-servers` names.
    pub etcd_nodes: u32,
}

impl Written<'_> {
    /// The name under which a setting is written, and its value.
    pub(super) fn find(self, component: &Component, row: &Row) -> Option<(String, Value)> {
        // A scheduler with a configuration file ignores its deprecated flags for the client.
        if component.name == SCHEDULER.name && self.flags.contains_key("config") && row.name.starts_with("kube-api-") {
            return None;
        }
        if let Some((flag, text)) = self.flags.iter().find(|(flag, _)| to_row_name(flag) == row.name) {
            return Some((format!("--{flag}"), text.as_str().into()));
        }
        match row.field? {
            // Kubernetes: SetDefaults_KubeletConfiguration.
            field @ "nodeStatusReportFrequency" => {
                self.find_field(field).or_else(|| self.find_field("nodeStatusUpdateFrequency"))
            }
            field => self.find_field(field),
        }
    }

    fn find_field(self, field: &str) -> Option<(String, Value)> {
        let value = field.split('.').fold(self.file, |value, part| &value[part]);
        let is_unset = value.is_null() || (*value == 0 || *value == "0s") && !FIELDS_WITH_ZERO.contains(&field);
        (!is_unset).then(|| (field.to_owned(), value.clone()))
    }
}

/// etcd has some flags under two names.
fn to_row_name(flag: &str) -> &str {
    flag.trim_start_matches("experimental-")
}

impl Component {
    pub fn simulates_flag(&self, flag: &str) -> bool {
        self.row(to_row_name(flag)).is_some()
    }

    /// For a field at the top of its configuration file.
    pub fn simulates_field(&self, name: &str) -> bool {
        self.rows.iter().filter_map(|row| row.field).any(|field| field.split('.').next() == Some(name))
    }
}

impl Edit {
    /// What has changed since the installation. With an error, the real component would not start.
    pub fn between(
        component: &Component,
        installed: Written<'_>,
        now: Written<'_>,
        setup: &Setup,
    ) -> Result<Edit, SettingError> {
        let mut edit = Edit::default();
        for row in component.rows {
            let written = now.find(component, row);
            if written == installed.find(component, row) {
                continue;
            }
            let Some((name, value)) = written else {
                edit.settings.reset(component, row);
                continue;
            };
            match edit.settings.set(component, &Given { row, name: &name, value: &value, syntax: Syntax::Upstream }) {
                Err(SettingError::UnsimulatedValue { .. }) => edit.unsimulated.push(name),
                other => other?,
            }
        }
        edit.settings.check_combinations(setup)?;
        Ok(edit)
    }

    /// Makes it count from the next start of the process on.
    pub fn give_to(self, process: Process, world: &mut World) {
        let Edit { settings, etcd_nodes, .. } = self;
        let differs = !settings.is_empty() || etcd_nodes != 0;
        let edit = move |setup: &mut Setup| {
            settings.apply(setup);
            setup.flags.api_server.etcd_nodes = etcd_nodes;
        };
        world.set_own_settings(process, differs.then_some(edit));
    }
}
