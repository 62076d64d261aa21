//! Charts, tables and texts about simulated runs.
//!
//! A report is made in four steps, each a folder of the source. The same values give the same bytes on every machine:
//! the font is embedded, the geometry uses basic arithmetic, and no system settings are read.
//!
//! | step | does | for example |
//! |---|---|---|
//! | `reading` | holds what a run has recorded | [`account`] |
//! | `choosing` | chooses what to show | [`lesson`], [`from_trace`], [`story`], [`comparison`] |
//! | `layout` | places shapes and texts | [`timeline`], [`series`] |
//! | `painting` | gives them colours and fonts, and writes SVG, PNG or PDF | [`canvas`], [`theme`] |
//!
//! All steps share these modules:
//!
//! * `duration` – formats nanoseconds; `markup` – escapes texts for HTML and SVG.
//! * [`table`] – text tables with aligned columns; `csv` – escapes texts for CSV files.
//! * `output` – replaces a file atomically.
//! * [`error`] – the errors of this crate.

// Units are written in brackets, `[px]`, which rustdoc takes for links.
#![allow(rustdoc::broken_intra_doc_links)]

mod choosing;
pub mod csv;
pub mod duration;
pub mod error;
mod layout;
pub mod markup;
pub mod output;
mod painting;
mod reading;
pub mod table;

// Users name a module without its step.
pub use choosing::{architecture, cascade, comparison, explanation, export, from_trace, pictures, player, story};
pub use choosing::{drawing, object_graph};
pub use layout::grid;
pub use layout::{ranking, series, spread, timeline};
pub use painting::{canvas, font, size, theme};
pub use reading::account;
pub use reading::history;

pub use error::ReportError;
pub use font::Fonts;
pub use output::{create_instead, fill_whole, write_whole};
pub use size::Size;
pub use table::{Align, Table};
pub use theme::Theme;
pub use timeline::Timeline;

/// The default chart of a run. An [`Observer`](lesson::Observer) reads its records.
pub mod lesson {
    pub use crate::choosing::drawing::*;
}
