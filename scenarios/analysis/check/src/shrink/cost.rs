//! What the smaller pool saves.

use std::collections::BTreeSet;

use serde::Serialize;
use simulation::clouds::INSTANCE_TYPE;

use super::Shrinking;

/// The price of the pool's nodes for an hour.
#[derive(Clone, Debug, Default, PartialEq, Serialize)]
pub struct Cost {
    pub before: f64,
    pub after: f64,
    pub saving: f64,
    /// The instance types whose nodes the sums leave out; an empty name for nodes without a type.
    pub types_without_price: BTreeSet<String>,
}

impl Shrinking {
    /// `prices` are by instance type. `None` if no node of the pool has one.
    pub fn compute_cost(&self, prices: &[(String, f64)]) -> Option<Cost> {
        let mut cost = Cost::default();
        let mut has_price = false;
        for (place, node) in self.nodes.iter().enumerate() {
            let kind = node.labels.get(INSTANCE_TYPE).map_or("", |name| name);
            let Some((_, price)) = prices.iter().find(|(name, _)| name == kind) else {
                cost.types_without_price.insert(kind.to_owned());
                continue;
            };

            has_price = true;
            cost.before += price;
            if place < self.removed.len() {
                cost.saving += price;
            } else {
                cost.after += price;
            }
        }
        has_price.then_some(cost)
    }
}
