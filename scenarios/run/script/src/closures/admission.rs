//! The closure `admit` of `submit_jobs`, and the jobs as it sees them. Lists and jobs are references, not copies.

use std::collections::BTreeSet;
use std::sync::Arc;

use rhai::{Array, Dynamic, Engine, ImmutableString};
use serde_json::Value;
use simulation::session::Nanos;
use simulation::session::batch::admission::{JobList, Policy, QueuedJob, Totals};
use wavetank_engine::scripted::ScriptError;

use super::run::Run;
use super::{Closures, Role};
use crate::convert::{to_json, to_script};
use crate::errors::{Fallible, Problem, readable_type};

/// The key of `submit_jobs`, under which the closure is also registered.
pub(crate) const ADMIT: &str = "admit";
/// The functions of lists and jobs that the language does not have.
pub(crate) const METHODS: [&str; 2] = ["of", "total"];

#[derive(Clone)]
struct Job(Arc<QueuedJob>);

#[derive(Clone)]
struct Jobs(Arc<JobList>);

/// A position in a list, so that a loop which ends early never reads the rest.
struct Cursor(Arc<JobList>, usize);

impl Iterator for Cursor {
    type Item = Job;

    fn next(&mut self) -> Option<Job> {
        self.1 += 1;
        self.0.jobs.get(self.1 - 1).cloned().map(Job)
    }
}

impl IntoIterator for Jobs {
    type Item = Job;
    type IntoIter = Cursor;

    fn into_iter(self) -> Cursor {
        Cursor(self.0, 0)
    }
}

pub(super) fn register(engine: &mut Engine) {
    engine.register_type_with_name::<Job>("job");
    engine.register_indexer_get(|job: &mut Job, name: ImmutableString| read_field(&job.0, &name));
    engine.register_fn("total", |job: &mut Job, name: ImmutableString| read_total(&job.0.totals, &name));

    engine.register_type_with_name::<Jobs>("jobs");
    engine.register_iterator::<Jobs>();
    engine.register_fn("total", |list: &mut Jobs, name: ImmutableString| read_total(&list.0.totals, &name));
    engine.register_fn("of", |list: &mut Jobs, group: ImmutableString| Jobs(list.0.select_group(&group)));
    engine.register_fn("len", |list: &mut Jobs| list.0.jobs.len() as i64);
    engine.register_fn("is_empty", |list: &mut Jobs| list.0.jobs.is_empty());
    engine.register_fn("to_array", |list: &mut Jobs| Array::from_iter(list.clone().into_iter().map(Dynamic::from)));
    engine.register_get("groups", |list: &mut Jobs| Array::from_iter(list.0.list_groups().into_iter().map(Into::into)));
    engine.register_indexer_get(|list: &mut Jobs, place: i64| -> Dynamic {
        let job = usize::try_from(place).ok().and_then(|place| list.0.jobs.get(place));
        job.map_or(Dynamic::UNIT, |job| Dynamic::from(Job(job.clone())))
    });
}

fn to_seconds(time: Nanos) -> Dynamic {
    (time as f64 / 1e9).into()
}

fn read_field(job: &QueuedJob, name: &str) -> Fallible<Dynamic> {
    Ok(match name {
        "name" => (*job.key.name).into(),
        "group" => job.row.group.as_str().into(),
        "pods" => i64::from(job.row.pods).into(),
        "priority" => i64::from(job.row.priority).into(),
        "arrival" => to_seconds(job.arrival),
        "duration" => to_seconds(job.row.duration),
        "end" => job.end.map_or(Dynamic::UNIT, to_seconds),
        _ => {
            let hint = "it has name, group, pods, priority, arrival, duration, end and total(resource)";
            return Err(Problem::new(format!("a job has no field `{name}`")).hint(hint).into());
        }
    })
}

/// A misspelled resource would otherwise count as zero, and the policy would admit everything.
fn read_total(totals: &Totals, resource: &str) -> Fallible<i64> {
    let Some(amount) = totals.find_amount(resource) else {
        let problem = Problem::new(format!("no job of the file requests `{resource}`"));
        return Err(problem.hint(format!("`total` can count {}", totals.resources.join(", "))).into());
    };
    Ok(i64::try_from(amount).unwrap_or(i64::MAX))
}

fn read_choice(answer: Dynamic) -> Result<Vec<Arc<QueuedJob>>, Problem> {
    let refuse = |what: String| {
        Problem::new(format!("`admit` {what}")).hint("return an array of jobs from `waiting`, or [] to start none")
    };
    let kind = if answer.is::<Job>() { "a single job" } else { answer.type_name() };
    let items = match answer.flatten().try_cast_result::<Jobs>() {
        Ok(list) => Some(list.into_iter().map(Dynamic::from).collect()),
        Err(other) => other.try_cast::<Array>(),
    };
    let items = items.ok_or_else(|| refuse(format!("must return an array, not {}", readable_type(kind))))?;

    let mut chosen = Vec::new();
    let mut seen = BTreeSet::new();
    for item in items {
        let kind = item.type_name();
        let Some(Job(job)) = item.try_cast::<Job>() else {
            return Err(refuse(format!("must return only jobs in its array, not {}", readable_type(kind))));
        };
        if job.end.is_some() {
            return Err(refuse(format!("has returned {}, which is already admitted", job.key.name)));
        }
        if !seen.insert(job.row.number) {
            return Err(refuse(format!("has returned {} twice", job.key.name)));
        }
        chosen.push(job);
    }
    Ok(chosen)
}

impl Policy for Closures {
    fn choose_jobs(
        &self,
        waiting: &Arc<JobList>,
        admitted: &Arc<JobList>,
        now: Nanos,
        memory: &mut Value,
    ) -> Result<Vec<Arc<QueuedJob>>, ScriptError> {
        let args = vec![Dynamic::from(Jobs(waiting.clone())), Dynamic::from(Jobs(admitted.clone())), to_seconds(now)];
        let mut this = to_script(memory);
        let answer = self.call(Role::Admit, ADMIT, &mut this, Run::default(), args).1?;

        let misfit = |problem| self.misfit(Role::Admit, ADMIT, problem);
        *memory = to_json(&this).map_err(|_| {
            let problem = Problem::new("`this` does not hold plain data");
            misfit(problem.hint("store only strings, numbers, arrays and maps in `this`, such as the name of a job"))
        })?;
        read_choice(answer).map_err(misfit)
    }
}
