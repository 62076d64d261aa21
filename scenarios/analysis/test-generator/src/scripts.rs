//! Fills the templates of the tests.

use std::collections::{BTreeMap, BTreeSet};

use api::json::{name, number, present, text};
use serde_json::{Map, Value};

use crate::application::{Application, is_kind, kind_and_name, namespace, target};
use crate::connections::{Connection, Connections, can_follow_ingresses};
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
    pub fn files(&self, connections: &Connections) -> Vec<(&'static str, String)> {
        let mut files = vec![(START, self.start())];
        if !connections.all.is_empty() || can_follow_ingresses(self.application) {
            files.push(("2-network.rhai", self.network(connections)));
        }
        if self.application.rolling().next().is_some() {
            files.push(("3-rollout.rhai", template!("rollout.rhai")));
            files.push(("4-drain.rhai", template!("drain.rhai")));
            files.push(("5-bad-release.rhai", self.bad_release()));
            files.push(("lib/bad-release.yaml", self.bad_patch()));
        }

        files.push(("lib/app.rhai", self.library()));
        if !self.stand_ins.is_empty() {
            files.push(("lib/cluster.yaml", template!("cluster.yaml", objects = documents(&self.stand_ins))));
        }
        if !connections.stand_ins.is_empty() {
            let objects = documents(connections.namespaces.values().chain(connections.stand_ins.values()));
            files.push(("lib/clients.yaml", template!("clients.yaml", objects = objects)));
        }
        if self.has_file_of_images() {
            files.push(("lib/images.yaml", images::yaml(self.images)));
        }
        files
    }

    fn library(&self) -> String {
        let application = self.application;
        let mut workloads: BTreeMap<&str, Vec<String>> = BTreeMap::new();
        for workload in application.rolling() {
            workloads.entry(namespace(workload.object)).or_default().push(literal(&kind_and_name(workload.object)));
        }
        let services = application.service_ports().into_iter().map(|(service, port)| {
            let name = literal(&application.name_of_port(service, port));
            format!("{name}: #{{ service: {}, port: {} }},", literal(&target(service)), number(port, "/port"))
        });

        let suspend = |job| format!("kubectl(`patch {} -p '{{\"spec\":{{\"suspend\":true}}}}'`);", target(job));
        let suspend = lines(self.cron_jobs().map(suspend));
        let suspend = only_if(!suspend.is_empty(), template!("suspend.rhai", commands = suspend));

        template!(
            "app.rhai",
            workloads = lines(workloads.iter().map(|(namespace, names)| array(&literal(namespace), names))),
            services = lines(services),
            timeout = timing::timeout(application),
            calm = timing::calm(application),
            cluster = self.cluster(),
            prepare = only_if(!self.stand_ins.is_empty(), kubectl("apply -f lib/cluster.yaml")),
            manifests = lines(self.sources.entries.iter().map(|entry| format!("{entry},"))),
            suspend = suspend,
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
        let run_once = |job| kubectl(&format!("create job {}-once --from={}", name(job), target(job)));
        let jobs = lines(self.cron_jobs().map(run_once));
        let demands = lines(self.application.rolling().map(|workload| {
            let memory = usage::memory_of_pod(workload);
            format!("demand({}, #{{ memory_per_pod: \"{memory}Mi\" }});", literal(&target(workload.object)))
        }));
        let can_demand = self.project.cluster.get("metrics_server") != Some(&Value::Bool(false));

        template!(
            "start.rhai",
            jobs = only_if(!jobs.is_empty(), template!("jobs.rhai", commands = jobs)),
            memory = only_if(can_demand && !demands.is_empty(), template!("memory.rhai", demands = demands)),
            cpu = usage::cpu_of_request(self.application),
            liveness = timing::liveness(self.application),
        )
    }

    fn bad_release(&self) -> String {
        let has_stateful_set = self.application.of_kind("StatefulSet").next().is_some();

        template!(
            "bad-release.rhai",
            stuck = timing::bad_release(self.application),
            unstick = only_if(has_stateful_set, template!("unstick.rhai")),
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

    fn network(&self, connections: &Connections) -> String {
        let calls = connections.all.iter().map(|Connection { service, port, client, name }| {
            format!("connect({}, {}, {}, {port});", literal(name), literal(client), literal(service))
        });

        template!(
            "network.rhai",
            clients = only_if(!connections.stand_ins.is_empty(), template!("clients.rhai")),
            connections = lines(calls),
            ingresses = only_if(can_follow_ingresses(self.application), template!("ingresses.rhai")),
        )
    }

    fn cron_jobs(&self) -> impl Iterator<Item = &Value> {
        self.application.workloads.iter().map(|workload| workload.object).filter(|object| is_kind(object, "CronJob"))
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
