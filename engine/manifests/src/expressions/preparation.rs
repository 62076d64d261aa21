//! Prepares an expression for evaluation, where the crate `cel` differs from cel-go or depends on chance.
//!
//! Models: cel-go interpreter/attributes.go (refQualify).

use std::sync::Arc;

use cel::common::ast::{CallExpr, EntryExpr, Expr, IdedEntryExpr, IdedExpr, operators};
use cel::common::traits::{Indexer, Iterable};
use cel::common::types::{CelMap, CelOptional, DYN_TYPE, Kind, Type};
use cel::common::value::{CowVal, Val};
use cel::objects::{Key, Map};
use cel::{DeclarationError, Env, ExecutionError, Value};

use super::library::function;

// Names that an expression cannot contain.
const KEYS: &str = "@keys";
pub(super) const ENTRIES: &str = "@entries";
const CONTAINER: &str = "@container";
/// The step of `transformMap` and `transformMapEntry`.
pub(super) const MAP_INSERT: &str = "cel.@mapInsert";

pub(super) fn add(env: &mut Env) -> Result<(), DeclarationError> {
    function(env, KEYS, &[DYN_TYPE], |args| sorted_keys(only(args)))?;
    function(env, ENTRIES, &[DYN_TYPE], |args| sorted_entries(only(args)))?;
    function(env, CONTAINER, &[DYN_TYPE], |args| Ok(container_or_none(only(args))))
}

/// Lets all comprehensions go through maps in the order of their keys. The maps of the crate have none, so lists made
/// from them, and messages made from these, would differ from run to run. Objects become maps on the way.
pub(super) fn prepare(expression: &mut IdedExpr) {
    match &mut expression.expr {
        Expr::Comprehension(each) => {
            let each = &mut **each;
            let parts = [&mut each.iter_range, &mut each.accu_init, &mut each.loop_cond, &mut each.loop_step];
            parts.into_iter().chain([&mut each.result]).for_each(prepare);
            wrap(&mut each.iter_range, if each.iter_var2.is_some() { ENTRIES } else { KEYS });
        }
        Expr::Call(call) => {
            call.target.iter_mut().for_each(|target| prepare(target));
            call.args.iter_mut().for_each(prepare);
            match (call.func_name.as_str(), call.args.as_mut_slice()) {
                (MAP_INSERT, [_, entries]) => wrap(entries, ENTRIES),
                (operators::OPT_SELECT | operators::OPT_INDEX, [operand, _]) => wrap(operand, CONTAINER),
                (operators::INDEX, [operand, _]) if is_optional_access(operand) => wrap(operand, CONTAINER),
                _ => {}
            }
        }
        Expr::Select(select) => prepare(&mut select.operand),
        Expr::List(list) => list.elements.iter_mut().for_each(prepare),
        Expr::Map(map) => map.entries.iter_mut().for_each(prepare_entry),
        Expr::Struct(object) => {
            object.entries.iter_mut().for_each(prepare_entry);
            expression.expr = super::patches::as_map(expression.id, std::mem::take(object));
        }
        _ => {}
    }
}

fn prepare_entry(entry: &mut IdedEntryExpr) {
    match &mut entry.expr {
        EntryExpr::StructField(field) => prepare(&mut field.value),
        EntryExpr::MapEntry(entry) => [&mut entry.key, &mut entry.value].into_iter().for_each(prepare),
    }
}

fn is_optional_access(part: &IdedExpr) -> bool {
    matches!(&part.expr, Expr::Call(call) if [operators::OPT_SELECT, operators::OPT_INDEX].contains(&&*call.func_name))
}

/// Replaces `part` by `function(part)`.
fn wrap(part: &mut IdedExpr, function: &str) {
    let id = part.id;
    let call = CallExpr { func_name: function.to_owned(), target: None, args: vec![std::mem::take(part)] };
    *part = IdedExpr { id, expr: Expr::Call(call) };
}

fn only<'b, 'v>(mut args: Vec<CowVal<'b, 'v>>) -> CowVal<'b, 'v> {
    args.pop().expect("the function is declared with one argument")
}

/// In Kubernetes, `oldObject.?spec` has no value if `oldObject` is null. The crate would fail.
fn container_or_none<'b, 'v>(operand: CowVal<'b, 'v>) -> CowVal<'b, 'v> {
    let is_container = match operand.downcast_ref::<CelOptional<'_>>() {
        Some(optional) => optional.inner().is_some_and(|inner| inner.as_indexer().is_some()),
        None => operand.as_indexer().is_some(),
    };
    if is_container { operand } else { CowVal::owned(CelOptional::none()) }
}

/// The keys of a map in their order; other values as they are.
fn sorted_keys<'b, 'v>(range: CowVal<'b, 'v>) -> Result<CowVal<'b, 'v>, ExecutionError> {
    if range.get_type().kind() != Kind::Map {
        return Ok(range);
    }
    let mut keys: Vec<Key> = Vec::new();
    if let Some(all) = range.as_iterable() {
        let mut all = all.iter();
        while let Some(key) = all.next() {
            keys.push(Value::try_from(key)?.try_into().map_err(ExecutionError::unsupported_key_type)?);
        }
    }
    keys.sort_unstable();
    let keys: Box<dyn Val> = Value::List(Arc::new(keys.into_iter().map(Value::from).collect())).try_into()?;
    Ok(CowVal::Owned(keys))
}

pub(super) fn ordered(map: &Map) -> Vec<(&Key, &Value)> {
    let mut entries: Vec<_> = map.map.iter().collect();
    entries.sort_unstable_by_key(|(key, _)| *key);
    entries
}

/// A map that is read in the order of its keys; other values as they are.
fn sorted_entries<'b, 'v>(range: CowVal<'b, 'v>) -> Result<CowVal<'b, 'v>, ExecutionError> {
    if range.get_type().kind() != Kind::Map {
        return Ok(range);
    }
    let keys = sorted_keys(CowVal::Borrowed(range.as_ref()))?.into_owned();
    Ok(CowVal::owned(SortedMap { keys, map: range.into_owned() }))
}

#[derive(Clone, Debug)]
struct SortedMap<'v> {
    keys: Box<dyn Val + 'v>,
    map: Box<dyn Val + 'v>,
}

impl Val for SortedMap<'_> {
    fn get_type(&self) -> &Type {
        Self::cel_type()
    }

    fn cel_type() -> &'static Type {
        CelMap::cel_type()
    }

    fn as_iterable<'b, 'w>(&'b self) -> Option<&'b (dyn Iterable + 'w)>
    where
        Self: 'w,
    {
        self.keys.as_iterable()
    }

    fn as_indexer<'b, 'w>(&'b self) -> Option<&'b (dyn Indexer + 'w)>
    where
        Self: 'w,
    {
        self.map.as_indexer()
    }

    fn clone_as_boxed<'w>(&self) -> Box<dyn Val + 'w>
    where
        Self: 'w,
    {
        Box::new(self.clone())
    }
}
