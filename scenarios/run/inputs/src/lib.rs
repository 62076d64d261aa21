//! Reads what users give to wavetank, and turns it into values. It knows no simulated cluster.
//!
//! Modules in reading order:
//!
//! * [`files`] – the only reader of the user's files, on a disk that the program supplies.
//! * [`render`] – the objects of manifests, charts, kustomizations, Flux and Argo CD.
//! * [`samples`] – load over time, from CSV files and results of Prometheus queries.
//! * [`real_programs`] – recordings of programs such as helm, and their replay.
//! * [`real_controllers`] – the controllers that a run may start, and their faults.
//! * [`duration`] – durations as users write them.

pub mod duration;
pub mod files;
pub mod real_controllers;
pub mod real_programs;
pub mod render;
pub mod samples;
