//! Charts of a run, as `chart` and `wavetank chart` ask for them.

use figures::chart_request::FigureRequest;
use simulation::session::Session;
use wavetank_reports::Theme;
use wavetank_reports::pictures::Kind;

use crate::{Options, Script, Unwatched};

/// A run with the Deployments `web` and `web-shop`.
fn session() -> Session {
    let text = "cluster(); \
                kubectl(\"create deployment web --image=nginx --replicas=2\"); \
                kubectl(\"create deployment web-shop --image=nginx\"); \
                run_for(\"9s\");";
    let script = Script { name: "x.rhai".into(), folder: ".".into(), text: text.into() };
    crate::run(&script, &Options::default(), Box::new(Unwatched)).session.unwrap()
}

#[test]
fn a_chart_of_an_object_shows_what_belongs_to_it_alone() {
    let session = session();
    let draw = |kind, of: &str| {
        let request = FigureRequest { kind: Some(kind), of: Some(of.to_owned()), ..FigureRequest::default() };
        request.figure(&session, "x", &Theme::light()).map(|figure| figure.scene).map_err(|error| error.to_string())
    };
    for kind in [Kind::Timeline, Kind::Cascade, Kind::Waterfall, Kind::Pods, Kind::Replicas, Kind::Nodes] {
        let scene = draw(kind, "deployment/web").unwrap();
        let texts: String = scene.text_boxes().iter().map(|(text, _)| format!("{text}\n")).collect();
        assert!(!texts.contains("web-shop-"), "{}: {texts}", kind.as_str());
    }
    let problem = |kind, of| draw(kind, of).map(|scene| scene.title).unwrap_err();
    assert!(problem(Kind::Pods, "deployment/wbe").ends_with("help: did you mean deployment/web?"));
    assert!(problem(Kind::Pods, "web").starts_with("write the object as KIND/NAME"));
    assert_eq!(problem(Kind::Replicas, "pod/web"), problem(Kind::Cascade, "pod/web"));
    for kind in [Kind::Losses, Kind::Series] {
        assert!(problem(kind, "deployment/web").contains("cannot be limited to deployment/web\nhelp: these can: "));
    }
}
