//! What an author says about a figure. The rules fill in what is `None`.
//!
//! Rows and events are texts, which `names` and `events` look up in a run.

use crate::layout::timeline::PodGroups;

#[derive(Clone, Debug, Default, PartialEq)]
pub struct Description {
    /// An empty one leaves the heading out.
    pub title: Option<String>,
    pub subtitle: Option<String>,
    /// The headings of the runs, if there are several.
    pub names: Option<Vec<String>>,
    pub from: Option<String>,
    pub to: Option<String>,
    /// The event at which the axis has its zero.
    pub zero: Option<String>,
    /// From top to bottom.
    pub rows: Option<Vec<Rows>>,
    /// The short form of `rows`. If it names only components, the pods stay.
    pub lanes: Vec<String>,
    pub by: Option<PodGroups>,
    pub colors: Option<Colors>,
    pub marks: Option<Vec<Note>>,
    pub brackets: Option<Vec<Bracket>>,
    pub notes: Vec<Note>,
    /// Whether long idle periods are cut out of the axis.
    pub cut: Option<bool>,
    /// The events at which the steps of a slide end; empty: a step for each mark.
    pub steps: Option<Vec<String>>,
    /// Whether the figure has the generated subtitle.
    pub has_finding_below: bool,
    /// With `by` node: whether the nodes of a zone are one group.
    pub by_zone: bool,
    /// The colour of a workload, a version, a state or a value, by its name.
    pub palette: Vec<(String, String)>,
    pub stress: Vec<Stress>,
    pub arrows: Vec<Arrow>,
    /// `None`: rows on a time axis.
    pub diagram: Option<Diagram>,
    /// The events at which a diagram shows the cluster.
    pub at: Option<Vec<Note>>,
    /// The keys of the labels that a diagram of the cluster shows.
    pub labels: Option<Vec<String>>,
    /// What the height of a pod stands for there.
    pub requests: Option<Requests>,
    /// The objects that a diagram is about: `configmaps`, `deployment/web`.
    pub objects: Option<Vec<String>>,
}

/// The kinds of figures that have no time axis.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Diagram {
    /// Zones that hold nodes that hold pods.
    Cluster,
    /// Owners and what they own.
    Owners,
    /// Why the scheduler chose a node.
    Scheduling,
    /// The messages between participants.
    Sequence,
    /// How far requests get in the API server.
    Stages,
    /// Routes, selectors, mounts, bindings and policies.
    References,
}

impl Diagram {
    pub const ALL: [Diagram; 6] = [
        Diagram::Cluster,
        Diagram::Owners,
        Diagram::Scheduling,
        Diagram::Sequence,
        Diagram::Stages,
        Diagram::References,
    ];

    pub fn as_str(self) -> &'static str {
        match self {
            Diagram::Cluster => "cluster",
            Diagram::Owners => "owners",
            Diagram::Scheduling => "scheduling",
            Diagram::Sequence => "sequence",
            Diagram::Stages => "stages",
            Diagram::References => "references",
        }
    }
}

/// The resource by whose requests pods are sized.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Requests {
    Cpu,
    Memory,
    Unsized,
}

impl Requests {
    pub const ALL: [Requests; 3] = [Requests::Cpu, Requests::Memory, Requests::Unsized];

    pub fn as_str(self) -> &'static str {
        match self {
            Requests::Cpu => "cpu",
            Requests::Memory => "memory",
            Requests::Unsized => "none",
        }
    }
}

/// What gets a coloured background.
#[derive(Clone, Debug, PartialEq)]
pub enum Stress {
    Row(String),
    Period(Span),
}

/// From a cause to its effect; both are events.
#[derive(Clone, Debug, PartialEq)]
pub struct Arrow {
    pub from: String,
    pub to: String,
    pub text: String,
}

/// The rows that one name stands for.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Rows {
    pub row: String,
    /// What the figure calls them. Several are numbered.
    pub name: Option<String>,
    /// Of a plot. [rows]
    pub height: Option<f64>,
    /// Whether pods are drawn as their numbers.
    pub counted: Option<bool>,
    /// Whether a plot does not share its scale with the others of its unit.
    pub has_own_scale: bool,
}

impl Rows {
    pub fn named(row: impl Into<String>) -> Rows {
        Rows { row: row.into(), ..Rows::default() }
    }
}

/// A measured period.
#[derive(Clone, Debug, PartialEq)]
pub struct Bracket {
    pub span: Span,
    pub text: String,
    /// The row below which it is drawn.
    pub row: Option<String>,
}

#[derive(Clone, Debug, PartialEq)]
pub enum Span {
    Between {
        from: String,
        to: String,
    },
    /// From the start of a state to its end.
    Over(String),
}

/// Words at an event.
#[derive(Clone, Debug, PartialEq)]
pub struct Note {
    pub at: String,
    pub text: String,
    /// Instead of the row that has the event.
    pub row: Option<String>,
}

/// What the colour of a pod stands for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Colors {
    State,
    Version,
    Workload,
}

impl Colors {
    pub const ALL: [Colors; 3] = [Colors::State, Colors::Version, Colors::Workload];

    pub fn as_str(self) -> &'static str {
        match self {
            Colors::State => "state",
            Colors::Version => "version",
            Colors::Workload => "workload",
        }
    }

    pub fn parse(text: &str) -> Option<Colors> {
        Colors::ALL.into_iter().find(|colors| colors.as_str() == text)
    }
}

impl Description {
    /// Whether the author has chosen the rows.
    pub fn has_rows(&self) -> bool {
        self.rows.is_some() || !self.lanes.is_empty()
    }

    /// Whether it names rows or events that the time range has to include.
    pub fn names_anything(&self) -> bool {
        let has_events = self.brackets.is_some() || self.marks.is_some() || self.zero.is_some();
        let has_steps = self.steps.as_ref().is_some_and(|steps| !steps.is_empty());
        let has_remarks = !self.notes.is_empty() || !self.arrows.is_empty() || !self.stress.is_empty();
        self.has_rows() || has_events || has_steps || has_remarks
    }

    /// Whether the title or the subtitle has a value that is to be measured.
    pub fn has_measures(&self) -> bool {
        self.title.iter().chain(&self.subtitle).any(|text| super::measures::has_measures(text))
    }

    pub(super) fn row_names(&self) -> impl Iterator<Item = &str> {
        self.rows.iter().flatten().map(|rows| &rows.row).chain(&self.lanes).map(String::as_str)
    }
}
