//! Where a script uses a list only to filter, count or test it.
//!
//! `pods().filter(|p| p.ready).len()` needs no array of pods. Calls whose result is only used with the methods in
//! [`METHODS`] return a [`Listing`](super::listing::Listing); all others return an array, so that a script never sees
//! any other type.

use std::collections::{BTreeMap, BTreeSet};

use rhai::{AST, ASTNode, Expr, FnCallExpr, Position, Stmt};

use super::effects::{self, Effects, is_closure};

/// Functions of the host that list objects.
const LISTS: [&str; 3] = ["pods", "nodes", "list"];
/// The methods of a listing, and whether they take a closure.
const METHODS: [(&str, bool); 5] =
    [("all", true), ("filter", true), ("is_empty", false), ("len", false), ("some", true)];

/// A place in a file: line and column.
pub(crate) type Spot = (usize, usize);

/// Positions have no more columns than this; later ones are all the same.
const MAX_COLUMN: usize = u16::MAX as usize - 1;

/// The place of a call, if it is unique.
pub(crate) fn spot(position: Position) -> Option<Spot> {
    Some((position.line()?, position.position()?)).filter(|(_, column)| *column < MAX_COLUMN)
}

/// Calls of a script whose list is only filtered, counted or tested.
pub(crate) fn find(ast: &AST) -> BTreeSet<Spot> {
    let mut spots = BTreeSet::new();
    let mine = |name: &str| LISTS.contains(&name) || METHODS.iter().any(|(method, _)| *method == name);
    if ast.iter_functions().any(|function| mine(function.name)) {
        return spots;
    }
    ast.walk(&mut |path| {
        if let Some(ASTNode::Expr(Expr::Dot(link, ..))) = path.last()
            && is_known(next(&link.rhs))
        {
            spots.extend(list_call(&link.lhs));
        }
        true
    });
    for function in ast.iter_functions() {
        if effects::of(ast, function.name) < Effects::Any {
            spots.extend(variables(ast, function.name, &function.params));
        }
    }
    spots
}

/// Lists in variables of a function in which no time passes, if they are only used with such methods.
fn variables(ast: &AST, function: &str, parameters: &[&str]) -> Vec<Spot> {
    #[derive(Default)]
    struct Variable {
        defined: usize,
        made_by: Option<Spot>,
        used: usize,
        used_well: usize,
    }
    let mut variables: BTreeMap<String, Variable> = BTreeMap::new();
    let body = effects::body(ast, function);
    body.walk(&mut |path| {
        match path.last() {
            Some(ASTNode::Stmt(Stmt::Var(definition, ..))) => {
                let variable = variables.entry(definition.0.name.to_string()).or_default();
                variable.defined += 1;
                variable.made_by = last_call(&definition.1);
            }
            Some(ASTNode::Stmt(Stmt::For(details, ..))) => {
                variables.entry(details.0.name.to_string()).or_default().defined += 2;
            }
            Some(ASTNode::Expr(Expr::Variable(name, ..))) => variables.entry(name.1.to_string()).or_default().used += 1,
            Some(ASTNode::Expr(Expr::Dot(link, ..))) if is_known(next(&link.rhs)) => {
                if let Expr::Variable(name, ..) = &link.lhs {
                    variables.entry(name.1.to_string()).or_default().used_well += 1;
                }
            }
            _ => {}
        }
        true
    });
    let kept = variables.iter().filter(|(name, variable)| {
        variable.defined == 1 && variable.used == variable.used_well && !parameters.contains(&name.as_str())
    });
    kept.filter_map(|(_, variable)| variable.made_by).collect()
}

/// The next link of a chain of calls.
fn next(rest: &Expr) -> &Expr {
    match rest {
        Expr::Dot(link, ..) | Expr::Index(link, ..) => &link.lhs,
        last => last,
    }
}

/// Whether a link is a method of a listing.
fn is_known(link: &Expr) -> bool {
    let known = |call: &FnCallExpr| {
        METHODS.iter().any(|(name, closure)| {
            *name == call.name && call.args.len() == usize::from(*closure) && call.args.iter().all(is_closure)
        })
    };
    match link {
        Expr::MethodCall(call, _) => known(call),
        Expr::Property(property, _) => ["len", "is_empty"].contains(&property.2.as_str()),
        _ => false,
    }
}

/// The place of a call that returns a list.
fn list_call(expression: &Expr) -> Option<Spot> {
    match expression {
        Expr::FnCall(call, position) if LISTS.contains(&call.name.as_str()) => spot(*position),
        Expr::MethodCall(call, position) if LISTS.contains(&call.name.as_str()) || call.name == "filter" => {
            spot(*position)
        }
        _ => None,
    }
}

/// The place of the last call of a chain, if it returns a list.
fn last_call(expression: &Expr) -> Option<Spot> {
    match expression {
        Expr::Dot(link, ..) => last_call(&link.rhs),
        last => list_call(last),
    }
}

#[cfg(test)]
mod tests {
    use rhai::Engine;

    use super::*;

    fn found(text: &str) -> Vec<Spot> {
        find(&Engine::new().compile(text).unwrap()).into_iter().collect()
    }

    #[test]
    fn a_list_that_is_only_filtered_and_counted_needs_no_array() {
        assert_eq!(found("pods().filter(|p| p.ready).len()"), [(1, 1), (1, 8)]);
        assert_eq!(found("let n = 1; c.list(\"pods\").all(|p| p.restarts < n)").len(), 1);
        assert_eq!(found("|| { let all = pods(); all.len() > 1 && all.all(|p| p.ready) }").len(), 1);
    }

    #[test]
    fn a_list_that_is_used_otherwise_is_an_array() {
        let texts = [
            "pods()",
            "pods()[0].len()",
            "pods().map(|p| p.name)",
            "f(pods())",
            "pods().filter(is_ready)",
            "let all = pods(); all.len()",
            "|| { let all = pods(); run_for(\"1s\"); all.len() }",
            "|| { let all = pods(); all.len() + all[0].restarts }",
            "|| { let all = pods(); let all = 1; all.len() }",
            "fn len(x) { 1 } pods().len()",
            "|all| { all.len(); let all = pods(); all.len() }",
        ];
        for text in texts {
            assert_eq!(found(text), [], "{text}");
        }
        assert_eq!(found("pods().filter(|p| p.ready)[0]"), [(1, 1)]);
    }
}
