//! Fails a test whose fault has struck nothing, as `wavetank test` fails such a script.

use std::panic::Location;
use std::sync::{Arc, Mutex, PoisonError};

use script::{Mistake, Mistakes, Place, Problem, Steps};
use simulation::session::Session;
use simulation::session::effects::{self, Judged, Record};

use super::Cluster;

/// The steps of a cluster and its forks. They are judged when the last of these is dropped, because a step needs an
/// effect in only one of them.
#[derive(Clone, Default)]
pub(super) struct SharedSteps(Arc<Mutex<AllSteps>>);

#[derive(Default)]
struct AllSteps(Mistakes);

/// Gives the line of the test to all that the session is asked for next. Without a line, it records nothing.
pub(super) fn set_line(session: &mut Session, caller: Option<&Location<'_>>) {
    Record::of(session).line = caller.map(|caller| (caller.file().into(), caller.line() as usize));
}

/// A line in a loop needs an effect only once.
fn list_steps(session: &Session) -> Steps {
    let mut steps = Steps::default();
    let mut effective = Vec::new();
    for Judged { line: (file, line), problem, .. } in effects::judge(session) {
        steps.reached.add(&file, line);
        let place = Place { file: file.to_string(), line, column: 0 };
        match problem {
            // The hints name the functions of scripts.
            Some(problem) => steps.without_effect.push(Mistake::new(place, Problem::new(problem.without_hints()))),
            None => effective.push(place),
        }
    }
    steps.without_effect.retain(|mistake| !effective.contains(&mistake.place));
    steps
}

impl Drop for Cluster {
    fn drop(&mut self) {
        // After a panic, the session may be in the middle of an event.
        if !std::thread::panicking() {
            let steps = list_steps(&self.session);
            self.effects.0.lock().unwrap_or_else(PoisonError::into_inner).0.add_run(&steps);
        }
    }
}

impl Drop for AllSteps {
    fn drop(&mut self) {
        let mistakes = String::from_iter(self.0.list().iter().map(|mistake| format!("{mistake}\n")));
        assert!(
            mistakes.is_empty() || std::thread::panicking(),
            "{mistakes}help: if that is intended, call it as `cluster.session().may_have_no_effect().…`"
        );
    }
}
