//! Quotes and dashes that a word processor or a blog has put in the place of those that were typed, and the colour
//! codes that come with a text that is copied from a terminal.

use std::borrow::Cow;
use std::sync::LazyLock;

use regex::Regex;

/// The text without the escape sequences that set colours, clear lines or name a terminal's window.
pub(crate) fn remove_colours(text: &str) -> Cow<'_, str> {
    static SEQUENCE: LazyLock<Regex> = LazyLock::new(|| {
        Regex::new(r"\x1b(?:\[[0-?]*[@-~]|\][^\x07\x1b\n]*(?:\x07|\x1b\\)|\(B)").expect("the pattern is valid")
    });
    let Some((before, _)) = text.split_once('\x1b') else { return Cow::Borrowed(text) };
    // Within quotes, the author means the codes, as in a `printf` that prints in colour.
    let is_quoted = ['\'', '"'].into_iter().any(|quote| before.matches(quote).count() % 2 == 1);
    if is_quoted { Cow::Borrowed(text) } else { SEQUENCE.replace_all(text, "") }
}

/// The command with straight quotes and hyphens; `None` if it has them. Text in straight quotes, comments and
/// here-documents stay, and so does an apostrophe.
pub fn straightened(command: &str) -> Option<String> {
    if command.is_ascii() {
        return None;
    }
    let document = command.find("<<").and_then(|at| Some(at + command[at..].find('\n')?));
    let (code, rest) = command.split_at(document.unwrap_or(command.len()));
    let letters: Vec<char> = code.chars().collect();
    let last_single = letters.iter().rposition(|c| matches!(c, '‘' | '’'));
    let mut text = String::with_capacity(command.len());
    // The sign that ends the open quotation or comment.
    let mut until: Option<char> = None;
    for (at, c) in letters.iter().copied().enumerate() {
        let before = at.checked_sub(1).map_or(' ', |at| letters[at]);
        let begins_word = before.is_whitespace();
        match (until, c) {
            (None | Some('”'), '“' | '”' | '„') => {
                until = until.xor(Some('”'));
                text.push('"');
            }
            (Some('’'), '“' | '”') => text.push('"'),
            (Some('’'), '‘' | '’') => {
                until = None;
                text.push('\'');
            }
            (None, '‘' | '’') if (c == '‘' || !before.is_alphanumeric()) && last_single > Some(at) => {
                until = Some('’');
                text.push('\'');
            }
            (None, '–' | '—' | '−' | '‑') => {
                let name = letters[at + 1..].iter().take(3).take_while(|c| c.is_ascii_alphabetic()).count();
                text.push_str(match (begins_word, name) {
                    _ if c == '‑' || letters.get(at + 1) == Some(&'-') || before == '-' => "-",
                    (true, 0) if code.contains("kubectl ") => "--",
                    (true, 1 | 2) => "-",
                    (true, 3) if code.contains("kubectl ") || c == '—' => "--",
                    (true, 3) => "-",
                    _ => {
                        text.push(c);
                        continue;
                    }
                });
            }
            (None, '"' | '\'') if before != '\\' => {
                until = Some(c);
                text.push(c);
            }
            (None, '#') if begins_word => {
                until = Some('\n');
                text.push(c);
            }
            _ => {
                until = until.filter(|end| *end != c || before == '\\' && c == '"');
                text.push(c);
            }
        }
    }
    (text != code).then(|| text + rest)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn quotes_and_dashes_become_those_of_a_shell() {
        for (pasted, typed) in [
            ("kubectl get pods –n shop —all-namespaces", "kubectl get pods -n shop --all-namespaces"),
            ("kubectl exec –it web – ls", "kubectl exec -it web -- ls"),
            ("kubectl patch pod a -p ‘{“spec”: {}}’", "kubectl patch pod a -p '{\"spec\": {}}'"),
            ("echo “it’s here”", "echo \"it’s here\""),
        ] {
            assert_eq!(straightened(pasted).as_deref(), Some(typed));
        }
        for meant in ["echo \"a – “b”\"", "echo it’s 1–2", "ls # “all” –l", "cat <<E\n“a”\nE", "echo a – b"]
        {
            assert_eq!(straightened(meant), None, "{meant}");
        }
    }
}
