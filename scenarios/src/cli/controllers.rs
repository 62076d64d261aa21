//! The flags with which `run`, `serve` and `explore` start real controllers.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use clap::Args;
use diagnostics::PathText;
use inputs::files::UserFiles;
use inputs::real_controllers::{Controller, Permit, ServiceAccount};
use wavetank_engine::objects::calendar;

use super::error::CommandError;
use super::shell_words::{path_word, word};

/// The process of `--controller` is `controller/operator`.
const NAME: &str = "operator";

#[derive(Debug, Args)]
pub(super) struct AllowController {
    /// Let the script start these programs with real_controller(…), such as python3,./manager. The programs run with
    /// your permissions, so use this only for scripts that you trust
    #[arg(long, value_name = "A,B,…", value_delimiter = ',')]
    allow_controller: Vec<String>,
}

#[derive(Debug, Args)]
pub(super) struct ControllerArgs {
    /// Command that starts a real controller, such as "python3 operator.py". In the cluster, this process has the name
    /// controller/operator
    #[arg(long, value_name = "COMMAND")]
    controller: Option<String>,
    /// Manifests to apply before the controller starts, such as its CRDs and roles; may be repeated
    #[arg(long, value_name = "FILE", requires = "controller")]
    setup: Vec<PathBuf>,
    /// Give the controller only the permissions of this ServiceAccount
    #[arg(long, value_name = "[NAMESPACE/]NAME", requires = "controller")]
    service_account: Option<ServiceAccount>,
    #[command(flatten)]
    pub allowed: AllowController,
}

impl AllowController {
    fn permit(&self) -> Permit {
        let programs = self.allow_controller.iter().cloned().collect();
        let launcher = Arc::new(real_time::Controllers);
        Permit { launcher, read_clock: unix_nanos, programs, given: None, setup: Vec::new(), trial: None }
    }

    pub(super) fn is_given(&self) -> bool {
        !self.allow_controller.is_empty()
    }

    pub(super) fn open_files(&self) -> UserFiles {
        if self.is_given() { UserFiles::real().with_controllers(self.permit()) } else { UserFiles::real() }
    }
}

impl ControllerArgs {
    /// `None` if the command line allows no controller.
    pub(super) fn permit(&self) -> Result<Option<Permit>, CommandError> {
        let Some(command) = &self.controller else { return Ok(self.allowed.is_given().then(|| self.allowed.permit())) };
        let words = script::words::split(command).map_err(|error| format!("--controller: {error}"))?;
        if words.is_empty() {
            return Err(CommandError::user("--controller needs a command, such as \"python3 operator.py\""));
        }

        let read = |path: &PathBuf| match artifacts::files::read(path) {
            Ok(text) => Ok((path.to_text(), text)),
            Err(why) => Err(CommandError::user(format!("--setup {}: {why}", path.to_text()))),
        };
        let setup = self.setup.iter().map(read).collect::<Result<_, _>>()?;
        let folder = Path::new(".").to_owned();
        let account = self.service_account.clone();
        let given = Some(Controller { name: NAME.to_owned(), words, folder, account });
        Ok(Some(Permit { given, setup, ..self.allowed.permit() }))
    }

    /// The flags as they are typed in a shell. `shortened` takes the place of the controller's command.
    pub(super) fn list_flags(&self, shortened: Option<&String>) -> Vec<String> {
        let controller =
            shortened.or(self.controller.as_ref()).into_iter().map(|command| format!("--controller {}", word(command)));
        let setup = self.setup.iter().map(|path| format!("--setup {}", path_word(path)));
        let account = self.service_account.iter().map(|it| format!("--service-account {}/{}", it.namespace, it.name));
        let allowed = self.allowed.allow_controller.iter().map(|it| format!("--allow-controller {}", word(it)));
        controller.chain(setup).chain(account).chain(allowed).collect()
    }
}

/// The real date, with which a real controller compares timestamps.
pub(super) fn read_date() -> String {
    calendar::rfc3339(unix_nanos().div_euclid(1_000_000_000))
}

/// The real time. [ns since 1970]
#[expect(clippy::disallowed_types, reason = "real clients compare timestamps with the present time")]
pub(super) fn unix_nanos() -> i64 {
    let since = std::time::SystemTime::now().duration_since(std::time::SystemTime::UNIX_EPOCH);
    since.map_or(0, |since| i64::try_from(since.as_nanos()).unwrap_or(0))
}
