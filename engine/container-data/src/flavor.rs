//! The two families of shells and tools that images have.

/// Whose wording and options the programs have.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub enum Flavor {
    /// Alpine and busybox.
    #[default]
    Busybox,
    /// Debian and others with bash and coreutils.
    Gnu,
}
