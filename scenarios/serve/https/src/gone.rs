//! The end of a connection for which there is no response.

/// The connection ends without a response, as when the API server is down.
#[derive(Debug)]
pub struct Gone;

impl std::fmt::Display for Gone {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("the API server is not running")
    }
}

impl std::error::Error for Gone {}
