//! The words by which a team names objects: `shop:deployment/web`, where `*` stands for any text. Without a namespace
//! they mean any, because the same chart is installed in many.

use container_data::pattern::fits_stars;
use import::operators::MADE_BY;
use wavetank_engine::objects::Object;
use wavetank_reports::account::Subject;

use super::{PolicyError, wrong};
use crate::kinds::kind_of;

/// The pattern that matches only this object.
pub fn name(who: &Subject) -> String {
    let object = format!("{}/{}", who.kind.to_lowercase(), who.name);
    if who.namespace.is_empty() { object } else { format!("{}:{object}", who.namespace) }
}

/// The names by which a team can mean a workload: its own, and those of its custom resource and its Services.
pub fn list_names<'a>(
    who: &Subject,
    object: Option<&Object>,
    services: impl Iterator<Item = &'a Subject>,
) -> Vec<String> {
    let maker = object.and_then(|object| {
        let owner = object.meta().controller().map(|owner| (&*owner.kind, &*owner.name));
        let (kind, name) = owner.or_else(|| object.meta().annotations.get(MADE_BY)?.split_once('/'))?;
        Some(Subject { kind: kind.to_owned(), namespace: who.namespace.clone(), name: name.to_owned() })
    });
    [who].into_iter().chain(&maker).map(name).chain(services.map(name)).collect()
}

pub(super) fn read(key: &'static str, text: &str) -> Result<String, PolicyError> {
    if !text.contains(['/', '*']) || text.contains(|c: char| c.is_whitespace() || c.is_control()) {
        return Err(wrong(key, text, "write it like \"deployment/web\", \"shop:deployment/web\" or \"shop:*\""));
    }
    let (kind, name) = text.split_at(text.find('/').unwrap_or(text.len()));
    let (namespace, kind) = kind.split_at(kind.find(':').map_or(0, |colon| colon + 1));
    // As in kubectl, `deploy` and `deployments` mean `deployment`.
    let kind = kind_of(kind, &[]).map_or(kind, |known| known.name());
    Ok([namespace, kind].concat().to_lowercase() + name)
}

pub fn matches(pattern: &str, name: &str) -> bool {
    let (namespaces, objects) = split(pattern);
    let (namespace, object) = split(name);
    fits_stars(objects, object) && namespaces.is_none_or(|wanted| fits_stars(wanted, namespace.unwrap_or_default()))
}

/// The name of an object may have colons too.
fn split(text: &str) -> (Option<&str>, &str) {
    let parts = text.split_once(':').filter(|(namespace, _)| !namespace.contains('/'));
    parts.map_or((None, text), |(namespace, object)| (Some(namespace), object))
}

pub(super) fn fits_any(patterns: &[String], text: &str) -> bool {
    patterns.iter().any(|pattern| fits_stars(pattern, text))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_pattern_matches_whole_names() {
        for pattern in ["*", "shop:*", "deployment/web", "s*:*/w*b", "*/*e*"] {
            assert!(matches(pattern, "shop:deployment/web"), "{pattern}");
        }
        for pattern in ["dev:*", "shop*", "deployment/we", "*/web*b", "statefulset/*"] {
            assert!(!matches(pattern, "shop:deployment/web"), "{pattern}");
        }
    }
}
