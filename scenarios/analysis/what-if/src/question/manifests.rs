//! Questions about manifests in files: they are applied or deleted.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use import::Saved;
use serde_json::{Value, json};
use simulation::files::UserFiles;
use simulation::outcome::verdict::text::names;
use simulation::saved_cluster;

use super::asked::Question;
use super::workloads::{deletion, objects};
use crate::error::QuestionError;
use crate::text::{SETTLE, literal};

/// Fields of `metadata` that belong to one stored object, and that a manifest made from one may still have.
const STORED: [&str; 5] = ["uid", "resourceVersion", "creationTimestamp", "generation", "managedFields"];

/// The objects of files, folders, kustomizations or standard input, without the values of Secrets.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Manifests {
    /// Namespaces and definitions first.
    pub objects: Vec<Value>,
    /// Lines about what the files have and `objects` lack.
    pub left_out: Vec<String>,
    /// Whether some were saved from a cluster, and so had a version that the copy does not know.
    is_exported: bool,
}

impl Manifests {
    /// Objects without a namespace get `namespace`, if there is one.
    pub fn read(paths: &[PathBuf], namespace: Option<&str>) -> Result<Self, QuestionError> {
        if paths.is_empty() {
            return Ok(Manifests::default());
        }
        let saved = saved_cluster::read_change(&UserFiles::real(), paths).map_err(QuestionError::Unreadable)?;
        let inferred: BTreeSet<_> = saved.supposed.iter().map(|it| (&*it.kind, &*it.namespace, &*it.name)).collect();
        let given = saved.objects.iter().chain(&saved.manifests).filter(|it| !inferred.contains(&identity(it)));
        let mut objects: Vec<Value> = given.cloned().collect();
        for object in &mut objects {
            if let Some(metadata) = object["metadata"].as_object_mut() {
                metadata.retain(|field, _| !STORED.contains(&&**field));
                if let Some(namespace) = namespace {
                    metadata.entry("namespace").or_insert(namespace.into());
                }
            }
        }
        let is_first = |it: &Value| it["kind"] == "Namespace" || it["kind"] == "CustomResourceDefinition";
        let (first, rest): (Vec<Value>, Vec<Value>) = objects.into_iter().partition(is_first);
        // A README beside the manifests is no part of the change.
        let left_out = saved.left_out.iter().filter(|it| it.what != "file" || it.is_unreadable());
        let left_out = left_out.map(|it| format!("the change is without {}: {}", it.what, it.reason));
        Ok(Manifests {
            objects: [first, rest].concat(),
            left_out: left_out.collect(),
            is_exported: !saved.objects.is_empty(),
        })
    }

    /// The objects of a saved cluster that words such as `pdb/web` name.
    pub fn named(saved: &Saved, words: &[&str], namespace: Option<&str>) -> Result<Self, QuestionError> {
        Ok(Manifests {
            objects: objects(saved, words, namespace)?.into_iter().cloned().collect(),
            ..Manifests::default()
        })
    }

    /// An error if the files of `path` have nothing at all, as after a typing error or a failed program.
    pub fn not_empty(self, path: &Path) -> Result<Self, QuestionError> {
        match self.objects.is_empty() && self.left_out.is_empty() {
            true => Err(QuestionError::Unreadable(format!("{}: no Kubernetes objects found", path.display()))),
            false => Ok(self),
        }
    }

    /// The line about those that are to be deleted, and that the cluster does not have.
    pub fn not_in(&self, saved: &Saved) -> Option<String> {
        let known: BTreeSet<_> = saved.objects.iter().map(identity).collect();
        let is_known = |&(kind, namespace, name): &(&str, &str, &str)| {
            let usual = if namespace.is_empty() { "default" } else { namespace };
            [usual, ""].into_iter().any(|namespace| known.contains(&(kind, namespace, name)))
        };
        let missing = self.objects.iter().map(identity).filter(|object| !is_known(object));
        let missing = names(missing.map(|(kind, _, name)| format!("{}/{name}", kind.to_lowercase())));
        (!missing.is_empty())
            .then(|| format!("not deleted, as the saved cluster lacks them: {missing}; -n names their namespace"))
    }

    /// Those that `others` do not have.
    pub fn without(mut self, others: &Manifests) -> Self {
        let key = |object: &Value| {
            let (kind, namespace, name) = identity(object);
            [kind, if namespace.is_empty() { "default" } else { namespace }, name].map(str::to_owned)
        };
        let kept: BTreeSet<_> = others.objects.iter().map(key).collect();
        self.objects.retain(|object| !kept.contains(&key(object)));
        self
    }

    /// The statement that applies them.
    pub fn applied(&self) -> String {
        if self.objects.is_empty() {
            return String::new();
        }
        format!(
            "apply({});\n",
            literal(&json!({"apiVersion": "v1", "kind": "List", "items": self.objects}).to_string())
        )
    }

    /// The statements that delete them.
    pub fn deleted(&self) -> String {
        self.objects.iter().rev().map(deletion).collect()
    }
}

/// Kind, namespace and name; the namespace may be empty.
pub fn identity(object: &Value) -> (&str, &str, &str) {
    let [kind, namespace, name] = [&object["kind"], &object["metadata"]["namespace"], &object["metadata"]["name"]]
        .map(|field| field.as_str().unwrap_or_default());
    (kind, namespace, name)
}

pub(super) fn apply(path: &str, namespace: Option<&str>) -> Result<Question, QuestionError> {
    let (files, path) = (UserFiles::real(), Path::new(path));
    let read = || Manifests::read(&[path.into()], namespace);
    // A script reads a file of manifests itself, so that it can be edited. Everything else becomes part of the script.
    let is_exported = || files.has_file(path) && read().is_ok_and(|manifests| manifests.is_exported);
    if !saved_cluster::is_standard_input(path) && !files.has_folder(path) && !is_exported() {
        let namespace = namespace.map(|name| format!(" + {}", literal(&format!(" -n {}", command_line::quoted(name)))));
        let steps = format!("kubectl(`apply -f \"${{file}}\"`{});\n{SETTLE}", namespace.unwrap_or_default());
        return Ok(Question { steps, files: vec![path.into()], ..Question::default() });
    }
    let manifests = read()?.not_empty(path)?;
    Ok(Question { steps: manifests.applied() + SETTLE, assumed: manifests.left_out, ..Question::default() })
}

pub(super) fn delete(saved: &Saved, path: &str, namespace: Option<&str>) -> Result<Question, QuestionError> {
    let manifests = Manifests::read(&[path.into()], namespace)?.not_empty(Path::new(path))?;
    let assumed = manifests.not_in(saved).into_iter().chain(manifests.left_out.iter().cloned()).collect();
    Ok(Question { steps: manifests.deleted() + SETTLE, assumed, ..Question::default() })
}
