//! The image registries as the nodes see them, and their faults.
//!
//! A registry has every image unless a fault says otherwise; the kubelet (`kubelet/image_names.rs`) derives missing
//! images from their names. A fault concerns all registries, one host, or one image: the registry is unreachable or
//! slow, limits pulls per minute (for all nodes together, as behind one address), or lacks the image.
//!
//! Models: containerd v2 core/remotes/docker/resolver.go (one HEAD for the manifest; dialling gives up after 30 s).
//! Left out, in the limits as "credentials of a node": tokens, and their expiry.
//! Left out, with the assumption `running-pull`: a pull that breaks off halfway.
//! Left out, in the limits as "There are no mirrors": mirrors, DNS.

use std::collections::BTreeMap;

use crate::event::Event;
use crate::kubelet::KubeletEvent;
use crate::rate_limit::TokenBucket;
use kernel::{Duration, Instant};
use objects::Name;

pub use crate::kubelet::pull::{Failure, PullRequest};

/// The present faults of the registries.
#[derive(Clone, Debug, Default)]
pub struct Registries {
    faults: BTreeMap<(Scope, u8), Trouble>,
    /// Token buckets of registries that limit pulls.
    left: BTreeMap<Scope, TokenBucket>,
    /// When the last download of each image ends.
    downloads: BTreeMap<Name, Instant>,
}

pub use crate::setup::Login;

/// The scope of a fault.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Scope {
    All,
    /// The registry of this host: `docker.io`.
    Host(Name),
    /// One image, by its full name: `docker.io/library/nginx:1.25`.
    Image(Name),
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Trouble {
    /// Connections time out.
    Silent,
    /// Connections are refused.
    Refuses,
    /// Low bandwidth. [bytes/s]
    Slow(u64),
    /// Maximum number of pulls per minute.
    Limited(u32),
    Lacks,
}

/// The registry's response to a pull: the bandwidth limit, if there is one [bytes/s], or why the pull fails.
type PullAnswer = Result<Option<u64>, Failure>;

/// Timeout for dialling; containerd: the dialler's timeout of core/remotes/docker/config, 30 s.
const DIAL_TIMEOUT: Duration = Duration::from_secs(30);
/// Time until a refusal arrives: an estimate of a round trip to a registry.
const REFUSAL: Duration = Duration::from_millis(20);

impl Registries {
    /// Adds a fault; replaces a fault of the same scope and sort.
    pub fn break_down(&mut self, scope: Scope, trouble: Trouble) {
        if let Trouble::Limited(per_minute) = trouble {
            let bucket = TokenBucket::new(per_minute.max(1), Duration::from_secs(60), per_minute.max(1));
            self.left.insert(scope.clone(), bucket);
        }
        self.faults.insert((scope, trouble.sort()), trouble);
    }

    /// Removes the faults of a scope; `Scope::All` removes all faults.
    pub fn mend(&mut self, scope: &Scope) {
        if *scope == Scope::All {
            self.faults.clear();
            self.left.clear();
        }
        self.faults.retain(|(of, _), _| of != scope);
        self.left.remove(scope);
    }

    /// Removes one fault; other faults of the scope stay.
    pub fn end(&mut self, scope: &Scope, trouble: Trouble) {
        self.faults.remove(&(scope.clone(), trouble.sort()));
        if let Trouble::Limited(_) = trouble {
            self.left.remove(scope);
        }
    }

    /// Whether two faults are of one sort, so that one replaces the other.
    pub fn same_sort(a: Trouble, b: Trouble) -> bool {
        a.sort() == b.sort()
    }

    /// Returns the registry's response to a pull.
    fn answer(&mut self, image: &Name, now: Instant) -> PullAnswer {
        if self.faults.is_empty() {
            return Ok(None);
        }
        let scopes = scopes_of(image);
        let concerned: Vec<(Scope, Trouble)> = self
            .faults
            .iter()
            .filter(|((scope, _), _)| scopes.contains(scope))
            .map(|((scope, _), trouble)| (scope.clone(), *trouble))
            .collect();
        let any = |wanted: Trouble| concerned.iter().any(|(_, trouble)| *trouble == wanted);
        for (trouble, failure) in [
            (Trouble::Silent, Failure::Timeout),
            (Trouble::Refuses, Failure::Refused),
            (Trouble::Lacks, Failure::NotFound),
        ] {
            if any(trouble) {
                return Err(failure);
            }
        }
        for (scope, trouble) in &concerned {
            if let (Trouble::Limited(per_minute), Some(left)) = (trouble, self.left.get_mut(scope))
                && (*per_minute == 0 || !left.try_take(now))
            {
                return Err(Failure::TooManyRequests);
            }
        }
        let speeds = concerned.iter().filter_map(|(_, trouble)| match trouble {
            Trouble::Slow(bytes) => Some((*bytes).max(1)),
            _ => None,
        });
        Ok(speeds.min())
    }

