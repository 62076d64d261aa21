//! Charts, tables and texts about simulated runs.
//!
//! A report is made in four steps, each a folder of the source. The same values give the same bytes on every machine:
//! the font is embedded, the geometry uses basic arithmetic, and no system settings are read.
//!
//! | step | does | for example |
//! |---|---|---|
//! | `reading` | holds what a run has recorded | [`account`] |
//! | `choosing` | chooses what to show | [`drawing`], [`from_trace`], [`story`], [`comparison`] |
//! | `layout` | places shapes and texts | [`timeline`], [`series`] |
//! | `painting` | gives them colours and fonts, and writes SVG, PNG or PDF | [`canvas`], [`theme`] |
//!
//! All steps share these modules:
//!
//! * `duration` – formats nanoseconds; `markup` – escapes texts for HTML and SVG.
//! * [`table`] – text tables with aligned columns; [`csv`] – CSV files.
//! * [`error`] – the errors of this crate.

// Units are written in brackets, `[px]`, which rustdoc takes for links.
#![allow(rustdoc::broken_intra_doc_links)]

mod choosing;
pub mod csv;
pub mod duration;
pub mod error;
mod layout;
pub mod markup;
mod painting;
mod reading;
pub mod table;

// Other packages name a module without its step.
pub use choosing::{
    architecture, cascade, comparison, drawing, explanation, export, from_trace, object_graph, pictures, player, story,
};
pub use layout::{grid, ranking, series, spread, timeline};
pub use painting::{canvas, font, size, theme};
pub use reading::{account, history};

pub use error::ReportError;
pub use font::Fonts;
pub use size::Size;
pub use table::{Align, Table};
pub use theme::Theme;
