//! The picture of a section without a description: its timeline, or the kind that a rule of its course names.

use std::sync::{Arc, Mutex, PoisonError};

use wavetank_reports::canvas::Scene;
use wavetank_reports::drawing::figure::{Description, Diagram, Excerpt, Extras, Figure, FigureError, PictureRule, Run};
use wavetank_reports::drawing::{ChartData, Look};
use wavetank_reports::{Size, Theme};

use super::{ChartError, Source, Unreadable, read_chart_data};

/// Instants are nanoseconds since the script's zero.
pub struct DefaultPictures<'a> {
    source: &'a dyn Source,
    chart_data: Arc<ChartData>,
    warnings: Mutex<Vec<String>>,
}

impl<'a> DefaultPictures<'a> {
    pub fn of(source: &'a dyn Source) -> Result<DefaultPictures<'a>, Unreadable> {
        Ok(DefaultPictures::with_chart_data(source, Arc::new(read_chart_data(source)?)))
    }

    /// For a run whose trace has been read already.
    pub fn with_chart_data(source: &'a dyn Source, chart_data: Arc<ChartData>) -> DefaultPictures<'a> {
        DefaultPictures { source, chart_data, warnings: Mutex::default() }
    }

    /// Why the diagrams that rules have asked for so far could not be drawn.
    pub fn take_warnings(&self) -> Vec<String> {
        std::mem::take(&mut self.warnings.lock().unwrap_or_else(PoisonError::into_inner))
    }

    /// What happened in a section, in one line.
    pub fn summarize_section(&self, from: u64, to: u64) -> Option<String> {
        self.chart_data.section_finding(from, to).filter(|summary| !summary.is_empty())
    }

    /// The picture of a section in each of some sizes and themes; `None` if it gets none.
    pub fn draw_section(
        &self,
        (from, to): (u64, u64),
        heading: &str,
        rule: PictureRule,
        looks: &[(Size, Theme)],
    ) -> Option<Vec<Scene>> {
        if !matches!(rule, PictureRule::Auto | PictureRule::Timeline) {
            return self.draw_diagram(Some((from, to)), heading, rule, looks);
        }
        let mut scenes = Vec::new();
        for (size, theme) in looks {
            scenes.push(self.chart_data.section_scene(from, to, &Look::of_section(*size, heading), theme)?);
        }
        Some(scenes)
    }

    /// Like `draw_section`, for the diagram that a rule names, of a section or of the whole run. A diagram that has
    /// nothing to show is left out.
    pub fn draw_diagram(
        &self,
        section: Option<(u64, u64)>,
        heading: &str,
        rule: PictureRule,
        looks: &[(Size, Theme)],
    ) -> Option<Vec<Scene>> {
        let PictureRule::Diagram(diagram) = rule else { return None };
        let drawn = match rule.describe_diagram(&self.chart_data, section) {
            Some(description) => self.draw_described(&description, diagram, heading, looks),
            None if self.chart_data.find_history().is_none() => Err(FigureError::NoHistory.into()),
            None => return None,
        };
        match drawn {
            Ok(scenes) => return Some(scenes),
            Err(ChartError::Figure(FigureError::Empty { .. })) => {}
            Err(error) => {
                let warning = format!("the section {heading:?} gets no picture `{}`: {error}", diagram.as_str());
                self.warnings.lock().unwrap_or_else(PoisonError::into_inner).push(warning);
            }
        }
        None
    }

    fn draw_described(
        &self,
        description: &Description,
        diagram: Diagram,
        heading: &str,
        looks: &[(Size, Theme)],
    ) -> Result<Vec<Scene>, ChartError> {
        let run = Run { name: "", lessons: &self.chart_data, extras: &Extras::default() };
        let mut excerpt = Excerpt::new((self.source.setup(), self.source.zero()), &run, description, diagram)?;
        excerpt.prefer_refusals();
        if excerpt.needs_records() {
            self.source.each(&mut |record| excerpt.take(record)).map_err(ChartError::Run)?;
        }

        let mut scenes = Vec::new();
        for (size, theme) in looks {
            let look = Look::of_section(*size, heading);
            scenes.push(Figure::of_diagram(&run, &excerpt, description, (&look, false), theme)?.scene);
        }
        Ok(scenes)
    }
}
