//! Programs that run another one or are about that: `env`, `nohup`, `which`.

use super::timeout::not_started;
use crate::tools::options::Options;
use crate::{Disposition, Environment, Fd, OpenOptions, Signal, System, User};

/// Goes on as another program.
fn become_command(system: &mut System<'_>, command: &[String], env: Environment) -> Result<i32, i32> {
    match system.exec(command, env) {
        Ok(()) => Ok(0),
        Err(error) => Err(not_started(system, &command[0], error)),
    }
}

pub(super) fn env(system: &mut System<'_>) -> Result<i32, i32> {
    let spec = &["i,ignore-environment", "u,unset=", "0,null", "C,chdir=", "!S,split-string=", "!v,debug"];
    let mut options = Options::leading(system, spec)?;
    let mut env = if options.has("i") { Environment::default() } else { system.vars().clone() };
    if options.operands.first().is_some_and(|operand| operand == "-") {
        env = Environment::default();
        options.operands.remove(0);
    }
    options.values("u").for_each(|name| env.remove(name));
    let count = options.operands.iter().take_while(|operand| operand.contains('=')).count();
    for (name, value) in options.operands[..count].iter().filter_map(|operand| operand.split_once('=')) {
        env.set(name, value);
    }
    if let Some(folder) = options.value("C")
        && let Err(error) = system.set_cwd(folder)
    {
        system.fail(format!("cannot change directory to '{folder}': {error}"));
        return Err(125);
    }
    let command = &options.operands[count..];
    if !command.is_empty() {
        return become_command(system, command, env);
    }
    let end = if options.has("0") { "\0" } else { "\n" };
    system.print(env.iter().map(|(name, value)| format!("{name}={value}{end}")).collect::<String>());
    Ok(0)
}

pub(super) fn printenv(system: &mut System<'_>) -> Result<i32, i32> {
    let options = Options::parse(system, &["!0,null"])?;
    let mut code = 0;
    if options.operands.is_empty() {
        let text: String = system.vars().iter().map(|(name, value)| format!("{name}={value}\n")).collect();
        system.print(text);
    }
    for name in &options.operands {
        match system.env(name).map(|value| format!("{value}\n")) {
            Some(line) => system.print(line),
            None => code = 1,
        }
    }
    Ok(code)
}

pub(super) fn nohup(system: &mut System<'_>) -> Result<i32, i32> {
    let options = Options::leading(system, &[])?;
    if options.operands.is_empty() {
        return Err(if system.is_gnu() { system.misused("missing operand") } else { system.show_usage() });
    }
    system.handle(Signal::HUP, Disposition::Ignore);
    if system.is_terminal(Fd::STDOUT) {
        let opened = system.open("nohup.out", OpenOptions::APPEND);
        let fd = opened.map_err(|error| system.fail(format!("failed to open 'nohup.out': {error}")))?;
        system.fail_as("ignoring input and appending output to 'nohup.out'", "appending output to nohup.out");
        system.duplicate(fd, Fd::STDOUT).ok();
        system.duplicate(fd, Fd::STDERR).ok();
        system.close(fd);
    }
    let env = system.vars().clone();
    become_command(system, &options.operands, env)
}

/// `setsid`: terminals do not matter here.
pub(super) fn plain(system: &mut System<'_>) -> Result<i32, i32> {
    let options = Options::leading(system, &["c,ctty", "~f,fork", "w,wait"])?;
    if options.operands.is_empty() {
        return Err(system.show_usage());
    }
    let env = system.vars().clone();
    become_command(system, &options.operands, env)
}

/// `su`, for root: nothing here has passwords.
pub(super) fn su(system: &mut System<'_>) -> Result<i32, i32> {
    let options = Options::parse(system, &["c,command=", "s,shell=", "l,login", "p,preserve-environment"])?;
    let name = options.operands.iter().find(|it| *it != "-").map_or("root", String::as_str);
    let Some(account) = system.accounts().into_iter().find(|it| it.name == name) else {
        let gnu = format!("user {name} does not exist or the user entry does not contain all the required fields");
        return Err(system.fail_as(gnu, format!("unknown user {name}")));
    };
    let lists = |(_, gid, members): (String, u32, Vec<String>)| members.contains(&account.name).then_some(gid);
    let more = system.groups().into_iter().filter_map(lists).filter(|gid| *gid != account.gid);
    let groups = [account.gid].into_iter().chain(more).collect();
    if system.set_user(User { uid: account.uid, gid: account.gid, groups, ..User::default() }).is_err() {
        return Err(system.fail_as("Authentication failure", "must be suid to work properly"));
    }
    let mut env = system.vars().clone();
    let shell = options.value("s").unwrap_or(if account.shell.is_empty() { "/bin/sh" } else { &account.shell });
    if !options.has("p") {
        env.set("HOME", &account.home);
        env.set("SHELL", shell);
        env.set("USER", name);
        env.set("LOGNAME", name);
    }
    if options.has("l") || options.operands.iter().any(|it| it == "-") {
        system.set_cwd(&account.home).ok();
    }
    let command = options.value("c").map(|command| ["-c", command]);
    let argv: Vec<String> = [shell].into_iter().chain(command.into_iter().flatten()).map(str::to_owned).collect();
    become_command(system, &argv, env)
}

/// Output is never buffered here.
pub(super) fn stdbuf(system: &mut System<'_>) -> Result<i32, i32> {
    let options = Options::leading(system, &["i,input=", "o,output=", "e,error="])?;
    if options.operands.is_empty() {
        return Err(system.misused("missing operand"));
    }
    let env = system.vars().clone();
    become_command(system, &options.operands, env)
}

pub(super) fn which(system: &mut System<'_>) -> Result<i32, i32> {
    let options = Options::parse(system, &["a"])?;
    let path = system.env("PATH").map(str::to_owned);
    let mut code = i32::from(options.operands.is_empty());
    for name in &options.operands {
        let mut found = Vec::new();
        if options.has("a") && !name.contains('/') {
            for folder in path.as_deref().unwrap_or_default().split(':') {
                found.extend(system.find_program(name, Some(folder)).ok());
            }
        } else {
            found.extend(system.find_program(name, path.as_deref()).ok());
        }
        if found.is_empty() {
            code = 1;
        }
        found.into_iter().for_each(|path| system.print(path + "\n"));
    }
    Ok(code)
}
