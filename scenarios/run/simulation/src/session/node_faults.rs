//! Faults of image registries and whole nodes: images that cannot be pulled, node pressure, graceful shutdown; also
//! static pods.

use std::collections::BTreeMap;

use diagnostics::Diagnostic;
use serde_json::Value;
use wavetank_engine::faults::Fault;
use wavetank_engine::kernel::{Duration, Endpoint};
use wavetank_engine::kubelet::{Amount, Signal, read_static_pod};
use wavetank_engine::objects::Name;
use wavetank_engine::process::Process;
use wavetank_engine::registry::{Registries, Scope, Trouble, full_name};

use super::Session;
use super::endings::Part;
use super::places::{KUBELET, NODE, is_plain_node};

impl Session {
    /// Begins a fault of all registries, one host, or one image.
    pub fn registry_fault(&mut self, name: Option<&str>, trouble: Trouble) -> String {
        let scope = scope(name);
        let subject = registry(name, &scope);
        let fault = match trouble {
            Trouble::Silent => format!("{subject} unreachable (i/o timeout)"),
            Trouble::Refuses => format!("{subject} unreachable (connection refused)"),
            Trouble::Slow(bytes) if bytes >= 1_000_000 => format!("{subject} slow ({} MB/s)", bytes as f64 / 1e6),
            Trouble::Slow(bytes) => format!("{subject} slow ({} kB/s)", bytes as f64 / 1e3),
            Trouble::Limited(pulls) => format!("{subject} limited ({pulls} pulls a minute)"),
            Trouble::Lacks => format!("the registry has no image {}", name.unwrap_or_default()),
        };
        self.replace(|part| {
            let Fault::Registry { scope: other, trouble: now } = part else { return false };
            *other == scope && Registries::same_sort(*now, trouble)
        });
        self.begin_fault_of(&[], &fault, vec![Fault::Registry { scope, trouble }]);
        fault
    }

    /// Ends the faults of a registry; without a name, those of all.
    pub fn registry_up(&mut self, name: Option<&str>) -> String {
        let scope = scope(name);
        self.world.registries_mut().mend(&scope);
        self.world.mended(
            |part| matches!(part, Fault::Registry { scope: other, .. } if scope == Scope::All || *other == scope),
        );
        let verb = if scope == Scope::All { "work" } else { "works" };
        format!("{} {verb} again", registry(name, &scope))
    }

    pub(super) fn shut_down_node(&mut self, index: u32) -> Result<String, Diagnostic> {
        let name = self.world.setup().nodes.get(index as usize).map(|spec| spec.name.clone()).unwrap_or_default();
        if !self.world.is_running(Process::Kubelet(index)) {
            return Err(Diagnostic::new(format!("the kubelet of `{name}` is not running, so it cannot stop its pods"))
                .with_plain_hint(format!("use crash(\"{NODE}{name}\")")));
        }
        let grace = self.world.setup().kubelet.shutdown_grace;
        let machine = format!("{NODE}{name}");
        self.begin_fault_of(&[&machine], &format!("shutdown of {machine}"), vec![Fault::ShutDown(index)]);
        let grace = match grace == Duration::ZERO {
            true => "at once: its kubelet has no shutdown_grace_period".to_owned(),
            false => format!("its pods have {} to stop", crate::duration::text(grace.as_nanos())),
        };
        Ok(format!("{NODE}{name} shuts down, {grace}"))
    }

    /// Takes back one call of [`Session::remove_static_pod`]; `None` if the manifest has been put back since.
    pub(super) fn end_removal(&mut self, number: u64) -> Option<String> {
        let ((node, file), _) = self.endings.removed.iter().find(|(_, removal)| **removal == number)?;
        let node = self.world.setup().nodes.get(*node as usize)?.name.clone();
        let file = file.clone();
        self.restore_static_pod(&node, file.strip_suffix(".yaml")?).ok()
    }

    /// A manifest is in its place again.
    fn forget_removal(&mut self, node: u32, file: Name) {
        if let Some(number) = self.endings.removed.remove(&(node, file)) {
            self.end_fault_of(Part::Removal(number));
        }
    }

    /// The index and name of a node; `node/worker-1` is `worker-1`.
    pub(super) fn node(&self, name: &str) -> Result<(u32, Name), Diagnostic> {
        let name = name.strip_prefix(NODE).unwrap_or(name);
        match self.endpoint(name)? {
            Endpoint::Kubelet(index) => Ok((index, name.into())),
            _ => Err(format!("`{name}` is not a node").into()),
        }
    }

