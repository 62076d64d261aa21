//! The chains of causes that the viewer shows when a reader selects a bar or a burst of lost requests.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use kernel::sort::SharedSort;
use serde::Serialize;

use super::packing::compress;
use crate::choosing::story::{self, Log, Spot, Story};
use crate::painting::canvas::{Area, Scene};

/// Limit on the chains of one chart.
const MAX_CHAINS: usize = 300;
/// The most chains that also say what their object waits for. Each of these reads the objects of the whole cluster.
const MAX_DIAGNOSED: usize = 60;
/// A narrower bar or burst could not be hit with a mouse. [px]
const MIN_WIDTH: f64 = 6.0;

/// The selectable parts of a chart, each with the answer of `why`.
#[derive(Clone, Debug, Default, Serialize)]
pub struct Chains {
    /// Row by row, from left to right.
    chains: Vec<Chain>,
    /// The number of parts beyond the limit.
    omitted: usize,
}

#[derive(Clone, Debug, Serialize)]
struct Chain {
    label: String,
    /// Left, top, width and height. [percent of the chart]
    area: [f32; 4],
    text: String,
}

impl Chains {
    /// Of too many parts, the bursts and outages are kept first, and then the widest ones.
    pub fn of(scene: &Scene, log: &Log<'_>) -> Chains {
        let mut spots = story::list_spots(log, scene);
        let omitted = spots.len().saturating_sub(MAX_CHAINS);
        spots.shared_sort_by_key(|spot| (!spot.is_incident(), (spot.area.left - spot.area.right) as i64));
        spots.truncate(MAX_CHAINS);

        let mut explained = Vec::new();
        for (rank, spot) in spots.iter().enumerate() {
            let story = if rank < MAX_DIAGNOSED { spot.diagnose(log) } else { spot.explain(log) };
            explained.push((spot.area, place_story(spot, &story, scene)));
        }
        explained
            .shared_sort_by(|(one, _), (next, _)| one.top.total_cmp(&next.top).then(one.left.total_cmp(&next.left)));
        Chains { chains: explained.into_iter().map(|(_, chain)| chain).collect(), omitted }
    }

    /// The attribute of a figure that `chains.js` reads; empty if nothing can be selected.
    pub(super) fn write_attribute(&self) -> String {
        if self.chains.is_empty() {
            return String::new();
        }
        let json = serde_json::to_vec(self).expect("texts and numbers have a JSON form");
        format!(" data-chains=\"{}\"", STANDARD.encode(compress(&json)))
    }
}

fn place_story(spot: &Spot, story: &Story, scene: &Scene) -> Chain {
    let Area { left, top, right, bottom } = spot.area;
    let width = (right - left).max(MIN_WIDTH);
    let left = left.midpoint(right) - width / 2.0;
    let shares = [left / scene.width, top / scene.height, width / scene.width, (bottom - top) / scene.height];
    Chain { label: spot.label.clone(), area: shares.map(|share| (share * 100.0) as f32), text: story::text(story) }
}
