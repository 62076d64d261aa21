//! Describes an image as the base shows it, if a change moves a probe and leaves the program as it is.
//!
//! The base may be the broken revision. So the new port counts as closed only if there is better evidence for the old
//! one, and a change and its revert are never both rejected. Paths have no such evidence, and only get a note.

use std::collections::{BTreeMap, BTreeSet};

use change::Change;
use import::derive::Assumption;
use import::servers::{PROBES, Server, learn_servers, list_lasting, read_port, split_image};
use references::{Field, Manifest, ObjectId};
use serde_json::Value;
use verdict::text::names;
use wavetank_engine::container::images::Images;

/// The fields of a container, besides its image, that can tell its program where to listen.
const SETTINGS: [&str; 6] = ["command", "args", "env", "envFrom", "volumeMounts", "workingDir"];
/// A description without ports leaves all of them open, so a sidecar that shows none gets this unused one.
const DISCARD_PORT: u16 = 9;

#[derive(Default)]
pub(crate) struct Learned {
    /// The open ports of each image.
    pub images: BTreeMap<String, BTreeSet<u16>>,
    /// One for each workload whose verdict rests on them.
    pub assumptions: Vec<Assumption>,
}

struct Revision<'a> {
    objects: BTreeMap<ObjectId<'a>, Manifest<'a>>,
    servers: BTreeMap<&'a str, Server<'a>>,
}

struct Revisions<'a> {
    before: Revision<'a>,
    after: Revision<'a>,
    images: &'a Images,
}

/// `cluster` are the objects before the change, and `images` has the user's own descriptions.
pub(crate) fn learn_ports(cluster: &[Value], change: &Change, images: &Images) -> Learned {
    let before = Revision::of(cluster.iter().chain(&change.base));
    let after = Revision::of(cluster.iter().chain(&change.manifests));
    let revisions = Revisions { before, after, images };

    let mut learned = Learned::default();
    let mut closed_by_image = BTreeMap::<_, BTreeSet<u16>>::new();
    for new in change.manifests.iter().map(Manifest) {
        let Some(&old) = revisions.before.objects.get(&new.id()) else { continue };
        let closed = revisions.list_closed_ports(old, new);
        if closed.is_empty() {
            continue;
        }
        for container in list_lasting(new) {
            closed_by_image.entry(split_image(container.get("image").text())).or_default().extend(&closed);
        }
        let text = format!(
            "is assumed not to listen on port {}, because the base shows other ports for the same image and settings; \
             if it does, list the port under `images` in wavetank.toml",
            names(&closed)
        );
        learned.assumptions.push(Assumption { object: new.id().to_name(), text });
    }

    for ((name, tag), closed) in closed_by_image {
        // Other workloads may run the image with new settings.
        let shown = &revisions.before.servers[name].ports | &revisions.after.servers[name].ports;
        let ports = &shown - &closed;
        let image = if tag.is_empty() { name.to_owned() } else { format!("{name}:{tag}") };
        learned.images.insert(image, if ports.is_empty() { [DISCARD_PORT].into() } else { ports });
    }
    learned
}

impl<'a> Revision<'a> {
    /// A later manifest replaces an earlier one of its name.
    fn of(manifests: impl Iterator<Item = &'a Value>) -> Self {
        let mut objects = BTreeMap::new();
        objects.extend(manifests.map(Manifest).filter(|it| !it.is_custom()).map(|it| (it.id(), it)));
        let servers = learn_servers(&Vec::from_iter(objects.values().copied()));
        Revision { objects, servers }
    }

