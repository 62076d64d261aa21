//! Turns the key `devices` of a node into the ResourceSlices and DeviceClasses that drivers would publish.
//!
//! GPUs get the names of attributes and classes that kubernetes-sigs/dra-driver-nvidia-gpu uses, so that claims which
//! were written for real clusters select them.

use std::collections::BTreeMap;
use std::sync::Arc;

use diagnostics::Diagnostic;
use k8s_openapi::api::resource::v1 as api;
use k8s_openapi::apimachinery::pkg::api::resource::Quantity;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use objects::{Kind, decode};
use protocol::machines::NodeDevices;
use serde_json::{Map, Value, json};
use wavetank_engine::apiserver::validation::{self, Stored};

use super::gpus::{CAPACITIES, CUDA_VERSION, DRIVER_VERSION, GPUS, Gpu, MEMORY_SLICES, PROFILES, Partitions};
use super::{fields, keys, known, names, number, quantity, text};
use crate::hints;

const NVIDIA: &str = "gpu.nvidia.com";
/// The most devices of a node, without their partitions.
const MAX_DEVICES: u64 = 128;
/// The API's limits for a slice whose devices may get taints.
const DEVICES_PER_SLICE: usize = 64;
const COUNTER_SETS_PER_SLICE: usize = 8;
/// The API's limit for the attributes and capacities of one device.
const MAX_PROPERTIES: usize = 32;
/// What a built-in GPU gives up, in this order, if the description's own attributes and capacities need the room.
const DISPENSABLE: [&str; 9] = [
    "brand",
    "cudaDriverVersion",
    "driverVersion",
    "ofaEngines",
    "jpegEngines",
    "encoders",
    "decoders",
    "copyEngines",
    "multiprocessors",
];

type Attributes = BTreeMap<String, api::DeviceAttribute>;
type Capacities = BTreeMap<String, api::DeviceCapacity>;

#[derive(Clone, Copy)]
enum Sharing {
    Exclusive,
    Capacity,
    Partitions(&'static Partitions),
}

/// Several devices of one kind.
struct Description<'a> {
    gpu: Option<&'static Gpu>,
    driver: &'a str,
    count: u64,
    sharing: Sharing,
    attributes: Attributes,
    /// Only the capacities that the description states.
    capacities: Capacities,
    /// The names of the attributes and capacities that the description states.
    stated: Vec<String>,
}

/// What one driver publishes for a node.
#[derive(Default)]
struct Pool {
    devices: Vec<api::Device>,
    counter_sets: Vec<api::CounterSet>,
}

/// Whether the description of a cluster gives any machine devices.
pub(super) fn has_devices(cluster: &Map<String, Value>) -> bool {
    let get = |key: &str| cluster.get(key).unwrap_or(&Value::Null);
    let lists = [get("nodes"), get("pools"), &get("karpenter")["types"]].into_iter().filter_map(Value::as_array);
    let groups = get("autoscaler")["groups"].as_array().into_iter().flatten().chain([get("autoscaler")]);
    lists.flatten().chain(groups.map(|group| &group["node"])).any(|machine| !machine["devices"].is_null())
}

/// `None` for an empty list.
pub(super) fn read_devices(value: &Value) -> Result<Option<Arc<NodeDevices>>, Diagnostic> {
    let mut pools: BTreeMap<&str, Pool> = BTreeMap::new();
    let mut classes = BTreeMap::new();
    let mut gpus = 0;
    let mut others = 0;
    for entry in value.as_array().map_or(std::slice::from_ref(value), Vec::as_slice) {
        let description = Description::read(entry)?;
        description.validate()?;
        if description.count > MAX_DEVICES - gpus - others {
            return Err(format!("a node can have at most {MAX_DEVICES} `devices`").into());
        }
        let pool = pools.entry(description.driver).or_default();
        let next = if description.gpu.is_some() { &mut gpus } else { &mut others };
        for index in *next..*next + description.count {
            description.add_device(index, pool);
        }
        *next += description.count;
        classes.extend(list_classes(description.driver));
    }

    let slices = pools.into_iter().flat_map(|(driver, pool)| pool.make_slices(driver));
    let slices = Vec::from_iter(slices.map(|slice| ("".into(), slice)));
    let classes = classes.into_iter().map(|(name, class)| (name.into(), class)).collect();
    Ok((gpus + others > 0).then(|| Arc::new(NodeDevices { origin: "".into(), slices, classes })))
}

