//! Why a file is not read, or not copied.

use std::fmt;
use std::io::{self, ErrorKind};

use host_files::program::ProgramError;
use import::DumpError;
use kubectl::MISSING;

/// Why a file is not read. It is shown as a phrase after the file's name, without paths of this machine.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Refusal {
    Missing,
    /// The path is absolute, or its `..` leads neither into the project nor to what the user has allowed.
    Above,
    /// A link on the path leads out of what may be read.
    LinkOut,
    /// It is in a parent folder that a page does not reach.
    OutOfReach,
    /// A kustomization names it, and it is in no folder that the build has entered.
    NoKustomization,
    /// A link to nothing.
    Dangling,
    /// Links that lead to each other.
    Loop,
    /// A link to a folder that contains it, which a walk through the folders would never leave.
    Circle,
    /// A pipe, a device or a socket, which may never end.
    Special,
    Folder,
    /// It has more than these bytes.
    TooLarge(u64),
    /// The terminal has its maximum of files.
    TooMany,
    /// A manifest that is not text, with the cause.
    NotText(String),
    /// A file of the saved cluster in which the values of Secrets cannot be found.
    Damaged(DumpError),
    /// It is not copied for others: git ignores it, or it is an untracked manifest with the values of Secrets.
    Ignored,
    /// It is not copied for others, because git cannot say whether it ignores the file.
    NoAnswerOfGit(ProgramError),
    /// Another error of the operating system.
    System(String),
}

impl fmt::Display for Refusal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        const ALLOW: &str = "copy the file into the folder, or allow the folder that it is in with --allow-read DIR";
        const NAME: &str = "if others may see it, name the file with --allow-read FILE";
        match self {
            Refusal::Missing => f.write_str(MISSING),
            Refusal::Above => f.write_str(
                "only files in the script's own folder can be read; a relative path may also lead into a parent folder \
                 that has a wavetank.toml, or into a folder that you allow with --allow-read DIR",
            ),
            Refusal::LinkOut => write!(f, "a symlink leads out of the folder that may be read; {ALLOW}"),
            Refusal::OutOfReach => write!(f, "it is outside of the lesson's folder and of its repository; {ALLOW}"),
            Refusal::NoKustomization => write!(f, "it is outside of the overlay and its bases; {ALLOW}"),
            Refusal::Dangling => f.write_str("it is a link to a file that does not exist"),
            Refusal::Loop => f.write_str("too many levels of symbolic links: they form a loop"),
            Refusal::Circle => {
                f.write_str("it is a link to a folder that contains it, or part of a chain of too many links")
            }
            Refusal::Special => f.write_str("it is a pipe, a device or a socket; save its content as a regular file"),
            Refusal::Folder => f.write_str("it is a folder"),
            Refusal::TooLarge(limit) => write!(f, "it has more than {limit} bytes"),
            Refusal::TooMany => f.write_str("the folder has too many files; move the script into a smaller folder"),
            Refusal::Damaged(why) => write!(f, "the values of its Secrets cannot be removed: {why}"),
            Refusal::Ignored => write!(f, "git does not track it, and it may have private text; {NAME}"),
            Refusal::NoAnswerOfGit(why) => {
                write!(f, "it is not known whether git ignores it ({}); {NAME}", why.diagnostic().to_line())
            }
            Refusal::NotText(why) | Refusal::System(why) => f.write_str(why),
        }
    }
}

impl std::error::Error for Refusal {}

impl From<io::Error> for Refusal {
    fn from(error: io::Error) -> Self {
        match error.kind() {
            ErrorKind::NotFound | ErrorKind::NotADirectory => Refusal::Missing,
            ErrorKind::PermissionDenied => Refusal::System("permission denied".to_owned()),
            _ => Refusal::System(error.to_string()),
        }
    }
}
