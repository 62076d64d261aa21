//! A figure as a user describes it, and its way from one or several runs to a picture.

use diagnostics::{Diagnostic, Hint};
use wavetank_reports::lesson::figure::{Description, Extras, Figure, FigureError, Run};
use wavetank_reports::lesson::{Lessons, Look};
use wavetank_reports::pictures::{Detail, Kind, Options};
use wavetank_reports::story::{Scope, headlines};
use wavetank_reports::timeline::PodGroups;
use wavetank_reports::{Size, Theme};

use super::{Request, Source, has_something, length, lessons, log, subject};

/// The kinds that always show the whole cluster.
const UNLIMITED: [Kind; 2] = [Kind::Losses, Kind::Series];

/// All that can be said about a chart: in a script, in a file, or with flags.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct FigureRequest {
    pub description: Description,
    /// `None`: the lesson, or the cascade of an object.
    pub kind: Option<Kind>,
    /// Whether it is the kind `architecture`.
    pub moves: bool,
    pub has_frames: bool,
    pub of: Option<String>,
    pub namespace: Option<String>,
    pub detail: Detail,
    pub dark: bool,
    pub size: Size,
    /// A name without folders.
    pub file: Option<String>,
}

#[derive(Debug, thiserror::Error)]
#[error("{}", self.diagnostic())]
pub enum ChartError {
    #[error(transparent)]
    Figure(#[from] FigureError),
    NoRows {
        kind: &'static str,
        option: &'static str,
    },
    Unlimited {
        kind: &'static str,
        of: String,
        others: String,
    },
    /// The run cannot be read, or has nothing for this kind.
    Run(String),
}

impl ChartError {
    pub fn diagnostic(&self) -> Diagnostic {
        match self {
            ChartError::Figure(error) => Diagnostic::new(error.message()).with_hints(error.hint().map(Hint::new)),
            ChartError::NoRows { kind, option } => Diagnostic::new(format!(
                "the chart `{kind}` has no rows on a time axis, so it has no option `{option}`"
            )),
            ChartError::Unlimited { kind, of, others } => {
                Diagnostic::new(format!("the chart `{kind}` shows the whole cluster and cannot be limited to {of}"))
                    .with_hint(format!("these can: {others}"))
            }
            ChartError::Run(why) => Diagnostic::new(why),
        }
    }
}

/// What a figure needs of one run. The run itself can be dropped.
#[derive(Clone, Debug)]
pub struct Material {
    name: String,
    lessons: Lessons,
    extras: Extras,
    /// The title of a kind that states no finding.
    title: Option<String>,
    /// The grouping of a kind with pods.
    by: Option<PodGroups>,
}

impl Material {
    pub fn lessons(&self) -> &Lessons {
        &self.lessons
    }

    fn run(&self) -> Run<'_> {
        Run { name: &self.name, lessons: &self.lessons, extras: &self.extras }
    }
}

impl FigureRequest {
    pub(super) fn from_request(request: &Request) -> FigureRequest {
        let Request { kind, title, from, to, lanes, of, namespace, by, detail, dark, size } = request.clone();
        let description = Description { title, from, to, lanes, by, ..Description::default() };
        FigureRequest { description, kind, of, namespace, detail, dark, size, ..FigureRequest::default() }
    }

    /// The options that all kinds have.
    pub fn request(&self) -> Request {
        let FigureRequest { description, kind, of, namespace, detail, dark, size, .. } = self.clone();
        let Description { title, from, to, lanes, by, .. } = description;
        Request { kind, title, from, to, lanes, of, namespace, by, detail, dark, size }
    }

    /// Fails for an option that only kinds with rows have, if this kind has none.
    pub fn needs_rows(&self, option: &'static str) -> Result<(), ChartError> {
        match self.request().chosen_kind() {
            _ if self.moves => Err(ChartError::NoRows { kind: "architecture", option }),
            kind @ (Kind::Cascade | Kind::Waterfall) => Err(ChartError::NoRows { kind: kind.as_str(), option }),
            _ => Ok(()),
        }
    }

    /// Fails if the description has a key that this kind would ignore.
    pub fn check_kind(&self) -> Result<(), ChartError> {
        let it = &self.description;
        let given = [
            ("rows", it.rows.is_some()),
            ("subtitle", it.subtitle.is_some()),
            ("names", it.names.is_some()),
            ("zero", it.zero.is_some()),
            ("colors", it.colors.is_some()),
            ("marks", it.marks.is_some()),
            ("brackets", it.brackets.is_some()),
            ("notes", !it.notes.is_empty()),
            ("cut", it.cut.is_some()),
            ("steps", it.steps.is_some()),
        ];
        given.into_iter().filter(|(_, is_given)| *is_given).try_for_each(|(key, _)| self.needs_rows(key))
    }

    /// Draws one run. `name` is the title of a chart with all details.
    pub fn figure(&self, run: &dyn Source, name: &str, theme: &Theme) -> Result<Figure, ChartError> {
        self.check_kind()?;
        if self.needs_rows("rows").is_ok() {
            return self.draw(&[self.material(run, name, false)?], theme);
        }

        let scene = self.request().chain(run, name, &self.theme(theme)).map_err(ChartError::Run)?;
        let description = self.description.clone();
        Ok(Figure { scene, description, steps: Vec::new(), shown: (0, 0), rows: Vec::new(), events: Vec::new() })
    }

    /// Reads one of several runs.
    pub fn read(&self, run: &dyn Source, name: &str) -> Result<Material, ChartError> {
        self.needs_rows("runs")?;
        self.material(run, name, true)
    }

