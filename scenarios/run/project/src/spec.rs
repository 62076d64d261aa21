//! Parses the map that a script passes to `cluster(#{ … })` into the engine's setup. Errors are for the user: they name
//! the key and give a correct example.

pub mod api_server;
mod autoscaler;
mod control_plane;
pub mod controllers;
pub mod curve;
pub mod demand;
mod devices;
pub mod drain;
pub mod etcd;
mod gpus;
pub mod images;
pub mod jobs;
pub mod karpenter;
pub mod keys;
pub mod kubelet;
pub mod like;
pub mod load;
pub mod manifests;
pub mod metric;
pub mod network;
mod only_scheduler;
pub mod periods;
mod storage;
#[cfg(test)]
mod tests;
mod timing_fields;
pub mod traffic;
pub mod volumes;
pub mod webhooks;
pub mod work;

use std::sync::Arc;

use diagnostics::Diagnostic;
use import::Saved;
use import::derive::{Derived, Dropped, Pools};
use inputs::files::Folder;
use protocol::profiles::latency::read_latency;
use serde_json::{Map, Value};
use wavetank_engine::apiserver::validation::names;
use wavetank_engine::bootstrap;
use wavetank_engine::distribution::{self, Distribution};
use wavetank_engine::etcd::Formation;
use wavetank_engine::kernel::{Duration, Latency};
use wavetank_engine::objects::quantity::Quantity;
use wavetank_engine::objects::{Name, calendar, json};
use wavetank_engine::protocol::scheduler::config::SchedulerConfiguration;
use wavetank_engine::setup::{KubeletTiming, NodeSpec, Pull, Setup};
use wavetank_engine::trace::TraceLevel;

use self::keys::Key;
use self::periods::period;
use self::timing_fields::Field;
use crate::saved_cluster::{self, Placement};
use crate::settings::{self, SettingError, Settings};
use crate::{duration, hints, profile_file};

/// Number of nodes if the script does not set it.
const DEFAULT_NODES: usize = 3;
/// Number of workers of a cluster like kubeadm's, whose control plane runs no other pods.
const KUBEADM_WORKERS: usize = 2;
/// A larger number of nodes is taken for a typing error.
const MAX_NODES: u64 = 20_000;
/// The keys of a node that a cluster can set for all its workers.
pub const SIZES: [&str; 2] = ["cpu", "memory"];
/// Size of an image in a list without sizes. [bytes]
const IMAGE_SIZE: u64 = 50 * 1024 * 1024;

/// The context for reading a cluster's description: options that override it, and the folder of the files it names.
#[derive(Clone, Debug)]
pub struct Context<'a> {
    pub seed: Option<u64>,
    pub profile: Option<&'a str>,
    pub scheduler: Option<&'a SchedulerConfiguration>,
    /// The date at which the cluster is switched on, unless the description has its own `date`.
    pub date: Option<&'a str>,
    pub shuffle_ties: Option<u64>,
    pub folder: Folder,
    /// The cluster that `from` names, if it was read already.
    pub saved_cluster: Option<&'a Arc<Saved>>,
}

/// The setup that `spec` describes.
pub fn setup(spec: &Value, context: &Context<'_>) -> Result<Setup, Diagnostic> {
    cluster(spec, context).map(|(setup, ..)| setup)
}

