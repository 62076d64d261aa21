//! `wavetank serve`: a simulated cluster that real clients talk to.

mod command;
mod credentials;
mod start;

use std::ffi::OsString;
use std::fs::File;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::path::{Path, PathBuf};
use std::sync::mpsc;

use artifacts::writer::{self, Growing};
use clap::Args;
use diagnostics::{Diagnostic, PathText};
use go::shellescape;
use https::Server;
use https::access::Access;
use inputs::files::UserFiles;
use real_time::{Live, Recording, Setting, Speed};
use script::{Options, PAGE_HORIZON, Script};
use simulation::project::{ProjectError, ProjectFile};

use self::credentials::Credentials;
use self::start::Started;
use super::allow_read::AllowRead;
use super::controllers::{ControllerArgs, unix_nanos};
use super::error::{CommandError, CommandResult, ErrorKind};
use super::run::read_profile;
use super::strict::Strict;
use super::{CRASHED, ERROR, FINE, assignment, print, signals, write_stderr};

/// The arguments of `wavetank serve`.
#[derive(Debug, Args)]
#[command(after_help = "\
The server listens only on this machine, unless you give --address. It answers only clients that have the credentials \
from its kubeconfig, which are new at each start. Virtual time runs at real speed, unless you give --speed.

Examples:
  wavetank serve                          start three workers, and write wavetank.kubeconfig
  wavetank serve -- ./test.sh             run a command with KUBECONFIG set; exit with its code
  wavetank serve my-lab.rhai --speed 10x  run the script, then serve its cluster ten times as fast
  wavetank serve --bare -- go test ./...  start only etcd and the API server, as envtest does
  wavetank serve --record session.rhai    save all requests as a script for `wavetank run`
  wavetank serve --controller \"python3 operator.py\"")]
pub(super) struct ServeArgs {
    /// Script or lesson that sets up the cluster [default: a cluster like one that kind creates, with three workers]
    #[arg(value_name = "SCRIPT")]
    script: Option<PathBuf>,
    /// Run only etcd and the API server, as envtest does: no controllers, scheduler or nodes
    #[arg(long, conflicts_with = "script")]
    bare: bool,
    /// Where to write the kubeconfig, which is removed at the end [default: wavetank.kubeconfig; with a COMMAND, a
    /// temporary file]
    #[arg(long, value_name = "FILE")]
    kubeconfig: Option<PathBuf>,
    /// Also put a client certificate into the kubeconfig, for clients that expect one
    #[arg(long)]
    client_certificate: bool,
    /// Address that the API server and etcd listen on; 0.0.0.0 means all interfaces
    #[arg(long, value_name = "IP", default_value = "127.0.0.1")]
    address: IpAddr,
    /// Port of the API server [default: any free port]
    #[arg(long, value_name = "N", default_value_t = 0, hide_default_value = true)]
    port: u16,
    /// Port of etcd [default: any free port]
    #[arg(long, value_name = "N", default_value_t = 0, hide_default_value = true)]
    etcd_port: u16,
    /// Speed of virtual time: 1x, 10x, 0.5x, or max
    #[arg(long, value_name = "FACTOR", default_value = "1x")]
    speed: Speed,
    /// Save all requests to this file as a session script, which `wavetank run` can repeat
    #[arg(long, value_name = "FILE", conflicts_with_all = ["controller", "allow_controller"])]
    record: Option<PathBuf>,
    /// Seed for all random choices, instead of the script's
    #[arg(long, value_name = "N")]
    seed: Option<u64>,
    /// Latency profile to use instead of the script's: laptop, production, slow-disk, or a file
    #[arg(long, value_name = "NAME|FILE")]
    profile: Option<String>,
    /// Set a parameter that the script declares with `setting(…)`; may be repeated
    #[arg(long, value_name = "NAME=VALUE", value_parser = assignment)]
    set: Vec<(String, String)>,
    #[command(flatten)]
    controllers: ControllerArgs,
    #[command(flatten)]
    strict: Strict,
    #[command(flatten)]
    allowed: AllowRead,
    /// Command to run with KUBECONFIG and etcdctl's variables set; the cluster stops when it exits
    #[arg(last = true, value_name = "COMMAND")]
    command: Vec<OsString>,
}

