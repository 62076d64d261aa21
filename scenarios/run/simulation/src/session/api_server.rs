//! What a script sets for the API servers: their size, their certificates, and pods that are their clients.

use std::collections::BTreeMap;

use diagnostics::Diagnostic;
use serde_json::Value;
use wavetank_engine::kernel::Duration;
use wavetank_engine::objects::{Key, Kind};
use wavetank_engine::protocol::capacity::ApiServerSize;
use wavetank_engine::protocol::user::User;
use wavetank_engine::world::CERTIFICATE_LIFETIME;

use super::endings::Part;
use super::{Nanos, Session};
use crate::{duration, kinds, spec};

/// The changes of the API servers' size that have not been ended.
#[derive(Clone, Debug, Default)]
pub(super) struct Resizes {
    /// The size without any of these changes.
    original: ApiServerSize,
    /// The settings of each change, by its number.
    active: BTreeMap<u64, Value>,
}

impl Session {
    /// The uids of the FlowSchema and of the priority level that a request of this user matches.
    pub fn flow_of(&self, user: &str, words: &[String]) -> Vec<String> {
        let user = (!user.is_empty()).then(|| User::parse(user));
        let words: Vec<&str> = words.iter().map(String::as_str).collect();

        // A server that is down has an empty cache.
        let server = self.world.apiservers().iter().find(|server| server.cache().known(Kind::Namespace));
        let uids = server.and_then(|server| server.flow_of(user.as_ref(), &words, self.world.setup()));
        uids.iter().flatten().map(ToString::to_string).collect()
    }

    /// Makes each pod of a target a client of the API. Returns the number of the group, and a description.
    ///
    /// # Errors
    /// When there is no such workload or namespace, or `asked` is wrong.
    pub fn start_api_clients(&mut self, target: &str, asked: &Value) -> Result<(u8, String), Diagnostic> {
        let workload = self.pods_or_controller("api_clients", target)?;
        let custom = self.custom_kinds();
        let spec = spec::api_server::clients(asked, workload, |resource| kinds::kind_of(resource, &custom))?;
        if !spec.namespace.is_empty() {
            self.check_exists("namespace", Kind::Namespace, &Key::new("", &spec.namespace))?;
        }
        let plural = spec.kind.plural();
        let does = match spec.every {
            Some(every) => format!("lists {plural} every {}", duration::text(every.as_nanos())),
            None => format!("keeps a cache of {plural}"),
        };
        let group = self.world.start_api_clients(spec).map_err(|error| error.to_string())?;
        Ok((group, format!("each pod of {target} {does}")))
    }

    /// Changes the size of all API servers at once. Returns a description.
    ///
    /// # Errors
    /// When `size` is wrong.
    pub fn resize_api_servers(&mut self, size: &Value) -> Result<String, Diagnostic> {
        let before = self.world.setup().api_server;
        self.world.resize_api_servers(spec::api_server::size(size, before)?);

        let number = self.start_part(Part::Resize, &describe_size(size));
        let resizes = &mut self.endings.resizes;
        if resizes.active.is_empty() {
            resizes.original = before;
        }
        resizes.active.insert(number, size.clone());
        Ok(describe_size(size))
    }

    /// Takes back one change of the size. The other changes stay, whether they are earlier or later.
    pub(super) fn end_resize(&mut self, number: u64) -> Option<String> {
        let resizes = &mut self.endings.resizes;
        let ended = resizes.active.remove(&number)?;
        let mut size = resizes.original;
        for settings in resizes.active.values() {
            size = spec::api_server::size(settings, size).expect("the settings were valid when they were given");
        }
        self.world.resize_api_servers(size);
        Some(format!("ended: {}", describe_size(&ended)))
    }

    /// Lets the certificates of the control plane expire after this time.
    pub fn expire_certificates(&mut self, after: Nanos) -> Result<String, Diagnostic> {
        if after > CERTIFICATE_LIFETIME.as_nanos() {
            return Err(Diagnostic::new("certificates are valid for at most one year, 8760h"));
        }
        self.world.expire_certificates(Duration::from_nanos(after));
        let number = self.start_part(Part::Expiry, "expiry of the control plane's certificates");
        if let Some(replaced) = self.endings.expiry.replace(number) {
            self.end_fault_of(Part::Expiry(replaced));
        }
        Ok(format!("the certificates of the control plane expire in {}", duration::text(after)))
    }

    /// Does nothing if a later expiry has replaced this one.
    pub(super) fn end_expiry(&mut self, number: u64) -> Option<String> {
        self.endings.expiry.take_if(|latest| *latest == number)?;
        self.world.expire_certificates(CERTIFICATE_LIFETIME);
        Some("the certificates of the control plane are valid for another year".to_owned())
    }
}

fn describe_size(size: &Value) -> String {
    let given = size.as_object().into_iter().flatten();
    let word = |(key, value): (&String, &Value)| format!("{key} {}", value.to_string().trim_matches('"'));
    format!("size of kube-apiserver: {}", given.map(word).collect::<Vec<_>>().join(", "))
}
