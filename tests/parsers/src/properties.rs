//! One function for each parser. None may panic, overflow the stack or hang; some state more.

use std::sync::{Arc, LazyLock};

use container::files::{Files, Node, Tree};
use container::{Container, Flavor, Setup, Start};
use kernel::Instant;
use objects::calendar;
use objects::quantity::Quantity;
use objects::schedule::Schedule;
use serde_json::{Value, json};

/// Turns of a container after which its program counts as one that runs for ever, as a valid one may.
const TURNS: usize = 3;
const INPUT: &str = "one 1 2.5\ntwo:22,é\n\n-3 four five\n";

static IMAGE: LazyLock<Arc<Tree>> = LazyLock::new(|| {
    let mut image = Tree::default();
    for tool in "[ awk cat echo env expr false head printf sed sh sleep test tr true wc".split(' ') {
        image.put(&format!("/bin/{tool}"), Node::binary("busybox", 1));
    }
    for shell in ["bash", "dash"] {
        image.put(&format!("/bin/{shell}"), Node::binary(shell, 1));
    }
    image.put("/tmp/input", Node::file(INPUT, 0o644));
    Arc::new(image)
});

static OBJECT: LazyLock<Value> = LazyLock::new(|| {
    let first =
        json!({"metadata": {"name": "a", "labels": {"x.y/z": "1"}}, "n": 1_000_000, "c": [{"t": "R", "s": "é"}]});
    let second = json!({"metadata": {"name": "b"}, "n": -2.5, "c": [], "status": null});
    json!({"kind": "List", "items": [first, second], "yes": true})
});

/// Runs a simulated program for some turns.
fn run(words: &[&str], flavor: Flavor) {
    let setup = Setup { hostname: "test".into(), flavor, epoch: 0, seed: 1 };
    let mut container = Container::new(setup, Files::new(IMAGE.clone()));
    let argv = words.iter().map(|word| (*word).to_owned()).collect();
    let env = [("PATH", "/bin")].into_iter().collect();
    let mut now = Instant::START;
    let pid = container.start(Start { argv, env, cwd: "/tmp".into(), ..Start::default() }, now).expect("a program");
    for _ in 0..TURNS {
        container.run(now);
        container.take_output(pid);
        let Some(next) = container.wake_at().filter(|_| container.exited(pid).is_none()) else { return };
        now = next.max(now);
    }
}

/// A choice that a change of the input can flip, so that a fuzzer needs no byte for it.
fn choice<T: Copy>(text: &str, among: &[T]) -> T {
    among[text.len() % among.len()]
}

/// The shell of containers, and the smaller one of scripts.
pub fn shell(text: &str) {
    let (name, flavor) = choice(text, &[("sh", Flavor::Busybox), ("bash", Flavor::Gnu), ("dash", Flavor::Gnu)]);
    run(&[name, "-c", text], flavor);
    let _ = (command_line::parse::split(text), command_line::parse::stages(text));
}

/// A program with loops is only parsed: a changed one seldom ends, and takes seconds to use up its budget.
pub fn awk(text: &str) {
    let program = if text.contains("while") || text.contains("for") { "BEGIN {exit}\n" } else { "" }.to_owned() + text;
    run(&["awk", "--", &program, "input"], choice(text, &[Flavor::Busybox, Flavor::Gnu]));
}

pub fn sed(text: &str) {
    run(
        &["sed", choice(text, &["-u", "-E", "-n"]), "-e", text, "input"],
        choice(text, &[Flavor::Busybox, Flavor::Gnu]),
    );
}

/// What a path selects is printed, and a path that cannot select cannot be printed.
pub fn jsonpath(text: &str) {
    use api::jsonpath::Template;
    for template in [Template::parse(text), Template::relaxed(text)].into_iter().flatten() {
        match (template.values(&OBJECT), template.text(&OBJECT)) {
            (Ok(values), Ok(printed)) => {
                assert!(values.iter().filter_map(|value| value.as_str()).all(|text| printed.contains(text)));
            }
            (Err(why), printed) => assert!(printed.is_err(), "{why}"),
            (Ok(_), Err(_)) => {}
        }
    }
}

/// Text without an action is printed as it is.
pub fn template(text: &str) {
    let printed = kubectl::GoTemplate::parse(text).and_then(|template| template.print(&OBJECT));
    assert!(text.contains("{{") || printed.as_deref() == Ok(text));
}

/// Commands are on lines of the page, and their outputs can be compared and written.
pub fn page(text: &str) {
    let Ok(page) = page::Page::parse(text) else { return };
    let lines = text.split(['\n', '\r']).count();
    let mut outputs = Vec::new();
    for (number, command) in page.commands().enumerate() {
        assert!(1 <= command.line && command.line <= command.end && command.end <= lines, "{command:?}");
        for placeholder in page::placeholders(&command.text).iter().chain(&page::variables(&command.text)) {
            page::fill(placeholder, &[text.to_owned()]);
        }
        if let Some(shown) = &command.shown {
            let printed = shown.text.replace('5', "7") + "\n";
            page::compare(&shown.text, &printed, &command.text, &page::Generated::default());
            page::translate(&command.text, &page::renamed(&shown.text, &printed));
        }
        outputs.push((number, INPUT.to_owned()));
    }
    page::update(&page, &outputs, &page::Generated::default());
}

/// A manifest that kubectl prints is read as the same manifest.
pub fn yaml(text: &str) {
    for document in api::yaml::stream(text).0.iter().filter(|document| document.is_object()) {
        let printed = api::yaml_text(document);
        assert_eq!(
            api::yaml::value(&printed).map(|read| floats(&read)),
            Ok(floats(document)),
            "printed as {printed:?}"
        );
    }
}

/// With all numbers as floats: `1.0` and `1` are the same number.
fn floats(value: &Value) -> Value {
    match value {
        Value::Number(number) => number.as_f64().into(),
        Value::Array(items) => items.iter().map(floats).collect(),
        Value::Object(map) => Value::Object(map.iter().map(|(key, value)| (key.clone(), floats(value))).collect()),
        other => other.clone(),
    }
}

/// Durations, and the other short formats of manifests: times, quantities and schedules.
pub fn duration(text: &str) {
    if let Ok(duration) = go::time::parse_duration(text) {
        assert_eq!(go::time::parse_duration(&go::time::format_duration(duration)), Ok(duration));
    }
    if let Ok(time) = calendar::parse_rfc3339_nanos(text) {
        let seconds = calendar::parse_rfc3339(&api::duration::rfc3339(time));
        assert_eq!(seconds, Ok(time.div_euclid(1_000_000_000)));
        api::duration::age(text, 0);
    }
    if let Ok(quantity) = Quantity::parse(text) {
        let again = Quantity::parse(&quantity.canonical()).expect("a quantity");
        assert_eq!((again.milli(), again.value()), (quantity.milli(), quantity.value()));
    }
    if let (Ok(schedule), Some(zone)) = (Schedule::parse(text), objects::schedule::zone("UTC")) {
        let now = objects::moment::from_api(objects::moment::time(Instant::START).0);
        assert!(schedule.next(now, &zone).is_none_or(|next| next > now));
    }
}
