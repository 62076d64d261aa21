//! Stand-ins for the cluster in tests.

mod container;
pub mod fake_server;
