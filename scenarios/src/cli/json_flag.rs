//! `--json` of the commands in which it was spelled `--report json`.

use clap::{Args, ValueEnum};

/// The format of a report.
#[derive(Debug, Args)]
pub(super) struct JsonFlag {
    /// Print the report as JSON
    #[arg(long)]
    json: bool,
    /// Older spelling of --json
    #[arg(long, value_enum, hide = true, conflicts_with = "json")]
    report: Option<Report>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum Report {
    Text,
    Json,
}

impl JsonFlag {
    pub(super) fn is_set(&self) -> bool {
        self.json || self.report == Some(Report::Json)
    }
}
