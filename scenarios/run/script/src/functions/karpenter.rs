//! Has Karpenter replace or consolidate nodes, and waits for it.

use rhai::{Array, Dynamic, ImmutableString};
use simulation::clouds;
use simulation::session::karpenter::{Disruption, Karpenter};
use wavetank_engine::autoscaler::karpenter::Mark;
use wavetank_engine::objects::{Key, Kind};

use super::commands::run_to_end;
use super::drain::command;
use super::effects::add_refusal;
use super::targets::node_names;
use super::{Call, Chapter, Function, Receiver, Returns};
use crate::drive::{Test, pass_until};
use crate::errors::{Fallible, Problem};
use crate::host::borrow;

pub(super) const FUNCTIONS: &[Function] = &[
    Function {
        name: "drift_nodes",
        signatures: &["drift_nodes(nodes)"],
        summary: "Marks nodes that [Karpenter](../guides/clouds.md#karpenter) manages as drifted, as a new machine \
            image would. It then waits until Karpenter has replaced the nodes, or has made no progress for 10 \
            minutes. Returns the list of the nodes that were removed.",
        example: "cluster(#{ karpenter: true, nodes: [#{ name: \"old\", labels: #{ \"karpenter.sh/nodepool\": \"web\" } }] });\n\
            kubectl(\"create deployment web --image=nginx\");\n\
            expect(drift_nodes(\"old\") == [\"old\"], \"the node is replaced\");",
        receiver: Receiver::Cluster,
        arity: 1..=1,
        ..Function::new(Chapter::Commands, Returns::Array, |call| disrupt(call, Mark::Drifted))
    },
    Function {
        name: "consolidate_nodes",
        signatures: &["consolidate_nodes(nodes)"],
        summary: "Lets [Karpenter](../guides/clouds.md#karpenter) consolidate the given nodes, even if the cluster \
            has `consolidation: false`. It then waits until Karpenter has done nothing for 10 minutes. Returns the \
            list of the nodes that were removed.",
        example: "let idle = #{ name: \"idle\", labels: #{ \"karpenter.sh/nodepool\": \"web\" } };\n\
            cluster(#{ karpenter: #{ consolidation: false }, nodes: [idle] });\n\
            expect(consolidate_nodes(\"idle\") == [\"idle\"], \"the empty node is removed\");",
        receiver: Receiver::Cluster,
        arity: 1..=1,
        ..Function::new(Chapter::Commands, Returns::Array, |call| disrupt(call, Mark::Consolidate))
    },
];

fn disrupt(call: &Call<'_>, mark: Mark) -> Fallible<Dynamic> {
    let given = node_names(call)?;
    let nodes = Vec::from_iter(given.iter().map(String::as_str));
    if Karpenter::of(borrow(call.host).session()?).read_memory().is_none() {
        return Err(Problem::new("this cluster has no Karpenter; add `karpenter: true` to cluster(…)").into());
    }
    for node in &nodes {
        let object = borrow(call.host).session()?.world().object(Kind::Node, &Key::new("", node));
        if object.is_none_or(|object| clouds::karpenter_pool(&object.meta().labels).is_none()) {
            return Err(Problem::new(format!("there is no node `{node}` with the label karpenter.sh/nodepool")).into());
        }
    }
    if nodes.is_empty() {
        return Ok(Array::new().into());
    }

    let mut disruption = Disruption::begin(borrow(call.host).session()?, &nodes, mark);
    run_to_end(call, command(format!("label nodes {} --overwrite {}={}", nodes.join(" "), Mark::LABEL, mark.value())))?;
    loop {
        let Some(next) = disruption.look(borrow(call.host).session()?) else { break };
        pass_until(call, next, Test::OnOutput, &mut || Ok(false))?;
    }

    let gone = disruption.end(borrow(call.host).session()?);
    if gone.is_empty() {
        add_refusal(call, "removed no node");
    }
    let remaining = borrow(call.host).session()?.world().objects(Kind::Node);
    if remaining.iter().any(|node| node.meta().labels.contains_key(Mark::LABEL)) {
        run_to_end(call, command(format!("label nodes -l {0}={1} {0}-", Mark::LABEL, mark.value())))?;
    }
    Ok(gone.into_iter().map(|node| Dynamic::from(ImmutableString::from(node))).collect::<Array>().into())
}
