//! The types of CEL values, and those that a schema gives to the fields of a custom resource.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/apiserver/pkg/cel/{types.go,common/schemas.go}; cel-go
//! checker/{types,format}.go.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::{Arc, LazyLock};

use serde_json::json;

use super::super::{RESERVED, escaped};
use super::declarations::DECLARED;
use objects::custom::{Additional, Schema};

/// The type of an expression.
#[derive(Clone, Debug)]
pub enum Type<'s> {
    /// `int`, `list(string)`, `kubernetes.URL`
    Named(&'static str, Vec<Type<'s>>),
    /// An object of a schema, named by its path. Objects at two paths have different types.
    Object(String, &'s Schema),
    /// `Object.spec` in a mutation, which may have any field.
    Open(String),
    /// The `variables` of a policy.
    Variables(Arc<BTreeMap<String, Type<'s>>>),
    /// Not known yet, as that of the items of `[]`.
    Variable(usize),
}

/// The type of an expression that has an error.
pub(super) const ERROR: &str = "!error!";

impl<'s> Type<'s> {
    pub const fn named(name: &'static str) -> Self {
        Type::Named(name, Vec::new())
    }

    pub fn optional(self) -> Self {
        Type::Named("optional_type", vec![self])
    }

    /// The type of `self` in the rules of a schema; `None` if the schema does not say enough.
    pub fn of(schema: &'s Schema) -> Option<Self> {
        Type::at(schema, "selfType".to_owned())
    }

    /// The same under another name.
    pub(crate) fn at(schema: &'s Schema, path: String) -> Option<Self> {
        Some(match (schema.kind.as_str(), &schema.additional) {
            _ if schema.int_or_string => Type::named("dyn"),
            ("array", _) => Type::Named("list", vec![Type::at(schema.items.as_deref()?, format!("{path}.@idx"))?]),
            ("object", Additional::Of(values)) => {
                Type::Named("map", vec![Type::named("string"), Type::at(values, format!("{path}.@elem"))?])
            }
            ("object", _) => Type::Object(path, schema),
            ("string", _) => Type::named(match schema.format.as_str() {
                "byte" => "bytes",
                "duration" => "duration",
                "date" | "date-time" => "timestamp",
                _ => "string",
            }),
            ("boolean", _) => Type::named("bool"),
            ("number", _) => Type::named("double"),
            ("integer", _) => Type::named("int"),
            _ => return None,
        })
    }

    /// The type that an expression gives to a variable of a policy, which keeps only simple types and collections.
    pub fn of_variable(&self) -> Self {
        match self {
            Type::Named(name @ ("list" | "map"), inner) => {
                Type::Named(name, inner.iter().map(Type::of_variable).collect())
            }
            Type::Named(name, inner) if inner.is_empty() && !name.contains('.') => self.clone(),
            _ => Type::named("dyn"),
        }
    }

    /// `list` of `list(int)`; empty for objects of schemas and for what is not known yet.
    pub(super) fn name(&self) -> &'static str {
        if let Type::Named(name, _) = self { name } else { "" }
    }

    pub(super) fn parameters(&self) -> &[Type<'s>] {
        if let Type::Named(_, inner) = self { inner } else { &[] }
    }

    /// Whether it fits every type.
    pub(super) fn is_dynamic(&self) -> bool {
        matches!(self.name(), "dyn" | ERROR)
    }

    pub(super) fn has_fields(&self) -> bool {
        match self {
            Type::Named(name, _) => name.contains('.') && !name.starts_with("net.") || *name == "JSONPatch",
            other => !matches!(other, Type::Variable(_)),
        }
    }

    pub(super) fn is_nullable(&self) -> bool {
        !matches!(self.name(), "bool" | "bytes" | "double" | "int" | "uint" | "string" | "list" | "map" | "type")
    }

    pub(super) fn field(&self, name: &str) -> Option<Self> {
        match self {
            Type::Named(of, _) => DECLARED.objects.get(of)?.get(name).cloned(),
            Type::Object(path, schema) => Type::at(property(schema, name)?, format!("{path}.{name}")),
            Type::Open(_) => Some(Type::named("dyn")),
            Type::Variables(all) => all.get(name).cloned(),
            Type::Variable(_) => None,
        }
    }
}

/// What rules see of every resource.
static RESOURCE: LazyLock<Schema> = LazyLock::new(|| {
    let text = json!({"type": "string"});
    let metadata = json!({"type": "object", "properties": {"name": text, "generateName": text}});
    Schema::of(&json!({"properties": {"apiVersion": text, "kind": text, "metadata": metadata}}))
});

/// The schema of a field by its name in CEL.
pub(super) fn property<'s>(schema: &'s Schema, name: &str) -> Option<&'s Schema> {
    let declares_all = || {
        let has = |schema: &Schema, names: [&str; 2]| names.iter().all(|name| schema.properties.contains_key(*name));
        has(schema, ["apiVersion", "kind"])
            && schema.properties.get("metadata").is_some_and(|metadata| has(metadata, ["name", "generateName"]))
    };
    if schema.embedded
        && let Some(implicit) = RESOURCE.properties.get(name)
        && !declares_all()
    {
        return Some(implicit);
    }
    if !name.contains("__") || RESERVED.contains(&name) {
        return schema.properties.get(name);
    }
    schema.properties.iter().find(|(field, _)| escaped(field) == name).map(|(_, inner)| inner)
}

