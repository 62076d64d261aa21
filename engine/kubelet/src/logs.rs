//! The output of containers, and the kubelet's responses to requests for logs.
//!
//! A log has what simulated programs print, and what the pod's annotation `wavetank.dev/log` (or
//! `wavetank.dev/log.NAME`) defines: lines printed at its start, at a time (`10s: text`), or periodically (`every 5s:
//! text`). Without either it has the forecast of the container's script. A simulation script can add output at any
//! time.
//!
//! Models: kubernetes v1.36.2 pkg/kubelet/kubelet_pods.go (validateContainerLogStatus). `LogFile` has the rotation.

use protocol::kubelet::schedule::seconds;

use k8s_openapi::api::core::v1 as api;

use super::program::{self, annotation_of};
use super::state::{Container, KeptNotice, LogFile, PodWorker, Run};
use crate::Kubelet;
use kernel::{Duration, Instant};
use objects::{ObjectMeta, Uid};

/// Annotation with the output of a pod's containers.
pub const LOG: &str = "wavetank.dev/log";

/// Maximum number of lines that an annotation or a prediction gives for a container.
pub(super) const MAX_LINES: usize = 10_000;

/// A line with the time of its output.
pub type Line = (Instant, String);

/// Selects lines by their time, and of these the last so many.
pub(super) type Wanted<'a> = (&'a dyn Fn(Instant) -> bool, usize);

impl PodWorker {
    /// The output of a container up to `now`, or with `previous` that of its previous run.
    ///
    /// # Errors
    /// Why there is no output, in the kubelet's wording.
    pub(super) fn logs(
        &self,
        name: &str,
        previous: bool,
        now: Instant,
        wanted: Wanted<'_>,
    ) -> Result<Vec<Line>, String> {
        let pod = &self.pod().meta.name;
        let Some((n, container)) = self.containers().enumerate().find(|(_, container)| &*container.name == name) else {
            return Err(format!("container {name} is not valid for pod {pod}"));
        };
        let Some(spec) = self.spec_of(n) else { return Ok(Vec::new()) };
        let meta = self.meta_of(n);
        let program = &container.program;
        let ended = program.ending.map_or(now, |ending| ending.at.min(now));
        if previous {
            let earlier = match &container.last {
                _ if waits_after_run(container) => Some((program.begun, ended, &program.printed, program.prints)),
                Some(_) => container.earlier.as_deref().map(|log| (log.begun, log.ended, &log.printed, log.simulated)),
                _ => None,
            };
            let missing = || format!("previous terminated container {name:?} in pod {pod:?} not found");
            let (begun, ended, printed, simulated) = earlier.ok_or_else(missing)?;
            return Ok(lines((spec, meta), (begun, ended), printed, simulated, wanted));
        }
        match &container.run {
            Run::Running { .. } if program.hooked => Err(waits(container, pod, "ContainerCreating")),
            Run::Waiting if container.last.is_none() || program.number == 0 => {
                let init = !self.init_containers.is_empty();
                let usual = if init { "PodInitializing" } else { "ContainerCreating" };
                Err(waits(container, pod, container.failure.as_ref().map_or(usual, |failure| &failure.reason)))
            }
            _ => Ok(lines((spec, meta), (program.begun, ended), &program.printed, program.prints, wanted)),
        }
    }
}

impl Kubelet {
    /// The notices in a container's run, or with `previous` in its previous run.
    pub fn list_notices(&self, pod: Uid, container: &str, previous: bool) -> &[KeptNotice] {
        let Some(worker) = self.pods.get(&self.translate(pod)) else { return &[] };
        let Some(container) = worker.containers().find(|it| &*it.name == container) else { return &[] };
        if previous && !waits_after_run(container) {
            return container.earlier.as_ref().map_or(&[], |log| log.notices.list());
        }
        container.program.notices.list()
    }

