//! Finds the keys of a map in the text of a script. Rhai's syntax tree has no positions for constant entries.

use rhai::{Engine, Position, Token};

/// A bracket that is open.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Open {
    Map,
    Array,
    /// `${` in a string.
    Interpolation,
    Other,
}

/// The keys of the map that begins at `start`, and of the maps that it has as values or in arrays.
pub(super) fn list_keys(source: &str, start: Position) -> Vec<(String, Position)> {
    let engine = Engine::new_raw();
    let (tokens, control) = engine.lex([&source]);
    let mut keys = Vec::new();
    let mut open = Vec::new();
    // The number of brackets around the map, once it has begun.
    let mut outside = None;
    let mut previous = (Token::EOF, Position::NONE);

    for (token, position) in tokens {
        match (&previous.0, &token) {
            (_, Token::EOF | Token::LexError(_)) => break,
            (_, Token::MapStart) => {
                if position == start {
                    outside = Some(open.len());
                }
                open.push(Open::Map);
            }
            (_, Token::LeftBracket) => open.push(Open::Array),
            (Token::InterpolatedString(_), Token::LeftBrace) => open.push(Open::Interpolation),
            (_, Token::LeftBrace | Token::LeftParen | Token::QuestionBracket) => open.push(Open::Other),
            (_, Token::RightBrace | Token::RightBracket | Token::RightParen) => {
                // The tokenizer relies on its caller to say where a string goes on.
                control.borrow_mut().is_within_text = open.pop() == Some(Open::Interpolation);
                if outside == Some(open.len()) {
                    break;
                }
            }
            (Token::Identifier(key) | Token::StringConstant(key), Token::Colon) => {
                let is_data = |bracket: &Open| matches!(bracket, Open::Map | Open::Array);
                if outside.is_some_and(|outside| open[outside..].iter().all(is_data)) {
                    keys.push((key.to_string(), previous.1));
                }
            }
            _ => {}
        }
        previous = (token, position);
    }
    keys
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_keys_of_one_map_are_found_among_strings_comments_and_other_maps() {
        let source = r#"print(`a: ${ #{ b: `${1}}` }.b } #{ c: `);
cluster(#{ nodes: [#{ "cpu": 2 }], // not: this
    name: `d: ${f(#{ e: 1 })}`, last: () });
let other = #{ f: 1 };"#;
        let keys = list_keys(source, Position::new(2, 9));
        let expected = [("nodes", 2, 12), ("cpu", 2, 23), ("name", 3, 5), ("last", 3, 33)];
        assert_eq!(keys, expected.map(|(key, line, column)| (key.to_owned(), Position::new(line, column))));
    }
}
