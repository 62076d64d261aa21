//! `find`.
//!
//! Models: busybox findutils/find.c; GNU findutils 4.9. Files come in the order of their names.
//! Left out, with an error: `-ok`, `-execdir`.
//! Left out, with the assumption `program-feature`: times other than the last change.

mod evaluate;
mod expression;

use expression::{Item, Test, parse};

use crate::files::FileKind;
use crate::{Ended, Pid, Program, Spawn, Step, System, Wait};

#[derive(Clone, Debug, Default)]
pub(in crate::tools) struct Find {
    search: Option<Search>,
}

#[derive(Clone, Debug)]
struct Search {
    test: Test,
    /// Most and least depth of files that are tested.
    depths: (usize, usize),
    /// Directories come after what is in them.
    bottom_up: bool,
    follow: bool,
    /// Files to be visited, the next one last; `true`: the directory's content has been visited.
    waiting: Vec<(String, usize, bool)>,
    current: Option<Item>,
    /// Results of the commands that were run for the current file, and the number of other actions done for it.
    results: Vec<bool>,
    done: usize,
    child: Option<Pid>,
    /// Files for `-exec … {} +`.
    gathered: Vec<(Vec<String>, Vec<String>)>,
    ended: bool,
    code: i32,
}

impl Program for Find {
    fn resume(&mut self, system: &mut System<'_>) -> Step {
        if self.search.is_none() {
            match start(system) {
                Ok(search) => self.search = Some(search),
                Err(code) => return Step::Exit(code),
            }
        }
        let Some(search) = &mut self.search else { return Step::Exit(1) };
        while !system.pauses() {
            if let Some(step) = search.advance(system) {
                return step;
            }
        }
        Step::Wait(Wait::Turn)
    }

    fn duplicate(&self) -> Box<dyn Program> {
        Box::new(self.clone())
    }
}

fn start(system: &mut System<'_>) -> Result<Search, i32> {
    let args = system.argv();
    let mut args = args[1..].to_vec();
    let mut follow = false;
    while args.first().is_some_and(|arg| matches!(arg.as_str(), "-L" | "-H" | "-P")) {
        follow = args.remove(0) == "-L";
    }
    let begins = |arg: &String| arg.starts_with('-') && arg.len() > 1 || matches!(arg.as_str(), "(" | "!" | ")" | ",");
    let count = args.iter().position(begins).unwrap_or(args.len());
    let mut paths: Vec<String> = args.drain(..count).collect();
    if paths.is_empty() {
        paths.push(".".into());
    }
    let parsed = parse(system, args)?;
    Ok(Search {
        depths: (parsed.maximum, parsed.minimum),
        bottom_up: parsed.bottom_up,
        follow: follow || parsed.follow,
        test: parsed.test,
        waiting: paths.into_iter().rev().map(|path| (path, 0, false)).collect(),
        current: None,
        results: Vec::new(),
        done: 0,
        child: None,
        gathered: Vec::new(),
        ended: false,
        code: 0,
    })
}

impl Search {
    /// One step; `None` if there is more to do.
    fn advance(&mut self, system: &mut System<'_>) -> Option<Step> {
        if let Some(child) = self.child {
            let Some(ended) = system.reap(child) else { return Some(Step::Wait(Wait::Child(child))) };
            self.child = None;
            if self.current.is_some() {
                self.results.push(ended == Ended::Exit(0));
            } else if ended != Ended::Exit(0) {
                self.code = 1;
            }
        }
        if let Some(item) = self.current.clone() {
            let test = self.test.clone();
            let mut results = 0;
            let mut actions = 0;
            match self.fits(system, &test, &item, &mut results, &mut actions) {
                Ok(_) => self.leave(system, &item),
                Err(command) => self.run(system, command),
            }
            return None;
        }
        if !self.ended
            && let Some((path, depth, visited)) = self.waiting.pop()
        {
            self.enter(system, path, depth, visited);
            return None;
        }
        match self.gathered.pop() {
            Some((mut command, paths)) => {
                command.extend(paths);
                self.run(system, command);
                None
            }
            None => Some(Step::Exit(self.code)),
        }
    }

    fn enter(&mut self, system: &mut System<'_>, path: String, depth: usize, visited: bool) {
        let stat = if self.follow { system.files().stat(&path) } else { system.files().lstat(&path) };
        let stat = match stat {
            Ok(stat) => stat,
            Err(error) => {
                self.code = system.fail_as(format!("'{path}': {error}"), format!("{path}: {error}"));
                return;
            }
        };
        let item = Item { path, depth, stat, pruned: false };
        if self.bottom_up && !visited && item.stat.kind == FileKind::Directory {
            self.waiting.push((item.path.clone(), depth, true));
            self.descend(system, &item);
        } else if depth >= self.depths.1 {
            (self.results, self.done) = (Vec::new(), 0);
            self.current = Some(item);
        } else {
            self.descend(system, &item);
        }
    }

    /// The current file is done.
    fn leave(&mut self, system: &mut System<'_>, item: &Item) {
        let pruned = self.current.take().is_some_and(|item| item.pruned);
        if !self.bottom_up && !pruned {
            self.descend(system, item);
        }
    }

    fn descend(&mut self, system: &mut System<'_>, item: &Item) {
        if item.stat.kind != FileKind::Directory || item.depth >= self.depths.0 {
            return;
        }
        match system.files().list(&item.path) {
            Ok(names) => {
                let path = |name: &std::sync::Arc<str>| format!("{}/{name}", item.path.trim_end_matches('/'));
                self.waiting.extend(names.iter().rev().map(|name| (path(name), item.depth + 1, false)));
            }
            Err(error) => {
                self.code = system.fail_as(format!("'{}': {error}", item.path), format!("{}: {error}", item.path));
            }
        }
    }

    fn run(&mut self, system: &mut System<'_>, command: Vec<String>) {
        let name = command.first().cloned().unwrap_or_default();
        match system.spawn(Spawn { argv: command, ..Spawn::default() }) {
            Ok(child) => self.child = Some(child),
            Err(error) => {
                system.fail_as(format!("'{name}': {error}"), format!("can't execute '{name}': {error}"));
                self.results.push(false);
            }
        }
    }
}
