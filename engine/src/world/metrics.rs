//! Connects the metrics server to the world: owners of pods, reachable kubelets, and the load that scripts set.

use std::sync::Arc;

use super::World;
use super::assumptions::Checks;
use crate::store::Store;
use addons::metrics_server::demand::Demand;
use addons::metrics_server::{MetricsEvent, MetricsServer, RESOLUTION, Target};
use apiserver::ApiServerEvent;
use kernel::{Duration, Endpoint};
use objects::{ContainerState, Key, Kind, Object};
use protocol::custom_metrics::{Query, Series};
use protocol::event::{Effects, Event, Queued};
use protocol::metrics::PodChange;
use protocol::process::Process;

impl World {
    /// Sets the demand on a pod, or on the pods of a controller. False without a metrics server: the demand would have
    /// no effect.
    pub fn set_demand(&mut self, target: Target, demand: Demand) -> bool {
        let now = self.now;
        let setup = self.setup.clone();
        let Some(server) = &mut self.metrics_server else { return false };
        self.causes.remember_demand(&target, self.cause);
        server.set_demand(target, demand, now, &setup);
        self.notice_demands();
        self.wake_metrics(Endpoint::Outside);
        true
    }

    /// Lets the kubelets measure the use of their pods from now on, as demands need. No client can read it, unless a
    /// metrics server is installed.
    pub fn measure_usage(&mut self) {
        if self.metrics_server.is_some() {
            return;
        }
        let setup = Arc::make_mut(&mut self.setup);
        (setup.metrics_server, setup.installs_metrics_server) = (Some(RESOLUTION), false);
        self.metrics_server = Some(MetricsServer::new(RESOLUTION).into());

        let kinds = self.extensions.kinds.clone();
        for pod in self.objects(Kind::Pod) {
            let name = pod.as_pod().and_then(|pod| pod.node.as_ref());
            if let Some(node) = self.setup.nodes.iter().position(|spec| Some(&spec.name) == name) {
                self.measure_adopted(node as u32, &pod, &kinds);
            }
        }
        self.push(self.now, Endpoint::Outside, Queued::to_any(Event::MetricsServer(MetricsEvent::Scrape), self.cause));
    }

    /// Replaces what faults use in the pods of a target, on top of their demand. Containers hold the memory at once.
    pub fn set_stress(&mut self, target: &Target, stress: &[Demand]) {
        self.measure_usage();
        self.causes.remember_demand(target, self.cause);
        self.metrics_server.iter_mut().for_each(|server| server.set_stress(target, stress, self.now, &self.setup));
        self.notice_demands();
        self.wake_metrics(Endpoint::Outside);
        self.exchange_usage(self.cause);
    }

    /// See [`MetricsServer::find_demand`].
    pub fn find_demand(&self, target: &Target) -> Option<(&Demand, kernel::Instant, u64)> {
        self.metrics_server.as_ref()?.find_demand(target)
    }

    /// Sets the demand that a saved cluster has measured. Its memory is shown, but does not count against limits.
    pub fn set_saved_demand(&mut self, target: &Target, demand: Demand) {
        self.set_demand(target.clone(), demand);
        self.metrics_server.iter_mut().for_each(|server| server.mark_as_saved(target));
    }

    /// Sets a series of a custom or external metric, whose curve begins now.
    pub fn set_custom_metric(&mut self, series: &Series) {
        let now = self.now;
        self.controller_managers.iter_mut().for_each(|manager| manager.custom_metrics().set(series.clone(), now));
        self.wake_autoscalers();
    }

    /// Sets what an autoscaler of a saved cluster goes on reading. [1/1000 of the metric's unit]
    pub fn set_saved_metric(&mut self, query: &Query, value: i64) {
        self.controller_managers
            .iter_mut()
            .for_each(|manager| manager.custom_metrics().set_saved(query.clone(), value));
        self.wake_autoscalers();
    }

    /// Whether a metrics server answers. Where it runs in a pod, that has to be ready.
    pub fn serves_metrics(&self) -> bool {
        let service = Key::new("kube-system", "metrics-server");
        let in_pod = self.setup.like.is_some() || !self.setup.installs_metrics_server;
        self.metrics_server.is_some() && (!in_pod || !self.view().endpoints(&service, None).is_empty())
    }

    pub(super) fn start_metrics_server(&mut self) {
        if let Some(server) = &self.metrics_server {
            let first = server.first_scrape(&self.setup);
            let event = Event::MetricsServer(MetricsEvent::Scrape);
            self.push(first, Endpoint::Outside, Queued::to_any(event, self.cause));
        }
    }