fn list_classes(driver: &str) -> Vec<(&str, api::DeviceClassSpec)> {
    let make_class = |condition: String, resource: Option<&str>| {
        let expression = format!("device.driver == '{driver}'{condition}");
        api::DeviceClassSpec {
            selectors: Some(vec![api::DeviceSelector { cel: Some(api::CELDeviceSelector { expression }) }]),
            extended_resource_name: resource.map(str::to_owned),
            config: None,
        }
    };
    if driver != NVIDIA {
        return vec![(driver, make_class(String::new(), None))];
    }
    let has_type = |name: &str| format!(" && device.attributes['{NVIDIA}'].type == '{name}'");
    vec![
        (NVIDIA, make_class(has_type("gpu"), Some("nvidia.com/gpu"))),
        ("mig.nvidia.com", make_class(has_type("mig"), None)),
    ]
}

fn find_gpu(model: &str) -> Result<&'static Gpu, Diagnostic> {
    GPUS.iter().find(|gpu| gpu.model.eq_ignore_ascii_case(model)).ok_or_else(|| {
        let models = GPUS.map(|gpu| gpu.model);
        let hint = hints::did_you_mean(model, models);
        Diagnostic::new(format!("`model` must be one of {}, not \"{model}\"", models.join(", ")))
            .with_plain_hint(hint.unwrap_or_else(|| "`memory` and `attributes` turn a model into another".to_owned()))
    })
}

fn make_text(text: impl Into<String>) -> api::DeviceAttribute {
    api::DeviceAttribute { string: Some(text.into()), ..Default::default() }
}

/// Reads a plain value, or the API's form, such as `#{ version: "1.2.3" }`. Anything else gets no value.
fn read_attribute(value: &Value) -> api::DeviceAttribute {
    let get = |field: &str| value.get(field).unwrap_or(value);
    api::DeviceAttribute {
        string: get("string").as_str().map(str::to_owned),
        int: get("int").as_i64(),
        bool: get("bool").as_bool(),
        version: value["version"].as_str().map(str::to_owned),
        ..Default::default()
    }
}

fn list_gpu_attributes(gpu: &Gpu) -> Attributes {
    let mut attributes = Attributes::new();
    let texts =
        [("type", "gpu"), ("brand", "Nvidia"), ("productName", gpu.product), ("architecture", gpu.architecture)];
    for (name, text) in texts {
        attributes.insert(name.to_owned(), make_text(text));
    }
    for (name, version) in [
        ("cudaComputeCapability", gpu.compute_capability),
        ("cudaDriverVersion", CUDA_VERSION),
        ("driverVersion", DRIVER_VERSION),
    ] {
        let version = Some(version.to_owned());
        attributes.insert(name.to_owned(), api::DeviceAttribute { version, ..Default::default() });
    }
    attributes
}

fn make_capacity(amount: String) -> api::DeviceCapacity {
    api::DeviceCapacity { value: Quantity(amount), request_policy: None }
}

/// Reads a quantity, or the API's form with a `value` and a `requestPolicy`.
fn read_capacity(name: &str, value: &Value) -> Result<api::DeviceCapacity, Diagnostic> {
    let amount = quantity(name, value.get("value").unwrap_or(value))?;
    if !value.is_object() {
        return Ok(make_capacity(amount));
    }
    let decoded = decode::decode_as(value).map_err(|error| format!("the capacity `{name}`: {error}"))?;
    match decoded.problems.first() {
        Some(problem) => Err(format!("the capacity `{name}`: {problem}").into()),
        None => Ok(decoded.object),
    }
}

fn list_partition_capacities(amounts: &[u64]) -> Capacities {
    let mut capacities = Capacities::new();
    for ((name, unit), amount) in CAPACITIES.into_iter().zip(amounts) {
        capacities.insert(name.to_owned(), make_capacity(format!("{amount}{unit}")));
    }
    capacities
}

