//! What a component does in a step of a story.

use std::sync::Arc;

use etcd::EtcdNote;
use protocol::balancer::Backend;
use protocol::process::Ending;
use protocol::request::{Subresource, Verb};
use protocol::trace::note::{Change, ContainerNote, ContainerStep, Passing};
use protocol::trace::{Awaited, Origin};

use super::log::Limit;

#[derive(Clone, Debug, PartialEq)]
pub(super) enum Action {
    Command(Arc<str>),
    Fault(Arc<str>),
    FaultEnds(Arc<str>),
    Mark(Arc<str>),
    /// The cluster autoscaler asks for a machine, at its next scan.
    OrdersNode,
    /// The periodic checks of a pod autoscaler, from a change of the demand on.
    Measures,
    /// A pod autoscaler keeps the number of replicas that its metrics asked for earlier.
    Stabilizes,
    ProcessEnds(Ending),
    /// The supervisor of a process backs off.
    WaitsToRestart,
    /// A step in the life of a member of etcd.
    Member(EtcdNote),
    /// A periodic timer begins the chain.
    Timer(Origin),
    /// A wait with a recorded reason, and the error of the request that has led to the wait.
    Awaits {
        awaited: Awaited,
        code: Option<u16>,
    },
    /// A request fails.
    IsRefused {
        verb: Verb,
        code: u16,
    },
    /// A new watch is open.
    Watches,
    /// The time from the cause of a wait to its start.
    Precedes(Awaited),
    /// The first request of a burst is lost.
    Loses(Box<Passing>),
    ProcessStarts,
    Leads,
    /// The time until the balancer changes its opinion of an API server.
    Balanced(Backend),
    /// Time passes, and the trace does not say why.
    Waits,
    /// Its requests are held back.
    WaitsFor(Limit),
    /// The object stays in its queue while an earlier reconcile runs. The limit is set if that reconcile mostly waits
    /// for it.
    WaitsBehind(Option<Limit>),
    /// It waits until it is the leader.
    WaitsToLead,
    /// The work is left to the next leader, which finds it in a list.
    WaitsToList,
    /// It handles the object without a write that matters here.
    Reconciles,
    /// It sends a write; `before` is the number of writes that it made first.
    Sends {
        verb: Verb,
        subresource: Subresource,
        before: u32,
    },
    /// The API server stores a write.
    Stores(Change),
    Chooses {
        node: Option<Arc<str>>,
        fitting: u32,
        nodes: u32,
    },
    Scales {
        from: i32,
        to: i32,
        measured: Arc<str>,
    },
    /// Admission, sandbox and network of a pod.
    Prepares,
    Pulls {
        image: Arc<str>,
        /// Whether it waited for the pull of another pod.
        is_queued: bool,
    },
    WaitsToPull {
        image: Arc<str>,
    },
    /// The time up to this step in the life of a container.
    Until(Box<ContainerNote>),
    /// A container runs on after its stop signal.
    ShutsDown {
        container: Arc<str>,
    },
    FailsToPull {
        image: Arc<str>,
    },
    Starts {
        container: Arc<str>,
    },
    BecomesReady {
        container: Arc<str>,
    },
    Runs {
        container: Arc<str>,
    },
    /// A kubelet begins a piece of work whose end is not in the chain.
    Begins,
    Stops,
    /// A kubelet finds that a pod's containers have exited by themselves.
    StopsSandbox,
    /// Anything else: the record's type.
    Other(&'static str),
}

impl Action {
    /// The container that it is about.
    pub fn container(&self) -> Option<&str> {
        match self {
            Action::Until(note) => Some(&note.container),
            Action::Starts { container }
            | Action::BecomesReady { container }
            | Action::Runs { container }
            | Action::ShutsDown { container } => Some(container),
            _ => None,
        }
    }

    /// Equal for steps that may be shown as repetitions of one.
    pub fn repetition_key(&self) -> String {
        let detail = match self {
            Action::Until(note) => format!("{} {}", note.step.as_str(), &*note.detail),
            Action::Pulls { image, .. } | Action::FailsToPull { image } | Action::WaitsToPull { image } => {
                image.to_string()
            }
            Action::Sends { verb, subresource, .. } => format!("{verb:?} {subresource:?}"),
            Action::Awaits { awaited, .. } | Action::Precedes(awaited) => awaited.as_str().to_owned(),
            Action::Member(note) => format!("{:?}", std::mem::discriminant(note)),
            Action::WaitsFor(_) | Action::WaitsBehind(_) | Action::IsRefused { .. } => format!("{self:?}"),
            Action::Fault(text) | Action::FaultEnds(text) | Action::Mark(text) => text.to_string(),
            Action::Balanced(state) => state.as_str().to_owned(),
            Action::Chooses { node, .. } => node.is_some().to_string(),
            Action::Scales { from, to, .. } => format!("{from} {to}"),
            _ => String::new(),
        };
        format!("{:?} {:?} {detail}", std::mem::discriminant(self), self.container())
    }

    pub fn is_limited(&self) -> bool {
        matches!(self, Action::WaitsFor(_))
    }

    pub fn is_exit(&self) -> bool {
        matches!(self, Action::Runs { .. }) || matches!(self, Action::Until(it) if it.step == ContainerStep::Exited)
    }

    pub fn is_back_off(&self) -> bool {
        matches!(self, Action::WaitsToPull { .. })
            || matches!(self, Action::Until(it) if it.step == ContainerStep::Restarting)
    }
}
