//! Documents about the run so far, for the operator's browser: the page, and what is new since its last request.

use std::collections::BTreeMap;

use artifacts::run_page;
use serde_json::{Value, json};
use simulation::session::Session;
use tokio::sync::oneshot::Sender;
use wavetank_engine::World;
use wavetank_engine::faults::Fault;
use wavetank_engine::process::Process;
use wavetank_reports::player::history::Known;
use wavetank_reports::player::live::rest;

use super::{Live, Speed};

impl Live {
    /// Answers with a document; the error is a sentence.
    ///
    /// * `page` – the page, without a history.
    /// * `update KNOWN` – what is new for a page, and the state of the cluster.
    /// * `charts` – the charts of the run so far.
    pub(super) fn show(&mut self, what: &str, document: Sender<Result<String, String>>) {
        let shown = match what.split_once(' ').unwrap_or((what, "")) {
            ("page", _) => self.contained(|live| Ok(run_page::live(&live.prepared, &live.session))),
            ("update", known) => {
                self.contained(|live| live.update(known.parse().ok()).map(|update| update.to_string()))
            }
            ("charts", _) => return draw(self.session.clone(), document),
            _ => Ok(Err(format!("there is no document {what:?}"))),
        };
        // A browser that has gone needs no answer.
        let _ = document.send(shown.unwrap_or_else(|crash| Err(crash.to_string())));
    }

    fn update(&mut self, known: Option<Known>) -> Result<Value, String> {
        let mut update = state(&self.session);
        let speed = match self.pace.speed() {
            Speed::Times(factor) => format!("{factor}x"),
            Speed::Max => "max".to_owned(),
        };
        update["speed"] = speed.into();
        update["paused"] = self.pace.is_paused().into();
        // Later steps are not in the transcript.
        let begins = self.prepared.transcript.entries().last().map_or(0, |entry| entry.at / 1_000);
        update["begins"] = begins.into();

        let zero = run_page::zero(&self.session);
        let now = self.session.now() / 1_000;
        let rest = match self.session.history_so_far() {
            Some(history) => rest(history, known, zero, now),
            // Without a trace, the steps are found anew each time.
            None => rest(&self.session.history().ok_or("the run so far was not collected")?, None, zero, now),
        };
        update["known"] = rest.known.to_string().into();
        update["whole"] = rest.whole.into();
        update["history"] = rest.history.into();
        Ok(update)
    }
}

/// Draws a copy of the session while the cluster goes on: that takes seconds for a long run.
fn draw(session: Session, document: Sender<Result<String, String>>) {
    let work = move || {
        let drawn = panics::contain(|| run_page::drawn(session));
        // A browser that has gone needs no answer.
        let _ = document.send(drawn.unwrap_or_else(|crash| Err(crash.to_string())));
    };
    #[expect(clippy::disallowed_methods, reason = "it works on a copy: nothing in the run depends on it")]
    std::thread::spawn(work);
}

/// The active faults, and what can be broken with its state. Of the nodes, only those that do not run are named.
fn state(session: &Session) -> Value {
    let world = session.world();
    let setup = world.setup();
    let faults = world.fault_log().iter().filter(|fault| fault.ended.is_none()).map(|fault| {
        let began = fault.began.since(session.zero()).as_nanos() / 1_000;
        json!({"name": &*fault.name, "began": began, "mend": mend(&fault.note.names, &fault.parts)})
    });
    let members = (0..world.etcd().len() as u8).map(Process::Etcd);
    let processes = Process::control_plane(setup).chain(members);
    let processes = processes.map(|process| json!([process.name(setup), process_state(world, process)]));
    let going_off: Vec<u32> = world.going_off().collect();
    let node_state = |node: u32| match going_off.contains(&node) {
        true => "shuts down",
        false => process_state(world, Process::Kubelet(node)),
    };
    let nodes = (0..).zip(&setup.nodes).map(|(number, node)| (&*node.name, node_state(number)));
    let nodes: BTreeMap<&str, &str> = nodes.filter(|(_, state)| *state != RUNNING).collect();
    let zones = session.zones().into_iter().map(|zone| {
        let places = session.endpoints(&format!("zone/{zone}")).unwrap_or_default();
        let runs = places.into_iter().filter_map(Process::at).any(|kubelet| world.is_running(kubelet));
        json!([zone, if runs { RUNNING } else { DOWN }])
    });
    json!({
        "faults": faults.collect::<Vec<_>>(), "processes": processes.collect::<Vec<_>>(),
        "nodes": nodes, "zones": zones.collect::<Vec<_>>(),
    })
}

const RUNNING: &str = "running";
const DOWN: &str = "down";

fn process_state(world: &World, process: Process) -> &'static str {
    match (world.is_running(process), world.is_hanging(process)) {
        (false, _) => DOWN,
        (true, true) => "hangs",
        (true, false) => RUNNING,
    }
}

