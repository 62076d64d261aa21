//! Errors in producing a report.
//!
//! Each error says what was being produced. None of them concerns the simulated cluster.

#[derive(Debug, thiserror::Error)]
pub enum ReportError {
    /// The time range of a chart of time series is empty.
    #[error("timeline {title:?}: the end ({end} ns) is not after the start ({start} ns)")]
    EmptyRange {
        title: String,
        /// [ns]
        start: u64,
        /// [ns]
        end: u64,
    },
    /// The picture would have too many pixels.
    #[error("the picture would be {width} x {height} pixels, more than {limit} in all; use a smaller scale, or SVG")]
    TooLarge {
        /// Width after scaling. [px]
        width: u64,
        /// Height after scaling. [px]
        height: u64,
        /// Maximum number of pixels.
        limit: u64,
    },
    /// The scale of a PNG must be a positive number.
    #[error("the scale of a picture must be a number between 0.1 and 16, not {0}")]
    Scale(f64),
    /// Error of the drawing library.
    #[error("drawing failed: {0}")]
    Draw(String),
    #[error("encoding the picture as PNG failed")]
    Encode(#[from] png::EncodingError),
}
