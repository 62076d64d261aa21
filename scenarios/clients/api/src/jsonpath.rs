//! The JSONPath templates of `-o jsonpath`, `--sort-by` and `-o custom-columns`.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/client-go/util/jsonpath/{parser,jsonpath}.go,
//! staging/src/k8s.io/kubectl/pkg/cmd/get/customcolumn.go (`RelaxedJSONPathExpression`).
//! Left out, with an error: regular-expression filters (kubectl has none either).

use std::fmt;

use serde_json::Value;

use super::size::{self, Allowance, TooLarge};
use super::yaml_out;

/// Maximum number of ranges, and of brackets, within each other.
const MAX_DEPTH: usize = 32;

/// A parsed template.
#[derive(Clone, Debug, PartialEq)]
pub struct Template {
    source: String,
    nodes: Vec<Node>,
}

/// Why a template has no output for an object; printed in kubectl's words.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Error {
    Identifier(String),
    OutOfBounds { index: i64, length: i64 },
    Backwards { start: i64, end: i64 },
    Step,
    TooLarge,
}

#[derive(Clone, Debug, PartialEq)]
enum Node {
    Text(String),
    Path(Vec<Step>),
    Range(Vec<Step>, Vec<Node>),
}

#[derive(Clone, Debug, PartialEq)]
enum Step {
    /// A word without a leading dot, which is an error only when it is evaluated.
    Identifier(String),
    Field(String),
    Wildcard,
    Recursive,
    Index(i64),
    Slice(Option<i64>, Option<i64>, i64),
    Union(Vec<Step>),
    Filter {
        left: Operand,
        right: Option<(String, Operand)>,
    },
}

#[derive(Clone, Debug, PartialEq)]
enum Operand {
    Path(Vec<Step>),
    Value(Value),
}

impl Template {
    /// Parses a template such as `{.items[*].metadata.name}`.
    pub fn parse(text: &str) -> Result<Template, String> {
        let mut parser = Parser { chars: text.chars().collect(), at: 0 };
        let (nodes, ended) = parser.nodes(0)?;
        if ended { Err("not in range, nothing to end".into()) } else { Ok(Template { source: text.into(), nodes }) }
    }

    /// Parses the relaxed form of `--sort-by` and custom columns: braces and the leading dot are optional.
    pub fn relaxed(text: &str) -> Result<Template, String> {
        let inner = text.strip_prefix('{').and_then(|t| t.strip_suffix('}')).unwrap_or(text);
        let inner = inner.strip_prefix('$').unwrap_or(inner);
        let dot = if inner.starts_with(['.', '[']) { "" } else { "." };
        Template::parse(&format!("{{{dot}{inner}}}"))
    }

    /// The text that was parsed.
    pub fn source(&self) -> &str {
        &self.source
    }

    /// The template's output for `object`. Missing fields are empty.
    pub fn text(&self, object: &Value) -> Result<String, Error> {
        let mut out = String::new();
        Walk(Allowance::for_value(object)).write(&self.nodes, object, &mut out)?;
        Ok(out)
    }

    /// All values that the template's paths select.
    pub fn values<'a>(&self, object: &'a Value) -> Result<Vec<&'a Value>, Error> {
        let mut walk = Walk(Allowance::for_value(object));
        let mut values = Vec::new();
        for node in &self.nodes {
            if let Node::Path(path) = node {
                values.extend(walk.path(path, object)?);
            }
        }
        // Callers copy or print them.
        values.iter().try_for_each(|value| walk.0.spend(size::of(value)))?;
        Ok(values)
    }
}

impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Error::OutOfBounds { index, length } => {
                write!(f, "array index out of bounds: index {index}, length {length}")
            }
            Error::Backwards { start, end } => write!(f, "starting index {start} is greater than ending index {end}"),
            Error::Identifier(word) => write!(f, "unrecognized identifier {word}"),
            Error::Step => f.write_str("step must be > 0"),
            Error::TooLarge => TooLarge.fmt(f),
        }
    }
}

impl std::error::Error for Error {}

impl From<TooLarge> for Error {
    fn from(_: TooLarge) -> Self {
        Error::TooLarge
    }
}

