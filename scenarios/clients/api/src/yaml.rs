//! Parser for manifests: YAML 1.1 scalars, several documents, or JSON.
//!
//! `yes`, `on` and `y` are booleans, `010` is 8, `1_000` is 1000, a time stays a text, the last of equal keys wins.
//! Models: kubernetes v1.36.2 staging/src/k8s.io/apimachinery/pkg/util/yaml/decoder.go (splitting at `---` lines),
//! sigs.k8s.io/yaml goyaml.v2 resolve.go (scalars) and yaml.go (keys become texts).
//! Left out, not visible in a run: base-60 numbers (go-yaml has none either).
//! Left out, in the limits as "rare syntax errors of YAML": go-yaml's words for them.

use std::cell::Cell;
use std::collections::BTreeMap;

use base64::prelude::{BASE64_STANDARD, Engine};
use go::strconv;
use granit_parser::{ErrorKind, Event, Options, Parser, ScalarStyle, ScanError, StructureStyle, Tag};
use objects::nesting::{MAX_DEPTH, depth};
use serde_json::{Map, Number, Value};

use super::json::{error_offset, go_syntax, syntax_error};
use super::size::{self, Allowance};

/// The documents of a manifest; empty ones are omitted. The error text is kubectl's, without the file name.
pub fn documents(text: &str) -> Result<Vec<Value>, String> {
    match stream(text) {
        (documents, None) => Ok(documents),
        (_, Some(error)) => Err(error),
    }
}

/// The documents before the first invalid one, and its error. Text that begins like JSON but is not is read as YAML,
/// from the invalid document on.
pub fn stream(text: &str) -> (Vec<Value>, Option<String>) {
    let mut documents = Vec::new();
    let mut rest = text;
    let mut json_error = None;
    if text.trim_start().starts_with('{') {
        let mut count = 0;
        let mut json = serde_json::Deserializer::from_str(text).into_iter::<Value>();
        let mut end = 0;
        while let Some(document) = json.next() {
            match document {
                Ok(document) => documents.push(document),
                Err(error) => {
                    json_error = Some(json_syntax(&error, text));
                    break;
                }
            }
            (count, end) = (count + 1, json.byte_offset());
        }
        if json_error.is_none() || count > 1 {
            documents.retain(|document| !document.is_null());
            return (documents, json_error);
        }
        rest = text.get(end..).unwrap_or("");
        let blank = rest.len() - rest.trim_start().len();
        let line = rest.get(..blank).and_then(|blank| blank.find('\n')).map_or(blank, |at| at + 1);
        rest = rest.get(line..).unwrap_or("");
    }
    let mut copies = Allowance::for_text(text);
    for part in split(rest) {
        let failed = |why| format!("error converting YAML to JSON: yaml: {why}");
        let document = part.and_then(|part| document(&part, &mut copies, None).map_err(failed));
        match document {
            Ok((document, _)) => documents.push(document),
            Err(error) => {
                documents.retain(|document| !document.is_null());
                return (documents, Some(json_error.unwrap_or(error)));
            }
        }
    }
    documents.retain(|document| !document.is_null());
    (documents, None)
}

/// Converts one YAML document to JSON. The error text is go-yaml's; lines are counted from 1.
pub fn value(text: &str) -> Result<Value, String> {
    with_duplicates(text).map(|(value, _)| value)
}

/// The same, with go-yaml's message for each key that a map has already.
pub(crate) fn with_duplicates(text: &str) -> Result<(Value, Vec<String>), String> {
    document(text, &mut Allowance::for_text(text), None)
}

/// A scalar without a tag, as it is written.
pub struct Scalar<'a> {
    pub text: &'a str,
    pub is_plain: bool,
    pub is_key: bool,
    /// Whether it is within braces.
    pub is_in_flow: bool,
}

type Dialect<'d> = dyn FnMut(Scalar<'_>) -> Result<Value, String> + 'd;

