//! The users and groups of an image. Every container's status names them, so they are known without its tree of files.

use std::borrow::Cow;

use super::Image;
use crate::User;

/// The texts of `/etc/passwd` and `/etc/group`.
pub(super) struct Accounts<'a> {
    pub users: Cow<'a, str>,
    pub groups: Cow<'a, str>,
}

impl<'a> Accounts<'a> {
    pub fn of(image: &'a Image) -> Self {
        let (users, groups) = image.base.accounts();
        let mut users = Cow::from(users);
        let mut groups = Cow::from(groups);
        for line in &image.users {
            users.to_mut().extend([line, "\n"]);
            if number(line, 3).is_some() {
                groups.to_mut().extend([field(line, 0), ":x:", field(line, 3), ":\n"]);
            }
        }
        for line in &image.groups {
            groups.to_mut().extend([line, "\n"]);
        }

        let file = |path: &str| image.files.get(path).map(Cow::from);
        Accounts { users: file("/etc/passwd").unwrap_or(users), groups: file("/etc/group").unwrap_or(groups) }
    }

    /// Looks up `USER` or `USER:GROUP`, each a name or a number.
    pub fn user(&self, user: &str) -> User {
        let user = if user.is_empty() { "0" } else { user };
        let (user, group) = user.split_once(':').map_or((user, None), |(user, group)| (user, Some(group)));
        let account = self.users.lines().find(|line| field(line, 0) == user || field(line, 2) == user).unwrap_or("");
        let uid = number(account, 2).or_else(|| user.parse().ok()).unwrap_or(0);
        let gid = group.map_or_else(|| number(account, 3), |group| self.group(group)).unwrap_or(0);

        // Container runtimes add the groups that list the user.
        let name = field(account, 0);
        let with_members = self.groups.lines().filter(|line| !name.is_empty() && !line.ends_with(':'));
        let listing = with_members.filter(|line| field(line, 3).split(',').any(|member| member == name));
        let more = listing.filter_map(|line| number(line, 2)).filter(|other| *other != gid);
        User { uid, gid, groups: [gid].into_iter().chain(more).collect(), ..User::default() }
    }

    fn group(&self, group: &str) -> Option<u32> {
        let line = self.groups.lines().find(|line| field(line, 0) == group);
        line.and_then(|line| number(line, 2)).or_else(|| group.parse().ok())
    }
}

fn field(line: &str, place: usize) -> &str {
    line.split(':').nth(place).unwrap_or_default()
}

fn number(line: &str, place: usize) -> Option<u32> {
    field(line, place).parse().ok()
}
