//! etcd from a script: etcdctl, etcdutl, `/metrics`.

use command_line::tools;
use rhai::Dynamic;
use simulation::hints;
use simulation::session::{Exit, Nanos, ProcessId};
use simulation::transcript::Kind;

use super::commands::{attach, conclude, follow_result, foreground, launch, read, result, run_for};
use super::{Call, Chapter, Function, Receiver, Returns};
use crate::drive::pass_until_exit;
use crate::errors::{Fallible, Problem};
use crate::host::borrow;
use crate::words::{CommandLine, Program, split, stages};

pub(super) const FUNCTIONS: &[Function] = &[
    Function {
        name: "etcdctl",
        signatures: &["etcdctl(command)", "etcdctl(command, stdin)"],
        summary: "Runs an etcdctl command, waits for it to finish, and returns `#{ code, stdout, stderr }`. The \
            command is split into words as in a shell, and you may leave out the leading `etcdctl`. The second \
            argument is standard input, for `txn` and `put`.\n\n\
            Without `--endpoints`, etcdctl connects to the first member, at 127.0.0.1:2379. The other members listen \
            on the ports 3379, 4379 and so on, and `--cluster` finds them. The members do not use TLS.\n\n\
            You can pipe the output through text tools such as `grep`, `wc -l`, `head`, `cut` and `sort`. `snapshot \
            save` writes a simulated file that `etcdutl` can read, and writes nothing to your disk. The keys in etcd \
            are exactly those that a real API server writes. The values are protobuf with the prefix `k8s\\0`, or JSON \
            for custom resources.",
        example: "etcdctl(\"get /registry/deployments --prefix --keys-only | head -1\");\n\
            let members = etcdctl(\"member list | wc -l\");\n\
            expect(members.code == 0, \"etcd answers\");",
        receiver: Receiver::Cluster,
        arity: 1..=2,
        runs_command: true,
        ..Function::new(Chapter::Etcd, Returns::Record, etcdctl)
    },
    Function {
        name: "etcdctl_for",
        signatures: &["etcdctl_for(duration, command)", "etcdctl_for(command, duration)"],
        summary: "Runs etcdctl in the foreground for `duration`, and then stops it as Ctrl-C does. Use it for commands \
            that do not exit, such as `watch`. You can pipe the output through `grep`, `cut` and `tr`, which process \
            it line by line. To run etcdctl in the background instead, use `start(\"etcdctl watch …\")`. Returns `#{ \
            code, stdout, stderr }`.",
        example: "at(\"+1s\", || etcdctl(\"put greeting hello\"));\netcdctl_for(\"10s\", \"watch greeting\");",
        receiver: Receiver::Cluster,
        arity: 2..=2,
        runs_command: true,
        ..Function::new(Chapter::Etcd, Returns::Record, etcdctl_for)
    },
    Function {
        name: "etcdutl",
        signatures: &["etcdutl(command)"],
        summary: "Runs an etcdutl command and returns `#{ code, stdout, stderr }`. The supported commands are \
            `snapshot status`, `snapshot restore`, `hashkv` and `defrag`.\n\n\
            The commands work on simulated files: the snapshots that `etcdctl snapshot save` has written, and the data \
            directories of the members. These directories are named `etcd-0.etcd`, `etcd-1.etcd` and so on. In a \
            cluster with `only: \"etcd\"`, they are named `default.etcd`, or `m1.etcd` and so on.",
        example: "etcdctl(\"snapshot save backup.db | tail -1\");\netcdutl(\"snapshot status backup.db\");",
        receiver: Receiver::Cluster,
        arity: 1..=1,
        runs_command: true,
        ..Function::new(Chapter::Etcd, Returns::Record, etcdutl)
    },
    Function {
        name: "etcd_start",
        signatures: &["etcd_start(directory)"],
        summary: "Starts an etcd member with a simulated data directory: either a directory that `etcdutl snapshot \
            restore` has created, or the member's own directory. First stop the member that the new one replaces, for \
            example with `terminate(\"etcd-0\")`. The order of the names in `--initial-cluster` determines which \
            member is replaced.",
        example: "cluster(#{ only: \"etcd\" });\n\
            etcdctl(\"snapshot save backup.db\");\n\
            terminate(\"etcd-0\");\n\
            etcdutl(\"snapshot restore backup.db --data-dir new\");\n\
            etcd_start(\"new\");",
        receiver: Receiver::Cluster,
        arity: 1..=1,
        ..Function::new(Chapter::Etcd, Returns::Nothing, etcd_start)
    },
    Function {
        name: "etcd_join",
        signatures: &["etcd_join(name, peer_url)"],
        summary: "Starts an etcd member that you have added with `etcdctl member add`. The member gets an empty data \
            directory, `NAME.etcd`. Its client port is its peer port minus one. Start the members in the order in \
            which you added them.",
        example: "cluster(#{ only: \"etcd\", etcd: 3 });\n\
            run_for(\"10s\");\n\
            etcdctl(\"member add m4 --peer-urls=http://127.0.0.1:5380 --learner | head -1\");\n\
            etcd_join(\"m4\", \"http://127.0.0.1:5380\");",
        receiver: Receiver::Cluster,
        arity: 2..=2,
        ..Function::new(Chapter::Etcd, Returns::Nothing, etcd_join)
    },
    Function {
        name: "curl",
        signatures: &["curl(command)"],
        summary: "Sends an HTTP request to a local port that `kubectl port-forward` forwards, or to an etcd member. \
            The request takes no virtual time. You can pipe the output through text tools, as with `etcdctl`. Returns \
            `#{ code, stdout, stderr }`. A request to any other machine is sent as by [`shell`](#shell), which also \
            has more options.\n\n\
            An etcd member serves `/health`, `/livez`, `/readyz`, `/version` and `/metrics`. The metrics are in the \
            Prometheus text format and have the same names as in a real etcd. The first member also serves its metrics \
            on port 2381, as it does with kubeadm.",
        example: "curl(\"-s http://127.0.0.1:2379/metrics | grep ^etcd_server_leader_changes\");\n\
            start(\"port-forward service/web 8080:80\");\n\
            run_for(\"1s\");\n\
            curl(\"-s localhost:8080 | grep title\");",
        receiver: Receiver::Cluster,
        arity: 1..=1,
        runs_command: true,
        ..Function::new(Chapter::Etcd, Returns::Record, curl)
    },
];

