//! Images: what their servers answer to probes.
//!
//! What images contain and run is described in [`container_data::images`], and re-exported here. The
//! programs are in `tools/applications`.

mod trial;

pub use crate::tools::applications::grpc;
pub use container_data::images::Traits;
pub use container_data::images::{
    Arguments, Base, Creation, Entrypoint, Hog, Image, Images, Line, Needs, Observed, Outline, Page, PullOutcome,
    Service, Start, Writes,
};
pub use trial::{Asks, Question};

#[cfg(test)]
mod tests;