fn shown(value: &Value) -> String {
    match value {
        Value::String(text) => text.clone(),
        Value::Null => "null".into(),
        other => yaml_out::compact(other),
    }
}

/// An evaluation for one object.
struct Walk<'a>(Allowance<'a>);

impl Walk<'_> {
    fn write(&mut self, nodes: &[Node], current: &Value, out: &mut String) -> Result<(), Error> {
        for node in nodes {
            self.0.step()?;
            match node {
                Node::Text(text) => {
                    self.0.spend(text.len())?;
                    out.push_str(text);
                }
                Node::Path(path) => {
                    for (number, value) in self.path(path, current)?.into_iter().enumerate() {
                        self.0.spend(size::of(value))?;
                        out.extend([if number > 0 { " " } else { "" }, &shown(value)]);
                    }
                }
                Node::Range(path, body) => {
                    for value in self.path(path, current)? {
                        self.write(body, value, out)?;
                    }
                }
            }
        }
        Ok(())
    }

    fn path<'v>(&mut self, path: &[Step], start: &'v Value) -> Result<Vec<&'v Value>, Error> {
        let mut values = vec![start];
        let mut deep = false;
        for step in path {
            self.0.step()?;
            if *step == Step::Recursive {
                deep = true;
                continue;
            }
            let mut next = Vec::new();
            for value in values {
                if deep { self.descend(step, value, &mut next) } else { self.apply(step, value, &mut next) }?;
            }
            deep = false;
            values = next;
        }
        Ok(values)
    }

    /// Applies a step to a value and to all within it.
    fn descend<'v>(&mut self, step: &Step, value: &'v Value, out: &mut Vec<&'v Value>) -> Result<(), Error> {
        self.apply(step, value, out)?;
        match value {
            Value::Object(map) => map.values().try_for_each(|inner| self.descend(step, inner, out)),
            Value::Array(items) => items.iter().try_for_each(|inner| self.descend(step, inner, out)),
            _ => Ok(()),
        }
    }

    fn apply<'v>(&mut self, step: &Step, value: &'v Value, out: &mut Vec<&'v Value>) -> Result<(), Error> {
        self.0.step()?;
        let before = out.len();
        match (step, value) {
            (Step::Identifier(word), _) => return Err(Error::Identifier(word.clone())),
            (Step::Field(name), _) if name.is_empty() => out.push(value),
            (Step::Field(name), _) => out.extend(value.get(name)),
            (Step::Wildcard, Value::Object(map)) => out.extend(map.values()),
            (Step::Wildcard, Value::Array(items)) => out.extend(items),
            (Step::Union(steps), _) => return steps.iter().try_for_each(|step| self.apply(step, value, out)),
            (Step::Index(at), Value::Array(items)) => {
                let end = (*at != -1).then(|| at.wrapping_add(1));
                out.extend(slice(items, Some(*at), end)?);
            }
            (Step::Slice(from, to, by), Value::Array(items)) => {
                let part = slice(items, *from, *to)?;
                match usize::try_from(*by) {
                    Ok(by @ 1..) => out.extend(part.iter().step_by(by)),
                    _ if part.is_empty() => {}
                    _ => return Err(Error::Step),
                }
            }
            (Step::Filter { left, right }, Value::Array(items)) => {
                for item in items {
                    if self.matches(left, right.as_ref(), item)? {
                        out.push(item);
                    }
                }
            }
            _ => {}
        }
        Ok(self.0.spend((out.len() - before) * size_of::<&Value>())?)
    }

    /// The first value of a side of a filter.
    fn side<'v>(&mut self, operand: &'v Operand, item: &'v Value) -> Result<Option<&'v Value>, Error> {
        self.0.step()?;
        match operand {
            Operand::Path(path) => Ok(self.path(path, item)?.first().copied()),
            Operand::Value(value) => Ok(Some(value)),
        }
    }

    fn matches(&mut self, left: &Operand, right: Option<&(String, Operand)>, item: &Value) -> Result<bool, Error> {
        let left = self.side(left, item);
        let Some((operator, right)) = right else {
            return if left == Err(Error::TooLarge) { Err(Error::TooLarge) } else { Ok(matches!(left, Ok(Some(_)))) };
        };
        let Some(left) = left? else { return Ok(false) };
        let Some(right) = self.side(right, item)? else { return Ok(false) };
        self.0.spend(size::of(left) + size::of(right))?;
        let order = match (left.as_f64(), right.as_f64()) {
            (Some(a), Some(b)) => a.partial_cmp(&b),
            _ => Some(shown(left).cmp(&shown(right))),
        };
        Ok(order.is_some_and(|order| match operator.as_str() {
            "==" => order.is_eq(),
            "!=" => order.is_ne(),
            "<" => order.is_lt(),
            "<=" => order.is_le(),
            ">" => order.is_gt(),
            _ => order.is_ge(),
        }))
    }
}

