//! From the tree of `brush-parser` to that which is executed.

use std::ops::Range;
use std::sync::Arc;

use brush_parser::ast::{self, SourceLocation};
use brush_parser::{SourcePosition, Token};

use super::parse::SyntaxError;
use super::scan::Scanned;
use super::syntax::*;
use crate::shell::Dialect;

/// The builtin commands whose arguments are assignments.
pub(super) const DECLARING: &[&str] = &["local", "readonly", "export", "declare", "typeset", "alias"];

#[derive(Clone, Copy)]
pub(super) struct Builder<'a> {
    pub scanned: &'a Scanned,
    pub tokens: &'a [Token],
    pub dialect: Dialect,
    /// Line of the script before the first of `scanned`.
    pub before: u32,
    /// Line of the command that is built.
    pub line: u32,
}

type Built<T> = Result<T, SyntaxError>;

impl Builder<'_> {
    pub fn program(&self, program: &ast::Program) -> Built<List> {
        program
            .complete_commands
            .iter()
            .flat_map(|list| &list.0)
            .map(|item| self.item(item))
            .collect::<Built<_>>()
            .map(List)
    }

    fn list(&self, list: &ast::CompoundList) -> Built<Script> {
        let items = list.0.iter().map(|item| self.item(item)).collect::<Built<_>>()?;
        Ok(Arc::new(List(items)))
    }

    fn item(&self, ast::CompoundListItem(chain, separator): &ast::CompoundListItem) -> Built<Item> {
        let mut joined = vec![(Joint::First, self.pipeline(&chain.first)?)];
        for more in &chain.additional {
            joined.push(match more {
                ast::AndOr::And(pipeline) => (Joint::And, self.pipeline(pipeline)?),
                ast::AndOr::Or(pipeline) => (Joint::Or, self.pipeline(pipeline)?),
            });
        }
        let background = matches!(separator, ast::SeparatorOperator::Async);
        let span = chain.location().filter(|_| background);
        let text = span.map(|span| self.read_job(&span.start, &span.end));
        Ok(Item { chain: joined, background, text: text.unwrap_or_default().into() })
    }

    /// The text that `jobs` shows: all up to the job's `&`. The parser knows no position of a redirection, so for
    /// `sleep 9 > log &` its `end` is behind `sleep`.
    fn read_job(&self, start: &SourcePosition, end: &SourcePosition) -> String {
        let next = self.tokens.partition_point(|token| token.location().start.byte_offset < end.byte_offset);
        let mut end = end;
        let mut open_parentheses = 0;
        for token in &self.tokens[next..] {
            match token.to_str() {
                "&" if open_parentheses == 0 => break,
                "(" => open_parentheses += 1,
                ")" => open_parentheses -= 1,
                _ => {}
            }
            end = &token.location().end;
        }
        self.scanned.source(self.read_between(start, end))
    }

    /// Empty if the parser has put `end` before `start`.
    fn read_between(&self, start: &SourcePosition, end: &SourcePosition) -> &str {
        self.scanned.text.get(start.byte_offset..end.byte_offset).unwrap_or("")
    }

    fn pipeline(&self, pipeline: &ast::Pipeline) -> Built<Pipeline> {
        let commands = pipeline.seq.iter().map(|command| self.command(command).map(Arc::new)).collect::<Built<_>>()?;
        Ok(Pipeline { negated: pipeline.bang, timed: pipeline.timed.is_some(), commands })
    }

    fn command(&self, command: &ast::Command) -> Built<Command> {
        let line = command.location().map_or(1, |span| self.scanned.line(span.start.byte_offset, span.start.line));
        Builder { line: self.before + line, ..*self }.command_here(command)
    }

    fn command_here(&self, command: &ast::Command) -> Built<Command> {
        let line = self.line;
        let (kind, redirects) = match command {
            ast::Command::Simple(simple) => return self.simple(simple),
            ast::Command::Compound(compound, redirects) => (self.compound(compound)?, redirects.as_ref()),
            ast::Command::Function(function) => (self.function(function)?, None),
        };
        let redirects = redirects.iter().flat_map(|list| &list.0).map(|it| self.redirect(it)).collect::<Built<_>>()?;
        Ok(Command { line, kind, redirects })
    }

    fn function(&self, function: &ast::FunctionDefinition) -> Built<Kind> {
        let ast::FunctionBody(compound, redirects) = &function.body;
        let body = ast::Command::Compound(compound.clone(), redirects.clone());
        let name = self.scanned.source(&function.fname.value);
        if name != function.fname.value {
            return Err(SyntaxError::Unexpected(name, self.line));
        }
        Ok(Kind::Function { name: name.into(), body: Arc::new(self.command(&body)?) })
    }

    fn simple(&self, simple: &ast::SimpleCommand) -> Built<Command> {
        use ast::CommandPrefixOrSuffixItem as Part;
        let mut redirects = Vec::new();
        let mut assignments = Vec::new();
        let mut arrays = Vec::new();
        let mut words = Vec::new();
        let mut sources = Vec::new();
        for part in simple.prefix.iter().flat_map(|prefix| &prefix.0) {
            match part {
                Part::IoRedirect(redirect) => redirects.push(self.redirect(redirect)?),
                Part::AssignmentWord(assignment, _) => assignments.push(self.assignment(assignment)?),
                Part::Word(_) | Part::ProcessSubstitution(..) => {}
            }
        }
        let name = simple.word_or_name.as_ref();
        if let Some(name) = name {
            self.words(&name.value, &mut words)?;
            sources.extend(self.find_source(&name.value, &words, 0));
        }
        let declares = name.is_some_and(|name| {
            let names: &[&str] = match self.dialect {
                Dialect::Dash => &["local", "readonly", "export"],
                _ => DECLARING,
            };
            names.contains(&&*name.value)
        });
        for part in simple.suffix.iter().flat_map(|suffix| &suffix.0) {
            match part {
                Part::IoRedirect(redirect) => redirects.push(self.redirect(redirect)?),
                Part::AssignmentWord(assignment, _) if matches!(assignment.value, ast::AssignmentValue::Array(_)) => {
                    let assignment = self.assignment(assignment)?;
                    words.extend([Op::Quoted(assignment.name.clone()), Op::EndWord]);
                    arrays.push(assignment);
                }
                Part::AssignmentWord(_, word) if declares => self.assigned(&word.value, &mut words)?,
                Part::AssignmentWord(_, word) | Part::Word(word) => {
                    let first = words.len();
                    self.words(&word.value, &mut words)?;
                    sources.extend(self.find_source(&word.value, &words, first));
                }
                Part::ProcessSubstitution(kind, commands) => {
                    words.extend([self.process(kind, commands)?, Op::EndWord]);
                }
            }
        }
        let kind = Kind::Simple(Simple { assignments, words: words.into(), arrays, sources });
        Ok(Command { line: self.line, kind, redirects })
    }

    /// An entry of [`Simple::sources`] for the word whose steps begin at `first`.
    fn find_source(&self, word: &str, ops: &[Op], first: usize) -> Option<(Range<usize>, Arc<str>)> {
        let reads = |op: &Op| matches!(op, Op::Value(..) | Op::Unless { .. } | Op::Command { .. } | Op::Close(_));
        ops[first..].iter().any(reads).then(|| (first..ops.len(), self.scanned.source(word).into()))
    }

    fn process(&self, kind: &ast::ProcessSubstitutionKind, commands: &ast::SubshellCommand) -> Built<Op> {
        let reads = matches!(kind, ast::ProcessSubstitutionKind::Write);
        Ok(Op::Process { script: self.list(&commands.list)?, reads })
    }

    fn assignment(&self, assignment: &ast::Assignment) -> Built<Assignment> {
        let (name, subscript) = match &assignment.name {
            ast::AssignmentName::VariableName(name) => (name, None),
            ast::AssignmentName::ArrayElementName(name, index) => (name, Some(index)),
        };
        let mut words = Vec::new();
        let kind = match &assignment.value {
            ast::AssignmentValue::Scalar(word) => match subscript {
                None => {
                    self.word(&word.value, &mut words, true)?;
                    AssignmentKind::Text
                }
                Some(index) => {
                    self.single(index, &mut words)?;
                    self.single(&word.value, &mut words)?;
                    AssignmentKind::Element
                }
            },
            ast::AssignmentValue::Array(_) if self.dialect != Dialect::Bash => {
                return Err(SyntaxError::Unexpected("(".into(), self.line));
            }
            ast::AssignmentValue::Array(elements) if elements.iter().any(|(key, _)| key.is_some()) => {
                for (key, word) in elements {
                    self.single(key.as_ref().map_or("", |key| &key.value), &mut words)?;
                    self.single(&word.value, &mut words)?;
                }
                AssignmentKind::Keyed
            }
            ast::AssignmentValue::Array(elements) => {
                elements.iter().try_for_each(|(_, word)| self.words(&word.value, &mut words))?;
                AssignmentKind::Array
            }
        };
        Ok(Assignment { name: name.as_str().into(), append: assignment.append, kind, words: words.into() })
    }

    fn compound(&self, compound: &ast::CompoundCommand) -> Built<Kind> {
        use ast::CompoundCommand as Compound;
        let only_bash = |what: &str| match self.dialect {
            Dialect::Bash => Ok(()),
            _ => Err(SyntaxError::Unexpected(what.into(), self.line)),
        };
        Ok(match compound {
            Compound::BraceGroup(group) => Kind::Group(self.list(&group.list)?),
            Compound::Subshell(group) => Kind::Subshell(self.list(&group.list)?),
            Compound::IfClause(clause) => self.conditions(clause)?,
            Compound::WhileClause(clause) => self.repeat(clause, false)?,
            Compound::UntilClause(clause) => self.repeat(clause, true)?,
            Compound::ForClause(clause) => {
                let mut words = Vec::new();
                for word in clause.values.iter().flatten() {
                    self.words(&word.value, &mut words)?;
                }
                // Without `in`, the loop runs over the parameters; with an empty list it does not run.
                let listed = clause.values.is_some() || self.lists_nothing(clause);
                let name = clause.variable_name.as_str().into();
                Kind::For { name, words: listed.then(|| words.into()), body: self.list(&clause.body.list)? }
            }
            Compound::CaseClause(clause) => {
                let arms = clause.cases.iter().map(|arm| self.arm(arm)).collect::<Built<_>>()?;
                Kind::Case { subject: self.text(&clause.value.value)?, arms }
            }
            Compound::Arithmetic(command) => {
                only_bash("(")?;
                Kind::Arithmetic(self.expression(&command.expr.value)?)
            }
            Compound::ArithmeticForClause(clause) => {
                only_bash("(")?;
                let part = |part: &Option<ast::UnexpandedArithmeticExpr>| {
                    self.expression(part.as_ref().map_or("", |part| &part.value))
                };
                let start = part(&clause.initializer)?;
                let condition = part(&clause.condition)?;
                let step = part(&clause.updater)?;
                Kind::Count { start, condition, step, body: self.list(&clause.body.list)? }
            }
            Compound::ExtendedTest(test) => Kind::Test(Arc::new(self.test(&test.expr)?)),
            Compound::Coprocess(_) => return Err(SyntaxError::Unsupported("coproc".into(), self.line)),
        })
    }

    /// `for x in; do`.
    fn lists_nothing(&self, clause: &ast::ForClauseCommand) -> bool {
        let head = self.read_between(&clause.loc.start, &clause.body.loc.start);
        head.split(|c: char| c.is_whitespace() || c == ';').filter(|word| !word.is_empty()).nth(2) == Some("in")
    }

    fn conditions(&self, clause: &ast::IfClauseCommand) -> Built<Kind> {
        let mut arms = vec![(self.list(&clause.condition)?, self.list(&clause.then)?)];
        let mut otherwise = None;
        for part in clause.elses.iter().flatten() {
            let body = self.list(&part.body)?;
            match &part.condition {
                Some(condition) => arms.push((self.list(condition)?, body)),
                None => otherwise = Some(body),
            }
        }
        Ok(Kind::If { arms, otherwise })
    }

    fn repeat(&self, clause: &ast::WhileOrUntilClauseCommand, until: bool) -> Built<Kind> {
        Ok(Kind::While { until, condition: self.list(&clause.0)?, body: self.list(&clause.1.list)? })
    }

    fn arm(&self, arm: &ast::CaseItem) -> Built<Arm> {
        let patterns = arm.patterns.iter().map(|word| self.text(&word.value)).collect::<Built<_>>()?;
        let body = arm.cmd.as_ref().map_or_else(|| Ok(Script::default()), |list| self.list(list))?;
        let after = match arm.post_action {
            ast::CaseItemPostAction::ExitCase => After::Leave,
            ast::CaseItemPostAction::UnconditionallyExecuteNextCaseItem => After::Enter,
            ast::CaseItemPostAction::ContinueEvaluatingCases => After::Test,
        };
        Ok(Arm { patterns, body, after })
    }

    fn test(&self, test: &ast::ExtendedTestExpr) -> Built<Test> {
        use ast::ExtendedTestExpr as Expr;
        let both = |left, right| Ok((Arc::new(self.test(left)?), Arc::new(self.test(right)?)));
        Ok(match test {
            Expr::And(left, right) => both(left, right).map(|(left, right)| Test::And(left, right))?,
            Expr::Or(left, right) => both(left, right).map(|(left, right)| Test::Or(left, right))?,
            Expr::Not(inner) => Test::Not(Arc::new(self.test(inner)?)),
            Expr::Parenthesized(inner) => self.test(inner)?,
            Expr::UnaryTest(operator, word) => Test::Unary(operator.to_string().into(), self.text(&word.value)?),
            Expr::BinaryTest(operator, left, right) => {
                Test::Binary(operator.to_string().into(), self.text(&left.value)?, self.text(&right.value)?)
            }
        })
    }

    fn redirect(&self, redirect: &ast::IoRedirect) -> Built<Redirect> {
        use ast::{IoFileRedirectKind as File, IoFileRedirectTarget as Target};
        let number = |fd: &Option<i32>| fd.and_then(|fd| u32::try_from(fd).ok());
        Ok(match redirect {
            ast::IoRedirect::File(fd, how, target) => {
                let how = match how {
                    File::Read => How::Read,
                    File::Write => How::Write,
                    File::Append => How::Append,
                    File::ReadAndWrite => How::ReadWrite,
                    File::Clobber => How::Clobber,
                    File::DuplicateInput => How::CopyInput,
                    File::DuplicateOutput => How::CopyOutput,
                };
                let (how, word) = match target {
                    Target::Filename(word) | Target::Duplicate(word) if self.document(&word.value).is_some() => {
                        (How::Here, self.text(&word.value)?)
                    }
                    Target::Filename(word) | Target::Duplicate(word) => (how, self.text(&word.value)?),
                    Target::Fd(from) => (how, Arc::from([Op::Quoted(from.to_string().into())])),
                    Target::ProcessSubstitution(kind, commands) => (how, Arc::from([self.process(kind, commands)?])),
                };
                Redirect { fd: number(fd), how, word }
            }
            ast::IoRedirect::HereString(fd, word) if self.dialect == Dialect::Bash => {
                Redirect { fd: number(fd), how: How::HereString, word: self.text(&word.value)? }
            }
            ast::IoRedirect::HereString(..) => return Err(SyntaxError::Unexpected("<<<".into(), self.line)),
            ast::IoRedirect::HereDocument(fd, document) => {
                Redirect { fd: number(fd), how: How::Here, word: self.text(&document.doc.value)? }
            }
            ast::IoRedirect::OutputAndError(word, append) => {
                Redirect { fd: None, how: How::Both { append: *append }, word: self.text(&word.value)? }
            }
        })
    }
}
