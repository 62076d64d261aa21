//! A change is applied in one way, and that is the way of the team's tool.

mod one_verdict;
mod tools;

use std::process::Command;

use crate::folder::Folder;

/// Makes the folder a repository whose branch `main` has all of its files.
fn commit_all(folder: &Folder) {
    let user = "-c user.name=test -c user.email=test@example.com -c commit.gpgsign=false";
    for line in ["init -q -b main", "add -A", &format!("{user} commit -qm base")] {
        assert!(Command::new("git").args(line.split(' ')).current_dir(&folder.0).status().unwrap().success());
    }
}
