//! Forks of the cluster: the same past, other futures.

use rhai::{Dynamic, FnPtr};
use simulation::transcript::Kind;
use verdict::Verdict;
use verdict::outcome::{self, Outcome};
use verdict::seeds::Verdicts;

use super::effects::is_dropped;
use super::{Call, Chapter, Function, Receiver, Returns};
use crate::convert::to_script;
use crate::errors::{Fallible, Problem};
use crate::host::{Aside, borrow};

/// A fork as a value of a script: its place in the host's list.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Future(usize);

pub(super) const FUNCTIONS: &[Function] = &[
    Function {
        name: "fork",
        signatures: &["fork()"],
        summary: "Copies the cluster as it is now, including all work in progress, and returns the copy. The cluster \
            and the copy behave identically until you do something different in one of them. After `let other = \
            fork()`, use `other.run(…)` to act in the copy, and `differences(other)` to compare the two.",
        example: "let other = fork();\n\
            other.run(|| { crash(\"node/worker-1\"); run_for(\"1m\"); print(get(\"node/worker-1\").ready); });\n\
            print(get(\"node/worker-1\").ready);",
        receiver: Receiver::Cluster,
        arity: 0..=0,
        ..Function::new(Chapter::Cluster, Returns::Copy, fork)
    },
    Function {
        name: "run",
        signatures: &["other.run(closure)"],
        summary: "Calls a closure and returns its result. Inside the closure, all functions act on `other`, a copy of \
            the cluster that `fork` returned. Virtual time advances only in that copy.",
        example: "let other = fork();\nother.run(|| { kubectl(\"scale deployment/web --replicas=9\"); run_for(\"1m\"); });",
        receiver: Receiver::Value,
        arity: 2..=2,
        ..Function::new(Chapter::Cluster, Returns::Any, run)
    },
    Function {
        name: "differences",
        signatures: &["differences(other)"],
        summary: "Compares the cluster with a copy that `fork` returned. To see the effect of a change, call `fork` \
            before the change and do not run the copy: it then represents the cluster before the change. Returns a \
            map:\n\n\
            | field | value |\n\
            |---|---|\n\
            | `workloads` | a list of the affected workloads. Each has its name (`workload`), the seconds since the \
            fork with too few available pods (`below_desired`) and with none (`without_any`), the number of pods that \
            `moved`, and the nodes that they moved `from` and `to` |\n\
            | `pending` | the pods that have no node and were not already waiting at the fork, each with the \
            scheduler's message |\n\
            | `blocked` | the pods that a drain could not evict, each with the PodDisruptionBudget that prevents it |\n\
            | `settled_after` | the seconds until all workloads had their pods again, or `()` if some pods are still \
            missing |\n\
            | `nodes` | the number of nodes that accept pods, `before` and `after` the change |\n\
            | `text` | the fields above, formatted as tables |\n\
            | `verdict` | the [verdict](verdicts.md) on everything that happened since the first `fork`. It has the \
            `level` (such as `safe` or `outage`), the `findings`, the `accepted` findings, the `coverage` (what \
            wavetank could evaluate), `is_covered` (whether that coverage is enough to pass `--fail-on`), and the \
            whole verdict as `text` |",
        example: "let before = fork();\n\
            kubectl(\"delete pod -l app=web --wait=false\");\n\
            run_for(\"1m\");\n\
            print(differences(before).workloads[0].below_desired);",
        receiver: Receiver::Cluster,
        arity: 1..=1,
        ..Function::new(Chapter::Cluster, Returns::Map, differences)
    },
];

fn fork(call: &Call<'_>) -> Fallible<Dynamic> {
    let mut host = borrow(call.host);
    let session = host.session()?;
    session.follow();
    let copy = session.clone();
    let aside = Aside::of(copy, host.faults.clone());
    host.asides.push(aside);
    Ok(Dynamic::from(Future(host.asides.len() - 1)))
}

/// The place of a fork in the host's list.
pub(super) fn place(call: &Call<'_>, arg: &Dynamic) -> Fallible<usize> {
    let found = arg.read_lock::<Future>().map(|future| *future);
    let found = found.ok_or_else(|| call.wrong("copy", "a copy that `fork` has returned", arg))?;
    match borrow(call.host).asides.get(found.0) {
        Some(aside) if !aside.is_active => Ok(found.0),
        _ => Err(Problem::new("this code already runs in that copy of the cluster")
            .hint("in a closure given to `other.run`, leave out `other`")
            .into()),
    }
}

fn run(call: &Call<'_>) -> Fallible<Dynamic> {
    let number = place(call, call.arg(0)?)?;
    in_copy(call, number, &call.closure(1)?, "In the copy:")
}

/// Calls a closure in which all functions concern a copy.
pub(super) fn in_copy(call: &Call<'_>, number: usize, closure: &FnPtr, heading: &str) -> Fallible<Dynamic> {
    {
        let mut host = borrow(call.host);
        host.say(Kind::Note, heading)?;
        host.exchange(number);
    }
    let result = closure.call_within_context::<Dynamic>(call.context, ());
    let mut host = borrow(call.host);
    host.exchange(number);
    host.say(Kind::Note, "Back in the cluster:")?;
    result
}

fn differences(call: &Call<'_>) -> Fallible<Dynamic> {
    let number = place(call, call.arg(0)?)?;
    let is_read = !is_dropped(call);
    let mut host = borrow(call.host);
    let host = &mut *host;
    let other = host.asides.get(number).and_then(|aside| aside.session.as_ref());
    let (Some(other), Some(session)) = (other, &host.session) else {
        return Err(Problem::new("there is no cluster to compare").into());
    };
    let outcome = Outcome::of(other, session);
    let chart = outcome::chart::of(&outcome, other, session, "with and without the change");
    host.futures = chart;
    let has_own_future = other.follower().since.is_some_and(|forked| other.now() > forked);
    host.compared = has_own_future.then_some(number);
    let mut value = serde_json::to_value(&outcome).unwrap_or_default();
    value["text"] = outcome::text::of(&outcome).trim_end().into();
    if let Some(found) = Verdict::of(session) {
        value["verdict"] = serde_json::to_value(&found).unwrap_or_default();
        let all = Verdicts::of(&[(session.world().setup().seed.0, found)]);
        let text = format!("{}\n\n{}", verdict::text::headline(&all), verdict::text::every_finding(&all));
        value["verdict"]["text"] = text.trim_end().into();
        if is_read {
            host.unreported.clear();
        }
    }
    host.outcome = Some(outcome);
    Ok(to_script(&value))
}
