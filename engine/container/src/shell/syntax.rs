//! A script as it is executed: commands that the state of a shell refers to, and words as steps of their expansion.

use std::ops::Range;
use std::sync::Arc;

/// Commands in sequence; shared by all shells that run them.
pub type Script = Arc<List>;

#[derive(Clone, Debug, Default)]
pub struct List(pub Vec<Item>);

/// Pipelines joined with `&&` and `||`.
#[derive(Clone, Debug)]
pub struct Item {
    pub chain: Vec<(Joint, Pipeline)>,
    pub background: bool,
    /// The source text, for `jobs`.
    pub text: Arc<str>,
}

/// When a pipeline of a chain runs.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Joint {
    First,
    /// If the status is 0.
    And,
    /// If the status is not 0.
    Or,
}

#[derive(Clone, Debug)]
pub struct Pipeline {
    pub negated: bool,
    pub timed: bool,
    pub commands: Vec<Arc<Command>>,
}

#[derive(Clone, Debug)]
pub struct Command {
    pub line: u32,
    pub kind: Kind,
    pub redirects: Vec<Redirect>,
}

#[derive(Clone, Debug)]
pub enum Kind {
    Simple(Simple),
    Group(Script),
    Subshell(Script),
    For {
        name: Arc<str>,
        /// The positional parameters if `None`.
        words: Option<Ops>,
        body: Script,
    },
    /// `for ((start; condition; step))`.
    Count {
        start: Ops,
        condition: Ops,
        step: Ops,
        body: Script,
    },
    While {
        until: bool,
        condition: Script,
        body: Script,
    },
    If {
        /// Conditions with what follows them.
        arms: Vec<(Script, Script)>,
        otherwise: Option<Script>,
    },
    Case {
        subject: Ops,
        arms: Vec<Arm>,
    },
    Function {
        name: Arc<str>,
        body: Arc<Command>,
    },
    /// `[[ … ]]`.
    Test(Arc<Test>),
    /// `((…))`.
    Arithmetic(Ops),
}

#[derive(Clone, Debug)]
pub struct Simple {
    pub assignments: Vec<Assignment>,
    pub words: Ops,
    /// Arrays in the arguments of `declare` and the like.
    pub arrays: Vec<Assignment>,
    /// The source of each word that reads a variable or the output of a command, with its steps in `words`.
    pub sources: Vec<(Range<usize>, Arc<str>)>,
}

#[derive(Clone, Debug)]
pub struct Assignment {
    pub name: Arc<str>,
    /// `+=`.
    pub append: bool,
    pub kind: AssignmentKind,
    pub words: Ops,
}

/// What the words of an assignment are.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum AssignmentKind {
    /// The value.
    Text,
    /// A subscript and the value.
    Element,
    /// The elements of an array.
    Array,
    /// Subscripts and elements in turn; an empty subscript is the next number.
    Keyed,
}

#[derive(Clone, Debug)]
pub struct Arm {
    pub patterns: Vec<Ops>,
    pub body: Script,
    pub after: After,
}

/// How a `case` goes on after an arm.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum After {
    /// `;;`.
    Leave,
    /// `;&`: the next arm without a test.
    Enter,
    /// `;;&`: the next arm that matches.
    Test,
}

#[derive(Clone, Debug)]
pub enum Test {
    And(Arc<Test>, Arc<Test>),
    Or(Arc<Test>, Arc<Test>),
    Not(Arc<Test>),
    Unary(Arc<str>, Ops),
    Binary(Arc<str>, Ops, Ops),
}

#[derive(Clone, Debug)]
pub struct Redirect {
    /// The descriptor if it is written before the operator.
    pub fd: Option<u32>,
    pub how: How,
    pub word: Ops,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum How {
    Read,
    Write,
    Append,
    ReadWrite,
    /// `>|`.
    Clobber,
    /// `<&`.
    CopyInput,
    /// `>&`.
    CopyOutput,
    /// The word is the text of a here-document.
    Here,
    /// `<<<`.
    HereString,
    /// `&>`, and `&>>` to append.
    Both {
        append: bool,
    },
}

/// The steps that expand words, one after another. They have no branches but forward skips, so that a position among
/// them, with the text so far, is all the state of an expansion.
pub type Ops = Arc<[Op]>;

#[derive(Clone, Debug)]
pub enum Op {
    /// Text in which `*`, `?` and `[` are patterns.
    Text(Arc<str>),
    /// Text that is split at blanks like a value, as in `${x:-a b}`.
    Split(Arc<str>),
    /// Text that stands for itself.
    Quoted(Arc<str>),
    /// A quoted piece: the word exists even if it is empty.
    Mark,
    /// Words in braces that were not made, with the memory that they need. [bytes]
    TooMany(usize),
    /// `~` or `~user`.
    Home(Arc<str>),
    Value(Arc<Reference>, View),
    /// `${x:-…}` and the like: either takes the value and skips steps, or goes on with them.
    Unless {
        of: Arc<Reference>,
        /// `-`, `=`, `?` or `+`.
        kind: char,
        /// Whether an empty value counts as none.
        empty: bool,
        skip: usize,
    },
    Command {
        script: Script,
        quoted: bool,
    },
    /// `<(…)`, or `>(…)` if the command reads.
    Process {
        script: Script,
        reads: bool,
    },
    /// Collects the text up to the matching [`Op::Close`].
    Open,
    Close(Closing),
    /// `${…}` that is not understood.
    Bad(Arc<str>),
    EndWord,
}

/// A parameter in `${…}`.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Reference {
    pub name: Arc<str>,
    pub subscript: Subscript,
    pub indirect: bool,
    pub quoted: bool,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Subscript {
    None,
    /// `[@]`.
    All,
    /// `[*]`.
    Joined,
    /// The text that was collected last for [`Closing::Subscript`].
    Computed,
}

/// What is taken of a parameter.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum View {
    Value,
    Length,
    Keys,
    Names,
    Upper { all: bool },
    Lower { all: bool },
    Transform(char),
}

/// What is done with collected text.
#[derive(Clone, Debug)]
pub enum Closing {
    Arithmetic {
        quoted: bool,
    },
    Subscript,
    /// `${x=…}`.
    Assign(Arc<Reference>),
    /// `${x?…}`.
    Fail(Arc<Reference>, bool),
    Trim {
        of: Arc<Reference>,
        suffix: bool,
        longest: bool,
    },
    /// Two texts: the pattern and its replacement.
    Replace {
        of: Arc<Reference>,
        anchor: char,
    },
    /// One or two texts: the offset and the length.
    Slice {
        of: Arc<Reference>,
        length: bool,
    },
}
