//! Selects the folder for the files of a script: the one that the user names, or one in `out/` that no other script
//! uses. A project may have another folder in place of `out/`.

use std::iter::once;
use std::path::{Path, PathBuf};

use diagnostics::PathText;
use inputs::files::{InputRecord, UserFiles};
use script::Script;
use simulation::project::{OUT, ProjectError, ProjectFile};

use crate::manifest::{Manifest, Source};
use crate::recipe::Recipe;
use crate::unlisted;

#[derive(Clone, Debug)]
pub struct Place {
    /// The script that the files come from, if any.
    script: Option<PathBuf>,
    folders: Folders,
    /// Parent of the folders that are chosen automatically.
    out: Result<PathBuf, ProjectError>,
    recipe: Option<Recipe>,
}

#[derive(Clone, Debug)]
enum Folders {
    /// Named by the user; may be shared by several scripts.
    Named(PathBuf),
    /// The first of these names in `out/` that no other script uses.
    Free(Vec<String>),
}

impl Place {
    /// A folder for files that come from no script.
    pub fn folder(folder: PathBuf) -> Place {
        Place { script: None, folders: Folders::Named(folder), out: Ok(OUT.into()), recipe: None }
    }

    /// The folder named by the user. Without one it is `out/NAME`; if another script of that name uses it,
    /// `out/PARENT-NAME` with the name of the script's folder, then with the one above, and so on. `ending` is appended
    /// to the name.
    pub fn of_script(script: &Script, named: Option<&Path>, ending: &str) -> Place {
        let path = script.folder.join(&script.name);
        let path = path.canonicalize().or_else(|_| std::path::absolute(&path)).unwrap_or(path);
        let folders = match named {
            Some(folder) => Folders::Named(folder.to_path_buf()),
            None => Folders::Free(names(&path, &format!("{}{ending}", script.stem()))),
        };
        let out = ProjectFile::find(&UserFiles::real(), &script.folder).and_then(|project| project.output_folder());
        Place { script: Some(path), folders, out, recipe: None }
    }

    /// A copy of this place that also stores how to repeat the run.
    pub fn with_recipe(&self, recipe: Option<Recipe>) -> Place {
        Place { recipe, ..self.clone() }
    }

    /// The place for the files of an interrupted command: a part does not replace an earlier whole.
    pub fn for_interrupted(&self, source: &Source) -> Place {
        let folder = self.choose(source);
        if !folder.join(source.manifest).exists() {
            return self.clone();
        }
        Place { folders: Folders::Named(folder.join("interrupted")), ..self.clone() }
    }

    pub(crate) fn script_name(&self) -> Option<String> {
        Some(self.script.as_ref()?.file_name()?.to_string_lossy().into_owned())
    }

    pub(super) fn inputs(&self) -> Vec<PathBuf> {
        let read = InputRecord::command_inputs().into_values().map(|input| input.real);
        self.script.iter().cloned().chain(read).collect()
    }

    /// Whether files can be written there; the error is a sentence.
    pub fn check(&self) -> Result<(), String> {
        match &self.folders {
            Folders::Named(folder) => super::check_folder(folder),
            Folders::Free(names) => {
                super::check_folder(&self.out.as_ref().map_err(ToString::to_string)?.join(&names[0]))
            }
        }
    }

    /// Selects the folder for files of this source, depending on which are in use.
    pub fn choose(&self, source: &Source) -> PathBuf {
        let names = match &self.folders {
            Folders::Named(folder) => return folder.clone(),
            Folders::Free(names) => names,
        };
        let folder = |name: &str| self.out().join(name);
        let mut numbered = (2_u64..).map(|number| folder(&format!("{}-{number}", names[0])));
        let used = numbered.clone().take_while(|folder| folder.exists());
        let mine =
            |folder: &PathBuf| Manifest::read(folder, source.manifest).is_some_and(|list| self.owns(folder, &list));
        if let Some(mine) = names.iter().map(|name| folder(name)).chain(used).find(mine) {
            return mine;
        }
        let unlisted = |folder: &Path| source.files.iter().any(|name| unlisted::is_ours(folder, name));
        let free = |folder: &PathBuf| Manifest::read(folder, source.manifest).is_none();
        let first = once(folder(&names[0])).find(free);
        let later = names[1..].iter().map(|name| folder(name)).find(|folder| free(folder) && !unlisted(folder));
        // The numbers are unlimited, so a free folder is always found.
        first.or(later).or_else(|| numbered.find(|folder| free(folder) && !unlisted(folder))).unwrap_or_default()
    }

