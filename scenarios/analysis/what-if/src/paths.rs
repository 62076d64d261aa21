//! The folder of a question's script, and the names that its files have there.

use std::path::{Component, Path, PathBuf};

use diagnostics::PathText;

/// The folder that contains all files. A script only reads files in its own folder and below.
pub fn common_folder(files: &[PathBuf]) -> Result<PathBuf, String> {
    let folder = |path: &PathBuf| path.parent().unwrap_or(Path::new("")).to_owned();
    let mut common = files.first().map(folder).unwrap_or_default();
    if files.iter().all(|path| folder(path) == common) {
        return Ok(common);
    }
    let files = files.iter().map(|path| whole(path)).collect::<Result<Vec<_>, _>>()?;
    common = files.first().map(folder).unwrap_or_default();
    while !files.iter().all(|path| path.starts_with(&common)) {
        common.pop();
    }
    Ok(common)
}

/// The names of files as a script in `folder` reads them.
pub fn names_from(folder: &Path, files: &[PathBuf]) -> Result<Vec<String>, String> {
    let name = |path: &PathBuf| {
        if let Ok(below) = path.strip_prefix(folder)
            && below.components().all(|part| matches!(part, Component::Normal(_)))
        {
            return Ok(below.to_text());
        }
        let folder = whole(if folder == Path::new("") { Path::new(".") } else { folder })?;
        let below = whole(path)?.strip_prefix(&folder).map(|below| below.to_text());
        let outside = |_| format!("{} is not in {}, where the script may read files", path.to_text(), folder.to_text());
        below.map_err(outside)
    };
    files.iter().map(name).collect()
}

/// The path without links and `..`.
fn whole(path: &Path) -> Result<PathBuf, String> {
    path.canonicalize().map_err(|error| match error.kind() {
        std::io::ErrorKind::NotFound => format!("{}: {}", path.to_text(), inputs::files::MISSING),
        _ => format!("{}: {error}", path.to_text()),
    })
}
