//! The checks of all environments together: the gate, and what they say about the team's exceptions.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use serde::Serialize;
use simulation::policy::{Exception, Policy};
use verdict::{Level, seeds};
use wavetank_engine::kernel::sort::SharedSort;

use crate::check::Check;
use crate::entries::Status;
use crate::survey::Survey;

/// The beginning of a warning about a line of the project's file.
const OF_PROJECT: &str = "wavetank.toml:";

#[derive(Clone, Serialize)]
pub struct Review {
    /// That of the environment that fares worst; usually the only one.
    #[serde(flatten)]
    pub worst: Check,
    pub other_environments: Vec<Check>,
    /// The git revision that the change is compared with.
    pub base: Option<String>,
    /// Exceptions and statements about workloads that come with the change, in words.
    pub added_exceptions: Vec<String>,
    pub unused_exceptions: Vec<Exception>,
    /// Whether what is not judged passes the gate.
    pub warns_of_not_judged: bool,
}

impl Review {
    /// `checks` are at least one. `before` is the policy without the change, if that is known.
    pub fn of(mut checks: Vec<Check>, base: Option<String>, policy: &Policy, before: Option<&Policy>) -> Self {
        checks.shared_sort_by_key(|check| {
            let is_changed = check.change.as_ref().is_some_and(|change| !change.is_empty);
            Reverse((
                check.interrupted.is_some(),
                check.level,
                check.misses_change(),
                check.coverage.judged > 0,
                is_changed,
            ))
        });

        let mut added_exceptions = before.map(|before| added_to_file(policy, before)).unwrap_or_default();
        added_exceptions.extend(BTreeSet::from_iter(checks.iter().flat_map(added_annotations)));

        // An exception is in use also if its pods only happen to be apart after the change.
        let sides = checks.iter().flat_map(|it| it.change.iter().map(|change| &change.before).chain([&it.survey]));
        let mut unused_exceptions = seeds::unused(sides.flat_map(Survey::all).map(|tried| &tried.verdict));
        unused_exceptions.retain(|_| checks[0].interrupted.is_none());
        keep_common_warnings(&mut checks, &policy.exceptions);

        let worst = checks.remove(0);
        Review {
            worst,
            other_environments: checks,
            base,
            added_exceptions,
            unused_exceptions,
            warns_of_not_judged: false,
        }
    }

    pub fn checks(&self) -> impl Iterator<Item = &Check> {
        [&self.worst].into_iter().chain(&self.other_environments)
    }

    /// Whether it fails a gate at this level.
    pub fn fails(&self, limit: Level) -> bool {
        self.checks().any(|check| check.level >= limit)
            || self.has_objections()
            || self.has_errors()
            || self.has_gaps() && !self.lets_gaps_pass()
    }

    /// Whether objects that are not judged may pass. They may only if the reason is a limit of wavetank, and not an
    /// error in the files.
    pub(crate) fn lets_gaps_pass(&self) -> bool {
        self.warns_of_not_judged && !self.has_errors()
    }

    /// Whether the real tools would refuse something. This is false for a change: a new error is a finding, so an error
    /// that is left as not judged is also in the base.
    pub(crate) fn has_errors(&self) -> bool {
        self.checks().any(|check| check.change.is_none() && check.coverage.has_open_error())
    }

    /// Whether some of the change was not tried as its author meant it, and the team has not accepted that.
    pub fn lacks_coverage(&self) -> bool {
        self.has_objections() || self.has_gaps()
    }

    /// Whether an object was refused, or has lost a field.
    fn has_objections(&self) -> bool {
        self.checks().flat_map(|check| &check.change).any(|it| it.has_objections())
    }

    /// Whether nothing was judged, or a changed object was not.
    pub(crate) fn has_gaps(&self) -> bool {
        self.checks().all(|check| check.coverage.fails_gate() && !check.is_untouched())
            || self.checks().any(Check::misses_change)
    }

    /// The exceptions that accept all findings that count, and nothing worse.
    pub fn baseline(&self, reason: &str) -> Vec<Exception> {
        let open = self.checks().flat_map(|check| &check.findings).filter(|entry| entry.status == Status::Open);
        let mut all = BTreeMap::new();
        for one in open.map(|entry| &entry.exception) {
            let known = all.entry((&one.object, one.finding)).or_insert_with(|| one.clone());
            known.level = known.level.max(one.level);
            known.reason = reason.to_owned();
        }
        all.into_values().collect()
    }
}

fn added_to_file(policy: &Policy, before: &Policy) -> Vec<String> {
    let exceptions = policy.exceptions.iter().filter(|one| !before.exceptions.iter().any(|old| old.is_same(one)));
    let rules = policy.rules_beyond(before).map(|(name, line)| format!("new settings for {name} ({OF_PROJECT}{line})"));
    exceptions.map(Exception::to_string).chain(rules).collect()
}

fn added_annotations(check: &Check) -> Vec<String> {
    let Some(change) = &check.change else { return Vec::new() };
    let is_annotation = |one: &&Exception| one.line.is_none();
    let in_force = check.survey.failures.iter().take(1).flat_map(|tried| &tried.verdict.exceptions);
    let is_old = |one: &Exception| change.exceptions_before.iter().filter(is_annotation).any(|old| old.is_same(one));
    let added = in_force.filter(is_annotation).filter(|one| !is_old(one));
    added.map(Exception::to_string).collect()
}

/// A line of the project's file is wrong only if it fits no environment, and is reported once. An exception needs
/// no warning: either some run has used it, or it is listed as unused.
fn keep_common_warnings(checks: &mut [Check], exceptions: &[Exception]) {
    let reported = Vec::from_iter(exceptions.iter().filter_map(|one| Some(format!("{OF_PROJECT}{}:", one.line?))));
    let mut common = checks[0].warnings.clone();
    common.retain(|line| checks.iter().all(|check| check.warnings.contains(line)));
    common.retain(|line| !reported.iter().any(|start| line.starts_with(start)));

    for check in checks {
        check.warnings.retain(|line| !line.starts_with(OF_PROJECT) || common.remove(line));
    }
}
