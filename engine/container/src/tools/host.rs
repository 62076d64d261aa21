//! A program that only the host has, such as `kubectl`: the host gets its command line and replies with its output.

use crate::{Disposition, Fd, NetError, Program, Read, Reply, Request, Signal, Step, System, Wait};

/// What Ctrl-C sends through a terminal.
const INTERRUPT: u8 = 3;

#[derive(Clone, Debug, Default)]
pub struct HostProgram {
    stdin: Vec<u8>,
    request: Option<u64>,
    /// Whether the program reads its input as it comes.
    listens: bool,
}

impl Program for HostProgram {
    fn resume(&mut self, system: &mut System<'_>) -> Step {
        let Some(request) = self.request else { return self.ask(system) };
        while let Some(reply) = system.reply(request) {
            match reply {
                Reply::Program { stdout, stderr, code } => {
                    pass_output(system, &stdout, &stderr);
                    return Step::Exit(code);
                }
                Reply::Printed { stdout, stderr } => pass_output(system, &stdout, &stderr),
                Reply::Listens => {
                    self.listens = true;
                    system.handle(Signal::INT, Disposition::Catch);
                }
                Reply::Becomes { argv, env } => {
                    let mut variables = system.vars().clone();
                    env.iter().for_each(|(name, value)| variables.set(name, value));
                    system.info_mut().hostname = variables.get("HOSTNAME").map(Into::into);
                    system.container.files.actor.machine = system.info().hostname.clone();
                    return match system.exec(&argv, variables) {
                        Ok(()) => system.leave(0),
                        Err(error) => Step::Exit(system.fail(error)),
                    };
                }
                Reply::Failed(NetError::NotFound) if system.is_unattended() => return Step::Wait(Wait::Signal),
                Reply::Failed(NetError::NotFound) => {
                    let name = system.tool();
                    system.print_error(format!("{name}: this program is not simulated\n"));
                    return Step::Exit(127);
                }
                _ => return Step::Exit(1),
            }
        }
        self.pass_input(request, system);
        match self.listens {
            true => Step::Wait(Wait::Any(vec![Wait::Reply(request), Wait::Readable(Fd::STDIN)])),
            false => Step::Wait(Wait::Reply(request)),
        }
    }

    fn duplicate(&self) -> Box<dyn Program> {
        Box::new(self.clone())
    }
}

fn pass_output(system: &mut System<'_>, stdout: &[u8], stderr: &[u8]) {
    system.allow_output(stdout);
    system.allow_output(stderr);
    system.print(stdout);
    system.print_error(stderr);
}

impl HostProgram {
    /// Sends the command line. Only with an argument `-` the program reads all of its input first, as with
    /// `kubectl apply -f -`.
    fn ask(&mut self, system: &mut System<'_>) -> Step {
        let argv = system.args().to_vec();
        let reads = argv.iter().any(|arg| matches!(arg.as_str(), "-" | "-f-" | "/dev/stdin") || arg.ends_with("=-"));
        if reads {
            loop {
                match system.read(Fd::STDIN) {
                    Read::Data(data) => self.stdin.extend(data),
                    Read::Empty => return Step::Wait(Wait::Readable(Fd::STDIN)),
                    Read::End | Read::Failed(_) => break,
                }
            }
        }
        let env = system.vars().iter().map(|(name, value)| (name.to_owned(), value.to_owned())).collect();
        let stdin = reads.then(|| std::mem::take(&mut self.stdin));
        let cwd = system.cwd().to_owned();
        let request = system.ask(Request::Program { argv, stdin, env, cwd });
        self.request = Some(request);
        Step::Wait(Wait::Reply(request))
    }

    /// Sends what has been typed since the last call. The program gets Ctrl-C as a key.
    fn pass_input(&mut self, program: u64, system: &mut System<'_>) {
        while self.listens {
            if system.take_signal() == Some(Signal::INT) {
                system.ask(Request::Input { program, data: Some(vec![INTERRUPT]) });
                continue;
            }
            let data = match system.read(Fd::STDIN) {
                Read::Data(data) => Some(data),
                Read::Empty => return,
                Read::End | Read::Failed(_) => {
                    self.listens = false;
                    None
                }
            };
            system.ask(Request::Input { program, data });
        }
    }
}