fn etcdctl(call: &Call<'_>) -> Fallible<Dynamic> {
    if let Some(line) = super::terminal::needs_shell(call, Program::Etcdctl)?
        && !is_pipe_of_tools(&line)
    {
        return super::terminal::run(call, &line, None);
    }
    let (head, tools) = taken_apart(call, (0, 1), Program::Etcdctl)?;
    let line = match head {
        Some(line) => line,
        None => read(call, 0, 1, Program::Etcdctl)?,
    };
    if endless(&line.words) {
        let text = format!("`etcdctl {}` never ends by itself", line.shown);
        let hint = format!(
            "run it for a limited time: etcdctl_for(\"10s\", \"{0}\"), or start it in the background: start(\"etcdctl {0}\")",
            line.shown
        );
        return Err(Problem::new(text).hint(hint).into());
    }
    through(call, line, &tools)
}

fn etcdctl_for(call: &Call<'_>) -> Fallible<Dynamic> {
    let call = &call.limit_first();
    let length = call.duration(0)?;
    let (head, tools) = taken_apart(call, (1, 2), Program::Etcdctl)?;
    if let Some(tool) = tools.iter().filter_map(|words| words.first()).find(|tool| !LINEWISE.contains(&tool.as_str())) {
        let text = format!("`{tool}` prints nothing until its input ends, and this command never ends by itself");
        return Err(Problem::new(text).hint(format!("tools that work line by line: {}", LINEWISE.join(", "))).into());
    }
    let line = match head {
        Some(line) => line,
        None => read(call, 1, 2, Program::Etcdctl)?,
    };
    run_for(call, line, length, tools)
}

fn etcdutl(call: &Call<'_>) -> Fallible<Dynamic> {
    let (head, tools) = taken_apart(call, (0, 1), Program::Etcdutl)?;
    let line = match head {
        Some(line) => line,
        None => read(call, 0, 1, Program::Etcdutl)?,
    };
    through(call, line, &tools)
}

/// Tools that handle their input line by line.
const LINEWISE: [&str; 3] = ["grep", "cut", "tr"];

