//! CEL expressions: rules in schemas of custom resources, in admission policies and in match conditions of webhooks.
//!
//! An expression is compiled once in a process. One that the simulator cannot evaluate is a [`Failure::Unsupported`],
//! which callers report instead of counting it as true or false.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/apiserver/pkg/cel (environment/base.go, escaping.go,
//! common/values.go).

mod authorizer;
pub mod checker;
pub mod devices;
mod formats;
mod library;
mod lists;
mod meter;
mod network;
pub mod patches;
mod preparation;
mod prices;
mod quantities;
mod semver;
pub(crate) mod text_formats;
mod url;

pub(crate) use self::url::Url;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, LazyLock, Mutex, PoisonError};

use base64::prelude::{BASE64_STANDARD, Engine};
use cel::common::ast::IdedExpr;
use cel::objects::{Key, Map};
use cel::{Context, Env, ExecutionError, Program, Value as Cel, extensions};
use serde_json::Value;

pub use self::authorizer::{Authorizer, Permissions};
use self::checker::CompileErrors;
pub(crate) use self::library::optional;
pub(crate) use self::meter::OVER_LIMIT;
pub use self::meter::{Budget, OutOfBudget};
use self::meter::{Counter, Meter, Reading};
pub use self::prices::Typing;
use objects::custom::Schema;

/// Why an expression has no result.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Failure {
    /// It does not compile, or it uses something that the simulator lacks; the reason.
    Unsupported(String),
    /// An error that the API server reports: `no such key: replicas`.
    Error(String),
}

/// Functions and macros for expressions.
static ENVIRONMENT: LazyLock<Arc<Env>> = LazyLock::new(|| Arc::new(make_environment()));

fn make_environment() -> Env {
    let mut env = Env::stdlib().with_optional_support(true);
    let libraries = [
        extensions::strings,
        extensions::lists,
        extensions::sets,
        extensions::two_var_comprehensions,
        preparation::add,
        patches::add,
        lists::add,
        url::add,
        quantities::add,
        network::add,
        formats::add,
        semver::add,
        authorizer::add,
    ];
    for add in libraries {
        add(&mut env).expect("no function is declared twice");
    }
    env
}

/// Compiled expressions by their text, or why they do not compile. The result depends on nothing but the text, so runs
/// can share it.
static COMPILED: LazyLock<Mutex<BTreeMap<String, Compiled>>> = LazyLock::new(Mutex::default);

/// An expression, or its syntax errors.
type Compiled = Result<Arc<Parsed>, CompileErrors>;

struct Parsed {
    written: Program,
    /// The form that is evaluated.
    runnable: IdedExpr,
    counters: Arc<[Counter]>,
}

/// The maximum length of an expression, as in cel-go. [characters]
const LONGEST: usize = 100_000;

fn parsed(text: &str) -> Compiled {
    compile(text, &ENVIRONMENT, &COMPILED)
}

/// `known` has what was compiled in this environment before.
fn compile(text: &str, environment: &Arc<Env>, known: &Mutex<BTreeMap<String, Compiled>>) -> Compiled {
    let mut all = known.lock().unwrap_or_else(PoisonError::into_inner);
    if let Some(known) = all.get(text) {
        return known.clone();
    }
    let length = text.chars().count();
    if length > LONGEST {
        let why = format!("expression code point size exceeds limit: size: {length}, limit {LONGEST}");
        return Err(CompileErrors::new(text, vec![(0, 0, why)]));
    }
    let program = match environment.compile(text) {
        Ok(written) => {
            let mut runnable = written.expression().clone();
            preparation::prepare(&mut runnable);
            let counters = meter::add_counters(&mut runnable, environment);
            Ok(Arc::new(Parsed { written, runnable, counters }))
        }
        Err(found) => {
            let place = |at: isize| usize::try_from(at).unwrap_or(0);
            let errors = found.errors.into_iter().map(|error| (place(error.pos.0), place(error.pos.1), error.msg));
            Err(CompileErrors::new(text, errors.collect()))
        }
    };
    all.insert(text.to_owned(), program.clone());
    program
}

