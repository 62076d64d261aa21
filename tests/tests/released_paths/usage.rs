//! A program as users have written it: it fills the released structs field by field, and passes values between the
//! three crates.

use std::path::PathBuf;

use wavetank::script::{DEFAULT_HORIZON, Interrupt, Limits, Options, Script, Unwatched, run};
use wavetank::session::{Overrides, Session};
use wavetank_engine::objects::Kind;
use wavetank_engine::protocol::scheduler::config::SchedulerConfiguration;
use wavetank_engine::trace::jsonl;
use wavetank_engine::{Setup, World};
use wavetank_reports::Fonts;

fn overrides() -> Overrides {
    let scheduler = "apiVersion: kubescheduler.config.k8s.io/v1\nkind: KubeSchedulerConfiguration\n";
    Overrides {
        seed: Some(3),
        profile: None,
        scheduler: Some(SchedulerConfiguration::from_yaml(scheduler).unwrap()),
        date: None,
        shuffle_ties: None,
        record_states: false,
        for_page: false,
        folder: PathBuf::new(),
        saved_cluster: None,
        start: None,
    }
}

#[test]
fn a_script_from_a_file_runs_through_the_library() {
    let folder = tempfile::tempdir().unwrap();
    std::fs::write(folder.path().join("map.yaml"), "{apiVersion: v1, kind: ConfigMap, metadata: {name: mine}}")
        .unwrap();
    std::fs::write(folder.path().join("lab.rhai"), "cluster(#{ nodes: 2 }); kubectl(\"apply -f map.yaml\");").unwrap();
    let options = Options {
        overrides: overrides(),
        until: DEFAULT_HORIZON,
        settings: Vec::new(),
        limits: Limits::default(),
        interrupt: Interrupt::default(),
        offline: Vec::new(),
        fonts: Fonts::default(),
        parsed: None,
    };
    let run = run(&Script::read(&folder.path().join("lab.rhai")).unwrap(), &options, Box::new(Unwatched));
    assert!(run.transcript.text().contains("configmap/mine created"), "{}", run.transcript.text());
    let world: &World = run.session.as_ref().unwrap().world();
    assert_eq!(world.objects(Kind::Node).len(), 2);
}

#[test]
fn a_session_gives_the_types_of_the_engine() {
    let session = Session::create(&serde_json::json!({ "nodes": 1 }), &overrides()).unwrap();
    let setup: &Setup = session.world().setup();
    assert_eq!(setup.seed.0, 3);
    assert!(setup.kubelet.images.find("nginx:1.25").is_some());
    assert_eq!(jsonl::Lines::new(setup, session.zero()).text(), "");
}
