//! Finds the type of each part of an expression, and the errors on the way.
//!
//! Models: cel-go checker/{checker,errors}.go, cel/validator.go.

use std::collections::BTreeMap;

use cel::common::ast::{
    CallExpr, ComprehensionExpr, EntryExpr, Expr, IdedEntryExpr, IdedExpr, LiteralValue, StructExpr, operators,
};

use super::super::library::qualified_name;
use super::Scope;
use super::declarations::{DECLARED, Overload};
use super::format_strings;
use super::types::{Bindings, ERROR, Type, listed, most_general};
use crate::patterns;

const TYPE_NAMES: [&str; 11] =
    ["bool", "bytes", "double", "int", "uint", "string", "list", "map", "null_type", "type", "optional_type"];

pub(super) struct Inference<'s, 'e> {
    scope: &'e Scope<'s>,
    locals: Vec<(&'e str, Type<'s>)>,
    bindings: Bindings<'s>,
    types: BTreeMap<u64, Type<'s>>,
    /// Messages by the id of the part.
    errors: Vec<(u64, String)>,
    /// Errors in literals, which are reported only if there are no others.
    literal_errors: Vec<(u64, String)>,
    /// The ids of the items of each list, and of the keys and the values of each map: they must have one type. The flag
    /// marks an optional item.
    uniform: Vec<Vec<(u64, bool)>>,
    /// Whether a part was taken as `dyn` whose type the API server knows.
    pub unsure: bool,
}

fn dynamic<'s>() -> Type<'s> {
    Type::named("dyn")
}

fn without_optional<'s>(of: &Type<'s>) -> Option<Type<'s>> {
    of.parameters().first().filter(|_| of.name() == "optional_type").cloned()
}

pub(super) fn text_literal(expression: &IdedExpr) -> Option<&str> {
    if let Expr::Literal(LiteralValue::String(text)) = &expression.expr { Some(text.inner()) } else { None }
}

impl<'s, 'e> Inference<'s, 'e> {
    pub fn of(expression: &'e IdedExpr, scope: &'e Scope<'s>) -> Self {
        let mut inference = Inference {
            scope,
            locals: Vec::new(),
            bindings: Bindings::default(),
            types: BTreeMap::new(),
            errors: Vec::new(),
            literal_errors: Vec::new(),
            uniform: Vec::new(),
            unsure: false,
        };
        inference.infer(expression);
        inference
    }

    /// The type of a part.
    pub fn type_of(&self, id: u64) -> Type<'s> {
        fn settled(of: Type<'_>) -> Type<'_> {
            match of {
                Type::Variable(_) => dynamic(),
                Type::Named(name, inner) => Type::Named(name, inner.into_iter().map(settled).collect()),
                other => other,
            }
        }
        self.types.get(&id).map_or_else(dynamic, |of| settled(self.bindings.resolved(of)))
    }

    pub fn errors(&self) -> Vec<(u64, String)> {
        if !self.errors.is_empty() {
            return self.errors.clone();
        }
        let mixed = self.uniform.iter().filter(|_| !self.unsure).filter_map(|items| {
            let mut types = items.iter().map(|(id, optional)| {
                let of = self.type_of(*id);
                (*id, without_optional(&of).filter(|_| *optional).unwrap_or(of))
            });
            let (_, first) = types.next()?;
            let (id, other) = types.find(|(_, other)| *other != first && other.name() != "type")?;
            Some((id, format!("expected type '{first}' but found '{other}'")))
        });
        self.literal_errors.iter().cloned().chain(mixed).collect()
    }

