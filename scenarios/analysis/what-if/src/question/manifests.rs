//! Questions about manifests in files: they are applied or deleted.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use import::{LeftOut, Saved};
use inputs::files::UserFiles;
use inputs::render::{self, Rendered, Tool};
use serde_json::{Value, json};
use simulation::saved_cluster::{self, Prepared};
use verdict::Subject;
use verdict::coverage::Unjudged;
use verdict::text::names;

use super::asked::Question;
pub(crate) use super::workloads::deletion;
use super::workloads::objects;
use crate::error::QuestionError;
use crate::judging::{also_at_minimum, not_judged, unrendered};
use crate::text::{SETTLE_AND_TRY, kubectl, literal};

/// Fields of `metadata` that belong to one stored object, and that a manifest made from one may still have.
const STORED: [&str; 5] = ["uid", "resourceVersion", "creationTimestamp", "generation", "managedFields"];
/// `kubectl apply` keeps a manifest in an annotation, which has room for 256 KiB after escaping. [bytes]
const MAX_CLIENT_SIDE: usize = 100_000;

/// The objects of files, folders, kustomizations or standard input, without the values of Secrets.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Manifests {
    /// Namespaces and definitions first.
    pub objects: Vec<Value>,
    /// Lines about what the files have and `objects` lack.
    pub left_out: Vec<String>,
    /// Whether some were saved from a cluster, and so had a version that the copy does not know.
    is_exported: bool,
    /// Whether a tool has made them from other files.
    is_rendered: bool,
    /// Custom resources whose definition the files lack.
    undefined: Vec<Value>,
    /// Charts that are not there, unless a base has the same.
    unrendered: Vec<Unjudged>,
}

impl Manifests {
    /// Objects without a namespace get `namespace`, if there is one.
    pub fn read(paths: &[PathBuf], namespace: Option<&str>) -> Result<Self, QuestionError> {
        Manifests::render(paths, &render::Options::default().in_namespace(namespace))
    }

    /// The same with values for charts.
    #[doc(hidden)]
    pub fn render(paths: &[PathBuf], options: &render::Options) -> Result<Self, QuestionError> {
        if paths.is_empty() {
            return Ok(Manifests::default());
        }
        let namespace = options.namespace.as_deref();
        let files = render::one(&UserFiles::real(), paths, options);
        Manifests::of(&files.map_err(|error| QuestionError::Unreadable(error.to_string()))?, namespace)
    }

    /// The same for files that are rendered already.
    #[doc(hidden)]
    pub fn of(files: &Rendered, namespace: Option<&str>) -> Result<Self, QuestionError> {
        let saved = files.saved().map_err(QuestionError::Unreadable)?;
        let inferred: BTreeSet<_> = saved.supposed.iter().map(|it| (&*it.kind, &*it.namespace, &*it.name)).collect();
        let given = saved.objects.iter().chain(&saved.manifests).filter(|it| !inferred.contains(&identity(it)));
        let is_first = |it: &Value| it["kind"] == "Namespace" || it["kind"] == "CustomResourceDefinition";
        let (first, rest): (Vec<Value>, Vec<Value>) = given.map(|it| as_manifest(it, namespace)).partition(is_first);

        // A README beside the manifests is no part of the change.
        let is_no_object = |it: &&LeftOut| ["file", render::UNRENDERED, render::NOTE].contains(&&*it.what);
        let left_out = saved.left_out.iter().filter(|it| !is_no_object(it) && !it.is_undefined());
        let left_out = left_out.map(|it| format!("the change is without {}: {}", it.what, it.reason));
        Ok(Manifests {
            objects: [first, rest].concat(),
            left_out: left_out.chain(files.notes.iter().cloned()).collect(),
            undefined: saved.undefined.iter().map(|object| as_manifest(object, namespace)).collect(),
            unrendered: files.unrendered.iter().filter(|it| it.is_changed).map(unrendered).collect(),
            is_exported: !saved.objects.is_empty(),
            is_rendered: files.objects.iter().any(|it| it.origin.tool != Tool::Plain || it.origin.delivery.is_some()),
        })
    }

    /// The objects, with the custom resources whose definition is elsewhere.
    #[doc(hidden)]
    pub fn all(&self) -> Vec<Value> {
        [self.objects.as_slice(), &self.undefined].concat()
    }

