//! `-o go-template`: Go's text templates over JSON.
//!
//! Models: Go text/template as staging/src/k8s.io/cli-runtime/pkg/printers/template.go of kubernetes v1.36.2 uses it:
//! numbers are floats, a missing field prints `<no value>`.
//! Left out, with an error: define, template, block, break, continue, call, slice, and the escaping functions.
//! Left out, not visible in a run: methods (JSON values have none).

mod parse;
mod value;

use std::borrow::Cow;

use api::size::{self, Allowance};
use base64::prelude::{BASE64_STANDARD, Engine};
use kernel::sort::SharedSort;
use serde_json::Value;

use crate::errors::Reason;
use parse::{Argument, Node, Pipeline};
use value::{compare, is_true, length, shown, sprintf};

/// A parsed template.
#[derive(Clone, Debug)]
pub struct Template {
    nodes: Vec<Node>,
}

/// A part of the object or the template, or a scalar that a function has made.
type Operand<'a> = Cow<'a, Value>;

const NIL: Operand<'static> = Cow::Owned(Value::Null);

/// A template while it runs.
struct Execution<'a> {
    /// Variables in scope, the innermost last.
    variables: Vec<(&'a str, Operand<'a>)>,
    out: String,
    allowance: Allowance<'a>,
}

impl Template {
    /// Parses a template.
    ///
    /// # Errors
    /// The text is not a template; in Go's words.
    pub fn parse(text: &str) -> Result<Template, String> {
        Template::read(text).map_err(Reason::into_text)
    }

    pub(crate) fn read(text: &str) -> Result<Template, Reason> {
        Ok(Template { nodes: parse::parse(text)? })
    }

    /// Executes the template for an object.
    ///
    /// # Errors
    /// In Go's words.
    pub fn print(&self, object: &Value) -> Result<String, String> {
        self.execute(object).map_err(Reason::into_text)
    }

    pub(crate) fn execute(&self, object: &Value) -> Result<String, Reason> {
        let dot = Cow::Borrowed(object);
        let allowance = Allowance::for_value(object);
        let mut execution = Execution { variables: vec![("$", dot.clone())], out: String::new(), allowance };
        execution.run(&self.nodes, &dot)?;
        Ok(execution.out)
    }
}

impl<'a> Execution<'a> {
    fn spend(&mut self, bytes: usize) -> Result<(), Reason> {
        self.allowance.step().and_then(|()| self.allowance.spend(bytes)).map_err(|why| why.to_string().into())
    }

    fn write(&mut self, text: &str) -> Result<(), Reason> {
        self.spend(text.len())?;
        self.out.push_str(text);
        Ok(())
    }

    fn run(&mut self, nodes: &'a [Node], dot: &Operand<'a>) -> Result<(), Reason> {
        self.spend(0)?;
        for node in nodes {
            match node {
                Node::Text(text) => self.write(text)?,
                Node::Action(pipeline) => {
                    let value = self.evaluate(pipeline, dot)?;
                    match &pipeline.declared {
                        Some((name, true)) => self.variables.push((name, value.unwrap_or(NIL))),
                        Some((name, false)) => *self.variable(name)? = value.unwrap_or(NIL),
                        None => self.write(&value.map_or("<no value>".into(), |value| shown(&value)))?,
                    }
                }
                Node::If { condition, then, otherwise, with } => {
                    let depth = self.variables.len();
                    let value = self.evaluate(condition, dot)?;
                    if let (Some((name, _)), Some(value)) = (&condition.declared, &value) {
                        self.variables.push((name, value.clone()));
                    }
                    match value.filter(|value| is_true(value)) {
                        Some(value) => self.run(then, if *with { &value } else { dot })?,
                        None => self.run(otherwise, dot)?,
                    }
                    self.variables.truncate(depth);
                }
                Node::Range { over, key, element, body, otherwise } => {
                    let items = items(self.evaluate(over, dot)?.unwrap_or(NIL))?;
                    if items.is_empty() {
                        self.run(otherwise, dot)?;
                    }
                    for (index, item) in items {
                        let depth = self.variables.len();
                        self.variables.extend(key.as_deref().map(|name| (name, Cow::Owned(index))));
                        self.variables.extend(element.as_deref().map(|name| (name, Cow::Borrowed(item))));
                        self.run(body, &Cow::Borrowed(item))?;
                        self.variables.truncate(depth);
                    }
                }
            }
        }
        Ok(())
    }