/// `items[from:to]`; negative numbers count from the end. An empty part may be anywhere.
fn slice(items: &[Value], from: Option<i64>, to: Option<i64>) -> Result<&[Value], Error> {
    let length = i64::try_from(items.len()).unwrap_or(i64::MAX);
    let position = |at: i64| if at < 0 { at + length } else { at };
    let start = position(from.unwrap_or(0));
    let end = position(to.unwrap_or(length));
    match (usize::try_from(start), usize::try_from(end)) {
        _ if start == end => Ok(&[]),
        _ if !(0..length).contains(&start) => Err(Error::OutOfBounds { index: start, length }),
        (Ok(first), Ok(last)) if end <= length => items.get(first..last).ok_or(Error::Backwards { start, end }),
        _ => Err(Error::OutOfBounds { index: end.wrapping_sub(1), length }),
    }
}

struct Parser {
    chars: Vec<char>,
    at: usize,
}

impl Parser {
    fn peek(&self) -> Option<char> {
        self.chars.get(self.at).copied()
    }

    fn next(&mut self) -> Option<char> {
        let c = self.peek();
        self.at += 1;
        c
    }

    /// Parses nodes up to the end of the text or to `{end}`. The flag: it was `{end}`.
    fn nodes(&mut self, depth: usize) -> Result<(Vec<Node>, bool), String> {
        if depth > MAX_DEPTH {
            return Err(too_deep());
        }
        let mut nodes = Vec::new();
        let mut text = String::new();
        while let Some(c) = self.next() {
            if c != '{' {
                text.push(c);
                continue;
            }
            if !text.is_empty() {
                nodes.push(Node::Text(std::mem::take(&mut text)));
            }
            let action = self.action()?;
            let trimmed = action.trim();
            if trimmed == "end" {
                return Ok((nodes, true));
            } else if let Some(path) = trimmed.strip_prefix("range") {
                let path = Parser::path(path.trim())?;
                let (body, ended) = self.nodes(depth + 1)?;
                if !ended {
                    return Err("unclosed action".into());
                }
                nodes.push(Node::Range(path, body));
            } else if let Some(quoted) = quoted(trimmed) {
                nodes.push(Node::Text(quoted));
            } else {
                nodes.push(Node::Path(Parser::path(trimmed)?));
            }
        }
        if !text.is_empty() {
            nodes.push(Node::Text(text));
        }
        Ok((nodes, false))
    }

    /// The text up to the closing brace; braces inside quotes do not count.
    fn action(&mut self) -> Result<String, String> {
        let mut action = String::new();
        let mut quote: Option<char> = None;
        while let Some(c) = self.next() {
            match quote {
                Some(q) if c == q => quote = None,
                None if c == '\'' || c == '"' => quote = Some(c),
                None if c == '}' => return Ok(action),
                _ => {}
            }
            action.push(c);
        }
        if action.matches('[').count() > action.matches(']').count() {
            return Err("unterminated array".into());
        }
        Err("unclosed action".into())
    }