    /// The statements that name the parts of their change that cannot be tried.
    #[doc(hidden)]
    pub fn not_judged(&self, prepared: &Prepared) -> String {
        not_judged(&Vec::from_iter(prepared.inert.iter().map(Unjudged::from).chain(self.unrendered.iter().cloned())))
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
        if self == Manifests::default() {
            return Err(QuestionError::Unreadable(format!("{}: no Kubernetes objects found", path.display())));
        }
        Ok(self)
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

    /// The statements that apply them.
    pub fn applied(&self) -> String {
        let statement = |objects: &[Value]| {
            let list = literal(&json!({"apiVersion": "v1", "kind": "List", "items": objects}).to_string());
            if is_large(&objects[0]) {
                format!("kubectl(\"apply --server-side --force-conflicts -f -\", {list});\n")
            } else {
                format!("apply({list});\n")
            }
        };
        self.objects.chunk_by(|a, b| is_large(a) == is_large(b)).map(statement).collect()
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

/// The object of a manifest, as findings name it.
pub fn subject(object: &Value) -> Subject {
    let (kind, namespace, name) = identity(object);
    let built_in = object["apiVersion"].as_str().and_then(|version| import::built_in(version, kind));
    let namespace = match built_in {
        Some(kind) if !kind.namespaced() => "",
        _ if namespace.is_empty() => "default",
        _ => namespace,
    };
    Subject { kind: kind.to_owned(), namespace: namespace.to_owned(), name: name.to_owned() }
}

/// A rollout of workloads that changes nothing else. Unlike `kubectl rollout restart`, it takes a paused one too.
pub fn restart(workloads: &BTreeSet<Subject>) -> Question {
    let patch = json!({"spec": {"template": {"metadata": {"annotations": {"restarted": "true"}}}}}).to_string();
    let one =
        |who: &Subject| kubectl(&["patch", &who.kind.to_lowercase(), &who.name, "-n", &who.namespace, "-p", &patch]);
    let steps = workloads.iter().map(one).collect::<String>() + SETTLE_AND_TRY;
    Question { steps: also_at_minimum(&steps), ..Question::default() }
}

fn as_manifest(object: &Value, namespace: Option<&str>) -> Value {
    let mut manifest = object.clone();
    if let Some(metadata) = manifest["metadata"].as_object_mut() {
        metadata.retain(|field, _| !STORED.contains(&&**field));
        if let Some(namespace) = namespace {
            metadata.entry("namespace").or_insert(namespace.into());
        }
    }
    manifest
}

fn is_large(object: &Value) -> bool {
    object.to_string().len() > MAX_CLIENT_SIDE
}

/// Gives the manifests before and after a change as the cluster gets them.
pub(crate) type Prepare<'a> = &'a mut dyn FnMut(&[Value], &[Value]) -> Prepared;

pub(super) fn apply(path: &str, options: &render::Options, prepare: Prepare<'_>) -> Result<Question, QuestionError> {
    let namespace = options.namespace.as_deref();
    let path = Path::new(path);
    let files = UserFiles::real();
    let is_file = !saved_cluster::is_standard_input(path) && !files.has_folder(path) && !render::is_chart(&files, path);
    let manifests = match Manifests::render(&[path.into()], options).and_then(|all| all.not_empty(path)) {
        // kubectl says what is wrong with it.
        Err(_) if is_file => return Ok(apply_file(path, namespace)),
        read => read?,
    };
    let written = manifests.all();
    let prepared = prepare(&[], &written);
    let remarks = manifests.not_judged(&prepared);

    // A script reads a file itself, so that it can be edited. Everything else becomes part of the script.
    let texts = |objects: &[Value]| BTreeSet::from_iter(objects.iter().map(Value::to_string));
    let is_plain = !manifests.is_exported && !manifests.is_rendered && !written.iter().any(is_large);
    if is_file && is_plain && remarks.is_empty() && texts(&written) == texts(&prepared.change) {
        return Ok(apply_file(path, namespace));
    }

    let applied = Manifests { objects: prepared.change, ..Manifests::default() }.applied();
    let assumed = [manifests.left_out, prepared.assumed].concat();
    Ok(Question { steps: [&applied, &remarks, SETTLE_AND_TRY].concat(), assumed, ..Question::default() })
}

fn apply_file(path: &Path, namespace: Option<&str>) -> Question {
    let namespace = namespace.map(|name| format!(" + {}", literal(&format!(" -n {}", command_line::quoted(name)))));
    let steps = format!("kubectl(`apply -f \"${{file}}\"`{});\n{SETTLE_AND_TRY}", namespace.unwrap_or_default());
    Question { steps, files: vec![path.into()], ..Question::default() }
}

pub(super) fn delete(
    saved: &Saved,
    path: &str,
    options: &render::Options,
    prepare: Prepare<'_>,
) -> Result<Question, QuestionError> {
    let manifests = Manifests::render(&[path.into()], options)?.not_empty(Path::new(path))?;
    let prepared = prepare(&manifests.all(), &[]);
    let remarks = manifests.not_judged(&prepared);

    let manifests = Manifests { objects: prepared.base, ..manifests };
    let assumed = manifests.not_in(saved).into_iter().chain(manifests.left_out.iter().cloned()).collect();
    Ok(Question { steps: [&manifests.deleted(), &remarks, SETTLE_AND_TRY].concat(), assumed, ..Question::default() })
}
