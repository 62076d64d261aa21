//! Placeholders that the rest of their command explains: `etcd-<node>`, `etcdctl compact <revision-1000>`.

use page::{Object, Placeholder};
use simulation::session::Session;
use wavetank_engine::objects::Kind;

/// The revision of etcd, or one before it. The oldest is 1.
pub(super) fn etcd_revision(session: &Session, placeholder: &Placeholder, command: &str) -> Option<String> {
    let words: Vec<&str> = placeholder.text.split(|c: char| !c.is_alphanumeric()).collect();
    if !command.contains("etcdctl") || !words.iter().any(|word| matches!(&*word.to_lowercase(), "rev" | "revision")) {
        return None;
    }
    let back = placeholder.text.rsplit_once('-').and_then(|(_, number)| number.trim().parse().ok());
    Some(session.world().revision().saturating_sub(back.unwrap_or(0)).max(1).to_string())
}

/// The part of a pod's name for which a placeholder stands, if the pods that fit are of one workload.
pub(super) fn part_of_name(session: &Session, placeholder: &Placeholder) -> Option<String> {
    let Placeholder { before, behind, object, .. } = placeholder;
    let is_node = |part: &str| session.world().setup().nodes.iter().any(|node| *node.name == *part);
    let fits = |part: &str| match object {
        Some(Object::Named("node")) => is_node(part),
        Some(Object::Named("pod" | "replicaset")) => true,
        _ => false,
    };
    let pods = session.world().objects(Kind::Pod);
    let mut found = pods.iter().filter(|_| !before.is_empty()).filter_map(|pod| {
        let part = pod.meta().name.strip_prefix(before.as_str())?.strip_suffix(behind.as_str())?;
        (!part.is_empty() && fits(part)).then(|| (part, pod.meta().controller().map(|owner| owner.uid)))
    });
    let (part, owner) = found.next()?;
    (is_node(part) || found.all(|(_, other)| owner.is_some() && other == owner)).then(|| part.to_owned())
}
