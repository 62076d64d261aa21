//! Puts hooks around the reads of fields and the comparisons of a parsed script. Positions stay as they are.
//!
//! Rhai's own callback for a missing property gets neither the map's tag nor the position, and cannot tell a read from
//! an assignment. Its comparisons of `()` can be overloaded only by slowing down all operators.

use std::borrow::Cow;
use std::collections::BTreeSet;
use std::sync::Arc;

use rhai::{AST, ASTNode, CustomExpr, Dynamic, Engine, Expr, FnCallExpr, ImmutableString, Module, Namespace, Position};
use rhai::{Expression, ScriptFuncDef, Shared, Stmt, StmtBlock};

use super::Site;
use super::assignment::{ASSIGNMENT, Assignment};
use super::chain::{self, Link, is_in_scope};
use super::comparison::Comparison;
use crate::effects::freshness::list_uses;
use crate::effects::results::ResultUse;
use crate::errors::Problem;
use crate::evidence::code::write_code;
use crate::reading::calls::COMPARISONS;
use crate::reading::chains::{Spot, spot};
use crate::reading::effects::is_harmless_method;

/// Its inputs are the owner, the read and the keys that this follows. Its state is a [`Site`].
pub(crate) const READ: &str = "(read)";
/// Its inputs are the operands, and its state is a [`Comparison`].
pub(crate) const COMPARE: &str = "(compare)";
/// Its inputs are the parts, and its state is a [`Junction`].
pub(crate) const JUNCTION: &str = "(junction)";
/// Its input is the operand of `!`, and its state is the code of that operand.
pub(crate) const NEGATION: &str = "(negation)";
/// Its input is a chain that goes on after `.stdout`, and its state is an [`OutputUse`].
pub(crate) const OUTPUT_USE: &str = "(output)";
/// Its inputs are a key, and a value that may be the result of a command and whose field is about to be read. It
/// evaluates to its third input if it has one, and otherwise to that value.
pub(crate) const RESULT_USE: &str = "(result)";
/// Its input is the expression of a statement.
pub(crate) const STATEMENT: &str = "(statement)";
/// Stands before a statement at the top level. Its state is the [`Uses`](crate::effects::freshness::Uses) of that.
pub(crate) const BEGINNING: &str = "(beginning)";
/// Its state is the body of a function, as an expression. Only this hook has a name that can be parsed.
const BODY: &str = "wavetank_body";
/// The variable that holds the owner during a read, unless the owner is a variable itself.
pub(crate) const OWNER: &str = "(value)";

/// `&&` or `||`.
#[derive(Clone)]
pub(crate) struct Junction {
    /// The value of a part that ends the evaluation.
    pub decisive: bool,
    pub codes: Vec<ImmutableString>,
}

/// `answer.stdout.len()`
#[derive(Clone)]
pub(crate) struct OutputUse {
    pub code: ImmutableString,
    /// The variable that holds the result, unless the chain runs the command itself.
    pub variable: Option<ImmutableString>,
}

/// Adds the hooks to the code of one file.
#[derive(Clone, Debug, Default)]
pub(crate) struct Rewriter {
    /// Where the text has `?[`. Rhai's parser drops the `?` if a dot follows the index.
    pub optional_indexes: Arc<BTreeSet<Spot>>,
    /// Whether each statement gets a hook that keeps the variables after an error.
    pub keeps_variables: bool,
    /// Whether the run is notified which variables each statement at the top level uses.
    pub follows_variables: bool,
    /// Whether to leave out all hooks but that of an [`Assignment`], which alone needs no host.
    pub only_assignments: bool,
}

impl Rewriter {
    pub fn of(source: &str) -> Rewriter {
        let mut spots = BTreeSet::new();
        for (number, line) in (1..).zip(source.lines()).filter(|(_, line)| line.contains("?[")) {
            for (column, (offset, _)) in (1..).zip(line.char_indices()) {
                if line[offset..].starts_with("?[") {
                    spots.insert((number, column));
                }
            }
        }
        Rewriter { optional_indexes: spots.into(), ..Rewriter::default() }
    }

