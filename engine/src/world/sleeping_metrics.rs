//! If only outcomes count: wakes scrapes and HorizontalPodAutoscalers for what they do not watch.

use super::World;
use super::rest::Part;
use addons::metrics_server::MetricsEvent;
use controllers::ControllerManager;
use kernel::Endpoint;
use protocol::client::Agent;
use protocol::event::{Effects, Event, Queued};

impl World {
    /// A component has handled an event, which may have changed what pods use.
    #[inline]
    pub(super) fn wake_metrics(&mut self, after: Endpoint) {
        if self.metrics_server.is_some() && self.setup.outcomes_only {
            self.follow_usage(after);
        }
    }

    #[inline(never)]
    fn follow_usage(&mut self, after: Endpoint) {
        let Some(server) = &mut self.metrics_server else { return };
        if let Endpoint::Kubelet(node) = after
            && let Some(kubelet) = self.kubelets.get(node as usize)
        {
            server.notice_kubelet(node, kubelet.pods_version(), self.now, &self.setup);
        }

        let changed = server.take_changed_pods();
        if let Some(at) = server.restart_timer(self.now) {
            self.push(at, Endpoint::Outside, Queued::to_any(Event::MetricsServer(MetricsEvent::Scrape), self.cause));
        }
        if !changed.is_empty() {
            self.tell_managers(|manager, out| changed.iter().for_each(|pod| manager.usage_changed(pod.meta(), out)));
        }
    }

    /// A part is about to fail. Scrapes or the requests of autoscalers may fail with it.
    pub(super) fn disturb_metrics(&mut self, part: Part) {
        match (part, &mut self.metrics_server) {
            (Part::ControlPlane, _) => self.wake_autoscalers(),
            (Part::Client(Endpoint::Kubelet(_)), Some(server)) => {
                server.need_scrape(self.now);
                self.wake_metrics(Endpoint::Outside);
            }
            _ => {}
        }
    }

    /// A key of a controller is due. It falls asleep only while its process and its requests meet no trouble.
    pub(super) fn allow_sleep(&mut self, manager: u8, controller: Agent) {
        let allow = match controller {
            Agent::HorizontalPodAutoscaler => ControllerManager::let_autoscalers_sleep,
            Agent::DeploymentController => ControllerManager::let_rechecks_rest,
            _ => return,
        };

        let may_sleep = self.may_rest(Endpoint::ControllerManager(manager));
        allow(&mut self.controller_managers[usize::from(manager)], may_sleep);
    }

    pub(super) fn wake_autoscalers(&mut self) {
        if self.setup.outcomes_only {
            self.tell_managers(ControllerManager::wake_autoscalers);
        }
    }

    pub(super) fn tell_managers(&mut self, tell: impl Fn(&mut ControllerManager, &mut Effects)) {
        for number in 0..self.controller_managers.len() {
            let to = Endpoint::ControllerManager(number as u8);
            self.pass(to, self.cause, |world, out| tell(&mut world.controller_managers[number], out));
        }
    }
}
