//! A stand-in for etcd in tests, and a terminal beside it.

pub mod fake_etcd;
pub mod fake_store;
pub mod terminal;