    /// The script to run. Static analyses use the original.
    pub fn add_hooks<'a>(&self, ast: &'a AST) -> Cow<'a, AST> {
        if !self.keeps_variables && !self.follows_variables && !self.needs_hooks(ast) {
            return Cow::Borrowed(ast);
        }
        let mut statements = ast.statements().to_vec();
        self.rewrite_statements(&mut statements);
        if self.follows_variables {
            statements = mark_beginnings(statements, ast);
        }

        let mut functions = Module::new();
        for function in ast.iter_fn_def() {
            functions.set_script_fn(self.rewrite_function(function));
        }
        let mut rewritten = AST::new(statements, functions);
        if let Some(source) = ast.source() {
            rewritten.set_source(source);
        }
        Cow::Owned(rewritten)
    }

    fn needs_hooks(&self, ast: &AST) -> bool {
        if self.only_assignments { assigns_to_elements(ast) } else { reads_or_compares(ast) }
    }

    /// Rhai does not export the type of a function's body. So the new body is parsed from a hook that holds the
    /// statements.
    fn rewrite_function(&self, function: &Shared<ScriptFuncDef>) -> Shared<ScriptFuncDef> {
        let mut alone = Module::new();
        alone.set_script_fn(function.clone());
        let alone = AST::new_from_module(alone);
        if !self.keeps_variables && !self.needs_hooks(&alone) {
            return function.clone();
        }

        let mut statements = Vec::new();
        alone.walk(&mut |path| {
            if let [ASTNode::Stmt(statement)] = path {
                statements.push((*statement).clone());
            }
            true
        });
        self.rewrite_statements(&mut statements);
        let block = StmtBlock::new(statements, function.body.start_position(), function.body.end_position());
        let body = Expr::Stmt(block.into());

        let mut parser = Engine::new_raw();
        parser.register_custom_syntax_with_state_raw(
            BODY,
            move |_, _, state| {
                *state = Dynamic::from(body.clone());
                Ok(None)
            },
            false,
            |_, _, _| unreachable!("this engine only parses"),
        );
        let parsed = parser.compile(format!("fn f() {{ {BODY} }}")).expect("the hook is registered");
        let mut rewritten = ScriptFuncDef::clone(function);
        rewritten.body = parsed.iter_fn_def().next().expect("the text has a function").body.clone();
        rewritten.into()
    }

    fn rewrite_statements(&self, statements: &mut [Stmt]) {
        for statement in statements {
            self.rewrite_statement(statement);
            if self.keeps_variables {
                hook_statement(statement);
            }
        }
    }

    fn rewrite_statement(&self, statement: &mut Stmt) {
        match statement {
            Stmt::If(flow, _) | Stmt::While(flow, _) | Stmt::Do(flow, ..) | Stmt::TryCatch(flow, _) => {
                self.rewrite(&mut flow.expr);
                self.rewrite_statements(flow.body.statements_mut());
                self.rewrite_statements(flow.branch.statements_mut());
            }
            Stmt::For(parts, _) => {
                self.rewrite(&mut parts.2.expr);
                self.rewrite_statements(parts.2.body.statements_mut());
            }
            Stmt::Switch(parts, _) => {
                self.rewrite(&mut parts.0);
                self.rewrite_all(parts.1.expressions.iter_mut().flat_map(|case| [&mut case.lhs, &mut case.rhs]));
            }
            Stmt::FnCall(..) if self.only_assignments => {}
            Stmt::FnCall(call, position) if compares_values(call) => {
                *statement = Stmt::Expr(self.hook_comparison(call, *position).into());
            }
            Stmt::FnCall(call, position) if call.name == "!" => {
                *statement = Stmt::Expr(self.hook_negation(&mut call.args[0], *position).into());
            }
            Stmt::FnCall(call, _) => self.rewrite_all(call.args.iter_mut()),
            Stmt::Var(parts, ..) => self.rewrite(&mut parts.1),
            Stmt::Assignment(parts) => {
                let (operator, sides) = &mut **parts;
                self.rewrite(&mut sides.rhs);
                if let Some(assignment) = Assignment::read(&sides.lhs, operator) {
                    let inputs = std::iter::once(sides.rhs.take()).chain(assignment.list_keys()).collect();
                    let hook = make_hook(ASSIGNMENT, inputs, Dynamic::from(assignment), sides.lhs.start_position());
                    *statement = Stmt::Expr(hook.into());
                }
            }
            Stmt::Block(block) => self.rewrite_statements(block.statements_mut()),
            Stmt::Expr(value) | Stmt::Return(Some(value), ..) | Stmt::BreakLoop(Some(value), ..) => self.rewrite(value),
            _ => {}
        }
    }

    fn rewrite_all<'a>(&self, expressions: impl Iterator<Item = &'a mut Expr>) {
        for expression in expressions {
            self.rewrite(expression);
        }
    }

    fn rewrite(&self, expression: &mut Expr) {
        match expression {
            Expr::Stmt(block) => self.rewrite_statements(block.statements_mut()),
            _ if self.only_assignments => {}
            Expr::Dot(..) | Expr::Index(..) => *expression = self.rewrite_chain(expression.take(), &Purpose::Other),
            Expr::FnCall(call, position) if compares_values(call) => {
                *expression = self.hook_comparison(call, *position)
            }
            Expr::FnCall(call, position) if call.name == "!" => {
                *expression = self.hook_negation(&mut call.args[0], *position)
            }
            Expr::FnCall(call, _) | Expr::MethodCall(call, _) => self.rewrite_all(call.args.iter_mut()),
            Expr::InterpolatedString(parts, _) | Expr::Array(parts, _) => self.rewrite_all(parts.iter_mut()),
            Expr::And(parts, position) => *expression = self.hook_junction(parts, false, *position),
            Expr::Or(parts, position) => *expression = self.hook_junction(parts, true, *position),
            Expr::Coalesce(parts, _) => self.rewrite_all(parts.iter_mut()),
            Expr::Map(entries, _) => self.rewrite_all(entries.0.iter_mut().map(|(_, value)| value)),
            _ => {}
        }
    }

    fn hook_comparison(&self, call: &mut FnCallExpr, position: Position) -> Expr {
        let comparison = Comparison::read(call, position);
        let mut purpose = comparison.text.clone().map_or(Purpose::Compared, Purpose::ComparedWith);
        // A comparison with `()` asks whether a value is missing.
        if call.args.iter().any(Expr::is_unit) {
            comparison.was_meaningful.set();
            purpose = Purpose::Other;
        }
        let operands = call.args.iter_mut().map(|operand| self.rewrite_chain(operand.take(), &purpose)).collect();
        make_hook(COMPARE, operands, Dynamic::from(comparison), position)
    }

    /// A method may change the field that it is called on, which a hook would copy. If that field is missing, the call
    /// fails anyway, unless it is written with `?.`.
    fn rewrite_chain(&self, whole: Expr, purpose: &Purpose) -> Expr {
        let code = ImmutableString::from(write_code(&whole));
        let (mut root, all) = chain::split(whole);
        self.rewrite(&mut root);

        let position = root.start_position();
        let is_output = |link: &Link| matches!(&link.content, Expr::Property(name, _) if name.2 == "stdout");
        let uses_output = all.iter().rev().skip(1).any(is_output);
        let variable = match &root {
            Expr::Variable(variable, ..) if uses_output && is_output(&all[0]) => Some(variable.1.clone()),
            _ => None,
        };

        let mut links: Vec<Link> = Vec::new();
        let mut results_in_variable = Vec::new();
        let mut all = all.into_iter().peekable();
        while let Some(mut link) = all.next() {
            self.rewrite(&mut link.content);
            link.is_optional |= spot(link.position).is_some_and(|spot| self.optional_indexes.contains(&spot));
            if link.is_optional && matches!(&link.content, Expr::MethodCall(call, _) if is_harmless_method(&call.name))
            {
                root = hook_read(root, std::mem::take(&mut links), &Purpose::Other, code.clone());
            }
            if let Some(key) = link.to_key().filter(|key| may_name_field_of_result(key, all.peek())) {
                // The rest of the chain may change a variable, so that chain stays whole, and its start runs twice.
                if is_in_scope(&root) && links.iter().all(|link| link.to_key().is_some()) {
                    results_in_variable.push((key, chain::join(root.clone(), links.clone())));
                } else if !is_in_scope(&root) || matches!(key, Expr::StringConstant(..)) {
                    link.is_optional |= links.iter().any(|link| link.is_optional);
                    let owner = hook_read(root, std::mem::take(&mut links), &Purpose::Other, code.clone());
                    root = make_hook(RESULT_USE, vec![key, owner], Dynamic::UNIT, position);
                }
            }
            links.push(link);
        }
        let mut chain = hook_read(root, links, purpose, code.clone());
        for (key, owner) in results_in_variable {
            chain = make_hook(RESULT_USE, vec![key, owner, chain], Dynamic::UNIT, position);
        }
        if !uses_output {
            return chain;
        }
        make_hook(OUTPUT_USE, vec![chain], Dynamic::from(OutputUse { code, variable }), position)
    }

    fn hook_junction(&self, parts: &mut [Expr], decisive: bool, position: Position) -> Expr {
        let codes = parts.iter().map(|part| write_code(part).into()).collect();
        self.rewrite_all(parts.iter_mut());
        make_hook(
            JUNCTION,
            parts.iter_mut().map(Expr::take).collect(),
            Dynamic::from(Junction { decisive, codes }),
            position,
        )
    }

    fn hook_negation(&self, operand: &mut Expr, position: Position) -> Expr {
        let code = write_code(operand);
        self.rewrite(operand);
        make_hook(NEGATION, vec![operand.take()], code.into(), position)
    }
}

