//! What `why` alone asks about: the processes that do not run, and the first object that is not as it should be.

use simulation::session::Session;
use simulation::session::awaited::name_for_kubectl;
use simulation::session::waits::Waits;
use wavetank_engine::objects::Kind;
use wavetank_engine::trace::TraceLevel;

use super::commands::call_of;

/// Lines to show, and calls that explain an object.
pub(super) fn of(session: &Session) -> (Vec<String>, Vec<String>) {
    let world = session.world();
    let down = world.process_list().filter(|process| !world.is_running(*process));
    let mut lines: Vec<String> = down.map(|process| format!("{} does not run.", process.name(world.setup()))).collect();
    let without_runtime = world.kubelets().iter().zip(&world.setup().nodes).filter(|(it, _)| !it.runtime_runs());
    lines.extend(without_runtime.map(|(_, node)| format!("containerd on {} does not run.", node.name)));
    let [nodes, pods, deployments] = [Kind::Node, Kind::Pod, Kind::Deployment].map(|kind| world.objects(kind));
    let mut pods: Vec<_> = pods.iter().collect();
    // Trouble in the cluster's own pods is more often the cause.
    pods.sort_by_key(|pod| &*pod.meta().namespace != "kube-system");

    let waits = Waits::of(session);
    let mut objects = nodes.iter().chain(pods).chain(&deployments);
    let Some((object, chain)) = objects.find_map(|object| Some((object, waits.diagnose_stored(object)?))) else {
        if lines.is_empty() {
            lines.push(
                "All processes are running, and all nodes and pods are ready. To ask about one pod, type: why pod/NAME"
                    .to_owned(),
            );
        }
        return (lines, Vec::new());
    };
    // The function `why` prints the chain and the steps before it, but it needs the trace.
    if world.setup().trace == TraceLevel::FingerprintOnly {
        let wording = chain.write_lines();
        lines.push(wording.first);
        lines.extend(wording.rest);
        return (lines, Vec::new());
    }
    (lines, vec![call_of("why", vec![name_for_kubectl(object)])])
}
