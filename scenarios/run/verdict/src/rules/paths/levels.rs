//! Turns the answers about a request before and after a change into a level.
//!
//! | before | after: no | after: unknown |
//! |---|---|---|
//! | it arrived | outage | a note |
//! | it is new | degraded | a note if the files lack something that it needs |
//!
//! A step answers for the objects in the files. Its no counts as unknown if other files may have what is missing, or if
//! nothing proves that the request is sent.

use std::collections::BTreeSet;

use import::operators::MADE_BY;
use request_paths::{Answer, Client, Destination, Doubt, Evidence, Mention, Objects, Path, Regression, Revision};
use simulation::findings::change::to_object_id;
use wavetank_reports::account::BrokenLink;

use crate::rules::inventory::Inventory;
use crate::rules::{Level, Subject};

const MADE_ELSEWHERE: &str = "other files or an operator may create it";
const AS_IN_BASE: &str = "the base has such requests too";
const ONLY_IN_FILE: &str = "only a configuration file of the client names the Service";

pub(super) enum Judgement<'a> {
    Finding(Level, &'a BrokenLink),
    /// A no that counts as unknown, and why.
    Unproven(&'a BrokenLink, &'static str),
    Unknown(&'a Doubt),
    Nothing,
}

pub(super) struct Judge<'a> {
    inventory: &'a Inventory<'a>,
    before: Revision<'a>,
    after: Revision<'a>,
    /// The namespaces and the names of the Gateways of both revisions.
    gateway_namespaces: BTreeSet<&'a str>,
    gateway_names: BTreeSet<&'a str>,
    /// The namespaces that had workloads before the change.
    old_namespaces: BTreeSet<&'a str>,
    /// Where routes broke in the base, and what calls could not reach. It is deployed, so the files may not show all.
    old_links: &'a BTreeSet<BrokenLink>,
    unreached: BTreeSet<&'a Destination>,
    /// The settings with those calls. A new address that still fails is no worse.
    failing_clients: BTreeSet<&'a Client>,
    /// What some workload reaches after the change.
    called: BTreeSet<&'a Destination>,
    /// The Services whose workloads have no pods at present.
    idle_services: BTreeSet<&'a Subject>,
}

impl<'a> Judge<'a> {
    /// `objects` are those after the change.
    pub fn new(
        inventory: &'a Inventory<'a>,
        before: Revision<'a>,
        after: Revision<'a>,
        objects: &'a Objects,
        old_links: &'a BTreeSet<BrokenLink>,
    ) -> Self {
        let keys = inventory.causes.before.originals.keys().chain(objects.keys());
        let gateways = keys.filter(|(kind, _)| kind.name() == "Gateway").map(|(_, key)| key);
        let unreached = before.paths.iter().filter(|path| is_call(path) && !path.works());
        let called = after.paths.iter().filter(|path| is_call(path) && path.works());

        let mut idle_services = BTreeSet::new();
        for group in inventory.groups.iter().filter(|group| !group.has_pods) {
            if inventory.idle_templates(&group.who.namespace).iter().any(|labels| group.selector.matches(labels)) {
                idle_services.insert(&group.who);
            }
        }

        Judge {
            inventory,
            before,
            after,
            gateway_namespaces: gateways.clone().map(|key| &*key.namespace).collect(),
            gateway_names: gateways.map(|key| &*key.name).collect(),
            old_namespaces: before.cluster.workloads().keys().map(|who| who.namespace.as_str()).collect(),
            failing_clients: unreached.clone().filter(|path| !path.broken.is_empty()).map(|path| &path.from).collect(),
            unreached: unreached.map(|path| &path.to).collect(),
            old_links,
            called: called.map(|path| &path.to).collect(),
            idle_services,
        }
    }