/// The setup that `spec` describes, the manifests that are applied before the script begins, and
/// [`Derived::dropped`].
pub fn cluster(spec: &Value, context: &Context<'_>) -> Result<(Setup, Vec<Value>, Vec<Dropped>), Diagnostic> {
    let empty = Map::new();
    let map = match spec {
        Value::Object(map) => map,
        Value::Null => &empty,
        _ => return Err(Diagnostic::new("cluster(…) takes a map: cluster(#{ nodes: 3 })")),
    };
    // Keys with a dot are flags of components, which the module `settings` checks.
    expect_known("cluster(…)", map.keys().filter(|key| !key.contains('.')), keys::CLUSTER)?;
    let profile = context.profile.or(text(map, "profile")?).unwrap_or("laptop");
    let profile = profile_file::find(profile, &context.folder)?;
    let mut can_stall = profile_file::can_stall(&profile);
    let seed = context.seed.or(number(map, "seed")?).unwrap_or(1);
    let mut setup = Setup::new(seed, 0, 1, profile);
    setup.etcd_members = etcd::etcd(map.get("etcd"), &mut setup.profile.etcd)?;
    if spec["etcd"]["fsync"].is_object() {
        can_stall = profile_file::can_stall(&setup.profile);
    }
    setup.like = like(map)?;
    let options = manifests::options(map)?;
    let mut described = manifests::nodes_of_pools(map)?.or_else(|| map.get("nodes").cloned());
    let size = Map::from_iter(SIZES.iter().filter_map(|key| Some((key.to_string(), map.get(*key)?.clone()))));
    let derives = flag(map, "derive")?;
    let files = saved(map, context)?;
    let mut dropped = Vec::new();
    let (from, manifests) = match files.clone() {
        Some((saved, _)) if saved.objects.is_empty() && derives => {
            let derived = (!saved.is_derived).then(|| Derived::of(&saved, &options));
            dropped.extend(derived.iter().flat_map(|it| it.dropped.clone()));
            let (manifests, written) =
                derived.map_or_else(|| (saved.manifests.clone(), Vec::new()), |it| (it.manifests, it.nodes));
            if setup.like.is_none() && size.is_empty() {
                let fit = || Pools::of(&manifests, &[], None, &options.drivers).nodes();
                described.get_or_insert_with(|| if written.is_empty() { fit() } else { written }.into());
            }
            (None, manifests)
        }
        Some((saved, _)) if saved.objects.is_empty() && saved.manifests.is_empty() && !saved.undefined.is_empty() => {
            return Err(Diagnostic::new(
                "the files in `from` have only custom resources, without their CustomResourceDefinition; add the \
                 definition, or set `derive: true`",
            ));
        }
        Some((saved, _)) if saved.objects.is_empty() => (None, saved.manifests.clone()),
        from => (from, Vec::new()),
    };
    setup.nodes = match &from {
        Some(_) => Vec::new(),
        None => nodes(described.as_ref(), setup.like, &size)?,
    };
    if let Some(key) = size.keys().next().filter(|_| setup.nodes.is_empty()) {
        return Err(format!("`{key}` sets the size of the workers in `nodes`, and this cluster has none").into());
    }
    setup.kubelet.programs_work = derives && from.is_none();
    setup.shuffle_ties = context.shuffle_ties.or(number(map, "shuffle_ties")?);
    setup.supervised = match map.get("supervised") {
        None => true,
        Some(flag) => flag.as_bool().ok_or_else(|| format!("`supervised` must be true or false, not {flag}"))?,
    };
    (setup.only_etcd, setup.bare) = match text(map, "only")? {
        None => (false, false),
        Some("etcd") if map.contains_key("nodes") => {
            return Err(Diagnostic::new(
                "`only: \"etcd\"` and `nodes` cannot be used together: without an API server there are no nodes",
            ));
        }
        Some("api-server") if map.contains_key("nodes") => {
            return Err(Diagnostic::new(
                "`only: \"api-server\"` and `nodes` cannot be used together: create Node objects instead",
            ));
        }
        Some("etcd") => (true, false),
        Some("api-server") => (false, true),
        Some("scheduler") => {
            setup.only_scheduler = true;
            (false, false)
        }
        Some(other) => {
            return Err(format!("`only` can be \"etcd\", \"api-server\" or \"scheduler\", not \"{other}\"").into());
        }
    };
    setup.formation = Formation::control_plane(setup.etcd_members);
    if setup.only_etcd {
        setup.formation = Formation::local(setup.etcd_members);
    }
    if setup.only_etcd || setup.bare {
        setup.nodes.clear();
    }
    if let Some(kubelet) = map.get("kubelet") {
        self::kubelet(kubelet, &mut setup)?;
    }
    if let Some(sizes) = map.get("image_sizes") {
        setup.image_sizes = kubelet::image_sizes(sizes)?;
    }
    if let Some(images) = map.get("images") {
        setup.kubelet.images = images::from_script(images, &context.folder)?;
    }
    if let Some(storage) = map.get("storage") {
        self::storage(storage, &mut setup)?;
    }
    setup.storage_drivers.clone_from(&options.drivers);
    control_plane::control_plane(map, context, &mut setup)?;
    setup.metrics_server = demand::metrics_server(map.get("metrics_server"))?;
    setup.installs_metrics_server = map.get("metrics_server").is_none_or(|value| value["installed"] != false);
    if let Some(size) = map.get("api_server") {
        setup.api_server = api_server::size(size, setup.api_server)?;
    }
    setup.kube_proxy = flag(map, "kube_proxy")?;
    setup.network = network::network(map.get("network"))?;
    setup.load_balancers = flag(map, "load_balancers")?;
    // The fast path for lease renewals assumes that they are quick and delay no other write, so stalls turn it off.
    setup.every_renewal = if map.contains_key("every_renewal") { flag(map, "every_renewal")? } else { can_stall };
    setup.outcomes_only = flag(map, "outcomes_only")?;
    setup.kubelet.timings.estimates = flag(map, "estimate_timings")?;
    if let Some(date) = text(map, "date")?.or(context.date) {
        let unix = calendar::parse_rfc3339_nanos(date)
            .map_err(|_| format!("`date` must be a time such as \"2026-12-24T09:00:00Z\", not \"{date}\""))?;
        setup.calendar = json::instant(unix).whole_second().signed_nanos();
    }
    let dump = from.as_ref().map(|(saved, _)| &**saved);
    apply_settings(map, dump, context, &mut setup).map_err(|error| error.diagnostic())?;
    if let Some((saved, placement)) = from {
        saved_cluster::take_over(&mut setup, &saved, placement)?;
        if !map.contains_key("stand_ins") || flag(map, "stand_ins")? {
            saved_cluster::add_stand_ins(&mut setup, &saved, &options.operators);
        }
        if map.get("metrics_server").is_some_and(|value| *value == false) {
            setup.metrics_server = None;
        }
    }
    if derives {
        saved_cluster::add_schedulers(&mut setup, import::derive::schedulers(&manifests));
    }
    if let Some(like) = setup.like {
        bootstrap::make_like(&mut setup, like);
    }
    control_plane::first_node(map.get("control_plane"), &mut setup)?;
    settings::limit_pods_of_nodes(&mut setup);
    setup.prices = jobs::read_prices(map)?;
    autoscaler::join(map.get("autoscaler"), &mut setup)?;
    let files = files.as_ref().map(|(saved, _)| &**saved);
    karpenter::join(map.get("karpenter"), files, &mut setup).map_err(|error| error.diagnostic())?;
    if map.get("karpenter").is_some_and(|value| *value != false) {
        dropped.retain(|one| !one.group.starts_with("karpenter."));
    }
    if let Some(count) = setup.network.node_ranges.filter(|count| (*count as usize) < setup.nodes.len()) {
        return Err(format!("`node_ranges` is {count}, but the cluster starts with {} nodes", setup.nodes.len()).into());
    }
    setup.trace = match text(map, "trace")? {
        None | Some("full") => TraceLevel::Full,
        Some("fingerprint") => TraceLevel::FingerprintOnly,
        Some(other) => return Err(format!("`trace` must be \"full\" or \"fingerprint\", not \"{other}\"").into()),
    };
    if setup.only_scheduler {
        only_scheduler::restrict_setup(map, &mut setup)?;
    }
    Ok((setup, manifests, dropped))
}

