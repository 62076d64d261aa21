//! What the trace and the account tell about effects. Each is read at most once, and only if an entry needs it.

use std::cell::OnceCell;
use std::collections::{BTreeMap, BTreeSet};

use diagnostics::Diagnostic;
use trace_file::packed::Wanted;
use wavetank_engine::kernel::Instant;
use wavetank_engine::objects::{Key, Kind, Name};
use wavetank_engine::registry::{Scope, full_name};
use wavetank_engine::trace::note::PodStep;
use wavetank_engine::trace::{Record, TraceLevel, What};

use super::machines::PodFacts;
use crate::session::{Session, custom_metrics};

pub(super) struct Evidence<'a> {
    pub session: &'a Session,
    traced: OnceCell<Option<Traced>>,
    pods: OnceCell<PodFacts>,
    blind_autoscaler: OnceCell<Option<Diagnostic>>,
}

#[derive(Default)]
struct Traced {
    pulls: BTreeSet<(Scope, Instant)>,
    webhook_calls: BTreeSet<(Name, Instant)>,
    /// All objects that a record is about, also those whose creation was refused.
    objects: BTreeMap<Kind, BTreeSet<Key>>,
}

impl<'a> Evidence<'a> {
    pub fn new(session: &'a Session) -> Self {
        Evidence { session, traced: OnceCell::new(), pods: OnceCell::new(), blind_autoscaler: OnceCell::new() }
    }

    pub fn find_blind_autoscaler(&self) -> Option<Diagnostic> {
        self.blind_autoscaler.get_or_init(|| custom_metrics::explain_blind_autoscalers(self.session)).clone()
    }

    pub fn read_pods(&self) -> &PodFacts {
        self.pods.get_or_init(|| PodFacts::read(self.session))
    }

    pub fn lacks_pull(&self, scope: &Scope, from: Instant, to: Instant) -> bool {
        self.read().is_some_and(|it| it.pulls.range((scope.clone(), from)..=(scope.clone(), to)).next().is_none())
    }

    pub fn lacks_call(&self, webhook: &Name, from: Instant, to: Instant) -> bool {
        let period = (webhook.clone(), from)..=(webhook.clone(), to);
        self.read().is_some_and(|it| it.webhook_calls.range(period).next().is_none())
    }

    /// The objects of a kind that have played a part in the run; `None` without a trace.
    pub fn list_keys(&self, kind: Kind) -> Option<impl Iterator<Item = &Key>> {
        Some(self.read()?.objects.get(&kind).into_iter().flatten())
    }

    fn read(&self) -> Option<&Traced> {
        self.traced.get_or_init(|| Traced::read(self.session)).as_ref()
    }
}

impl Traced {
    fn read(session: &Session) -> Option<Traced> {
        if session.world.setup().trace != TraceLevel::Full || session.trace_gap().is_some() {
            return None;
        }
        let mut traced = Traced::default();
        session.each_record(Wanted::All, |record| traced.add(record)).ok()?;
        Some(traced)
    }

    fn add(&mut self, record: &Record) {
        // A request for an object that does not exist is about that object, too.
        let may_be_missing = matches!(record.note.what, What::Request { .. } | What::Reply { code: 404, .. });
        if !may_be_missing && let Some((kind, key)) = &record.note.object {
            self.objects.entry(*kind).or_default().insert(key.clone());
        }
        match &record.note.what {
            What::Pod { step: PodStep::PullStarted, detail } => {
                let image = full_name(detail);
                let host = image.split_once('/').map_or(&*image, |(host, _)| host);
                let scopes = [Scope::All, Scope::Host(host.into()), Scope::Image(image.as_str().into())];
                self.pulls.extend(scopes.map(|scope| (scope, record.at)));
            }
            What::Webhook(call) => {
                self.webhook_calls.insert((call.webhook.clone(), record.at));
            }
            _ => {}
        }
    }
}