/// The command that ends a fault, if there is one. `names` are those by which the script has called its targets.
fn mend(names: &[String], parts: &[Fault]) -> Option<String> {
    let is_down = |part: &Fault| matches!(part, Fault::Down { .. } | Fault::NoPower(_) | Fault::ShutDown(_));
    if parts.iter().any(is_down) {
        return Some(format!("restart {}", names.first()?));
    }
    if parts.iter().any(|part| matches!(part, Fault::Hangs(_))) {
        return Some(format!("resume {}", names.first()?));
    }
    parts.iter().any(|part| !part.is_of_a_process()).then(|| "heal".to_owned())
}

#[cfg(test)]
mod tests {
    use script::{Options, Script, Unwatched, run};

    use super::*;

    fn live(script: &str) -> Live {
        let script = Script { name: "live.rhai".into(), folder: ".".into(), text: script.into() };
        let mut options = Options::default();
        options.overrides.for_page = true;
        let run = run(&script, &options, Box::new(Unwatched));
        Live::new(run, Speed::Times(1.0), None).unwrap()
    }

    fn show(live: &mut Live, what: &str) -> Result<String, String> {
        let (document, shown) = tokio::sync::oneshot::channel();
        live.show(what, document);
        shown.blocking_recv().unwrap()
    }

    fn update(live: &mut Live, known: &Value) -> Value {
        let text = show(live, &format!("update {}", known.as_str().unwrap_or_default())).unwrap();
        serde_json::from_str(&text).unwrap()
    }

    #[test]
    fn charts_are_drawn_until_now() {
        let mut live = live("cluster(#{ nodes: 2 });");
        live.control("step 10s").unwrap();
        let charts = show(&mut live, "charts").unwrap();
        assert!(charts.contains("<figcaption>Timeline</figcaption>") && charts.contains("<svg"));
        assert!(show(&mut live, "secrets").is_err());
    }

    #[test]
    fn each_fault_has_the_order_that_ends_it() {
        let mut live =
            live(r#"cluster(#{ nodes: [#{ labels: #{ "topology.kubernetes.io/zone": "a" } }, #{}], etcd: 3 });"#);
        let orders =
            ["crash node/worker-1", "crash etcd", "terminate kube-scheduler", "hang zone/a", "hang node/worker-2"];
        for order in orders {
            live.control(order).unwrap_or_else(|problem| panic!("{order}: {problem}"));
            let broken = update(&mut live, &Value::Null);
            let mend = broken["faults"][0]["mend"].as_str().unwrap_or_else(|| panic!("{order}: {broken}")).to_owned();
            // After SIGTERM it takes a moment.
            live.control("step 5s").unwrap();
            live.control(&mend).unwrap_or_else(|problem| panic!("{mend}: {problem}"));
            assert_eq!(update(&mut live, &Value::Null)["faults"], json!([]), "{order}, {mend}");
        }
        live.session.cut(&["etcd-0"], &["etcd-1"], true).unwrap();
        assert_eq!(update(&mut live, &Value::Null)["faults"][0]["mend"], "heal");
    }

    #[test]
    fn an_update_has_only_what_is_new() {
        let mut live = live("cluster(#{ nodes: 3 });");
        live.control("step 10m").unwrap();
        let first = update(&mut live, &Value::Null);
        assert!(first["whole"] == true && first["nodes"] == json!({}) && first["speed"] == "1x");
        let size = |update: &Value| update["history"].as_str().unwrap().len();
        let second = update(&mut live, &first["known"]);
        assert!(second["whole"] == false && size(&second) < 500, "{}", size(&second));
        live.control("crash node/worker-2").unwrap();
        let third = update(&mut live, &second["known"]);
        // A new step of the picture comes with the whole frame before it, about 2 kB.
        let sizes = [&first, &second, &third].map(size);
        assert!(sizes[2] > sizes[1] && sizes[2] < 4_000 && sizes[2] < sizes[0] / 2, "{sizes:?}");
        assert_eq!(third["nodes"], json!({"worker-2": "down"}));
    }

    #[test]
    fn looking_changes_nothing() {
        let [mut watched, mut alone] = [(); 2].map(|()| live("cluster(#{ nodes: 3 });"));
        let mut known = Value::Null;
        for _ in 0..20 {
            known = update(&mut watched, &known)["known"].clone();
            watched.control("step 7s").unwrap();
        }
        alone.control("step 140s").unwrap();
        assert_eq!(watched.session.statistics(), alone.session.statistics());
        let last = |live: &mut Live| update(live, &Value::Null)["known"].clone();
        assert_eq!(last(&mut watched), last(&mut alone), "each record is a step once");
    }
}