    /// Reduces what is available of some resources of a node.
    ///
    /// # Errors
    /// When there is no such node.
    pub fn node_pressure(&mut self, node: &str, left: &BTreeMap<Signal, Amount>) -> Result<String, Diagnostic> {
        let (index, name) = self.node(node)?;
        self.replace(|part| matches!(part, Fault::Pressure { node, .. } if *node == index));
        if left.is_empty() {
            self.world.mended(|part| matches!(part, Fault::Pressure { node, .. } if *node == index));
            self.world.set_pressure(index, left);
            return Ok(format!("{name} has enough resources again"));
        }
        let texts: Vec<String> =
            left.iter().map(|(signal, amount)| format!("{} {}", signal.name(), amount.text())).collect();
        let fault = format!("pressure on {name} ({})", texts.join(", "));
        self.begin_fault_of(&[&name], &fault, vec![Fault::Pressure { node: index, left: left.clone() }]);
        Ok(fault)
    }

    /// Takes the pod network from a node, or from a group of them.
    ///
    /// # Errors
    /// When there is no such node.
    pub fn pod_network_down(&mut self, name: &str) -> Result<String, Diagnostic> {
        let places = self.endpoints(name.strip_prefix(NODE).unwrap_or(name))?;
        let part = |place| if let Endpoint::Kubelet(node) = place { Some(Fault::PodNetwork(node)) } else { None };
        let parts: Option<Vec<Fault>> = places.into_iter().map(part).collect();
        let fault = format!("no pod network on {name}");
        self.begin_fault_of(&[name], &fault, parts.ok_or_else(|| format!("`{name}` is not a node"))?);
        Ok(fault)
    }

    /// Shuts down `node/worker-1`, or each node of a group, gracefully.
    ///
    /// # Errors
    /// When there is no such node, or its kubelet does not run.
    pub fn shut_down(&mut self, name: &str) -> Result<String, Diagnostic> {
        if is_plain_node(self, name) {
            let forms = format!(
                "write \"{NODE}{name}\" for the whole machine, or terminate(\"{KUBELET}{name}\") for only its kubelet"
            );
            return Err(Diagnostic::new(format!("`{name}` could be the machine or its kubelet")).with_plain_hint(forms));
        }

        let mut texts = Vec::new();
        for place in self.endpoints(name)? {
            let Endpoint::Kubelet(node) = place else { return Err(format!("`{name}` is not a node").into()) };
            texts.push(self.shut_down_node(node)?);
        }
        Ok(texts.join("\n"))
    }

    pub fn static_pod(&mut self, node: &str, manifest: &Value) -> Result<String, Diagnostic> {
        let (index, name) = self.node(node)?;
        let pod =
            read_static_pod(manifest).map_err(|why| format!("this is not the manifest of a static pod: {why}"))?;
        let file = format!("{}.yaml", pod.metadata.name.as_deref().unwrap_or_default());
        self.world.set_static_pod(index, &file.as_str().into(), Some(&pod));
        self.forget_removal(index, file.as_str().into());
        Ok(format!("static pod on {name}: {MANIFESTS}{file}"))
    }

    /// Moves a manifest back into the static pod directory of a node.
    ///
    /// # Errors
    /// When there is no such node, or no such manifest was moved away.
    pub fn restore_static_pod(&mut self, node: &str, pod: &str) -> Result<String, Diagnostic> {
        let (index, name) = self.node(node)?;
        let file: Name = format!("{pod}.yaml").into();
        self.forget_removal(index, file.clone());
        match self.world.move_static_pod(index, &file, false) {
            true => Ok(format!("static pod on {name}: {MANIFESTS}{file}")),
            false => Err(Diagnostic::new(format!(
                "the static pod {file} was not removed from {MANIFESTS} on {name}, so it cannot be restored"
            ))),
        }
    }