    /// Whether a container's log may lack lines, because its program is not simulated and no annotation has its output.
    pub fn lacks_log(&self, pod: Uid, container: &str) -> bool {
        let Some(worker) = self.pods.get(&self.translate(pod)) else { return false };
        let Some((n, found)) = worker.containers().enumerate().find(|(_, it)| &*it.name == container) else {
            return false;
        };
        found.program.is_guessed && annotation_of(worker.meta_of(n), LOG, container).is_none()
    }
}

/// While a container waits for its next run, the run that has ended is the previous one.
fn waits_after_run(container: &Container) -> bool {
    match container.run {
        Run::Waiting => container.program.number > 0,
        Run::Ended { .. } => container.failure.is_some(),
        Run::Running { .. } => false,
    }
}

/// The output of one run of a container, whose metadata has the annotations.
fn lines(
    (spec, meta): (&api::Container, &ObjectMeta),
    (begun, ended): (Instant, Instant),
    printed: &LogFile,
    simulated: bool,
    (wanted, tail): Wanted<'_>,
) -> Vec<Line> {
    let limit = ended.since(begun);
    let mut lines = match annotation_of(meta, LOG, &spec.name) {
        Some(text) => annotated(text, limit),
        None if simulated => Vec::new(),
        None => program::printed(&program::words(spec), limit, MAX_LINES),
    };
    lines.truncate(MAX_LINES);
    let mut lines: Vec<Line> =
        lines.into_iter().map(|(at, text)| (begun + at, text)).filter(|(at, _)| wanted(*at)).collect();
    lines.extend(printed.lines(wanted, tail).into_iter().map(|(at, line)| (at, line.to_owned())));
    lines.sort_by_key(|(at, _)| *at);
    lines.drain(..lines.len().saturating_sub(tail));
    lines
}

fn waits(container: &Container, pod: &str, reason: &str) -> String {
    let why = match reason {
        "ErrImagePull" => "image can't be pulled",
        "ImagePullBackOff" => "trying and failing to pull image",
        reason => reason,
    };
    format!("container {:?} in pod {pod:?} is waiting to start: {why}", &*container.name)
}

/// The lines that an annotation defines for the time up to `limit`.
fn annotated(text: &str, limit: Duration) -> Vec<(Duration, String)> {
    let mut lines = Vec::new();
    let mut now = Duration::ZERO;
    for line in text.lines() {
        // A time needs a unit, so that a line can begin with a number and a colon.
        let timed = line.split_once(':').filter(|(time, _)| time.ends_with(|c: char| c.is_ascii_alphabetic()));
        let every =
            timed.and_then(|(time, text)| Some((seconds(time.trim().strip_prefix("every ")?.trim())?, text.trim())));
        let at = timed.and_then(|(time, text)| Some((seconds(time.trim())?, text.trim())));
        match (every, at) {
            (Some((every, text)), _) if every > Duration::ZERO => {
                let times = (limit.as_nanos().saturating_sub(now.as_nanos()) / every.as_nanos()).min(MAX_LINES as u64);
                lines.extend((1..=times).map(|n| (now + every.times(n), text.to_owned())));
            }
            (_, Some((at, text))) => {
                now = at;
                lines.push((at, text.to_owned()));
            }
            _ => lines.push((now, line.to_owned())),
        }
    }
    lines.retain(|(at, _)| *at <= limit);
    lines.sort_by_key(|(at, _)| *at);
    lines
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_annotation_says_what_is_printed_when() {
        let lines = annotated("starting\n2s: listening on :8080\nevery 5s: GET /\n12: a line", Duration::from_secs(13));
        let lines: Vec<(u64, &str)> = lines.iter().map(|(at, text)| (at.as_nanos() / 1_000_000_000, &**text)).collect();
        let wanted = [(0, "starting"), (2, "listening on :8080"), (2, "12: a line"), (7, "GET /"), (12, "GET /")];
        assert_eq!(lines, wanted);
    }
}