fn make_counters(slices: std::ops::Range<u64>) -> BTreeMap<String, api::Counter> {
    slices.map(|slice| (format!("memory-slice-{slice}"), api::Counter { value: Quantity("1".to_owned()) })).collect()
}

fn read_sharing(name: Option<&str>, gpu: Option<&'static Gpu>, has_own_memory: bool) -> Result<Sharing, Diagnostic> {
    match (name, gpu.and_then(|gpu| gpu.partitions.as_ref())) {
        (None, _) => Ok(Sharing::Exclusive),
        (Some("memory"), _) if gpu.is_none() && !has_own_memory => {
            Err(Diagnostic::new("`sharing: \"memory\"` needs the device's `memory`"))
        }
        (Some("memory" | "capacity"), _) => Ok(Sharing::Capacity),
        (Some("partitions"), Some(partitions)) if !has_own_memory => Ok(Sharing::Partitions(partitions)),
        (Some("partitions"), _) => {
            let models = Vec::from_iter(GPUS.iter().filter(|gpu| gpu.partitions.is_some()).map(|gpu| gpu.model));
            Err(format!("only {} have partitions, and only with their own memory", models.join(", ")).into())
        }
        (Some(other), _) => {
            Err(format!("`sharing` must be \"memory\", \"capacity\" or \"partitions\", not \"{other}\"").into())
        }
    }
}

impl<'a> Description<'a> {
    fn read(value: &'a Value) -> Result<Self, Diagnostic> {
        let wrong =
            || format!("`devices` must be a map like #{{ model: \"t4\", count: 2 }}, or a list of them, not {value}");
        let map = value.as_object().ok_or_else(wrong)?;
        known("`devices`", map, keys::DEVICES)?;
        let gpu = text(map, "model")?.map(find_gpu).transpose()?;
        let driver = match (gpu, text(map, "driver")?) {
            (Some(_), None) => NVIDIA,
            (None, Some(NVIDIA)) => {
                return Err(format!("the devices of {NVIDIA} need a `model`, and no `driver`").into());
            }
            // The driver's name is also the name of a DeviceClass, so it must be a DNS subdomain.
            (None, Some(name)) if names::dns_subdomain(name).is_empty() => name,
            (None, Some(name)) => {
                return Err(format!("`driver` must be a name like \"fpga.example.com\", not \"{name}\"").into());
            }
            _ => return Err(Diagnostic::new("`devices` needs either a `model` or a `driver`")),
        };
        let count = number(map, "count")?.unwrap_or(1);
        if count == 0 {
            return Err(Diagnostic::new("`count` must be at least 1; `devices: []` stands for none"));
        }

        let mut capacities = Capacities::new();
        let memory = map.get("memory").map(|memory| ("memory", memory));
        for (name, value) in fields(map, "capacity", "#{ bandwidth: \"100G\" }")?.into_iter().chain(memory) {
            capacities.insert(name.to_owned(), read_capacity(name, value)?);
        }
        let mut stated = Vec::from_iter(capacities.keys().cloned());
        let mut attributes = gpu.map_or_else(Attributes::new, list_gpu_attributes);
        for (name, value) in fields(map, "attributes", "#{ vendor: \"acme\" }")? {
            attributes.insert(name.to_owned(), read_attribute(value));
            stated.push(name.to_owned());
        }
        let sharing = read_sharing(text(map, "sharing")?, gpu, capacities.contains_key("memory"))?;
        Ok(Description { gpu, driver, count, sharing, attributes, capacities, stated })
    }

    /// Validates one of the devices with the API server's rules. Otherwise a refused slice would be missing without any
    /// message.
    fn validate(&self) -> Result<(), Diagnostic> {
        let mut pool = Pool::default();
        self.add_device(0, &mut pool);
        let meta = ObjectMeta { name: Some("slice".to_owned()), ..Default::default() };
        for mut spec in pool.make_slices(self.driver) {
            spec.pool.name = "pool".to_owned();
            spec.all_nodes = Some(true);
            let slice = Stored { meta: &meta, content: &json!({"spec": spec}) };
            if let Some(error) = validation::stored_create(Kind::RESOURCE_SLICE, slice).first() {
                return Err(format!("the ResourceSlice for these `devices` is invalid: {error}").into());
            }
        }
        Ok(())
    }