    /// A note about another script's files: in the folder with the plain name, which explains why another was chosen,
    /// or in the folder named by the user, where they are replaced.
    pub(super) fn note(&self, folder: &Path, source: &Source) -> Option<String> {
        let (usual, what) = match &self.folders {
            Folders::Named(folder) => (folder.clone(), "which are replaced".to_owned()),
            Folders::Free(names) => {
                (self.out().join(&names[0]), format!("so the files of this run are in {}", folder.to_text()))
            }
        };
        let list = Manifest::read(&usual, source.manifest).filter(|list| !self.owns(&usual, list))?;
        let owner = usual.join(list.script?);
        let owner = owner.canonicalize().unwrap_or(owner);
        Some(format!("{} has files of another script, {}, {what}", usual.to_text(), owner.to_text()))
    }

    /// The script as a manifest in the folder refers to it.
    pub(super) fn script_from(&self, folder: &Path) -> Option<String> {
        let script = self.script.as_ref()?;
        Some(relative(&folder.canonicalize().ok()?, script))
    }

    /// The same for the files that the script has read.
    pub(super) fn inputs_from(&self, folder: &Path) -> Vec<String> {
        let Ok(folder) = folder.canonicalize() else { return Vec::new() };
        let read =
            InputRecord::command_inputs().into_values().filter(|input| Some(&input.real) != self.script.as_ref());
        // The path of a file that did not exist at first, such as a new snapshot, is still as it was typed.
        let files = read.filter_map(|input| input.real.canonicalize().ok()).filter(|path| path.is_file());
        files.map(|path| relative(&folder, &path)).collect()
    }

    /// The run's recipe, with its paths relative to `folder`.
    pub(super) fn recipe_from(&self, folder: &Path) -> Option<Recipe> {
        let mut recipe = self.recipe.clone()?;
        let folder = folder.canonicalize().ok()?;
        for path in recipe.list_paths() {
            *path = relative(&folder, &path.canonicalize().or_else(|_| std::path::absolute(&*path)).ok()?).into();
        }
        Some(recipe)
    }

    /// A folder that the project may not name is never used: [`Place::check`] reports it.
    fn out(&self) -> &Path {
        self.out.as_deref().unwrap_or(Path::new(OUT))
    }

    fn owns(&self, folder: &Path, list: &Manifest) -> bool {
        self.script_from(folder) == list.script
    }
}

/// `NAME`, `PARENT-NAME`, `GRANDPARENT-PARENT-NAME` …
fn names(script: &Path, name: &str) -> Vec<String> {
    let parents = script.ancestors().skip(1).filter_map(Path::file_name);
    let longer = parents.scan(name.to_owned(), |name, parent| {
        *name = format!("{}-{name}", parent.to_string_lossy());
        Some(name.clone())
    });
    once(name.to_owned()).chain(longer).collect()
}

/// The relative path from a folder to a file, with `/` between the parts. Both are absolute.
pub fn relative(from: &Path, to: &Path) -> String {
    let common = from.components().zip(to.components()).take_while(|(a, b)| a == b).count();
    if common == 0 {
        return to.to_text();
    }
    let up = from.components().skip(common).map(|_| "..".to_owned());
    let down = to.components().skip(common).map(|part| part.as_os_str().to_string_lossy().into_owned());
    up.chain(down).collect::<Vec<_>>().join("/")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_folder_is_named_after_the_script_and_if_need_be_the_folders_above() {
        assert_eq!(names(Path::new("/home/labs/a.rhai"), "a"), ["a", "labs-a", "home-labs-a"]);
    }

    #[test]
    fn the_way_to_the_script_is_the_same_wherever_both_lie() {
        assert_eq!(relative(Path::new("/p/out/a"), Path::new("/p/labs/a.rhai")), "../../labs/a.rhai");
        assert_eq!(relative(Path::new("/p"), Path::new("/p/a.rhai")), "a.rhai");
    }
}
