//! Ranges of IPv4 addresses.

use std::fmt;
use std::net::Ipv4Addr;

/// Lengths of prefixes that people give to clusters, longest first.
const USUAL: [u8; 5] = [16, 14, 12, 10, 8];

/// `10.96.0.0/12`
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Range {
    pub first: Ipv4Addr,
    /// Length of the prefix. [bits]
    pub prefix: u8,
}

impl Range {
    fn new(address: Ipv4Addr, prefix: u8) -> Self {
        let mask = u32::MAX.checked_shl(32 - u32::from(prefix)).unwrap_or(0);
        Range { first: Ipv4Addr::from_bits(address.to_bits() & mask), prefix }
    }

    /// Reads the first IPv4 range of a list that is separated by commas.
    pub(crate) fn parse(text: &str) -> Option<Self> {
        let range = |part: &str| {
            let (address, prefix) = part.trim().split_once('/')?;
            Some(Range::new(address.parse().ok()?, prefix.parse().ok().filter(|prefix| *prefix <= 32)?))
        };
        text.split(',').find_map(range)
    }

    /// The smallest usual range with all addresses.
    pub(crate) fn around(addresses: impl IntoIterator<Item = Ipv4Addr>) -> Option<Self> {
        let mut addresses = addresses.into_iter().map(Ipv4Addr::to_bits);
        let first = addresses.next()?;
        let different = addresses.fold(0, |bits, address| bits | (address ^ first));
        let common = different.leading_zeros();
        let prefix = USUAL.into_iter().find(|prefix| u32::from(*prefix) <= common)?;
        Some(Range::new(Ipv4Addr::from_bits(first), prefix))
    }
}

impl fmt::Display for Range {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/{}", self.first, self.prefix)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn around(addresses: &[&str]) -> Option<String> {
        let all = addresses.iter().map(|address| address.parse::<Ipv4Addr>().expect("an address"));
        Range::around(all).map(|range| range.to_string())
    }

    #[test]
    fn the_smallest_usual_range_has_all_addresses() {
        assert_eq!(around(&["10.96.0.1", "10.96.0.10"]).as_deref(), Some("10.96.0.0/16"));
        assert_eq!(around(&["10.96.0.1", "10.108.3.4"]).as_deref(), Some("10.96.0.0/12"));
        assert_eq!(around(&["10.128.0.7", "10.131.2.1"]).as_deref(), Some("10.128.0.0/14"));
        assert_eq!(around(&["10.0.0.1", "192.168.0.1"]), None);
        assert_eq!(around(&[]), None);
    }

    #[test]
    fn of_two_families_the_older_one_is_read() {
        let range = |text| Range::parse(text).map(|range| range.to_string());
        assert_eq!(range("fd00::/108, 10.43.7.0/16").as_deref(), Some("10.43.0.0/16"));
        assert_eq!((range("10.43.0.0/33"), range("10.43.0.0")), (None, None));
    }
}
