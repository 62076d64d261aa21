//! Step 3: where each shape and text goes. These modules take plain values, and read no records.
//!
//! There are two renderers:
//!
//! * `chart` – everything with a time axis.
//! * `diagram` – figures without one: nested boxes, graphs, grids and sequence diagrams.
//!
//! The other modules are kinds of content, which use `chart` or parts of it:
//!
//! * [`timeline`] – the work of a component, as a row.
//! * [`series`] – time series, in panels above a common time axis; also as a table.
//! * [`spread`] – how figures vary between runs; `grid` – a table as a picture, with coloured cells.
//! * [`ranking`] – named rows with stacked counts.

pub(crate) mod chart;
pub(crate) mod diagram;
pub mod grid;
pub mod ranking;
pub mod series;
pub mod spread;
pub mod timeline;
