//! What describes a process: its number, descriptors, user and environment.

use std::sync::Arc;

use crate::Privileges;

/// A process number inside the container.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct Pid(pub u32);

/// A file descriptor.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct Fd(pub u32);

impl Pid {
    /// The process that a container runs.
    pub const INIT: Pid = Pid(1);
}

impl Fd {
    pub const STDIN: Fd = Fd(0);
    pub const STDOUT: Fd = Fd(1);
    pub const STDERR: Fd = Fd(2);
}

/// The user of a process.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct User {
    pub uid: u32,
    pub gid: u32,
    /// Supplementary groups.
    pub groups: Vec<u32>,
    pub privileges: Privileges,
}

/// Environment variables in their order.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Environment(Arc<Vec<(Arc<str>, Arc<str>)>>);

impl Environment {
    pub fn get(&self, name: &str) -> Option<&str> {
        self.0.iter().find(|(it, _)| &**it == name).map(|(_, value)| &**value)
    }

    /// Sets a variable at its old place, or at the end.
    pub fn set(&mut self, name: &str, value: &str) {
        let all = Arc::make_mut(&mut self.0);
        match all.iter_mut().find(|(it, _)| &**it == name) {
            Some((_, old)) => *old = value.into(),
            None => all.push((name.into(), value.into())),
        }
    }

    pub fn remove(&mut self, name: &str) {
        Arc::make_mut(&mut self.0).retain(|(it, _)| &**it != name);
    }

    pub fn iter(&self) -> impl Iterator<Item = (&str, &str)> {
        self.0.iter().map(|(name, value)| (&**name, &**value))
    }
}

impl<N: Into<Arc<str>>, V: Into<Arc<str>>> FromIterator<(N, V)> for Environment {
    /// The names must differ.
    fn from_iter<T: IntoIterator<Item = (N, V)>>(pairs: T) -> Self {
        Environment(Arc::new(pairs.into_iter().map(|(name, value)| (name.into(), value.into())).collect()))
    }
}
