//! What a page consists of: sections, commands with their outputs, files and directives.

use std::ops::Range;

use crate::directive::Directive;

#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Step {
    /// A heading. Terminals opened below an earlier one end.
    Section {
        line: usize,
        title: String,
        level: u8,
    },
    Command(Command),
    /// A block that the page has the reader save.
    File {
        line: usize,
        /// File names that are mentioned near it. A `file` directive's stands first.
        names: Vec<String>,
        /// The file that a shortcode shows instead of a text: `pods/simple.yaml` below the site's examples.
        example: Option<String>,
        text: String,
        /// The block's language, such as `yaml`.
        language: String,
        /// Whether a `file` directive names it.
        named: bool,
    },
    /// `skip`, `fails`, `terminal` and `file` are also applied to the commands and files that they are about.
    Directive {
        line: usize,
        directive: Directive,
    },
}

/// A command that the page has the reader type.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Command {
    /// First line, without the prompt's own lines.
    pub line: usize,
    /// Last line.
    pub end: usize,
    /// Without its prompt, with continuation lines and here-documents.
    pub text: String,
    pub place: Place,
    /// The number, from 0, of the command that opened the shell at `place`. That command has to be typed again if the
    /// shell has been left. `None` on the reader's machine, and if the page has no such command.
    pub opened_by: Option<usize>,
    /// The output that the page shows.
    pub shown: Option<Shown>,
    /// What is typed into the command until Ctrl-D: the lines below `cat > pod.yaml`.
    pub input: Option<String>,
    /// Number of its block on the page, from 0.
    pub block: usize,
    /// The block's language in lower case; empty if it has none.
    pub language: String,
    /// The prompt with its sign, such as `root@web:/#`.
    pub prompt: String,
    /// The comments right above it, without `#`.
    pub comment: String,
    /// The reason not to type it, perhaps empty, from a `skip` directive.
    pub skip: Option<String>,
    /// Whether a `fails` directive stands before it.
    pub fails: bool,
    /// The name in a `terminal` directive or an action for it.
    pub terminal: Option<String>,
    /// Whether it stands between backticks within a paragraph. Then it is a block of its own, whose lines are prose.
    pub inline: bool,
    /// Whether Ctrl-C is pressed before it: `{{exec interrupt}}`.
    pub interrupts: bool,
    /// Whether the page has colour codes in it, or no-break spaces in the place of some of its blanks.
    pub pasted: bool,
    /// Whether only a heading suggests that the reader has left a container's shell before this command.
    pub is_place_guessed: bool,
    /// The lines in which a transcript below has it again, with its output.
    pub repeated: Range<usize>,
}

/// Where a command is typed.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub enum Place {
    /// On the reader's machine.
    #[default]
    Machine,
    /// In a shell in a container, which an earlier command has opened.
    Container,
    /// In a shell on a node.
    Node,
}

/// An output that the page shows.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Shown {
    /// First line of the output.
    pub line: usize,
    /// Last line.
    pub end: usize,
    /// Its lines without trailing blanks.
    pub text: String,
    /// How many commands it may belong to: this one and those before it in the same block. Pages show the output of
    /// a block without prompts below the block, some of its last command only.
    pub commands: usize,
}
