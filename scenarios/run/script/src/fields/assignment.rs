//! Lets a script fill a large map or array with `all[key] = value` in linear time.
//!
//! After an assignment to a part of a variable, Rhai measures the whole variable again for the limits `array`, `map`
//! and `string`. So a hook moves the element at the last index to a variable of its own, lets Rhai assign to that, and
//! moves it back. [`crate::lists`] does the same job for `push`.

use std::mem;
use std::sync::Arc;

use rhai::{Array, BinaryExpr, Dynamic, Engine, EvalContext, Expr, Expression, ImmutableString, Map, Namespace};
use rhai::{OpAssignment, Position, Stmt, StmtBlock};

use super::chain::{self, Link};
use crate::errors::Fallible;
use crate::limits::Variables;

/// The hook. Its inputs are the value and then the keys, and its state is an [`Assignment`].
pub(super) const ASSIGNMENT: &str = "(assignment)";
/// The variable that holds the element during the assignment.
const ELEMENT: &str = "(element)";

/// `teams[name].used += value`
#[derive(Clone)]
pub(super) struct Assignment {
    /// A variable or `this`.
    root: Expr,
    /// Leads from the root to the element, and ends with an index.
    path: Vec<Link>,
    /// The properties after the last index.
    properties: Vec<Link>,
    operator: OpAssignment,
}

impl Assignment {
    /// `None` if the target has no index, or belongs to a module.
    pub fn read(target: &Expr, operator: &OpAssignment) -> Option<Self> {
        let (root, mut path) = chain::split(target.clone());
        let last_index = path.iter().rposition(|link| link.is_index)?;
        let properties = path.split_off(last_index + 1);
        chain::is_in_scope(&root).then(|| Assignment { root, path, properties, operator: operator.clone() })
    }

    /// The expressions for the keys that lead to the element.
    pub fn list_keys(&self) -> impl Iterator<Item = Expr> {
        self.path.iter().map(|link| link.to_key().unwrap_or_else(|| link.content.clone()))
    }

    fn run(&self, context: &mut EvalContext, inputs: &[Expression], variables: &Variables) -> Fallible<()> {
        let value = context.eval_expression_tree(&inputs[0])?.flatten();
        let mut keys = Vec::new();
        for key in &inputs[1..] {
            keys.push(context.eval_expression_tree(key)?.flatten());
        }

        // Rhai never reads the variable here, so its callback does not run.
        if let Expr::Variable(variable, _, position) = &self.root
            && let Some(whole) = context.scope().get(&variable.1)
        {
            variables.check(&variable.1, whole, context).map_err(|mut error| {
                error.set_position(*position);
                error
            })?;
        }

        let Some(element) = self.replace_element(context, &keys, Dynamic::UNIT) else {
            return self.assign(context, self.rebuild_target(keys), value);
        };
        context.scope_mut().push_dynamic(ELEMENT, element);
        let variable =
            Expr::Variable((None, ELEMENT.into(), Namespace::default(), 0).into(), None, self.root.position());
        let result = self.assign(context, chain::join(variable, self.properties.clone()), value);
        let element = context.scope_mut().remove::<Dynamic>(ELEMENT).expect("an assignment removes no variable");
        let measured = context.engine().ensure_data_size_within_limits(&element);
        let placeholder = self.replace_element(context, &keys, element);
        assert!(placeholder.is_some(), "the element's place is still there");

        result?;
        measured.map_err(|mut error| {
            error.set_position(self.operator.position());
            error
        })
    }

    /// Returns the former element. With `None` nothing has changed, and the case is left to Rhai: a constant, a wrong
    /// key, or an owner that is neither a map nor an array.
    fn replace_element(&self, context: &mut EvalContext, keys: &[Dynamic], new: Dynamic) -> Option<Dynamic> {
        let whole = match &self.root {
            Expr::Variable(variable, ..) => context.scope_mut().get_mut(&variable.1)?,
            _ => context.this_ptr_mut()?,
        };
        self.replace_in(whole, keys, new)
    }

    fn replace_in(&self, owner: &mut Dynamic, keys: &[Dynamic], new: Dynamic) -> Option<Dynamic> {
        if owner.is_read_only() {
            return None;
        }
        let Some((key, rest)) = keys.split_first() else { return Some(mem::replace(owner, new)) };

        if let Ok(index) = key.as_int() {
            let mut items = owner.write_lock::<Array>()?;
            let from_start = if index < 0 { index + items.len() as i64 } else { index };
            return self.replace_in(items.get_mut(usize::try_from(from_start).ok()?)?, rest, new);
        }
        let name = key.read_lock::<ImmutableString>()?;
        let mut map = owner.write_lock::<Map>()?;
        if rest.is_empty() && self.properties.is_empty() {
            map.entry(name.as_str().into()).or_insert(Dynamic::UNIT);
        }
        self.replace_in(map.get_mut(name.as_str())?, rest, new)
    }

    /// The target as the script has it, but with the values of its keys, which must not be evaluated twice.
    fn rebuild_target(&self, keys: Vec<Dynamic>) -> Expr {
        let mut links = self.path.clone();
        for (link, key) in links.iter_mut().zip(keys).filter(|(link, _)| link.is_index) {
            link.content = Expr::DynamicConstant(key.into(), link.content.start_position());
        }
        links.extend(self.properties.iter().cloned());
        chain::join(self.root.clone(), links)
    }

    fn assign(&self, context: &mut EvalContext, target: Expr, value: Dynamic) -> Fallible<()> {
        let sides = BinaryExpr { lhs: target, rhs: Expr::DynamicConstant(value.into(), Position::NONE) };
        let statement = Stmt::Assignment((self.operator.clone(), sides).into());
        let block = Expr::Stmt(StmtBlock::new([statement], self.root.position(), Position::NONE).into());
        context.eval_expression_tree(&Expression::from(&block)).map(drop)
    }
}

pub(crate) fn register(engine: &mut Engine, variables: Arc<Variables>) {
    engine
        .register_custom_syntax_handler(ASSIGNMENT, false, move |context, inputs, state| {
            let assignment = state.read_lock::<Assignment>().expect("the hook is made with its assignment");
            assignment.run(context, inputs, &variables).map(|()| Dynamic::UNIT)
        })
        .expect("the hook changes no scope");
}