    fn list_servers(&self, workload: Manifest<'a>) -> impl Iterator<Item = &Server<'a>> {
        list_lasting(workload).filter_map(|it| self.servers.get(split_image(it.get("image").text()).0))
    }

    fn is_offered(&self, workload: Manifest<'a>, port: u16) -> bool {
        self.list_servers(workload).any(|server| server.offered_ports.contains(&port))
    }

    /// The data of the ConfigMaps and Secrets that a workload reads.
    fn list_data(&self, workload: Manifest<'a>) -> Vec<&'a Value> {
        let needs = workload.list_needs().into_iter().filter(|need| need.usage.is_of_pods());
        let objects = needs.filter_map(|need| self.objects.get(&need.target));
        objects.flat_map(|object| ["data", "stringData", "binaryData"].map(|key| object.get(key).0)).collect()
    }

    /// All that can decide where the programs of a workload listen.
    fn describe_programs(&self, workload: Manifest<'a>) -> Vec<&'a Value> {
        let template = workload.pod_template().unwrap_or(Field::UNSET);
        let mut parts = self.list_data(workload);
        parts.extend(["metadata.annotations", "spec.volumes", "spec.hostNetwork"].map(|keys| template.get(keys).0));
        for container in workload.list_containers() {
            parts.extend(["image", "restartPolicy"].iter().chain(&SETTINGS).map(|key| container.get(key).0));
        }
        parts
    }

    fn list_settings(&self, workload: Manifest<'a>) -> Vec<&'a str> {
        let data = self.list_data(workload).into_iter().flat_map(|data| Field(data).entries());
        let mut settings = Vec::from_iter(data.map(|(_, value)| value));
        for container in workload.list_containers() {
            settings.extend(["command", "args", "env.value"].iter().flat_map(|keys| container.find_all(keys)));
        }
        settings.into_iter().map(Field::text).collect()
    }
}

impl<'a> Revisions<'a> {
    fn list_closed_ports(&self, old: Manifest<'a>, new: Manifest<'a>) -> BTreeSet<u16> {
        let mut closed = BTreeSet::new();
        for (before, after) in list_lasting(old).zip(list_lasting(new)) {
            for probe in PROBES {
                if let [Some(from), Some(to)] = [before, after].map(|container| find_probed_port(container, probe))
                    && from != to
                    && self.can_learn(old, new)
                    && !self.may_be_open(old, to)
                    && self.has_better_evidence(old, before, from, to)
                {
                    closed.insert(to);
                }
            }
        }
        closed
    }

    fn can_learn(&self, old: Manifest<'a>, new: Manifest<'a>) -> bool {
        let is_described = list_lasting(new).any(|it| self.images.describes_tag(it.get("image").text()).is_some());
        // The files may define an object twice.
        let is_applied_last = self.after.objects[&new.id()].0 == new.0;
        is_applied_last && !is_described && self.before.describe_programs(old) == self.after.describe_programs(new)
    }

    fn may_be_open(&self, old: Manifest<'a>, port: u16) -> bool {
        let has_number = |text: &str| text.split(|c: char| !c.is_ascii_digit()).any(|it| it.parse() == Ok(port));
        self.before.list_servers(old).any(|server| server.ports.contains(&port))
            || list_lasting(old).any(|container| self.is_usual_port(container, port))
            || self.before.list_settings(old).into_iter().any(has_number)
    }

    /// Whether more speaks for the port that a probe leaves than for the one to which it moves.
    fn has_better_evidence(&self, old: Manifest<'a>, container: Field<'a>, from: u16, to: u16) -> bool {
        // Another publisher's image of the same name may have another port.
        let is_official = !container.get("image").text().contains('/');
        let is_plain = is_official && SETTINGS.iter().all(|key| container.find_all(key).is_empty());
        let is_certain = is_plain && self.is_usual_port(container, from)
            || self.before.list_settings(old).into_iter().any(|text| names_own_port(text, from));

        let stays_offered = self.after.is_offered(old, from);
        if self.after.is_offered(old, to) {
            // To declare a further port is the author's word that the program has it.
            is_certain && !stays_offered
        } else {
            is_certain || stays_offered
        }
    }

    fn is_usual_port(&self, container: Field<'_>, port: u16) -> bool {
        self.images.find(container.get("image").text()).is_some_and(|known| known.ports.contains(&port))
    }
}

fn find_probed_port(container: Field<'_>, probe: &str) -> Option<u16> {
    let handlers = ["httpGet", "tcpSocket", "grpc"].map(|kind| container.get(probe).get(kind));
    let port = handlers.iter().find(|handler| handler.is_set() && !handler.get("host").is_set())?.get("port");
    let named = container.get("ports").items().find(|declared| declared.get("name").0 == port.0);
    read_port(named.map_or(port, |declared| declared.get("containerPort")))
}

/// True for `--port=8080` and `0.0.0.0:8080`, but not for the address of another host.
fn names_own_port(setting: &str, port: u16) -> bool {
    let mut words = setting.split(|c: char| c.is_whitespace() || "=\"',;".contains(c));
    words.any(|word| word.trim_start_matches("0.0.0.0").trim_start_matches(':').parse() == Ok(port))
}
