//! What a call of a function costs when an expression is evaluated, by the sizes of its operands.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/apiserver/pkg/cel/library/cost.go; cel-go interpreter/runtimecost.go,
//! ext/{lists,sets}.go.

use cel::common::ast::operators;
use cel::common::types::{CelList, CelOptional, Kind};
use cel::common::value::Val;

/// The creation of a list, and of a map.
pub(super) const LIST: u64 = 10;
pub(super) const MAP: u64 = 30;
/// An authorization check: an expression can make two.
const CHECK: u64 = 350_000;

/// The function to which `sortBy` expands.
pub(super) const SORT_BY: &str = "@sortByAssociatedKeys";

/// Whether the API server knows the types of an expression's variables when it compiles it. Where it does not, it
/// cannot tell a search in a list from one in a map, and both cost 1.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Typing {
    /// In the rules of a schema.
    Static,
    /// In policies and match conditions.
    Dynamic,
}

/// What a price needs to know of a value.
#[derive(Clone, Copy, Default)]
pub(super) struct Size {
    /// Characters, bytes, items or entries; 1 for all other values.
    length: u64,
    is_text: bool,
    is_list: bool,
}

impl Size {
    pub fn of(value: &dyn Val) -> Size {
        if let Some(inner) = value.downcast_ref::<CelOptional<'_>>().and_then(CelOptional::inner) {
            return Size::of(inner);
        }

        let kind = value.get_type().kind();
        Size {
            length: value.as_sizer().map_or(1, |sized| sized.size().inner().unsigned_abs()),
            is_text: matches!(kind, Kind::String | Kind::Bytes),
            is_list: kind == Kind::List,
        }
    }
}

/// The operands of a method begin with its target.
#[derive(Clone, Copy)]
pub(super) enum Price {
    Fixed(u64),
    /// By the operand at a position.
    Operand(usize, fn(&dyn Val) -> u64),
    /// By the first two operands.
    Pair(fn(Size, Size, Typing) -> u64),
    Result(fn(&dyn Val) -> u64),
}

pub(super) fn of(function: &str) -> Price {
    match function {
        "check" => Price::Fixed(CHECK),

        operators::EQUALS | operators::NOT_EQUALS | "_<_" | "_<=_" | "_>_" | "_>=_" => {
            Price::Pair(|a, b, _| reading(a.length.min(b.length)))
        }
        operators::ADD => Price::Pair(|a, b, _| if a.is_text { reading(a.length + b.length) } else { 1 }),
        operators::IN => {
            Price::Pair(|_, all, typing| if all.is_list && typing == Typing::Static { all.length } else { 1 })
        }
        "contains" => Price::Pair(|text, part, _| reading(text.length) * reading(part.length)),
        "matches" | "find" | "findAll" => {
            Price::Pair(|text, pattern, _| reading(text.length + 1) * pattern.length.div_ceil(4))
        }
        "sets.contains" | "sets.intersects" => Price::Pair(|a, b, _| 1 + a.length * b.length),
        "sets.equivalent" => Price::Pair(|a, b, _| 1 + 2 * a.length * b.length),

        "startsWith"
        | "endsWith"
        | "bytes"
        | "strings.quote"
        | "format"
        | "lowerAscii"
        | "upperAscii"
        | "substring"
        | "trim"
        | "jsonpatch.escapeKey"
        | "url"
        | "ip"
        | "isIP"
        | "cidr"
        | "isCIDR"
        | "quantity"
        | "isQuantity"
        | "semver"
        | "isSemver" => Price::Operand(0, |text| reading(length(text))),
        "containsIP" | "containsCIDR" | "validate" => Price::Operand(1, |text| reading(length(text))),
        "replace" | "split" | "ip.isCanonical" => Price::Operand(0, |text| reading(2 * length(text))),
        "fieldSelector" | "labelSelector" => Price::Operand(1, selector),
        "isSorted" | "sum" | "min" | "max" | "indexOf" | "lastIndexOf" => Price::Operand(0, traversal),
        "flatten" => Price::Operand(0, |list| new_list(length(list))),
        "sort" | "distinct" | SORT_BY => Price::Operand(0, |list| new_list(2 * length(list).pow(2))),

        "join" => Price::Result(|text| reading(2 * length(text))),
        "slice" | "reverse" | "lists.range" => Price::Result(|list| new_list(length(list))),

        operators::NOT_STRICTLY_FALSE => Price::Fixed(1),
        // The helpers of macros have no counterpart upstream.
        _ if function.starts_with('@') => Price::Fixed(0),
        _ => Price::Fixed(1),
    }
}

fn length(value: &dyn Val) -> u64 {
    Size::of(value).length
}

fn reading(characters: u64) -> u64 {
    characters.div_ceil(10)
}

/// A call that takes so many steps, and returns a list.
pub(super) fn new_list(steps: u64) -> u64 {
    steps.saturating_add(LIST + 1)
}

/// Every second character may begin a requirement.
fn selector(text: &dyn Val) -> u64 {
    const REQUIREMENT: u64 = 50;
    LIST + reading(length(text)) + length(text).div_ceil(2) * REQUIREMENT
}

fn traversal(value: &dyn Val) -> u64 {
    if let Some(list) = value.downcast_ref::<CelList<'_>>() {
        return list.inner().iter().map(|item| traversal(item.as_ref())).sum();
    }

    let size = Size::of(value);
    if size.is_text { size.length / 10 } else { size.length }
}
