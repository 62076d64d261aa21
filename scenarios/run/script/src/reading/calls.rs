//! Static analysis for the record of effects: unused results, and conditions that cannot change.

use std::collections::BTreeSet;

use rhai::{AST, ASTNode, Array, Dynamic, Expr, FnCallExpr, FnPtr, Position, Stmt};

use super::chains::{Spot, spot};
use super::due_checks::name_function;
use super::effects::{Effects, body, is_closure, of, root};
use crate::object::Object;

/// The functions with which a script checks something.
pub(crate) const CHECKS: [&str; 8] =
    ["always", "eventually", "expect", "expect_eq", "expect_match", "expect_within", "never", "within"];

pub(super) fn read_call<'a>(node: &ASTNode<'a>) -> Option<(&'a FnCallExpr, Position)> {
    match *node {
        ASTNode::Stmt(Stmt::FnCall(call, at)) | ASTNode::Expr(Expr::FnCall(call, at) | Expr::MethodCall(call, at)) => {
            Some((call, *at))
        }
        _ => None,
    }
}

pub(crate) const COMPARISONS: [&str; 6] = ["==", "!=", "<", "<=", ">", ">="];
/// Methods that only answer a question.
const TESTS: [&str; 6] = ["all", "contains", "ends_with", "is_empty", "some", "starts_with"];

/// Functions that ignore the result of their closure, and functions that return it.
const DROPPING: [&str; 2] = ["during", "trial"];
const PASSING_ON: [&str; 2] = ["also_at_minimum", "run"];

/// The calls whose results are dropped.
pub(super) fn find_dropped(ast: &AST) -> BTreeSet<Spot> {
    let mut dropped = BTreeSet::new();
    visit_dropped(ast, &mut |_, position| dropped.extend(spot(position)));
    dropped
}

/// The lines that compare or test something, and drop the answer.
pub(crate) fn find_dropped_tests(ast: &AST) -> BTreeSet<usize> {
    let mut lines = BTreeSet::new();
    visit_dropped(ast, &mut |call, position| {
        let name = call.name.as_str();
        let only_reads = |argument: &Expr| {
            name_function(&ASTNode::Expr(argument)).is_some_and(|closure| of(ast, &closure) < Effects::Any)
        };
        // The closure of `all` may itself have an expectation.
        let is_test = TESTS.contains(&name) && call.args.iter().all(|it| !is_closure(it) || only_reads(it));
        if is_test && ast.iter_functions().all(|function| function.name != name) || COMPARISONS.contains(&name) {
            lines.extend(position.line());
        }
    });
    lines
}

fn visit_dropped(ast: &AST, visit: &mut dyn FnMut(&FnCallExpr, Position)) {
    let mut unused = BTreeSet::new();
    ast.walk(&mut |path| {
        if let Some((call, _)) = path.last().and_then(read_call).filter(|(call, _)| DROPPING.contains(&&*call.name)) {
            unused.extend(name_closure(call));
        }
        true
    });
    // A closure that is only passed on can itself end in such a call.
    loop {
        let mut found = unused.clone();
        visit_functions(ast, &unused, &mut |call, _| {
            if PASSING_ON.contains(&&*call.name) {
                found.extend(name_closure(call));
            }
        });
        if found == unused {
            return visit_functions(ast, &unused, visit);
        }
        unused = found;
    }
}

fn name_closure(call: &FnCallExpr) -> Option<String> {
    let closure = match call.args.last()? {
        // Rhai turns a closure that captures variables into a block that ends with a call of `curry`.
        Expr::Stmt(block) => read_last_call(block.statements().last()?)?.0.args.first()?,
        closure => closure,
    };
    name_function(&ASTNode::Expr(closure))
}

/// The last statement of a function is its result, which is used unless the function is among `unused`.
fn visit_functions(ast: &AST, unused: &BTreeSet<String>, visit: &mut dyn FnMut(&FnCallExpr, Position)) {
    visit_statements(ast.statements(), false, visit);
    for function in ast.iter_functions() {
        let mut statements = Vec::new();
        body(ast, function.name).walk(&mut |path| {
            if let [ASTNode::Stmt(statement)] = path {
                statements.push((*statement).clone());
            }
            true
        });
        // Functions of the same name are read as one, so that their results are not known.
        if ast.iter_functions().filter(|other| other.name == function.name).count() == 1 {
            visit_statements(&statements, !unused.contains(function.name), visit);
        }
    }
}

fn visit_statements(statements: &[Stmt], is_last_used: bool, visit: &mut dyn FnMut(&FnCallExpr, Position)) {
    for (index, statement) in statements.iter().enumerate() {
        let is_used = is_last_used && index + 1 == statements.len();
        match statement {
            Stmt::For(parts, _) => visit_statements(parts.2.body.statements(), false, visit),
            Stmt::Block(block) => visit_statements(block.statements(), is_used, visit),
            Stmt::If(flow, _) => {
                visit_statements(flow.body.statements(), is_used, visit);
                visit_statements(flow.branch.statements(), is_used, visit);
            }
            _ if is_used => {}
            _ => {
                if let Some((call, position)) = read_last_call(statement) {
                    visit(call, position);
                }
            }
        }
    }
}

/// The call that gives a statement its value.
fn read_last_call(statement: &Stmt) -> Option<(&FnCallExpr, Position)> {
    let Stmt::Expr(expression) = statement else { return read_call(&ASTNode::Stmt(statement)) };
    let mut last = &**expression;
    while let Expr::Dot(link, ..) = last {
        last = &link.rhs;
    }
    read_call(&ASTNode::Expr(last))
}

/// Whether the call at this position may have been given `()` on purpose: as such, or within a block as a variable.
pub(crate) fn may_expect_nothing(ast: &AST, at: Position) -> bool {
    !ast.walk(&mut |path| match path.last().and_then(read_call) {
        Some((call, position)) if position == at => {
            let has_variable_in_block = path.len() > 1 && matches!(call.args.get(1), Some(Expr::Variable(..)));
            !(has_variable_in_block || call.args.iter().any(Expr::is_unit))
        }
        _ => true,
    })
}

/// Whether a closure has captured only values that were read once, in variables that nothing assigns to.
pub(super) fn captures_only_copies(ast: &AST, closure: &FnPtr) -> bool {
    let Some(function) = ast.iter_functions().find(|function| function.name == closure.fn_name()) else { return false };
    closure.iter_curry().all(is_copy)
        && ast.walk(&mut |path| match path.last() {
            Some(ASTNode::Stmt(Stmt::Assignment(parts))) => {
                root(&parts.1.lhs).is_none_or(|name| !function.params.contains(&name))
            }
            _ => true,
        })
}

/// The fields of handles are live, and a script may fill other arrays and maps later.
fn is_copy(value: &Dynamic) -> bool {
    let value = value.flatten_clone();
    if let Some(items) = value.read_lock::<Array>() {
        return !items.is_empty() && items.iter().all(Dynamic::is::<Object>);
    }
    value.is::<Object>() || value.is_int() || value.is_float() || value.is_bool() || value.is_string()
}