/// Applies the components' flags from a saved cluster and from the description. The description wins.
fn apply_settings(
    map: &Map<String, Value>,
    dump: Option<&Saved>,
    context: &Context<'_>,
    setup: &mut Setup,
) -> Result<(), SettingError> {
    let described = settings::read_description(map)?;
    let has_scheduler = context.scheduler.is_some() || map.contains_key("scheduler");
    let mut all =
        dump.map_or_else(Settings::default, |dump| settings::read_saved(dump, &described, has_scheduler, setup));
    all.extend(described);
    all.check_combinations(setup)?;
    all.apply(setup);
    Ok(())
}

/// The saved cluster that the script starts from.
fn saved(map: &Map<String, Value>, context: &Context<'_>) -> Result<Option<(Arc<Saved>, Placement)>, Diagnostic> {
    let placement = match text(map, "placement")? {
        None | Some("keep") => Placement::Keep,
        Some("new") => Placement::New,
        Some(other) => return Err(format!("`placement` must be \"keep\" or \"new\", not \"{other}\"").into()),
    };
    let Some(from) = map.get("from") else {
        return match map.contains_key("placement") {
            true => {
                Err(Diagnostic::new("`placement` says what happens to the pods of a saved cluster; it needs `from`"))
            }
            false => Ok(None),
        };
    };
    if map.contains_key("only") {
        return Err(Diagnostic::new("`from` and `only` cannot be used together"));
    }
    let wrong = || {
        format!(
            "`from` must be a file or folder with a saved cluster, such as \"dump.json\", or a list of them, not {from}"
        )
    };
    let names: Vec<&str> = match from {
        Value::String(name) => vec![name],
        Value::Array(names) => names.iter().map(|name| name.as_str().ok_or_else(wrong)).collect::<Result<_, _>>()?,
        _ => return Err(wrong().into()),
    };
    let saved = match context.saved_cluster {
        Some(saved) => saved.clone(),
        None => Arc::new(saved_cluster::read_in(&context.folder, &names)?),
    };
    if let Some(other) =
        ["nodes", "pools", "like"].into_iter().find(|key| map.contains_key(*key) && !saved.objects.is_empty())
    {
        return Err(
            format!("`from` and `{other}` cannot be used together: the nodes come from the saved cluster").into()
        );
    }
    Ok(Some((saved, placement)))
}

