//! Informs components about kinds that CustomResourceDefinitions add or remove.
//!
//! Real API servers watch definitions and webhook configurations from their start, and real controllers poll discovery.
//! Here both are notified when something changes, so that a cluster without extensions has no cost.

use std::sync::Arc;

use super::World;
use apiserver::ApiServerEvent;
use apiserver::webhooks::{WebhookServer, WebhookTrouble};
use controllers::ControllerManagerEvent;
use objects::custom::Defined;
use objects::{Kind, Name};
use protocol::event::Event;

#[derive(Clone, Debug)]
pub(super) struct Extensions {
    /// Kinds of extensions that are in use, such as CustomResourceDefinitions.
    begun: Vec<Kind>,
    /// Kinds that definitions add.
    pub(super) kinds: Arc<[Kind]>,
    /// The groups and versions of APIServices that are not available.
    unavailable: Arc<[Name]>,
    /// Whether CSINodes were saved with limits, or a client has asked for that kind.
    pub(super) has_csi_nodes: bool,
    /// Like `has_csi_nodes`, for DeviceClasses and ResourceSlices.
    pub(super) has_devices: bool,
}

impl Default for Extensions {
    fn default() -> Self {
        Extensions {
            begun: Vec::new(),
            kinds: Arc::new([]),
            unavailable: Arc::new([]),
            has_csi_nodes: false,
            has_devices: false,
        }
    }
}

impl Extensions {
    /// What autoscalers read only in clusters that have it.
    pub(super) fn list_kinds_for_autoscalers(&self) -> impl Iterator<Item = Kind> {
        let of_devices = self.has_devices.then_some([Kind::DEVICE_CLASS, Kind::RESOURCE_SLICE, Kind::ResourceClaim]);
        self.has_csi_nodes.then_some(Kind::CSI_NODE).into_iter().chain(of_devices.into_iter().flatten())
    }
}

impl World {
    /// Notifies the other components after an event of an API server, if it changed the extensions.
    pub(super) fn publish_extensions(&mut self, server: u8) {
        let Some(one) = self.apiservers.get_mut(usize::from(server)) else { return };
        let begun = one.take_begun();
        let kinds = one.take_kinds();
        if let Some(groups) = one.take_unavailable() {
            self.extensions.unavailable = groups;
            (0..self.setup.controller_managers).for_each(|manager| self.announce_unavailable(manager));
        }
        if let Some(kind) = begun.filter(|kind| !self.extensions.begun.contains(kind)) {
            self.extensions.begun.push(kind);
            self.extensions.has_csi_nodes |= kind == Kind::CSI_NODE;
            self.extensions.has_devices |= kind == Kind::DEVICE_CLASS || kind == Kind::RESOURCE_SLICE;
            // A scheduler learns of that with its next event.
            self.wake_elections();
            for other in (0..self.setup.api_servers).filter(|other| *other != server) {
                self.now_at(Event::ApiServer(other, ApiServerEvent::Extend(kind)), self.cause);
            }
        }
        if let Some(kinds) = kinds.filter(|kinds| *kinds != self.extensions.kinds) {
            self.extensions.kinds = kinds.clone();
            for manager in 0..self.setup.controller_managers {
                let event = ControllerManagerEvent::Discovered(kinds.clone());
                self.now_at(Event::ControllerManager(manager, event), self.cause);
            }
        }
    }

    /// Notifies a process that has just started of the present extensions.
    pub(super) fn announce_extensions(&mut self, started: &Event) {
        if let Event::ControllerManager(manager, _) = started
            && !self.extensions.unavailable.is_empty()
        {
            self.announce_unavailable(*manager);
        }
        match started {
            Event::ApiServer(server, ApiServerEvent::Start) => {
                for kind in self.extensions.begun.clone() {
                    self.now_at(Event::ApiServer(*server, ApiServerEvent::Extend(kind)), self.cause);
                }
            }
            Event::ControllerManager(manager, ControllerManagerEvent::Start) if !self.extensions.kinds.is_empty() => {
                let event = ControllerManagerEvent::Discovered(self.extensions.kinds.clone());
                self.now_at(Event::ControllerManager(*manager, event), self.cause);
            }
            _ => {}
        }
    }

    /// What a client's discovery reports while APIServices are not available.
    pub fn error_of_discovery(&self) -> Option<String> {
        protocol::api_clients::discovery_error(&self.extensions.unavailable)
    }

    fn announce_unavailable(&mut self, manager: u8) {
        let event = ControllerManagerEvent::Unavailable(self.extensions.unavailable.clone());
        self.now_at(Event::ControllerManager(manager, event), self.cause);
    }

    /// Adds the program behind a webhook, or replaces it.
    pub fn add_webhook_server(&mut self, server: WebhookServer) {
        let servers = &mut Arc::make_mut(&mut self.setup).webhook_servers;
        servers.retain(|other| other.name != server.name);
        servers.push(server);
    }

    /// Sets the fault of the program behind a webhook; false if there is none of that name.
    pub fn trouble_webhook(&mut self, name: &str, trouble: WebhookTrouble) -> bool {
        let servers = &mut Arc::make_mut(&mut self.setup).webhook_servers;
        let server = servers.iter_mut().find(|server| &*server.name == name);
        server.map(|server| server.trouble = trouble).is_some()
    }

    /// The kinds that definitions add, as discovery of the first running API server has them.
    pub fn discovery(&self) -> Vec<Arc<Defined>> {
        let kinds = self.apiservers.iter().map(|server| server.custom_kinds().cloned().collect::<Vec<_>>());
        kinds.into_iter().find(|kinds| !kinds.is_empty()).unwrap_or_default()
    }
}