    fn variable(&mut self, name: &str) -> Result<&mut Operand<'a>, Reason> {
        let known = self.variables.iter_mut().rev().find(|(known, _)| *known == name);
        known.map(|(_, value)| value).ok_or_else(|| format!("undefined variable \"{name}\"").into())
    }

    /// The value of a pipeline; `None` is Go's missing value.
    fn evaluate(&mut self, pipeline: &'a Pipeline, dot: &Operand<'a>) -> Result<Option<Operand<'a>>, Reason> {
        let mut last: Option<Option<Operand<'a>>> = None;
        for command in &pipeline.commands {
            let Some((first, rest)) = command.split_first() else { continue };
            let value = match first {
                Argument::Function(name) => {
                    let mut arguments = Vec::new();
                    for argument in rest {
                        arguments.push(self.argument(argument, dot)?.unwrap_or(NIL));
                    }
                    arguments.extend(last.take().map(|value| value.unwrap_or(NIL)));
                    self.call(name, arguments)?
                }
                other if rest.is_empty() && last.is_none() => self.argument(other, dot)?,
                _ => return Err("can't give argument to non-function".into()),
            };
            last = Some(value);
        }
        Ok(last.flatten())
    }

    fn argument(&mut self, argument: &'a Argument, dot: &Operand<'a>) -> Result<Option<Operand<'a>>, Reason> {
        let value = match argument {
            Argument::Constant(value) => Some(Cow::Borrowed(value)),
            Argument::Field(path) => field(Some(dot.clone()), path)?,
            Argument::Variable(name, path) => field(Some(self.variable(name)?.clone()), path)?,
            Argument::Pipeline(inner, path) => field(self.evaluate(inner, dot)?, path)?,
            Argument::Function(name) => self.call(name, Vec::new())?,
        };
        // Texts are copied, compared or decoded.
        self.spend(value.as_deref().and_then(Value::as_str).map_or(0, str::len))?;
        Ok(value)
    }

    fn call(&mut self, name: &str, arguments: Vec<Operand<'a>>) -> Result<Option<Operand<'a>>, Reason> {
        let pick = |wanted: bool| arguments.iter().find(|value| is_true(value) == wanted).or(arguments.last()).cloned();
        match name {
            "and" | "or" => return Ok(Some(pick(name == "or").unwrap_or(NIL))),
            "index" => return index(arguments),
            _ => {}
        }
        let values: Vec<&Value> = arguments.iter().map(|value| &**value).collect();
        let printed = if name.starts_with("print") { values.iter().map(|value| size::of(value)).sum() } else { 0 };
        self.spend(printed)?;
        function(name, &values, &mut self.allowance).map(|value| Some(Cow::Owned(value)))
    }
}

/// What `range` iterates over: keys or indexes with their values, keys sorted.
fn items(value: Operand<'_>) -> Result<Vec<(Value, &Value)>, Reason> {
    match value {
        Cow::Borrowed(Value::Array(items)) => Ok(items.iter().enumerate().map(|(i, item)| (i.into(), item)).collect()),
        Cow::Borrowed(Value::Object(map)) => {
            let mut items: Vec<(&String, &Value)> = map.iter().collect();
            items.shared_sort_by(|a, b| a.0.cmp(b.0));
            Ok(items.into_iter().map(|(key, value)| (key.as_str().into(), value)).collect())
        }
        other if other.is_null() => Ok(Vec::new()),
        other => Err(format!("range can't iterate over {}", shown(&other)).into()),
    }
}

/// Follows a path; a key missing from a map is not an error, nor are keys below it.
fn field<'a>(value: Option<Operand<'a>>, path: &[String]) -> Result<Option<Operand<'a>>, Reason> {
    let mut value = value;
    for name in path {
        value = match value {
            Some(Cow::Borrowed(Value::Object(map))) => map.get(name).map(Cow::Borrowed),
            None => None,
            Some(nil) if nil.is_null() => return Err(format!("nil pointer evaluating interface {{}}.{name}").into()),
            Some(other) => {
                return Err(format!("can't evaluate field {name} in type {}", value::type_of(&other)).into());
            }
        };
    }
    Ok(value)
}

/// The functions that make a scalar.
fn function(name: &str, values: &[&Value], allowance: &mut Allowance<'_>) -> Result<Value, Reason> {
    let two = || match *values {
        [first, second, ..] => Ok((first, second)),
        _ => Err(format!("wrong number of args for {name}: want at least 2 got {}", values.len())),
    };
    let one = || values.first().copied().ok_or_else(|| format!("wrong number of args for {name}: want 1 got 0"));
    let value = match name {
        "len" => Value::from(length(one()?)?),
        "not" => Value::Bool(!is_true(one()?)),
        "eq" => {
            let (first, _) = two()?;
            Value::Bool(values.iter().skip(1).any(|other| compare(first, other).is_some_and(|o| o.is_eq())))
        }
        "ne" => two().map(|(a, b)| Value::Bool(!compare(a, b).is_some_and(|o| o.is_eq())))?,
        "lt" | "le" | "gt" | "ge" => {
            let (a, b) = two()?;
            let order = compare(a, b).ok_or("incompatible types for comparison")?;
            Value::Bool(match name {
                "lt" => order.is_lt(),
                "le" => order.is_le(),
                "gt" => order.is_gt(),
                _ => order.is_ge(),
            })
        }
        "print" => Value::String(value::print(values)),
        "println" => Value::String(values.iter().copied().map(shown).collect::<Vec<_>>().join(" ") + "\n"),
        "printf" => {
            let Some((Value::String(format), rest)) = values.split_first() else {
                return Err("wrong number of args for printf: want at least 1 got 0".into());
            };
            Value::String(sprintf(format, rest, allowance).map_err(|why| why.to_string())?)
        }
        "exists" => {
            let Some((object, path)) = values.split_first() else { return Ok(false.into()) };
            let mut at = Some(*object);
            for key in path {
                at = at.and_then(|value| value.get(key.as_str().unwrap_or("")));
            }
            Value::Bool(at.is_some())
        }
        "base64decode" => {
            let text = one()?.as_str().unwrap_or("");
            let bytes = BASE64_STANDARD.decode(text).map_err(|_| "illegal base64 data")?;
            Value::String(String::from_utf8_lossy(&bytes).into_owned())
        }
        missing => return Err(Reason::NotSimulated(format!("{missing} is not simulated"))),
    };
    Ok(value)
}