/// Whether an expression uses a variable.
pub fn uses(expression: &str, variable: &str) -> bool {
    expression.contains(variable)
        && parsed(expression).is_ok_and(|parsed| parsed.written.references().has_variable(variable))
}

/// An evaluation with its cost.
#[derive(Debug)]
pub struct Metered {
    pub result: Result<Cel, Failure>,
    pub cost: u64,
    /// The fields of `variables` that it has read.
    pub variables: BTreeSet<String>,
}

impl Metered {
    /// Whether it was stopped for its cost.
    pub fn is_over_limit(&self) -> bool {
        self.cost > meter::LIMIT
    }
}

/// Evaluates an expression, and counts its cost.
pub fn metered(expression: &str, variables: &[(&str, &Cel)], typing: Typing) -> Metered {
    let program = match parsed(expression) {
        Ok(program) => program,
        Err(errors) => {
            let result = Err(Failure::Unsupported(errors.to_string()));
            return Metered { result, cost: 0, variables: BTreeSet::new() };
        }
    };

    let (result, reading) = run(&program, &ENVIRONMENT, variables, typing);
    Metered { result: result.map_err(failure), cost: reading.cost, variables: reading.variables }
}

fn run(
    program: &Parsed,
    environment: &Arc<Env>,
    variables: &[(&str, &Cel)],
    typing: Typing,
) -> (Result<Cel, ExecutionError>, Reading) {
    let mut context = Context::with_env(environment.clone());
    for (name, value) in variables {
        context.add_variable_from_value(*name, (*value).clone());
    }
    let meter = Meter::attach(program.counters.clone(), typing, &mut context);
    let result = Cel::resolve(&program.runnable, &context);

    let reading = std::mem::take(&mut *meter.reading());
    let result = if reading.cost > meter::LIMIT { Err(library::failed(OVER_LIMIT)) } else { result };
    (result, reading)
}

fn failure(error: ExecutionError) -> Failure {
    match error {
        ExecutionError::NoSuchKey(key) => Failure::Error(format!("no such key: {key}")),
        ExecutionError::IndexOutOfBounds(Cel::Int(index)) => Failure::Error(format!("index out of bounds: {index}")),
        ExecutionError::DivisionByZero(_) => Failure::Error("division by zero".to_owned()),
        ExecutionError::RemainderByZero(_) => Failure::Error("modulus by zero".to_owned()),
        ExecutionError::Overflow(..) => Failure::Error("integer overflow".to_owned()),
        ExecutionError::DuplicateKey(key) => match TryInto::<Key>::try_into(key) {
            Ok(key) => Failure::Error(format!("insert failed: key {key} already exists")),
            Err(_) => Failure::Error("no such overload".to_owned()),
        },
        ExecutionError::FunctionError { message, .. } => Failure::Error(message),
        ExecutionError::UndeclaredReference(name) => Failure::Unsupported(format!("undeclared reference to '{name}'")),
        _ => Failure::Error("no such overload".to_owned()),
    }
}

/// The line of text that a `messageExpression` has given.
pub fn as_message(result: Result<Cel, Failure>) -> Option<String> {
    /// [bytes]
    const LONGEST_MESSAGE: usize = 5 * 1024;
    let Ok(Cel::String(said)) = result else { return None };
    Some(said.trim().to_owned()).filter(|said| (1..=LONGEST_MESSAGE).contains(&said.len()) && !said.contains('\n'))
}

/// Why the simulator cannot evaluate an expression with these variables: it does not compile, or it uses an unknown
/// function.
pub fn unsupported(expression: &str, variables: &[&str]) -> Option<String> {
    match parsed(expression) {
        Err(errors) => Some(errors.to_string()),
        Ok(program) => library::undeclared(&program.runnable, &ENVIRONMENT, &mut variables.to_vec()),
    }
}

