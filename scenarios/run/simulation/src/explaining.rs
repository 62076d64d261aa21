//! Reads the scheduler's decisions about a pod from a trace: from the file of a finished run, or from a current run.
//!
//! Both read the trace as lines, so that `why --scheduling` and the script function `explain` always agree.

use std::collections::{BTreeMap, BTreeSet};
use std::io::BufRead;

use serde::Deserialize;
use trace_file::jsonl;
use trace_file::packed::{Sort, Wanted};
use wavetank_engine::objects::{Key, Kind};
use wavetank_engine::trace::Record as TraceRecord;
use wavetank_reports::explanation::{Cause, Explanation};

use crate::hints;
use crate::kinds::kind_of;
use crate::session::Session;
use crate::target::split_kind_and_name;

/// Pods and their scheduling attempts in a trace.
#[derive(Debug, Default)]
pub struct Decisions {
    /// Attempts by pod (`namespace/name`), in order.
    attempts: BTreeMap<String, Vec<Found>>,
    /// All pods that were created.
    pods: BTreeSet<String>,
}

#[derive(Debug)]
struct Found {
    explanation: Explanation,
    cause: u64,
}

/// A reconcile and a few waits come between an attempt and the write that has caused it.
const MAX_CAUSES: usize = 6;

/// The fields that every record has.
#[derive(Deserialize)]
struct Record {
    id: u64,
    t: i64,
    cause: u64,
    what: String,
    #[serde(default)]
    by: String,
    #[serde(default)]
    object: String,
    #[serde(default)]
    change: String,
    #[serde(default)]
    line: String,
}

/// The records that caused a pod to be scheduled, by ID.
#[derive(Debug, Default)]
pub struct Causes {
    wanted: BTreeSet<u64>,
    found: BTreeMap<u64, (u64, Cause)>,
}

impl Decisions {
    /// Reads a trace. Keeps the attempts of pod `only` (with or without namespace); of other pods only their names.
    pub fn read(lines: impl BufRead, only: &str) -> Result<Self, String> {
        let mut decisions = Decisions::default();
        let mut lines = lines.lines();
        let header = lines.next().transpose().map_err(|error| error.to_string())?.unwrap_or_default();
        jsonl::Header::parse(&header).map_err(|error| error.to_string())?;
        for line in lines {
            decisions.take(&line.map_err(|error| format!("it cannot be read to its end: {error}"))?, only)?;
        }
        Ok(decisions)
    }

    /// Handles a line.
    fn take(&mut self, line: &str, only: &str) -> Result<(), String> {
        let schedule = line.contains("\"what\":\"schedule\"");
        let Some(pod) = pod_of(line).filter(|_| schedule || line.contains("\"change\":\"created\"")) else {
            return Ok(());
        };
        if !self.pods.contains(pod) {
            self.pods.insert(pod.to_owned());
        }
        if !schedule || !(pod == only || pod.split_once('/').is_some_and(|(_, name)| name == only)) {
            return Ok(());
        }
        let wrong = |error| format!("it has an invalid record: {error}");
        let record: Record = serde_json::from_str(line).map_err(wrong)?;
        let explanation: Explanation = serde_json::from_str(&without_cause(line)).map_err(wrong)?;
        let explanation = Explanation { pod: pod.to_owned(), ..explanation };
        self.attempts.entry(pod.to_owned()).or_default().push(Found { explanation, cause: record.cause });
        Ok(())
    }

    /// Resolves `NAME` or `pod/NAME` to `namespace/name`. Without `namespace`, the name must be unique.
    pub fn of(&self, pod: &str, namespace: Option<&str>) -> Result<&str, String> {
        let name = pod_name(pod)?;
        let full = match namespace {
            Some(namespace) => format!("{namespace}/{name}"),
            None => {
                let same: Vec<&String> = self
                    .pods
                    .iter()
                    .filter(|pod| pod.split_once('/').is_some_and(|(_, other)| other == name))
                    .collect();
                match &same[..] {
                    [] => format!("default/{name}"),
                    [only] => (*only).clone(),
                    several => {
                        let spaces: Vec<&str> = several.iter().filter_map(|pod| Some(pod.split_once('/')?.0)).collect();
                        return Err(format!(
                            "there are pods {name} in the namespaces {}; choose one with --namespace",
                            spaces.join(", ")
                        ));
                    }
                }
            }
        };
        match self.attempts.get_key_value(&full) {
            Some((pod, _)) => Ok(pod),
            None if self.pods.contains(&full) => Err(format!(
                "no scheduler has decided about the pod {full}: it was bound to a node directly, waits behind a \
                 scheduling gate, or asks for a scheduler that is not running"
            )),
            None => Err(self.unknown(&full, name)),
        }
    }