/// Whether a line only sends a program's output through tools.
fn is_pipe_of_tools(line: &str) -> bool {
    let parts = stages(line);
    let known = |stage: &String| split(stage).is_ok_and(|words| words.first().is_none_or(|name| is_tool(name)));
    parts.len() > 1 && !line.contains('\n') && split(&parts[0]).is_ok() && parts[1..].iter().all(known)
}

fn is_tool(name: &str) -> bool {
    tools::NAMES.contains(&name)
}

/// A command before its first `|`, if there is one, and the tools after it.
fn taken_apart(
    call: &Call<'_>,
    (command, stdin): (usize, usize),
    program: Program,
) -> Fallible<(Option<CommandLine>, Vec<Vec<String>>)> {
    let text = call.text(command, "command")?;
    let parts = stages(text.lines().next().unwrap_or_default());
    let [first, rest @ ..] = parts.as_slice() else { return Ok((None, Vec::new())) };
    if rest.is_empty() || text.trim().contains('\n') {
        return Ok((None, Vec::new()));
    }
    let tools = rest.iter().map(|stage| tool(stage)).collect::<Result<Vec<_>, Problem>>()?;
    let mut args = call.args.clone();
    args[command] = first.trim().into();
    let inner = Call { args, ..*call };
    let mut line = read(&inner, command, stdin, program)?;
    line.shown = format!("{} |{}", line.shown, rest.join("|"));
    Ok((Some(line), tools))
}

fn tool(stage: &str) -> Result<Vec<String>, Problem> {
    let words = split(stage).map_err(Problem::new)?;
    match words.first() {
        Some(name) if is_tool(name) => Ok(words),
        Some(name) => {
            let problem = Problem::new(format!("`{name}` is not available after `|`"));
            let hint = hints::did_you_mean(name, tools::NAMES.iter().copied());
            Err(problem.hint(hint.unwrap_or_else(|| format!("available are {}", tools::NAMES.join(", ")))))
        }
        None => Err(Problem::new("a `|` has nothing after it").hint("write a tool there, such as `| wc -l`")),
    }
}

/// Runs a program and, if there are any, the tools over its output.
fn through(call: &Call<'_>, line: CommandLine, tools: &[Vec<String>]) -> Fallible<Dynamic> {
    if tools.is_empty() {
        return foreground(call, line);
    }
    let process = launch(call, line, false)?;
    borrow(call.host).processes.entry(process).or_default().piped = true;
    let exit = pass_until_exit(call, process, Nanos::MAX)?.unwrap_or_default();
    let answer = finish(call, Some(process), exit.clone(), tools)?;
    conclude(call, process, &exit, answer)
}

/// Sends what a command has printed through the tools and shows what comes out.
fn finish(call: &Call<'_>, process: Option<ProcessId>, mut exit: Exit, tools: &[Vec<String>]) -> Fallible<Dynamic> {
    for words in tools {
        let Some(output) = tools::filter(words, &exit.stdout) else { continue };
        exit = Exit { code: output.code, stdout: output.stdout, stderr: exit.stderr + output.stderr.as_str() };
    }
    let mut host = borrow(call.host);
    host.typed.finished(process, exit.code, format!("{}{}", exit.stderr, exit.stdout));
    for text in [&exit.stderr, &exit.stdout] {
        if !text.is_empty() {
            host.say(Kind::Output, text.trim_end_matches('\n'))?;
        }
    }
    Ok(result(&exit))
}

fn etcd_start(call: &Call<'_>) -> Fallible<Dynamic> {
    let dir = call.text(0, "data directory")?;
    let mut host = borrow(call.host);
    let number = host.session()?.start_etcd(&dir).map_err(Problem::of)?;
    host.say(Kind::Output, &format!("(etcd-{number} is started on {dir})"))?;
    Ok(Dynamic::UNIT)
}

fn etcd_join(call: &Call<'_>) -> Fallible<Dynamic> {
    let name = call.text(0, "name")?;
    let peer = call.text(1, "peer URL")?;
    let mut host = borrow(call.host);
    let number = host.session()?.join_etcd(&name, &peer).map_err(Problem::new)?;
    host.say(Kind::Output, &format!("(etcd-{number} is started as {name})"))?;
    Ok(Dynamic::UNIT)
}

