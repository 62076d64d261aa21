//! Counts the cost of an evaluation, and stops it at the limit.
//!
//! The crate that evaluates has no hook for its steps, so parts of an expression are wrapped in calls of a function
//! that counts, and returns its argument. Fixed costs are added up beforehand, and charged once for each branch that is
//! taken and each round of a loop.
//!
//! Models: cel-go interpreter/runtimecost.go; kubernetes v1.36.2 staging/src/k8s.io/apiserver/pkg/apis/cel/config.go.

use std::collections::BTreeSet;
use std::fmt;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use cel::common::ast::{CallExpr, ComprehensionExpr, EntryExpr, Expr, IdedExpr, LiteralValue, operators};
use cel::common::types::CelInt;
use cel::common::value::{CowVal, Val};
use cel::{Context, Env, ExecutionError, FunctionContext};

use super::library::{declared, failed, qualified_name};
use super::preparation::MAP_INSERT;
use super::prices::{self, Price, Size, Typing};

/// The maximum cost of one evaluation; Kubernetes: PerCallLimit.
pub(super) const LIMIT: u64 = 1_000_000;
/// The error of an evaluation that costs more.
pub(crate) const OVER_LIMIT: &str = "operation cancelled: actual cost limit exceeded";

/// The function that counts. An expression cannot contain its name.
const COUNT: &str = "@count";

/// What several evaluations may still cost together.
#[derive(Clone, Copy, Debug)]
pub struct Budget(u64);

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct OutOfBudget;

impl Budget {
    /// For all rules of an object, or the validations of a policy; Kubernetes: RuntimeCELCostBudget.
    pub const VALIDATION: Budget = Budget(10_000_000);
    /// For the match conditions of a policy or a webhook; Kubernetes: RuntimeCELCostBudgetMatchConditions.
    pub const CONDITIONS: Budget = Budget(2_500_000);

    pub fn spend(&mut self, cost: u64) -> Result<(), OutOfBudget> {
        self.0 = self.0.checked_sub(cost).ok_or(OutOfBudget)?;
        Ok(())
    }
}

impl OutOfBudget {
    pub(crate) const REASON: &str = "due to running out of cost budget, no further validation rules will be run";
}

impl fmt::Display for OutOfBudget {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "validation failed {}", Self::REASON)
    }
}

/// What is counted when a wrapped part has got its value.
pub(super) enum Counter {
    Fixed(u64),
    Value(fn(&dyn Val) -> u64),
    /// The earlier of two operands: its size is kept for the next counter.
    Earlier,
    /// The later one. The call is charged before it runs, as it may take long.
    Later {
        price: fn(Size, Size, Typing) -> u64,
        is_target: bool,
    },
    /// A variable of a policy.
    Variable(String),
}

/// What an evaluation has counted.
#[derive(Default)]
pub(super) struct Reading {
    pub cost: u64,
    pub variables: BTreeSet<String>,
    /// By counter.
    sizes: Vec<Size>,
}

/// Counts one evaluation.
pub(super) struct Meter {
    counters: Arc<[Counter]>,
    typing: Typing,
    reading: Mutex<Reading>,
}

/// A function whose result may borrow from its arguments.
type Borrowing =
    Box<dyn for<'c, 'v> Fn(&mut FunctionContext<'c, 'v>) -> Result<CowVal<'c, 'v>, ExecutionError> + Send + Sync>;

impl Meter {
    /// Gives a context the function that counts.
    pub fn attach(counters: Arc<[Counter]>, typing: Typing, context: &mut Context<'_, '_>) -> Arc<Meter> {
        let reading = Mutex::new(Reading { sizes: vec![Size::default(); counters.len()], ..Reading::default() });
        let meter = Arc::new(Meter { counters, typing, reading });

        let shared = meter.clone();
        let count: Borrowing = Box::new(move |call| {
            let place = *call.args[1].downcast_ref::<CelInt>().expect("a counter has a number").inner();
            let value = call.args.swap_remove(0);
            let total = shared.count(place as usize, value.as_ref());
            if total > LIMIT { Err(failed(OVER_LIMIT)) } else { Ok(value) }
        });
        context.add_function::<Borrowing, _>(COUNT, count).expect("no library has this name");
        meter
    }

    pub fn reading(&self) -> MutexGuard<'_, Reading> {
        self.reading.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Returns the cost so far.
    fn count(&self, place: usize, value: &dyn Val) -> u64 {
        let reading = &mut *self.reading();
        // `||` goes on after an error, but upstream has stopped by then.
        if reading.cost > LIMIT {
            return reading.cost;
        }

        match &self.counters[place] {
            Counter::Fixed(cost) => reading.cost += cost,
            Counter::Value(price) => reading.cost += price(value),
            Counter::Earlier => reading.sizes[place] = Size::of(value),
            Counter::Later { price, is_target } => {
                let earlier = reading.sizes[place - 1];
                let later = Size::of(value);
                reading.cost +=
                    if *is_target { price(later, earlier, self.typing) } else { price(earlier, later, self.typing) };
            }
            Counter::Variable(name) => drop(reading.variables.insert(name.clone())),
        }
        reading.cost
    }
}