    fn unknown(&self, full: &str, name: &str) -> String {
        let mut text = format!("there is no pod {full} in this run");
        let longer: Vec<&str> = self.pods.iter().map(String::as_str).filter(|pod| pod.contains(name)).take(5).collect();
        if !longer.is_empty() {
            text += &format!("; there are {}", longer.join(", "));
        } else if let Some(near) = hints::closest(name, self.pods.iter().filter_map(|pod| Some(pod.split_once('/')?.1)))
        {
            text += &format!("; did you mean pod/{near}?");
        } else if self.pods.is_empty() {
            text += "; the run has no pods at all";
        }
        text
    }

    /// The records that caused the attempts at a pod.
    pub fn causes(&self, pod: &str) -> Causes {
        let wanted = self.attempts.get(pod).into_iter().flatten().map(|found| found.cause).collect();
        Causes { wanted, found: BTreeMap::new() }
    }

    /// The attempts at a pod found by [`Decisions::of`], each with its cause.
    pub fn attempts(&self, pod: &str, causes: &Causes) -> Vec<Explanation> {
        let each = |found: &Found| Explanation { cause: causes.behind(found.cause), ..found.explanation.clone() };
        self.attempts.get(pod).into_iter().flatten().map(each).collect()
    }
}

impl Causes {
    /// Reads the trace again. True if another pass is needed, because a cause has an earlier one that explains more.
    pub fn read(&mut self, lines: impl BufRead) -> Result<bool, String> {
        let before = self.wanted.len();
        if before == 0 {
            return Ok(false);
        }
        for line in lines.lines() {
            self.take(&line.map_err(|error| error.to_string())?);
        }
        Ok(self.wanted.len() > before)
    }

    fn take(&mut self, line: &str) {
        let id = line.strip_prefix("{\"id\":").and_then(|rest| rest.split(',').next()).and_then(|id| id.parse().ok());
        if !id.is_some_and(|id| self.wanted.contains(&id)) {
            return;
        }
        let Ok(record) = serde_json::from_str::<Record>(line) else { return };
        // The only reconcile of a pod among the wanted records is the scheduler's.
        if record.what == "reconcile" && record.object.starts_with("Pod/") || record.what == "wait" {
            self.wanted.insert(record.cause);
        }
        let cause = Cause { t: record.t, text: text_of(&record) };
        self.found.insert(record.id, (record.cause, cause));
    }

    /// The cause to show for a record. A reconcile or a wait explains nothing, so it is replaced by its cause.
    fn behind(&self, id: u64) -> Option<Cause> {
        let chain = std::iter::successors(self.found.get(&id), |(before, _)| self.found.get(before));
        chain.take(MAX_CAUSES).map(|(_, cause)| cause).find(|cause| !cause.text.is_empty()).cloned()
    }
}

/// The attempts at a pod of a current run; empty if there is no such pod or no trace.
pub fn of_run(session: &Session, namespace: &str, name: &str) -> Result<Vec<Explanation>, String> {
    let setup = session.world().setup();
    let line = |record: &TraceRecord| jsonl::line(record, session.zero(), &|agent| jsonl::agent_name(setup, agent));
    let pod = Key::new(namespace, name);
    let unread = |error| format!("the trace cannot be read: {error}");
    let mut attempts = Vec::new();
    let wanted = Wanted::About(Sort::Schedule, Kind::Pod, &pod);
    session.each_record(wanted, |record| attempts.push(record.clone())).map_err(unread)?;
    let mut decisions = Decisions::default();
    let mut causes = Causes::default();
    for record in attempts {
        decisions.take(&line(&record), name)?;
        causes.wanted.insert(record.cause.0);
        for cause in session.causes(&record, MAX_CAUSES).map_err(unread)? {
            causes.wanted.insert(cause.id.0);
            causes.take(&line(&cause));
        }
    }
    Ok(decisions.attempts(&format!("{namespace}/{name}"), &causes))
}

