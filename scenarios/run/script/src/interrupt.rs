//! Ending a run early from outside of the script, as Ctrl-C does. What the run has produced so far is kept.

pub use simulation::interrupt::Interrupt;

use crate::errors::Problem;

/// An error if the run is to end.
pub(super) fn check(interrupt: &Interrupt) -> Result<(), Problem> {
    interrupt.signal().map_or(Ok(()), |_| Err(Problem::new("the run was interrupted")))
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::Ordering;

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