    /// Draws runs one above the other.
    pub fn draw(&self, materials: &[Material], theme: &Theme) -> Result<Figure, ChartError> {
        let mut runs: Vec<Run<'_>> = materials.iter().map(Material::run).collect();
        runs.iter_mut().zip(self.description.names.iter().flatten()).for_each(|(run, name)| run.name = name);

        let mut description = self.description.clone();
        if !self.has_lanes_as_rows() {
            description.lanes.clear();
        }
        if let [only] = materials {
            description.title = description.title.or(only.title.clone());
        }
        if description.rows.is_none() {
            description.by = description.by.or(materials.first().and_then(|first| first.by));
        }
        state_differences(&mut description, &runs);

        let mut look = Look::of(self.size);
        look.brief = self.detail == Detail::Low;
        let mut figure = Figure::of(&runs, &description, &look, &self.theme(theme))?;
        if !self.has_lanes_as_rows() {
            figure.description.lanes.clone_from(&self.description.lanes);
        }
        Ok(figure)
    }

    /// A warning if the author's rows make the figure higher than its place.
    pub fn overflow(&self, figure: &Figure) -> Option<String> {
        let percent = (figure.scene.height / self.size.height() * 100.0 - 100.0).round();
        let size = self.size.as_str();
        (percent > 0.0 && self.description.has_rows() && self.detail != Detail::High)
            .then(|| format!("the figure is {percent} % too high for the size `{size}`; fewer rows would fit"))
    }

    fn theme(&self, theme: &Theme) -> Theme {
        if self.dark { theme.darkened() } else { theme.clone() }
    }

    /// For the other kinds, `lanes` chooses the pods, nodes or panels from which the rows are made.
    fn has_lanes_as_rows(&self) -> bool {
        matches!(self.kind, None | Some(Kind::Timeline))
    }

    fn material(&self, run: &dyn Source, name: &str, is_compared: bool) -> Result<Material, ChartError> {
        length(run).map_err(ChartError::Run)?;
        let lessons = lessons(run).map_err(|error| ChartError::Run(error.to_string()))?;
        let mut material =
            Material { name: name.to_owned(), lessons, extras: Extras::default(), title: None, by: None };

        if self.kind.is_some() || self.detail == Detail::High {
            self.add_kind(&mut material, run, is_compared)?;
        } else if self.description.has_rows() {
            let known = self.request().known(run, name, None).map_err(ChartError::Run)?;
            let whole = Options { from: Some(0), to: run.end(), ..Options::default() };
            let lanes = known.extras(&whole, false).map_err(ChartError::Run)?.lanes;
            material.extras = Extras { lanes, panels: run.panels(), preset: None };
        }
        Ok(material)
    }

    /// Adds the rows, the title and the grouping that a kind stands for.
    fn add_kind(&self, material: &mut Material, run: &dyn Source, is_compared: bool) -> Result<(), ChartError> {
        let request = self.request();
        let kind = request.chosen_kind();
        let scope = self.scope(run, kind)?;
        let known = request.known(run, &material.name, scope.as_ref()).map_err(ChartError::Run)?;

        let has_finding = matches!(kind, Kind::Timeline | Kind::Pods | Kind::Replicas);
        material.title = match &scope {
            Some(Scope { name, .. }) => {
                has_something(&known, kind, name).map_err(ChartError::Run)?;
                Some(format!("{}: {name}", subject(kind)))
            }
            None if self.detail == Detail::High => Some(material.name.clone()),
            None if has_finding && request.lanes.is_empty() => None,
            None => Some(subject(kind).to_owned()),
        };
        material.by = matches!(kind, Kind::Timeline | Kind::Pods).then_some(known.timeline.pod_groups);

        let (mut from, mut to) = material.run().range(&self.description)?;
        if is_compared {
            from = from.or(Some(0));
            to = to.or(run.end());
        } else if has_finding && scope.is_none() && self.detail != Detail::High && to.is_none() {
            from = from.or_else(|| Some(material.lessons.start()));
        }

        let lanes = if self.has_lanes_as_rows() { Vec::new() } else { request.lanes };
        let options = Options { kind, from, to, lanes, detail: self.detail, size: self.size, ..Options::default() };
        material.extras = known.extras(&options, scope.is_some()).map_err(ChartError::Run)?;
        Ok(())
    }

    fn scope(&self, run: &dyn Source, kind: Kind) -> Result<Option<Scope>, ChartError> {
        let Some(of) = &self.of else { return Ok(None) };
        if UNLIMITED.contains(&kind) {
            let others: Vec<&str> =
                Kind::ALL.iter().filter(|it| !UNLIMITED.contains(it)).map(|it| it.as_str()).collect();
            return Err(ChartError::Unlimited { kind: kind.as_str(), of: of.clone(), others: others.join(", ") });
        }
        log(run).and_then(|log| Scope::of(&log, of, self.namespace.as_deref())).map(Some).map_err(ChartError::Run)
    }
}

/// Gives two runs the outcomes that differ as their heading. Those are about whole runs, not about a part.
fn state_differences(description: &mut Description, runs: &[Run<'_>]) {
    let [one, two] = runs else { return };
    if description.title.is_some() || description.from.is_some() || description.to.is_some() {
        return;
    }

    let mut lines = headlines([one.lessons.account(), two.lessons.account()], [one.name, two.name]).into_iter();
    description.title = lines.next();
    description.subtitle = description.subtitle.take().or(lines.next());
}