fn known(place: &str, map: &Map<String, Value>, keys: &[Key]) -> Result<(), Diagnostic> {
    expect_known(place, map.keys(), keys)
}

fn expect_known<'a>(place: &str, mut given: impl Iterator<Item = &'a String>, keys: &[Key]) -> Result<(), Diagnostic> {
    let keys: Vec<&str> = keys.iter().map(|key| key.name).collect();
    match given.find(|key| !keys.contains(&key.as_str())) {
        None => Ok(()),
        Some(key) => {
            let is_rate = key == "rate" && keys.contains(&"rps");
            let hint = is_rate.then(|| "did you mean `rps`?".to_owned());
            let hint = hint.or_else(|| hints::did_you_mean(key, keys.iter().copied())).unwrap_or_default();
            Err(Diagnostic::new(format!("{place} has no key `{key}`; the keys are {}", keys.join(", ")))
                .with_plain_hint(hint))
        }
    }
}

/// A key that is true or false; false if it is missing.
fn flag(map: &Map<String, Value>, key: &str) -> Result<bool, String> {
    match map.get(key) {
        None => Ok(false),
        Some(value) => value.as_bool().ok_or_else(|| format!("`{key}` must be true or false, not {value}")),
    }
}

fn text<'a>(map: &'a Map<String, Value>, key: &str) -> Result<Option<&'a str>, String> {
    match map.get(key) {
        None => Ok(None),
        Some(Value::String(text)) => Ok(Some(text)),
        Some(other) => Err(format!("`{key}` must be a string, not {other}")),
    }
}

fn number(map: &Map<String, Value>, key: &str) -> Result<Option<u64>, String> {
    match map.get(key) {
        None => Ok(None),
        Some(value) => {
            value.as_u64().map(Some).ok_or_else(|| format!("`{key}` must be a whole number of at least 0, not {value}"))
        }
    }
}

/// The installer that the cluster resembles.
fn like(map: &Map<String, Value>) -> Result<Option<Distribution>, Diagnostic> {
    let Some(name) = text(map, "like")? else { return Ok(None) };
    let like = Distribution::by_name(name).ok_or_else(|| {
        let hint = hints::did_you_mean(name, distribution::NAMES).unwrap_or_default();
        Diagnostic::new(format!("`like` must be one of {}, not \"{name}\"", distribution::NAMES.join(", ")))
            .with_plain_hint(hint)
    })?;
    let no = Value::Bool(false);
    for (key, why) in
        [("supervised", "kubelets restart the control plane's pods"), ("kube_proxy", "a DaemonSet runs it")]
    {
        if map.get(key) == Some(&no) {
            return Err(format!("`like` and `{key}: false` cannot be used together: {why}").into());
        }
    }
    match map.contains_key("only") {
        true => Err(Diagnostic::new("`like` and `only` cannot be used together")),
        false => Ok(Some(like)),
    }
}