/// Wraps the parts of an expression, and returns their counters.
pub(super) fn add_counters(expression: &mut IdedExpr, env: &Env) -> Arc<[Counter]> {
    let mut wrapper = Wrapper { env, counters: Vec::new() };
    wrapper.branch(expression);
    wrapper.counters.into()
}

struct Wrapper<'a> {
    env: &'a Env,
    counters: Vec<Counter>,
}

impl Wrapper<'_> {
    fn wrap(&mut self, part: &mut IdedExpr, counter: Counter) {
        let id = part.id;
        let place = Expr::Literal(LiteralValue::Int((self.counters.len() as i64).into()));
        let args = vec![std::mem::take(part), IdedExpr { id, expr: place }];

        *part = IdedExpr { id, expr: Expr::Call(CallExpr { func_name: COUNT.to_owned(), target: None, args }) };
        self.counters.push(counter);
    }

    /// A part that may be skipped or repeated is charged by itself.
    fn branch(&mut self, part: &mut IdedExpr) {
        let cost = self.part(part);
        if cost > 0 {
            self.wrap(part, Counter::Fixed(cost));
        }
    }

    /// Returns the fixed cost that is left for the branch around the part.
    fn part(&mut self, part: &mut IdedExpr) -> u64 {
        if is_constant(part) {
            return 0;
        }

        match &mut part.expr {
            Expr::Ident(_) => 1,
            Expr::Select(select) => {
                let variable = is_named(&select.operand, "variables").then(|| select.field.clone());
                let cost = self.part(&mut select.operand) + u64::from(!select.test);
                if let Some(name) = variable {
                    self.wrap(part, Counter::Variable(name));
                }
                cost
            }
            Expr::List(list) => prices::LIST + list.elements.iter_mut().map(|item| self.part(item)).sum::<u64>(),
            Expr::Map(map) => {
                let entries = map.entries.iter_mut().map(|entry| match &mut entry.expr {
                    EntryExpr::MapEntry(entry) => self.part(&mut entry.key) + self.part(&mut entry.value),
                    EntryExpr::StructField(field) => self.part(&mut field.value),
                });
                prices::MAP + entries.sum::<u64>()
            }
            Expr::Comprehension(each) => self.comprehension(each),
            Expr::Call(call) => {
                if let Some(cost) = self.special_operator(call) {
                    return cost;
                }
                let (cost, price) = self.call(call);
                if let Price::Result(price) = price {
                    self.wrap(part, Counter::Value(price));
                }
                cost
            }
            Expr::Literal(_) | Expr::Struct(_) | Expr::Unspecified => 0,
        }
    }

    /// Operators that cost nothing themselves.
    fn special_operator(&mut self, call: &mut CallExpr) -> Option<u64> {
        match (call.func_name.as_str(), call.args.as_mut_slice()) {
            (operators::LOGICAL_AND | operators::LOGICAL_OR, [first, second]) => {
                self.branch(second);
                Some(self.part(first))
            }
            (operators::CONDITIONAL, [condition, branches @ ..]) => {
                // Upstream does not count a branch that is only a name.
                branches.iter_mut().filter(|it| !matches!(it.expr, Expr::Ident(_))).for_each(|it| self.branch(it));
                Some(self.part(condition))
            }
            (operators::IN, [item, all]) if is_constant(all) => Some(self.part(item)),
            // A key that is read from a variable is one step with its use.
            (operators::INDEX, [all, key]) if matches!(key.expr, Expr::Ident(_) | Expr::Select(_)) => {
                Some(self.part(all) + self.part(key))
            }
            _ => None,
        }
    }

    fn call(&mut self, call: &mut CallExpr) -> (u64, Price) {
        let prefix = call.target.as_ref().and_then(|target| qualified_name(&target.expr));
        let qualified = prefix.map(|prefix| format!("{prefix}.{}", call.func_name));
        let qualified = qualified.filter(|name| name.starts_with(char::is_alphabetic) && declared(self.env, name));
        let price = prices::of(qualified.as_deref().unwrap_or(&call.func_name));

        let target = call.target.as_deref_mut().filter(|_| qualified.is_none());
        let is_method = target.is_some();
        let mut operands: Vec<&mut IdedExpr> = target.into_iter().chain(&mut call.args).collect();
        let mut cost: u64 = operands.iter_mut().map(|operand| self.part(operand)).sum();

        match (price, operands.as_mut_slice()) {
            (Price::Fixed(own), _) => cost += own,
            (Price::Operand(place, price), all) if place < all.len() => self.wrap(all[place], Counter::Value(price)),
            (Price::Pair(price), [first, second, ..]) => {
                // The crate evaluates the arguments of a method before its target.
                let [earlier, later] = if is_method { [second, first] } else { [first, second] };
                self.wrap(earlier, Counter::Earlier);
                self.wrap(later, Counter::Later { price, is_target: is_method });
            }
            _ => {}
        }
        (cost, price)
    }

    /// The step keeps its outer form, by which the crate knows `all`, `exists`, `map` and `filter`.
    fn comprehension(&mut self, each: &mut ComprehensionExpr) -> u64 {
        if !self.appends(&mut each.loop_step, &each.accu_var) {
            // `all` and `exists` go on after an error in a step, but not after one in the condition.
            let cost = self.part(&mut each.loop_step);
            let condition = self.part(&mut each.loop_cond);
            self.charge_round(each, cost);
            if condition > 0 {
                self.wrap(&mut each.loop_cond, Counter::Fixed(condition));
            }
        }

        self.part(&mut each.iter_range) + self.part(&mut each.accu_init) + self.part(&mut each.result)
    }

    fn charge_round(&mut self, each: &mut ComprehensionExpr, cost: u64) {
        let step = &mut each.loop_step;
        match &mut step.expr {
            Expr::Call(call) if [operators::LOGICAL_AND, operators::LOGICAL_OR].contains(&call.func_name.as_str()) => {
                self.wrap(&mut call.args[1], Counter::Fixed(cost));
            }
            // A round that cost nothing could be repeated without end.
            _ => self.wrap(step, Counter::Fixed(cost.max(1))),
        }
    }

    /// Counts a step that adds an item or entries to the result, if it is one.
    fn appends(&mut self, step: &mut IdedExpr, result: &str) -> bool {
        let Expr::Call(call) = &mut step.expr else { return false };
        match (call.func_name.as_str(), call.args.as_mut_slice()) {
            (operators::ADD, [list, IdedExpr { expr: Expr::List(added), .. }]) if is_named(list, result) => {
                for item in &mut added.elements {
                    let cost = if is_constant(item) { 0 } else { prices::LIST + self.part(item) };
                    // The result is read, and added to.
                    self.wrap(item, Counter::Fixed(cost + 2));
                }
                true
            }
            (MAP_INSERT, [_, key @ .., inserted]) => {
                let cost = key.iter_mut().map(|key| self.part(key)).sum::<u64>() + self.part(inserted);
                self.wrap(inserted, Counter::Fixed(cost + 2));
                true
            }
            (operators::CONDITIONAL, [condition, step, _]) => {
                let appends = self.appends(step, result);
                if appends {
                    let cost = self.part(condition);
                    self.wrap(condition, Counter::Fixed(cost.max(1)));
                }
                appends
            }
            _ => false,
        }
    }
}

