//! Registers functions on [`Value`]s: the crate calls them with its own trait objects.

use std::any::Any;
use std::sync::Arc;

use cel::common::ast::{EntryExpr, Expr, IdedEntryExpr, IdedExpr};
use cel::common::functions::Function;
use cel::common::types::Type;
use cel::common::value::{CowVal, Val};
use cel::objects::OptionalValue;
use cel::{DeclarationError, Env, ExecutionError, Value};

/// The result of a function.
pub(super) type Outcome = Result<Value, ExecutionError>;

/// Wraps a function on values, `fn(&[Value]) -> Outcome`, for the crate.
macro_rules! on_values {
    ($run:expr) => {
        |args| $crate::expressions::library::call(args, $run)
    };
}
pub(super) use on_values;

/// Gives a type its name in CEL.
macro_rules! cel_type {
    ($type:ty, $name:literal) => {
        impl cel::objects::Opaque for $type {
            fn runtime_type_name(&self) -> &str {
                $name
            }
        }
    };
}
pub(super) use cel_type;

pub(super) fn call<'b, 'v>(
    args: Vec<CowVal<'b, 'v>>,
    run: fn(&[Value]) -> Outcome,
) -> Result<CowVal<'b, 'v>, ExecutionError> {
    let args = args.iter().map(|arg| Value::try_from(arg.as_ref())).collect::<Result<Vec<Value>, _>>()?;
    let value: Box<dyn Val> = run(&args)?.try_into()?;
    Ok(CowVal::Owned(value))
}

/// Declares `name(args)`.
pub(super) fn function(env: &mut Env, name: &str, args: &[Type], run: Function) -> Result<(), DeclarationError> {
    env.add_overload(name, &id(name, args), args.iter().map(ToOwned::to_owned).collect::<Vec<_>>(), run)
}

/// Declares `target.name(args)`.
pub(super) fn method(
    env: &mut Env,
    name: &str,
    target: Type,
    args: &[Type],
    run: Function,
) -> Result<(), DeclarationError> {
    env.add_member_overload(
        name,
        &format!("{}.{}", target.name(), id(name, args)),
        target,
        args.iter().map(ToOwned::to_owned).collect::<Vec<_>>(),
        run,
    )
}

fn id(name: &str, args: &[Type]) -> String {
    let args: Vec<&str> = args.iter().map(Type::name).collect();
    format!("{name}({})", args.join(","))
}

pub(crate) fn optional(value: Option<Value>) -> Value {
    Value::Opaque(Arc::new(value.map_or_else(OptionalValue::none, OptionalValue::of)))
}

pub(super) fn failed(message: impl ToString) -> ExecutionError {
    ExecutionError::function_error("", message)
}

fn no_overload(args: &[Value]) -> ExecutionError {
    ExecutionError::no_such_overload("", args.iter().map(|arg| arg.type_of().to_string()).collect())
}

/// The text at a position of the arguments.
pub(super) fn text(args: &[Value], place: usize) -> Result<&str, ExecutionError> {
    match args.get(place) {
        Some(Value::String(text)) => Ok(text),
        _ => Err(no_overload(args)),
    }
}

pub(super) fn integer(args: &[Value], place: usize) -> Result<i64, ExecutionError> {
    match args.get(place) {
        Some(Value::Int(number)) => Ok(*number),
        _ => Err(no_overload(args)),
    }
}

pub(super) fn list(args: &[Value], place: usize) -> Result<&[Value], ExecutionError> {
    match args.get(place) {
        Some(Value::List(items)) => Ok(items),
        _ => Err(no_overload(args)),
    }
}

/// The value of one of Kubernetes' types at a position of the arguments.
pub(super) fn own<T: Any>(args: &[Value], place: usize) -> Result<&T, ExecutionError> {
    match args.get(place) {
        Some(Value::Opaque(value)) => value.downcast_ref().ok_or_else(|| no_overload(args)),
        _ => Err(no_overload(args)),
    }
}

/// Whether the environment has a function or an operator.
pub(super) fn declared(env: &Env, name: &str) -> bool {
    let operator = !name.starts_with(|first: char| first.is_ascii_alphabetic());
    operator || env.function(name).is_some()
}

/// The first function or variable that an expression uses and that is neither in the environment nor in `scope`.
pub(super) fn undeclared<'e>(expression: &'e IdedExpr, env: &Env, scope: &mut Vec<&'e str>) -> Option<String> {
    let missing = |name: &str| Some(format!("undeclared reference to '{name}'"));
    let known = |name: &str| declared(env, name);
    let mut each = |all: Vec<&'e IdedExpr>| all.into_iter().find_map(|one| undeclared(one, env, scope));
    match &expression.expr {
        Expr::Ident(name) => {
            let internal = name.starts_with(['@', '#']);
            let known = internal || scope.iter().any(|one| one == name) || env.types().find_type(name).is_some();
            if known { None } else { missing(name) }
        }
        Expr::Call(call) => {
            let qualified = call.target.as_deref().and_then(|target| qualified_name(&target.expr));
            let qualified = qualified.map(|target| format!("{target}.{}", call.func_name));
            if qualified.as_deref().is_some_and(known) {
                return each(call.args.iter().collect());
            }
            if !known(&call.func_name) {
                return missing(&call.func_name);
            }
            each(call.target.iter().map(|target| &**target).chain(&call.args).collect())
        }
        Expr::Comprehension(one) => {
            let outside = each(vec![&one.iter_range, &one.accu_init]);
            let before = scope.len();
            scope.extend([&*one.iter_var, &*one.accu_var]);
            scope.extend(one.iter_var2.as_deref());
            let mut inner = [&one.loop_cond, &one.loop_step, &one.result].into_iter();
            let inside = inner.find_map(|part| undeclared(part, env, scope));
            scope.truncate(before);
            outside.or(inside)
        }
        Expr::Select(select) => undeclared(&select.operand, env, scope),
        Expr::List(list) => each(list.elements.iter().collect()),
        Expr::Map(map) => each(map.entries.iter().flat_map(parts).collect()),
        Expr::Struct(fields) => each(fields.entries.iter().flat_map(parts).collect()),
        _ => None,
    }
}

fn parts(entry: &IdedEntryExpr) -> Vec<&IdedExpr> {
    match &entry.expr {
        EntryExpr::StructField(field) => vec![&field.value],
        EntryExpr::MapEntry(entry) => vec![&entry.key, &entry.value],
    }
}

/// `ip` of `ip.isCanonical('::1')`.
pub(super) fn qualified_name(expression: &Expr) -> Option<String> {
    match expression {
        Expr::Ident(name) => Some(name.clone()),
        Expr::Select(select) => Some(format!("{}.{}", qualified_name(&select.operand.expr)?, select.field)),
        _ => None,
    }
}
