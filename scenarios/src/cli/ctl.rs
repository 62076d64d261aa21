//! `wavetank ctl`: commands for a cluster that `wavetank serve` runs.
//!
//! The server takes a command as a line of text. The subcommands are for help and completion, and pass their words on.

use std::path::{Path, PathBuf};

use artifacts::writer::{self, Audience, Readers};
use clap::{Args, Subcommand};
use diagnostics::{PathText, Place};

use super::error::{CommandError, CommandResult};
use super::{FINE, print};

/// The arguments of `wavetank ctl`.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  wavetank ctl crash node/worker-1
  wavetank ctl step 10m
  wavetank ctl restart node/worker-1")]
pub(super) struct CtlArgs {
    /// Kubeconfig that `wavetank serve` wrote [default: such a file in KUBECONFIG, or wavetank.kubeconfig]
    #[arg(long, value_name = "FILE", global = true)]
    kubeconfig: Option<PathBuf>,
    #[command(subcommand)]
    command: Control,
}

#[derive(Debug, Subcommand)]
enum Control {
    /// Power off a node or a zone, or kill a process (SIGKILL)
    Crash(Target),
    /// Stop a node or a process gracefully (SIGTERM)
    Terminate(Target),
    /// Freeze a node or a process until `resume NAME`
    Hang(Target),
    /// Start a node, a zone or a process again
    Restart(Target),
    /// End all faults of the network, registries, disks, CPUs, clocks, watches and node resources
    Heal,
    /// Stop virtual time; each request still advances it by its own latency
    Pause,
    /// Let virtual time run again after `pause`; with a NAME, end the `hang` of that node or process
    Resume {
        /// The node or process that hangs
        #[arg(value_name = "NAME")]
        name: Vec<String>,
    },
    /// Advance virtual time immediately
    Step {
        /// How far to advance, such as 10s
        #[arg(value_name = "TIME", required = true)]
        time: Vec<String>,
    },
    /// Set the speed of virtual time
    Speed {
        /// 1x, 10x, 0.5x, or max
        #[arg(value_name = "FACTOR")]
        factor: String,
    },
    /// Add a mark to the session script of `serve --record`; charts show the mark
    Mark {
        /// The text of the mark
        #[arg(value_name = "TEXT", required = true, trailing_var_arg = true, allow_hyphen_values = true)]
        text: Vec<String>,
    },
    /// Save all objects of the cluster in a file, from which a script can start
    Save {
        /// A new file, such as cluster.json [default: standard output]
        #[arg(value_name = "FILE", allow_hyphen_values = true)]
        file: Option<String>,
    },
    /// Print a new link to the run viewer
    Page,
    /// Print the fingerprint (a hash) of the run so far; running the session script gives the same
    Fingerprint,
}

#[derive(Debug, Args)]
struct Target {
    /// node/worker-1, zone/a, or a process such as kube-scheduler
    #[arg(value_name = "NAME", required = true)]
    name: Vec<String>,
}

impl Control {
    /// The words of the command, at least one.
    fn words(&self) -> Vec<&str> {
        let (verb, rest): (&str, &[String]) = match self {
            Control::Crash(target) => ("crash", &target.name),
            Control::Terminate(target) => ("terminate", &target.name),
            Control::Hang(target) => ("hang", &target.name),
            Control::Restart(target) => ("restart", &target.name),
            Control::Heal => ("heal", &[]),
            Control::Pause => ("pause", &[]),
            Control::Resume { name } => ("resume", name),
            Control::Step { time } => ("step", time),
            Control::Speed { factor } => ("speed", std::slice::from_ref(factor)),
            Control::Mark { text } => ("mark", text),
            Control::Save { file } => ("save", file.as_slice()),
            Control::Page => ("page", &[]),
            Control::Fingerprint => ("fingerprint", &[]),
        };
        [verb].into_iter().chain(rest.iter().map(String::as_str)).collect()
    }
}

/// Runs the command.
pub(super) fn ctl(args: &CtlArgs) -> CommandResult {
    let path = args.kubeconfig.clone().unwrap_or_else(kubeconfig);
    let kubeconfig = artifacts::files::read(&path).map_err(|problem| {
        CommandError::user(problem)
            .at(Place::file(&path))
            .with_hint("start a cluster with `wavetank serve`, and run `wavetank ctl` in the same folder")
    })?;

    let mut answer = https::control::send(&kubeconfig, &args.command.words().join(" "))?;
    if let Control::Save { file: Some(file) } = &args.command {
        answer = write(Path::new(file), &answer)?;
    }
    print(&format!("{}\n", answer.trim_end()));
    Ok(FINE)
}

/// The first kubeconfig of a served cluster: of those in KUBECONFIG, or the one in this folder.
fn kubeconfig() -> PathBuf {
    let listed = std::env::var_os("KUBECONFIG").unwrap_or_default();
    let is_served = |path: &PathBuf| artifacts::files::read(path).is_ok_and(|text| https::control::takes_orders(&text));
    std::env::split_paths(&listed).find(is_served).unwrap_or_else(|| "wavetank.kubeconfig".into())
}

/// Writes a new file as a whole; returns a line about it.
fn write(path: &Path, text: &str) -> Result<String, CommandError> {
    writer::create(path, text, Readers::Owner, &Audience::Author)?;
    Ok(format!("saved; a script can start from this state with cluster(#{{ from: {:?} }})", path.to_text()))
}

#[cfg(test)]
mod tests {
    use clap::Parser;

    use super::*;

    #[derive(Parser)]
    struct Line {
        #[command(flatten)]
        args: CtlArgs,
    }

    fn parsed(words: &[&str]) -> CtlArgs {
        Line::try_parse_from(["ctl"].iter().chain(words)).unwrap_or_else(|error| panic!("{error}")).args
    }

    #[test]
    fn the_server_gets_the_words_as_they_were_typed() {
        let lines = "crash node/a, terminate x, hang x, restart x, heal, pause, resume, resume x, step 10s, \
            speed max, mark a --> b, mark -1 --kubeconfig, save, save a.json, page, fingerprint";
        for line in lines.split(", ") {
            let words: Vec<&str> = line.split(' ').collect();
            assert_eq!(parsed(&words).command.words(), words);
        }
    }

    #[test]
    fn the_kubeconfig_is_named_before_or_after_the_command() {
        for words in [["--kubeconfig", "k", "crash", "x"], ["crash", "x", "--kubeconfig", "k"]] {
            let args = parsed(&words);
            assert_eq!((args.kubeconfig.as_deref(), args.command.words()), (Some(Path::new("k")), vec!["crash", "x"]));
        }
    }
}