/// The cluster if no script is given, as far as the project leaves it open.
const CLUSTER: [(&str, &str); 4] =
    [("like", "\"kind\""), ("load_balancers", "true"), ("metrics_server", "true"), ("nodes", NODES)];
const NODES: &str = r#"[
    #{ name: "worker-1", labels: #{ "topology.kubernetes.io/zone": "a" } },
    #{ name: "worker-2", labels: #{ "topology.kubernetes.io/zone": "b" } },
    #{ name: "worker-3", labels: #{ "topology.kubernetes.io/zone": "c" } },
]"#;
/// The cluster for `--bare`.
const BARE: &str = "cluster(#{ only: \"api-server\" });\n";
/// Said after a crash.
const AFTER_CRASH: &str =
    "the cluster keeps running, but the interrupted work is lost; restart it for reliable results";

/// Runs the command.
pub(super) fn serve(args: &ServeArgs) -> CommandResult {
    let interrupt = signals::catch()?;
    signals::catch_hang_up(&interrupt)?;
    args.allowed.apply()?;
    let script = match &args.script {
        Some(path) => super::mix_ups::read_script(path)?,
        None => Script {
            name: "serve.rhai".into(),
            folder: ".".into(),
            text: if args.bare { BARE.to_owned() } else { usual_cluster()? },
        },
    };
    args.record.iter().try_for_each(|path| writer::check(path))?;
    let project = script::project::of(&UserFiles::real(), &script)?.cluster().clone();
    if let Some(record) = &args.record
        && script::is_page(&record.to_string_lossy()) != script.is_page()
    {
        let (kind, ending) = if script.is_page() { ("lesson", "md") } else { ("script", "rhai") };
        let name = record.with_extension(ending);
        return Err(CommandError::user(format!(
            "the session starts from a {kind}, so --record must write a {kind} too: name it {}",
            name.display()
        )));
    }
    let mut options = Options { interrupt: interrupt.clone(), until: PAGE_HORIZON, ..Options::default() };
    let profile = read_profile(args.profile.as_deref())?;
    options.overrides.seed = args.seed;
    options.overrides.profile.clone_from(&profile);
    options.settings.clone_from(&args.set);
    options.overrides.for_page = true;
    let files = args.controllers.permit()?.into_iter().fold(UserFiles::real(), UserFiles::with_controllers);
    let Started { run, plans, date, reached } = start::in_the_past((&files, &script), &options, unix_nanos)?;
    if let Some(signal) = interrupt.signal() {
        return Ok(signals::exit_code(signal));
    }
    if !run.reports.is_empty() {
        return Ok(run.exit_code());
    }

    let here = reachable(args.address);
    let access = Access::with_client_certificate(here, args.client_certificate)?;
    let (simulation, messages) = mpsc::channel();
    let port = SocketAddr::new(args.address, args.port);
    let etcd_port = SocketAddr::new(args.address, args.etcd_port);
    let mut server = Server::start(port, etcd_port, &access, simulation)?;
    server.address.set_ip(here);
    server.etcd.set_ip(here);
    if !args.address.is_loopback() {
        write_stderr(&format!("note: other machines can connect at {}; they need the credentials", args.address));
    }
    let credentials = Credentials::write(args.kubeconfig.as_deref(), !args.command.is_empty(), &access, &server)?;
    let setting = Setting { seed: args.seed, profile, date: Some(date), set: args.set.clone(), project };
    let (record, file) = args.record.as_deref().map(begin_recording).transpose()?.unzip();
    let live = Live::new(run, args.speed, file.map(|file| Recording::new(Box::new(file), &setting, &script)));
    let mut live = live.ok_or_else(|| format!("the script {} starts no cluster", script.name))?;
    live.interrupt = interrupt.clone();
    live.set_plans(plans);
    live.catch_up(reached.and_then(|reached| u64::try_from(unix_nanos() - reached).ok()).unwrap_or(0));
    live.print_assumptions(write_stderr);
    live.on_crash(|crash| {
        CommandError::from(crash.clone()).report();
        write_stderr(&format!("note: {AFTER_CRASH}"));
    });
    let code = match args.command.split_first() {
        Some((program, rest)) => {
            let mut command = command::Running::start(program, rest, &credentials)?;
            live.run(&messages, || command.ended(&interrupt).is_some());
            command.ended(&interrupt).unwrap_or(ERROR)
        }
        None => {
            print(&format!(
                "The cluster is at https://{}. In another terminal:\n\n  {}\n  kubectl get nodes\n\nFor etcdctl:\n\n  {}\n  \
                 {}\n\nTo watch it and inject faults in a browser (the link works once):\n\n  {}\n\nCtrl-C stops it.\n",
                server.address,
                export(&credentials.kubeconfig()),
                export(&credentials.etcdctl()[..2]),
                export(&credentials.etcdctl()[2..]),
                server.page
            ));
            live.run(&messages, || interrupt.signal().is_some());
            FINE
        }
    };
    drop(server);
    let code = if live.is_stuck() {
        CommandError::new(
            ErrorKind::Crash,
            Diagnostic::new("the cluster has stopped, because each of its steps crashes"),
        )
        .report()
    } else if live.has_crashed() && code == FINE {
        CRASHED
    } else {
        code
    };
    let code = if live.has_failed_plan() && code == FINE { ERROR } else { code };
    let code = args.strict.exit_code(code, !live.assumptions().is_empty());
    let (_, recording) = live.finish();
    match (record, recording.and_then(|recording| recording.problem)) {
        (Some(part), Some(problem)) => {
            Err(CommandError::user(format!("cannot write {}: {problem}", part.path.to_text())))
        }
        (Some(part), None) => {
            part.finish()?;
            write_stderr(&format!("note: `wavetank run {}` repeats the session", shell_word(&part.path)));
            Ok(code)
        }
        (None, _) => Ok(code),
    }
}

