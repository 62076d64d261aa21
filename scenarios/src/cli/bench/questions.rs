//! The workloads that are commands as users type them, from reading the manifests to writing the report.

use std::path::Path;

use artifacts::writer;
use clap::Parser;

use crate::cli::error::{CommandError, ErrorKind};
use crate::cli::run::clock;
use crate::cli::{CRASHED, Cli, FINE, run_and_report};

#[derive(Clone, Copy)]
pub(super) enum Question {
    Check,
    Upgrade,
}

impl Question {
    /// Asks it about so many nodes, in a temporary folder, and returns how long that took. The answer is printed.
    pub(super) fn seconds(self, nodes: usize) -> Result<f64, CommandError> {
        let folder = tempfile::tempdir()?;
        let before = std::env::current_dir()?;

        std::env::set_current_dir(&folder)?;
        let seconds = self.ask_here(nodes);
        std::env::set_current_dir(before)?;
        seconds
    }

    fn ask_here(self, nodes: usize) -> Result<f64, CommandError> {
        // A project around the folder must not change what is measured.
        writer::write(Path::new(inputs::files::PROJECT_FILE), "")?;
        writer::write(Path::new("apps.yaml"), (1..=nodes * 23 / 5).map(deployment).collect::<String>())?;
        let line = match self {
            Question::Check => format!("wavetank check apps.yaml --nodes {nodes}"),
            Question::Upgrade => {
                format!("wavetank what-if --cluster apps.yaml --nodes {nodes} upgrade --seed 1 --no-remedies")
            }
        };
        let command = Cli::try_parse_from(line.split(' ')).expect("a valid command").command;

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
