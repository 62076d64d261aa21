//! Executes the recorder's own commands, which control processes, on the simulated ones.

use simulation::session::Session;
use wavetank_engine::kernel::Duration;
use wavetank_engine::process::Process;
use wavetank_engine::trace::What;

use super::play::Finished;

/// The recorder's commands, as functions of the shell. `control ACT PROCESS` is [`act`].
pub const FUNCTIONS: &str = r#"
started() { if control start "$1"; then echo "started $1"; else echo "$1 already running"; return 1; fi; }
cpctl() {
  case $1 in
    kill) control kill "$2"; echo "$2 killed (SIGKILL)" ;;
    term) control term "$2"; echo "$2 ended (SIGTERM)" ;;
    startone) started "$2" ;;
    start)
      local began=
      for process in etcd kube-apiserver; do started $process && began=yes; done
      # The API server has to be ready before its clients are started.
      until [ -z "$began" ] || kubectl get --raw=/readyz > /dev/null 2>&1; do sleep 0.2; done
      started kube-controller-manager; started kube-scheduler; echo "fakenodes already running" ;;
    supervise)
      control supervise kube-controller-manager; control supervise kube-scheduler; sleep "$2"
      control leave kube-controller-manager; control leave kube-scheduler ;;
    *) unsupported cpctl "$@" ;;
  esac
  return 0
}
nodectl() {
  case $1 in
    kill) control kill "kubelet/$2" ;;
    revive) control start "kubelet/$2" ;;
    *) unsupported nodectl "$@" ;;
  esac
}
addnode() { control join "$1"; echo "node $1 added"; }
"#;

/// An action on a process.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Act {
    /// Stops it with SIGKILL.
    Kill,
    /// Stops it with SIGTERM.
    Terminate,
    /// Adds a node with this name.
    Join,
    /// Starts it; the exit code is 0 if it was not running.
    Start,
    /// From now on, restarts it whenever it ends.
    Supervise,
    /// Ends the supervision and prints its log.
    Leave,
}

impl Act {
    pub fn named(name: &str) -> Option<Act> {
        Some(match name {
            "kill" => Act::Kill,
            "term" => Act::Terminate,
            "join" => Act::Join,
            "start" => Act::Start,
            "supervise" => Act::Supervise,
            "leave" => Act::Leave,
            _ => return None,
        })
    }
}

/// Controls a process. `Ok(None)` means that it has received SIGTERM and is still stopping. `since` is the start of the
/// command.
pub fn act(session: &mut Session, act: Act, process: &str, since: u64) -> Result<Option<Finished>, String> {
    if act == Act::Join {
        session.add_node(&serde_json::json!({"name": process})).map_err(|error| error.to_string())?;
        return Ok(Some(Finished::default()));
    }
    let name = process;
    let process = named(session, process)?;
    let node = name.strip_prefix("kubelet/");
    let world = session.world_mut();
    let mut finished = Finished::default();
    let done = match act {
        Act::Kill => {
            if let Some(node) = node {
                finished.stdout = format!("{node}: kubelet stopped (no leases, no status; its pods stand still)\n");
            }
            world.kill(process)
        }
        Act::Terminate => {
            let signalled = world.terminate(process);
            if signalled && world.is_running(process) {
                return Ok(None);
            }
            signalled
        }
        Act::Join => false,
        Act::Start => {
            if let Some(node) = node {
                finished.stdout = format!("{node}: kubelet back\n");
            }
            world.start(process)
        }
        Act::Supervise => {
            world.supervise(process, true);
            true
        }
        Act::Leave => {
            world.supervise(process, false);
            finished.stdout = supervisor_log(session, process, since);
            true
        }
    };
    finished.code = i32::from(!done);
    Ok(Some(finished))
}

pub fn runs(session: &Session, process: &str) -> bool {
    named(session, process).is_ok_and(|process| session.world().is_running(process))
}

fn named(session: &Session, process: &str) -> Result<Process, String> {
    let process = if process == "etcd" { "etcd-0" } else { process };
    Process::named(process, session.world().setup()).ok_or_else(|| format!("there is no process {process}"))
}

/// The supervisor's log of a process: when it ended and started, in seconds since `since`.
fn supervisor_log(session: &Session, process: Process, since: u64) -> String {
    let began = session.zero().after(Duration::from_nanos(since));
    let name = process.name(session.world().setup());
    let records = session.records().expect("the trace can be read");
    let own = records.iter().filter(|record| record.at >= began && record.note.by == process.agent());
    let lines = own.filter_map(|record| {
        let seconds = record.at.since(began).as_nanos() as f64 / 1e9;
        match record.note.what {
            What::Restarting { after } => {
                Some(format!("{seconds:6.1} {name} ended, restart in {} s\n", after.as_nanos() / 1_000_000_000))
            }
            What::Started => Some(format!("{seconds:6.1} {name} started\n")),
            _ => None,
        }
    });
    lines.collect()
}
