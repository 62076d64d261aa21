//! The result of exploring a controller, as text and JSON.

use std::collections::BTreeSet;
use std::path::PathBuf;

use diagnostics::PathText;
use inputs::real_controllers::Times;
use serde_json::{Value, json};
use simulation::duration;
use simulation::number::counted;
use simulation::session::Nanos;
use simulation::session::real_controllers::{Setback, TrialRecord};

use super::{Baseline, BaselineError, Case, Difference, FaultGroup, Tried, Verdict};

/// The lines of the log before and after a fault that a finding shows.
const BEFORE: usize = 8;
const AFTER: usize = 16;
/// Limit on the items of any other list in the text.
const FEW: usize = 8;

impl Case<'_> {
    /// The steps and requests around the fault.
    pub fn log(&self) -> Vec<(Nanos, String)> {
        let log = merge_log(&self.ran.record);
        let fault_period = self.ran.record.fault_period;
        let place = log.partition_point(|(at, _)| fault_period.is_some_and(|(began, _)| *at < began));
        let around = &log[place.saturating_sub(BEFORE)..log.len().min(place + AFTER)];
        around.iter().map(|(at, line)| (*at, self.ran.mask.hide(line))).collect()
    }

    pub fn title(&self) -> String {
        self.differences[0].to_string()
    }
}

impl FaultGroup<'_> {
    pub fn text(&self) -> String {
        let first = &self.cases[0];
        let path = |file: &Option<PathBuf>| Vec::from_iter(file.iter().map(|file| file.to_text()));
        let lines = first.log().into_iter().map(|(at, line)| format!("{:>8.3} s  {}", at as f64 / 1e9, plain(&line)));
        let mut sections = vec![
            ("fault", vec![first.fault.to_string()]),
            ("also after", shorten(self.cases[1..].iter().map(|case| case.fault.to_string()).collect())),
            ("differences", shorten(first.differences.iter().map(ToString::to_string).collect())),
        ];
        for (fault, differences) in self.list_new_differences().into_iter().skip(1) {
            if !differences.is_empty() {
                sections.push(("and after", vec![fault.to_string()]));
                sections.push(("", shorten(differences.iter().map(|difference| format!("  {difference}")).collect())));
            }
        }
        sections.extend([
            ("requests", lines.collect()),
            ("diagram", path(&self.diagram)),
            ("its output", path(&self.output)),
            ("repeat", vec![first.command.clone()]),
        ]);
        sections.iter().map(|(heading, lines)| write_section(heading, lines)).collect()
    }
}

/// The steps, faults and requests in the order of time.
fn merge_log(record: &TrialRecord) -> Vec<(Nanos, String)> {
    let steps = (1..).zip(&record.steps).map(|(number, step)| (step.began, format!("step {number}: {}", step.line)));
    let mut log: Vec<_> = steps.chain(record.log.iter().cloned()).collect();
    log.sort_by_key(|(at, _)| *at);
    log
}

/// A controller's text must not move the cursor of a terminal.
fn plain(text: &str) -> String {
    text.replace(char::is_control, " ")
}

fn shorten(mut lines: Vec<String>) -> Vec<String> {
    if lines.len() > FEW {
        let rest = lines.split_off(FEW - 1);
        lines.push(format!("and {} more", rest.len()));
    }
    lines
}

fn write_section(heading: &str, lines: &[String]) -> String {
    let headings = std::iter::once(heading).chain(std::iter::repeat(""));
    headings.zip(lines).map(|(heading, line)| format!("  {heading:<11} {}\n", plain(line))).collect()
}

/// The last requests and the last output of a controller.
fn list_last_lines(record: &TrialRecord) -> Vec<String> {
    let output: Vec<&str> = record.output.lines().filter(|line| !line.trim().is_empty()).collect();
    let log = merge_log(record);
    let requests = log[log.len().saturating_sub(FEW / 2)..].iter().map(|(_, line)| format!("log: {line}"));
    let printed = output[output.len().saturating_sub(FEW)..].iter().map(|line| format!("output: {line}"));
    requests.chain(printed).map(|line| plain(&line)).collect()
}

impl Verdict {
    /// The word for it in JSON.
    pub fn as_str(&self) -> &'static str {
        match self {
            Verdict::Harmless => "harmless",
            Verdict::Recovered => "recovered",
            Verdict::Finding(..) => "finding",
            Verdict::NotReached => "not-reached",
            Verdict::Impossible(_) => "impossible",
            Verdict::Setback(..) => "stopped",
            Verdict::Crashed(_) => "crashed",
            Verdict::Interrupted => "interrupted",
        }
    }

    /// Why a fault is neither a finding nor harmless.
    pub fn explain(&self) -> Option<String> {
        Some(match self {
            Verdict::Harmless | Verdict::Recovered | Verdict::Finding(..) => return None,
            Verdict::NotReached => "this run had no such request or step".to_owned(),
            Verdict::Impossible(failure) => format!("the workload cannot continue during this fault: {failure}"),
            Verdict::Setback(setback, _) => setback.to_string(),
            Verdict::Crashed(report) => report.message.clone(),
            Verdict::Interrupted => "the search was interrupted".to_owned(),
        })
    }
}

