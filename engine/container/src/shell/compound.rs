//! Loops, conditions and the other commands that contain commands.

use std::sync::Arc;

use super::Shell;
use super::control::{Frame, Part};
use super::expand::Goal;
use super::jobs::Await;
use super::syntax::*;
use super::test::Testing;
use crate::System;

impl Shell {
    /// Runs a command whose redirections are done.
    pub(super) fn compound(&mut self, command: Arc<Command>, system: &mut System<'_>) {
        match &command.kind {
            Kind::Simple(_) => {}
            Kind::Group(script) => self.frames.push(Frame::list(script)),
            Kind::Subshell(script) => match self.state.fork(vec![Frame::list(script)], &[], system) {
                Ok(pid) => self.frames.push(Frame::Await(Await::new(vec![pid], String::new()))),
                Err(failure) => self.fail(None, &failure, system),
            },
            Kind::For { words: Some(words), .. } => {
                self.push_expansion(Frame::Words(command.clone()), words, Goal::Words);
            }
            Kind::For { words: None, .. } => {
                self.state.fields = self.state.positional.iter().map(|value| value.to_string()).collect();
                self.frames.push(Frame::Words(command));
            }
            Kind::Count { start, .. } => {
                self.push_expansion(Frame::Count { command: command.clone(), part: Part::Start }, start, Goal::Text);
            }
            Kind::While { .. } => {
                self.frames.push(Frame::While { command, testing: false, status: 0 });
                self.state.status = 0;
            }
            Kind::If { arms, .. } => self.condition(&arms[0].0, Frame::If { command: command.clone(), arm: 0 }),
            Kind::Case { subject, .. } => {
                let frame = Frame::Case { command: command.clone(), subject: None, arm: 0, pattern: 0 };
                self.push_expansion(frame, subject, Goal::Text);
            }
            Kind::Function { name, body } => {
                Arc::make_mut(&mut self.state.functions).insert(name.clone(), body.clone());
                self.state.status = 0;
            }
            Kind::Test(test) => self.frames.push(Frame::Test(Testing::Whole(test.clone()))),
            Kind::Arithmetic(expression) => self.push_expansion(Frame::Computed, expression, Goal::Text),
        }
    }

    fn condition(&mut self, script: &Script, then: Frame) {
        self.frames.push(then);
        self.push_tested(true);
        self.frames.push(Frame::list(script));
    }

    pub(super) fn repeat_for(
        &mut self,
        command: Arc<Command>,
        values: Arc<[String]>,
        next: usize,
        system: &mut System<'_>,
    ) {
        let (Kind::For { name, body, .. }, Some(value)) = (&command.kind, values.get(next)) else { return };
        self.state.note_assignment(name, system);
        if self.state.variables.set(name, value.as_str()).is_err() {
            let failure = self.state.read_only(name);
            return self.fail(None, &failure, system);
        }
        let body = Frame::list(body);
        self.frames.push(Frame::For { command, values, next: next + 1 });
        self.frames.push(body);
    }

    pub(super) fn count(&mut self, command: Arc<Command>, part: Part) {
        let Kind::Count { condition, step, body, .. } = &command.kind else { return };
        let frame = |part| Frame::Count { command: command.clone(), part };
        match part {
            Part::Start | Part::Step => self.push_expansion(frame(Part::Condition), condition, Goal::Text),
            // An empty condition is true, although its value is 0.
            Part::Condition if self.state.fields.first().is_some_and(|it| it == "0") && condition.len() > 2 => {
                self.state.status = 0;
            }
            Part::Condition => {
                self.frames.push(frame(Part::Body));
                self.frames.push(Frame::list(body));
            }
            Part::Body => self.push_expansion(frame(Part::Step), step, Goal::Text),
        }
    }

    pub(super) fn repeat_while(&mut self, command: Arc<Command>, testing: bool, status: i32) {
        let Kind::While { until, condition, body } = &command.kind else { return };
        if !testing {
            let status = self.state.status;
            return self.condition(condition, Frame::While { command: command.clone(), testing: true, status });
        }
        if (self.state.status == 0) == *until {
            self.state.status = status;
            return;
        }
        let body = Frame::list(body);
        self.frames.push(Frame::While { command, testing: false, status });
        self.frames.push(body);
    }

    pub(super) fn branch(&mut self, command: Arc<Command>, arm: usize) {
        let Kind::If { arms, otherwise } = &command.kind else { return };
        if self.state.status == 0 {
            return self.frames.push(Frame::list(&arms[arm].1));
        }
        if let Some((condition, _)) = arms.get(arm + 1) {
            return self.condition(condition, Frame::If { command: command.clone(), arm: arm + 1 });
        }
        match otherwise {
            Some(script) => self.frames.push(Frame::list(script)),
            None => self.state.status = 0,
        }
    }

    pub(super) fn case(&mut self, command: Arc<Command>, subject: Option<String>, arm: usize, pattern: usize) {
        let Kind::Case { arms, .. } = &command.kind else { return };
        let found = self.state.fields.pop().unwrap_or_default();
        let (subject, arm, pattern) = match subject {
            None => (found, arm, 0),
            Some(subject) if super::pattern::fits(&found, &subject) => return self.enter(command, subject, arm),
            Some(subject) if pattern + 1 < arms[arm].patterns.len() => (subject, arm, pattern + 1),
            Some(subject) => (subject, arm + 1, 0),
        };
        match arms.get(arm) {
            Some(Arm { patterns, .. }) => {
                let frame = Frame::Case { command: command.clone(), subject: Some(subject), arm, pattern };
                self.push_expansion(frame, &patterns[pattern], Goal::Pattern);
            }
            None => self.state.status = 0,
        }
    }

    fn enter(&mut self, command: Arc<Command>, subject: String, arm: usize) {
        let Kind::Case { arms, .. } = &command.kind else { return };
        if arms[arm].body.0.is_empty() {
            self.state.status = 0;
        }
        let body = Frame::list(&arms[arm].body);
        if arms[arm].after != After::Leave {
            self.frames.push(Frame::Arm { command, subject, arm });
        }
        self.frames.push(body);
    }

    pub(super) fn after_arm(&mut self, command: Arc<Command>, subject: String, arm: usize) {
        let Kind::Case { arms, .. } = &command.kind else { return };
        match (arms.get(arm + 1), arms[arm].after) {
            (None, _) => {}
            (Some(_), After::Enter) => self.enter(command, subject, arm + 1),
            (Some(next), _) => {
                let frame = Frame::Case { command: command.clone(), subject: Some(subject), arm: arm + 1, pattern: 0 };
                self.push_expansion(frame, &next.patterns[0], Goal::Pattern);
            }
        }
    }
}
