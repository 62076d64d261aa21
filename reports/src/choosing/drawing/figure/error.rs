//! Why a description does not fit a run. Each error says what the run has instead.

use std::fmt;

use super::Diagram;
use super::palette::NAMED;
use crate::duration::short;

/// Limit on the names in a list.
const LISTED: usize = 70;

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum FigureError {
    NoRow { name: String, known: Vec<String> },
    NoPart { pod: String, name: String, known: Vec<String> },
    NoField { object: String, name: String, known: Vec<String> },
    NoObject { name: String, known: Vec<String> },
    NoParticipant { name: String, known: Vec<String> },
    NoLabel { name: String, known: Vec<String> },
    NotColored { name: String, known: Vec<String> },
    NoColor(String),
    NoRowAt(String),
    NoHistory,
    NoTrace(Diagram),
    Empty { diagram: Diagram, lacks: &'static str },
    NotShown(String),
    NoEvent { name: String, marks: Vec<String>, known: Vec<String> },
    NoEventInRow { row: String, name: String, known: Vec<String> },
    NotInTime { name: String, period: (u64, u64), instants: Vec<u64> },
    NoLength(String),
    NoTime { from: u64, to: u64, end: u64 },
    NoSteps,
    TooMany { what: &'static str, found: usize, limit: usize },
    Names { names: usize, runs: usize },
    NoEnd(String),
    NoOutput { name: String, known: Vec<String> },
}

impl fmt::Display for FigureError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.message())?;
        self.hint().map_or(Ok(()), |hint| write!(f, "\nhelp: {hint}"))
    }
}

impl FigureError {
    /// What is wrong, without the hint.
    pub fn message(&self) -> String {
        match self {
            FigureError::NoRow { name, .. } | FigureError::NoOutput { name, .. } => {
                format!("no row is called {name:?}")
            }
            FigureError::NoPart { pod, name, .. } => format!("{pod:?} has no row {name:?}"),
            FigureError::NoField { object, name, .. } => format!("{object:?} never has a field or condition {name:?}"),
            FigureError::NoObject { name, .. } => format!("the run has no object {name:?}"),
            FigureError::NoParticipant { name, .. } => format!("no participant is called {name:?}"),
            FigureError::NoLabel { name, .. } => format!("no node or pod in the figure has a label {name:?}"),
            FigureError::NotColored { name, .. } => format!("`palette` names {name:?}, which the figure does not show"),
            FigureError::NoColor(text) => format!("{text:?} is not a colour"),
            FigureError::NoRowAt(event) => {
                format!("an arrow cannot end at {event:?}, which is in no row of the figure")
            }
            FigureError::NoHistory => "this run has not kept the versions of its objects".to_owned(),
            FigureError::NoTrace(diagram) => {
                format!(
                    "the chart `{}` is drawn from the trace, and this run has only its fingerprint",
                    diagram.as_str()
                )
            }
            FigureError::Empty { diagram, lacks } => {
                format!("the chart `{}` has nothing to show: there is no {lacks} in its time range", diagram.as_str())
            }
            FigureError::NotShown(row) => format!("the row {row:?} is not in the figure"),
            FigureError::NoEvent { name, .. } => {
                format!("{name:?} is neither a time such as \"12s\" nor a mark or an event")
            }
            FigureError::NoEventInRow { row, name, .. } => format!("the row {row:?} has no event {name:?}"),
            FigureError::NotInTime { name, period: (from, to), .. } => {
                format!("there is no {name:?} from {} to {}", short(*from), short(*to))
            }
            FigureError::NoLength(name) => format!("{name:?} is an instant, so it has no length"),
            FigureError::NoTime { from, to, end } => {
                format!("there is no time from {} to {}: the run lasts {}", short(*from), short(*to), short(*end))
            }
            FigureError::NoEnd(start) => format!("the time from {start:?} has no end"),
            FigureError::NoSteps => "the figure has no marks, so it has no steps".to_owned(),
            FigureError::TooMany { what, found, limit } => {
                format!("the figure would have {found} {what}, and the limit is {limit}")
            }
            FigureError::Names { names, runs } => format!("`names` needs one name for each run: {runs}, not {names}"),
        }
    }

