//! Checks that a run for outcomes only has the account of an ordinary one.
//!
//! As in `renewals`, the steps of a request need no time in both runs: a millisecond can decide a race.

use std::path::PathBuf;

use serde_json::{Value, json};
use simulation::session::{Nanos, Session};
use wavetank_engine::kernel::sort::SharedSort;
use wavetank_engine::kernel::{Duration, Latency};
use wavetank_engine::trace::TraceLevel;

use super::Plan;
use super::failure::Failure;
use super::fault::Fault;
use super::faults::OVERLOAD;
use super::plan::{Action, Step};
use super::renewals::setup_with_instant_writes;

/// What the report counts.
pub(super) const COMPARED: &str = "an account the same with outcomes only";
pub(super) const INVARIANT: &str = "a run for outcomes only has the same account";

const SECOND: Nanos = 1_000_000_000;
/// Time before the first step and after the last: enough for a report of each node's status, and for evictions. [ns]
const MARGIN: Nanos = 400 * SECOND;
/// How much slower the steps follow each other, so that the cluster comes to rest between faults.
const STRETCH: u64 = 3;
/// By how much two instants may differ. Simultaneous work can be done in another order, a reconcile apart. [ns]
const TOLERANCE: Nanos = SECOND / 100;

/// Carries out the steps of a plan, and runs for some time longer.
type Play = fn(Session, &Plan, Nanos) -> Session;

/// Runs the plan both ways. The error is the first value of the account that differs.
pub(super) fn compare(plan: &Plan, play: Play) -> Result<(), Failure> {
    // Questions run without a trace too.
    let [ordinary, short] = both_ways(plan, TraceLevel::FingerprintOnly, play)?;
    same("account", &account(&ordinary), &account(&short))
}

/// The ends of an ordinary run, and of one for outcomes only.
pub(super) fn both_ways(plan: &Plan, trace: TraceLevel, play: Play) -> Result<[Session; 2], Failure> {
    let plan = with_pauses(plan);
    let run = |outcomes_only| {
        let session = session(&plan, outcomes_only, trace).map_err(|text| failure(String::new(), text))?;
        Ok(play(session, &plan, MARGIN))
    };
    Ok([run(false)?, run(true)?])
}

/// The account as it is compared.
pub(super) fn account(session: &Session) -> Value {
    let mut account = json!(session.account());

    // These are in the order of their first writes. Requests that have waited for etcd go on in the same instant, in an
    // order that is drawn from the number of earlier requests.
    for (list, key) in [("pods", "name"), ("attachments", "volume")] {
        let list = account["details"][list].as_array_mut().expect("the details have this list");
        list.shared_sort_by_key(|item| item[key].to_string());
    }
    account
}

fn session(plan: &Plan, outcomes_only: bool, trace: TraceLevel) -> Result<Session, String> {
    let mut setup = setup_with_instant_writes(plan)?;
    setup.outcomes_only = outcomes_only;
    setup.trace = trace;

    let profile = &mut setup.profile;
    for step in [&mut profile.kubectl_start, &mut profile.api.pod_admission, &mut profile.etcd.costs.read] {
        *step = Latency::constant(0.0);
    }

    // Events of two components about one pod in the same nanosecond would have the same name, and one would be lost.
    profile.api.watch = Latency::constant(0.001);

    // These depend on the number and the size of the stored objects, Events included.
    let etcd = &mut profile.etcd.costs;
    let work = &mut profile.api.work;
    let of_etcd = [&mut etcd.read_per_kib, &mut etcd.large_read_per_kib, &mut etcd.snapshot_per_mib];
    let of_server = [&mut work.selection, &mut work.json, &mut work.protobuf, &mut work.decoding];
    // What a server has done before a fault decides how soon it is overloaded.
    let of_requests = [&mut work.read, &mut work.write, &mut work.patch, &mut work.event];
    for cost in of_etcd.into_iter().chain(of_server).chain(of_requests) {
        *cost = Duration::ZERO;
    }
    // These draws depend on the number of earlier reconciles, of which some are left out.
    setup.profile.controller_work = Latency::constant(0.5);
    setup.profile.controller_call = Latency::constant(0.1);
    Session::begin(setup, PathBuf::new())
}

fn with_pauses(plan: &Plan) -> Plan {
    let mut steps = Vec::new();
    for (number, step) in plan.steps.iter().filter(|step| is_comparable(step)).enumerate() {
        let mut step = Step { at: MARGIN + step.at * STRETCH, ..step.clone() };

        // Like the other steps of a request, a call would draw its time from the number of the client's requests.
        if let Action::Webhook { how, .. } = &mut step.action {
            how["latency"] = json!("15ms");
        }

        // An election in etcd comes a tick sooner or later with the time of the last write, so both runs get the same.
        if matches!(step.action, Action::Begin(_)) {
            let line = format!("create configmap before-{number}");
            steps.push(Step { action: Action::Type { line, stdin: None }, ..step.clone() });
        }
        steps.push(step);
    }
    Plan { steps, ..plan.clone() }
}

/// Whether the effect of a step is independent of the number of earlier writes and messages.
fn is_comparable(step: &Step) -> bool {
    let (Action::Begin(fault) | Action::End(fault)) = &step.action else { return step.kind != OVERLOAD };
    match fault {
        Fault::Overload { .. } | Fault::FullDisk(_) => false,
        // Which messages are lost depends on their numbers. Only a node's own link carries nothing of what rests.
        Fault::Link { from, to, loss: 1.., .. } => from.starts_with("worker") || to.starts_with("worker"),
        // Clients leave one of several servers with their next request, and its order decides where they go.
        Fault::Terminate(process) => !process.starts_with("kube-apiserver-"),
        _ => !fault.slows_machine(),
    }
}

fn same(path: &str, ordinary: &Value, short: &Value) -> Result<(), Failure> {
    // No count is as large as an instant after the first step.
    let instant = |value: &Value| value.as_u64().filter(|nanos| *nanos >= MARGIN);
    let is_near = instant(ordinary).zip(instant(short)).is_some_and(|(one, other)| one.abs_diff(other) <= TOLERANCE);
    if is_near || ordinary == short {
        return Ok(());
    }

    match (ordinary, short) {
        (Value::Object(one), Value::Object(other)) => one
            .keys()
            .chain(other.keys())
            .try_for_each(|key| same(&format!("{path}.{key}"), &ordinary[key], &short[key])),
        (Value::Array(one), Value::Array(other)) => (0..one.len().max(other.len()))
            .try_for_each(|place| same(&format!("{path}[{place}]"), &ordinary[place], &short[place])),
        _ => Err(failure(path.to_owned(), format!("{ordinary} in an ordinary run, {short} with outcomes only"))),
    }
}

fn failure(object: String, text: String) -> Failure {
    Failure { invariant: INVARIANT.to_owned(), at: 0, record: 0, object, text }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_instants_may_differ_and_only_a_little() {
        let differs = |changes: Value| same("", &json!({"ready": [[MARGIN, 2]]}), &json!({"ready": changes})).is_err();

        assert!(!differs(json!([[MARGIN + TOLERANCE, 2]])));
        assert!(differs(json!([[MARGIN + TOLERANCE + 1, 2]])));
        assert!(differs(json!([[MARGIN, 3]])));
        assert!(differs(json!([])));
    }
}