fn describe_baseline(baseline: &Baseline) -> String {
    let steps = (1..).zip(baseline.steps()).map(|(number, step)| match &step.error {
        Some(error) => format!("{number}. {} (fails without a fault too: {error})", step.line),
        None => format!("{number}. {}", step.line),
    });
    let varying = baseline.usual.varying.keys().map(|(object, path)| format!("{object} {path}"));
    let writes = baseline.first().writes.len();
    let objects = baseline.usual.count_objects();
    let heading =
        format!("Without a fault: {}, and {} to compare\n", counted(writes, "write"), counted(objects, "object"));
    let exits = baseline.first().exits;
    let restarts = (exits > 0).then(|| format!("{exits}, because the controller has exited"));
    let sections = [
        ("steps", steps.collect()),
        ("left out", baseline.left_out.clone()),
        ("forbidden", baseline.first().forbidden.iter().cloned().collect()),
        ("restarts", Vec::from_iter(restarts)),
        ("not checked", varying.collect()),
    ];
    [heading].into_iter().chain(sections.map(|(heading, lines)| write_section(heading, &shorten(lines)))).collect()
}

pub fn text(baseline: &Baseline, tried: &[Tried], findings: &[FaultGroup<'_>], times: Times) -> String {
    let mut out = describe_baseline(baseline);
    for (number, finding) in (1..).zip(findings) {
        out += &format!("\n✗ Finding {number}: {}\n{}", plain(&finding.cases[0].title()), finding.text());
    }

    let mut unjudged: Vec<(String, &Verdict, Vec<String>)> = Vec::new();
    for (why, Tried { fault, verdict, .. }) in tried.iter().filter_map(|it| Some((it.verdict.explain()?, it))) {
        match unjudged.iter_mut().find(|known| known.0 == why) {
            Some(known) => known.2.push(fault.to_string()),
            None => unjudged.push((why, verdict, vec![fault.to_string()])),
        }
    }
    for (why, verdict, faults) in unjudged {
        out += &format!("\n? Not judged: {}\n{}", plain(&why), write_section("fault", &shorten(faults)));
        match verdict {
            Verdict::Setback(_, record) => out += &write_section("at the end", &list_last_lines(record)),
            Verdict::NotReached => {
                let writes: BTreeSet<String> = baseline.first().writes.iter().map(|it| it.write.to_string()).collect();
                out += &write_section("its writes", &shorten(writes.into_iter().collect()));
                let reads: BTreeSet<_> =
                    baseline.first().reads.counts.keys().map(|(_, read)| read.to_string()).collect();
                out += &write_section("its reads", &shorten(reads.into_iter().collect()));
            }
            _ => {}
        }
    }

    if !baseline.not_compared.is_empty() {
        let steps = baseline.not_compared.iter().map(|it| format!("{}: {}", it.step, it.reason));
        out += "\n? Not compared: a later step may hide what a fault has done\n";
        out += &write_section("after step", &shorten(steps.collect()));
    }

    let count = |word: &str| tried.iter().filter(|it| it.verdict.as_str() == word).count();
    let recovered = count("recovered");
    let harmful = count("finding");
    let harmless = count("harmless") + recovered;
    out += &format!(
        "\n{}: {harmless} harmless, {harmful} harmful ({}), {} not judged\n",
        counted(tried.len(), "fault"),
        counted(findings.len(), "finding"),
        tried.len() - harmless - harmful
    );
    let retry = duration::text(times.retry);
    if recovered > 0 {
        out += &format!(
            "{recovered} of the harmless faults left a different state at first, but the controller recovered when \
             given {retry} more.\n"
        );
    }
    if harmful > 0 {
        out += &format!(
            "Each finding occurred twice, and was still there after {retry}. If the controller retries later, raise \
             --retry-time.\n"
        );
    }
    out
}

fn describe_difference(difference: &Difference) -> Value {
    json!({"subject": difference.subject(), "text": difference.to_string()})
}

pub fn json(workload: &str, baseline: &Baseline, tried: &[Tried], findings: &[FaultGroup<'_>]) -> Value {
    let varying = baseline.usual.varying.keys().map(|(object, path)| json!({"object": object, "field": path}));
    let not_compared = baseline.not_compared.iter().map(|it| json!({"step": it.step, "reason": it.reason}));
    let faults = tried.iter().map(|Tried { fault, verdict, .. }| {
        let differences = match verdict {
            Verdict::Finding(differences, _) => differences.iter().map(describe_difference).collect(),
            _ => Vec::new(),
        };
        json!({
            "fault": fault.to_string(),
            "verdict": verdict.as_str(),
            "reason": verdict.explain(),
            "differences": differences,
        })
    });
    let findings = findings.iter().map(|finding| {
        let first = &finding.cases[0];
        let differences = finding.list_new_differences().into_iter().flat_map(|(_, new)| new).map(describe_difference);
        json!({
            "faults": finding.cases.iter().map(|case| case.fault.to_string()).collect::<Vec<_>>(),
            "differences": differences.collect::<Vec<_>>(),
            "requests": first.log().iter().map(|(at, text)| json!({"at": at, "text": text})).collect::<Vec<_>>(),
            "diagram": finding.diagram,
            "output": finding.output,
            "repeat": first.command,
        })
    });
    json!({
        "script": workload,
        "steps": baseline.steps().iter().map(|step| baseline.mask.hide(&step.line)).collect::<Vec<_>>(),
        "varies": varying.collect::<Vec<_>>(),
        "not_compared": not_compared.collect::<Vec<_>>(),
        "faults": faults.collect::<Vec<_>>(),
        "findings": findings.collect::<Vec<_>>(),
    })
}

/// A message, the lines that show it, and advice. `None` for an error of the script and for Ctrl-C.
pub fn explain_baseline(error: &BaselineError) -> Option<(String, Vec<String>, String)> {
    let (message, record, advice) = match error {
        BaselineError::Interrupted | BaselineError::Script(_) => return None,
        BaselineError::NoController => {
            let advice = "name one with --controller, or call real_controller(…) in a script with a cluster";
            ("no real controller has started".to_owned(), None, advice.to_owned())
        }
        BaselineError::Command(sentence) => {
            let advice = "each command of the workload must work; CRDs and other prerequisites go into --setup FILE";
            (sentence.clone(), None, advice.to_owned())
        }
        BaselineError::Setback(setback, record) => {
            let advice = match setback {
                Setback::NotStarted(_) => "the command is split into words, and no shell runs it",
                Setback::Setup { .. } => "the files of --setup are applied in their order, to a new cluster",
                Setback::Exited(_) | Setback::CrashLoop(_) => {
                    "a controller must keep running. Apply its CRDs with --setup FILE, and use --jobs 1 if it listens \
                     on a fixed port"
                }
                Setback::Silent(_) => {
                    "the controller must use the file in KUBECONFIG; if it starts slowly, raise --settle-time"
                }
                Setback::Unsettled(_) => {
                    "runs cannot be compared if the controller keeps writing; if it only needs more time, raise \
                     --settle-time"
                }
            };
            (setback.to_string(), Some(record), advice.to_owned())
        }
        BaselineError::Expectation(check, record) => (
            format!("an expectation fails: {} ({})", check.message, check.place),
            Some(record),
            advise_patience(record),
        ),
        BaselineError::NoWrite(record) => {
            let failed = record.steps.iter().find_map(|step| Some((&step.line, step.error.as_ref()?)));
            let advice = match (failed, record.forbidden.first()) {
                (Some((line, error)), _) => format!("`{line}` fails: {error}"),
                (None, Some(request)) => format!("its ServiceAccount may not {request}; apply its roles with --setup"),
                (None, None) => "the workload must create what the controller acts on; CRDs go into --setup".to_owned(),
            };
            ("the controller writes nothing".to_owned(), Some(record), advice)
        }
        BaselineError::TooManyWrites { found, limit } => (
            format!("the controller makes {found} writes, and the limit is {limit}"),
            None,
            "use a smaller workload".into(),
        ),
        BaselineError::Differs(object, record) => {
            let advice = format!("{}; --ignore '{object}' leaves the object out", advise_patience(record));
            (format!("only some runs end with {object}"), Some(record), advice)
        }
        BaselineError::EndsLater(difference, record) => {
            let advice = format!("{}; --ignore leaves out a field that keeps changing", advise_patience(record));
            (format!("the controller acts again after it was quiet: then {difference}"), Some(record), advice)
        }
    };
    let lines = record.map_or_else(Vec::new, |record| list_last_lines(record));
    Some((format!("no fault was tried. Without a fault, {}", plain(&message)), lines, plain(&advice)))
}

fn advise_patience(record: &TrialRecord) -> String {
    match record.late_write.as_ref().filter(|(_, silence)| *silence >= 100_000_000) {
        Some((write, silence)) => {
            format!("`{write}` came after {} of silence, so raise --quiet-time above that", duration::text(*silence))
        }
        None => "if the controller sleeps between its steps, raise --quiet-time".to_owned(),
    }
}