/// One document for a program that reads scalars in its own way, and refuses repeated keys.
pub fn value_with(text: &str, copies: &mut Allowance<'static>, dialect: &mut Dialect<'_>) -> Result<Value, String> {
    let (value, duplicates) = document(text, copies, Some(dialect))?;
    duplicates.into_iter().next().map_or(Ok(value), Err)
}

/// The texts between `---`, each with the number of its first line that is no comment. Empty ones are omitted.
pub fn parts(text: &str) -> Vec<(usize, &str)> {
    let mut parts = Vec::new();
    let mut first = None;
    let mut range = 0..0;
    for (line, number) in text.split_inclusive('\n').zip(1..) {
        let after = line.strip_prefix("---").filter(|rest| rest.chars().next().is_none_or(char::is_whitespace));
        if after.is_some() {
            parts.extend(first.take().map(|first| (first, &text[range.clone()])));
            range.start = range.end;
        }

        range.end += line.len();
        if after.unwrap_or(line).trim_start().chars().next().is_some_and(|c| c != '#') {
            first.get_or_insert(number);
        }
    }
    parts.extend(first.map(|first| (first, &text[range])));
    parts
}

/// `copies` is what its anchors and aliases may add.
fn document(
    text: &str,
    copies: &mut Allowance<'static>,
    dialect: Option<&mut Dialect<'_>>,
) -> Result<(Value, Vec<String>), String> {
    let mut options = Options::default();
    options.emit_comments = false;
    let line = Cell::new(0);
    let mut builder = Builder {
        anchors: BTreeMap::new(),
        copies,
        depth: 0,
        line: &line,
        duplicates: Vec::new(),
        dialect,
        is_key: false,
        is_in_flow: false,
    };
    let mut events = Parser::new_from_str_with_options(text, options);
    let mut next = || -> Result<Event, String> {
        match events.next() {
            Some(Ok((event, span))) => {
                line.set(span.start.line());
                Ok(event)
            }
            Some(Err(error)) => Err(syntax(&error, text)),
            None => Ok(Event::stream_end()),
        }
    };
    loop {
        match next()? {
            Event::StreamStart { .. } | Event::DocumentStart { .. } => {}
            Event::StreamEnd { .. } | Event::DocumentEnd { .. } => return Ok((Value::Null, Vec::new())),
            event => {
                let value = builder.node(event, &mut next)?;
                // The rest of the document must be valid as well.
                while !matches!(next()?, Event::StreamEnd { .. } | Event::DocumentStart { .. }) {}
                return Ok((value, builder.duplicates));
            }
        }
    }
}

struct Builder<'c, 'd> {
    anchors: BTreeMap<usize, Value>,
    copies: &'c mut Allowance<'static>,
    /// Maps and lists that are open.
    depth: usize,
    /// The line of the latest event.
    line: &'c Cell<usize>,
    duplicates: Vec<String>,
    dialect: Option<&'c mut Dialect<'d>>,
    /// About the next node, for the dialect.
    is_key: bool,
    is_in_flow: bool,
}

const EXCESSIVE: &str = "document contains excessive aliasing";

impl Builder<'_, '_> {
    fn check_depth(&self, more: usize) -> Result<(), String> {
        if self.depth + more > MAX_DEPTH { Err(format!("exceeded max depth of {MAX_DEPTH}")) } else { Ok(()) }
    }

