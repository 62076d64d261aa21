//! What a script sets for the API servers: their size, and pods that are their clients.

use serde_json::Value;
use wavetank_engine::objects::{Key, Kind};
use wavetank_engine::protocol::user::User;

use super::Session;
use crate::{duration, kinds, spec};

impl Session {
    /// Makes each pod of a target a client of the API. Returns the number of the group, and a description.
    ///
    /// # Errors
    /// When there is no such workload or namespace, or `asked` is wrong.
    pub fn start_api_clients(&mut self, target: &str, asked: &Value) -> Result<(u8, String), String> {
        let (workload, custom) = (self.pods_or_controller("api_clients", target)?, self.custom_kinds());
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

    /// The uids of the FlowSchema and of the priority level that a request of this user matches.
    #[doc(hidden)]
    pub fn flow_of(&self, user: &str, words: &[String]) -> Vec<String> {
        let user = (!user.is_empty()).then(|| User::parse(user));
        let words: Vec<&str> = words.iter().map(String::as_str).collect();

        // A server that is down has an empty cache.
        let server = self.world.apiservers().iter().find(|server| server.cache().known(Kind::Namespace));
        let uids = server.and_then(|server| server.flow_of(user.as_ref(), &words, self.world.setup()));
        uids.iter().flatten().map(ToString::to_string).collect()
    }

    /// Changes the size of all API servers at once. Returns a description.
    ///
    /// # Errors
    /// When `size` is wrong.
    pub fn resize_api_servers(&mut self, size: &Value) -> Result<String, String> {
        self.world.resize_api_servers(spec::api_server::size(size, self.world.setup().api_server)?);
        let given = size.as_object().into_iter().flatten();
        let word = |(key, value): (&String, &Value)| format!("{key} {}", value.to_string().trim_matches('"'));
        Ok(format!("size of kube-apiserver: {}", given.map(word).collect::<Vec<_>>().join(", ")))
    }
}
