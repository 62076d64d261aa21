//! Words that several commands print.

use std::fmt::Display;

/// `1 seed`, `2 seeds`
pub(super) fn counted<N: Display + PartialEq + From<u8>>(count: N, noun: &str) -> String {
    format!("{count} {noun}{}", if count == N::from(1) { "" } else { "s" })
}
