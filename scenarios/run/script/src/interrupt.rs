//! Ending a run early from outside of the script, as Ctrl-C does. What the run has produced so far is kept.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use crate::errors::Problem;

/// A request to end a run early. Clones share it, so one can be kept while another runs with the script.
#[derive(Clone, Debug, Default)]
pub struct Interrupt(Arc<AtomicUsize>);

impl Interrupt {
    /// The number of the signal that has requested the end; `None` if there was none.
    pub fn signal(&self) -> Option<usize> {
        Some(self.0.load(Ordering::Relaxed)).filter(|signal| *signal != 0)
    }

    /// The cell that a signal handler sets to the signal's number.
    pub fn cell(&self) -> Arc<AtomicUsize> {
        self.0.clone()
    }

    /// The signal, after which the run may go on.
    pub fn take(&self) -> Option<usize> {
        Some(self.0.swap(0, Ordering::Relaxed)).filter(|signal| *signal != 0)
    }

    /// An error if the run is to end.
    pub(super) fn check(&self) -> Result<(), Problem> {
        self.signal().map_or(Ok(()), |_| Err(Problem::new("the run was interrupted")))
    }
}

#[cfg(test)]
mod tests {
    use simulation::session::Nanos;
    use simulation::transcript::Line;

    use super::*;
    use crate::{Options, Script, Watcher, run};

    /// Interrupts the run at the first line of its transcript.
    struct Impatient(Interrupt);

    impl Watcher for Impatient {
        fn line(&mut self, _line: &Line) {
            self.0.cell().store(2, Ordering::Relaxed);
        }

        fn progress(&mut self, _now: Nanos, _events: u64) {}
    }

    #[test]
    fn an_interrupted_run_keeps_what_it_has_done() {
        for rest in
            ["run_for(\"50m\");", "try { while true {} } catch {}", "expect_within(\"50m\", || false, \"never\");"]
        {
            let text = format!("cluster(#{{ nodes: 1 }});\nmark(\"begun\");\n{rest}\nmark(\"done\");");
            let script = Script { name: "a.rhai".into(), folder: ".".into(), text };
            let options = Options::default();
            let run = run(&script, &options, Box::new(Impatient(options.interrupt.clone())));
            let transcript = run.transcript.text();
            assert!(transcript.contains("── begun ──") && !transcript.contains("── done ──"), "{transcript}");
            assert!(transcript.ends_with("✗ the run was interrupted\n"), "{transcript}");
            assert!(run.session.is_some() && run.reports.is_empty(), "{:?}", run.reports);
        }
    }
}
