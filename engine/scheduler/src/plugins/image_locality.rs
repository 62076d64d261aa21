//! ImageLocality: prefers nodes that already have the pod's images, weighted by how many nodes have them.
//!
//! Models: kubernetes v1.36.2 pkg/scheduler/framework/plugins/imagelocality/image_locality.go.

use crate::cache::nodes::{ImageState, Nodes};
use crate::verdict::MAX_SCORE;

use objects::meta::Name;
use objects::pod_terms::PodTerms;

/// The pod's images that some node has, with their scores.
pub struct ImageLocality<'a> {
    images: Vec<(&'a ImageState, i64)>,
    /// Number of init and app containers.
    containers: i64,
}

const MIB: i64 = 1024 * 1024;
/// Images with a lower total score count as 0. Kubernetes: minThreshold. [bytes]
const MIN: i64 = 23 * MIB;
/// Upper bound of the score per container. Kubernetes: maxContainerThreshold. [bytes]
const MAX_PER_CONTAINER: i64 = 1000 * MIB;

impl<'a> ImageLocality<'a> {
    /// An image's score is its size times the share of nodes that have it.
    pub fn pre_score(pod: &'a PodTerms, nodes: &'a Nodes) -> Self {
        let all = nodes.len() as f64;
        let worth = |image: &'a Name| {
            let state = nodes.image(image)?;
            Some((state, (state.size as f64 * (f64::from(state.nodes) / all)) as i64))
        };
        let images = pod.images.iter().filter_map(worth).collect();
        ImageLocality { images, containers: i64::from(pod.containers) }
    }

    /// The sum of the scores of the images that the node has, scaled between the bounds.
    pub fn score(&self, node: u32) -> i64 {
        let there = self.images.iter().filter(|(image, _)| image.is_on(node));
        self.scaled(there.fold(0, |sum: i64, (_, worth)| sum.saturating_add(*worth)))
    }

    pub(super) fn score_all(&self, nodes: &[u32], scores: &mut Vec<i64>) {
        match self.images[..] {
            [] => scores.resize(scores.len() + nodes.len(), 0),
            [(image, worth)] => {
                let there = self.scaled(worth);
                scores.extend(nodes.iter().map(|node| if image.is_on(*node) { there } else { 0 }));
            }
            _ => scores.extend(nodes.iter().map(|node| self.score(*node))),
        }
    }

    fn scaled(&self, worth: i64) -> i64 {
        let max = MAX_PER_CONTAINER * self.containers;
        // Without containers the bounds leave no range to scale to.
        if max <= MIN { 0 } else { MAX_SCORE * (worth.clamp(MIN, max) - MIN) / (max - MIN) }
    }
}
