//! The author's figures in a Markdown page: those that need a file which the run has not written.

use std::path::Path;

use artifacts::lesson::{Lesson, Part};
use artifacts::own_figures::{OwnFigures, needs_svg};
use artifacts::stored::Stored;
use artifacts::writer::{Audience, Batch};
use figures::chart_request::DefaultPictures;
use wavetank_reports::{Theme, canvas};

use super::super::error::CommandError;
use super::super::write_stderr;
use super::{Files, is_terminal, link};

pub(super) struct PageFigures<'a> {
    run: &'a Stored,
    theme: Theme,
    own: OwnFigures,
    /// The paths of the new SVG files as if they were in the folder of the run, with their contents.
    drawn: Vec<(String, String)>,
}

pub(super) fn read_own_figures(run: &Stored, theme: &Theme) -> Result<OwnFigures, CommandError> {
    Ok(OwnFigures::read(run, &theme.fonts).map_err(|error| error.diagnostic())?)
}

impl<'a> PageFigures<'a> {
    pub fn read(run: &'a Stored) -> Result<PageFigures<'a>, CommandError> {
        let theme = artifacts::charts::theme(run.folder(), &[])?;
        Ok(PageFigures { run, own: read_own_figures(run, &theme)?, theme, drawn: Vec::new() })
    }

    pub fn describe(&self, path: &str) -> Option<String> {
        self.own.describe(self.run, path)
    }

    /// Changes the path of a figure to that of an SVG, if a page cannot show its own file.
    pub fn make_showable(&mut self, path: &mut String) -> Result<(), CommandError> {
        if needs_svg(path)
            && let Some(scene) = self.own.find_scene(path)
        {
            path.push_str(".svg");
            self.drawn.push((path.clone(), canvas::svg(scene)?));
        }
        Ok(())
    }

    /// Makes the figures of a lesson showable, and adds the pictures that the rules of its course name.
    pub fn complete_lesson(&mut self, lesson: &mut Lesson) -> Result<(), CommandError> {
        for part in &mut lesson.parts {
            if let Part::Chart { path, .. } = part {
                self.make_showable(path)?;
            }
        }
        if lesson.end > 0 && !lesson.pictures.is_empty() {
            let charts = DefaultPictures::of(self.run)?;
            self.drawn.extend(::book::figures::add_rule_pictures(lesson, &charts, &self.theme)?);
            for warning in charts.take_warnings() {
                write_stderr(&format!("warning: {warning}"));
            }
        }
        Ok(())
    }

    /// The new files by their paths from the page. A printed page refers to the folder of the run, so they are written
    /// there at once.
    pub fn finish(self, page: &Path) -> Result<Files, CommandError> {
        if !is_terminal(page) || self.drawn.is_empty() {
            let files = self.drawn.into_iter().map(|(path, svg)| (link(self.run, page, &path), svg.into_bytes()));
            return Ok(files.collect());
        }
        let mut batch = Batch::new(self.run.folder(), Audience::PUBLIC);
        for (path, svg) in &self.drawn {
            batch.add(path, svg)?;
        }
        batch.finish()?;
        Ok(Files::new())
    }
}
