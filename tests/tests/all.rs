//! The integration tests that share one binary.

mod api_answers;
mod api_requests;
#[cfg(target_os = "linux")]
mod ci;
mod debugging;
mod determinism;
mod etcd_store;
mod explore;
mod kubectl_answers;
mod kubelet_timelines;
mod lab_scripts;
mod lessons;
mod library;
mod reference;
mod swarm;
mod swarm_seeds;
mod tidy;

/// As in the program: simulations take a tenth longer with the system's allocator.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;
