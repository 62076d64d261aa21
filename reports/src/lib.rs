//! Charts, tables and texts about simulated runs.
//!
//! A report is built from plain values (see [`timeline::Timeline`]) and turned into bytes; only [`from_trace`],
//! [`drawing`], [`pictures`], [`story`] and [`export`] read the records of a run. The same values give the same bytes
//! on every machine: the font is embedded, the geometry uses basic arithmetic, and no system settings are read.
//!
//! Modules in reading order:
//!
//! * [`account`] – what happened in a run, over time and with reasons. All other reports take their numbers from it.
//! * `history` – every version of every object, and the table that follows pods through a trace.
//! * [`drawing`] – the default chart and the summary of a run.
//! * `chart` – the model and the renderer of everything with a time axis.
//! * `diagram` – the same for figures without one: nested boxes, graphs, grids and sequence diagrams.
//! * `object_graph` – objects and their references as such a graph.
//! * [`timeline`] – the timeline of a run: a lane per component, a bar per pod, the script's marks.
//! * [`from_trace`] – builds a timeline from a run's trace.
//! * [`series`] – time series, in panels above a common time axis; also as a table.
//! * [`cascade`] – the steps from a command to a ready pod, as a sequence diagram.
//! * [`architecture`] – the components of a cluster, and the messages between them, step by step.
//! * [`pictures`] – all charts of a run for slides and pages; [`size`] – the places where they stand.
//! * [`story`] – the steps that led to a state, and where two runs part.
//! * [`export`] – runs in the formats of other tools.
//! * [`explanation`] – the scheduler's decision about a pod, as text and heatmap.
//! * [`spread`] – how figures vary between runs.
//! * [`comparison`] – one workload under several configurations.
//! * [`ranking`] – named rows with stacked counts.
//! * [`player`] – the page of a run, with the cluster at any instant.
//! * [`theme`] – colours, words and sizes; light and dark. `meanings` – what the colours stand for.
//! * [`canvas`] – the list of shapes and texts that every chart is laid out on, and its outputs SVG, PNG and PDF.
//! * [`font`] – the embedded font and the user's fonts: measuring, shortening, missing letters.
//! * `short_names` – how figures write generated names.
//! * `duration` – formats nanoseconds; `markup` – escapes texts for HTML and SVG.
//! * [`table`] – text tables with aligned columns; `csv` – escapes texts for CSV files.
//! * `output` – replaces a file atomically.
//! * [`error`] – the errors of this crate.

// Units are written in brackets, `[px]`, which rustdoc takes for links.
#![allow(rustdoc::broken_intra_doc_links)]

pub mod account;
pub mod architecture;
pub mod canvas;
pub mod cascade;
mod chart;
pub mod comparison;
#[doc(hidden)]
pub mod csv;
mod diagram;
#[doc(hidden)]
pub mod drawing;
#[doc(hidden)]
pub mod duration;
pub mod error;
pub mod explanation;
pub mod export;
pub mod font;
pub mod from_trace;
#[doc(hidden)]
pub mod grid;
#[doc(hidden)]
pub mod history;

#[doc(hidden)]
pub mod markup;
mod meanings;
#[doc(hidden)]
pub mod object_graph;
#[doc(hidden)]
pub mod output;
pub mod pictures;
pub mod player;
pub mod ranking;
pub mod series;
mod short_names;
pub mod size;
pub mod spread;
pub mod story;
pub mod table;
pub mod theme;
pub mod timeline;

pub use error::ReportError;
pub use font::Fonts;
pub use output::{create_instead, fill_whole, write_whole};
pub use size::Size;
pub use table::{Align, Table};
pub use theme::Theme;
pub use timeline::Timeline;

/// The default chart of a run. An [`Observer`](lesson::Observer) reads its records.
pub mod lesson {
    pub use crate::drawing::*;
}