    fn add_device(&self, index: u64, pool: &mut Pool) {
        let mut attributes = self.attributes.clone();
        let mut capacities = Capacities::new();
        if let Some(gpu) = self.gpu {
            attributes.insert("uuid".to_owned(), make_text(format!("GPU-{index}")));
            capacities.insert("memory".to_owned(), make_capacity(gpu.memory.to_owned()));
        }
        if let Sharing::Partitions(partitions) = self.sharing {
            // The driver gives such a card the capacities of its largest partition.
            capacities = list_partition_capacities(&partitions.amounts[PROFILES.len() - 1]);
        }
        capacities.extend(self.capacities.clone());

        let device = api::Device {
            name: format!("{}-{index}", if self.gpu.is_some() { "gpu" } else { "device" }),
            attributes: Some(attributes).filter(|all| !all.is_empty()),
            capacity: Some(capacities).filter(|all| !all.is_empty()),
            allow_multiple_allocations: matches!(self.sharing, Sharing::Capacity).then_some(true),
            ..Default::default()
        };
        let first = pool.devices.len();
        match self.sharing {
            Sharing::Partitions(partitions) => self.add_partitioned_card(partitions, device, index, pool),
            _ => pool.devices.push(device),
        }
        for device in &mut pool.devices[first..] {
            self.make_room(device);
        }
    }

    fn make_room(&self, device: &mut api::Device) {
        let (Some(attributes), Some(capacities)) = (&mut device.attributes, &mut device.capacity) else { return };
        for name in DISPENSABLE {
            if attributes.len() + capacities.len() > MAX_PROPERTIES && !self.stated.iter().any(|own| own == name) {
                attributes.remove(name);
                capacities.remove(name);
            }
        }
    }

    /// Offers the whole card and every partition that it could have. Counters keep two from using the same memory.
    fn add_partitioned_card(&self, partitions: &Partitions, card: api::Device, index: u64, pool: &mut Pool) {
        let name = card.name.clone();
        let consume = |slices| {
            Some(vec![api::DeviceCounterConsumption { counter_set: name.clone(), counters: make_counters(slices) }])
        };
        pool.counter_sets.push(api::CounterSet { name: name.clone(), counters: make_counters(0..MEMORY_SLICES) });
        pool.devices.push(api::Device { consumes_counters: consume(0..MEMORY_SLICES), ..card });

        for (profile, amounts) in PROFILES.iter().zip(&partitions.amounts) {
            let profile_name = format!("{}g.{}gb", profile.compute, partitions.slice_size * profile.memory_slices);
            let mut attributes = self.attributes.clone();
            attributes.insert("type".to_owned(), make_text("mig"));
            attributes.insert("profile".to_owned(), make_text(&profile_name));
            attributes.insert("parentUUID".to_owned(), make_text(format!("GPU-{index}")));
            for start in profile.starts {
                let place = format!("{}-{start}", profile_name.replace('.', ""));
                attributes.insert("uuid".to_owned(), make_text(format!("MIG-{index}-{place}")));
                pool.devices.push(api::Device {
                    name: format!("{name}-mig-{place}"),
                    attributes: Some(attributes.clone()),
                    capacity: Some(list_partition_capacities(amounts)),
                    consumes_counters: consume(*start..start + profile.memory_slices),
                    ..Default::default()
                });
            }
        }
    }
}

impl Pool {
    fn make_slices(self, driver: &str) -> Vec<api::ResourceSliceSpec> {
        let empty = api::ResourceSliceSpec { driver: driver.to_owned(), ..Default::default() };
        let mut slices = Vec::new();
        for sets in self.counter_sets.chunks(COUNTER_SETS_PER_SLICE) {
            slices.push(api::ResourceSliceSpec { shared_counters: Some(sets.to_vec()), ..empty.clone() });
        }
        for devices in self.devices.chunks(DEVICES_PER_SLICE) {
            slices.push(api::ResourceSliceSpec { devices: Some(devices.to_vec()), ..empty.clone() });
        }
        let resource_slice_count = slices.len() as i64;
        for slice in &mut slices {
            slice.pool = api::ResourcePool { name: String::new(), generation: 1, resource_slice_count };
        }
        slices
    }
}
