//! The rounds of `watch` as text. A terminal shows one screen; a transcript has each that says something new.

/// What `watch` prints before each round, to clear the screen.
const CLEAR: &str = "\x1b[H\x1b[J";

#[derive(Clone, Default)]
pub(super) struct Screen {
    /// The words of the latest round, without ages.
    words: Option<Vec<String>>,
    /// The rounds that were shown.
    pub shown: Vec<String>,
}

impl Screen {
    /// An output without the heading of `watch`, and without rounds in which only ages have changed.
    pub fn without_repetitions(&mut self, data: Vec<u8>) -> Vec<u8> {
        let text = String::from_utf8_lossy(&data);
        let Some((before, rounds)) = text.split_once(CLEAR) else { return data };
        let mut shown = before.as_bytes().to_vec();
        for round in rounds.split(CLEAR) {
            let titled = round.split_once("\n\n").or_else(|| round.split_once("\r\n\r\n"));
            let round = titled.filter(|_| round.starts_with("Every ")).map_or(round, |(_, body)| body);
            let words = Some(without_ages(round));
            if words != self.words {
                self.words = words;
                self.shown.push(round.to_owned());
                shown.extend_from_slice(round.as_bytes());
            }
        }
        shown
    }
}

fn without_ages(round: &str) -> Vec<String> {
    // `watch -d` marks what has changed.
    let round = round.replace("\x1b[7m", "").replace("\x1b[27m", "");
    let words: Vec<&str> = round.split_whitespace().collect();
    // `250m` is also an amount of CPU, which a percentage or an amount of memory follows in kubectl's tables.
    let is_cpu = |at: usize| {
        let is_usage = |next: &&str| next.ends_with("Mi") || next.ends_with('%') || next.ends_with("%)");
        words[at].ends_with('m') && (words.get(at + 1).is_some_and(is_usage) || at > 0 && words[at - 1].contains("cpu"))
    };
    let kept = (0..words.len()).filter(|at| !is_age(words[*at].trim_matches(['(', ')'])) || is_cpu(*at));
    kept.map(|at| words[at].to_owned()).collect()
}

/// `5s`, `2m10s`, `3d4h`
fn is_age(word: &str) -> bool {
    let is_number = |part: &str| !part.is_empty() && part.bytes().all(|byte| byte.is_ascii_digit());
    const UNITS: [char; 5] = ['s', 'm', 'h', 'd', 'y'];
    word.strip_suffix(UNITS).is_some_and(|rest| rest.split(UNITS).all(is_number))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_round_is_shown_if_more_than_ages_has_changed() {
        let mut screen = Screen::default();
        for (round, is_new) in [
            ("web  0/1  1 (9s ago)  9m59s\n", true),
            ("web  0/1  1 (10s ago)   10m\n", false),
            ("web  1/1  1 (11s ago)   10m\n", true),
            ("web  5m  9Mi\n", true),
            ("web  6m  9Mi\n", true),
        ] {
            let shown = screen.without_repetitions(format!("{CLEAR}Every 2.0s: a\n\n{round}").into_bytes());
            assert_eq!(shown, if is_new { round.as_bytes() } else { b"" });
        }
    }
}
