//! The objects that a lesson needs from the lessons before it.

use artifacts::lesson::Lesson;
use script::page::causes::{Owner, Remedy, says_created};

use crate::attempt::Attempt;

/// Takes the blame from a lesson for each missing object that a reader has from an earlier lesson.
pub fn correct_causes(lesson: &mut Lesson, earlier: &[Attempt]) {
    for cause in lesson.commands_mut().filter_map(|command| command.cause.as_mut()) {
        let Some(remedy @ Remedy::Continue { name, .. }) = &cause.remedy else { continue };
        let Some(source) = earlier.iter().rfind(|attempt| leaves(&attempt.lesson, remedy)) else { continue };
        cause.text = format!("`{name}` comes from the lesson {}; set `continues`", source.lesson.name);
        cause.owner = Owner::Setting;
    }
}

/// Whether the object that a remedy is about exists at the end of a lesson.
pub(crate) fn leaves(lesson: &Lesson, remedy: &Remedy) -> bool {
    let Remedy::Continue { kind, name } = remedy else { return false };
    list_leftovers(lesson, Vec::new()).iter().any(|created| says_created(created, kind, name))
}

/// The objects that exist at the end of a lesson that began with `objects`, each as kubectl announced it:
/// `deployment.apps/web created`. kubectl does not say in which namespace it creates an object, so the
/// deletion of a namespace is taken to delete all that was created since that namespace.
pub(crate) fn list_leftovers(lesson: &Lesson, mut objects: Vec<String>) -> Vec<String> {
    // A cleanup may have run last, wherever the lesson has it.
    let mut commands = Vec::from_iter(lesson.commands());
    commands.sort_by_key(|command| command.at);
    for line in commands.iter().flat_map(|command| command.output.lines()) {
        let deleted = line.split_once("\" deleted").and_then(|(object, _)| object.split_once(" \""));
        match deleted {
            Some(("namespace", name)) => {
                let start = objects.iter().rposition(|object| *object == format!("namespace/{name} created"));
                objects.truncate(start.unwrap_or(objects.len()));
            }
            Some((kind, name)) => objects.retain(|object| *object != format!("{kind}/{name} created")),
            None if line.ends_with(" created") && line.contains('/') => objects.push(line.to_owned()),
            None => {}
        }
    }
    objects
}
