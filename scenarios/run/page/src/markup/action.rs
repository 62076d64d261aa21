//! What Killercoda and Katacoda do when a reader clicks on code: `{{exec}}` behind its last backtick.

/// Longest action. [bytes]
const LONGEST: usize = 60;

#[derive(Clone, Default, PartialEq, Eq, Debug)]
pub(crate) struct Action {
    /// Whether the code is typed. Else it is copied, or opened as a file.
    pub runs: bool,
    /// Whether Ctrl-C is pressed first.
    pub interrupts: bool,
    /// The terminal, unless it is the first.
    pub terminal: Option<String>,
}

impl Action {
    /// The action at the start of a text, and its length in bytes.
    pub fn at(text: &str) -> Option<(Action, usize)> {
        let inside = text.strip_prefix("{{")?;
        let inside = &inside[..inside.bytes().take(LONGEST).position(|byte| byte == b'}')?];
        let length = inside.len() + "{{}}".len();
        let mut words = inside.split_whitespace();
        let runs = match words.next().filter(|_| text[length - 2..].starts_with("}}")) {
            Some("exec" | "execute" | "interrupt") => true,
            Some("copy" | "open") => false,
            None if text.starts_with("{{}}") => false,
            _ => return None,
        };
        let is_further = |word: &&str| {
            let number = word.strip_prefix('T').or_else(|| word.strip_prefix("HOST"));
            number.and_then(|number| number.parse::<u8>().ok()).is_some_and(|number| number > 1)
        };
        let terminal = words.find(is_further).map(str::to_owned);
        Some((Action { runs, interrupts: inside.contains("interrupt"), terminal }, length))
    }
}