    fn node<'a>(
        &mut self,
        event: Event<'a>,
        next: &mut dyn FnMut() -> Result<Event<'a>, String>,
    ) -> Result<Value, String> {
        let opens = usize::from(matches!(event, Event::SequenceStart { .. } | Event::MappingStart { .. }));
        self.check_depth(opens)?;
        self.depth += opens;
        let is_key = std::mem::take(&mut self.is_key);
        let is_in_flow = self.is_in_flow;
        let (value, anchor) = match event {
            Event::Scalar { value, style, anchor_id, tag, .. } => {
                // The parser writes `~` for a value that is left out.
                let text = if style.is_omitted() && tag.is_none() { "" } else { &value };
                let value = match &mut self.dialect {
                    Some(dialect) if tag.is_none() => {
                        dialect(Scalar { text, is_plain: style.is_plain(), is_key, is_in_flow })?
                    }
                    _ => scalar(text, style, tag.as_deref())?,
                };
                (value, anchor_id)
            }
            Event::SequenceStart { anchor_id, .. } => {
                let mut items = Vec::new();
                loop {
                    match next()? {
                        Event::SequenceEnd { .. } => break,
                        event => items.push(self.node(event, next)?),
                    }
                }
                (Value::Array(items), anchor_id)
            }
            Event::MappingStart { style, anchor_id, .. } => {
                self.is_in_flow = style == StructureStyle::Flow;
                (self.mapping(next)?, anchor_id)
            }
            Event::Alias { anchor_id, .. } => {
                let value = self.anchors.get(&anchor_id).ok_or("unknown anchor referenced")?;
                self.copies.spend(size::of(value)).map_err(|_| EXCESSIVE)?;
                self.check_depth(depth(value))?;
                return Ok(value.clone());
            }
            _ => return Err("did not find expected node content".into()),
        };
        self.depth -= opens;
        self.is_in_flow = is_in_flow;
        if anchor > 0 {
            self.copies.spend(size::of(&value)).map_err(|_| EXCESSIVE)?;
            self.anchors.insert(anchor, value.clone());
        }
        Ok(value)
    }

    fn mapping<'a>(&mut self, next: &mut dyn FnMut() -> Result<Event<'a>, String>) -> Result<Value, String> {
        let mut map = Map::new();
        let mut merged = Map::new();
        loop {
            let event = next()?;
            let is_merge = matches!(event.scalar(), Some(("<<", ScalarStyle::Plain { .. })));
            if matches!(event, Event::MappingEnd { .. }) {
                break;
            }
            self.is_key = true;
            let key = self.node(event, next)?;
            let event = next()?;
            let line = self.line.get();
            let value = self.node(event, next)?;
            if is_merge {
                let sources = if let Value::Array(list) = value { list } else { vec![value] };
                for source in sources {
                    let Value::Object(source) = source else {
                        return Err("map merge requires map or sequence of maps as the value".into());
                    };
                    for (key, value) in source {
                        merged.entry(key).or_insert(value);
                    }
                }
                continue;
            }
            if map.insert(key_text(&key)?, value).is_some() {
                self.duplicates.push(format!("line {line}: key {key} already set in map"));
            }
        }
        for (key, value) in merged {
            map.entry(key).or_insert(value);
        }
        Ok(Value::Object(map))
    }
}

fn key_text(key: &Value) -> Result<String, String> {
    match key {
        Value::String(text) => Ok(text.clone()),
        Value::Bool(_) | Value::Number(_) => Ok(key.to_string()),
        Value::Null => Ok("null".into()),
        other => Err(format!("invalid map key: {}", go_syntax(other, "interface {}"))),
    }
}

fn scalar(text: &str, style: ScalarStyle, tag: Option<&Tag>) -> Result<Value, String> {
    if tag.and_then(|tag| tag.suffix_in_namespace("tag:yaml.org,2002:")).is_some_and(|name| name == "binary") {
        let bytes = BASE64_STANDARD.decode(text.replace(['\n', '\r'], ""));
        let bytes = bytes.map_err(|_| "!!binary value contains invalid base64 data")?;
        return Ok(String::from_utf8_lossy(&bytes).into());
    }

    let tag = tag.and_then(Tag::core_suffix);
    match tag {
        Some("str") => return Ok(Value::String(text.into())),
        Some("null") => return Ok(Value::Null),
        None if !style.is_plain() => return Ok(Value::String(text.into())),
        _ => {}
    }
    let resolved = resolve(text);
    let fits = match (tag, &resolved) {
        (Some("int"), Value::Number(n)) => n.is_i64() || n.is_u64(),
        (Some("float"), Value::Number(_)) | (Some("bool"), Value::Bool(_)) => true,
        (Some("int" | "float" | "bool"), _) => false,
        _ => true,
    };
    if fits { Ok(resolved) } else { Err(format!("cannot decode !!str `{text}` as a !!{}", tag.unwrap_or(""))) }
}

