//! The names of all kinds of chart.

use wavetank_reports::drawing::figure::Diagram;
use wavetank_reports::pictures::Kind;

/// The spelling of the kind that moves.
pub const ARCHITECTURE: &str = "architecture";

/// A kind of chart, also the one that moves.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum AnyKind {
    Still(Kind),
    Diagram(Diagram),
    Architecture,
}

impl AnyKind {
    /// Reads a kind; the error lists all.
    pub fn parse(text: &str) -> Result<AnyKind, String> {
        let all = Kind::ALL.map(AnyKind::Still).into_iter().chain(Diagram::ALL.map(AnyKind::Diagram));
        let all: Vec<AnyKind> = all.chain([AnyKind::Architecture]).collect();
        let names: Vec<&str> = all.iter().map(|kind| kind.as_str()).collect();
        super::word(text, |text| all.iter().copied().find(|kind| kind.as_str() == text), &names)
    }

    pub fn as_str(self) -> &'static str {
        match self {
            AnyKind::Still(kind) => kind.as_str(),
            AnyKind::Diagram(diagram) => diagram.as_str(),
            AnyKind::Architecture => ARCHITECTURE,
        }
    }

    pub fn still(self) -> Option<Kind> {
        match self {
            AnyKind::Still(kind) => Some(kind),
            AnyKind::Diagram(_) | AnyKind::Architecture => None,
        }
    }
}
