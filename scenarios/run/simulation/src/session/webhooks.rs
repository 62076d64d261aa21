//! The servers behind webhooks: faults of scripted ones, and the calls of those that the host has.

use std::collections::BTreeMap;

use diagnostics::Diagnostic;
use wavetank_engine::apiserver::webhooks::WebhookTrouble;
use wavetank_engine::faults::Fault;
use wavetank_engine::kernel::Duration;
use wavetank_engine::objects::Name;
use wavetank_engine::protocol::webhook::{Post, Posted};

use super::{Nanos, Session};
use crate::spec::webhooks::full_name;
use crate::{duration, hints};

impl Session {
    /// From now on calls of webhooks with this URL wait for [`Session::answer_webhook`]. The session calls nothing.
    pub fn host_webhook(&mut self, url: &str) {
        self.world.host_webhook(url);
    }

    /// Takes the new calls of such URLs, by their numbers.
    pub fn take_webhook_calls(&mut self) -> BTreeMap<u64, Post> {
        self.world.take_webhook_calls()
    }

    /// Gives such a call its result; false if no call with this number waits for one.
    pub fn answer_webhook(&mut self, number: u64, result: Posted) -> bool {
        self.world.answer_webhook(number, result)
    }

    /// The full name of a webhook's server, if it exists.
    fn webhook_named(&self, name: &str) -> Result<Name, Diagnostic> {
        let full = full_name(name);
        let servers = &self.world.setup().webhook_servers;
        if let Some(server) = servers.iter().find(|server| *server.name == *full) {
            return Ok(server.name.clone());
        }
        let known = servers.iter().map(|server| server.name.trim_end_matches(".wavetank.dev"));
        let hint = hints::did_you_mean(name, known).unwrap_or_default();
        Err(Diagnostic::new(format!("there is no webhook `{name}`; create one with webhook(name, #{{ … }})"))
            .with_plain_hint(hint))
    }

    fn trouble_webhook(&mut self, name: &str, trouble: WebhookTrouble, fault: &str) -> Result<(), Diagnostic> {
        let full = self.webhook_named(name)?;
        self.replace(|part| matches!(part, Fault::Webhook { name: other, .. } if *other == full));
        self.begin_fault_of(&[&format!("webhook/{name}")], fault, vec![Fault::Webhook { name: full, trouble }]);
        Ok(())
    }

    /// Stops the server of a webhook: its connections are refused. The result is a line for the transcript.
    ///
    /// # Errors
    /// There is no such webhook.
    pub fn webhook_down(&mut self, name: &str) -> Result<String, Diagnostic> {
        self.trouble_webhook(name, WebhookTrouble::Down, &format!("webhook/{name} down"))?;
        Ok(format!("webhook/{name} is down"))
    }

    /// Delays each answer of a webhook's server.
    ///
    /// # Errors
    /// There is no such webhook.
    pub fn webhook_slow(&mut self, name: &str, latency: Nanos) -> Result<String, Diagnostic> {
        let trouble = WebhookTrouble::Slow(Duration::from_nanos(latency));
        let text = duration::text(latency);
        self.trouble_webhook(name, trouble, &format!("webhook/{name} slow ({text})"))?;
        Ok(format!("webhook/{name} takes {text} for each answer"))
    }

    /// Ends the faults of a webhook's server.
    ///
    /// # Errors
    /// There is no such webhook.
    pub fn webhook_up(&mut self, name: &str) -> Result<String, Diagnostic> {
        let full = self.webhook_named(name)?;
        self.world.trouble_webhook(&full, WebhookTrouble::None);
        self.world.mended(|part| matches!(part, Fault::Webhook { name: other, .. } if *other == full));
        Ok(format!("webhook/{name} works again"))
    }
}
