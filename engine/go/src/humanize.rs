//! Numbers in messages, as `Comma` and `english.Plural` of go-humanize write them.
//! Left out, not visible in a run: irregular plurals, which no caller has.

/// `100,000,000`
pub fn with_commas(number: u64) -> String {
    let digits = number.to_string();
    let mut out = String::new();
    for (i, digit) in digits.chars().enumerate() {
        if i > 0 && (digits.len() - i).is_multiple_of(3) {
            out.push(',');
        }
        out.push(digit);
    }
    out
}

/// `1 seed`, `2 seeds`
pub fn counted<N: std::fmt::Display + PartialEq + From<u8>>(count: N, noun: &str) -> String {
    format!("{count} {noun}{}", plural_ending(&count))
}

/// `1 node`, `1,200 nodes`
pub fn counted_with_commas(count: usize, noun: &str) -> String {
    format!("{} {noun}{}", with_commas(count as u64), plural_ending(&count))
}

fn plural_ending<N: PartialEq + From<u8>>(count: &N) -> &'static str {
    if *count == N::from(1) { "" } else { "s" }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_are_grouped() {
        assert_eq!([0, 999, 1_000, 112_500, 1_234_567].map(with_commas).join(" "), "0 999 1,000 112,500 1,234,567");
    }

    #[test]
    fn only_one_is_singular() {
        assert_eq!([0, 1, 1_200].map(|count| counted(count, "pod")), ["0 pods", "1 pod", "1200 pods"]);
        assert_eq!([1, 1_200].map(|count| counted_with_commas(count, "pod")), ["1 pod", "1,200 pods"]);
    }
}
