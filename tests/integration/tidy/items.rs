//! The items of a Rust file, and the names that each of them mentions.

use super::tokens::{is_word_byte, tokens};

/// A name as it is mentioned. `value.size()` can mean only a method, and a bare `size` cannot mean one.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Name<'a> {
    /// A function, type, trait, constant or macro in a module.
    Free(&'a str),
    /// A function or constant in an `impl`.
    Member(&'a str),
    /// The same with its type: `Type::name`.
    Path(&'a str, &'a str),
}

/// A part of a file that is kept or deleted as a whole.
pub(super) struct Item<'a> {
    /// `None` for code that runs without being named: the `impl` of a trait, a macro call, an export to JavaScript.
    pub name: Option<Name<'a>>,
    /// The type of the `impl` that it is in.
    pub owner: Option<&'a str>,
    pub is_pub: bool,
    /// Whether it only gives another name to an item.
    pub is_alias: bool,
    pub mentions: Vec<Name<'a>>,
}

/// The items of a file, without those under `#[cfg(test)]`.
pub(super) fn items(text: &str) -> Vec<Item<'_>> {
    let mut items = Vec::new();
    read_block(&tokens(text), None, &mut items);
    items
}

fn read_block<'a>(mut rest: &[&'a str], owner: Option<&'a str>, items: &mut Vec<Item<'a>>) {
    while !rest.is_empty() {
        let mut start = 0;
        let mut is_test = false;
        while rest.get(start) == Some(&"#") {
            let condition = rest[start..].strip_prefix(&["#", "[", "cfg", "("]);
            is_test |= matches!(condition, Some(["test", ..] | ["all", "(", "test", ..]));
            start += length_to(&rest[start..], &["]"]);
        }

        let is_pub = rest.get(start) == Some(&"pub") && rest[start + 1] != "(";
        let keyword = start + length_of_qualifiers(&rest[start..]);
        let ends: &[&str] = match rest.get(keyword) {
            Some(&("const" | "static" | "use")) => &[";"],
            _ => &[";", "}"],
        };
        let (whole, after) = rest.split_at(keyword + length_to(&rest[keyword..], ends));
        if !is_test {
            read_item(whole, keyword, owner, is_pub, items);
        }
        rest = after;
    }
}

/// `whole` begins with the attributes; `keyword` is the position of `fn`, `struct` or the like.
fn read_item<'a>(whole: &[&'a str], keyword: usize, owner: Option<&'a str>, is_pub: bool, items: &mut Vec<Item<'a>>) {
    let (attributes, code) = whole.split_at(keyword);
    let mut item = Item { name: None, owner, is_pub, is_alias: code.first() == Some(&"type"), mentions: Vec::new() };
    match *code {
        ["mod", _, "{", ref block @ .., "}"] => return read_block(block, None, items),
        ["mod", ..] => return,
        // An import is no use, but what it renames is then mentioned under the other name.
        ["use", ..] => {
            for renamed in code.windows(3).filter(|three| three[1] == "as") {
                let mentions = vec![Name::Free(renamed[0])];
                let name = Some(Name::Free(renamed[2]));
                items.push(Item { name, owner: None, is_pub: false, is_alias: true, mentions });
            }
            return;
        }
        ["impl", ..] => {
            let header = &code[..length_to(code, &["{"]) - 1];
            let outside_generics = without_generics(header);
            item.owner = outside_generics.iter().rfind(|word| is_word_byte(word.as_bytes()[0])).copied();
            if !outside_generics.contains(&"for") {
                return read_block(&code[header.len() + 1..code.len() - 1], item.owner, items);
            }
        }
        _ if attributes.contains(&"wasm_bindgen") => {}
        ["fn" | "struct" | "enum" | "trait" | "type" | "const" | "static", name, ..]
        | ["macro_rules", "!", name, ..]
            if name != "_" && name != "main" =>
        {
            item.name = Some(if owner.is_some() { Name::Member(name) } else { Name::Free(name) });
        }
        _ => {}
    }
    item.mentions = mentions(whole);
    items.push(item);
}

/// The number of tokens before the keyword in `pub(crate) const fn`.
fn length_of_qualifiers(code: &[&str]) -> usize {
    let visibility = match code {
        ["pub", "(", ..] => length_to(code, &[")"]),
        ["pub", ..] => 1,
        _ => 0,
    };
    visibility + usize::from(matches!(code[visibility..], ["const" | "async", "fn", ..]))
}

/// The number of tokens up to and with the first of `ends` that is not inside brackets.
fn length_to(code: &[&str], ends: &[&str]) -> usize {
    let mut depth = 0;
    for (at, token) in code.iter().enumerate() {
        let sign = token.as_bytes()[0];
        if matches!(sign, b')' | b']' | b'}') {
            depth -= 1;
        }
        if depth == 0 && ends.contains(token) {
            return at + 1;
        }
        if matches!(sign, b'(' | b'[' | b'{') {
            depth += 1;
        }
    }
    code.len()
}

/// `impl From for Name` of `impl<T> From<T> for Name<T> where …`.
fn without_generics<'a>(header: &[&'a str]) -> Vec<&'a str> {
    let mut depth = 0;
    let mut kept = Vec::new();
    for (at, &token) in header.iter().enumerate() {
        match token {
            "where" => break,
            "<" => depth += 1,
            ">" if header[at - 1] != "-" => depth -= 1,
            _ if depth == 0 => kept.push(token),
            _ => {}
        }
    }
    kept
}

fn mentions<'a>(code: &[&'a str]) -> Vec<Name<'a>> {
    let mut names = Vec::new();
    for (at, &token) in code.iter().enumerate() {
        let bytes = token.as_bytes();
        let is_string = bytes[bytes.len() - 1] == b'"' || bytes.len() > 1 && bytes[bytes.len() - 1] == b'#';
        if !is_string && !is_word_byte(bytes[0]) {
            continue;
        }

        let before = if at > 0 { code[at - 1] } else { "" };
        let after = if at + 1 < code.len() { code[at + 1] } else { "" };
        if is_string {
            names_in_string(token, before, &mut names);
            if at > 1 && code[at - 2] == "with" {
                names.extend([Name::Free("serialize"), Name::Free("deserialize")]);
            }
            continue;
        }
        match (before.as_bytes(), after.as_bytes()) {
            (b"fn", _) | (_, b":") => {}
            (b".", _) if at > 1 && code[at - 2] == "." => names.push(Name::Free(token)),
            (b".", b"(" | b"::") => names.push(Name::Member(token)),
            (b".", _) => {}
            (b"::", _) if at > 1 && is_type(code[at - 2]) => names.push(Name::Path(code[at - 2], token)),
            (b"::", _) => names.extend([Name::Free(token), Name::Member(token)]),
            _ => names.push(Name::Free(token)),
        }
    }
    names
}

fn is_type(word: &str) -> bool {
    word.as_bytes()[0].is_ascii_uppercase() && word != "Self"
}

/// The names in `format!("{NAME:WIDTH$}")` and in `#[serde(default = "Type::name")]`.
fn names_in_string<'a>(string: &'a str, before: &str, names: &mut Vec<Name<'a>>) {
    let words = |text: &'a str| text.split(|sign: char| !sign.is_alphanumeric() && sign != '_');
    if before == "=" && !string.contains(' ') {
        names.extend(words(string).flat_map(|word| [Name::Free(word), Name::Member(word)]));
    }
    for after_brace in string.split('{').skip(1) {
        if let Some((placeholder, _)) = after_brace.split_once('}') {
            names.extend(words(placeholder).map(Name::Free));
        }
    }
}
