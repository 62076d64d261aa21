//! What site generators add to Markdown: Hugo's shortcodes, the elements of MDX, the tabs and admonitions of MkDocs,
//! and the actions of Killercoda.
//!
//! * `tag`, `action` – their syntax; `tabs` – which of several alternatives a reader takes.
//! * `cleaned` – the text in which a Markdown parser finds the code blocks; `plain` – the text for readers.
//! * `collapsed` – what is shown only after a click.

mod action;
mod cleaned;
mod collapsed;
mod file_elements;
mod plain;
mod tabs;
mod tag;

pub(crate) use self::action::Action;
pub(crate) use self::cleaned::{Cleaned, Fences, front_matter};
pub use self::collapsed::collapsed;
pub(crate) use self::file_elements::FileElements;
pub use self::plain::plain_markdown;
pub(crate) use self::plain::without_tags;
pub(crate) use self::tag::{Syntax, Tag, arguments, end_of_element, tags};