/// The fields of a result have no fields or items of their own, so `list[index].name` needs no hook.
fn may_name_field_of_result(key: &Expr, next: Option<&Link>) -> bool {
    match key {
        Expr::StringConstant(name, _) => ResultUse::of_field(name).is_some(),
        Expr::Variable(..) => next.is_none_or(|link| matches!(link.content, Expr::MethodCall(..))),
        _ => false,
    }
}

/// `statements` are those of `original`, with their hooks.
fn mark_beginnings(statements: Vec<Stmt>, original: &AST) -> Vec<Stmt> {
    let mut marked = Vec::new();
    for (statement, uses) in statements.into_iter().zip(list_uses(original)) {
        let hook = make_hook(BEGINNING, Vec::new(), Dynamic::from(uses), statement.position());
        marked.push(Stmt::Expr(hook.into()));
        marked.push(statement);
    }
    marked
}

fn hook_statement(statement: &mut Stmt) {
    if let Stmt::FnCall(call, position) = statement {
        *statement = Stmt::Expr(Expr::FnCall(call.clone(), *position).into());
    }
    let value = match statement {
        Stmt::Expr(value) | Stmt::Return(Some(value), ..) => &mut **value,
        Stmt::If(flow, _) => &mut flow.expr,
        Stmt::For(parts, _) => &mut parts.2.expr,
        Stmt::Var(parts, ..) => &mut parts.1,
        Stmt::Assignment(parts) => &mut parts.1.rhs,
        _ => return,
    };
    let position = value.position();
    *value = make_hook(STATEMENT, vec![value.take()], Dynamic::UNIT, position);
}

