//! The workloads that are commands as users type them, from reading the manifests to writing the report.

use std::path::Path;

use artifacts::writer::{self, Audience};
use clap::Parser;
use diagnostics::PathText;
use wavetank_engine::profiles::NAMES;

use crate::cli::error::{CommandError, ErrorKind};
use crate::cli::run::clock;
use crate::cli::{CRASHED, Cli, FINE, run_and_report};

#[derive(Clone, Copy)]
pub(super) enum Question {
    /// The size of this one and the next is a number of nodes.
    Check,
    Upgrade,
    /// The size of this one and the following ones is a number of Deployments, each with a Service and a budget.
    Services,
    /// No two Deployments can share a result.
    Different,
    Change,
}

impl Question {
    /// Asks it about a cluster of this size in a temporary folder, prints the answer, and returns how long that took.
    pub(super) fn seconds(self, size: usize, profile: Option<&str>) -> Result<f64, CommandError> {
        let flag = profile.map(write_profile_flag).transpose()?;
        let folder = tempfile::tempdir()?;
        let before = std::env::current_dir()?;

        std::env::set_current_dir(&folder)?;
        let seconds = self.ask_here(size, flag.as_deref());
        std::env::set_current_dir(before)?;
        seconds
    }

    fn ask_here(self, size: usize, flag: Option<&str>) -> Result<f64, CommandError> {
        // A project around the folder must not change what is measured.
        writer::write(Path::new(inputs::files::PROJECT_FILE), "", &Audience::Author)?;
        let line = match self {
            Question::Check => format!("wavetank check {}", write_deployments(size)?),
            Question::Upgrade => {
                format!("wavetank what-if {} upgrade --seed 1 --no-remedies", write_deployments(size)?)
            }
            Question::Services => format!("wavetank check {}", write_services("old", size, App::usual)?),
            Question::Different => format!("wavetank check {}", write_services("old", size, App::different)?),
            Question::Change => {
                let old = write_services("old", size, App::usual)?;
                format!("wavetank check {} --base {old}", write_services("new", size, App::changed)?)
            }
        };
        let command = Cli::try_parse_from(line.split(' ').chain(flag)).expect("a valid command").command;

        let time = clock();
        match run_and_report(command) {
            FINE => Ok(time().as_secs_f64()),
            code => {
                let error = CommandError::user(format!("`{line}` has exited with code {code}"));
                Err(error.with_kind(ErrorKind::crash_if(code == CRASHED)))
            }
        }
    }
}

/// The question is asked in another folder, so the path of a file must be absolute.
fn write_profile_flag(profile: &str) -> Result<String, CommandError> {
    if NAMES.contains(&profile) {
        return Ok(format!("--profile={profile}"));
    }
    Ok(format!("--profile={}", std::path::absolute(profile)?.to_text()))
}

/// Returns the words that name this cluster.
fn write_deployments(nodes: usize) -> Result<String, CommandError> {
    let text = String::from_iter((1..=nodes * 23 / 5).map(deployment));
    writer::write(Path::new("apps.yaml"), text, &Audience::Author)?;
    Ok(format!("apps.yaml --nodes {nodes}"))
}

struct App {
    replicas: usize,
    tag: u8,
    /// [10^-3 CPU]
    cpu: usize,
    /// Further fields of the readiness probe.
    probe: String,
}

impl App {
    fn usual(number: usize) -> Self {
        App { replicas: 2 + number % 3, tag: 1, cpu: 100, probe: String::new() }
    }

    fn changed(number: usize) -> Self {
        App { tag: if number == 0 { 2 } else { 1 }, ..App::usual(number) }
    }

    fn different(number: usize) -> Self {
        let probe = format!(", periodSeconds: {}, initialDelaySeconds: {}", 5 + number / 3 % 10, number / 30);
        App { cpu: 50 + number % 101, probe, ..App::usual(number) }
    }
}

/// Writes a file for each application, and returns the folder.
fn write_services(folder: &str, count: usize, describe_app: fn(usize) -> App) -> Result<&str, CommandError> {
    for number in 0..count {
        let name = format!("app-{number}");
        let App { replicas, tag, cpu, probe } = describe_app(number);
        let text = format!(
            "apiVersion: apps/v1
kind: Deployment
metadata: {{name: {name}}}
spec:
  replicas: {replicas}
  selector: {{matchLabels: {{app: {name}}}}}
  template:
    metadata: {{labels: {{app: {name}}}}}
    spec:
      containers:
      - name: app
        image: shop/{name}:{tag}
        ports: [{{containerPort: 8080}}]
        resources: {{requests: {{cpu: {cpu}m, memory: 128Mi}}}}
        readinessProbe: {{httpGet: {{path: /ready, port: 8080}}{probe}}}
---
apiVersion: v1
kind: Service
metadata: {{name: {name}}}
spec: {{selector: {{app: {name}}}, ports: [{{port: 80, targetPort: 8080}}]}}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {{name: {name}}}
spec: {{maxUnavailable: 1, selector: {{matchLabels: {{app: {name}}}}}}}
"
        );
        writer::write(&Path::new(folder).join(name + ".yaml"), text, &Audience::Author)?;
    }
    Ok(folder)
}

/// Deployments have 1 to 9 replicas, so 23 of them give five nodes 23 pods each.
fn deployment(number: usize) -> String {
    let replicas = number % 9 + 1;
    format!(
        "---
apiVersion: apps/v1
kind: Deployment
metadata: {{name: app-{number}}}
spec:
  replicas: {replicas}
  selector: {{matchLabels: {{app: app-{number}}}}}
  template:
    metadata: {{labels: {{app: app-{number}}}}}
    spec:
      containers: [{{name: app, image: nginx, resources: {{requests: {{cpu: 100m}}}}}}]
"
    )
}