/// Whether a plain scalar is read as a string. Times are not.
pub(crate) fn is_text(plain: &str) -> bool {
    resolve(plain).is_string() && !is_time(plain)
}

/// `2026-1-2`, optionally with a time of day after `T`, `t` or a blank.
pub fn is_time(text: &str) -> bool {
    // Every scalar of a file comes here, and some are whole dashboards.
    if text.as_bytes().get(4) != Some(&b'-') {
        return false;
    }
    let (date, clock) = match text.find(['T', 't', ' ']) {
        Some(at) => (text.get(..at).unwrap_or(""), text.get(at + 1..)),
        None => (text, None),
    };
    let number =
        |part: &str, maximum: usize| (1..=maximum).contains(&part.len()) && part.bytes().all(|b| b.is_ascii_digit());
    let parts: Vec<&str> = date.split('-').collect();
    let is_date = matches!(parts.as_slice(), [year, month, day] if year.len() == 4 && number(year, 4) &&
    number(month, 2) && number(day, 2));
    let is_clock = |clock: &str| {
        let bare = clock.find(['Z', '+', '-']).and_then(|end| clock.get(..end)).unwrap_or(clock);
        let bare = bare.split('.').next().unwrap_or(bare);
        bare.split(':').count() == 3 && bare.split(':').all(|part| number(part, 2))
    };
    is_date && clock.is_none_or(is_clock)
}

/// The value of a plain scalar in YAML 1.1, as go-yaml reads it.
pub fn resolve(text: &str) -> Value {
    match text {
        "" | "~" | "null" | "Null" | "NULL" => return Value::Null,
        "y" | "Y" | "yes" | "Yes" | "YES" | "true" | "True" | "TRUE" | "on" | "On" | "ON" => return Value::Bool(true),
        "n" | "N" | "no" | "No" | "NO" | "false" | "False" | "FALSE" | "off" | "Off" | "OFF" => {
            return Value::Bool(false);
        }
        _ => {}
    }
    if text.starts_with(|c: char| c.is_ascii_digit() || matches!(c, '+' | '-' | '.')) {
        let plain = text.replace('_', "");
        if let Ok(number) = strconv::parse_int(&plain, 0, 64) {
            return number.into();
        }
        if let Ok(number) = strconv::parse_uint(&plain, 0, 64) {
            return number.into();
        }
        if is_float(&plain)
            && let Ok(float) = plain.parse::<f64>()
            && let Some(number) = Number::from_f64(float)
        {
            let whole = float as i64;
            let is_whole = whole as f64 == float && whole.unsigned_abs() < 1 << 53;
            return Value::Number(if is_whole { whole.into() } else { number });
        }
    }
    Value::String(text.into())
}

/// `[-+]?(\.[0-9]+|[0-9]+(\.[0-9]*)?)([eE][-+]?[0-9]+)?`
fn is_float(text: &str) -> bool {
    let text = text.strip_prefix(['+', '-']).unwrap_or(text);
    let (mantissa, exponent) = match text.find(['e', 'E']) {
        Some(at) => (text.get(..at).unwrap_or(""), text.get(at + 1..)),
        None => (text, None),
    };
    let digits = |t: &str| !t.is_empty() && t.bytes().all(|b| b.is_ascii_digit());
    let exponent_ok = exponent.is_none_or(|e| digits(e.strip_prefix(['+', '-']).unwrap_or(e)));
    let mantissa_ok = match mantissa.split_once('.') {
        None => digits(mantissa),
        Some(("", fraction)) => digits(fraction),
        Some((whole, fraction)) => digits(whole) && (fraction.is_empty() || digits(fraction)),
    };
    mantissa_ok && exponent_ok
}