    /// Handles a pull of a node: returns the event with the result, and its delay.
    pub fn serve(&mut self, request: &PullRequest, now: Instant) -> (Duration, Event) {
        // A refused login comes first: a private registry does not reveal which images it has.
        let refusal = request.denial.or(request.missing.then_some(Failure::NotFound));
        let answer = match (self.answer(&request.image, now), refusal) {
            (Ok(_), Some(failure)) => Err(failure),
            (answer, _) => answer,
        };
        let takes = match answer {
            Ok(None) => request.takes,
            Ok(Some(speed)) => request.takes.max(Duration::from_secs(1).fraction(request.bytes, speed)),
            Err(Failure::Timeout) => DIAL_TIMEOUT,
            Err(Failure::Refused) => REFUSAL,
            Err(Failure::NotFound | Failure::TooManyRequests | Failure::NoLogin | Failure::WrongLogin) => {
                request.refusal
            }
        };
        let failure = answer.err();
        if failure.is_none() {
            let end = self.downloads.entry(request.image.clone()).or_insert(now);
            *end = (now + takes).max(*end);
        }
        (takes, Event::Kubelet(request.node, KubeletEvent::PullEnded(request.pod, request.boot, failure)))
    }

    /// An image of a scope that a node is downloading.
    pub fn running_pull(&self, scope: &Scope, now: Instant) -> Option<&Name> {
        let running = self.downloads.iter().filter(|(_, end)| **end > now);
        running.map(|(image, _)| image).find(|image| scopes_of(image).contains(scope))
    }
}

fn scopes_of(image: &Name) -> [Scope; 3] {
    let host = image.split_once('/').map_or(&**image, |(host, _)| host);
    [Scope::All, Scope::Host(host.into()), Scope::Image(image.clone())]
}

/// The full name of an image, with its registry: `nginx` is `docker.io/library/nginx:latest`.
pub fn full_name(image: &str) -> String {
    crate::kubelet::full_image_name(image)
}

impl Trouble {
    /// Faults of the same sort replace each other.
    fn sort(self) -> u8 {
        match self {
            Trouble::Silent | Trouble::Refuses => 0,
            Trouble::Slow(_) => 1,
            Trouble::Limited(_) => 2,
            Trouble::Lacks => 3,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn image(name: &str) -> Name {
        name.into()
    }

    #[test]
    fn a_fault_concerns_what_it_names() {
        let mut registries = Registries::default();
        let nginx = image("docker.io/library/nginx:1");
        let ours = image("reg.example.com/shop/api:2");
        registries.break_down(Scope::Host("docker.io".into()), Trouble::Silent);
        registries.break_down(Scope::Image(ours.clone()), Trouble::Slow(50));
        let now = Instant::START;
        assert_eq!(registries.answer(&nginx, now), Err(Failure::Timeout));
        assert_eq!(registries.answer(&ours, now), Ok(Some(50)));
        registries.break_down(Scope::All, Trouble::Slow(20));
        assert_eq!(registries.answer(&ours, now), Ok(Some(20)));
        registries.break_down(Scope::Host("docker.io".into()), Trouble::Refuses);
        assert_eq!(registries.answer(&nginx, now), Err(Failure::Refused), "one of a sort");
        registries.mend(&Scope::All);
        assert_eq!(registries.answer(&nginx, now), Ok(None));
    }

    #[test]
    fn a_limit_is_for_all_nodes_and_fills_again() {
        let mut registries = Registries::default();
        registries.break_down(Scope::All, Trouble::Limited(2));
        let nginx = image("docker.io/library/nginx:1");
        let at = |s: u64| Instant::START + Duration::from_secs(s);
        let answers: Vec<bool> = [0, 0, 0, 29, 31]
            .into_iter()
            .map(|s| registries.answer(&nginx, at(s)) == Err(Failure::TooManyRequests))
            .collect();
        assert_eq!(answers, [false, false, true, true, false]);
    }

    #[test]
    fn errors_are_worded_as_containerd_does() {
        let nginx = "docker.io/library/nginx:1.25";
        let text = Failure::Refused.text(nginx);
        let head = "failed to do request: Head \"https://registry-1.docker.io/v2/library/nginx/manifests/1.25\": dial tcp 203.0.113.";
        assert!(
            text.starts_with("failed to pull and unpack image \"docker.io/library/nginx:1.25\": failed to resolve")
        );
        assert!(text.contains(head) && text.ends_with(":443: connect: connection refused"), "{text}");
        assert!(Failure::Timeout.text("localhost:5000/a:1").contains(":5000: i/o timeout"));
        assert!(
            Failure::TooManyRequests.text(nginx).contains("429 Too Many Requests - Server message: toomanyrequests:")
        );
        let missing = Failure::NotFound.text(nginx);
        assert!(missing.starts_with("rpc error: code = NotFound desc = ") && missing.ends_with(": not found"));
    }
}