fn is_named(part: &IdedExpr, name: &str) -> bool {
    matches!(&part.expr, Expr::Ident(own) if own == name)
}

/// Whether upstream computes it when it compiles the expression.
fn is_constant(part: &IdedExpr) -> bool {
    match &part.expr {
        Expr::Literal(_) => true,
        Expr::List(list) => list.elements.iter().all(is_constant),
        Expr::Map(map) => map.entries.iter().all(|entry| {
            matches!(&entry.expr, EntryExpr::MapEntry(entry) if is_constant(&entry.key) && is_constant(&entry.value))
        }),
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::super::{Failure, Metered, metered, value};
    use super::*;

    fn run(expression: &str) -> Metered {
        let this = json!({"ports": [1, 2, 3], "limits": {"a": 1, "b": 2}, "name": "n".repeat(25)});
        metered(expression, &[("self", &value(&this, None))], Typing::Static)
    }

    #[test]
    fn the_cost_follows_the_steps_that_are_taken() {
        let costs = [
            ("has(self.limits.a) || self.ports[0] == 1", 2),
            ("2 in self.ports", 5),
            ("!(self.name in ['a', 'b'])", 3),
            ("self.name.matches('^[a-z]+$')", 2 + 3 * 2),
            ("self.ports.all(p, p > 0)", 3 + 3 * 5),
            ("self.limits.all(k, self.limits[k] > 0)", 17),
            ("self.limits.all(k, v, v > 0)", 13),
            ("self.limits.exists_one(k, self.limits[k] == 2)", 14),
            ("size(self.limits.filter(k, self.limits[k] > 1)) == 1", 26),
            ("size(self.limits.transformMap(k, v, v)) == 2", 3 + 2 * 4 + 2),
            ("sets.contains(self.ports, [1, 2])", 2 + 7),
        ];
        assert_eq!(costs.map(|(expression, _)| (expression, run(expression).cost)), costs);
        assert!(costs.iter().all(|(expression, _)| run(expression).result == Ok(true.into())));
    }

    #[test]
    fn no_operator_hides_the_limit() {
        for expression in [
            "lists.range(1000).distinct() == [] || true",
            "lists.range(90000).all(a, lists.range(90000).exists(b, true))",
            "lists.range(90000).map(a, lists.range(90000) == [] || true) == []",
        ] {
            assert_eq!(run(expression).result, Err(Failure::Error(OVER_LIMIT.to_owned())), "{expression}");
        }
    }
}
