//! Events of the load balancer in front of several API servers, and its opinion of a server.

/// A timer of the balancer, or an answer to it.
#[derive(Clone, Copy, Debug)]
pub enum BalancerEvent {
    /// The next check of a server is due.
    Check(u8),
    /// The answer to the check with this number, or its timeout. The first to arrive counts.
    Checked { server: u8, number: u32, has_passed: bool },
    /// The attempt to connect with this number has timed out, or its pause is over.
    Dial(u64),
}

/// What the balancer believes of a server.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Backend {
    Up,
    /// Its last check has failed, but it still gets new connections.
    Failing,
    /// It gets no new connections.
    Down,
}

impl Backend {
    /// All values, in the order of their declaration.
    pub const ALL: [Backend; 3] = [Backend::Up, Backend::Failing, Backend::Down];

    /// The spelling in the trace.
    pub fn as_str(self) -> &'static str {
        match self {
            Backend::Up => "up",
            Backend::Failing => "failing",
            Backend::Down => "down",
        }
    }
}
