//! Faults with an end: `during`, `chaos`, and the report on their effects.

use rhai::Dynamic;
use simulation::duration;
use simulation::session::Started;
use simulation::transcript::Kind;

use super::{Call, Function, Group, Receiver};
use crate::convert::{to_json, to_script};
use crate::errors::{Fallible, Problem};
use crate::host::{Plan, borrow};
use crate::{chaos, drive};

pub(super) const FUNCTIONS: &[Function] = &[
    Function {
        name: "during",
        group: Group::Faults,
        signatures: &["during(from, to, fault)", "during(length, fault)"],
        summary: "Breaks something for a limited time: the closure starts faults with the functions of this \
            chapter at `from`, and exactly these faults are undone at `to`. Both times count from the start of \
            the script, as for `at`. With a length instead, it starts now and lasts that long. Faults end \
            independently of each other: a link that two faults have cut works again when both have ended, and a \
            killed process starts again when no fault keeps it down. `heal`, `restart` and `resume` end them \
            earlier.",
        example: "during(\"30s\", \"2m\", || partition(\"worker-1\", \"kube-apiserver\"));\nduring(\"1m\", || { crash(\"etcd-0\"); \
            slow_cpu(\"kube-scheduler\", 10); });\nrun_for(\"3m\");",
        receiver: Receiver::Cluster,
        arity: 2..=3,
        run: during,
    },
    Function {
        name: "chaos",
        group: Group::Faults,
        signatures: &["chaos(#{ … })"],
        summary: chaos::SUMMARY,
        example: "chaos(#{ node_mtbf: \"2h\", node_mttr: \"10m\", apiserver_mtbf: \"1h\", link_mtbf: \"4h\", to: \"24h\" });\n\
            run_until(\"24h\");",
        receiver: Receiver::Cluster,
        arity: 1..=1,
        run: chaos,
    },
    Function {
        name: "resilience",
        group: Group::Faults,
        signatures: &["resilience()"],
        summary: "Reports what the faults so far have caused, as a map: `faults`, each with `fault`, `began`, \
            `ended`, `detected_after`, `detected_by` (a node that is not ready, a pod marked unready, a new \
            leader), `degraded` and `recovered_after` (all workloads have their desired pods again); \
            `workloads`, each with `workload` (`deployment/web`), `below_desired` and `without_any` (durations), \
            `lowest_available`, `desired`, `available`, `pods_created`, `pods_evicted`, `restarts`, `requests` \
            and `requests_lost`; and `text`, the same as tables. Times are in seconds; unknown values are `()`. \
            A pod is available while it is Ready and its machine has power. The report covers the time since the \
            first fault; without a fault the lists are empty. `wavetank run --out` writes it to resilience.txt \
            and .json, and draws resilience.svg and .png.",
        example: "during(\"30s\", \"2m\", || crash(\"node/worker-1\"));\nrun_for(\"10m\");\nprint(resilience().text);",
        receiver: Receiver::Cluster,
        arity: 0..=0,
        run: resilience,
    },
];

fn during(call: &Call<'_>) -> Fallible<Dynamic> {
    let now = borrow(call.host).session()?.now();
    let last = call.args.len() - 1;
    let fault = call.closure(last)?;
    let handle = borrow(call.host).add_fault(Started::default());
    if last == 1 {
        let length = call.duration(0)?;
        drive::begin_for(call, &fault, now.saturating_add(length), handle)?;
        return Ok(Dynamic::from(handle));
    }
    let (from, to) = (call.duration(0)?, call.duration(1)?);
    if from < now {
        let text = format!("`during` starts at {}, but it is already {}", duration::text(from), duration::text(now));
        let hint = "times count from the start of the script; to start now: during(\"2m\", || …)";
        return Err(Problem::new(text).hint(hint).into());
    }
    if to <= from {
        let text = format!("`during` ends at {}, before it starts at {}", duration::text(to), duration::text(from));
        let hint = format!(
            "both count from the start of the script; for {} from then on, end at \"{}\"",
            duration::text(to),
            duration::text(from.saturating_add(to))
        );
        return Err(Problem::new(text).hint(hint).into());
    }
    borrow(call.host).plan(from, Plan::During { closure: fault, until: to, given_at: call.place(), handle });
    Ok(Dynamic::from(handle))
}

fn resilience(call: &Call<'_>) -> Fallible<Dynamic> {
    let report = simulation::resilience::report(borrow(call.host).session()?);
    let text = report.as_ref().map(simulation::resilience::text).unwrap_or_default();
    let value = report.map(|report| serde_json::to_value(report).unwrap_or_default());
    let mut value = value.unwrap_or_else(|| serde_json::json!({"faults": [], "workloads": []}));
    value["text"] = text.trim_end().into();
    Ok(to_script(&value))
}

fn chaos(call: &Call<'_>) -> Fallible<Dynamic> {
    let map = call.arg(0)?;
    if !map.is_map() {
        return Err(call.wrong("faults", "a map such as #{ node_mtbf: \"2h\" }", map).into());
    }
    let wanted =
        chaos::Wanted::read(&to_json(map).map_err(Problem::new)?).map_err(|text| Problem::with_lines(&text))?;
    let mut host = borrow(call.host);
    let now = host.session()?.now();
    let faults = wanted.draw(host.session()?).map_err(|text| Problem::with_lines(&text))?;
    let (count, until) = (faults.len(), wanted.until(now));
    let handle = host.add_fault(Started::default());
    for (at, fault) in faults {
        host.plan(at, Plan::Chaos(Box::new(fault), handle));
    }
    let text = format!("↯ chaos until {}: {count} fault{}", duration::text(until), if count == 1 { "" } else { "s" });
    host.say(Kind::Fault, &text)?;
    Ok(Dynamic::from(handle))
}
