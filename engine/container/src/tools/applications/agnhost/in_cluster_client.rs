//! `agnhost inclusterclient`: asks for `/healthz` again and again, and logs a hash of the token that it uses.
//!
//! Models: kubernetes v1.36.2 test/images/agnhost/inclusterclient.

use base64::prelude::{BASE64_URL_SAFE_NO_PAD, Engine};
use kernel::{Duration, Instant};
use sha2::{Digest, Sha256};

use super::command_line::{Given, INT, flag};
use super::reviewing::Log;
use crate::tools::applications::in_cluster::{InCluster, outcome};
use crate::{Program, Step, System, Wait};

#[derive(Clone, Debug, Default)]
pub(super) struct Client {
    /// The time of the next request; `None` before the start.
    next: Option<Instant>,
    /// The request that has no reply yet.
    asked: Option<u64>,
}

impl Program for Client {
    fn resume(&mut self, system: &mut System<'_>) -> Step {
        let seconds = match Given::read(system, &[flag("poll-interval", INT)], 0) {
            Ok(given) => u32::try_from(given.number("poll-interval", 30)).unwrap_or(0),
            Err(code) => return Step::Exit(code),
        };
        if self.next.is_none() {
            klog(system, 'I', "started");
        }
        if let Some(id) = self.asked {
            let Some(reply) = system.reply(id) else { return Step::Wait(Wait::Reply(id)) };
            self.asked = None;
            if let Err(error) = outcome(reply) {
                klog(system, 'E', "status=failed");
                klog(system, 'E', &format!("error checking /healthz: {error}"));
            }
        }
        // The token is read for each request, as the kubelet replaces it.
        let own = match InCluster::of(system) {
            Ok(own) => own,
            Err(error) => {
                system.print_error(format!("err: {error}\n"));
                return Step::Exit(1);
            }
        };
        if seconds == 0 {
            return Step::Wait(Wait::Signal);
        }
        let interval = Duration::from_secs(seconds.into());
        let next = *self.next.get_or_insert(system.now() + interval);
        if system.now() < next {
            return Step::Wait(Wait::Until(next));
        }
        self.next = Some(system.now() + interval);
        klog(system, 'I', "calling /healthz");
        let hash = BASE64_URL_SAFE_NO_PAD.encode(Sha256::digest(format!("salt|{}", own.bearer)));
        klog(system, 'I', &format!("authz_header={hash}"));
        let id = system.ask(own.request("agnhost", "/healthz", None));
        self.asked = Some(id);
        Step::Wait(Wait::Reply(id))
    }

    fn duplicate(&self) -> Box<dyn Program> {
        Box::new(self.clone())
    }
}

fn klog(system: &mut System<'_>, level: char, text: &str) {
    Log::write(system, level, "main.go", text);
}
