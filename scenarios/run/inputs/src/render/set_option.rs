//! Takes the text of helm's `--set` apart: `a=1,b.c=x\,y,d={e,f}`.
//!
//! Models: helm pkg/strvals/parser.go.

/// One `key=value`, with its backslashes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Assignment<'a> {
    /// Empty if there is no `=`, as after a comma in a password.
    pub key: &'a str,
    pub value: &'a str,
}

impl<'a> Assignment<'a> {
    pub fn split(text: &'a str) -> Vec<Assignment<'a>> {
        let mut all = Vec::new();
        let mut rest = text;
        while !rest.is_empty() {
            let key_end = find_unescaped(rest, &['=', ',']);
            let (key, after) = match rest[key_end..].strip_prefix('=') {
                Some(after) => (&rest[..key_end], after),
                None => ("", rest),
            };
            let list_end = if after.starts_with('{') { find_unescaped(after, &['}']) } else { 0 };
            let end = list_end + find_unescaped(&after[list_end..], &[',']);
            all.push(Assignment { key, value: &after[..end] });
            rest = after.get(end + 1..).unwrap_or_default();
        }
        all
    }

    pub fn is_list(&self) -> bool {
        self.value.starts_with('{')
    }

    /// What the chart gets: the value, or the items of the list.
    pub fn list_values(&self) -> Vec<String> {
        let text = if self.is_list() { self.value[1..].strip_suffix('}').unwrap_or(self.value) } else { self.value };
        let mut values = Vec::new();
        let mut value = String::new();
        let mut letters = text.chars();
        while let Some(letter) = letters.next() {
            match letter {
                '\\' => value.extend(letters.next()),
                ',' => values.push(std::mem::take(&mut value)),
                _ => value.push(letter),
            }
        }
        values.push(value);
        values
    }
}

/// The offset of the first of these signs without a backslash before it, or else the length of the text.
fn find_unescaped(text: &str, signs: &[char]) -> usize {
    let mut letters = text.char_indices();
    while let Some((offset, letter)) = letters.next() {
        if letter == '\\' {
            letters.next();
        } else if signs.contains(&letter) {
            return offset;
        }
    }
    text.len()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn commas_separate_assignments_unless_they_are_escaped_or_in_a_list() {
        let all = Assignment::split(r"a=1,b\.c=x\,y=z,d={e,f},stray,g=");
        let read = Vec::from_iter(all.iter().map(|it| format!("{}: {}", it.key, it.list_values().join(" | "))));
        assert_eq!(read, ["a: 1", r"b\.c: x,y=z", "d: e | f", ": stray", "g: "]);
    }
}
