//! Questions that apply or delete objects. Each becomes a [`Change`], as in `check`.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use change::manifest::subject;
use change::{Change, Proposal, Side};
use diagnostics::PathText;
use import::Saved;
use inputs::files::UserFiles;
use inputs::render::{self, Rendered, Tool};
use serde_json::Value;
use simulation::saved_cluster;
use verdict::text::names;

use super::asked::{Asked, Question};
use super::workloads::objects;
use crate::error::QuestionError;
use crate::text::{SETTLE_AND_TRY, apply_change, literal};

/// Reads the manifests of a change.
#[derive(Clone, Debug, Default)]
pub struct ChangeReader {
    /// For charts.
    pub rendering: render::Options,
    /// The cluster's namespace for objects that name none. That of `rendering` wins.
    pub usual_namespace: Option<String>,
    /// Whether `apply` may name a file that only the folder of its script has.
    pub(crate) allows_missing_file: bool,
}

/// A question about a change, before the change is prepared for its cluster.
pub(crate) struct ChangeQuestion {
    pub proposal: Proposal,
    /// Its only file, if a script could read that without any tool, with the namespace of the question.
    plain_file: Option<(PathBuf, Option<String>)>,
}

impl ChangeReader {
    pub(super) fn in_namespace(&self, namespace: Option<&str>) -> Self {
        ChangeReader { rendering: self.rendering.clone().in_namespace(namespace), ..self.clone() }
    }

    /// The objects of files, folders, kustomizations, charts or standard input.
    pub fn read_side(&self, paths: &[PathBuf]) -> Result<Side, QuestionError> {
        if paths.is_empty() {
            return Ok(Side::default());
        }
        // These files only name objects, so one that cannot be built is an error in the question.
        let mut reader = self.clone();
        reader.rendering.changed_cluster = None;
        self.to_side(&reader.render(paths)?)
    }

    /// The same for files that are rendered already.
    pub fn to_side(&self, rendered: &Rendered) -> Result<Side, QuestionError> {
        rendered.expect_usual_sizes().map_err(|why| QuestionError::Unreadable(why.to_string()))?;
        let saved = rendered.saved().map_err(QuestionError::Unreadable)?;
        let namespace = self.rendering.namespace.as_deref().or(self.usual_namespace.as_deref());
        Ok(Side::with_hidden_secrets(rendered, &saved, namespace))
    }

    fn render(&self, paths: &[PathBuf]) -> Result<Rendered, QuestionError> {
        render::one(&UserFiles::real(), paths, &self.rendering)
            .map_err(|why| QuestionError::Unreadable(why.to_string()))
    }

    pub(super) fn apply(&self, path: &str) -> Result<ChangeQuestion, QuestionError> {
        let path = Path::new(path);
        let plain_file = (path.to_owned(), self.rendering.namespace.clone());
        if self.allows_missing_file && !saved_cluster::is_standard_input(path) && !UserFiles::real().has(path) {
            return Ok(ChangeQuestion { proposal: Proposal::default(), plain_file: Some(plain_file) });
        }

        let rendered = self.render(&[path.into()])?;
        let proposal = Proposal { manifests: expect_objects(self.to_side(&rendered)?, path)?, ..Proposal::default() };

        let is_file = !saved_cluster::is_standard_input(path) && UserFiles::real().has_file(path);
        let is_plain = |it: &render::Object| {
            it.origin.tool == Tool::Plain && it.origin.delivery.is_none() && it.value["kind"] != "Secret"
        };
        let is_plain_file = is_file && !rendered.has_saved_cluster() && rendered.objects.iter().all(is_plain);
        Ok(ChangeQuestion { proposal, plain_file: is_plain_file.then_some(plain_file) })
    }

    pub(super) fn delete_file(&self, path: &str) -> Result<ChangeQuestion, QuestionError> {
        Ok(ChangeQuestion::deleting(expect_objects(self.read_side(&[path.into()])?, Path::new(path))?))
    }
}

impl ChangeQuestion {
    fn deleting(objects: Side) -> Self {
        let proposal = Proposal { deleted: objects, ..Proposal::default() };
        ChangeQuestion { proposal, plain_file: None }
    }

    pub(super) fn deleting_named(
        saved: &Saved,
        words: &[&str],
        namespace: Option<&str>,
    ) -> Result<Self, QuestionError> {
        let mut side = Side::default();
        side.objects = find_objects(saved, words, namespace)?;
        Ok(ChangeQuestion::deleting(side))
    }

    /// `prepare` makes the change for the cluster, and says what it assumes.
    pub fn finish(self, prepare: impl FnOnce(Proposal) -> (Change, Vec<String>)) -> Asked {
        let texts = |objects: &[Value]| BTreeSet::from_iter(objects.iter().map(Value::to_string));
        let written = texts(&self.proposal.manifests.objects);
        let (change, assumed) = prepare(self.proposal);

        // A script reads a plain file itself, so that the file can be edited. Anything else is put into the script.
        let is_as_written =
            change.not_judged.is_empty() && change.objections.is_empty() && written == texts(&change.manifests);
        let mut asked = ask_about(&change);
        if let Some((file, namespace)) = self.plain_file.filter(|_| is_as_written) {
            let namespace = namespace.map(|name| format!(", namespace: {}", literal(&name))).unwrap_or_default();
            asked.question.steps = format!("apply_change(#{{ manifests: file{namespace} }});\n{SETTLE_AND_TRY}");
            asked.question.files = vec![file];
        }
        asked.question.assumed = assumed;
        asked
    }
}

/// The question that applies a change, and lets the cluster settle.
pub fn ask_about(change: &Change) -> Asked {
    let question = Question { steps: apply_change(change) + SETTLE_AND_TRY, ..Question::default() };
    Asked { is_change: true, ..question.into() }
}

/// An error if the files of `path` have nothing at all, as after a typing error or a failed program.
pub fn expect_objects(side: Side, path: &Path) -> Result<Side, QuestionError> {
    if side.is_empty() { Err(no_objects(path)) } else { Ok(side) }
}

pub(super) fn no_objects(path: &Path) -> QuestionError {
    QuestionError::Unreadable(format!("{}: no Kubernetes objects found", path.to_text()))
}

/// The objects of a cluster that words such as `pdb/web` name.
pub fn find_objects(saved: &Saved, words: &[&str], namespace: Option<&str>) -> Result<Vec<Value>, QuestionError> {
    Ok(objects(saved, words, namespace)?.into_iter().cloned().collect())
}

/// The line about objects that are to be deleted, and that the cluster does not have.
pub fn describe_absent<'a>(saved: &Saved, objects: impl Iterator<Item = &'a Value>) -> Option<String> {
    let mut objects = objects.peekable();
    objects.peek()?;

    let known = BTreeSet::from_iter(saved.objects.iter().map(subject));
    let absent = objects.map(subject).filter(|who| !known.contains(who));
    let absent = names(absent.map(|who| format!("{}/{}", who.kind.to_lowercase(), who.name)));
    (!absent.is_empty()).then(|| {
        format!("not deleted, as the saved cluster lacks them: {absent}; use -n if they are in another namespace")
    })
}
