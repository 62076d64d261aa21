//! Checks the validations of a policy against the schemas of the kinds that it matches. The result is only a warning.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/apiserver/pkg/admission/plugin/policy/validating/typechecking.go.

use serde_json::{Value, json};

use super::field::Errors;
use super::policies;
use super::untyped::{items, text};
use crate::expressions::checker::{self, Scope, Type};
use objects::custom::Schema;

/// A kind in one version.
pub struct TypedKind {
    pub group: &'static str,
    pub version: String,
    pub name: &'static str,
    pub schema: Schema,
}

/// `status.typeChecking.expressionWarnings` for the spec of a policy.
pub fn warnings(spec: &Value, kinds: &[TypedKind], params: Option<&TypedKind>) -> Vec<Value> {
    let scopes: Vec<Scope<'_>> = kinds.iter().map(|kind| scope(spec, kind, params)).collect();
    let errors_of = |source: &str| -> Vec<String> {
        let each = kinds.iter().zip(&scopes).filter_map(|(TypedKind { group, version, name, .. }, scope)| {
            let errors = checker::check(source, scope).err()?;
            Some(format!("{group}/{version}, Kind={name}: {errors}\n"))
        });
        each.collect()
    };

    let mut warnings = Vec::new();
    for (place, validation) in items(&spec["validations"]).iter().enumerate() {
        for field in ["expression", "messageExpression"] {
            let source = text(&validation[field]);
            let errors = if source.is_empty() { Vec::new() } else { errors_of(source) };
            if !errors.is_empty() {
                let path = format!("spec.validations[{place}].{field}");
                warnings.push(json!({"fieldRef": path, "warning": errors.join("\n")}));
            }
        }
    }
    warnings
}

fn scope<'s>(spec: &Value, object: &'s TypedKind, params: Option<&'s TypedKind>) -> Scope<'s> {
    let mut scope: Scope<'s> = policies::scope(spec["paramKind"].is_object());
    for (name, of) in &mut scope.variables {
        let kind = match *name {
            "object" | "oldObject" => Some(object),
            "params" => params,
            _ => None,
        };
        if let Some(known) = kind.and_then(|kind| Type::at(&kind.schema, kind.name.to_owned())) {
            *of = known;
        }
    }

    // A variable with an error gets no warning, and may have any type.
    policies::variables(items(&spec["variables"]), &mut scope, &mut Errors::default());
    scope
}