fn usual_cluster() -> Result<String, ProjectError> {
    let keys = ProjectFile::find(&UserFiles::real(), Path::new("."))?.left_open(CLUSTER.into());
    Ok(format!("cluster(#{{ {} }});\n", script::project::map_entries(&keys)))
}

/// The address at which clients on this machine reach a server that listens at one, or at all.
fn reachable(address: IpAddr) -> IpAddr {
    match address {
        IpAddr::V4(Ipv4Addr::UNSPECIFIED) => Ipv4Addr::LOCALHOST.into(),
        IpAddr::V6(Ipv6Addr::UNSPECIFIED) => Ipv6Addr::LOCALHOST.into(),
        one => one,
    }
}

/// A recording replaces only another one: its name looks like that of a script.
fn begin_recording(path: &Path) -> Result<(Growing, File), CommandError> {
    let old = || UserFiles::real().unrecorded().read(path).unwrap_or_default();
    if path.exists() && !(path.is_file() && script::recorded::options(&old()).is_some()) {
        return Err(CommandError::user(format!(
            "{} exists, and is not a session script; choose another file",
            path.to_text()
        )));
    }
    Ok(Growing::create(path)?)
}

/// The command that sets variables, for PowerShell on Windows.
fn export(variables: &[(&str, OsString)]) -> String {
    if cfg!(windows) {
        let mut assignments = Vec::new();
        for (name, value) in variables {
            assignments.push(format!("$env:{name} = '{}'", Path::new(value).to_text().replace('\'', "''")));
        }
        return assignments.join("; ");
    }
    let assignment = |(name, value): &(&str, OsString)| format!(" {name}={}", shell_word(Path::new(value)));
    format!("export{}", variables.iter().map(assignment).collect::<String>())
}

/// A path as it is typed in a shell.
fn shell_word(path: &Path) -> String {
    let text = path.to_text();
    shellescape::quote_unless(&text, |c| c.is_alphanumeric() || "/._-+:@%,".contains(c))
}
