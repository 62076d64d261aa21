//! What a program says for wavetank, and a real program would not say.
//!
//! The program prints the text as usual, and reports the notice beside its output. So a pipe cannot lose a notice, and
//! the words of a user's program cannot be taken for one.

use crate::HttpReply;

/// The header of a reply whose body is a notice. Clients do not show a header that begins with a colon.
const HEADER: &str = ":notice";
const FEATURE: &str = "feature";
const STAND_IN: &str = "stand-in";

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Notice {
    pub kind: NoticeKind,
    /// What has been printed for it, without the name of the program and the end of the line.
    pub text: String,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum NoticeKind {
    /// The program or subcommand of this name is not simulated.
    Program(String),
    /// An option, a page or another part of a program is not simulated.
    Feature,
    /// A server has answered in the place of an image that is not simulated.
    StandIn,
    /// wavetank explains something, and the command does its work.
    Remark,
}

impl Notice {
    pub fn new(kind: NoticeKind, text: &str) -> Self {
        Notice { kind, text: text.trim_end().to_owned() }
    }

    /// What a server answers in the place of an image.
    pub fn write_stand_in(image: &str) -> String {
        format!("{image} is not simulated; it answers with status 200\n")
    }
}

impl HttpReply {
    /// Marks the body as the notice that this page is not simulated.
    #[must_use]
    pub fn mark_not_simulated(self) -> Self {
        self.mark_notice(FEATURE)
    }

    /// Marks the body as the answer in the place of an image.
    #[must_use]
    pub fn mark_stand_in(self) -> Self {
        self.mark_notice(STAND_IN)
    }

    /// `kind` is `feature` or `stand-in`, as in the rule `:notice` of a page.
    #[must_use]
    pub fn mark_notice(mut self, kind: &str) -> Self {
        self.headers.push((HEADER.to_owned(), kind.to_owned()));
        self
    }

    pub fn read_notice(&self) -> Option<Notice> {
        let (_, kind) = self.headers.iter().find(|(name, _)| name == HEADER)?;
        let kind = if kind == STAND_IN { NoticeKind::StandIn } else { NoticeKind::Feature };
        Some(Notice::new(kind, &String::from_utf8_lossy(&self.body)))
    }

    /// The headers that a client gets to see.
    pub fn list_sent_headers(&self) -> impl Iterator<Item = &(String, String)> {
        self.headers.iter().filter(|(name, _)| !name.starts_with(':'))
    }
}