/// A record in a few words; empty for the scheduler's reconcile and for a wait.
fn text_of(record: &Record) -> String {
    let object = record.object.replacen('/', " ", 1);
    let object = object.replace(" /", " ");
    match record.what.as_str() {
        "reconcile" | "wait" => String::new(),
        "committed" => format!("{object} {}", record.change),
        "command" => record.line.clone(),
        what => format!("{object} {what} ({})", record.by).trim_start().to_owned(),
    }
}

/// `namespace/name` of the pod that a line is about.
fn pod_of(line: &str) -> Option<&str> {
    let rest = line.split_once("\"object\":\"Pod/")?.1;
    rest.split_once('"').map(|(pod, _)| pod).filter(|pod| !pod.ends_with('/'))
}

/// Renames the field `cause` of a line, because an explanation has another field of that name.
fn without_cause(line: &str) -> String {
    line.replacen("\"cause\":", "\"caused_by\":", 1)
}

/// The name in `pod/NAME`, `pods/NAME`, `po/NAME` or `NAME`.
pub fn pod_name(text: &str) -> Result<&str, String> {
    match split_kind_and_name(text) {
        None if !text.is_empty() && !text.contains('/') => Ok(text),
        Some((kind, name)) if kind_of(kind, &[]) == Ok(Kind::Pod) => Ok(name),
        _ => Err(format!("the scheduler places only pods: write pod/NAME, not {text}")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn trace() -> String {
        let lines = [
            r#"{"wavetank_trace":2,"seed":1}"#.into(),
            r#"{"id":1,"t":5,"cause":0,"by":"kube-apiserver","what":"committed","object":"Node//n","revision":2,"change":"modified"}"#.into(),
            r#"{"id":2,"t":6,"cause":0,"by":"kube-apiserver","what":"committed","object":"Pod/a/web-1","revision":3,"change":"created"}"#.into(),
            r#"{"id":3,"t":7,"cause":1,"by":"kube-scheduler","what":"reconcile","object":"Pod/a/web-1"}"#.into(),
            r#"{"id":4,"t":8,"cause":3,"by":"kube-scheduler","what":"schedule","object":"Pod/a/web-1","node":"n","evaluated":1,"scheduler":"s","attempt":1,"woken":"NodeAdd","nodes":1,"fitting":1,"scores":[{"node":"n","total":0}]}"#.into(),
            r#"{"id":5,"t":9,"cause":0,"by":"kube-apiserver","what":"committed","object":"Pod/b/web-1","revision":4,"change":"created"}"#.into(),
            r#"{"id":6,"t":9,"cause":0,"by":"kube-apiserver","what":"committed","object":"Pod/b/other","revision":4,"change":"created"}"#.into(),
        ];
        lines.map(|line: String| line + "\n").concat()
    }

    fn read(only: &str) -> Decisions {
        Decisions::read(trace().as_bytes(), only).unwrap()
    }

    #[test]
    fn an_attempt_is_found_with_what_woke_the_pod() {
        let decisions = read("web-1");
        let pod = decisions.of("pod/web-1", Some("a")).unwrap();
        let mut causes = decisions.causes(pod);
        while causes.read(trace().as_bytes()).unwrap() {}
        let attempts = decisions.attempts(pod, &causes);
        assert_eq!(attempts.len(), 1);
        assert_eq!((attempts[0].node.as_deref(), attempts[0].t, &*attempts[0].pod), (Some("n"), 8, "a/web-1"));
        assert_eq!(attempts[0].cause, Some(Cause { t: 5, text: "Node n modified".into() }));
    }

    #[test]
    fn errors_say_what_there_is() {
        let wrong = |pod: &str, namespace| read(pod).of(pod, namespace).unwrap_err();
        assert!(wrong("web-1", None).contains("namespaces a, b"));
        assert!(wrong("web", None).contains("there are a/web-1, b/web-1"), "{}", wrong("web", None));
        assert!(wrong("othre", Some("b")).contains("did you mean pod/other?"));
        assert!(wrong("other", None).contains("no scheduler has decided"));
        assert!(wrong("deployment/web", None).contains("write pod/NAME"));
        assert!(Decisions::read("{}\n".as_bytes(), "x").unwrap_err().contains("not a trace of wavetank"));
        assert!(
            Decisions::read("{\"wavetank_trace\":1}\n".as_bytes(), "x").unwrap_err().contains("run the script again")
        );
    }
}
