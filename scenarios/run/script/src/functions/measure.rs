//! Metrics about the placement of pods, as in `sweep --compare`, and the script's own, for `wavetank sweep`.

use rhai::{Dynamic, Map};
use simulation::transcript::Kind;
use simulation::{duration, measures};

use super::{Call, Chapter, Function, Receiver, Returns};
use crate::errors::{Fallible, Problem};
use crate::host::borrow;
use crate::measured::{Figure, Measured};
use crate::words::one_line;

pub(super) const FUNCTIONS: &[Function] = &[
    Function {
        name: "measure",
        signatures: &["measure(name, value)", "measure(name, value, unit)"],
        summary: "Records a metric of this run. The value is a number, `true`, `false`, or a duration such as `now()`, \
            which is recorded in seconds. `wavetank sweep` collects the metric from runs with many seeds and \
            settings.\n\n\
            `unit` is a string such as `\"%\"`, or a map such as `#{ unit: \"%\", better: \"higher\" }`, which also \
            says that high values are better. By default, low numbers and `true` are better. If you record the same \
            metric several times, it becomes a time series, which the run's chart shows as a line. Its last value is \
            the result of the run.",
        example: "measure(\"ready pods\", pods().filter(|p| p.ready).len(), #{ better: \"higher\" });",
        receiver: Receiver::Cluster,
        arity: 2..=3,
        ..Function::new(Chapter::Explanations, Returns::Nothing, measure)
    },
    Function {
        name: "placement",
        signatures: &["placement()"],
        summary: "Measures how the pods are distributed over the nodes now, and how long they waited for a node. \
            `wavetank sweep --compare` shows the same metrics side by side. Returns a map:\n\n\
            | field | value |\n\
            |---|---|\n\
            | `pods`, `pending` | the numbers of pods with a node and without one |\n\
            | `nodes`, `used_nodes` | the number of all nodes, and the number of nodes that have pods |\n\
            | `node_deviation` | the standard deviation of the number of pods per node |\n\
            | `node_skew`, `zone_skew` | the difference between the highest and the lowest number of pods per node, \
            and per zone. `zone_skew` is `()` if there are fewer than two zones |\n\
            | `cpu_used`, `memory_used` | the mean utilization of the nodes that have pods, in percent |\n\
            | `cpu_stranded`, `memory_stranded` | the percentage of the free capacity that is too fragmented for a pod \
            with the largest requests to use |\n\
            | `wait_p50`, `wait_p95`, `wait_p99` | percentiles of the time from a pod's creation until it was bound to \
            a node, in seconds. They are `()` if no pod was bound |",
        example: "let spread = placement();\nprint(`${spread.pods} pods on ${spread.used_nodes} nodes`);",
        receiver: Receiver::Cluster,
        arity: 0..=0,
        ..Function::new(Chapter::Explanations, Returns::Map, placement)
    },
];

fn placement(call: &Call<'_>) -> Fallible<Dynamic> {
    let measures = measures::of(borrow(call.host).session()?);
    let count = |number: u64| Dynamic::from(number as i64);
    let wait = |percent| measures.wait(percent).map_or(Dynamic::UNIT, |wait| (wait as f64 / 1e9).into());
    let fields: [(&str, Dynamic); 14] = [
        ("pods", count(measures.pods)),
        ("pending", count(measures.pending)),
        ("nodes", count(measures.nodes)),
        ("used_nodes", count(measures.used_nodes)),
        ("node_deviation", measures.node_deviation.into()),
        ("node_skew", count(measures.node_skew)),
        ("zone_skew", measures.zone_skew.map_or(Dynamic::UNIT, count)),
        ("cpu_used", measures.cpu_used.into()),
        ("memory_used", measures.memory_used.into()),
        ("cpu_stranded", measures.cpu_stranded.into()),
        ("memory_stranded", measures.memory_stranded.into()),
        ("wait_p50", wait(50)),
        ("wait_p95", wait(95)),
        ("wait_p99", wait(99)),
    ];
    Ok(fields.into_iter().map(|(name, value)| (name.into(), value)).collect::<Map>().into())
}

/// Records a figure that the script states.
fn measure(call: &Call<'_>) -> Fallible<Dynamic> {
    let name = one_line(&call.text(0, "name")?);
    if name.trim().is_empty() {
        return Err(Problem::new("a metric needs a name").hint("write measure(\"downtime\", 3.5, \"s\")").into());
    }
    let given = call.arg(1)?;
    let (mut unit, better) = notes(call)?;
    if let Ok(text) = given.clone().into_immutable_string() {
        let length = duration::parse(&text).map_err(|problem| {
            Problem::new(problem).hint("a metric must be a number, a duration such as now(), true or false")
        })?;
        unit = if unit.is_empty() { "s".to_owned() } else { unit };
        return record(call, name, Figure::Number(length as f64 / 1e9), unit, better);
    }
    let value = match (given.as_bool(), given.as_int(), given.as_float()) {
        (Ok(flag), ..) => Figure::Flag(flag),
        (_, Ok(number), _) => Figure::Number(number as f64),
        // Adding zero turns -0 into 0, which is the same number with another text.
        (.., Ok(number)) if number.is_finite() => Figure::Number(number + 0.0),
        (.., Ok(number)) => {
            let problem = Problem::new(format!("`{name}` is {number}, which cannot be compared with other runs"));
            return Err(problem.hint("check for a division by zero, or leave the metric out of this run").into());
        }
        _ => return Err(call.wrong("value", "a number, a duration, true or false", given).into()),
    };
    record(call, name, value, unit, better)
}

fn record(call: &Call<'_>, name: String, value: Figure, unit: String, better: Option<bool>) -> Fallible<Dynamic> {
    let higher_is_better = better.unwrap_or(matches!(value, Figure::Flag(_)));
    let mut host = borrow(call.host);
    let at = host.now();
    host.say(Kind::Output, format!("measured {name}: {value} {unit}").trim_end())?;
    if let Some(session) = &mut host.session {
        session.record_measure(&name, &unit, value.number());
    }
    host.measured.push(Measured { name, at, value, unit, higher_is_better });
    Ok(Dynamic::UNIT)
}

/// The unit, and whether high values are the better ones, if the script says so.
fn notes(call: &Call<'_>) -> Fallible<(String, Option<bool>)> {
    let Some(notes) = call.args.get(2) else { return Ok((String::new(), None)) };
    let wrong = || {
        let problem = call.wrong("third argument", "a unit such as \"s\", or a map with `unit` and `better`", notes);
        problem.hint("write measure(\"answered\", 99.2, #{ unit: \"%\", better: \"higher\" })")
    };
    if let Ok(unit) = notes.clone().into_immutable_string() {
        return Ok((one_line(&unit), None));
    }
    let mut unit = String::new();
    let mut better = None;
    let map = notes.read_lock::<Map>().ok_or_else(wrong)?;
    for (key, value) in map.iter() {
        let text = value.clone().into_immutable_string().map_err(|_| wrong())?;
        match (key.as_str(), text.as_str()) {
            ("unit", text) => unit = one_line(text),
            ("better", "higher") => better = Some(true),
            ("better", "lower") => better = Some(false),
            _ => return Err(wrong().into()),
        }
    }
    Ok((unit, better))
}
