//! Checks the annotations by which a pod describes the programs in its containers.
//!
//! An invalid annotation is ignored, and an Event of the pod, `InvalidAnnotation`, reports it with the reason. This
//! includes unknown keys, which are usually typing errors.
//!
//! Models: nothing of Kubernetes; the annotations stand for the programs.

use super::Context;
use super::exec::EXEC;
use super::health::{HEALTH, READY};
use super::listening::{DRAINS, LISTENS_AFTER};
use super::load::{self, PROBES};
use super::logs::LOG;
use super::memory::{self, MEMORY};
use super::program::{self, ANNOTATION, STOP, annotation_of};
use super::state::PodWorker;
use objects::ObjectMeta;
use objects::event::EventType;
use protocol::kubelet::Outcome;
use protocol::kubelet::ProbeKind;
use protocol::kubelet::schedule::Schedule;
use protocol::kubelet::schedule::seconds;

/// The invalid annotations for a container: key, value, and the valid forms.
fn errors(meta: &ObjectMeta, container: &str) -> Vec<String> {
    let mut all = Vec::new();
    let mut check = |key: &str, understood: &dyn Fn(&str) -> bool, could_be: &str| {
        if let Some(text) = annotation_of(meta, key, container).filter(|text| !understood(text)) {
            all.push(format!("annotation {key} of container {container}: \"{text}\" is not valid; write {could_be}"));
        }
    };
    check(ANNOTATION, &|text| program::annotated(text).is_some(), "\"forever\", \"5s\", or \"5s exit 1\"");
    check(STOP, &|_| program::stops(meta, container).is_some(), "\"never\", \"20s\", or \"5s exit 143\"");
    check(LISTENS_AFTER, &|text| seconds(text).is_some(), "\"5s\"");
    let healthy = |text: &str| Schedule::parse(text, Outcome::parse).is_ok();
    let answers =
        "\"ok\", \"500\", \"refused\", \"timeout\", \"slow 3s\", \"fail TEXT\", or a schedule, \"20s: 500, 50s: ok\"";
    for key in ProbeKind::ALL.map(ProbeKind::annotation).into_iter().chain([HEALTH]) {
        check(key, &healthy, answers);
    }
    check(MEMORY, &memory::understood, "\"100Mi\", \"100Mi, 30s: 300Mi\", or \"50Mi..600Mi in 60s\"");
    check(PROBES, &|text| load::is_apart(text).is_some(), "\"apart\" or \"queued\"");
    all
}

/// Prefix of all annotations for programs.
const PREFIX: &str = "wavetank.dev/";
/// Annotations for one container or, without its name as suffix, for all containers of a pod; those for probes are
/// separate.
const OF_CONTAINERS: [&str; 8] = [ANNOTATION, STOP, LISTENS_AFTER, DRAINS, HEALTH, MEMORY, LOG, PROBES];

/// Annotations for programs without effect: the key is unknown, or the pod has no such container.
fn unknown(meta: &ObjectMeta, containers: &[&str]) -> Vec<String> {
    let ours = meta.annotations.keys().map(|key| &**key).filter(|key| key.starts_with(PREFIX));
    let of_containers: Vec<&str> = OF_CONTAINERS.into_iter().chain(ProbeKind::ALL.map(ProbeKind::annotation)).collect();
    let error = |key: &str| {
        let name = key.strip_prefix(PREFIX).unwrap_or_default();
        let (base, container) = name
            .split_once('.')
            .map_or((key, None), |(base, container)| (&key[..PREFIX.len() + base.len()], Some(container)));
        if base == EXEC && container.is_some() {
            return None;
        }
        if base == READY {
            return container.map(|_| format!("annotation {key} has no effect: {READY} applies to the whole pod"));
        }
        if !of_containers.contains(&base) {
            let known: Vec<&str> = of_containers.iter().map(|known| &known[PREFIX.len()..]).collect();
            return Some(format!(
                "unknown annotation {key}; after {PREFIX} there can be {} (each also with .CONTAINER), ready, and exec.COMMAND",
                known.join(", ")
            ));
        }
        let container = container.filter(|container| !containers.contains(container))?;
        Some(format!(
            "annotation {key} has no effect: the pod has no container {container}, only {}",
            containers.join(", ")
        ))
    };
    ours.filter_map(error).collect()
}

impl PodWorker {
    /// Records events for invalid annotations of the n-th container.
    pub(super) fn check_annotations(&self, n: usize, ctx: &mut Context<'_, '_>) {
        if self.pod().meta.annotations.is_empty() {
            return;
        }
        let container = self.locate(n).1;
        let unknown = if n == 0 && container.restarts == 0 {
            let names: Vec<&str> = self.containers().map(|container| &*container.name).collect();
            unknown(&self.pod().meta, &names)
        } else {
            Vec::new()
        };
        for error in unknown.into_iter().chain(errors(&self.pod().meta, &container.name)) {
            self.event(EventType::Warning, "InvalidAnnotation", error, n, ctx);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_unknown_key_is_reported() {
        let mut meta = ObjectMeta::named("default", "a");
        for key in
            ["wavetank.dev/run", "wavetank.dev/run.a", "wavetank.dev/exec.curl", "wavetank.dev/liveness.b", "other/run"]
        {
            meta.annotate(key, "5s");
        }
        assert_eq!(unknown(&meta, &["a", "b"]), Vec::<String>::new());
        meta.annotate("wavetank.dev/liveliness", "500");
        meta.annotate("wavetank.dev/stop.c", "5s");
        let found = unknown(&meta, &["a", "b"]);
        meta.annotate("wavetank.dev/ready.a", "false");
        assert_eq!(unknown(&meta, &["a", "b"]).len(), 3);
        assert_eq!(found.len(), 2);
        assert!(
            found[0].starts_with(
                "unknown annotation wavetank.dev/liveliness; after wavetank.dev/ there can be run, stop, "
            )
        );
        assert_eq!(found[1], "annotation wavetank.dev/stop.c has no effect: the pod has no container c, only a, b");
    }

    #[test]
    fn what_is_not_understood_is_named() {
        let mut meta = ObjectMeta::named("default", "a");
        for (key, text) in [(HEALTH, "20s: fine"), ("wavetank.dev/stop.b", "soon"), (MEMORY, "50Mi..1Gi in 5s")] {
            meta.annotate(key, text);
        }
        let found = errors(&meta, "a");
        assert!(
            matches!(&found[..], [one] if one.contains("wavetank.dev/health") && one.contains("\"20s: fine\"")),
            "{found:?}"
        );
        assert_eq!(errors(&meta, "b").len(), 2);
    }
}
