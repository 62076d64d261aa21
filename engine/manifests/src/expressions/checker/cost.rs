//! Estimates the maximum cost of a rule from the sizes that its schema allows.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/apiserver/pkg/cel/{library/cost.go,common/schemas.go},
//! staging/src/k8s.io/apiextensions-apiserver/pkg/apiserver/schema/cel/compilation.go; cel-go checker/cost.go.
//! Left out, with the assumption `rule-cost`: `sortBy`, and comprehensions with two variables.

use cel::common::ast::{CallExpr, ComprehensionExpr, EntryExpr, Expr, IdedExpr, LiteralValue, operators};

use super::super::library::qualified_name;
use super::super::prices::new_list;
use super::declarations::DECLARED;
use super::inference::{Inference, text_literal};
use super::types::{Type, property};
use objects::custom::{Additional, Schema};

/// The maximum size of a request. [bytes]
const REQUEST: u64 = 3 << 20;

/// Where a value is in the schema.
#[derive(Clone, Copy, Default)]
enum Place<'s> {
    /// The value is computed.
    #[default]
    Nowhere,
    At(&'s Schema),
    /// The key of a map, which upstream takes to be empty.
    Key,
    Unknown,
}

/// What is known about the value of a part.
#[derive(Clone, Copy, Default)]
struct Estimate<'s> {
    cost: u64,
    size: Option<u64>,
    /// The size of the keys and of the values of a collection that the rule builds.
    entries: Option<(u64, u64)>,
    place: Place<'s>,
}

impl Estimate<'_> {
    fn size(&self) -> u64 {
        self.size.unwrap_or(u64::MAX)
    }
}

/// The cost of one evaluation; `None` if there is no estimate.
pub(super) fn estimate<'s>(expression: &IdedExpr, types: &Inference<'s, '_>, root: &'s Schema) -> Option<u64> {
    Some(Estimator { types, root, locals: Vec::new() }.part(expression)?.cost)
}

/// How many values of a schema fit into a request.
pub fn most_in_a_request(schema: &Schema) -> u64 {
    REQUEST / (shortest(schema) + 1)
}

/// The length of the shortest JSON of a value. [bytes]
fn shortest(schema: &Schema) -> u64 {
    match (schema.kind.as_str(), schema.format.as_str()) {
        _ if schema.int_or_string => 1,
        ("integer" | "number", _) => 1,
        ("boolean", _) => 4,
        ("string", "duration") => 3,
        ("string", "date") => 12,
        ("string", "date-time") => 21,
        ("object", _) => {
            let needed = schema.properties.iter().filter(|(name, inner)| {
                schema.required.contains(name) && inner.default.is_none() && Type::of(inner).is_some()
            });
            2 + needed.map(|(name, inner)| name.len() as u64 + shortest(inner) + 4).sum::<u64>()
        }
        _ => 2,
    }
}

/// The maximum number of items, entries or bytes of a value.
fn largest(schema: &Schema) -> u64 {
    let characters = schema.length.1.map(|maximum| maximum.saturating_mul(4));
    match (schema.kind.as_str(), schema.format.as_str(), elements(schema)) {
        _ if schema.int_or_string => characters.unwrap_or(REQUEST - 2),
        ("array", _, Some(items)) => schema.count.1.unwrap_or_else(|| (REQUEST - 2) / (shortest(items) + 1)),
        ("object", _, Some(values)) => schema.fields.1.unwrap_or_else(|| (REQUEST - 2) / (shortest(values) + 6)),
        ("string", "byte", _) => schema.length.1.unwrap_or(REQUEST - 2),
        ("string", "duration" | "date-time", _) => 32,
        ("string", "date", _) => 12,
        ("string", ..) => {
            let values = schema.one_of_values.iter().map(|value| value.as_str().map_or(0, str::len) as u64);
            characters.or(values.max()).unwrap_or(REQUEST - 2)
        }
        _ => 0,
    }
}

fn elements(schema: &Schema) -> Option<&Schema> {
    if let Additional::Of(values) = &schema.additional { Some(values) } else { schema.items.as_deref() }
}

/// The cost of reading a text of this size.
fn traversal(size: u64) -> u64 {
    (size as f64 * 0.1).ceil() as u64
}