    pub(super) fn metrics_event(&mut self, event: MetricsEvent, out: &mut Effects) {
        if let MetricsEvent::Query { server, id, .. } | MetricsEvent::Usage { server, id, .. } = &event
            && !self.serves_metrics()
        {
            let server = *server;
            let answer = ApiServerEvent::Aggregated { id: *id, value: None };
            return out.send(Endpoint::ApiServer(server), Duration::ZERO, Event::ApiServer(server, answer));
        }
        if let MetricsEvent::Query { which, nodes: false, .. } = &event
            && let (namespace, Some(labels)) = &**which
        {
            Checks::of(self).check_measured(namespace, labels);
        }
        let Some(mut server) = self.metrics_server.take() else { return };
        server.skip_scrapes(self.now);
        let mut unchecked = None;
        if self.setup.outcomes_only && matches!(event, MetricsEvent::Query { nodes: false, .. }) {
            server.catch_up_all(&self.setup);
        }
        let is_scrape = matches!(event, MetricsEvent::Scrape);
        let changed = if let MetricsEvent::Changed(it) = &event { Some((it.node, it.object.meta().uid)) } else { None };
        match event {
            MetricsEvent::Scrape => {
                let answers = |node| {
                    let process = Process::Kubelet(node);
                    self.processes.running(process) && !self.is_hanging(process) && !self.is_cut_from_api(node)
                };
                server.scrape(answers, &self.setup, out);
            }
            MetricsEvent::Changed(change) => {
                let owners = self.owners(&change.object);
                server.changed(*change, owners, self.now, &self.setup);
            }
            MetricsEvent::Query { server: from, id, nodes: true, .. } => {
                let nodes = (0..).zip(&self.setup.nodes).filter(|(node, _)| {
                    let process = Process::Kubelet(*node);
                    self.processes.running(process) && !self.is_hanging(process)
                });
                server.answer_nodes(from, id, nodes.map(|(node, spec)| (node, &spec.name)), &self.setup, out);
            }
            MetricsEvent::Query { server: from, id, which, .. } => server.answer(from, id, &which, &self.setup, out),
            MetricsEvent::Usage { server: from, id, which } => {
                let (pods, have_demands) = server.read_usage(&which, &self.setup);
                unchecked = (!have_demands).then_some(which);
                let answer = ApiServerEvent::Usage { id, pods };
                out.send(Endpoint::ApiServer(from), Duration::ZERO, Event::ApiServer(from, answer));
            }
        }
        self.metrics_server = Some(server);
        if let Some((namespace, Some(labels))) = unchecked.as_deref() {
            Checks::of(self).check_measured(namespace, labels);
        }
        if is_scrape {
            self.exchange_usage(out.cause());
        } else if let Some((node, pod)) = changed.filter(|(node, pod)| self.may_compute(*node, *pod)) {
            self.measure_programs(node, pod);
        }
    }

    pub(super) fn machine_lost(&mut self, node: u32) {
        if let Some(server) = &mut self.metrics_server {
            server.lost(node, self.now, &self.setup);
        }
        self.wake_metrics(Endpoint::Outside);
    }

    /// Measures a pod that runs already when the cluster starts.
    pub(super) fn measure_adopted(&mut self, node: u32, object: &Arc<Object>, custom_kinds: &[Kind]) {
        let (Some(pod), true) = (object.as_pod(), self.metrics_server.is_some()) else { return };
        let started = pod.status.containers.iter().filter_map(|container| match container.state {
            ContainerState::Running { started } => Some(self.setup.at_wall(started)),
            _ => None,
        });
        let change = PodChange { node, object: object.clone(), started: started.max(), ready: pod.ready() };
        let owners = owners_among(self.store(), object, custom_kinds);
        if let Some(server) = &mut self.metrics_server {
            server.changed(change, owners, self.now, &self.setup);
        }
    }

    /// The object itself, its controller, the controller's controller, and a custom resource above that.
    pub(super) fn owners(&self, object: &Object) -> Vec<Target> {
        owners_among(self.store(), object, &self.extensions.kinds)
    }
}

pub(super) fn owners_among(store: Store<'_>, object: &Object, custom_kinds: &[Kind]) -> Vec<Target> {
    let controller = |object: &Object| {
        let meta = object.meta();
        let owner = meta.controller()?;
        let kind = controllers::caches::kind_named(&owner.api_version, &owner.kind, custom_kinds);
        let key = Key { namespace: meta.namespace.clone(), name: owner.name.clone() };
        Some((kind.or_else(|| Kind::from_name(&owner.kind))?, key))
    };
    let above = |(kind, key): &Target| controller(&*store.stored(*kind, key)?);

    let first = controller(object);
    let second = first.as_ref().and_then(above);
    let third = second.as_ref().filter(|_| !custom_kinds.is_empty()).and_then(above);
    let third = third.filter(|(kind, _)| kind.definition().is_some());
    [Some((object.kind(), object.key())), first, second, third].into_iter().flatten().collect()
}
