//! Detects loops that wait for the cluster without letting virtual time pass, and so never end.
//!
//! Reading thousands of objects one by one also makes thousands of calls at one instant. So `for` loops are excluded;
//! other loops are reported soon if their body cannot change anything, and otherwise only after very many calls.

use std::collections::BTreeMap;

use rhai::{AST, ASTNode, Expr, Position, Stmt};
use simulation::session::Nanos;

use super::chains::{Spot, spot};
use super::effects;

/// Functions, and a field of processes, whose result changes only when time passes or the script acts.
const READS: [&str; 10] =
    ["pods", "nodes", "list", "get", "now", "seconds", "metrics", "placement", "resilience", "running"];

/// Maximum number of calls from one place at one instant, in a loop that cannot change anything.
const MAX_STUCK: u32 = 100;
/// The same for other loops, in which a variable may count the iterations.
const MAX_CALLS: u32 = 100_000;

/// Calls since time last passed or an object last changed.
#[derive(Default)]
pub(crate) struct Standstill {
    at: (Nanos, u64),
    calls: BTreeMap<(String, Spot), u32>,
}

/// The loop that contains a call.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Enclosing {
    /// A `for` loop, which ends.
    For,
    /// A loop in which nothing can change what it waits for.
    Stuck,
    /// Another loop, or none: the function may be called in one.
    Other,
}

/// Whether a function only reads.
pub(crate) fn is_read(function: &str) -> bool {
    READS.contains(&function)
}

impl Standstill {
    /// Counts a call at a time and a version of the objects; returns the count if the loop should be examined.
    pub fn count(&mut self, at: (Nanos, u64), source: &str, position: Position) -> Option<u32> {
        if self.at != at {
            self.at = at;
            self.calls.clear();
        }
        let count = self.calls.entry((source.to_string(), spot(position)?)).or_default();
        *count += 1;
        Some(*count).filter(|count| *count == MAX_STUCK || *count % MAX_CALLS == 0)
    }
}

/// Whether the loop around a call that was counted so often never ends.
pub(crate) fn is_endless(ast: &AST, call: Position, count: u32) -> bool {
    match enclosing(ast, call) {
        Enclosing::For => false,
        Enclosing::Stuck => true,
        Enclosing::Other => count >= MAX_CALLS,
    }
}

fn enclosing(ast: &AST, call: Position) -> Enclosing {
    let mut found = Enclosing::Other;
    ast.walk(&mut |path| {
        let here = match path.last() {
            Some(ASTNode::Stmt(Stmt::FnCall(_, position))) => *position == call,
            Some(ASTNode::Expr(Expr::FnCall(_, at) | Expr::MethodCall(_, at) | Expr::Property(_, at))) => *at == call,
            _ => false,
        };
        if here {
            found = innermost_loop(ast, path);
        }
        !here
    });
    found
}

fn innermost_loop(ast: &AST, path: &[ASTNode<'_>]) -> Enclosing {
    let mut loops = path.iter().enumerate().rev().filter_map(|(place, node)| match node {
        // What a `for` loop goes through is evaluated once.
        ASTNode::Stmt(Stmt::For(details, ..)) => match path.get(place + 1) {
            Some(ASTNode::Expr(list)) if std::ptr::eq(*list, &details.2.expr) => None,
            _ => Some((true, node)),
        },
        ASTNode::Stmt(Stmt::While(..) | Stmt::Do(..)) => Some((false, node)),
        _ => None,
    });
    let main: &[Stmt] = ast.as_ref();
    let in_main =
        matches!(path.first(), Some(ASTNode::Stmt(first)) if main.iter().any(|one| std::ptr::eq(one, *first)));
    match loops.next() {
        Some((true, _)) => Enclosing::For,
        // An inner loop may end in each iteration of the outer one.
        Some((false, ASTNode::Stmt(inner)))
            if in_main && loops.next().is_none() && effects::changes_nothing(ast, inner) =>
        {
            Enclosing::Stuck
        }
        _ => Enclosing::Other,
    }
}

#[cfg(test)]
mod tests {
    use rhai::Engine;

    use super::*;

    /// The loop around the call of `pods` in a script of one line.
    fn found(text: &str) -> Enclosing {
        let column = text.find("pods").unwrap() + 1;
        enclosing(&Engine::new().compile(text).unwrap(), Position::new(1, column as u16))
    }

    #[test]
    fn a_loop_that_changes_nothing_never_ends() {
        for text in [
            "while pods().len() < 5 { }",
            "loop { if pods().len() == 5 { break; } }",
            "loop { let n = 0; for p in pods() { n += 1; } if n == 5 { break; } }",
            "do { let n = 1; } while pods().len() < 5;",
        ] {
            assert_eq!(found(text), Enclosing::Stuck, "{text}");
        }
    }

    #[test]
    fn a_loop_that_counts_acts_or_goes_through_a_list_may_end() {
        assert_eq!(found("let n = 0; while n < 5 { pods(); n += 1; }"), Enclosing::Other);
        assert_eq!(found("while pods().len() < 5 { run_for(\"1s\"); }"), Enclosing::Other);
        assert_eq!(found("for n in nodes() { pods(); }"), Enclosing::For);
        assert_eq!(found("fn f() { pods() } loop { f(); }"), Enclosing::Other);
        assert_eq!(found("for n in 0..9 { while pods().len() > 1 { break; } }"), Enclosing::Other);
    }
}