    pub fn hint(&self) -> Option<String> {
        Some(match self {
            FigureError::NoOutput { known, .. } if known.is_empty() => {
                "a command has a row if it has run at least twice, in a run with a full trace".to_owned()
            }
            FigureError::NoOutput { known, .. } => format!("the rows of repeated commands are {}", list(known)),
            FigureError::NoField { name, known, .. } => format!("{}it has {}", suggestion(name, known), list(known)),
            FigureError::NoLabel { name, known } | FigureError::NotColored { name, known } => {
                format!("{}the figure has {}", suggestion(name, known), list(known))
            }
            FigureError::NoColor(_) => {
                format!("write it as \"#0072B2\", or use one of {}", NAMED.map(|(name, _)| name).join(", "))
            }
            FigureError::NoRowAt(_) => "name an event of a row that is drawn, as in \"web #2: ready\"".to_owned(),
            FigureError::NoHistory => {
                "run the script again, with `trace` in --format and without `trace: \"fingerprint\"`".to_owned()
            }
            FigureError::NoTrace(_) => "run the script without `trace: \"fingerprint\"`".to_owned(),
            FigureError::Empty { diagram, .. } => match diagram {
                Diagram::Scheduling => {
                    "choose another time or other `objects`; a pod with `nodeName` is never scheduled"
                }
                Diagram::Sequence => "choose other `participants` or `objects`, or another time with `from` and `to`",
                _ => "choose another time with `from` and `to`, or other `objects`",
            }
            .to_owned(),
            FigureError::NoRow { name, known }
            | FigureError::NoObject { name, known }
            | FigureError::NoParticipant { name, known } => {
                format!("{}the run has {}", suggestion(name, known), list(known))
            }
            FigureError::NoPart { name, known, .. } | FigureError::NoEventInRow { name, known, .. } => {
                format!("{}it has {}", suggestion(name, known), list(known))
            }
            FigureError::NotShown(_) => "add it to `rows`".to_owned(),
            FigureError::NoEvent { name, marks, known } => {
                let nearest = suggestion(name, &[marks.as_slice(), known].concat());
                format!("{nearest}the marks are {}; the events are {}", list(marks), list(known))
            }
            FigureError::NotInTime { name, .. } if go::time::parse_duration(name).is_ok() => return None,
            FigureError::NotInTime { instants, .. } => happens(instants),
            FigureError::NoLength(_) => "measure `from` one event `to` another".to_owned(),
            FigureError::NoEnd(_) => "write {time from EVENT to EVENT}".to_owned(),
            FigureError::NoSteps => "call `mark` in the script, or list events in `steps`".to_owned(),
            FigureError::NoTime { .. } | FigureError::TooMany { .. } | FigureError::Names { .. } => return None,
        })
    }

    pub(super) fn check_limit(what: &'static str, found: usize, limit: usize) -> Result<(), FigureError> {
        if found > limit { Err(FigureError::TooMany { what, found, limit }) } else { Ok(()) }
    }
}

fn list(names: &[String]) -> String {
    let quoted: Vec<String> = names.iter().take(LISTED).map(|name| format!("{name:?}")).collect();
    match names.len() {
        0 => "none".to_owned(),
        1..=LISTED => quoted.join(", "),
        all => format!("{} and {} more", quoted.join(", "), all - LISTED),
    }
}

fn suggestion(name: &str, known: &[String]) -> String {
    let name = name.to_lowercase();
    let distances = known.iter().map(|other| (strsim::osa_distance(&name, &other.to_lowercase()), other));
    let nearest = distances.min().filter(|(distance, _)| *distance <= name.chars().count().div_ceil(4));
    nearest.map(|(_, other)| format!("did you mean {other:?}? In all, ")).unwrap_or_default()
}

fn happens(instants: &[u64]) -> String {
    const FEW: usize = 8;
    if instants.is_empty() {
        return "this state lasts until the run ends; that instant is called \"end\"".to_owned();
    }

    let first: Vec<String> = instants.iter().take(FEW).map(|at| short(*at)).collect();
    format!("it happens at {}{}", first.join(", "), if instants.len() > FEW { ", …" } else { "" })
}
