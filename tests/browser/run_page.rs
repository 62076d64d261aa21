//! Opens the page of a run in a headless browser and uses it: scrubs, steps, searches, works the keyboard.
//! `tests/browser/run.sh` runs it.
//!
//! The tables are compared with what kubectl has printed during the run.

use std::path::{Path, PathBuf};

use script::{Options, Run, Script, Unwatched};
use serde_json::{Value, json};
use simulation::transcript::Kind;
use wavetank_tests::browser::Browser;

/// Exit code when there is no browser.
const NOT_RUN: i32 = 77;

type Check = fn(&mut Browser, &Run);

fn main() {
    let folder = std::env::temp_dir().join(format!("wavetank-run-page-{}", std::process::id()));
    std::fs::create_dir_all(&folder).expect("a temporary folder");
    let Some(mut browser) = Browser::start(&folder.join("profile")) else {
        eprintln!("the browser test was not run: there is no Chromium");
        std::process::exit(NOT_RUN);
    };
    let script = PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("browser/page.rhai");
    let run = run(&Script::read(&script).expect("the script"));
    let address = write(&run, &folder.join("run.html"));
    let checks: [(&str, Check); 14] = [
        ("text of users is text", text_is_text),
        ("tables are what kubectl printed", tables_are_what_kubectl_printed),
        ("the keyboard steps from event to event and to causes", keyboard_steps),
        ("the picture walks from a command's link through what followed", picture_walks),
        ("the picture follows the scrubber, and shows faults and failing pods", picture_follows),
        ("steps are played, without motion if the reader wants none", picture_plays),
        ("the picture is on the first screen of a laptop and of a phone", picture_fits),
        ("the slider is a timeline, and labels have their own fonts", slider_is_a_timeline),
        ("time passes while the page plays", plays),
        ("objects are found and selected", finds_objects),
        ("the address holds the instant", address_holds_the_instant),
        ("the keyboard selects bars", keyboard_selects_bars),
        ("every control has a name", controls_have_names),
        ("large steps are drawn at once", draws_at_once),
    ];
    for (name, check) in checks {
        open(&mut browser, &address);
        check(&mut browser, &run);
        println!("ok  {name}");
    }
    let without_pods = write(&run_without_pods(), &folder.join("without-pods.html"));
    open(&mut browser, &without_pods);
    assert_eq!(browser.text("document.getElementById('summary').textContent"), "1 node, 0 pods");
    println!("ok  a cluster without pods is shown");
    let losses = run_with_losses();
    let with_losses = write(&losses, &folder.join("with-losses.html"));
    open(&mut browser, &with_losses);
    click_shows_the_answer_of_why(&mut browser, &losses);
    println!("ok  a click on a burst or a bar shows the answer of why");
    assert_eq!(browser.console(), Vec::<String>::new(), "the console is empty");
    let requests = browser.events("Network.requestWillBeSent");
    let urls = requests.iter().map(|event| &event["request"]["url"]);
    let others: Vec<&Value> =
        urls.filter(|url| **url != *address && **url != *without_pods && **url != *with_losses).collect();
    assert!(others.is_empty(), "the page makes no request: {others:?}");
    println!("ok  the console is empty, and nothing was requested");
    drop(browser);
    // The system removes what is left.
    let _ = std::fs::remove_dir_all(&folder);
}

fn run_without_pods() -> Run {
    let text = "cluster(#{ nodes: 1 }); run_for(\"1s\");";
    run(&Script { name: "without-pods.rhai".into(), folder: ".".into(), text: text.into() })
}

