//! Runs a script up to its first failed expectation or error, and keeps the variables that it has there.

use std::collections::BTreeSet;

use simulation::transcript::Kind;

use super::OpenError;
use super::stage::Stage;
use crate::fields::rewrite::Rewriter;
use crate::host::borrow;
use crate::host::first_failure::FirstFailure;
use crate::standing;

impl Stage {
    pub fn run_to_failure(&mut self) -> Result<(), OpenError> {
        borrow(&self.host).first_failure = Some(FirstFailure::default());
        let parsed = self.parsed.clone();
        let rewriter = Rewriter { keeps_variables: true, ..parsed.rewriter };
        let result = self.run_rewritten(&rewriter.add_hooks(&parsed.ast));

        let shared = self.host.clone();
        let mut host = borrow(&shared);
        for scope in host.first_failure.take().expect("it was set above").scopes.into_iter().rev() {
            for (name, value, _) in scope {
                self.scope.push_dynamic(name, value);
            }
        }
        if result.is_ok() {
            standing::conclude(&mut host);
        }

        let place = match (host.checks.failed.first(), result) {
            (_, Err(report)) if host.session.is_none() => return Err(OpenError::Script(vec![*report])),
            (Some(check), _) => check.place.clone(),
            (None, Err(report)) => {
                self.say(Kind::Failed, &report.render(false));
                report.place
            }
            (None, Ok(_)) => {
                self.say(Kind::Simulator, "Nothing has failed. The cluster is as the script has left it.");
                return Ok(());
            }
        };
        self.say(Kind::Simulator, &format!("Stopped at the failure in {place}. Time is paused; `play` continues."));

        let names = self.scope.iter_raw().map(|(name, ..)| name).filter(|name| rhai::is_valid_identifier(name));
        let names = Vec::from_iter(BTreeSet::from_iter(names));
        if let Some(first) = names.first() {
            self.say(Kind::Simulator, &format!("Variables: {}. To see one, type print({first}).", names.join(", ")));
        }
        Ok(())
    }
}
