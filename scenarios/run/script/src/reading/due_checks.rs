//! Static analysis of the expectations that a script should run.

use std::collections::BTreeSet;

use rhai::{AST, ASTNode, Expr, FnCallExpr, FnPtr, Stmt, StmtBlock};

use super::calls::{CHECKS, read_call};
use super::effects::body;

/// Which expectations may stay out without a mistake.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Excused {
    None,
    /// Those that have another expectation as their alternative, as in `if` and `else`.
    Alternatives,
    /// All that depend on a condition, because a setting may turn them off.
    Conditional,
}

/// The lines of the expectations that must run. `expect(false, …)` is never meant to.
pub(crate) fn find_due_checks(ast: &AST, excused: Excused) -> BTreeSet<usize> {
    let functions = BTreeSet::from_iter(ast.iter_functions().map(|function| function.name.to_owned()));
    let uncalled = list_uncalled(ast, &functions);
    let mut reader = Reader { functions, excused, lines: BTreeSet::new(), waiting: uncalled };
    for statement in ast.statements() {
        if !statement.walk(&mut Vec::new(), &mut |path| reader.visit(path)) {
            break;
        }
    }

    let mut read = BTreeSet::new();
    while let Some(name) = reader.waiting.pop_first() {
        if read.insert(name.clone()) {
            body(ast, &name).walk(&mut |path| reader.visit(path));
        }
    }
    reader.lines
}

struct Reader {
    /// The names of the script's own functions and closures.
    functions: BTreeSet<String>,
    excused: Excused,
    lines: BTreeSet<usize>,
    /// The functions that should run, and are still to be read.
    waiting: BTreeSet<String>,
}

impl Reader {
    /// Returns false where the rest of the function is excused.
    fn visit(&mut self, path: &[ASTNode<'_>]) -> bool {
        let Some(node) = path.last() else { return true };
        let function = name_function(node).filter(|name| self.functions.contains(name));
        let check = read_call(node).filter(|(call, _)| self.is_check(call));
        if function.is_none() && check.is_none() && !leaves(node) {
            return true;
        }
        if path.iter().any(|outer| self.excuses(outer)) {
            return !(self.excused == Excused::Conditional && leaves(node));
        }

        self.waiting.extend(function);
        if let Some((call, position)) = check
            && !matches!(call.args.first(), Some(Expr::BoolConstant(false, _)))
        {
            self.lines.extend(position.line());
        }
        true
    }

    fn is_check(&self, call: &FnCallExpr) -> bool {
        CHECKS.contains(&call.name.as_str()) && !call.is_qualified() && !self.functions.contains(call.name.as_str())
    }

    fn excuses(&self, node: &ASTNode<'_>) -> bool {
        match node {
            // With `list ?? []`, the script says that the list may be missing.
            ASTNode::Stmt(Stmt::For(parts, _)) => matches!(parts.2.expr, Expr::Coalesce(..)),
            _ if self.excused == Excused::None => false,
            ASTNode::Stmt(Stmt::If(flow, _) | Stmt::TryCatch(flow, _)) => {
                self.excused == Excused::Conditional || self.may_check(&flow.body) && self.may_check(&flow.branch)
            }
            ASTNode::Stmt(Stmt::Switch(..) | Stmt::While(..))
            | ASTNode::Expr(Expr::And(..) | Expr::Or(..) | Expr::Coalesce(..)) => true,
            _ => false,
        }
    }

    fn may_check(&self, block: &StmtBlock) -> bool {
        let checks = |call: &FnCallExpr| {
            CHECKS.contains(&call.name.as_str()) || call.is_qualified() || self.functions.contains(call.name.as_str())
        };
        let mut is_harmless = |path: &[ASTNode<'_>]| !path.last().and_then(read_call).is_some_and(|it| checks(it.0));
        !block.statements().iter().all(|statement| statement.walk(&mut Vec::new(), &mut is_harmless))
    }
}

/// The function that a node calls, or the closure that it is.
pub(super) fn name_function(node: &ASTNode<'_>) -> Option<String> {
    if let ASTNode::Expr(Expr::DynamicConstant(value, _)) = node {
        return Some(value.read_lock::<FnPtr>()?.fn_name().to_owned());
    }
    let (call, _) = read_call(node)?;
    (!call.is_qualified()).then(|| call.name.to_string())
}

/// Whether the code after it may be skipped.
fn leaves(node: &ASTNode<'_>) -> bool {
    matches!(node, ASTNode::Stmt(Stmt::Return(..) | Stmt::BreakLoop(..)))
        || read_call(node).is_some_and(|(call, _)| call.name == "exit")
}

fn list_uncalled(ast: &AST, functions: &BTreeSet<String>) -> BTreeSet<String> {
    let mut names = functions.clone();
    ast.walk(&mut |path| {
        if let Some(name) = path.last().and_then(name_function) {
            names.remove(&name);
        }
        !names.is_empty()
    });
    names
}