/// Reads `nodes`. With `like`, these are only the workers, and unnamed workers get the installer's names later.
fn nodes(
    value: Option<&Value>,
    like: Option<Distribution>,
    size: &Map<String, Value>,
) -> Result<Vec<NodeSpec>, Diagnostic> {
    let example = read_node(NodeSpec::plain(0), &Value::Object(size.clone()))?;
    let sized = |n: usize| NodeSpec { cpu: example.cpu.clone(), memory: example.memory.clone(), ..NodeSpec::plain(n) };
    let plain = |n: usize| match like {
        None => sized(n),
        Some(_) => NodeSpec { name: "".into(), ..sized(n) },
    };
    let default = match like {
        None => DEFAULT_NODES,
        Some(Distribution::Kubeadm) => KUBEADM_WORKERS,
        Some(_) => 0,
    };
    match value {
        None => Ok((0..default).map(plain).collect()),
        Some(Value::Array(list)) => list.iter().enumerate().map(|(n, value)| read_node(plain(n), value)).collect(),
        Some(value) => match value.as_u64() {
            Some(count) if count <= MAX_NODES => Ok((0..count as usize).map(plain).collect()),
            Some(count) => Err(format!("`nodes` must be at most {MAX_NODES}, not {count}").into()),
            None => Err(Diagnostic::new(format!(
                "`nodes` must be a number, or a list of maps like #{{ name: \"a\", cpu: \"4\" }}, not {value}"
            ))),
        },
    }
}

/// A node as a script describes it; `node` has the defaults.
pub fn read_node(mut node: NodeSpec, value: &Value) -> Result<NodeSpec, Diagnostic> {
    let Value::Object(map) = value else {
        return Err(format!("a node must be a map like #{{ name: \"a\", cpu: \"4\" }}, not {value}").into());
    };
    known("a node in `nodes`", map, keys::NODE)?;
    let before = node.clone();
    if let Some(name) = text(map, "name")? {
        if !names::dns_subdomain(name).is_empty() {
            return Err(Diagnostic::new(format!(
                "`name` of a node must consist of lower-case letters, digits, `-` and `.`, not \"{name}\""
            )));
        }
        node.name = name.into();
    }
    for (key, field) in
        [("cpu", &mut node.cpu), ("memory", &mut node.memory), ("ephemeral-storage", &mut node.ephemeral_storage)]
    {
        if let Some(value) = map.get(key) {
            *field = quantity(key, value)?.into();
        }
    }
    if let Some(pods) = map.get("pods") {
        let number = pods.as_u64().or_else(|| pods.as_str()?.parse().ok());
        let number = number.and_then(|number| u32::try_from(number).ok());
        node.pods = number.ok_or_else(|| format!("`pods` must be a whole number, not {pods}"))?;
    }
    for (name, value) in fields(map, "labels", "#{ disk: \"ssd\" }")? {
        node.labels.retain(|(key, _)| &**key != name);
        node.labels.push(label(name, value)?);
    }
    for (name, value) in fields(map, "resources", "#{ \"nvidia.com/gpu\": 2 }")? {
        if !name.contains('/') || !names::qualified_name(name).is_empty() {
            return Err(
                format!("a resource in `resources` must be named like \"nvidia.com/gpu\", not \"{name}\"").into()
            );
        }
        node.extended.push((name.into(), quantity(name, value)?.into()));
    }
    for (driver, count) in fields(map, "volume_limits", "#{ \"ebs.csi.aws.com\": 25 }")? {
        node.volume_limits.retain(|(other, _)| &**other != driver);
        node.volume_limits.push(volume_limit(driver, count)?);
    }
    for taint in items(map, "taints", "[\"dedicated=gpu:NoSchedule\"]")? {
        node.taints.push(self::taint(taint)?);
    }
    for image in items(map, "images", "[\"nginx:1.25\"]")? {
        node.images.push(self::image(image)?);
    }
    if let Some(devices) = map.get("devices") {
        node.devices = devices::read_devices(devices)?;
    }
    if let Some(disk) = map.get("disk") {
        node.disk = Some(quantity_bytes("disk", disk)?);
    }
    like::resize_allocatable(&before, &mut node);
    Ok(node)
}