fn sum(costs: impl IntoIterator<Item = u64>) -> u64 {
    costs.into_iter().fold(0, u64::saturating_add)
}

fn is_scalar(of: &Type<'_>) -> bool {
    matches!(of.name(), "bool" | "double" | "duration" | "int" | "timestamp" | "uint")
        || of.name() == "optional_type" && of.parameters().iter().all(is_scalar)
}

struct Estimator<'a, 's, 'e> {
    types: &'a Inference<'s, 'e>,
    root: &'s Schema,
    locals: Vec<(&'a str, Estimate<'s>)>,
}

impl<'a, 's> Estimator<'a, 's, '_> {
    /// The place below another one. Upstream takes the first step of any path for `self`.
    fn below(&self, place: Place<'s>, step: impl FnOnce(&'s Schema) -> Option<Place<'s>>) -> Place<'s> {
        match place {
            Place::Nowhere => Place::At(self.root),
            Place::At(schema) => step(schema).unwrap_or(Place::Unknown),
            Place::Key | Place::Unknown => Place::Unknown,
        }
    }

    fn element(&self, place: Place<'s>) -> Place<'s> {
        self.below(place, |schema| elements(schema).map(Place::At))
    }

    fn part(&mut self, expression: &'a IdedExpr) -> Option<Estimate<'s>> {
        let mut size_of_local = None;
        let mut found = match &expression.expr {
            Expr::Literal(literal) => {
                let size = match literal {
                    LiteralValue::String(text) => text.inner().chars().count(),
                    LiteralValue::Bytes(bytes) => bytes.inner().len(),
                    _ => 1,
                };
                Estimate { size: Some(size as u64), ..Estimate::default() }
            }
            Expr::Ident(name) => {
                let local = self.locals.iter().rev().find(|(known, _)| known == name).map(|(_, local)| *local);
                let known = local.unwrap_or(Estimate { place: Place::At(self.root), ..Estimate::default() });
                size_of_local = known.size;
                Estimate { cost: 1, size: None, ..known }
            }
            Expr::Select(select) => {
                let operand = self.part(&select.operand)?;
                let of = self.types.type_of(select.operand.id);
                let cost =
                    operand.cost.saturating_add((!select.test && (of.name() == "map" || of.has_fields())).into());
                let field = |schema| property(schema, &select.field).map(Place::At);
                let place = if select.test { Place::Nowhere } else { self.below(operand.place, field) };
                Estimate { cost, place, ..Estimate::default() }
            }
            Expr::Call(call) => self.call(call)?,
            Expr::List(list) => self.collection(10, &[], &list.elements.iter().collect::<Vec<_>>())?,
            Expr::Map(map) => {
                let entries = map.entries.iter().filter_map(|entry| match &entry.expr {
                    EntryExpr::MapEntry(entry) => Some((&entry.key, &entry.value)),
                    EntryExpr::StructField(_) => None,
                });
                let (keys, values): (Vec<_>, Vec<_>) = entries.unzip();
                self.collection(30, &keys, &values)?
            }
            Expr::Comprehension(each) => self.comprehension(each)?,
            Expr::Struct(_) | Expr::Unspecified => return None,
        };
        found.size = found.size.or_else(|| match found.place {
            Place::At(schema) => Some(largest(schema)),
            Place::Key => Some(0),
            _ => is_scalar(&self.types.type_of(expression.id)).then_some(1).or(size_of_local),
        });
        Some(found)
    }

    fn parts(&mut self, all: impl IntoIterator<Item = &'a IdedExpr>) -> Option<Vec<Estimate<'s>>> {
        all.into_iter().map(|one| self.part(one)).collect()
    }

    fn collection(&mut self, base: u64, keys: &[&'a IdedExpr], values: &[&'a IdedExpr]) -> Option<Estimate<'s>> {
        let keys = self.parts(keys.iter().copied())?;
        let values = self.parts(values.iter().copied())?;
        let longest = |all: &[Estimate<'_>]| all.iter().map(Estimate::size).max().unwrap_or(0);
        Some(Estimate {
            cost: sum(keys.iter().chain(&values).map(|part| part.cost).chain([base])),
            size: Some(values.len() as u64),
            entries: Some((longest(&keys), longest(&values))),
            place: Place::Nowhere,
        })
    }

    fn comprehension(&mut self, each: &'a ComprehensionExpr) -> Option<Estimate<'s>> {
        if each.iter_var2.is_some() {
            return None;
        }
        let range = self.part(&each.iter_range)?;
        let start = self.part(&each.accu_init)?;
        let (size, place) = if self.types.type_of(each.iter_range.id).name() == "list" {
            (range.entries.map(|(_, values)| values), self.element(range.place))
        } else {
            (range.entries.map(|(keys, _)| keys), self.below(range.place, |_| Some(Place::Key)))
        };
        self.locals.push((&each.accu_var, start));
        self.locals.push((&each.iter_var, Estimate { size, place, ..Estimate::default() }));
        let condition = self.part(&each.loop_cond)?;
        let step = self.part(&each.loop_step)?;
        self.locals.pop();
        let result = self.part(&each.result)?;
        self.locals.pop();
        let rounds = range.size().saturating_mul(condition.cost.saturating_add(step.cost));
        let cost = sum([range.cost, start.cost, result.cost, rounds]);
        Some(match each.accu_init.expr {
            Expr::List(_) | Expr::Map(_) => {
                Estimate { cost, size: Some(range.size()), entries: step.entries, place: Place::Nowhere }
            }
            Expr::Literal(_) => Estimate { cost, size: start.size, ..Estimate::default() },
            _ => Estimate { cost, place: Place::Nowhere, ..result },
        })
    }

    fn call(&mut self, call: &'a CallExpr) -> Option<Estimate<'s>> {
        let prefix = call.target.as_ref().and_then(|target| qualified_name(&target.expr));
        let qualified = prefix.map(|prefix| format!("{prefix}.{}", call.func_name));
        let qualified = qualified.filter(|name| DECLARED.functions.contains_key(name.as_str()));
        let target = call.target.as_deref().filter(|_| qualified.is_none());
        let name = qualified.as_deref().unwrap_or(&call.func_name);
        let written: Vec<&IdedExpr> = target.into_iter().chain(&call.args).collect();
        let given = self.parts(written.iter().copied())?;
        let types: Vec<Type<'s>> = written.iter().map(|one| self.types.type_of(one.id)).collect();
        let wider =
            |a: &Estimate<'_>, b: &Estimate<'_>| a.entries.zip(b.entries).map(|(a, b)| (a.0.max(b.0), a.1.max(b.1)));
        let arguments = sum(given.iter().map(|part| part.cost));
        let mut found = Estimate { cost: arguments.saturating_add(1), ..Estimate::default() };
        match (name, given.as_slice()) {
            (operators::LOGICAL_AND | operators::LOGICAL_OR, _) => found.cost = arguments,
            (operators::CONDITIONAL, [condition, one, other]) => {
                found.cost = condition.cost.saturating_add(one.cost.max(other.cost));
                (found.size, found.entries) = (Some(one.size().max(other.size())), wider(one, other));
            }
            (operators::INDEX, [collection, _]) if types[0].name() != "optional_type" => {
                found.size = collection.entries.map(|(_, values)| values);
                found.place = self.element(collection.place);
            }
            ("dyn", [inner]) => (found.size, found.entries) = (inner.size, inner.entries),
            _ => {
                let (cost, size) = self.function(name, &written, &given, &types);
                (found.cost, found.size) = (arguments.saturating_add(cost), size);
                if let (operators::ADD, [one, other]) = (name, given.as_slice()) {
                    found.entries = wider(one, other);
                }
            }
        }
        Some(found)
    }

    /// The cost of a function without its arguments, and the size of its result.
    fn function(
        &self,
        name: &str,
        written: &[&IdedExpr],
        given: &[Estimate<'s>],
        types: &[Type<'s>],
    ) -> (u64, Option<u64>) {
        let size = |at: usize| given.get(at).map_or(0, Estimate::size);
        let first = size(0);
        let second = size(1);
        let is = |at: usize, wanted: &str| types.get(at).is_some_and(|of| of.name() == wanted || of.is_dynamic());
        let both = |wanted: &str| is(0, wanted) && is(1, wanted);
        let texts = both("string") || both("bytes");
        let item = || match given.first().map(|list| list.place) {
            Some(Place::At(schema)) => elements(schema).map_or(u64::MAX, largest),
            _ => u64::MAX,
        };
        let search = traversal(first.saturating_add(1)).saturating_mul(second.div_ceil(4));
        let twice = traversal(first.saturating_mul(2));
        let number = |at: usize| match &written.get(at)?.expr {
            Expr::Literal(LiteralValue::Int(number)) => Some(u64::try_from(*number.inner()).unwrap_or(0)),
            _ => None,
        };
        let list = |items: u64, steps_each: u64| (new_list(items.saturating_mul(steps_each)), Some(items));
        match name {
            operators::EQUALS if types.iter().all(|of| of.name().contains('.')) => (1, None),
            operators::EQUALS | operators::NOT_EQUALS => (traversal(first.min(second)), None),
            "_<_" | "_<=_" | "_>_" | "_>=_" if texts => (traversal(first.min(second)), None),
            operators::ADD if texts => (traversal(first.saturating_add(second)), Some(first.saturating_add(second))),
            operators::ADD if both("list") => (1, Some(first.saturating_add(second))),
            operators::IN if is(1, "list") => (second, None),
            "bytes" if is(0, "string") => (traversal(first), Some(first.saturating_mul(4))),
            "string" if is(0, "bytes") => (traversal(first), Some(first)),
            "strings.quote" => (traversal(first), Some(first.saturating_mul(2).saturating_add(2))),
            "startsWith" | "endsWith" => (traversal(second), None),
            "contains" => (traversal(first).saturating_mul(traversal(second)), None),
            "matches" => (search, None),
            "find" | "findAll" => (search, Some(first)),
            "isSorted" | "sum" | "max" | "min" | "indexOf" | "lastIndexOf" => {
                match types.first().and_then(|list| list.parameters().first()).map(Type::name) {
                    Some("string" | "bytes") => (first.saturating_mul(traversal(item()).saturating_add(1)), None),
                    Some(_) => (first, None),
                    None => (traversal(first), None),
                }
            }
            "url" | "lowerAscii" | "upperAscii" | "substring" | "trim" => (traversal(first), Some(first)),
            "replace" => {
                let old = written.get(1).and_then(|old| text_literal(old)).map_or(0, |old| old.chars().count() as u64);
                let longest = match old {
                    0 => first.saturating_add(1).saturating_mul(size(2)).saturating_add(first),
                    _ if size(2) <= old => first,
                    _ => first.div_ceil(old).saturating_mul(size(2)),
                };
                (twice, Some(longest))
            }
            "split" => match written.get(2).map(|limit| &limit.expr) {
                Some(Expr::Literal(LiteralValue::Int(limit))) => (twice, Some(*limit.inner() as u64)),
                _ => (twice, Some(first)),
            },
            "join" => {
                let joined =
                    first.saturating_mul(item()).saturating_add(second.saturating_mul(first.saturating_sub(1)));
                (traversal(joined), Some(joined))
            }
            "ip" if types.first().is_some_and(|of| of.name() == "net.CIDR") => (1, None),
            "format" | "cidr" | "isIP" | "isCIDR" | "ip" | "quantity" | "isQuantity" | "semver" | "isSemver" => {
                (traversal(first), None)
            }
            "ip.isCanonical" => (twice, None),
            "containsIP" | "containsCIDR" => {
                let parsing = if is(1, "string") { traversal(second) } else { 0 };
                (parsing.saturating_add(if name == "containsIP" { 4 } else { 7 }), None)
            }
            "validate" => (traversal(second).saturating_mul(32), None),
            "slice" => list(number(2).unwrap_or(first).saturating_sub(number(1).unwrap_or(0)), 1),
            "lists.range" => list(number(0).unwrap_or(u64::MAX), 1),
            "reverse" => list(first, 1),
            "flatten" => list(first, if written.len() == 1 { 1 } else { number(1).unwrap_or(u64::MAX) }),
            // Upstream takes the number of comparisons for the size of the result too.
            "sort" | "distinct" => list(first.saturating_mul(first), 2),
            "sets.contains" | "sets.intersects" => (first.saturating_mul(second).saturating_add(1), None),
            "sets.equivalent" => (first.saturating_mul(second).saturating_mul(2).saturating_add(1), None),
            _ => (1, None),
        }
    }
}
