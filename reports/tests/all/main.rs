//! The package's integration tests, in one program: each further program would be linked again after every edit.

mod heatmap;
mod lesson;
mod series;