/// The entries of the map under `key`.
fn fields<'a>(map: &'a Map<String, Value>, key: &str, example: &str) -> Result<Vec<(&'a str, &'a Value)>, String> {
    match map.get(key) {
        None => Ok(Vec::new()),
        Some(Value::Object(map)) => Ok(map.iter().map(|(name, value)| (name.as_str(), value)).collect()),
        Some(other) => Err(format!("`{key}` must be a map like {example}, not {other}")),
    }
}

/// The elements of the list under `key`.
fn items<'a>(map: &'a Map<String, Value>, key: &str, example: &str) -> Result<&'a [Value], String> {
    match map.get(key) {
        None => Ok(&[]),
        Some(Value::Array(list)) => Ok(list),
        Some(other) => Err(format!("`{key}` must be a list like {example}, not {other}")),
    }
}

fn quantity(key: &str, value: &Value) -> Result<String, String> {
    let wrong = |found: &str| format!("`{key}` must be a quantity like \"4\", \"500m\" or \"8Gi\", not {found}");
    let text = match value {
        Value::String(text) => text.clone(),
        Value::Number(number) => number.to_string(),
        other => return Err(wrong(&other.to_string())),
    };
    match Quantity::parse(&text) {
        Ok(_) if !text.starts_with('-') => Ok(text),
        _ => Err(wrong(&format!("\"{text}\""))),
    }
}

fn label(name: &str, value: &Value) -> Result<(Name, Name), String> {
    let value = value.as_str().ok_or_else(|| format!("the value of label `{name}` must be a string, not {value}"))?;
    if !names::qualified_name(name).is_empty() {
        return Err(format!(
            "`{name}` is not a valid label name: use letters, digits, `-`, `_` and `.`, with an optional prefix such \
             as \"example.com/\""
        ));
    }
    if !names::label_value(value).is_empty() {
        return Err(format!(
            "the value of label `{name}` must consist of letters, digits, `-`, `_` and `.`, not \"{value}\""
        ));
    }
    Ok((name.into(), value.into()))
}

fn volume_limit(driver: &str, count: &Value) -> Result<(Name, u32), String> {
    // The API server requires a driver's name to be a DNS subdomain that is no longer than a label value.
    if !names::dns_subdomain(driver).is_empty() || !names::label_value(driver).is_empty() {
        return Err(format!("a driver in `volume_limits` must be named like \"ebs.csi.aws.com\", not \"{driver}\""));
    }
    let limit = count.as_u64().and_then(|count| i32::try_from(count).ok());
    let limit =
        limit.ok_or_else(|| format!("the limit of `{driver}` must be a number of volumes like 25, not {count}"))?;
    Ok((driver.into(), limit.unsigned_abs()))
}

fn taint(value: &Value) -> Result<(Name, Name, Name), String> {
    let wrong = || format!("a taint must be a string like \"dedicated=gpu:NoSchedule\", not {value}");
    let text = value.as_str().ok_or_else(wrong)?;
    let (key, effect) = text.rsplit_once(':').ok_or_else(wrong)?;
    if !["NoSchedule", "PreferNoSchedule", "NoExecute"].contains(&effect) {
        return Err(format!("a taint's effect must be NoSchedule, PreferNoSchedule or NoExecute, not `{effect}`"));
    }
    let (key, value) = key.split_once('=').unwrap_or((key, ""));
    if !names::qualified_name(key).is_empty() || !names::label_value(value).is_empty() {
        return Err(wrong());
    }
    Ok((key.into(), value.into(), effect.into()))
}

fn image(value: &Value) -> Result<(Name, u64), Diagnostic> {
    match value {
        Value::String(name) => Ok((tagged(name), IMAGE_SIZE)),
        Value::Object(map) => {
            known("an image in `images`", map, keys::IMAGE)?;
            let name = text(map, "name")?.ok_or_else(|| Diagnostic::new("an image in `images` needs a name"))?;
            let size = match map.get("size") {
                None => IMAGE_SIZE,
                Some(size) => {
                    let size = quantity("size", size)?;
                    Quantity::parse(&size).map_or(IMAGE_SIZE, |size| size.value().max(0) as u64)
                }
            };
            Ok((tagged(name), size))
        }
        other => Err(Diagnostic::new(format!(
            "an image must be a string like \"nginx:1.25\" or a map with name and size, not {other}"
        ))),
    }
}

