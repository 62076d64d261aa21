//! The pictures in the text of a lesson: charts that it asks for, and the author's own files.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use artifacts::lesson::{Lesson, Part};
use artifacts::own_figures::{needs_svg, restore_background};
use diagnostics::PathText;
use inputs::files::UserFiles;
use script::{Run, SAVED};
use wavetank_reports::canvas;

use crate::{html, links};

/// Folder of the pictures in the site.
const FOLDER: &str = "pictures";
/// Files that are copied. Others are no pictures that a browser shows.
const ENDINGS: [&str; 7] = ["avif", "gif", "jpeg", "jpg", "png", "svg", "webp"];

/// A picture that a lesson shows in its text.
pub struct Picture {
    /// Its address in the text.
    pub url: String,
    /// File name in the site.
    pub name: String,
    pub content: Vec<u8>,
}

/// The files of the pictures that a lesson shows; with a warning for each one that is missing. `folder` is that of its
/// source.
pub fn find(lesson: &Lesson, folder: &Path, run: Option<&Run>) -> (Vec<Picture>, Vec<String>) {
    let saved = run.and_then(|run| run.session.as_ref()).map(|session| session.saved()).unwrap_or_default();
    let charts: BTreeMap<&str, &[u8]> = saved.files().collect();
    let folder = UserFiles::real().of_script(folder, true).folder(folder);
    let mut text = String::new();
    let mut own = Vec::new();
    for part in &lesson.parts {
        match part {
            Part::Text(markdown) => text += markdown,
            Part::Chart { path, .. } if run.is_some() => own.push(path.clone()),
            _ => {}
        }
    }
    let mut pictures = Vec::<Picture>::new();
    let mut warnings = Vec::new();
    let chapter = &lesson.name;
    for url in html::pictures(&text).into_iter().chain(own) {
        let path = links::decoded(url.split(['?', '#']).next().unwrap_or_default());
        if let Some((file, content)) = path.strip_prefix(&format!("{SAVED}/")).and_then(|it| charts.get_key_value(it)) {
            let name = format!("{FOLDER}/{chapter}-{}", path.rsplit('/').next().unwrap_or_default());
            let scene = run.and_then(|run| run.outline.scenes.get(*file));
            let opaque = scene.and_then(restore_background);
            let scene = opaque.as_ref().or(if needs_svg(file) { scene } else { None });
            pictures.push(match scene.and_then(|scene| canvas::svg(scene).ok()) {
                Some(svg) => Picture { url, name: format!("{name}.svg"), content: svg.into_bytes() },
                None => Picture { url, name, content: content.to_vec() },
            });
            continue;
        }
        let is_picture = Path::new(&path).extension().and_then(|ending| ending.to_str());
        let is_picture = is_picture.is_some_and(|ending| ENDINGS.contains(&&*ending.to_lowercase()));
        if path.contains(':') || path.starts_with('/') || !is_picture {
            continue;
        }
        match folder.picture(&path) {
            Ok(content) => {
                // `../a.png` and `a.png` are different files.
                let mut name = name_in_site(&path);
                while pictures.iter().any(|other| other.name == name && other.content != content) {
                    name = name.replacen(FOLDER, &format!("{FOLDER}/up"), 1);
                }
                pictures.push(Picture { url, name, content });
            }
            Err(error) => warnings.push(format!("{chapter} shows the picture {path}, which cannot be read: {error}")),
        }
    }
    (pictures, warnings)
}

/// `../assets/a.png` becomes `pictures/assets/a.png`.
fn name_in_site(path: &str) -> String {
    let parts = path.split('/').filter(|part| !matches!(*part, "" | "." | ".."));
    let path: PathBuf = std::iter::once(FOLDER).chain(parts).collect();
    path.to_text()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pictures_stay_in_the_folder_of_the_site() {
        assert_eq!(name_in_site("../assets/./a b.png"), "pictures/assets/a b.png");
    }
}
