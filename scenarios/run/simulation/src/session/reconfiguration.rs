//! Gives processes of a running cluster new settings, and restarts them.

use diagnostics::Diagnostic;
use serde_json::Value;
use wavetank_engine::process::Process;

use super::Session;
use crate::settings::{Settings, find_component, read_change};

/// The name of a process's table of settings.
fn name_component(process: Process) -> Option<&'static str> {
    match process {
        Process::Etcd(_) => Some("etcd"),
        Process::ApiServer(_) => Some("kube-apiserver"),
        Process::ControllerManager(_) => Some("kube-controller-manager"),
        Process::Scheduler(_) => Some("kube-scheduler"),
        Process::Kubelet(_) => Some("kubelet"),
        Process::Proxy(_) | Process::Custom(_) => None,
    }
}

impl Session {
    fn give_settings(&mut self, process: Process, mut settings: Settings) -> Result<(), Diagnostic> {
        let pod = self.world.setup().pod_of(process).filter(|_| self.world.runs_in_pod(process));
        let flags = if pod.is_some() { settings.take_flags() } else { Default::default() };
        if !settings.is_empty() {
            self.world.add_own_settings(process, move |setup| settings.apply(setup));
        }

        if let Some((node, component)) = pod
            && self.expect_hosts().write_flags(node, component, &flags)?
        {
            // The kubelet replaces the pod.
            return Ok(());
        }
        let input = self.world.note_input(&format!("new settings for {}", process.name(self.world.setup())));
        self.world.because(input, |world| world.restart_gently(process));
        Ok(())
    }

    /// If the control plane runs in pods, the reader's machine has to be open: it has their manifests.
    pub fn reconfigure(&mut self, targets: &[&str], values: &Value) -> Result<String, Diagnostic> {
        let mut processes = Vec::new();
        for target in targets {
            let named = self.processes_of(target)?;
            processes.extend(Vec::from_iter(named.into_iter().filter(|process| !processes.contains(process))));
        }
        let name = targets.join(", ");
        let mut names = processes.iter().map(|process| name_component(*process));
        let Some(component) = names.next().flatten().filter(|first| names.all(|other| other == Some(first))) else {
            let problem = Diagnostic::new(format!("`{name}` cannot get new settings during a run"));
            return Err(problem.with_plain_hint("name kubelets, or processes of one component of the control plane"));
        };

        let table = find_component(component).map_err(|error| error.diagnostic())?;
        let settings = read_change(table, values, processes.len()).map_err(|error| error.diagnostic())?;
        if settings.is_empty() {
            return Err("`reconfigure` needs at least one setting".to_owned().into());
        }
        for process in &processes {
            let setup = self.world.find_next_setup(*process);
            settings.check_combinations(&setup).map_err(|error| error.diagnostic())?;
        }

        let runs = processes.iter().any(|process| self.world.is_running(*process));
        for process in processes {
            self.give_settings(process, settings.clone())?;
        }
        let given = Vec::from_iter(settings.list_given().map(|(row, text)| format!("{row}={text}")));
        let verb = if runs { "restarts" } else { "is down, and will start" };
        Ok(format!("{name} {verb} with {}", given.join(" ")))
    }
}
