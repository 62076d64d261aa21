//! Recognises the edits of one object that need no note, although their field is not simulated.

use std::collections::BTreeSet;

use import::servers::{self, Server};
use references::{Field, Manifest};
use serde_json::Value;
use simulation::ignored::edits::Exemption;
use wavetank_engine::container::images::Images;
use wavetank_engine::objects::quantity::Quantity;

use super::fields::list_other_items;

const VERSION_LABELS: [&str; 2] = ["app.kubernetes.io/version", "helm.sh/chart"];
/// A shorter version, such as `2`, occurs in other values by chance. [bytes]
const MIN_VERSION: usize = 4;
/// A description without `pages` serves every path, even this one.
const UNUSED_PATH: &str = "/wavetank-unused";

pub(super) struct Exemptions<'a> {
    /// What the earlier version of the object shows of its programs.
    servers: Vec<Server<'a>>,
    /// Whether the descriptions of all its images say which ports are open, and which paths are served.
    has_described_ports: bool,
    has_described_paths: bool,
    /// The tags and version labels that change, each before and after.
    versions: BTreeSet<[&'a str; 2]>,
}

impl<'a> Exemptions<'a> {
    pub fn of(old: Manifest<'a>, new: Manifest<'a>, images: &Images) -> Self {
        let mut versions = BTreeSet::from(VERSION_LABELS.map(|key| [old, new].map(|side| side.label(key).text())));
        for (before, after) in old.list_containers().zip(new.list_containers()) {
            versions.insert([before, after].map(|container| servers::split_image(container.get("image").text()).1));
        }
        versions.retain(|[old, new]| old != new && old.len().min(new.len()) >= MIN_VERSION);

        let described =
            Vec::from_iter(servers::list_lasting(new).map(|it| images.described_server(it.get("image").text())));
        Exemptions {
            servers: servers::learn_servers(&[old]).into_values().collect(),
            has_described_ports: described.iter().all(|server| server.is_some_and(|it| !it.ports.is_empty())),
            has_described_paths: described
                .iter()
                .all(|server| server.is_some_and(|it| it.reply_at(UNUSED_PATH).0 >= 400)),
            versions,
        }
    }

    pub fn covers(&self, exemption: Exemption, sides @ [old, new]: [Field<'_>; 2]) -> bool {
        match exemption {
            Exemption::Added => !old.is_set(),
            Exemption::Raised => is_raised(sides),
            Exemption::NotLowered => !old.is_set() || is_raised(sides),
            Exemption::Extended => {
                let added = list_other_items(new, old);
                list_other_items(old, new).iter().all(|lost| added.iter().any(|rule| includes_rule(*rule, *lost)))
            }
            Exemption::Served => self.is_served(new),
            Exemption::PlainHttp => sides.iter().all(|scheme| scheme.text_or("HTTP") == "HTTP"),
            Exemption::Sleep => !new.is_set() || is_sleep(new),
            Exemption::Used => false,
        }
    }

    /// A variable that repeats the tag of the image is a part of the new image, which is assumed to work.
    pub fn differs_only_in_version(&self, [old, new]: [Field<'_>; 2]) -> bool {
        match (old.0, new.0) {
            (Value::String(old), Value::String(new)) => {
                old == new || self.versions.iter().any(|[before, after]| old.replace(before, after) == *new)
            }
            (Value::Array(before), Value::Array(after)) if before.len() == after.len() => {
                old.items().zip(new.items()).all(|items| self.differs_only_in_version(items.into()))
            }
            (Value::Object(before), Value::Object(after)) if before.len() == after.len() => {
                let is_kept =
                    |(key, field)| after.get(key).is_some_and(|it| self.differs_only_in_version([field, Field(it)]));
                old.entries().all(is_kept)
            }
            (old, new) => old == new,
        }
    }

    fn is_served(&self, asked: Field<'_>) -> bool {
        let is_shown = |server: &Server<'_>| match servers::read_port(asked) {
            Some(port) => server.ports.contains(&port),
            None => server.port_names.contains(asked.text()) || server.paths.contains(&servers::to_page(asked.text())),
        };
        let is_described =
            if asked.text().starts_with('/') { self.has_described_paths } else { self.has_described_ports };
        !asked.is_set() || is_described || self.servers.iter().any(is_shown)
    }
}

fn is_raised(sides: [Field<'_>; 2]) -> bool {
    match sides.map(|side| Quantity::parse(side.0.to_string().trim_matches('"'))) {
        [Ok(old), Ok(new)] => new.milli() >= old.milli(),
        _ => !sides[1].is_set(),
    }
}

fn is_sleep(command: Field<'_>) -> bool {
    let words = Vec::from_iter(command.items().flat_map(|word| word.text().split_whitespace()));
    match words[..] {
        [program, seconds] | [_, "-c", program, seconds] => {
            program.ends_with("sleep") && seconds.parse::<u32>().is_ok()
        }
        _ => false,
    }
}

/// Whether two rules differ only in lists that have grown. An empty list may stand for everything, so it must stay so.
fn includes_rule(new: Field<'_>, old: Field<'_>) -> bool {
    old.entries().chain(new.entries()).all(|(key, _)| {
        let [before, after] = [old, new].map(|rule| rule.get(key));
        before.0 == after.0 || before.items().next().is_some() && list_other_items(before, after).is_empty()
    })
}
