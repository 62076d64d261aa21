//! `figures.json`: the figures that a script or lesson has drawn itself, as shapes and texts with their alternative
//! text. An export cannot draw them again, since each shows the run only up to its call, or shows forks.

use std::collections::BTreeMap;
use std::path::PathBuf;

use diagnostics::{Diagnostic, PathText};
use script::{Run, SAVED};
use serde::{Deserialize, Serialize};
use wavetank_reports::Fonts;
use wavetank_reports::canvas::{self, Scene, StoredScene};

use crate::format::FIGURES;
use crate::stored::Stored;

const VERSION: u32 = 1;

/// The figures by their paths in the folder of the run.
#[derive(Clone, Debug, Default)]
pub struct OwnFigures(BTreeMap<String, Scene>);

/// The file, and what is wrong in it.
#[derive(Debug, thiserror::Error)]
#[error("{}", self.diagnostic())]
pub struct DamagedFigures(pub PathBuf, pub serde_json::Error);

impl DamagedFigures {
    pub fn diagnostic(&self) -> Diagnostic {
        Diagnostic::new(format!("{} is damaged: {}", self.0.to_text(), self.1))
            .with_hint("run the script or lesson again")
    }
}

#[derive(Serialize, Deserialize)]
struct File {
    wavetank_figures: u32,
    figures: BTreeMap<String, StoredScene>,
}

impl OwnFigures {
    /// A run of an older version has none.
    pub fn read(run: &Stored, fonts: &Fonts) -> Result<OwnFigures, DamagedFigures> {
        let Some(text) = run.file(FIGURES) else { return Ok(OwnFigures::default()) };
        let file: File =
            serde_json::from_str(&text).map_err(|error| DamagedFigures(run.folder().join(FIGURES), error))?;
        Ok(OwnFigures(file.figures.into_iter().map(|(path, scene)| (path, scene.restore(fonts))).collect()))
    }

    pub fn find_scene(&self, path: &str) -> Option<&Scene> {
        self.0.get(path)
    }

    /// The alternative text of a figure. For a run of an older version, only an SVG file has it.
    pub fn describe(&self, run: &Stored, path: &str) -> Option<String> {
        match self.find_scene(path) {
            Some(scene) => Some(scene.description.clone()),
            None => canvas::description(&run.file(path)?),
        }
    }
}

/// Whether a web page cannot show a figure's file as a picture, so that it needs an SVG of the figure.
pub fn needs_svg(path: &str) -> bool {
    path.to_lowercase().ends_with(".pdf")
}

/// A transparent figure with its background again. A site and a deck have colours of their own, on which the figure's
/// text may be unreadable. `None` if the figure is not transparent.
pub fn restore_background(scene: &Scene) -> Option<Scene> {
    if scene.background.opacity > 0 {
        return None;
    }
    let mut opaque = scene.clone();
    opaque.background.opacity = 100;
    Some(opaque)
}

/// The content of the file; `None` if the run has drawn no figure.
pub(crate) fn write(run: &Run) -> serde_json::Result<Option<Vec<u8>>> {
    if run.outline.scenes.is_empty() {
        return Ok(None);
    }
    let figures = run.outline.scenes.iter().map(|(name, scene)| (format!("{SAVED}/{name}"), StoredScene::of(scene)));
    serde_json::to_vec(&File { wavetank_figures: VERSION, figures: figures.collect() }).map(Some)
}
