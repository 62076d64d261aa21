//! `explain`: the scheduler's decisions about a pod, from the trace.

use rhai::{Array, Dynamic, Map};
use simulation::explaining::{of_run, pod_name};
use simulation::transcript::Kind;
use wavetank_engine::kernel::sort::SharedSort;
use wavetank_engine::trace::TraceLevel;
use wavetank_reports::explanation::{Explanation, Score, text};

use super::{Call, Chapter, Function, Receiver, Returns};
use crate::errors::{Fallible, Problem};
use crate::host::borrow;

pub(super) const FUNCTIONS: &[Function] = &[Function {
    name: "explain",
    signatures: &[
        "explain(\"pod/NAME\")",
        "explain(\"pod/NAME\", attempt)",
        "explain(\"pod/NAME\", namespace)",
        "explain(\"pod/NAME\", namespace, attempt)",
    ],
    summary: "Explains why the scheduler placed a pod on its node, or why it found no node for the pod. It prints \
        which filters rejected which nodes, how the plugins scored the remaining nodes (each score times the plugin's \
        weight), and what preemption did.\n\n\
        The pod is a [target](#targets). `attempt` is the number of the scheduling attempt to explain, by default the \
        last one. In a cluster of more than 100 nodes, the explanation names only the 20 best nodes, and 20 nodes for \
        each reason for rejection. Returns a map:\n\n\
        | field | value |\n\
        |---|---|\n\
        | `node`, `message`, `scheduler` | the chosen node (`()` if there is none), the scheduler's message, and the \
        scheduler's name |\n\
        | `attempt`, `attempts` | the number of this attempt, and the total number of attempts |\n\
        | `woken`, `cause` | the event that moved the pod into the scheduler's active queue, and what triggered the \
        attempt |\n\
        | `nodes`, `evaluated`, `fitting` | how many nodes there are, how many the filters evaluated, and how many \
        passed the filters |\n\
        | `scores` | a list of the scored nodes, best first. Each has `node`, `total` and one score for each plugin |\n\
        | `rejected` | a list of the reasons why nodes were rejected. Each has `plugin`, `reasons`, `count` and \
        `nodes` |\n\
        | `nominated`, `victims` | the node that preemption nominated, and the pods that it chose to evict |",
    example: "let decision = explain(`pod/${pods()[0].name}`);\n\
        expect(decision.scores[0].total >= decision.scores[1].total, \"the best node won\");",
    receiver: Receiver::Cluster,
    arity: 1..=3,
    ..Function::new(Chapter::Explanations, Returns::Map, explain)
}];

fn explain(call: &Call<'_>) -> Fallible<Dynamic> {
    let without_namespace = matches!(&call.args[..], [_, attempt] if attempt.is_int());
    let target = super::targets::choose_one(call, "pod", if without_namespace { 2 } else { 1 })?
        .single()
        .map_err(Problem::from)?;
    let name = pod_name(&target.object).map_err(Problem::new)?;
    let namespace = target.namespace();
    let wanted = match call.args.get(if without_namespace { 1 } else { 2 }) {
        None => None,
        Some(number) => match number.as_int().ok().and_then(|number| u32::try_from(number).ok()) {
            Some(number) => Some(number),
            None => return Err(call.wrong("attempt", "a whole number from 1", number).into()),
        },
    };
    let mut host = borrow(call.host);
    let session = host.session()?;
    let attempts = of_run(session, namespace, name).map_err(Problem::new)?;
    let found = match wanted {
        None => attempts.last(),
        Some(number) => attempts.iter().find(|why| why.attempt == number),
    };
    let Some(why) = found else {
        return Err(nothing(session.world().setup().trace, name, namespace, &attempts).into());
    };
    let shown = match text::tables(why) {
        tables if tables.is_empty() => why.message.clone(),
        tables if why.message.is_empty() => tables,
        tables => format!("{}\n{tables}", why.message),
    };
    let map = to_map(why, attempts.len());
    host.say(Kind::Output, shown.trim_end_matches('\n'))?;
    Ok(map.into())
}

fn nothing(trace: TraceLevel, name: &str, namespace: &str, attempts: &[Explanation]) -> Problem {
    if trace == TraceLevel::FingerprintOnly {
        return Problem::new("`explain` needs the trace, which this cluster does not keep")
            .hint("leave `trace: \"fingerprint\"` out of the map given to `cluster`");
    }
    match attempts.len() {
        0 => Problem::new(format!("no scheduler has tried to place a pod {name} in namespace {namespace} so far")),
        1 => Problem::new(format!("there is only one attempt to place the pod {name}, with the number 1")),
        count => Problem::new(format!("there are {count} attempts to place the pod {name}, numbered from 1")),
    }
}

fn to_map(why: &Explanation, attempts: usize) -> Map {
    let text = |text: &str| Dynamic::from(text.to_owned());
    let maybe = |text: &Option<String>| text.as_ref().map_or(Dynamic::UNIT, |text| text.clone().into());
    let texts = |list: &[String]| list.iter().map(|text| Dynamic::from(text.clone())).collect::<Array>().into();
    let number = |number: u32| Dynamic::from(i64::from(number));
    let mut scores: Vec<&Score> = why.scores.iter().collect();
    scores.shared_sort_by_key(|score| std::cmp::Reverse(score.total));
    let scores = scores.into_iter().map(|score| {
        let mut row = Map::new();
        row.insert("node".into(), text(&score.node));
        row.insert("total".into(), score.total.into());
        for (plugin, rating) in why.plugins.iter().zip(&score.normalized) {
            row.insert(plugin.plugin.as_str().into(), (*rating).into());
        }
        Dynamic::from(row)
    });
    let rejected = why.rejected.iter().map(|sort| {
        let mut row = Map::new();
        row.insert("plugin".into(), text(&sort.plugin));
        row.insert("reasons".into(), texts(&sort.reasons));
        row.insert("unresolvable".into(), sort.unresolvable.into());
        row.insert("count".into(), number(sort.count));
        row.insert("nodes".into(), texts(&sort.nodes));
        Dynamic::from(row)
    });
    let fields = [
        ("node", maybe(&why.node)),
        ("message", text(&why.message)),
        ("attempt", number(why.attempt)),
        ("attempts", (attempts as i64).into()),
        ("woken", text(&why.woken)),
        ("cause", maybe(&why.cause.as_ref().map(|cause| cause.text.clone()))),
        ("scheduler", text(&why.scheduler)),
        ("nodes", number(why.nodes)),
        ("evaluated", number(why.evaluated)),
        ("fitting", number(why.fitting)),
        ("scores", scores.collect::<Array>().into()),
        ("rejected", rejected.collect::<Array>().into()),
        ("nominated", maybe(&why.nominated)),
        ("victims", texts(&why.victims)),
    ];
    fields.into_iter().map(|(name, value)| (name.into(), value)).collect()
}
