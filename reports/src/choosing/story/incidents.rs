//! The incidents of single pods, asked about one pod or about all pods of a workload.

use go::humanize::counted;
use objects::Kind;

use super::arrivals::Arrival;
use super::chain::is_ready;
use super::error::NoStory;
use super::log::{Act, Log, Object, Place};
use super::owners::Owners;
use super::states::{State, reached};
use super::{Question, Story, of_state, waits, words};
use crate::reading::history::wanted::find_condition;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Incident {
    /// A ready pod stops being ready, or is deleted.
    NotReady,
    /// The scheduler finds no node.
    Unschedulable,
    Failing,
    /// A kubelet restarts a container.
    Restarted,
    /// A drain, a kubelet, the scheduler or a taint removes a pod.
    Evicted,
    Failed,
}

impl Incident {
    /// `None` also for the states that a pod has by its own writes.
    pub fn read(text: &str, kind: Kind) -> Option<Incident> {
        let is_workload = words::has_pods(kind) || matches!(kind, Kind::Job | Kind::CronJob);
        match text.to_lowercase().as_str() {
            _ if !is_workload && kind != Kind::Pod => None,
            "restarted" | "restart" | "restarts" => Some(Incident::Restarted),
            "evicted" => Some(Incident::Evicted),
            "failed" if words::has_pods(kind) || kind == Kind::CronJob => Some(Incident::Failed),
            "unschedulable" => Some(Incident::Unschedulable),
            "pending" if is_workload => Some(Incident::Unschedulable),
            "notready" if is_workload => Some(Incident::NotReady),
            "failing" if is_workload => Some(Incident::Failing),
            _ => None,
        }
    }

    fn as_str(self) -> &'static str {
        match self {
            Incident::NotReady => "NotReady",
            Incident::Unschedulable => "Unschedulable",
            Incident::Failing => "Failing",
            Incident::Restarted => "Restarted",
            Incident::Evicted => "Evicted",
            Incident::Failed => "Failed",
        }
    }

    /// The records with which the trouble began, in order.
    pub fn list(self, log: &Log<'_>, pods: &[&Object]) -> Vec<Place> {
        let mut places = Vec::new();
        for pod in pods {
            match self {
                Incident::NotReady => {
                    places.extend(list_turns(log, pod).iter().filter(|turn| !turn.is_ready).map(|turn| turn.place));
                }
                Incident::Unschedulable => places.extend(&pod.unschedulable),
                Incident::Restarted => places.extend(&pod.restarts),
                Incident::Evicted => places.extend(list_evictions(log, pod)),
                Incident::Failing | Incident::Failed => {
                    let state = if self == Incident::Failed { State::Failed } else { State::Failing };
                    places.extend(reached(log, pod).iter().filter(|it| it.state == state).map(|it| it.place));
                }
            }
        }
        places.sort_unstable();
        places
    }

    /// The story of the last time that a pod had the trouble, or of the time that the question chooses.
    pub fn explain(self, log: &Log<'_>, object: &Object, question: &Question<'_>) -> Result<Story, NoStory> {
        let places = self.list(log, &list_pods(log, &Owners::new(log), object));
        let state = self.as_str();
        let name = words::object(object, "");
        let subject = if object.kind == Kind::Pod { name } else { format!("the pods of {name}") };
        let count = places.len();
        if count == 0 {
            return Err(NoStory::new(format!("{subject} did not reach the state {state}")));
        }

        let nth = question.nth.unwrap_or(count);
        let times = format!("{subject} reached the state {state} {}", counted(count, "time"));
        let Some(&place) = nth.checked_sub(1).and_then(|position| places.get(position)) else {
            return Err(NoStory::new(format!("{times}; count from 1")));
        };
        let mut story = explain_record(log, place, question.all);
        if self == Incident::Evicted {
            state.clone_into(&mut story.state);
        }
        let mut story = waits::add_chain_of_record(log, story, place);
        if count > 1 {
            story.choices.push(format!("In all, {times}. This is number {nth}; choose another with --nth."));
        }
        Ok(story)
    }
}

/// The story of a record about an object, with the state that the record shows.
pub(super) fn explain_record(log: &Log<'_>, place: Place, all: bool) -> Story {
    let entry = log.entry(place);
    let object = log.object(entry).expect("the record was found through its object");
    let states = reached(log, object);
    let mut states = states.iter().filter(|reached| reached.place == place).map(|reached| reached.state);
    let state = match &entry.act {
        Act::Schedule(_) => Incident::Unschedulable.as_str(),
        Act::Container(_) => Incident::Restarted.as_str(),
        _ if states.clone().any(|state| state == State::Failing) => State::Failing.as_str(),
        _ => states.next_back().unwrap_or(State::Changed).as_str(),
    };

    let mut story = of_state(log, object, Arrival { state: state.to_owned(), place: Some(place) }, all);
    if let Act::Schedule(choice) = &entry.act {
        story.note = choice.message.to_string();
    }
    story
}

/// The first write in each life of a pod that shows its eviction.
fn list_evictions(log: &Log<'_>, pod: &Object) -> Vec<Place> {
    let mut places = Vec::new();
    let mut was_evicted = false;
    for (_, version) in log.versions_of(pod).into_iter().flat_map(|versions| versions.each()) {
        let is_evicted = version.as_ref().is_some_and(|version| {
            let is_disrupted = find_condition(version, "DisruptionTarget").is_some_and(|it| it["status"] == "True");
            is_disrupted || version["status"]["reason"] == "Evicted"
        });
        if is_evicted && !was_evicted {
            places.extend(version.and_then(|version| log.find_write(pod, &version)));
        }
        was_evicted = is_evicted;
    }
    places
}

/// The pods of a workload, or the pod itself.
pub(super) fn list_pods<'l>(log: &'l Log<'_>, owners: &Owners, object: &Object) -> Vec<&'l Object> {
    let pods = log.objects().iter().filter(|pod| pod.kind == Kind::Pod);
    pods.filter(|pod| pod.number == object.number || owners.belongs(pod.number, object.number)).collect()
}

/// A write after which a pod counts as ready, or no longer does.
pub(super) struct Turn {
    pub place: Place,
    pub is_ready: bool,
}

pub(super) fn list_turns(log: &Log<'_>, pod: &Object) -> Vec<Turn> {
    let mut turns = Vec::new();
    let mut was_ready = pod.at_start.as_ref().is_some_and(is_ready);
    for place in pod.commits.iter().map(|commit| *commit as Place) {
        let is_ready = matches!(&log.entry(place).act, Act::Committed(change) if is_ready(change));
        if is_ready != was_ready {
            turns.push(Turn { place, is_ready });
        }
        was_ready = is_ready;
    }
    turns
}
