//! `redis-cli`.
//!
//! Models: redis 7.2 src/redis-cli.c: its output in a terminal and elsewhere.

use super::{METHOD, PORT, Value};
use crate::{Fd, HttpRequest, NetError, Program, Read, Reply, Request, Step, System, Wait};

#[derive(Clone, Debug, Default)]
pub(in crate::tools::applications) struct Client {
    setup: Option<Setup>,
    input: Vec<u8>,
    request: Option<u64>,
    db: u32,
    code: i32,
}

#[derive(Clone, Debug)]
struct Setup {
    host: String,
    port: u16,
    password: String,
    /// A single command from the arguments.
    command: Vec<String>,
    /// Types are shown, as in a terminal.
    typed: bool,
    terminal: bool,
}

impl Program for Client {
    fn resume(&mut self, system: &mut System<'_>) -> Step {
        let setup = match self.setup.clone() {
            Some(setup) => setup,
            None => {
                let setup = match self.start(system) {
                    Ok(setup) => setup,
                    Err(code) => return Step::Exit(code),
                };
                if !setup.command.is_empty() {
                    self.ask(system, &setup, &setup.command);
                } else if setup.terminal {
                    self.prompt(system, &setup);
                }
                self.setup.insert(setup).clone()
            }
        };
        loop {
            if let Some(id) = self.request {
                let Some(reply) = system.reply(id) else { return Step::Wait(Wait::Reply(id)) };
                self.request = None;
                self.answer(system, &setup, reply);
                if !setup.command.is_empty() {
                    return Step::Exit(self.code);
                }
                if setup.terminal {
                    self.prompt(system, &setup);
                }
            }
            let Some(end) = self.input.iter().position(|byte| *byte == b'\n') else {
                match system.read(Fd::STDIN) {
                    Read::Data(data) => self.input.extend(data),
                    Read::Empty => return Step::Wait(Wait::Readable(Fd::STDIN)),
                    Read::End | Read::Failed(_) if self.input.is_empty() => return Step::Exit(0),
                    Read::End | Read::Failed(_) => self.input.push(b'\n'),
                }
                continue;
            };
            let line: Vec<u8> = self.input.drain(..=end).collect();
            let words = words(&String::from_utf8_lossy(&line));
            match words.first().map(|word| word.to_lowercase()).as_deref() {
                None if setup.terminal => self.prompt(system, &setup),
                None => {}
                Some("exit" | "quit") => return Step::Exit(0),
                Some("select") => {
                    self.db = words.get(1).and_then(|db| db.parse().ok()).unwrap_or(0);
                    self.ask(system, &setup, &words);
                }
                Some(_) => self.ask(system, &setup, &words),
            }
        }
    }

    fn duplicate(&self) -> Box<dyn Program> {
        Box::new(self.clone())
    }
}

impl Client {
    fn start(&mut self, system: &mut System<'_>) -> Result<Setup, i32> {
        let args = system.argv();
        let terminal = system.is_terminal(Fd::STDIN);
        let password = system.env("REDISCLI_AUTH").unwrap_or_default().to_owned();
        let mut setup = Setup {
            host: "127.0.0.1".to_owned(),
            port: PORT,
            password,
            command: Vec::new(),
            typed: system.is_terminal(Fd::STDOUT),
            terminal,
        };
        let mut rest = args[1..].iter();
        while let Some(arg) = rest.next() {
            match arg.as_str() {
                "-h" => setup.host = rest.next().cloned().unwrap_or_default(),
                "-p" => setup.port = rest.next().and_then(|port| port.parse().ok()).unwrap_or(PORT),
                "-a" | "--pass" => setup.password = rest.next().cloned().unwrap_or_default(),
                "-n" => self.db = rest.next().and_then(|db| db.parse().ok()).unwrap_or(0),
                "--raw" => setup.typed = false,
                "--no-raw" => setup.typed = true,
                "--no-auth-warning" | "-e" => {}
                "-v" | "--version" => {
                    let version = system.env("REDIS_VERSION").unwrap_or("7.2.5").to_owned();
                    system.print(format!("redis-cli {version}\n"));
                    return Err(0);
                }
                other if other.starts_with('-') => {
                    system.print_error(format!("Unrecognized option or bad number of args for: '{other}'\n"));
                    return Err(1);
                }
                other => {
                    setup.command.push(other.to_owned());
                    setup.command.extend(rest.by_ref().cloned());
                }
            }
        }
        if args.iter().any(|arg| arg == "-a") && !args.iter().any(|arg| arg == "--no-auth-warning") {
            system.print_error(
                "Warning: Using a password with '-a' or '-u' option on the command line interface may not be safe.\n",
            );
        }
        Ok(setup)
    }