/// The CEL value of JSON. Fields that `schema` declares have escaped names, and texts the type of their format.
pub fn value(json: &Value, schema: Option<&Schema>) -> Cel {
    match json {
        Value::Null => Cel::Null,
        Value::Bool(flag) => Cel::Bool(*flag),
        Value::Number(number) => match number.as_i64().filter(|_| schema.is_none_or(|one| one.kind != "number")) {
            Some(integer) => Cel::Int(integer),
            None => Cel::Float(number.as_f64().unwrap_or_default()),
        },
        Value::String(text) => schema
            .and_then(|schema| formatted(text, &schema.format))
            .unwrap_or_else(|| Cel::String(Arc::new(text.clone()))),
        Value::Array(items) => {
            let items_schema = schema.and_then(|schema| schema.items.as_deref());
            Cel::List(Arc::new(items.iter().map(|item| value(item, items_schema)).collect()))
        }
        Value::Object(fields) => {
            // A declared field that is null counts as absent.
            let is_declared = |name: &str| schema.is_some_and(|schema| schema.properties.contains_key(name));
            let entries = fields.iter().filter(|(name, inner)| !inner.is_null() || !is_declared(name)).flat_map(
                |(name, inner)| {
                    let declared = is_declared(name);
                    let key = if declared { escaped(name) } else { name.clone() };
                    let inner = value(inner, schema.and_then(|schema| schema.field(name)));
                    // A field that is named like a keyword may also be written as it is.
                    let plain = (declared && RESERVED.contains(&name.as_str())).then(|| (name.clone(), inner.clone()));
                    plain.into_iter().chain([(key, inner)]).map(|(key, inner)| (Key::from(key), inner))
                },
            );
            Cel::Map(Map { map: Arc::new(entries.collect()) })
        }
    }
}

/// A text whose format has a type of its own. Upstream: UnstructuredToVal.
fn formatted(text: &str, format: &str) -> Option<Cel> {
    Some(match format {
        "byte" => Cel::Bytes(Arc::new(BASE64_STANDARD.decode(text).ok()?)),
        "duration" => Cel::Duration(chrono::Duration::nanoseconds(text_formats::duration(text)?)),
        "date" => Cel::Timestamp(chrono::DateTime::parse_from_rfc3339(&format!("{text}T00:00:00Z")).ok()?),
        "date-time" => Cel::Timestamp(chrono::DateTime::parse_from_rfc3339(text).ok()?),
        _ => return None,
    })
}

/// The keywords of CEL.
pub(crate) const RESERVED: [&str; 21] = [
    "true",
    "false",
    "null",
    "in",
    "as",
    "break",
    "const",
    "continue",
    "else",
    "for",
    "function",
    "if",
    "import",
    "let",
    "loop",
    "package",
    "namespace",
    "return",
    "var",
    "void",
    "while",
];

/// The name of a field by its name in CEL.
fn unescaped(name: &str) -> String {
    let keyword = name.strip_prefix("__").and_then(|rest| rest.strip_suffix("__"));
    match keyword.filter(|keyword| RESERVED.contains(keyword)) {
        Some(keyword) => keyword.to_owned(),
        None => name
            .replace("__dot__", ".")
            .replace("__dash__", "-")
            .replace("__slash__", "/")
            .replace("__underscores__", "__"),
    }
}

/// The name of a field in CEL: `__if__`, `a__dash__b`. Upstream: apiserver/pkg/cel/escaping.go.
fn escaped(name: &str) -> String {
    if RESERVED.contains(&name) {
        return format!("__{name}__");
    }
    if !name.contains(['.', '-', '/']) && !name.contains("__") {
        return name.to_owned();
    }
    let name = name.replace("__", "__underscores__");
    name.replace('.', "__dot__").replace('-', "__dash__").replace('/', "__slash__")
}

#[cfg(test)]
#[path = "expressions_tests.rs"]
mod tests;