/// Whether a command of etcdctl goes on until it is stopped.
fn endless(words: &[String]) -> bool {
    let plain: Vec<&str> = words.iter().map(String::as_str).filter(|word| !word.starts_with('-')).collect();
    let asks_for_help = words.iter().any(|word| word == "-h" || word == "--help");
    let once = words.iter().any(|word| word == "--once" || word == "--once=true");
    match plain.as_slice() {
        _ if asks_for_help => false,
        ["watch", _, ..] => true,
        ["lease", "keep-alive", _, ..] => !once,
        _ => false,
    }
}

fn curl(call: &Call<'_>) -> Fallible<Dynamic> {
    let text = call.text(0, "command")?;
    let parts = stages(text.trim());
    let tools = parts.iter().skip(1).map(|stage| tool(stage)).collect::<Result<Vec<_>, Problem>>()?;
    let mut words = split(parts.first().map_or("", String::as_str)).map_err(Problem::new)?;
    if words.first().is_some_and(|word| word == "curl") {
        words.remove(0);
    }
    const VALUED: [&str; 8] = ["--cacert", "--cert", "--key", "-E", "-m", "--max-time", "-H", "-o"];
    let mut url = None;
    let mut silent = false;
    let mut rest = words.iter();
    while let Some(word) = rest.next() {
        match word.as_str() {
            flag if VALUED.contains(&flag) => drop(rest.next()),
            flag if flag.starts_with('-') => silent |= !flag.starts_with("--") && flag.contains('s'),
            address => url = Some(address.to_owned()),
        }
    }
    let url = url
        .ok_or_else(|| Problem::new("`curl` needs an address").hint("write curl(\"http://127.0.0.1:2379/metrics\")"))?;
    let shown = text.trim().strip_prefix("curl ").unwrap_or(text.trim()).to_owned();
    let mut host = borrow(call.host);
    if is_for_shell(host.session()?, &url) {
        drop(host);
        return super::terminal::run(call, &format!("curl {shown}"), None);
    }
    host.say(Kind::Command, &format!("$ curl {shown}"))?;
    host.begin_command(&format!("curl {shown}"), None, call.stores_output);
    let mut exit = answer(host.session()?, &url);
    if silent {
        exit.stderr.clear();
    }
    drop(host);
    let answer = finish(call, None, exit.clone(), &tools)?;
    let id = follow_result(call);
    borrow(call.host).command_ended(format!("curl {shown}"), &exit, call.place(), id)?;
    Ok(attach(id, answer))
}

/// The scheme, the machine, the port and the path.
fn split_url(url: &str) -> [&str; 4] {
    let (scheme, rest) = url.split_once("://").unwrap_or(("http", url));
    let (address, path) = rest.split_once('/').unwrap_or((rest, ""));
    let (machine, port) = address.split_once(':').unwrap_or((address, if scheme == "https" { "443" } else { "80" }));
    [scheme, machine, port, path]
}

/// Whether an address is neither local nor a member's, so that only the terminal's network knows what is there.
fn is_for_shell(session: &simulation::session::Session, url: &str) -> bool {
    let [scheme, machine, port, _] = split_url(url);
    !matches!(machine, "127.0.0.1" | "localhost")
        && session.etcd_listener(&format!("{scheme}://{machine}:{port}")).is_none()
}

/// A member's answer over HTTP.
fn answer(session: &mut simulation::session::Session, url: &str) -> Exit {
    let [scheme, machine, port, path] = split_url(url);
    // With kubeadm, members serve their metrics there as well.
    if let ("127.0.0.1" | "localhost", Ok(port)) = (machine, port.parse())
        && let Some(exit) = session.request_local(port, &format!("/{path}"))
    {
        return exit;
    }
    let metrics_port = port == "2381" && matches!(machine, "127.0.0.1" | "localhost");
    let member = if metrics_port {
        Some(session.world().setup().member_on(0).unwrap_or(0))
    } else {
        session.etcd_listener(&format!("{scheme}://{machine}:{port}"))
    };
    let Some(reply) = member.and_then(|member| session.ask_etcd(member, path)) else {
        let stderr =
            format!("curl: (7) Failed to connect to {machine} port {port} after 0 ms: Could not connect to server\n");
        return Exit { code: 7, stderr, ..Exit::default() };
    };
    let stdout = String::from_utf8_lossy(&reply.body).into_owned();
    Exit { code: 0, stdout, stderr: String::new() }
}