    fn error(&mut self, id: u64, message: String) -> Type<'s> {
        self.errors.push((id, message));
        Type::named(ERROR)
    }

    fn undeclared(&mut self, id: u64, name: &str) -> Type<'s> {
        self.error(id, format!("undeclared reference to '{name}' (in container '')"))
    }

    fn fits(&mut self, one: &Type<'s>, other: &Type<'s>) -> bool {
        self.bindings.unify(std::slice::from_ref(one), std::slice::from_ref(other))
    }

    fn expect(&mut self, id: u64, found: &Type<'s>, wanted: &Type<'s>) -> bool {
        let fits = self.fits(wanted, found);
        if !fits {
            self.error(id, format!("expected type '{wanted}' but found '{found}'"));
        }
        fits
    }

    fn infer(&mut self, expression: &'e IdedExpr) -> Type<'s> {
        let id = expression.id;
        let found = match &expression.expr {
            Expr::Literal(literal) => Type::named(match literal {
                LiteralValue::Boolean(_) => "bool",
                LiteralValue::Bytes(_) => "bytes",
                LiteralValue::Double(_) => "double",
                LiteralValue::Int(_) => "int",
                LiteralValue::Null => "null",
                LiteralValue::String(_) => "string",
                LiteralValue::UInt(_) => "uint",
            }),
            Expr::Ident(name) => self.variable(name).unwrap_or_else(|| self.undeclared(id, name)),
            Expr::Select(select) if select.test => {
                self.select(id, &select.operand, &select.field, false);
                Type::named("bool")
            }
            Expr::Select(select) => qualified_name(&expression.expr)
                .and_then(|name| self.variable(&name))
                .unwrap_or_else(|| self.select(id, &select.operand, &select.field, false)),
            Expr::Call(call) => self.call(id, call),
            Expr::List(list) => {
                let items = list.elements.iter().enumerate();
                let items = items.map(|(at, item)| (item, list.optional_indices.contains(&at))).collect();
                Type::Named("list", vec![self.joined(items)])
            }
            Expr::Map(map) => {
                let entry = |entry: &'e IdedEntryExpr| match &entry.expr {
                    EntryExpr::MapEntry(entry) => Some(((&entry.key, false), (&entry.value, entry.optional))),
                    EntryExpr::StructField(_) => None,
                };
                let (keys, values) = map.entries.iter().filter_map(entry).unzip();
                Type::Named("map", vec![self.joined(keys), self.joined(values)])
            }
            Expr::Struct(object) => self.object(id, object),
            Expr::Comprehension(each) => self.comprehension(each),
            Expr::Unspecified => dynamic(),
        };
        let found = self.bindings.resolved(&found);
        self.types.insert(id, found.clone());
        found
    }

    fn variable(&self, name: &str) -> Option<Type<'s>> {
        let name = name.trim_start_matches('.');
        let mut all = self.locals.iter().rev().chain(&self.scope.variables);
        if let Some((_, of)) = all.clone().find(|(known, _)| *known == name) {
            return Some(of.clone());
        }
        let (root, rest) = name.split_once('.').unwrap_or((name, ""));
        let library = matches!(root, "google" | "net" | "kubernetes") && rest.contains(char::is_uppercase);
        let is_type = TYPE_NAMES.contains(&name) || library && !all.any(|(known, _)| *known == root);
        let inner = TYPE_NAMES.iter().find(|known| **known == name).map_or_else(dynamic, |known| Type::named(known));
        is_type.then(|| Type::Named("type", vec![inner]))
    }

    fn select(&mut self, id: u64, operand: &'e IdedExpr, field: &str, optional: bool) -> Type<'s> {
        let operand = self.infer(operand);
        let inner = without_optional(&operand);
        let of = inner.as_ref().unwrap_or(&operand);
        let found = match of {
            Type::Named("map", inside) => inside.last().cloned().unwrap_or_else(dynamic),
            _ if of.has_fields() => {
                of.field(field).unwrap_or_else(|| self.error(id, format!("undefined field '{field}'")))
            }
            _ => {
                if !of.is_dynamic() && !matches!(of, Type::Variable(_)) {
                    self.error(id, format!("type '{of}' does not support field selection"));
                }
                dynamic()
            }
        };
        if optional || inner.is_some() { found.optional() } else { found }
    }

    fn call(&mut self, id: u64, call: &'e CallExpr) -> Type<'s> {
        let name = call.func_name.trim_start_matches('.');
        if let (operators::OPT_SELECT, [operand, field]) = (name, call.args.as_slice()) {
            return self.select(id, operand, text_literal(field).unwrap_or_default(), true);
        }
        let lists_before = self.uniform.len();
        let mut given: Vec<Type<'s>> = call.args.iter().map(|argument| self.infer(argument)).collect();
        if name == "format" {
            // The values to format may have different types.
            self.uniform.truncate(lists_before);
            self.check_format(id, call);
        }
        if matches!(name, operators::LOGICAL_AND | operators::LOGICAL_OR) {
            let operands = call.args.iter().zip(&given);
            let wrong = operands.filter(|(one, of)| !self.expect(one.id, of, &Type::named("bool"))).count();
            return Type::named(if wrong == 0 { "bool" } else { ERROR });
        }
        let qualified = call.target.as_ref().and_then(|target| qualified_name(&target.expr));
        let qualified = qualified.and_then(|prefix| DECLARED.functions.get_key_value(&*format!("{prefix}.{name}")));
        let target = call.target.as_deref().filter(|_| qualified.is_none());
        if let Some(target) = target {
            given.insert(0, self.infer(target));
        }
        let found = qualified.or_else(|| DECLARED.functions.get_key_value(name));
        match found.filter(|(name, _)| self.scope.mutates || !name.starts_with("jsonpatch.")) {
            Some((name, overloads)) => {
                self.check_literal(name, call);
                self.resolve(id, name, overloads, target.is_some(), &given)
            }
            // A helper of a macro that upstream expands in another way.
            None if name.starts_with('@') => {
                self.unsure = true;
                dynamic()
            }
            None => self.undeclared(id, name),
        }
    }

    fn resolve(&mut self, id: u64, name: &str, overloads: &[Overload], method: bool, given: &[Type<'s>]) -> Type<'s> {
        fn instance<'s>(of: &Type<'s>, variables: &[Type<'s>; 2]) -> Type<'s> {
            match of {
                Type::Variable(at) => variables[*at].clone(),
                Type::Named(name, inner) => {
                    Type::Named(name, inner.iter().map(|one| instance(one, variables)).collect())
                }
                other => other.clone(),
            }
        }
        let mut result: Option<Type<'s>> = None;
        for overload in overloads.iter().filter(|overload| overload.method == method) {
            let variables = [self.bindings.fresh(), self.bindings.fresh()];
            let wanted: Vec<Type<'s>> = overload.arguments.iter().map(|of| instance(of, &variables)).collect();
            if self.bindings.unify(given, &wanted) {
                let of = self.bindings.resolved(&instance(&overload.result, &variables));
                result = Some(if result.is_none_or(|other| other == of) { of } else { dynamic() });
            }
        }
        result.unwrap_or_else(|| {
            let given: Vec<Type<'s>> = given.iter().map(|of| self.bindings.resolved(of)).collect();
            let shown = match given.split_first() {
                Some((target, rest)) if method => format!("{target}.({})", listed(rest)),
                _ => format!("({})", listed(&given)),
            };
            self.error(id, format!("found no matching overload for '{name}' applied to '{shown}'"))
        })
    }

    /// A format string must fit its values, if both are written out.
    fn check_format(&mut self, id: u64, call: &CallExpr) {
        let Some(text) = call.target.as_deref().and_then(text_literal) else { return };
        let [IdedExpr { expr: Expr::List(list), .. }] = call.args.as_slice() else { return };

        let values: Vec<Type<'s>> = list.elements.iter().map(|value| self.type_of(value.id)).collect();
        if let Err(error) = format_strings::check(text, &values) {
            let id = error.value().map_or(id, |place| list.elements[place].id);
            self.literal_errors.push((id, error.to_string()));
        }
    }

    /// Durations, timestamps and regular expressions that are written out must be valid.
    fn check_literal(&mut self, name: &str, call: &CallExpr) {
        let Some((id, text)) = call.args.first().and_then(|first| Some((first.id, text_literal(first)?))) else {
            return;
        };
        let wrong = match name {
            "duration" => go::time::parse_duration(text).is_err(),
            "timestamp" => chrono::DateTime::parse_from_rfc3339(text).is_err(),
            "matches" => patterns::error(text).is_some(),
            _ => false,
        };
        if wrong {
            self.literal_errors.push((id, format!("invalid {name} argument")));
        }
    }

    /// The type of the items of a list, or of the keys or values of a map.
    fn joined(&mut self, items: Vec<(&'e IdedExpr, bool)>) -> Type<'s> {
        let mut joined: Option<Type<'s>> = None;
        for (item, optional) in &items {
            let of = self.given(item, *optional);
            joined = Some(match joined {
                Some(before) if self.fits(&before, &of) => most_general(&before, &of).clone(),
                Some(_) => dynamic(),
                None => of,
            });
        }
        self.uniform.push(items.iter().map(|(item, optional)| (item.id, *optional)).collect());
        joined.unwrap_or_else(|| self.bindings.fresh())
    }

    /// The type of an item or field; that inside the optional value if it is written with `?`.
    fn given(&mut self, value: &'e IdedExpr, optional: bool) -> Type<'s> {
        let of = self.infer(value);
        if !optional || of.is_dynamic() {
            return of;
        }
        without_optional(&of).unwrap_or_else(|| {
            self.error(value.id, format!("expected type 'optional_type({of})' but found '{of}'"));
            of
        })
    }

    fn object(&mut self, id: u64, object: &'e StructExpr) -> Type<'s> {
        let name = object.type_name.as_str();
        let of = match name.split('.').next() {
            Some("Object") if self.scope.mutates => Type::Open(name.to_owned()),
            _ if self.scope.mutates && name == "JSONPatch" => Type::named("JSONPatch"),
            Some("google" | "kubernetes") => {
                self.unsure = true;
                return dynamic();
            }
            _ => return self.undeclared(id, name),
        };
        for entry in &object.entries {
            let EntryExpr::StructField(field) = &entry.expr else { continue };
            let name = &field.field;
            let given = self.given(&field.value, field.optional);
            let wanted = of.field(name).unwrap_or_else(|| self.error(entry.id, format!("undefined field '{name}'")));
            if !self.fits(&wanted, &given) {
                let why = format!("expected type of field '{name}' is '{wanted}' but provided type is '{given}'");
                self.error(entry.id, why);
            }
        }
        of
    }

    fn comprehension(&mut self, each: &'e ComprehensionExpr) -> Type<'s> {
        let range = self.infer(&each.iter_range);
        let accumulated = self.infer(&each.accu_init);
        let (index, item) = match (&range, range.parameters()) {
            (Type::Named("list", _), [item]) => (Type::named("int"), item.clone()),
            (Type::Named("map", _), [key, value]) => (key.clone(), value.clone()),
            (Type::Named("list" | "map", _) | Type::Variable(_), _) => (dynamic(), dynamic()),
            (other, _) if other.is_dynamic() => (dynamic(), dynamic()),
            (other, _) => {
                let why = "cannot be range of a comprehension (must be list, map, or dynamic)";
                let error = self.error(each.iter_range.id, format!("expression of type '{other}' {why}"));
                (error.clone(), error)
            }
        };
        self.locals.push((&each.accu_var, accumulated.clone()));
        let outer = self.locals.len();
        match &each.iter_var2 {
            Some(second) => self.locals.extend([(each.iter_var.as_str(), index), (second.as_str(), item)]),
            None if range.name() == "map" => self.locals.push((&each.iter_var, index)),
            None => self.locals.push((&each.iter_var, item)),
        }
        for (part, wanted) in [(&each.loop_cond, Type::named("bool")), (&each.loop_step, accumulated)] {
            let found = self.infer(part);
            self.expect(part.id, &found, &wanted);
        }
        self.locals.truncate(outer);
        let result = self.infer(&each.result);
        self.locals.pop();
        result
    }
}
