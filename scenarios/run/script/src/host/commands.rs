//! Adds what a run of kubectl has done, or has failed to do, to the record of effects.

use simulation::session::effects::{self, Request};
use simulation::session::{Exit, ProcessId, Session};
use simulation::target::{ALL_NAMESPACES, Selection};

use super::Host;
use crate::effects::When;
use crate::effects::commands::Ended;
use crate::effects::results::ResultId;
use crate::errors::{Place, Problem};

impl Host {
    /// A lesson shows the output of its commands instead. A trial reports failed commands as its findings.
    pub(super) fn check_command(
        &mut self,
        process: ProcessId,
        command: &str,
        exit: &Exit,
        place: &Place,
        result: Option<ResultId>,
    ) {
        let trial = self.effects.trial.filter(|trial| trial.nested == self.nested);
        if self.page.is_some() || trial.is_some_and(|trial| !trial.is_own || exit.code != 0) {
            return;
        }
        let Some(session) = &self.session else { return };
        let Some(report) = session.command_report(process).cloned() else { return };
        let Some(described) = session.described_command(process) else { return };
        let ended = Ended { line: command, command: &described, exit, report: &report };
        if let Some(account) = ended.find_impersonated() {
            self.note_empty(place, account, true);
        }
        if ended.has_failed() {
            self.check_failure(process, &ended, place, result);
        } else if exit.code == 0 {
            self.check_change(&ended, place, result);
            self.check_targets(&ended, place);
            self.note_disturbance(&ended, place);
        }
    }

    /// A failure that nothing excuses is among the failed commands, and is not named a second time.
    fn check_failure(&mut self, process: ProcessId, ended: &Ended<'_>, place: &Place, result: Option<ResultId>) {
        if ended.has_waited_in_vain() && self.is_caused_by_fault(Some(process), ended.exit) {
            let is_followed = self.session.as_ref().is_some_and(Session::is_followed);
            if !ended.is_drain() || !is_followed {
                self.effects.add_when(When::Unchecked, result, place.clone(), ended.describe_failure());
            } else if result.is_none() {
                self.add_unless_reported(place.clone(), ended.describe_failure());
            }
        }
        if result.is_none() {
            return;
        }

        // A check of the exit code alone also holds if the command has failed because of a typing error.
        let is_broken = self.session.as_ref().is_some_and(effects::has_active_fault);
        if ended.is_mistyped() && !is_broken {
            self.effects.add_when(When::OnlyCodeRead, result, place.clone(), ended.describe_wrong_failure());
        }
        for selection in ended.report.list_missing().filter_map(|target| target.select().ok()) {
            self.note_empty(place, selection, true);
        }
        if let Some(service) = self.find_unresolved(ended.line) {
            self.note_empty(place, service, true);
        }
    }

    /// The Service that the latest DNS lookup has not found, if the command names it.
    fn find_unresolved(&self, command: &str) -> Option<Selection> {
        let lookup = self.session.as_ref()?.world().listed_lookups().last()?;
        let (name, _) = lookup.answers.first()?.0.split_once('.')?;
        let is_unknown = lookup.answers.iter().all(|(_, records)| records.is_none());
        let service = Selection { name: Some(name.to_owned()), ..Selection::all("service", ALL_NAMESPACES) };
        (is_unknown && command.contains(name)).then_some(service)
    }

    fn check_change(&mut self, ended: &Ended<'_>, place: &Place, result: Option<ResultId>) {
        if let Some(field) = ended.report.dropped_fields().next() {
            let problem = Problem::new(format!("the API server dropped the unknown field `{field}`"));
            let problem = problem.hint("`kubectl explain` lists the fields of a kind");
            return self.effects.add_when(When::ErrorUnread, result, place.clone(), problem);
        }
        if !ended.is_meant_to_change() {
            return;
        }
        // With another value of a setting, or for another user of a module, the same write may well be a change.
        let is_in_module = self.program.as_ref().is_some_and(|program| *program.main != *place.file);
        let may_differ = is_in_module || !self.asked.is_empty();
        if ended.report.has_changed_object || ended.report.has_accepted_write && may_differ {
            self.effects.note_success(place);
        } else {
            self.effects.add_when(When::UncheckedAndAlwaysIdle, result, place.clone(), ended.describe_no_change());
        }
    }

    fn check_targets(&mut self, ended: &Ended<'_>, place: &Place) {
        if ended.has_selector() && !ended.is_tolerant() && !ended.is_meant_to_change() {
            for selection in ended.report.empty_lists.iter().filter_map(|target| target.select().ok()) {
                self.note_empty(place, selection, false);
            }
        }
        for selection in ended.report.pod_selectors.iter().filter_map(|target| target.select().ok()) {
            self.note_empty(place, selection, ended.reads_files());
        }
    }

    fn note_disturbance(&mut self, ended: &Ended<'_>, place: &Place) {
        if ended.waits_for_readiness() && self.session.as_ref().is_some_and(effects::has_just_begun) {
            self.add_early_wait(place, "kubectl wait");
        }
        if ended.report.has_started_rollout {
            self.ask(place, Request::Rollout);
        } else if ended.report.has_removed_pod || ended.is_drain() {
            self.ask(place, Request::Removal { has_met_pod: ended.report.has_removed_pod });
        }
    }
}
