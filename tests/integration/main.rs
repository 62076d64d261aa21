//! The tests that span several packages, in one program: each further program would be linked again after every edit.

mod api_answers;
mod api_requests;
#[cfg(target_os = "linux")]
mod ci;
mod conformance_controllers;
mod conformance_etcd;
mod conformance_scheduler;
mod control_plane_faults;
mod debugging;
mod determinism;
mod etcd_store;
mod explore;
mod kubectl_answers;
mod kubelet_timelines;
mod lab_scripts;
mod lessons;
mod pictures;
mod recorded_scenarios;
mod reference;
mod swarm;
mod swarm_seeds;
mod tidy;

/// As in the program: simulations take a tenth longer with the system's allocator.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;
