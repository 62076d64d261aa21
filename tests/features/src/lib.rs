//! One set of dependency features for all packages. It has no code: see its `Cargo.toml`.
//!
//! Cargo unifies features over the packages that a command selects, so `cargo test -p X` would compile `serde`, and
//! everything above it, again for each X. This package asks for the features that the whole workspace has, and every
//! package has it as a dev-dependency. `cargo install` and users of the libraries do not build it.
//!
//! `check.sh`, a step of CI, names what is missing here after a dependency has changed.
