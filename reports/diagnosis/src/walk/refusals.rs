//! Why the API server refuses what a controller creates: the quota, webhook or policy that its message names.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/apiserver/pkg/admission/plugin (the messages of resourcequota, webhook
//! and policy), plugin/pkg/admission/limitranger/admission.go.

use references::{Field, Manifest, ObjectId, Relation, Usage};

use super::{Walk, blame_field, find_condition, holds};
use crate::words::{quote, write_value};
use crate::{Link, Part, Problem};

const POD_SECURITY: &str = "pod-security.kubernetes.io/enforce";

/// The refusal of the last attempt of a controller to create something.
pub(super) fn find_refusal(walk: &Walk<'_>, maker: Manifest<'_>) -> Option<Link> {
    let mut attempts = walk.list_events(maker);
    attempts.retain(|event| matches!(event.reason.as_str(), "FailedCreate" | "SuccessfulCreate"));
    let message = match maker.kind() {
        // The Deployment's ReplicaSet reports the same refusal.
        "Deployment" => return None,
        // The condition keeps the message of the first failure.
        "ReplicaSet" | "ReplicationController" if holds(maker, "ReplicaFailure") => {
            let first = find_condition(maker, "ReplicaFailure").get("message").text();
            attempts.pop().filter(|event| event.is_warning).map_or(first.to_owned(), |event| event.message)
        }
        "ReplicaSet" | "ReplicationController" => return None,
        _ => attempts.pop().filter(|event| event.is_warning)?.message,
    };

    // The beginning names the pod, which differs from try to try.
    let starts = ["is forbidden: ", "Error creating: ", " error: "];
    let why = starts.iter().find_map(|start| message.split_once(start)).map_or(message.as_str(), |(_, why)| why);
    let noun = if maker.kind() == "CronJob" { "Jobs" } else { "pods" };
    let text = format!("cannot create {noun}: {}", quote(why));
    let link = Link::new(maker.id(), Problem::Refused, "FailedCreate", text).reached_by(Relation::Owns);
    Some(link.with_next(list_refusers(walk, maker, why)))
}

fn list_refusers(walk: &Walk<'_>, maker: Manifest<'_>, message: &str) -> Vec<Link> {
    let mut links = Vec::new();
    for kind in ["ValidatingWebhookConfiguration", "MutatingWebhookConfiguration"] {
        for configuration in walk.list(kind, "").iter().map(Manifest) {
            let is_named = |hook: &Field<'_>| message.contains(&format!("webhook \"{}\"", hook.get("name").text()));
            let webhook = configuration.get("webhooks").items().find(is_named);
            links.extend(webhook.map(|webhook| blame_webhook(walk, configuration, webhook, message)));
        }
    }
    // The rest of such a message is written by the owner of the webhook or the policy.
    if !links.is_empty() || message.contains("denied request") {
        return links;
    }

    for quota in walk.list("ResourceQuota", maker.namespace()).iter().map(Manifest) {
        if [",", ":"].iter().any(|end| message.contains(&format!(" quota: {}{end}", quota.name()))) {
            links.push(blame_quota(quota, message));
        }
    }
    if message.contains(" usage per ") || message.contains(" ratio per ") {
        for range in walk.list("LimitRange", maker.namespace()).iter().map(Manifest) {
            links.push(blame_field(range, "spec.limits", "sets limits", "applies to the namespace"));
        }
    }
    let namespace = walk.moment.source.find(ObjectId { kind: "Namespace", namespace: "", name: maker.namespace() });
    if let Some(namespace) = namespace.as_ref().map(Manifest)
        && message.contains("violates PodSecurity")
        && namespace.label(POD_SECURITY).is_set()
    {
        let level = namespace.label(POD_SECURITY).text();
        let text = format!("has the label {POD_SECURITY}={level}");
        links.push(Link::new(namespace.id(), Problem::Field("metadata.labels".to_owned()), level, text));
    }
    for need in maker.list_needs().iter().filter(|need| need.usage == Usage::RunsWith) {
        links.extend(walk.find_gap(maker, need));
    }
    links
}

fn blame_quota(quota: Manifest<'_>, message: &str) -> Link {
    let mut limits = Vec::new();
    for (resource, hard) in quota.get("spec.hard").entries() {
        if [" ", ","].iter().any(|start| message.contains(&format!("{start}{resource}"))) {
            let used = Field(&quota.get("status.used").0[resource]).text_or("0");
            limits.push(format!("{resource} to {}, of which {used} are used", hard.text()));
        }
    }
    let mut text = format!("limits {}", limits.join(", and "));
    if limits.is_empty() {
        text = format!("has the limits {}", write_value(quota.get("spec.hard")));
    }
    if message.contains("must specify") {
        text += "; so every container must state its amount";
    }
    Link::new(quota.id(), Problem::Field("spec.hard".to_owned()), "refuses pods", text)
}

fn blame_webhook(walk: &Walk<'_>, configuration: Manifest<'_>, webhook: Field<'_>, message: &str) -> Link {
    let name = webhook.get("name").text();
    let problem = Problem::Field("webhooks".to_owned());
    if !message.contains("failed calling webhook") {
        return Link::new(
            configuration.id(),
            problem,
            "denies pods",
            format!("has the webhook {name}, which denies it"),
        );
    }

    let mut next = walk.list_outages(&[Part::Webhook(name.to_owned()), Part::Webhook(configuration.name().to_owned())]);
    let service = webhook.get("clientConfig.service");
    if next.is_empty() && service.is_set() {
        let server =
            ObjectId { kind: "Service", namespace: service.get("namespace").text(), name: service.get("name").text() };
        if walk.moment.source.find(server).is_some() {
            next.extend(walk.follow_name(server));
        } else if message.contains("not found") {
            next.push(walk.state_absence(server, configuration, "clientConfig.service"));
        }
    }
    let text = format!("has the webhook {name}, which cannot be called, and whose failurePolicy is Fail");
    Link::new(configuration.id(), problem, "cannot be called", text).with_next(next)
}