fn run_with_losses() -> Run {
    let text = r#"cluster(#{ nodes: 2 });
        kubectl("create deployment web --image=nginx:1.27 --replicas=2");
        kubectl("set env deployment/web 'A=<img src=x>'");
        kubectl("expose deployment web --port=80");
        wait("deployment/web", "rolled out");
        traffic("service/web", #{ rps: 50 });
        run_for("5s");
        crash("node/worker-1");
        run_for("90s");
        why("traffic/web");
        why("node/worker-1");"#;
    run(&Script { name: "with-losses.rhai".into(), folder: ".".into(), text: text.into() })
}

fn run(script: &Script) -> Run {
    let mut options = Options::default();
    options.overrides.for_page = true;
    let run = script::run(script, &options, Box::new(Unwatched));
    let reports: String = run.reports.iter().map(|report| report.render(false)).collect();
    assert_eq!(reports, "");
    run
}

/// Writes the page of a run and returns its address.
fn write(run: &Run, page: &Path) -> String {
    let html =
        artifacts::run_page::html(run, "</script><img src=x onerror=alert(0)>", &wavetank_reports::Theme::light());
    std::fs::write(page, html.expect("charts").expect("a page")).expect("a writable folder");
    format!("file://{}", page.display())
}

/// Opens a page and waits until its views are drawn.
fn open(browser: &mut Browser, address: &str) {
    browser.open("about:blank");
    browser.open(address);
    browser.eval("new Promise((done) => { const look = () => document.getElementById('views').hidden ? setTimeout(look, 5) : done(); look(); })");
    browser.settle();
}

/// Goes to an instant with the slider. [µs]
fn scrub(browser: &mut Browser, at: u64) {
    browser.eval(&format!("(() => {{ const s = document.getElementById('scrubber'); s.value = {at}; s.dispatchEvent(new Event('input')); }})()"));
    browser.settle();
}

fn now(browser: &mut Browser) -> f64 {
    browser.eval("Number(document.getElementById('scrubber').value)").as_f64().expect("a number")
}

fn text_is_text(browser: &mut Browser, _: &Run) {
    assert_eq!(browser.eval("document.querySelectorAll('img').length"), 0);
    for (place, number) in [("h1", 0), ("#story .note", 1), ("#story .mark h3", 2)] {
        let text = browser.text(&format!("document.querySelector('{place}').textContent"));
        assert!(text.contains(&format!("</script><img src=x onerror=alert({number})>")), "{place}: {text}");
    }
    browser.press("End");
    browser.eval("document.querySelector('#kinds button[value=events]').click()");
    browser.settle();
    browser.eval("document.querySelector('#table > button')?.click()");
    browser.settle();
    let table = browser.text("document.getElementById('table').textContent");
    assert!(table.contains("</script><img src=x onerror=alert(3)>"), "{table}");
}

/// Each `kubectl get` in the transcript, against the page's table at the instant at which it was printed.
fn tables_are_what_kubectl_printed(browser: &mut Browser, run: &Run) {
    let mut printed: Vec<(String, u64, Vec<String>)> = Vec::new();
    for entry in run.transcript.entries() {
        if entry.kind == Kind::Command {
            printed.push((entry.text.replace("$ kubectl get ", ""), 0, Vec::new()));
        } else if let (Kind::Output, Some((_, at, lines))) = (entry.kind, printed.last_mut()) {
            *at = entry.at / 1_000;
            lines.extend(entry.text.lines().map(str::to_owned));
        }
    }
    browser.eval(
        "(() => { const choice = document.getElementById('namespace'); choice.value = 'default'; \
         choice.dispatchEvent(new Event('change')); })()",
    );
    let kinds = ["pods", "deployments", "nodes", "events"];
    let tables: Vec<_> = printed.into_iter().filter(|(kind, ..)| kinds.contains(&kind.as_str())).collect();
    assert_eq!(tables.len(), 5);
    for (kind, at, lines) in tables {
        scrub(browser, at);
        browser.eval(&format!("document.querySelector('#kinds button[value={kind}]').click()"));
        browser.settle();
        browser.eval("document.querySelector('#table > button')?.click()");
        browser.settle();
        let rows = "[...document.querySelectorAll('#table tr')].map((row) => [...row.cells].map((cell) => cell.innerText.trim()))";
        let shown = browser.eval(rows);
        let expected: Vec<Value> = lines.iter().map(|line| json!(cells(line))).collect();
        assert_eq!(shown, Value::from(expected), "{kind} at {at} µs");
    }
}

/// The cells of a line that kubectl has printed: at least two blanks stand between them.
fn cells(line: &str) -> Vec<&str> {
    line.split("  ").map(str::trim).filter(|cell| !cell.is_empty()).collect()
}

fn keyboard_steps(browser: &mut Browser, _: &Run) {
    browser.press("Home");
    let mut last = now(browser);
    for _ in 0..30 {
        browser.press("ArrowRight");
        assert!(now(browser) >= last, "events come in order");
        last = now(browser);
    }
    assert!(last > 0.0);
    browser.press("ArrowLeft");
    assert!(now(browser) <= last);
    // From the first pod that became ready back to the command.
    browser.press("Home");
    browser.eval("document.getElementById('weight').value = '1'");
    let ready = "(document.querySelector('#event .what') || {}).textContent";
    while browser.text(ready) != "is ready" {
        browser.press("ArrowRight");
    }
    let mut causes = 0;
    while !browser.text(ready).starts_with("$ kubectl") {
        let before = now(browser);
        browser.press("c");
        assert!(now(browser) <= before, "a cause comes first");
        causes += 1;
        assert!(causes < 40, "a pod goes back to a command");
    }
    assert!(causes > 3);
    let before = now(browser);
    browser.press("t");
    assert_eq!(now(browser), before + 10e6);
    browser.press("n");
    assert!(browser.eval("document.querySelectorAll('#story [aria-current]').length == 1").as_bool() == Some(true));
}

const SENTENCE: &str = "document.getElementById('sentence').textContent";
/// The texts in the picture.
const PICTURE: &str =
    "[...document.querySelectorAll('#picture text')].map((text) => text.textContent).sort().join('|')";

fn click(browser: &mut Browser, id: &str) {
    browser.eval(&format!("document.getElementById('{id}').click()"));
    browser.settle();
}

fn picture_walks(browser: &mut Browser, run: &Run) {
    let typed = run.transcript.entries().find(|entry| entry.text.contains("kubectl set image")).expect("a command");
    // As in a link that was written by hand: in milliseconds.
    browser.eval(&format!("(() => {{ location.hash = '#t={}'; }})()", (typed.at / 1_000_000) as f64 / 1e3));
    browser.wait_for(&format!("{SENTENCE}.startsWith('You type: kubectl set image')"));
    let before = browser.text(PICTURE);
    let mut sentences = String::new();
    for _ in 0..12 {
        click(browser, "next");
        sentences += browser.text(SENTENCE).as_str();
    }
    let parts =
        ["to update Deployment web", "tells the Deployment controller", "to create ReplicaSet", "to create pod web-"];
    let places = parts.map(|part| sentences.find(part));
    assert!(places[0].is_some() && places.is_sorted(), "{sentences}");
    assert!(browser.text(PICTURE) != before && now(browser) > (typed.at / 1_000) as f64, "the clock goes with it");
    (0..12).for_each(|_| browser.press("ArrowLeft"));
    assert_eq!(browser.text(PICTURE), before);
}

fn picture_follows(browser: &mut Browser, _: &Run) {
    assert!(!browser.text(PICTURE).contains("down"));
    browser.press("End");
    let end = browser.text(PICTURE);
    assert!(end.contains("|down|") && end.contains("|leader|") && end.contains("|broken|"), "{end}");
    let color = |state: &str| format!("getComputedStyle(document.querySelector('.pod.is-{state}')).borderLeftColor");
    assert_ne!(browser.text(&color("failing")), browser.text(&color("ready")));
    scrub(browser, 1_000_000);
    assert!(browser.text(SENTENCE).contains("pulls the image nginx:1.25"), "{}", browser.text(SENTENCE));
}

fn picture_plays(browser: &mut Browser, _: &Run) {
    // Counted as they start: a slow machine may miss one that runs.
    browser.eval(
        "(() => { const animate = Element.prototype.animate; window.moves = 0; Element.prototype.animate = \
         function (...given) { window.moves += 1; return animate.apply(this, given); }; })()",
    );
    browser.press("s");
    browser.wait_for("document.getElementById('step-number').textContent.startsWith('Step 3 ')");
    click(browser, "play");
    assert_eq!(browser.text("document.getElementById('play').textContent"), "Play");
    let moves = browser.eval("window.moves");
    assert_ne!(moves, 0);
    let wish = |value: &str| json!({"features": [{"name": "prefers-reduced-motion", "value": value}]});
    browser.send("Emulation.setEmulatedMedia", wish("reduce"));
    click(browser, "next");
    assert_eq!(browser.eval("window.moves"), moves);
    browser.send("Emulation.setEmulatedMedia", wish(""));
}

fn picture_fits(browser: &mut Browser, _: &Run) {
    for (width, height) in [(1366, 680), (390, 760)] {
        let screen = json!({"width": width, "height": height, "deviceScaleFactor": 1, "mobile": false});
        browser.send("Emulation.setDeviceMetricsOverride", screen);
        browser.settle();
        browser.settle();
        for id in ["picture", "sentence", "next"] {
            let bottom = browser.eval(&format!("document.getElementById('{id}').getBoundingClientRect().bottom"));
            assert!(bottom.as_f64().is_some_and(|bottom| bottom <= f64::from(height)), "{id} at {width}: {bottom}");
        }
        assert_eq!(browser.eval("document.documentElement.scrollWidth <= innerWidth"), true, "at {width}");
        let letters = browser.eval("19 * document.getElementById('picture').getScreenCTM().a");
        assert!(letters.as_f64().is_some_and(|size| size >= 11.0), "at {width}: {letters}");
    }
    browser.send("Emulation.clearDeviceMetricsOverride", json!({}));
}

fn slider_is_a_timeline(browser: &mut Browser, _: &Run) {
    assert!(browser.text("document.querySelector('#strip text.fault').textContent").contains("etcd-0"));
    assert_eq!(browser.eval("document.querySelector('#strip .is-ready').getBBox().height > 10"), true);
    browser.wait_for("[...document.fonts].filter((font) => font.status === 'loaded').length === 3");
}

fn plays(browser: &mut Browser, _: &Run) {
    browser.press("Home");
    // As after dragging it.
    browser.eval("document.getElementById('scrubber').focus()");
    browser.press(" ");
    browser.eval("new Promise((done) => setTimeout(done, 300))");
    browser.press(" ");
    let at = now(browser);
    assert!((100e3..3e6).contains(&at), "at speed 1, time passes as it does outside: {at}");
    browser.eval("new Promise((done) => setTimeout(done, 60))");
    assert_eq!(now(browser), at, "a second press pauses");
}

fn finds_objects(browser: &mut Browser, _: &Run) {
    browser.press("/");
    assert_eq!(browser.text("document.activeElement.id"), "search");
    "node/worker-2".chars().for_each(|letter| browser.press(&letter.to_string()));
    browser.press("Enter");
    assert!(browser.text("document.getElementById('selected').textContent").contains("node/worker-2"));
    assert!(browser.text("document.querySelector('#table tr[aria-current]').textContent").starts_with("worker-2"));
    browser.press("Escape");
    assert_eq!(browser.text("document.getElementById('selected').textContent"), "");
}

fn address_holds_the_instant(browser: &mut Browser, _: &Run) {
    scrub(browser, 3_517_000);
    browser.eval("new Promise((done) => setTimeout(done, 400))");
    assert_eq!(browser.text("location.hash"), "#t=3.517");
    browser.eval("(() => { location.hash = '#t=5.25'; })()");
    browser.eval("new Promise((done) => setTimeout(done, 50))");
    browser.settle();
    assert_eq!(now(browser), 5.25e6);
    browser.eval("document.querySelector('#story .command .at').click()");
    browser.eval("new Promise((done) => setTimeout(done, 50))");
    let command = browser.eval("Number(document.querySelector('#story .command').dataset.at)");
    assert_eq!(Some(now(browser)), command.as_f64(), "times in the story are links");
}

const ANSWER: &str = "document.querySelector('.answer').textContent";

fn click_shows_the_answer_of_why(browser: &mut Browser, run: &Run) {
    let printed = Vec::from_iter(run.transcript.entries().map(|entry| entry.text.to_string())).join("\n");
    browser.wait_for("document.querySelector('.spot') !== null");
    for title in ["traffic/web lost", "NotReady"] {
        let middle = browser.eval(&format!(
            "(() => {{ const spot = document.querySelector('.light .spot[title*=\"{title}\"]'); \
             spot.scrollIntoView({{ block: 'center' }}); const box = spot.getBoundingClientRect(); \
             return [box.x + box.width / 2, box.y + box.height / 2]; }})()"
        ));
        for step in ["mousePressed", "mouseReleased"] {
            let event = json!({"type": step, "x": middle[0], "y": middle[1], "button": "left", "clickCount": 1});
            browser.send("Input.dispatchMouseEvent", event);
            browser.settle();
        }
        assert!(browser.text("document.querySelector('.spot[aria-pressed=true]').title").contains(title));
        let answer = browser.text(ANSWER);
        // A bar has the chain of its own instant, and the script that of the end.
        let timeless = answer.strip_prefix("At ").and_then(|rest| rest.split_once(", ")).map_or(&*answer, |it| it.1);
        assert!(answer.contains("node/worker-1 down") && printed.contains(timeless.trim_end()), "{answer}\n{printed}");
    }

    let all = browser
        .text(&format!("[...document.querySelectorAll('.spot')].map((spot) => (spot.click(), {ANSWER})).join()"));
    assert!(all.contains("<img src=x>"), "the text of a command stays text: {all}");
}

fn keyboard_selects_bars(browser: &mut Browser, _: &Run) {
    browser.wait_for("document.querySelector('.spot') !== null");
    let mut answers = vec![browser.text(ANSWER)];
    for key in ["w", "ArrowRight", "ArrowDown"] {
        browser.press(key);
        let answer = browser.text(ANSWER);
        assert!(answer.contains("COMPONENT") && !answers.contains(&answer), "{key}: {answer}");
        answers.push(answer);
    }
    browser.press("Escape");
    assert_eq!(browser.text(ANSWER), "");
}

fn controls_have_names(browser: &mut Browser, _: &Run) {
    browser.check_names(18);
}

fn draws_at_once(browser: &mut Browser, run: &Run) {
    let end = run.session.as_ref().expect("a cluster").now() / 1_000;
    for part in [1, 9, 3, 7, 0, 10] {
        scrub(browser, end * part / 10);
    }
    let height = browser.eval("document.getElementById('nodes').getBoundingClientRect().height");
    assert!(height.as_f64().is_some_and(|height| height > 50.0));
    assert_eq!(browser.text("document.getElementById('summary').textContent"), "3 nodes, 4 pods");
}
