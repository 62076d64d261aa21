//! Devices that fail.

use diagnostics::Diagnostic;
use objects::{Kind, devices};
use wavetank_engine::faults::Fault;

use super::Session;
use crate::hints;

/// Number of devices that a hint names.
const NAMED: usize = 8;

impl Session {
    pub fn break_device(&mut self, node: &str, device: &str) -> Result<String, Diagnostic> {
        let (index, node) = self.node(node)?;
        let world = &self.world;
        // The slices of a new node may not be published yet.
        let described = world.setup().nodes[index as usize].devices.iter().flat_map(|all| all.list_slices(&node));
        let published = world.objects(Kind::RESOURCE_SLICE);
        let own = published.iter().filter(|slice| devices::find_node_of_slice(slice) == Some(&*node));
        let slices = described.map(|(_, slice)| slice).chain(own.filter_map(|slice| devices::read_slice(slice)));
        let mut names = Vec::from_iter(slices.flat_map(|slice| slice.devices).flatten().map(|device| device.name));
        names.sort_unstable_by(|one, other| (one.len(), one).cmp(&(other.len(), other)));
        names.dedup();

        if !names.iter().any(|name| name == device) {
            let hint = match names.len() {
                0 => "the key `devices` gives a node devices".to_owned(),
                1..=NAMED => format!("it has {}", names.join(", ")),
                _ => hints::did_you_mean(device, names.iter().map(String::as_str))
                    .unwrap_or_else(|| format!("it has {}, and more", names[..NAMED].join(", "))),
            };
            return Err(Diagnostic::new(format!("{node} has no device `{device}`")).with_plain_hint(hint));
        }
        let fault = Fault::Device { node: index, name: device.into() };
        self.replace(|part| *part == fault);
        let label = format!("device {device} of {node} has failed");
        self.begin_fault_of(&[&format!("{device} of {node}")], &label, vec![fault]);
        Ok(label)
    }
}