fn index(values: Vec<Operand<'_>>) -> Result<Option<Operand<'_>>, Reason> {
    let mut values = values.into_iter();
    let mut at = values.next();
    for key in values {
        at = match (at, &*key) {
            (Some(Cow::Borrowed(Value::Array(items))), Value::Number(number)) => {
                let index = number.as_f64().filter(|n| *n >= 0.0).map_or(usize::MAX, |n| n as usize);
                let found = items.get(index).map(Cow::Borrowed);
                Some(found.ok_or_else(|| format!("error calling index: reflect: slice index out of range: {number}"))?)
            }
            (Some(Cow::Borrowed(Value::Object(map))), Value::String(key)) => map.get(key).map(Cow::Borrowed),
            (Some(other), _) if !other.is_null() => {
                return Err(format!("error calling index: can't index item of type {}", value::type_of(&other)).into());
            }
            _ => return Err("error calling index: index of untyped nil".into()),
        };
    }
    Ok(at)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn printed(template: &str) -> Result<String, String> {
        let object = json!({"items": [{"metadata": {"name": "a", "labels": {"x": "1", "k": "2"}}, "n": 1000000},
            {"metadata": {"name": "b"}, "n": 2}], "yes": true});
        Template::parse(template)?.print(&object)
    }

    #[test]
    fn lists_are_gone_through() {
        let text = |template: &str| printed(template).expect(template);
        assert_eq!(text("{{range .items}}{{.metadata.name}} {{end}}"), "a b ");
        assert_eq!(text("{{range $i, $e := .items}}{{$i}}={{$e.metadata.name}}{{\"\\n\"}}{{end}}"), "0=a\n1=b\n");
        assert_eq!(text("{{range $k, $v := (index .items 0).metadata.labels}}{{$k}}:{{$v}},{{end}}"), "k:2,x:1,");
        assert_eq!(text("{{range .none}}x{{else}}nothing{{end}}"), "nothing");
    }

    #[test]
    fn conditions_and_functions_work() {
        let text = |template: &str| printed(template).expect(template);
        assert_eq!(text("{{if and .yes (eq (len .items) 2)}}two{{else}}other{{end}}"), "two");
        assert_eq!(text("{{ if not .yes -}} a {{- else if .yes -}} b {{- end }}"), "b");
        assert_eq!(text("{{with (index .items 1)}}{{.metadata.name | printf \"<%s>\"}}{{end}}"), "<b>");
        assert_eq!(text("{{$x := .items}}{{len $x}} {{(index .items 0).n}} {{.none}}"), "2 1e+06 <no value>");
        assert_eq!(text("{{(index .items 0).metadata.labels}}"), "map[k:2 x:1]");
    }

    #[test]
    fn errors_are_reported() {
        assert!(printed("{{range .items}}").is_err_and(|why| why.contains("unexpected EOF")));
        assert!(printed("{{foo .}}").is_err_and(|why| why.contains("function \"foo\" not defined")));
        assert!(printed("{{.yes.a}}").is_err_and(|why| why.contains("can't evaluate field a in type")));
    }

    #[test]
    fn depth_output_and_work_have_a_maximum() {
        let too_large = [
            format!("{{{{$a := \"x\"}}}}{}", "{{$a = print $a $a}}".repeat(64)),
            "{{printf \"%9999999s\" \"a\"}}".repeat(9),
            format!("{}{}{}", "{{range $.items}}".repeat(40), "x".repeat(500), "{{end}}".repeat(40)),
        ];
        for template in too_large {
            assert_eq!(printed(&template), Err(size::TooLarge.to_string()));
        }
        let parentheses = format!("{{{{{}1{}}}}}", "(".repeat(9_000), ")".repeat(9_000));
        for deep in ["{{if 1}}".repeat(9_000), format!("{{{{if 1}}}}{}", "{{else if 1}}".repeat(9_000)), parentheses] {
            assert!(printed(&deep).is_err_and(|why| why.contains("maximum of 100 levels")));
        }
    }
}
