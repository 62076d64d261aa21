//! The edits about which the author is asked.

use super::paths::UsedFile;

/// An excerpt that is an edit, and has no certain file or no certain place in its file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct UnplacedExcerpt {
    pub line: usize,
    pub file: String,
    obstacle: Obstacle,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Obstacle {
    SeveralPlaces,
    UnknownField,
    /// It fits the file or manifest with this name just as well.
    OtherFile(String),
    /// The edit is made, but it also fits the file or object with this name.
    LessLikelyFile(String),
    /// It may be about the object in the cluster, as below `kubectl edit`.
    LiveObject,
    /// The edit is made, but only after the command at this place has changed the file too.
    Rewrite(String),
    /// The block is taken for the whole file, although it lacks this field of the old text.
    LostField(String),
}

impl UnplacedExcerpt {
    pub(super) fn new(line: usize, file: &UsedFile, obstacle: Obstacle) -> Self {
        UnplacedExcerpt { line, file: file.path.clone(), obstacle }
    }

    /// A clause.
    pub fn describe(&self) -> String {
        const UNEDITED: &str = "so the file is applied without this edit";
        let file = &self.file;
        match &self.obstacle {
            Obstacle::SeveralPlaces => format!("the excerpt fits several places in {file}, {UNEDITED}"),
            Obstacle::UnknownField => {
                format!("the excerpt has a field that is unknown at its place in {file}, {UNEDITED}")
            }
            Obstacle::LiveObject => {
                format!("the excerpt may be about the object in the cluster instead of {file}, {UNEDITED}")
            }
            Obstacle::OtherFile(other) => format!("the block fits both {file} and {other}, so no file gets this edit"),
            Obstacle::LessLikelyFile(other) => {
                format!("the block is taken for an edit of {file} alone, although it also fits {other}")
            }
            Obstacle::LostField(field) => format!("the block replaces all of {file}, so that file loses `{field}`"),
            Obstacle::Rewrite(command) => {
                format!(
                    "the block is put into {file} only after {command} has changed that file, and may undo the change"
                )
            }
        }
    }

    /// What the author can do.
    pub fn suggest_remedy(&self) -> &'static str {
        match self.obstacle {
            Obstacle::SeveralPlaces => {
                "show the fields that lead to the place, such as the container's `name`, or the whole file"
            }
            Obstacle::UnknownField => "check the spelling and the indentation of its fields, or show the whole file",
            Obstacle::LiveObject => {
                "name the file above the excerpt if that is an edit, or else use the directive `skip`"
            }
            Obstacle::LostField(_) => "show the whole file; if the block is all of it, use the directive `file`",
            Obstacle::Rewrite(_) => "move the block below that command; if it is no edit, use the directive `skip`",
            Obstacle::OtherFile(_) | Obstacle::LessLikelyFile(_) => {
                "name each file to edit, with its folder, above the block; if it is no edit, use the directive `skip`"
            }
        }
    }
}