/// Lets an engine run the functions that [`Rewriter::add_hooks`] has rewritten.
pub(crate) fn register_body(engine: &mut Engine) {
    engine
        .register_custom_syntax_handler(BODY, false, |context, _, state| {
            let body =
                state.read_lock::<Expr>().ok_or_else(|| Problem::new(format!("the name `{BODY}` is reserved")))?;
            context.eval_expression_tree(&Expression::from(&*body))
        })
        .expect("a hook changes no scope");
}

fn assigns_to_elements(ast: &AST) -> bool {
    !ast.walk(&mut |path| match path.last() {
        Some(ASTNode::Stmt(Stmt::Assignment(parts))) => Assignment::read(&parts.1.lhs, &parts.0).is_none(),
        _ => true,
    })
}

fn reads_or_compares(ast: &AST) -> bool {
    !ast.walk(&mut |path| match path.last() {
        Some(ASTNode::Expr(Expr::Property(..) | Expr::Index(..) | Expr::And(..) | Expr::Or(..))) => false,
        Some(ASTNode::Expr(Expr::FnCall(call, _)) | ASTNode::Stmt(Stmt::FnCall(call, _))) => {
            !compares_values(call) && call.name != "!"
        }
        _ => true,
    })
}

fn compares_values(call: &FnCallExpr) -> bool {
    COMPARISONS.contains(&call.name.as_str()) && call.args.len() == 2
}

/// What the script does with the value of a chain.
enum Purpose {
    Compared,
    ComparedWith(ImmutableString),
    Other,
}

/// Puts a hook around the properties and indexes at the end of a chain.
fn hook_read(root: Expr, mut links: Vec<Link>, purpose: &Purpose, code: ImmutableString) -> Expr {
    let count = links.iter().rev().map_while(Link::to_key).count();
    if count == 0 {
        return chain::join(root, links);
    }
    let mut path = links.split_off(links.len() - count);
    // A `?` skips the whole rest of its chain.
    path[0].is_optional |= links.iter().any(|link| link.is_optional);
    let owner = chain::join(root, links);

    let mut start = owner.clone();
    if !is_in_scope(&owner) {
        start = Expr::Variable((None, OWNER.into(), Namespace::default(), 0).into(), None, owner.start_position());
        for link in &mut path {
            // The new variable shifts the others, so they are found by name.
            if let Expr::Variable(variable, offset, _) = &mut link.content
                && variable.2.is_empty()
            {
                variable.0 = None;
                *offset = None;
            }
        }
    }

    let keys = Vec::from_iter(path.iter().filter_map(Link::to_key));
    // That one value of a variable names a field says nothing about its other values.
    let has_variable_key = matches!(keys.last(), Some(Expr::Variable(..)));
    let site = Site {
        code,
        is_strict: has_variable_key || matches!(purpose, Purpose::Compared),
        is_constant: !has_variable_key,
        is_property: path.last().is_some_and(|link| matches!(link.content, Expr::Property(..))),
        compared_text: if let Purpose::ComparedWith(text) = purpose { Some(text.clone()) } else { None },
        ..Site::default()
    };
    let position = owner.start_position();
    let inputs = [owner, chain::join(start, path)].into_iter().chain(keys).collect();
    make_hook(READ, inputs, Dynamic::from(site), position)
}

fn make_hook(name: &str, inputs: Vec<Expr>, state: Dynamic, position: Position) -> Expr {
    let hook = CustomExpr {
        inputs: inputs.into_iter().collect(),
        tokens: std::iter::once(name.into()).collect(),
        state,
        scope_may_be_changed: false,
        self_terminated: false,
    };
    Expr::Custom(hook.into(), position)
}
