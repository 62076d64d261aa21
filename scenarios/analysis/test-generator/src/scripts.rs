//! Fills the templates of the tests.

use std::collections::BTreeSet;

use api::json::{present, text};
use serde_json::{Map, Value};

use crate::application::{Application, kind_and_name, namespace};
use crate::project::Project;
use crate::sources::Sources;
use crate::text::{fill, joined, lines, literal};
use crate::{images, nodes, timing, usage};

pub(crate) const START: &str = "1-start.rhai";

/// The text of a file in `templates`, with the values of its placeholders.
macro_rules! template {
    ($file:literal $(, $name:ident = $value:expr)* $(,)?) => {
        fill(
            include_str!(concat!("../templates/", $file, ".in")),
            &[$((stringify!($name), $value.to_string().as_str())),*],
        )
    };
}

pub(crate) struct Suite<'a> {
    pub application: &'a Application<'a>,
    pub project: &'a Project,
    pub sources: &'a Sources,
    pub images: &'a Map<String, Value>,
    pub stand_ins: Vec<Value>,
}

impl Suite<'_> {
    /// Paths in the folder of the tests, and texts. A test that would have nothing to do is left out.
    ///
    /// Tests are numbered, so that the first to fail is the simplest that shows an error.
    pub fn files(&self) -> Vec<(&'static str, String)> {
        let mut files = vec![(START, self.start()), ("2-network.rhai", template!("network.rhai"))];
        if self.application.rolling().next().is_some() {
            let stuck = timing::bad_release(self.application);
            files.push(("3-rollout.rhai", template!("rollout.rhai")));
            files.push(("4-drain.rhai", template!("drain.rhai")));
            files.push(("5-bad-release.rhai", template!("bad-release.rhai", stuck = stuck)));
            files.push(("lib/bad-release.yaml", self.bad_patch()));
            // A saved cluster shows where its pods really are.
            if !self.project.sets_any(&["from"]) {
                files.push(("6-crowding.rhai", template!("crowding.rhai")));
            }
        }

        files.push(("lib/app.rhai", self.library()));
        if !self.stand_ins.is_empty() {
            files.push(("lib/cluster.yaml", template!("cluster.yaml", objects = documents(&self.stand_ins))));
        }
        if self.has_file_of_images() {
            files.push(("lib/images.yaml", images::yaml(self.images)));
        }
        files
    }

    fn library(&self) -> String {
        template!(
            "app.rhai",
            cluster = self.cluster(),
            prepare = only_if(!self.stand_ins.is_empty(), kubectl("apply -f lib/cluster.yaml")),
            manifests = lines(self.sources.entries.iter().map(|entry| format!("{entry},"))),
        )
    }

    /// The keys of `cluster(…)`. What the project's file sets is left to it.
    fn cluster(&self) -> String {
        let mut keys = vec!["kube_proxy: true,".to_owned()];
        if !self.project.sets_any(&["metrics_server"]) {
            keys.push(
                "metrics_server: #{ installed: false }, // `demand` works, and autoscalers get no metrics".to_owned(),
            );
        }
        if !self.project.sets_any(&["kubelet"]) {
            keys.push("kubelet: #{ sandbox: \"3s\" }, // no pod is back before kube-proxy has missed it".to_owned());
        }
        if self.has_file_of_images() {
            keys.push("images: \"lib/images.yaml\",".to_owned());
        }
        if !self.project.sets_any(&["nodes", "from"]) {
            keys.push(array("nodes", &nodes::describe(self.application)));
        }
        lines(keys)
    }

    fn start(&self) -> String {
        let amounts = lines(self.application.rolling().map(|workload| {
            let name = format!("{} -n {}", kind_and_name(workload.object), namespace(workload.object));
            format!("{}: \"{}Mi\",", literal(&name), usage::memory_of_pod(workload))
        }));
        let can_demand = self.project.cluster.get("metrics_server") != Some(&Value::Bool(false));

        template!(
            "start.rhai",
            memory = only_if(can_demand && !amounts.is_empty(), template!("memory.rhai", amounts = amounts)),
            cpu = usage::cpu_of_request(self.application),
        )
    }

    fn bad_patch(&self) -> String {
        let mut exceptions = BTreeSet::new();
        for container in self.application.rolling().flat_map(|workload| workload.containers()) {
            let key = |annotation: &str| literal(&format!("wavetank.dev/{annotation}.{}", text(container, "/name")));
            let would_flap = present(container, "/livenessProbe") && !present(container, "/readinessProbe");
            if would_flap {
                exceptions
                    .insert(format!("{}: ok # or it would be ready by chance, between restarts", key("liveness")));
            }
            if would_flap || present(container, "/startupProbe") {
                exceptions.insert(format!("{}: 0s # to pass its first probe", key("listens-after")));
            }
        }
        template!("bad-release.yaml", exceptions = lines(exceptions))
    }

    fn has_file_of_images(&self) -> bool {
        !self.images.is_empty() && !self.project.takes_images()
    }
}

fn kubectl(command: &str) -> String {
    format!("kubectl({});", literal(command))
}

/// An entry of a map, with a line for each item.
fn array(key: &str, items: &[String]) -> String {
    format!("{key}: [\n{}\n],", lines(items.iter().map(|item| format!("    {item},"))))
}

fn documents<'a>(objects: impl IntoIterator<Item = &'a Value>) -> String {
    joined(objects.into_iter().map(api::yaml_out::yaml), "---\n")
}

fn only_if(is_needed: bool, text: String) -> String {
    if is_needed { text } else { String::new() }
}
