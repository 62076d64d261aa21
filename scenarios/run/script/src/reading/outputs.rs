//! Finds the commands whose output a script reads, so that its snapshot does not store that output.
//!
//! It follows the result of a command through variables and through the results of functions, also across modules.
//! Both are identified by name. Every use counts as a read, except that of the exit code.

use std::collections::{BTreeMap, BTreeSet};

use rhai::{AST, ASTNode, Engine, Expr, FnCallExpr, Module, Stmt};

use super::calls::read_call;
use super::due_checks::name_function;
use crate::errors::{Place, Sources};

const COMMANDS: [&str; 9] =
    ["apply", "curl", "etcdctl", "etcdctl_for", "etcdutl", "kubectl", "kubectl_for", "shell", "start"];
/// Fields and functions that read no output of a result or a process, and ignore the result of a closure.
const IGNORING: [&str; 8] = ["at", "code", "during", "end", "for_each", "running", "stop", "trial"];
/// Functions that return the result of their process or closure.
const PASSING_ON: [&str; 3] = ["also_at_minimum", "run", "wait"];

/// What has a value, or gets one.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
enum Holder {
    /// A file, a line and a column.
    Command(String, usize, usize),
    /// A file and a name.
    Variable(String, String),
    Function(String),
    /// Any code that looks into the value.
    Reader,
}

/// The indexes of those `commands` whose output is read.
pub(crate) fn find_read(sources: &Sources, commands: &[Place]) -> BTreeSet<usize> {
    let mut engine = Engine::new_raw();
    engine.set_strict_variables(false).set_max_expr_depths(0, 0);
    let mut flows = Flows::default();
    for (file, text) in sources {
        if let Ok(ast) = engine.compile(text) {
            flows.add_file(file, &ast);
        }
    }

    let mut read = BTreeSet::new();
    let mut open = vec![Holder::Reader];
    while let Some(holder) = open.pop() {
        open.extend(flows.givers.remove(&holder).into_iter().flatten());
        read.insert(holder);
    }
    let is_read = |place: &Place| read.contains(&Holder::Command(place.file.clone(), place.line, place.column));
    (0..commands.len()).filter(|index| is_read(&commands[*index])).collect()
}

#[derive(Default)]
struct Flows {
    /// For each holder, those from which it gets a value.
    givers: BTreeMap<Holder, Vec<Holder>>,
}

/// A statement at the top level of a file or a function.
struct Scope<'a> {
    file: &'a str,
    function: Option<&'a str>,
    is_last: bool,
}

impl Flows {
    fn add_file(&mut self, file: &str, ast: &AST) {
        for statement in ast.statements() {
            self.add_statement(statement, &Scope { file, function: None, is_last: false });
        }
        for function in ast.iter_fn_def() {
            // Rhai does not export the type of a function's body.
            let mut alone = Module::new();
            alone.set_script_fn(function.clone());
            let mut statements = Vec::new();
            AST::new_from_module(alone).walk(&mut |path| {
                if let [ASTNode::Stmt(statement)] = path {
                    statements.push((*statement).clone());
                }
                true
            });
            for (number, statement) in (1..).zip(&statements) {
                let scope = Scope { file, function: Some(&function.name), is_last: number == statements.len() };
                self.add_statement(statement, &scope);
            }
        }
    }

    fn add_statement(&mut self, statement: &Stmt, scope: &Scope<'_>) {
        statement.walk(&mut Vec::new(), &mut |path| {
            if let Some(giver) = path.last().and_then(|node| scope.find_giver(node))
                && let Some(receiver) = scope.find_receiver(path)
            {
                self.givers.entry(receiver).or_default().push(giver);
            }
            true
        });
    }
}