/// Splits at lines that consist of `---`; an invalid separator is an error and ends the stream.
fn split(text: &str) -> Vec<Result<String, String>> {
    let mut parts = Vec::new();
    let mut part = String::new();
    for line in text.split_inclusive('\n') {
        match line.strip_prefix("---") {
            Some(rest) if rest.trim().is_empty() || rest.trim_start().starts_with('#') => {
                if !part.is_empty() {
                    parts.push(Ok(std::mem::take(&mut part)));
                }
            }
            Some(rest) if rest.starts_with(char::is_whitespace) => {
                parts.push(Err(format!("invalid Yaml document separator: {}", rest.trim())));
                return parts;
            }
            _ => part.push_str(line),
        }
    }
    if !part.is_empty() {
        parts.push(Ok(part));
    }
    parts
}

/// A syntax error in the words of Go's JSON decoder.
fn json_syntax(error: &serde_json::Error, text: &str) -> String {
    if error.is_eof() {
        return "unexpected EOF".into();
    }
    format!("json: offset {}: {}", error_offset(error, text), syntax_error(error, text))
}

/// A syntax error in go-yaml's words. Lines are counted from 1 within the document.
fn syntax(error: &ScanError, text: &str) -> String {
    let line = error.marker().line();
    match error.kind() {
        ErrorKind::UnknownAnchor => {
            let name =
                text.lines().nth(line.saturating_sub(1)).and_then(|l| l.split_once('*')).map_or("", |(_, rest)| {
                    rest.split(|c: char| !(c.is_alphanumeric() || c == '_' || c == '-')).next().unwrap_or("")
                });
            format!("unknown anchor '{name}' referenced")
        }
        ErrorKind::ExpectedBlockMappingKey | ErrorKind::InvalidIndentation => {
            format!("line {}: did not find expected key", line.saturating_sub(1).max(1))
        }
        ErrorKind::ExpectedBlockSequenceEntry => {
            format!("line {}: did not find expected '-' indicator", line.saturating_sub(1).max(1))
        }
        ErrorKind::SimpleKeyExpected => format!("line {}: could not find expected ':'", line + 1),
        ErrorKind::InvalidSimpleKey => format!("line {line}: mapping values are not allowed in this context"),
        ErrorKind::ExpectedFlowMappingSeparator | ErrorKind::UnexpectedEofFlowMapping => {
            format!("line {}: did not find expected ',' or '}}'", line.saturating_sub(1).max(1))
        }
        ErrorKind::ExpectedFlowSequenceSeparator
        | ErrorKind::UnexpectedEofFlowSequence
        | ErrorKind::UnclosedFlowCollection { open: '[' } => {
            format!("line {}: did not find expected ',' or ']'", line.saturating_sub(1).max(1))
        }
        ErrorKind::TabNotAllowed | ErrorKind::TabInBlockIndentation => {
            format!("line {line}: found character that cannot start any token")
        }
        _ => format!("line {line}: {}", error.info()),
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn plain_scalars_follow_yaml_1_1() {
        let text =
            "a: yes\nb: 010\nc: 0x10\nd: 1_000\ne: on\nf: 1e3\ng: 2026-11-22\nh: \"no\"\ni: ~\nj: 1.5\nk: 25%\nl: n";
        let expected = json!({"a": true, "b": 8, "c": 16, "d": 1000, "e": true, "f": 1000, "g": "2026-11-22", "h": "no",
            "i": null, "j": 1.5, "k": "25%", "l": false});
        assert_eq!(value(text), Ok(expected));
    }

    #[test]
    fn keys_become_texts_and_the_last_one_wins() {
        assert_eq!(value("1: a\ntrue: b\nx: 1\nx: 2"), Ok(json!({"1": "a", "true": "b", "x": 2})));
    }

    #[test]
    fn documents_are_split_and_empty_ones_dropped() {
        let text = "---\n# nothing\n---\na: 1\n---\n\n--- # end\nb: {c: [1, 2]}\n";
        assert_eq!(documents(text), Ok(vec![json!({"a": 1}), json!({"b": {"c": [1, 2]}})]));
        assert_eq!(documents("{\"a\": 1}\n{\"b\": 2}"), Ok(vec![json!({"a": 1}), json!({"b": 2})]));
    }

    #[test]
    fn documents_before_an_error_are_kept() {
        let (found, error) = stream("a: 1\n---\nb:\n  c: 1\n d: 2\n---\ne: 3\n");
        assert_eq!(found, [json!({"a": 1})]);
        assert!(error.is_some_and(|why| why.contains("did not find expected key")));
    }

    #[test]
    fn what_only_looks_like_json_is_read_as_yaml() {
        assert_eq!(documents("{\"a\": [1, 2,], \"b\": {\"c\": 1,},}\n"), Ok(vec![json!({"a": [1, 2], "b": {"c": 1}})]));
        assert_eq!(documents("{ a: b, c: {d: e} }"), Ok(vec![json!({"a": "b", "c": {"d": "e"}})]));
        assert_eq!(
            documents("{\"a\": 1}\n---\n{\"b\": 2}\n---\nc: 3\n"),
            Ok(vec![json!({"a": 1}), json!({"b": 2}), json!({"c": 3})])
        );
        let error = documents("{\"a\": }}").expect_err("neither JSON nor YAML");
        assert!(error.starts_with("json: offset 7: invalid character '}' looking for beginning of value"), "{error}");
    }

    #[test]
    fn anchors_and_merge_keys_work() {
        let text = "base: &b {x: 1, w: 2}\nz:\n  <<: *b\n  w: 3\n";
        assert_eq!(value(text), Ok(json!({"base": {"x": 1, "w": 2}, "z": {"x": 1, "w": 3}})));
    }

    #[test]
    fn syntax_errors_read_as_go_yamls() {
        let errors = [
            ("a:\n  b:\n  - name: app\n   image: x\n", "line 3: did not find expected key"),
            ("a:\n  - name: app\n   image: x\n", "line 2: did not find expected '-' indicator"),
            ("a:\n  - name: app: x\n", "line 2: mapping values are not allowed in this context"),
            ("a: *ref\n", "unknown anchor 'ref' referenced"),
        ];
        for (text, expected) in errors {
            assert_eq!(value(text), Err(expected.to_string()), "{text}");
        }
    }

    #[test]
    fn templates_that_were_not_rendered_are_refused() {
        let error = value("a: {{ .Values.app }}\n").expect_err("a map as a key");
        assert_eq!(error, "invalid map key: map[interface {}]interface {}{\".Values.app\":interface {}(nil)}");
    }

    #[test]
    fn aliases_cannot_multiply_a_text_without_bound() {
        let long = |copies: usize| format!("a: &a {}\nb: [{}]\n", "x".repeat(100_000), "*a,".repeat(copies));
        assert!(value(&long(100)).is_ok());
        assert_eq!(value(&long(1_000)), Err(EXCESSIVE.into()));
        let stream = documents(&[long(200), long(200), long(200)].join("---\n"));
        assert!(stream.is_err_and(|why| why.ends_with(EXCESSIVE)), "documents share the maximum");
    }

    #[test]
    fn depth_has_a_maximum_also_through_aliases() {
        let nested = |depth: usize, inner: &str| format!("{}{inner}{}", "[".repeat(depth), "]".repeat(depth));
        assert!(value(&nested(MAX_DEPTH, "x")).is_ok());
        for text in [nested(MAX_DEPTH + 1, "x"), format!("- &a {}\n- {}", nested(150, "x"), nested(150, "*a"))] {
            assert_eq!(value(&text), Err("exceeded max depth of 200".into()));
        }
    }
}
