//! `agnhost pause`, and the program of the pause image: they wait for a signal.
//!
//! Models: kubernetes v1.36.2 test/images/agnhost/pause, build/pause/linux/pause.c.

use super::command_line::Given;
use crate::{Disposition, Program, Signal, Step, System, Wait};

#[derive(Clone, Debug)]
pub(super) struct Pause {
    started: bool,
    of_agnhost: bool,
}

impl Pause {
    pub fn program(of_agnhost: bool) -> Box<dyn Program> {
        Box::new(Pause { started: false, of_agnhost })
    }
}

impl Program for Pause {
    fn resume(&mut self, system: &mut System<'_>) -> Step {
        if !std::mem::replace(&mut self.started, true) {
            [Signal::INT, Signal::TERM].into_iter().for_each(|signal| system.handle(signal, Disposition::Catch));
            if self.of_agnhost {
                if let Err(code) = Given::read(system, &[], 0) {
                    return Step::Exit(code);
                }
                system.print("Paused\nSignals registered\n");
            }
        }
        let Some(signal) = system.take_signal() else { return Step::Wait(Wait::Signal) };
        if !self.of_agnhost {
            system.print_error("Shutting down, got signal: Terminated\n");
            return Step::Exit(0);
        }
        let (name, code) = if signal == Signal::INT { ("interrupt", 1) } else { ("terminated", 2) };
        let message = format!("exiting because of signal \"{name}\"\n");
        let path = system.env("TERMINATION_MESSAGE_PATH").filter(|path| !path.is_empty());
        let path = path.unwrap_or("/dev/termination-log").to_owned();
        system.files().write(&path, message.as_bytes()).ok();
        system.print(message);
        Step::Exit(code)
    }

    fn duplicate(&self) -> Box<dyn Program> {
        Box::new(self.clone())
    }
}