    /// Moves a manifest out of the static pod directory of a node.
    ///
    /// # Errors
    /// When there is no such node or manifest.
    pub fn remove_static_pod(&mut self, node: &str, pod: &str) -> Result<String, Diagnostic> {
        let (index, name) = self.node(node)?;
        let file: Name = format!("{pod}.yaml").into();
        match self.world.set_static_pod(index, &file, None) {
            true => {
                let number = self.start_part(Part::Removal, &format!("static pod {pod} removed from {name}"));
                self.endings.removed.insert((index, file.clone()), number);
                Ok(format!("static pod removed from {name}: {MANIFESTS}{file}"))
            }
            false => Err(Diagnostic::new(format!("there is no {MANIFESTS}{file} on {name}"))
                .with_plain_hint(format!("put one there with static_pod(\"{name}\", …)"))),
        }
    }
}

/// The registries that a fault concerns, as a subject.
fn registry(whose: Option<&str>, scope: &Scope) -> String {
    match (whose, scope) {
        (Some(image), Scope::Image(_)) => format!("registry of {image}"),
        (Some(host), _) => format!("registry {host}"),
        (None, _) => "all registries".to_owned(),
    }
}

const MANIFESTS: &str = "/etc/kubernetes/manifests/";

/// The scope that a name means: a host such as `ghcr.io` or `localhost:5000`, else an image.
fn scope(name: Option<&str>) -> Scope {
    let Some(name) = name else { return Scope::All };
    let host = name.split(':').next().unwrap_or_default();
    match !name.contains('/') && (host.contains('.') || host == "localhost") {
        true => Scope::Host(name.into()),
        false => Scope::Image(full_name(name).into()),
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::session::Overrides;

    fn session() -> Session {
        Session::create(&json!({"nodes": 2}), &Overrides::default()).unwrap_or_else(|error| panic!("{error}"))
    }

    fn faults(session: &Session) -> Vec<&str> {
        session.world().faults().collect()
    }

    #[test]
    fn a_name_is_a_host_or_an_image() {
        assert_eq!(scope(Some("ghcr.io")), Scope::Host("ghcr.io".into()));
        assert_eq!(scope(Some("localhost:5000")), Scope::Host("localhost:5000".into()));
        assert_eq!(scope(Some("nginx:1.25")), Scope::Image("docker.io/library/nginx:1.25".into()));
        assert_eq!(scope(Some("ghcr.io/a/b:1")), Scope::Image("ghcr.io/a/b:1".into()));
    }

    #[test]
    fn faults_replace_their_like_and_end() {
        let mut session = session();
        session.registry_fault(None, Trouble::Slow(50_000));
        session.registry_fault(None, Trouble::Slow(2_000_000));
        session.registry_fault(Some("ghcr.io"), Trouble::Silent);
        assert_eq!(faults(&session), ["all registries slow (2 MB/s)", "registry ghcr.io unreachable (i/o timeout)"]);
        session.registry_up(Some("ghcr.io"));
        let left = BTreeMap::from([(Signal::Memory, Amount::Of(50 << 20))]);
        assert!(
            session.node_pressure("node/worker-1", &left).is_ok() && session.node_pressure("etcd-0", &left).is_err()
        );
        assert_eq!(faults(&session), ["all registries slow (2 MB/s)", "pressure on worker-1 (memory.available 50Mi)"]);
        session.heal();
        assert!(faults(&session).is_empty());
    }

    #[test]
    fn a_shutdown_is_a_fault_until_the_node_boots() {
        let mut session = session();
        assert!(session.shut_down("node/worker-1").is_ok_and(|said| said.contains("at once")));
        assert_eq!(faults(&session), ["shutdown of node/worker-1"]);
        assert!(session.shut_down("node/worker-1").is_err_and(|why| why.to_string().contains("is not running")));
        assert!(session.restart("node/worker-1").is_ok());
        assert!(faults(&session).is_empty());
    }

    #[test]
    fn a_manifest_is_put_and_taken_away() {
        let mut session = session();
        let pod = json!({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "a"}, "spec": {"containers": [{"name": "a", "image": "a:1"}]}});
        assert_eq!(
            session.static_pod("worker-1", &pod),
            Ok("static pod on worker-1: /etc/kubernetes/manifests/a.yaml".to_owned())
        );
        assert!(session.remove_static_pod("worker-1", "a").is_ok());
        assert!(
            session
                .remove_static_pod("worker-1", "a")
                .is_err_and(|why| why.to_string().contains("static_pod(\"worker-1\", …)"))
        );
        assert!(session.static_pod("worker-1", &json!({"kind": "Pod"})).is_err());
    }
}