    fn path(text: &str) -> Result<Vec<Step>, String> {
        let mut parser = Parser { chars: text.chars().collect(), at: 0 };
        let mut steps = Vec::new();
        if matches!(parser.peek(), Some('$' | '@')) {
            parser.at += 1;
        }
        while let Some(c) = parser.next() {
            match c {
                '.' if parser.peek() == Some('.') => {
                    parser.at += 1;
                    steps.push(Step::Recursive);
                    if !matches!(parser.peek(), Some('[' | '*') | None) {
                        steps.push(Step::Field(parser.word()));
                    } else if parser.peek() == Some('*') {
                        parser.at += 1;
                        steps.push(Step::Wildcard);
                    }
                }
                '.' if parser.peek() == Some('*') => {
                    parser.at += 1;
                    steps.push(Step::Wildcard);
                }
                '.' if matches!(parser.peek(), Some('[') | None) => {}
                '.' => steps.push(Step::Field(parser.word())),
                '[' => {
                    let inner = parser.bracket()?;
                    steps.push(subscript(inner.trim())?);
                }
                c if c.is_whitespace() => {}
                c if c.is_alphabetic() && steps.is_empty() => {
                    parser.at -= 1;
                    steps.push(Step::Identifier(parser.word()));
                }
                c => return Err(format!("unexpected character {c:?} in action")),
            }
        }
        Ok(steps)
    }

    fn word(&mut self) -> String {
        let mut word = String::new();
        while let Some(c) = self.peek() {
            if c == '\\' {
                self.at += 1;
                word.extend(self.next());
            } else if matches!(c, '.' | '[' | ']' | ' ' | '=' | '<' | '>' | '!' | ')') {
                break;
            } else {
                word.push(c);
                self.at += 1;
            }
        }
        word
    }

    fn bracket(&mut self) -> Result<String, String> {
        let mut inner = String::new();
        let mut depth = 0;
        let mut quote: Option<char> = None;
        while let Some(c) = self.next() {
            match quote {
                Some(q) if c == q => quote = None,
                Some(_) => {}
                None if c == '[' && depth == MAX_DEPTH => return Err(too_deep()),
                None if c == '\'' || c == '"' => quote = Some(c),
                None if c == '[' => depth += 1,
                None if c == ']' && depth == 0 => return Ok(inner),
                None if c == ']' => depth -= 1,
                None => {}
            }
            inner.push(c);
        }
        Err("unterminated array".into())
    }
}

fn too_deep() -> String {
    format!("nested more deeply than wavetank's maximum of {MAX_DEPTH} levels")
}

/// A quoted text with its escapes resolved.
fn quoted(text: &str) -> Option<String> {
    let quote = text.chars().next().filter(|c| matches!(c, '\'' | '"'))?;
    let inner = text.strip_prefix(quote)?.strip_suffix(quote)?;
    let mut out = String::new();
    let mut chars = inner.chars();
    while let Some(c) = chars.next() {
        if c != '\\' {
            out.push(c);
            continue;
        }
        match chars.next() {
            Some('n') => out.push('\n'),
            Some('t') => out.push('\t'),
            Some('r') => out.push('\r'),
            Some(other) => out.push(other),
            None => out.push('\\'),
        }
    }
    Some(out)
}

fn subscript(inner: &str) -> Result<Step, String> {
    // Quotes hide brackets from `bracket`, but a filter may be split between them.
    if inner.matches("?(").count() > MAX_DEPTH {
        return Err(too_deep());
    }
    if let Some(filter) = inner.strip_prefix("?(").and_then(|f| f.strip_suffix(')')) {
        return filter_step(filter.trim());
    }
    if inner.contains(',') {
        let parts: Result<Vec<Step>, String> = inner.split(',').map(|part| subscript(part.trim())).collect();
        return Ok(Step::Union(parts?));
    }
    if inner == "*" {
        return Ok(Step::Wildcard);
    }
    if let Some(name) = quoted(inner) {
        return Ok(Step::Field(name));
    }
    let number = |text: &str| -> Result<Option<i64>, String> {
        if text.is_empty() {
            return Ok(None);
        }
        text.parse().map(Some).map_err(|_| format!("invalid array index {inner}"))
    };
    let parts: Vec<&str> = inner.split(':').collect();
    match parts.as_slice() {
        // `[]` is the first item.
        [one] => Ok(Step::Index(number(one)?.unwrap_or(0))),
        [from, to] => Ok(Step::Slice(number(from)?, number(to)?, 1)),
        [from, to, by] => Ok(Step::Slice(number(from)?, number(to)?, number(by)?.unwrap_or(1))),
        _ => Err(format!("invalid array index {inner}")),
    }
}