    fn prompt(&self, system: &mut System<'_>, setup: &Setup) {
        let db = if self.db > 0 { format!("[{}]", self.db) } else { String::new() };
        system.print(format!("{}:{}{db}> ", setup.host, setup.port));
    }

    fn ask(&mut self, system: &mut System<'_>, setup: &Setup, words: &[String]) {
        let headers = [("db", self.db.to_string()), ("password", setup.password.clone())];
        let request = HttpRequest {
            method: METHOD.to_owned(),
            tls: false,
            host: setup.host.clone(),
            port: setup.port,
            path: "/".to_owned(),
            headers: headers.map(|(name, value)| (name.to_owned(), value)).into(),
            body: serde_json::to_vec(words).unwrap_or_default(),
        };
        self.request = Some(system.ask(Request::Http(request)));
    }

    fn answer(&mut self, system: &mut System<'_>, setup: &Setup, reply: Reply) {
        let error = match reply {
            Reply::Http(reply) => {
                match serde_json::from_slice::<Value>(&reply.body) {
                    Ok(value) => {
                        self.code = i32::from(matches!(value, Value::Error(_)));
                        let text = if setup.typed { typed(&value, 0) } else { raw(&value) };
                        system.print(text + "\n");
                    }
                    Err(_) => {
                        self.code = 1;
                        system.print_error("Error: Protocol error, got \"H\" as reply type byte\n");
                    }
                }
                return;
            }
            Reply::Failed(error) => error,
            _ => NetError::Reset,
        };
        self.code = 1;
        let why = match error {
            NetError::Refused => "Connection refused",
            NetError::NotFound => "Name or service not known",
            NetError::NoServer => "Temporary failure in name resolution",
            NetError::TimedOut => "Connection timed out",
            NetError::Reset => {
                system.print_error("Error: Server closed the connection\n");
                return;
            }
            _ => "No route to host",
        };
        system.print_error(format!("Could not connect to Redis at {}:{}: {why}\n", setup.host, setup.port));
    }
}

fn raw(value: &Value) -> String {
    match value {
        Value::Status(text) | Value::Text(text) => text.clone(),
        Value::Error(text) => format!("{text}\n"),
        Value::Integer(number) => number.to_string(),
        Value::Nil => String::new(),
        Value::List(items) => items.iter().map(raw).collect::<Vec<_>>().join("\n"),
    }
}

fn typed(value: &Value, indent: usize) -> String {
    match value {
        Value::Status(text) => text.clone(),
        Value::Error(text) => format!("(error) {text}"),
        Value::Integer(number) => format!("(integer) {number}"),
        // A longer report is shown as it is.
        Value::Text(text) if text.contains("\r\n") => text.replace("\r\n", "\n"),
        Value::Text(text) => format!("{text:?}"),
        Value::Nil => "(nil)".to_owned(),
        Value::List(items) if items.is_empty() => "(empty array)".to_owned(),
        Value::List(items) => {
            let width = items.len().to_string().len();
            let inner = indent + width + 2;
            let rows = items.iter().zip(1..).map(|(item, at)| format!("{at:width$}) {}", typed(item, inner)));
            rows.collect::<Vec<_>>().join(&format!("\n{}", " ".repeat(indent)))
        }
    }
}

/// The words of a line, with quotes.
fn words(line: &str) -> Vec<String> {
    let mut words: Vec<String> = Vec::new();
    let mut word: Option<String> = None;
    let mut quote = None;
    for c in line.trim().chars() {
        match (quote, c) {
            (Some(open), c) if c == open => quote = None,
            (Some(_), c) => word.get_or_insert_default().push(c),
            (None, '"' | '\'') => {
                quote = Some(c);
                word.get_or_insert_default();
            }
            (None, c) if c.is_whitespace() => words.extend(word.take()),
            (None, c) => word.get_or_insert_default().push(c),
        }
    }
    words.extend(word);
    words
}
