//! `sudo` and `time`, which run another program.
//!
//! Models: sudo 1.9 with Ubuntu's settings, where every user may do everything and types no password; GNU time 1.9,
//! busybox miscutils/time.c.

use super::timeout::not_started;
use crate::tools::options::Options;
use crate::tools::replay::{Replay, Stop};
use crate::tools::users::Account;
use crate::{Environment, Errno, Signal, System, User};

/// Variables that programs get from the caller even without `-E`.
const KEPT: [&str; 8] = ["COLORS", "DISPLAY", "HOSTNAME", "LANG", "LC_ALL", "PS1", "TERM", "XAUTHORITY"];
const PATH: &str = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin:/snap/bin";
const USAGE: &str = "\
usage: sudo -h | -K | -k | -V
usage: sudo -v [-ABkNnS] [-g group] [-h host] [-p prompt] [-u user]
usage: sudo [-ABbEHkNnPS] [-g group] [-h host] [-p prompt] [-u user] [VAR=value] [-i | -s] [command [arg ...]]
";

pub(super) fn sudo(system: &mut System<'_>) -> Result<i32, i32> {
    let spec = &[
        "u,user=",
        "~g,group=",
        "E,preserve-env?",
        "i,login",
        "s,shell",
        "H,set-home",
        "n,non-interactive",
        "S,stdin",
        "k,reset-timestamp",
        "K,remove-timestamp",
        "v,validate",
        "~b,background",
        "p,prompt=",
        "l,list",
        "V,version",
    ];
    // An optional value belongs to the long name only: `-EH` is two options.
    let args = system.argv();
    let args: Vec<String> = args[1..].iter().flat_map(|arg| preserved(arg)).collect();
    let options = Options::of(system, &args, spec, true)?;
    if options.has("V") {
        system.print("Sudo version 1.9.15p5\n");
        return Ok(0);
    }
    let count = options.operands.iter().take_while(|word| is_assignment(word)).count();
    let (variables, command) = options.operands.split_at(count);
    let shell = options.has("i") || options.has("s");
    if command.is_empty() && !shell {
        if ["k", "K", "v", "l"].iter().any(|name| options.has(name)) {
            return Ok(0);
        }
        system.print_error(USAGE);
        return Err(1);
    }
    let name = options.value("u").unwrap_or("root").trim_start_matches('#').to_owned();
    let Some(account) = system.accounts().into_iter().find(|it| it.name == name || it.uid.to_string() == name) else {
        return Err(system.fail(format!("unknown user {name}")));
    };
    let mut env = environment(system, &options, &account);
    variables.iter().filter_map(|word| word.split_once('=')).for_each(|(name, value)| env.set(name, value));
    let program = env.get("SHELL").unwrap_or("/bin/sh").to_owned();
    let argv = match (shell, command) {
        (false, command) => command.to_vec(),
        (true, []) => vec![program],
        (true, command) => vec![program, "-c".to_owned(), command.join(" ")],
    };
    if options.has("i") {
        system.set_cwd(&account.home).ok();
    }
    become_user(system, &account);
    match system.exec(&argv, env) {
        Ok(()) => Ok(0),
        Err(Errno::NotFound) => Err(system.fail(format!("{}: command not found", argv[0]))),
        Err(error) => Err(system.fail(format!("unable to execute {}: {error}", argv[0]))),
    }
}

/// `-E` without a value, whatever follows it.
fn preserved(arg: &str) -> Vec<String> {
    match arg.strip_prefix("-E") {
        Some(rest) if !rest.is_empty() => vec!["--preserve-env".to_owned(), format!("-{rest}")],
        Some(_) => vec!["--preserve-env".to_owned()],
        None => vec![arg.to_owned()],
    }
}

fn is_assignment(word: &str) -> bool {
    word.split_once('=')
        .is_some_and(|(name, _)| !name.is_empty() && name.chars().all(|c| c.is_ascii_alphanumeric() || c == '_'))
}

fn environment(system: &System<'_>, options: &Options, account: &Account) -> Environment {
    let own = system.vars();
    let mut env = match options.value("E") {
        Some("") => own.clone(),
        names => {
            let more: Vec<&str> = names.unwrap_or_default().split(',').collect();
            let kept = |(name, _): &(&str, &str)| KEPT.contains(name) || more.contains(name);
            own.iter().filter(kept).collect()
        }
    };
    let caller = own.get("USER").unwrap_or("root").to_owned();
    env.set("PATH", PATH);
    if !options.has("E") || options.has("H") || options.has("i") {
        env.set("HOME", &account.home);
    }
    let shell = if account.shell.is_empty() { "/bin/sh" } else { &account.shell };
    let user = system.user();
    for (name, value) in [
        ("SHELL", shell),
        ("LOGNAME", &account.name),
        ("USER", &account.name),
        ("SUDO_USER", &caller),
        ("SUDO_UID", &user.uid.to_string()),
        ("SUDO_GID", &user.gid.to_string()),
    ] {
        env.set(name, value);
    }
    env
}

/// The program belongs to root and has the bit that lets it become anyone.
fn become_user(system: &mut System<'_>, account: &Account) {
    let lists = |(_, gid, members): (String, u32, Vec<String>)| members.contains(&account.name).then_some(gid);
    let more = system.groups().into_iter().filter_map(lists).filter(|gid| *gid != account.gid);
    let groups = [account.gid].into_iter().chain(more).collect();
    system.take_user(User { uid: account.uid, gid: account.gid, groups, ..User::default() });
}

pub(super) fn time(replay: &mut Replay<'_, '_>) -> Result<i32, Stop> {
    let options = Options::leading(replay.system, &["p,portability", "v,verbose", "!o,output=", "!f,format=", "!a"])?;
    let Some(name) = options.operands.first() else { return Ok(replay.system.show_usage()) };
    let start = replay.now();
    let code = match replay.child(&options.operands, None)? {
        Ok(ended) => ended.code(),
        Err(error) => not_started(replay.system, name, error),
    };
    if code == 128 + Signal::INT.0 as i32 {
        return Ok(code);
    }
    let seconds = replay.now().since(start).as_secs_f64();
    let minutes = (seconds / 60.0).floor();
    let rest = seconds - minutes * 60.0;
    let text = match (options.has("p"), replay.system.is_gnu()) {
        (true, _) => format!("real {seconds:.2}\nuser 0.00\nsys 0.00\n"),
        (_, true) => format!(
            "0.00user 0.00system {minutes}:{rest:05.2}elapsed 0%CPU (0avgtext+0avgdata 2048maxresident)k\n\
             0inputs+0outputs (0major+100minor)pagefaults 0swaps\n"
        ),
        _ => format!("real\t{minutes}m {rest:.2}s\nuser\t0m 0.00s\nsys\t0m 0.00s\n"),
    };
    replay.print_error(text);
    Ok(code)
}
