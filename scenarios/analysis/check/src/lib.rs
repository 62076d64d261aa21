//! All single failures of a saved cluster at once: each zone, each node, each drain, an upgrade.
//!
//! Each failure is a question of `what-if`, and has the same answer there. Modules in reading order:
//!
//! * [`plan`] – the failures to try; `alike` – the nodes that stand for the others in a large cluster.
//! * [`survey`] – asks them all, and ranks them by harm.
//! * [`causes`] – groups the findings, and tries remedies.
//! * [`comparison`] – what a change makes worse or better.
//! * [`check`] – all of this in turn; [`report`] – its result as text, Markdown and a page.

mod alike;
pub mod causes;
pub mod check;
pub mod comparison;
pub mod plan;
pub mod report;
pub mod survey;