impl Scope<'_> {
    fn find_giver(&self, node: &ASTNode<'_>) -> Option<Holder> {
        match (node, read_call(node)) {
            (ASTNode::Expr(Expr::Variable(variable, ..)), _) => Some(self.name_variable(&variable.1)),
            (_, Some((call, at))) if COMMANDS.contains(&call.name.as_str()) && !call.is_qualified() => {
                Some(Holder::Command(self.file.to_owned(), at.line()?, at.position()?))
            }
            (_, Some((call, _))) => Some(Holder::Function(call.name.to_string())),
            // A closure stands for its result.
            _ => name_function(node).map(Holder::Function),
        }
    }

    /// Where the value of the last node of a path goes; `None` if nothing reads or keeps it.
    fn find_receiver(&self, path: &[ASTNode<'_>]) -> Option<Holder> {
        let result = || self.function.map(|name| Holder::Function(name.to_owned()));
        for pair in path.windows(2).rev() {
            let is_child = |expression: &Expr| matches!(pair[1], ASTNode::Expr(it) if std::ptr::eq(it, expression));
            let is_statement = |statement: &Stmt| matches!(pair[1], ASTNode::Stmt(it) if std::ptr::eq(it, statement));
            let is_last = |block: &[Stmt]| block.last().is_some_and(is_statement);
            let usage = match pair[0] {
                ASTNode::Stmt(Stmt::Var(parts, ..)) => return Some(self.name_variable(&parts.0.name)),
                ASTNode::Stmt(Stmt::Return(..)) => return result(),
                ASTNode::Stmt(Stmt::Assignment(parts)) => match &parts.1.lhs {
                    target if is_child(target) => Use::Ignores,
                    Expr::Variable(variable, ..) => return Some(self.name_variable(&variable.1)),
                    _ => Use::Reads,
                },
                ASTNode::Expr(Expr::Dot(parts, ..) | Expr::Index(parts, ..)) if is_child(&parts.lhs) => {
                    classify_links(&parts.rhs)
                }
                ASTNode::Stmt(Stmt::Expr(_) | Stmt::Switch(..)) | ASTNode::Expr(Expr::Dot(..) | Expr::Index(..)) => {
                    Use::PassesOn
                }
                ASTNode::Stmt(Stmt::FnCall(call, _))
                | ASTNode::Expr(Expr::FnCall(call, _) | Expr::MethodCall(call, _)) => {
                    classify_argument(call, call.args.first().is_some_and(is_child))
                }
                ASTNode::Stmt(Stmt::Block(block)) | ASTNode::Expr(Expr::Stmt(block)) if is_last(block.statements()) => {
                    Use::PassesOn
                }
                ASTNode::Stmt(Stmt::If(flow, _))
                    if is_last(flow.body.statements()) || is_last(flow.branch.statements()) =>
                {
                    Use::PassesOn
                }
                _ if matches!(pair[1], ASTNode::Stmt(_)) => Use::Ignores,
                _ => Use::Reads,
            };
            match usage {
                Use::Ignores => return None,
                Use::Reads => return Some(Holder::Reader),
                Use::PassesOn => {}
            }
        }
        if self.is_last { result() } else { None }
    }

    fn name_variable(&self, name: &str) -> Holder {
        Holder::Variable(self.file.to_owned(), name.to_owned())
    }
}

#[derive(PartialEq)]
enum Use {
    Ignores,
    Reads,
    PassesOn,
}

fn classify_name(name: &str) -> Use {
    match name {
        _ if IGNORING.contains(&name) => Use::Ignores,
        _ if PASSING_ON.contains(&name) => Use::PassesOn,
        _ => Use::Reads,
    }
}

fn classify_argument(call: &FnCallExpr, is_first: bool) -> Use {
    // Rhai gives a closure its captured variables with `curry`.
    match call.name.as_str() {
        "curry" if is_first => Use::PassesOn,
        "curry" => Use::Ignores,
        name => classify_name(name),
    }
}

/// What the part after `value.` or in `value[…]` does with the value.
fn classify_links(links: &Expr) -> Use {
    match links {
        Expr::Property(property, _) => classify_name(&property.2),
        Expr::StringConstant(key, _) => classify_name(key),
        Expr::MethodCall(call, _) => classify_name(&call.name),
        Expr::Dot(parts, ..) | Expr::Index(parts, ..) => match classify_links(&parts.lhs) {
            Use::PassesOn => classify_links(&parts.rhs),
            usage => usage,
        },
        _ => Use::Reads,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_output_is_read_if_more_than_the_exit_code_is_used() {
        let text = r#"
            kubectl("shown");
            expect(kubectl("shown").code == 0);
            expect(c.kubectl("read").stdout.contains("x"));
            let a = shell("read"); expect_within("5s", || a["stderr"] == "");
            let b = kubectl("shown"); expect_within("5s", || b.code == 0);
            let p = start("read"); let end = p.wait("1m"); print(end.stdout);
            let q = start("shown"); print(q.wait().code); q.stop();
            fn ask(line) { if line == "" { return; } kubectl("read") }
            fn show() { for i in 0..2 { print(i); } kubectl("shown"); }
            print(ask("a").stdout); show();
            at("1s", || kubectl(`shown ${b.code}`));
            while true { kubectl("shown"); }
            check(kubectl("read"));
            let all = ["a"].map(|name| kubectl("read"));
            other.run(|| etcdctl("shown"));"#;
        let mut places = Vec::new();
        let mut expected = BTreeSet::new();
        for (line, code) in (1..).zip(text.lines()) {
            let Some(column) = COMMANDS.iter().find_map(|name| code.find(&format!("{name}("))) else { continue };
            if code.contains("\"read\"") {
                expected.insert(places.len());
            }
            places.push(Place { file: "t".to_owned(), line, column: column + 1 });
        }
        assert_eq!(find_read(&Sources::from([("t".to_owned(), text.to_owned())]), &places), expected);
    }
}
