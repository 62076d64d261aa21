//! Tests that wavetank applies a change in only one way, which is how the team's own deployment tool would apply it.

mod answers;
mod builds;
mod fields;
mod links;
mod namespaces;
mod one_verdict;
mod operators;
mod placements;
mod real_helm;
mod requests;
mod resolver;
mod silence;
mod steps;
mod tools;

use std::collections::BTreeMap;
use std::process::Command;

use serde_json::Value;

use crate::folder::Folder;

pub(crate) type Objects = BTreeMap<String, Value>;

pub(crate) fn edit(objects: &Objects, edits: &Value) -> Objects {
    let mut edited = objects.clone();
    // Sort the keys, so that an object is set before the edits of its fields.
    for (key, value) in BTreeMap::from_iter(edits.as_object().into_iter().flatten()) {
        let mut path = key.split('/');
        let mut place = edited.entry(path.next().unwrap().to_owned()).or_default();
        for step in path {
            place = match step.parse::<usize>() {
                Ok(index) => &mut place[index],
                Err(_) => &mut place[step],
            };
        }
        *place = value.clone();
    }
    edited.retain(|_, object| !object.is_null());
    edited
}

pub(crate) fn to_yaml<'a>(objects: impl IntoIterator<Item = &'a Value>) -> String {
    objects.into_iter().map(|object| format!("---\n{}", api::yaml_text(object))).collect()
}

/// Makes the folder a repository whose branch `main` has all of its files.
fn commit_all(folder: &Folder) {
    let user = "-c user.name=test -c user.email=test@example.com -c commit.gpgsign=false";
    for line in ["init -q -b main", "add -A", &format!("{user} commit -qm base")] {
        assert!(Command::new("git").args(line.split(' ')).current_dir(&folder.0).status().unwrap().success());
    }
}
