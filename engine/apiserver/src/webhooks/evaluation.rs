//! Evaluates the expressions of an admission policy or a webhook: `object`, `params`, `variables` and the others.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/apiserver/pkg/admission/plugin/cel/{activation,composition,
//! condition}.go, webhook/matchconditions/matcher.go.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use serde_json::Value;

use super::asked;
use crate::rbac;
use crate::registry::Context;
use crate::webhook_state::View;
use manifests::expressions::{self, Budget, Failure, Metered, OutOfBudget, Typing};
use objects::{Key, Kind, json as api_json};

/// The variables for one invocation of a policy.
#[derive(Default)]
pub(crate) struct Evaluation {
    values: Vec<(&'static str, cel::Value)>,
    /// The policy's variables that have no value, and why. That is an error only where they are used.
    failed: Vec<(String, Failure)>,
    /// The cost of each variable that nothing has read yet, and the variables that it reads. Upstream evaluates one at
    /// its first use.
    unpaid: BTreeMap<String, (u64, BTreeSet<String>)>,
}

type Evaluated = Result<cel::Value, Failure>;

pub(crate) fn items(value: &Value) -> &[Value] {
    value.as_array().map_or(&[], Vec::as_slice)
}

pub(crate) fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}

impl Evaluation {
    pub fn new(context: &Context<'_>, view: &View, spec: &Value, parameter: &Value) -> Self {
        let request = context.request;
        let namespace = context.cache.get(Kind::Namespace, &Key::new("", &request.key.namespace));
        let namespace = namespace.map_or(Value::Null, |namespace| api_json::to_json(namespace));
        let all = [
            ("object", &view.object),
            ("oldObject", &view.old),
            ("params", parameter),
            ("namespaceObject", &namespace),
            ("request", &asked(request, view, context.setup)),
        ];
        let mut values: Vec<_> = all.into_iter().map(|(name, value)| (name, expressions::value(value, None))).collect();
        if spec.to_string().contains("authorizer") {
            values.extend(authorizers(context));
        }
        let mut evaluation = Evaluation { values, ..Evaluation::default() };
        evaluation.add_variables(items(&spec["variables"]));
        evaluation
    }

    /// Later variables may use earlier ones.
    fn add_variables(&mut self, all: &[Value]) {
        let mut known = cel::objects::Map { map: Arc::default() };
        for variable in all {
            let name = text(&variable["name"]);
            self.values.push(("variables", cel::Value::Map(known.clone())));
            let Metered { result, cost, variables } = self.metered(text(&variable["expression"]));
            self.unpaid.insert(name.to_owned(), (cost, variables));
            self.values.pop();
            match result {
                Ok(value) => drop(Arc::make_mut(&mut known.map).insert(name.into(), value)),
                Err(failure) => self.failed.push((name.to_owned(), failure)),
            }
        }
        self.values.push(("variables", cel::Value::Map(known)));
    }

    fn borrowed(&self) -> Vec<(&str, &cel::Value)> {
        self.values.iter().map(|(name, value)| (*name, value)).collect()
    }

    fn metered(&self, expression: &str) -> Metered {
        let mut metered = expressions::metered(expression, &self.borrowed(), Typing::Dynamic);
        metered.result = metered.result.map_err(|failure| {
            let Failure::Error(error) = &failure else { return failure };
            let is_missing = |name: &str| {
                error.strip_prefix("no such key: ") == Some(name) && expression.contains(&format!("variables.{name}"))
            };
            match self.failed.iter().find(|(name, _)| is_missing(name)) {
                Some((name, Failure::Error(why))) => {
                    Failure::Error(format!("composited variable {name:?} fails to evaluate: {why}"))
                }
                Some((_, unsupported)) => unsupported.clone(),
                None => failure,
            }
        });
        metered
    }

    /// The result of an expression, whose cost is taken from the budget; an error names the expression.
    pub fn evaluate(&mut self, expression: &str, budget: &mut Budget) -> Result<Evaluated, OutOfBudget> {
        let Metered { result, cost, mut variables } = self.metered(expression);

        budget.spend(cost)?;
        while let Some(name) = variables.pop_first() {
            let (cost, others) = self.unpaid.remove(&name).unwrap_or_default();
            budget.spend(cost)?;
            variables.extend(others);
        }

        Ok(result.map_err(|failure| match failure {
            Failure::Error(why) => Failure::Error(format!("expression '{expression}' resulted in error: {why}")),
            unsupported => unsupported,
        }))
    }

    /// The results of the expressions in a field of each item; null where that is empty.
    pub fn evaluate_all(
        &mut self,
        all: &Value,
        field: &str,
        budget: &mut Budget,
    ) -> Result<Vec<Evaluated>, OutOfBudget> {
        let each = items(all).iter().map(|item| match text(&item[field]) {
            "" => Ok(Ok(cel::Value::Null)),
            expression => self.evaluate(expression, budget),
        });
        each.collect()
    }

    /// Whether all match conditions of a policy hold. One that is false decides, whatever errors the others have.
    pub fn conditions_hold(&mut self, spec: &Value) -> Result<bool, Failure> {
        let mut budget = Budget::CONDITIONS;
        let results = self.evaluate_all(&spec["matchConditions"], "expression", &mut budget);

        let mut errors = Vec::new();
        for result in results.map_err(|error| Failure::Error(error.to_string()))? {
            match result {
                Ok(cel::Value::Bool(false)) => return Ok(false),
                Err(Failure::Error(error)) => errors.push(error),
                _ => {}
            }
        }
        match errors.as_slice() {
            [] => Ok(true),
            [one] => Err(Failure::Error(one.clone())),
            all => Err(Failure::Error(format!("[{}]", all.join(", ")))),
        }
    }
}

/// The variables for authorization checks: for any request, and for this one.
fn authorizers(context: &Context<'_>) -> [(&'static str, cel::Value); 2] {
    let request = context.request;
    let any = rbac::authorizer(context.cache, request, context.setup);
    let mut this = any.clone();
    let target = [request.kind.group(), request.kind.plural(), request.subresource.as_str()].map(str::to_owned);
    [this.group, this.resource, this.subresource] = target;
    (this.namespace, this.name) = (request.key.namespace.to_string(), request.key.name.to_string());
    [("authorizer", any.value()), ("authorizer.requestResource", this.value())]
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_variable_without_a_value_is_an_error_only_where_it_is_used() {
        let object = expressions::value(&json!({"size": 2}), None);
        let mut evaluation = Evaluation { values: vec![("object", object)], ..Evaluation::default() };
        let mut budget = Budget::VALIDATION;
        let variable = |name: &str, expression: &str| json!({"name": name, "expression": expression});
        evaluation.add_variables(&[
            variable("a", "object.size"),
            variable("b", "variables.a * 2"),
            variable("c", "object.x"),
        ]);
        assert_eq!(evaluation.evaluate("variables.b", &mut budget), Ok(Ok(cel::Value::Int(4))));
        let why =
            "expression 'variables.c' resulted in error: composited variable \"c\" fails to evaluate: no such key: x";
        assert_eq!(evaluation.evaluate("variables.c", &mut budget), Ok(Err(Failure::Error(why.to_owned()))));
        let conditions = json!({"matchConditions": [variable("broken", "object.x == 1"), variable("no", "false")]});
        assert_eq!(evaluation.conditions_hold(&conditions), Ok(false));
    }
}
