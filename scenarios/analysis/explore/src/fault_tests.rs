//! Goes through every fault in the table of script functions, with the call in the fault's own example.

use std::collections::BTreeSet;
use std::sync::Arc;

use inputs::files::UserFiles;
use script::experiment::{Experiment, StepRecord};
use script::functions::{self, Function, Repair};
use script::variation::Variation;
use script::{Options, Run, Script};
use simulation::transcript::Kind;

use crate::texts::Texts;
use crate::tokens::{is_call, partner, statements, tokens};
use crate::variants::Source;

/// What the examples of the reference start from.
const CLUSTER: &str = r#"cluster(#{ nodes: 3, etcd: 3 });
kubectl("create deployment web --image=nginx:1.25 --replicas=3");
kubectl("expose deployment web --port=80");
wait("deployment/web", "Available");
"#;

/// A script that starts one fault and ends it. It prints where each of these steps begins.
struct Sample {
    text: String,
    /// The statement that starts the fault, and its line.
    statement: String,
    line: usize,
}

impl Sample {
    fn of(function: &Function) -> Sample {
        let example = function.example;
        let all = tokens(example);
        let call = (0..all.len()).find(|at| all[*at].is(function.name) && is_call(&all, *at));
        let call = call.unwrap_or_else(|| panic!("the example of `{}` does not call it", function.name));
        let enclosing = statements(&all, 0..all.len()).into_iter().find(|range| range.contains(&call)).unwrap();

        let cluster = if example.contains("cluster(") { "" } else { CLUSTER };
        let before = format!("{cluster}{}\nprint(\"start\");\n", &example[..all[enclosing.start].at]);
        let statement = format!("let handle = {};", &example[all[call].at..all[partner(&all, call + 1)].end()]);
        let after = "run_for(\"35s\");\nprint(\"end\");\nhandle.end();\nprint(\"done\");\n";
        Sample { text: format!("{before}{statement}\n{after}"), statement, line: before.lines().count() + 1 }
    }

    fn run(&self, experiment: Experiment) -> (Run, StepRecord) {
        let script = Script { name: "x.rhai".into(), folder: ".".into(), text: self.text.clone() };
        let experiment = Experiment { max_events: u64::MAX, ..experiment };
        let options = Options { variation: Some(Variation::default()), ..Options::default() };
        let (run, record, _) = script::run_experiment(&UserFiles::real(), &script, &options, experiment);
        assert!(run.reports.is_empty(), "{}\n{:?}", self.text, run.reports);
        (run, record)
    }
}

/// Whether the transcript tells of a fault between two printed words.
fn has_fault_between(run: &Run, first: &str, last: &str) -> bool {
    let entries = run.transcript.entries().skip_while(|entry| entry.text != first);
    entries.take_while(|entry| entry.text != last).any(|entry| entry.kind == Kind::Fault)
}

#[test]
fn every_fault_is_moved_started_ended_and_left_out() {
    for function in functions::all() {
        let Some(repair) = function.repair() else { continue };
        assert!(repair.function_name().is_none_or(|name| functions::find(name).is_some()), "{repair:?}");
        let sample = Sample::of(function);
        let text = &sample.text;

        // Only the program can start a real controller, so its tests run these faults.
        if text.contains("real_controller(") {
            continue;
        }
        let (run, record) = sample.run(Experiment::default());
        let calls = &run.outline.calls;
        let source = Source::new("x.rhai", &Texts { script: text.clone(), ..Texts::default() }, calls, Vec::new());
        let is_moved = (1..40).any(|number| !source.variant(number, 0).texts.script.contains(&sample.statement));
        assert!(is_moved, "`explore` does not move the fault of\n{text}");
        assert!(has_fault_between(&run, "start", "end"), "no fault starts in\n{text}");
        assert!(repair == Repair::Needless || has_fault_between(&run, "end", "done"), "no fault ends in\n{text}");
        assert_eq!(run.session.unwrap().world().faults().next(), None, "a fault remains after\n{text}");

        let steps = record.calls.iter().filter(|step| step.id.site.1 == sample.line && !step.is_command);
        let left_out = BTreeSet::from_iter(steps.map(|step| step.id.clone()));
        let (rerun, _) = sample.run(Experiment { left_out, control: Some(Arc::new(record)), ..Experiment::default() });
        assert!(!has_fault_between(&rerun, "start", "done"), "`why` does not leave out the fault of\n{text}");
    }
}
