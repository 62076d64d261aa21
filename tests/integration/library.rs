//! A program as users have written it: it fills the released structs field by field, and passes values between the
//! three crates.

use std::path::PathBuf;
use std::sync::Arc;

use k8s_openapi::api::discovery::v1::EndpointSlice;
use wavetank::script::{DEFAULT_HORIZON, Interrupt, Limits, Options, Script, Unwatched, run};
use wavetank::session::{Overrides, Session};
use wavetank_engine::objects::Kind;
use wavetank_engine::objects::address_lists::{HasLists, Listed};
use wavetank_engine::objects::resource::Resource;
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

fn slice(address_type: &str) -> EndpointSlice {
    EndpointSlice { address_type: address_type.to_owned(), endpoints: Some(Vec::new()), ..EndpointSlice::default() }
}

#[test]
fn the_content_of_an_endpoint_slice_is_used_like_an_arc() {
    let mut resource = Resource::new(slice("IPv4"), &|_| {});
    assert_eq!(resource.api.as_ref().clone(), slice("IPv4"));

    let shared = Arc::new(slice("IPv6"));
    resource.api = shared.clone().into();
    assert_eq!(resource.api, shared);
    assert!(Arc::ptr_eq(&resource.api.clone().into(), &shared));

    resource.api = Default::default();
    assert_eq!(resource.api.address_type, "");
}

#[test]
fn a_change_in_place_reaches_the_lists_and_spares_clones() {
    let original: Listed<EndpointSlice> = Listed::of(slice("IPv4").lists());
    let mut changed = original.clone();
    assert!(Listed::ptr_eq(&original, &changed));

    Listed::make_mut(&mut changed).address_type = "IPv6".to_owned();
    assert_eq!(changed.lists().address_type, "IPv6");
    assert_eq!(*original, slice("IPv4"));
}