fn filter_step(text: &str) -> Result<Step, String> {
    for operator in ["==", "!=", "<=", ">=", "<", ">"] {
        if let Some((left, right)) = text.split_once(operator) {
            let right = Some((operator.to_string(), operand(right.trim())?));
            return Ok(Step::Filter { left: operand(left.trim())?, right });
        }
    }
    Ok(Step::Filter { left: operand(text)?, right: None })
}

fn operand(text: &str) -> Result<Operand, String> {
    if text.starts_with(['@', '$', '.']) {
        return Ok(Operand::Path(Parser::path(text)?));
    }
    if let Some(text) = quoted(text) {
        return Ok(Operand::Value(Value::String(text)));
    }
    serde_json::from_str(text).map(Operand::Value).map_err(|_| format!("unrecognized identifier {text}"))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn text(template: &str) -> String {
        printed(template).expect(template)
    }

    fn printed(template: &str) -> Result<String, Error> {
        let object = json!({"items": [
            {"metadata": {"name": "a", "labels": {"x.y/z": "1"}}, "n": 1, "c": [{"t": "R", "s": "True"}]},
            {"metadata": {"name": "b"}, "n": 2, "c": [{"t": "R", "s": "False"}]}]});
        Template::parse(template).expect(template).text(&object)
    }

    #[test]
    fn paths_lead_to_values() {
        assert_eq!(text("{.items[*].metadata.name}"), "a b");
        assert_eq!(text("{.items[-1].n} {.items[0:1].n}"), "2 1");
        assert_eq!(text("{..name}"), "a b");
        assert_eq!(text("{.items[0].metadata.labels.x\\.y/z}{.items[0].metadata.labels['x.y/z']}"), "11");
        assert_eq!(text("{.items[0].metadata.labels}"), "{\"x.y/z\":\"1\"}");
        assert_eq!(text("[{.missing}]"), "[]");
    }

    #[test]
    fn ranges_and_filters_work() {
        assert_eq!(text("{range .items[*]}{.metadata.name}{'\\t'}{.n}{\"\\n\"}{end}"), "a\t1\nb\t2\n");
        assert_eq!(text("{.items[?(@.n>1)].metadata.name}"), "b");
        assert_eq!(text("{.items[*].c[?(@.t==\"R\")].s}"), "True False");
    }

    #[test]
    fn errors_are_named() {
        assert_eq!(Template::parse("{.items[*"), Err("unterminated array".into()));
        assert_eq!(Template::parse("{.items"), Err("unclosed action".into()));
    }

    #[test]
    fn an_index_must_be_within_its_list() {
        let outside = |index| Err(Error::OutOfBounds { index, length: 2 });
        assert_eq!(printed("{.items[2].n}"), outside(2));
        assert_eq!(printed("{.items[-3]}"), outside(-1));
        assert_eq!(printed("{.items[0:5]}"), outside(4));
        assert_eq!(printed("{.items[9223372036854775807]}"), outside(i64::MAX));
        assert_eq!(printed("{.items[1:0]}"), Err(Error::Backwards { start: 1, end: 0 }));
        assert_eq!(printed("{.items[::0]}"), Err(Error::Step));
        assert_eq!(text("{.items[7:7]}{.none[3]}{.items[1::9223372036854775807].n}{.items[-2].n}"), "21");
    }

    #[test]
    fn depth_and_output_have_a_maximum() {
        let doubled = format!("{{{}}}", "['','','','']".repeat(30));
        assert_eq!(printed(&doubled), Err(Error::TooLarge));
        for deep in ["{range .a}".repeat(9_000), format!("{{{}{}}}", "[?(@".repeat(9_000), ")]".repeat(9_000))] {
            assert_eq!(Template::parse(&deep), Err(too_deep()));
        }
    }
}