fn tagged(image: &str) -> Name {
    wavetank_engine::objects::pod_terms::with_tag(image)
}

fn storage(value: &Value, setup: &mut Setup) -> Result<(), Diagnostic> {
    let Value::Object(map) = value else {
        return Err(format!("`storage` must be a map like #{{ provisioning: \"10s\" }}, not {value}").into());
    };
    known("`storage`", map, keys::STORAGE)?;
    if let Some(provisioning) = map.get("provisioning") {
        setup.provisioning = Duration::from_nanos(time("provisioning", provisioning)?);
    }
    Ok(())
}

fn kubelet(value: &Value, setup: &mut Setup) -> Result<(), Diagnostic> {
    let Value::Object(map) = value else {
        return Err(format!("`kubelet` must be a map like #{{ sandbox: \"500ms\" }}, not {value}").into());
    };
    known("`kubelet`", map, &[keys::KUBELET, keys::KUBELET_CONFIGURATION].concat())?;
    let timing: &mut KubeletTiming = &mut setup.profile.kubelet;
    kubelet::configure(map, &mut setup.kubelet)?;
    if map.contains_key("pull") && map.contains_key("bandwidth") {
        return Err(Diagnostic::new(
            "`pull` and `bandwidth` cannot be used together: `pull` sets a fixed time, and `bandwidth` a time that \
             depends on the image's size",
        ));
    }
    for (key, value) in map {
        match timing_fields::field(timing, key) {
            None => {}
            Some(Field::Latency(step)) => *step = latency(key, value)?,
            Some(Field::Optional(step)) => *step = Some(latency(key, value)?),
            Some(Field::Pull(pull)) => *pull = Pull::Fixed(latency(key, value)?),
            Some(Field::Interval(interval)) => *interval = period(key, value, periods::KUBELET)?,
            Some(Field::IntervalOrZero(interval)) => *interval = Duration::from_nanos(time(key, value)?),
            Some(Field::Bandwidth(pull)) => *pull = by_size(pull, bandwidth(key, value)?),
        }
    }
    Ok(())
}

/// A pull time that depends on the image size.
fn by_size(pull: &Pull, bytes_per_second: u64) -> Pull {
    let overhead = match pull {
        Pull::Bandwidth { overhead, .. } => overhead.clone(),
        Pull::Fixed(_) => Latency::constant(0.0),
    };
    Pull::Bandwidth { overhead, bytes_per_second }
}

/// A size in bytes, above zero.
fn quantity_bytes(key: &str, value: &Value) -> Result<u64, String> {
    let bytes = Quantity::parse(&quantity(key, value)?).ok().and_then(|size| u64::try_from(size.value()).ok());
    bytes.filter(|bytes| *bytes > 0).ok_or_else(|| format!("`{key}` must be a size like \"8Gi\", not {value}"))
}

fn bandwidth(key: &str, value: &Value) -> Result<u64, String> {
    let text = quantity(key, value).ok();
    let bytes =
        text.and_then(|text| Quantity::parse(&text).ok()).and_then(|quantity| u64::try_from(quantity.value()).ok());
    bytes
        .filter(|bytes| *bytes > 0)
        .ok_or_else(|| format!("`{key}` must be a quantity of bytes per second like \"50M\", not {value}"))
}

fn latency(key: &str, value: &Value) -> Result<Latency, String> {
    if value.is_string() {
        // Parse it as a plain duration first, because that gives the better error for a wrong unit.
        time(key, value)?;
    }
    read_latency(value).map_err(|error| format!("`{key}` {error}"))
}

fn time(key: &str, value: &Value) -> Result<u64, String> {
    let text =
        value.as_str().ok_or_else(|| format!("`{key}` must be a duration like \"500ms\" or \"1m30s\", not {value}"))?;
    duration::parse(text).map_err(|error| format!("`{key}`: {error}"))
}

#[cfg(test)]
impl Context<'_> {
    fn plain() -> Self {
        let folder = inputs::files::UserFiles::real().folder("");
        Context {
            seed: None,
            profile: None,
            scheduler: None,
            date: None,
            shuffle_ties: None,
            folder,
            saved_cluster: None,
        }
    }
}