impl PartialEq for Type<'_> {
    fn eq(&self, other: &Self) -> bool {
        match (self, other) {
            (Type::Named(a, inside_a), Type::Named(b, inside_b)) => a == b && inside_a == inside_b,
            (Type::Object(a, _), Type::Object(b, _)) | (Type::Open(a), Type::Open(b)) => a == b,
            (Type::Variables(_), Type::Variables(_)) => true,
            (Type::Variable(a), Type::Variable(b)) => a == b,
            _ => false,
        }
    }
}

impl fmt::Display for Type<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Type::Named(name, inner) if inner.is_empty() => f.write_str(name),
            Type::Named(name, inner) => write!(f, "{name}({})", listed(inner)),
            Type::Object(name, _) | Type::Open(name) => f.write_str(name),
            Type::Variables(_) => f.write_str("kubernetes.variables"),
            Type::Variable(_) => f.write_str("dyn"),
        }
    }
}

/// `int, string`
pub(super) fn listed(types: &[Type<'_>]) -> String {
    types.iter().map(ToString::to_string).collect::<Vec<_>>().join(", ")
}

/// What has been learned about types that were not known yet.
#[derive(Default)]
pub(super) struct Bindings<'s> {
    bound: Vec<Option<Type<'s>>>,
    /// The earlier values, with which an attempt is taken back.
    undo: Vec<(usize, Option<Type<'s>>)>,
}

impl<'s> Bindings<'s> {
    pub fn fresh(&mut self) -> Type<'s> {
        self.bound.push(None);
        Type::Variable(self.bound.len() - 1)
    }

    /// The type with all that is known about its variables.
    pub fn resolved(&self, of: &Type<'s>) -> Type<'s> {
        match of {
            Type::Variable(at) => self.bound[*at].as_ref().map_or_else(|| of.clone(), |known| self.resolved(known)),
            Type::Named(name, inner) => Type::Named(name, inner.iter().map(|one| self.resolved(one)).collect()),
            _ => of.clone(),
        }
    }

    /// Whether the types fit each other pairwise. If so, what that says about variables is kept.
    pub fn unify(&mut self, given: &[Type<'s>], wanted: &[Type<'s>]) -> bool {
        self.undo.clear();
        let fits = self.all_fit(given, wanted);
        while !fits && let Some((at, before)) = self.undo.pop() {
            self.bound[at] = before;
        }
        fits
    }

    fn all_fit(&mut self, given: &[Type<'s>], wanted: &[Type<'s>]) -> bool {
        given.len() == wanted.len() && given.iter().zip(wanted).all(|(one, other)| self.fits(one, other))
    }

    fn fits(&mut self, one: &Type<'s>, other: &Type<'s>) -> bool {
        match (one, other) {
            _ if one == other => true,
            (of, Type::Variable(at)) | (Type::Variable(at), of) => self.bind(*at, of),
            _ if one.is_dynamic() || other.is_dynamic() => true,
            (Type::Named("null", _), of) | (of, Type::Named("null", _)) => of.is_nullable(),
            (Type::Named("type", _), Type::Named("type", _)) => true,
            (Type::Named(a, inside_a), Type::Named(b, inside_b)) => a == b && self.all_fit(inside_a, inside_b),
            _ => false,
        }
    }

    fn bind(&mut self, at: usize, to: &Type<'s>) -> bool {
        let next = match self.bound[at].clone() {
            Some(known) if !self.fits(to, &known) => return false,
            Some(known) => most_general(to, &known).clone(),
            None => to.clone(),
        };
        if !self.passes(&next, at) {
            let before = self.bound[at].replace(next);
            self.undo.push((at, before));
        }
        true
    }

    /// Whether resolving a type leads through a variable, which then cannot be bound to it.
    fn passes(&self, of: &Type<'s>, variable: usize) -> bool {
        match of {
            Type::Variable(at) => {
                *at == variable || self.bound[*at].as_ref().is_some_and(|known| self.passes(known, variable))
            }
            other => other.parameters().iter().any(|inner| self.passes(inner, variable)),
        }
    }
}

pub(super) fn most_general<'t, 's>(one: &'t Type<'s>, other: &'t Type<'s>) -> &'t Type<'s> {
    fn covers(one: &Type<'_>, other: &Type<'_>) -> bool {
        match (one, other) {
            (Type::Variable(_) | Type::Named("dyn", _), _) | (Type::Named("type", _), Type::Named("type", _)) => true,
            (Type::Named(a, inside_a), Type::Named(b, inside_b)) => {
                a == b && inside_a.iter().zip(inside_b).all(|(one, other)| covers(one, other))
            }
            _ => one == other,
        }
    }
    if covers(one, other) { one } else { other }
}