    pub fn judge_regression<'r>(&self, regression: &'r Regression) -> Judgement<'r> {
        let mut first_note = Judgement::Nothing;
        for answer in &regression.answers {
            let judgement = self.judge_answer(answer, &regression.path, regression.earlier.as_ref());
            if matches!(judgement, Judgement::Finding(..)) {
                return judgement;
            }
            if matches!(first_note, Judgement::Nothing) {
                first_note = judgement;
            }
        }
        first_note
    }

    fn judge_answer<'r>(&self, answer: &'r Answer, path: &Path, earlier: Option<&Path>) -> Judgement<'r> {
        let (level, link, doubt) = match (earlier, answer) {
            (_, Answer::Yes) | (None, Answer::Unknown(_)) => return Judgement::Nothing,
            (Some(_), Answer::Unknown(doubt)) => return Judgement::Unknown(doubt),
            (Some(_), Answer::No(link)) => (Level::Outage, link, None),
            (None, Answer::No(link)) if is_guess(path, link) => return Judgement::Nothing,
            (None, Answer::No(link)) => (Level::Degraded, link, self.find_doubt_about_new(path, link)),
        };
        match self.find_doubt(path, link, earlier).or(doubt) {
            Some(doubt) => Judgement::Unproven(link, doubt),
            None => Judgement::Finding(level, link),
        }
    }

    /// Why a broken link is no proof that requests fail.
    fn find_doubt(&self, path: &Path, link: &BrokenLink, earlier: Option<&Path>) -> Option<&'static str> {
        let evidence = if let Client::Workload { evidence, .. } = path.from { Some(evidence) } else { None };
        match link {
            _ if evidence == Some(Evidence::Usual) => Some("nothing shows that the client uses DNS"),
            BrokenLink::NoGateway { gateway } => {
                let is_near_known = self.gateway_namespaces.contains(gateway.namespace.as_str())
                    || self.gateway_names.contains(gateway.name.as_str());
                (!is_near_known || self.old_links.contains(link)).then_some(MADE_ELSEWHERE)
            }
            BrokenLink::NoPort { service, .. } if path.from == Client::AnyPod => {
                let routed = &self.inventory.session.judging().change.links.routed_services;
                routed.contains(&to_object_id(service).to_name()).then_some("its route uses the new port")
            }
            BrokenLink::NoBackend { .. } if earlier.is_none_or(|earlier| earlier.from != path.from) => {
                Some("the new rule may be meant to refuse them")
            }
            BrokenLink::NoService { service } if !self.before.cluster.has_service(service) => {
                may_be_made_elsewhere(self.inventory, service).then_some(MADE_ELSEWHERE)
            }
            BrokenLink::NoService { service } => {
                // The files of dashboards and monitoring tools often list Services that they can do without.
                let mut backends = self.before.cluster.list_backends(service).into_iter();
                let is_retired = backends.all(|(who, _)| !self.after.cluster.workloads().contains_key(who));
                (is_retired && evidence == Some(Evidence::File)).then_some(ONLY_IN_FILE)
            }
            BrokenLink::NoPods { service } => {
                may_be_made_elsewhere(self.inventory, service).then_some("other files or an operator may create them")
            }
            _ => None,
        }
    }

    /// A request that never arrived needs more proof, since the base does not show that the files describe it well.
    fn find_doubt_about_new(&self, path: &Path, link: &BrokenLink) -> Option<&'static str> {
        match (&path.from, link) {
            (Client::Route { .. }, _) if self.old_links.contains(link) => Some(AS_IN_BASE),
            (Client::Workload { .. }, _) if self.unreached.contains(&path.to) => Some(AS_IN_BASE),
            (client, _) if self.failing_clients.contains(client) => Some("the earlier address failed too"),
            (_, BrokenLink::ClosedPort { .. }) => Some("the program may listen at a port that it does not declare"),
            (_, BrokenLink::NoPods { service }) if self.idle_services.contains(service) => {
                Some("its workload has no pods at present")
            }
            (_, BrokenLink::NoGrant { service }) if !self.after.cluster.has_service(service) => {
                may_be_made_elsewhere(self.inventory, service).then_some(MADE_ELSEWHERE)
            }
            (Client::Workload { evidence: Evidence::File, .. }, _) => Some(ONLY_IN_FILE),
            (Client::Workload { mention: Mention::Imported, .. }, _) if self.called.contains(&path.to) => {
                Some("the variable comes with envFrom, and may be meant for another workload")
            }
            (Client::Workload { .. }, BrokenLink::NoService { service }) => {
                (!self.old_namespaces.contains(service.namespace.as_str())).then_some(MADE_ELSEWHERE)
            }
            _ => None,
        }
    }
}

fn is_call(path: &Path) -> bool {
    matches!(path.from, Client::Workload { .. })
}

/// A vague word that names no port of a Service is most likely no address.
fn is_guess(path: &Path, link: &BrokenLink) -> bool {
    let Client::Workload { mention, evidence, .. } = path.from else { return false };
    (mention == Mention::Vague || evidence == Evidence::File)
        && matches!(link, BrokenLink::NoService { .. } | BrokenLink::NoPort { .. })
}

/// Whether a chart that is not rendered or an operator may create a Service, or its namespace is in other files.
pub(in crate::rules) fn may_be_made_elsewhere(inventory: &Inventory, service: &Subject) -> bool {
    let judging = inventory.session.judging();
    let mut unjudged = judging.unjudged.iter().chain(&judging.change.unjudged);
    let mut nearby = inventory.followed.keys().filter(|who| who.namespace == service.namespace).peekable();
    let is_named_after = |who: &Subject| {
        let maker = inventory.object(who).and_then(|object| object.meta().annotation(MADE_BY)?.split_once('/'));
        maker.is_some_and(|(kind, name)| service.name.contains(name) || service.name.contains(&kind.to_lowercase()))
    };

    nearby.peek().is_none()
        || nearby.any(is_named_after)
        || unjudged
            .any(|it| it.who.namespace == service.namespace && it.is_workload || service.name.contains(&it.who.name))
}
