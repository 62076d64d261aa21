//! Where an object is in the user's files, and where its remedy belongs.

use std::collections::BTreeMap;
use std::fmt::{self, Display, Formatter};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use change::manifest::subject;
use diagnostics::PathText;
use inputs::files::UserFiles;
use inputs::render::{EditedFile, Origin, Rendered, Tool};
use references::find_line;
use serde::Serialize;
use serde_json::Value;
use simulation::operators::MADE_BY;
use verdict::Subject;
use what_if::patch::{Action, Change};

use crate::chart_keys::find_usage;

/// A larger file is a saved cluster, in which the line of the object is enough. [bytes]
const MAX_SEARCHED: u64 = 1 << 20;

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Place {
    /// From the working directory.
    pub file: String,
    /// From 1.
    pub line: usize,
    /// The packed dependency of a chart that has the object. The line only installs it.
    #[serde(skip)]
    dependency: Option<String>,
}

/// One change of a remedy that was seen to work.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Fix {
    /// `deployment/web: 2 replicas instead of 1`
    pub description: String,
    /// The same without its object.
    #[serde(skip)]
    pub(crate) summary: String,
    /// `None` for more nodes.
    pub yaml: Option<String>,
    /// What to do with the YAML: `merge it into web.yaml:1`.
    pub belongs: String,
    /// The same change for a running cluster, if no manifest has the object.
    pub command: Option<String>,
}

/// The places of all objects of a check.
#[derive(Clone, Debug, Default)]
pub struct Places {
    origins: BTreeMap<Subject, Origin>,
    /// Of saved objects, patches, and charts that are not there.
    others: BTreeMap<Subject, Place>,
    /// For an object that an operator makes, its custom resource.
    makers: BTreeMap<Subject, Subject>,
    /// For a workload, its HorizontalPodAutoscaler.
    scalers: BTreeMap<Subject, Subject>,
    patches: Option<PathBuf>,
    /// The file and the line of each object in the base.
    earlier: BTreeMap<Subject, (PathBuf, usize)>,
    pub(crate) edited_files: Vec<Arc<EditedFile>>,
}

impl Place {
    pub fn new(file: &Path, line: usize) -> Self {
        Place { file: shown(file), line: line.max(1), dependency: None }
    }

    /// `line` is that of a field, if the file of the object has it.
    fn in_origin(origin: &Origin, line: Option<usize>) -> Self {
        let dependency = if origin.is_packed { origin.dependency.clone() } else { None };
        Place { dependency, ..Place::new(&origin.file, line.unwrap_or(origin.line)) }
    }

    pub(crate) fn read_line(&self) -> Option<String> {
        text_of(self.file.as_ref())?.lines().nth(self.line - 1).map(str::to_owned)
    }
}

impl Display for Place {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        match &self.dependency {
            Some(name) => write!(f, "{}:{} (dependency {name})", self.file, self.line),
            None => write!(f, "{}:{}", self.file, self.line),
        }
    }
}

impl Places {
    /// Adds files. Later ones win.
    pub fn add(&mut self, files: &Rendered) {
        self.edited_files.extend(files.edited_files.iter().cloned());
        for object in files.custom.iter().map(|custom| &custom.object).chain(&files.objects) {
            if object.value["metadata"]["uid"].is_null() {
                self.origins.insert(subject(&object.value), object.origin.clone());
            } else {
                self.others.insert(subject(&object.value), Place::new(&object.origin.file, object.origin.line));
            }
        }
        // An object may have several entries, and the place of its finding wins.
        for missing in files.unrendered.iter().chain(files.unrendered.iter().filter(|it| it.is_rejected())) {
            let (file, line) = missing.locate();
            let who = change::describe_unrendered(missing).who;
            if missing.is_rejected() {
                self.origins.remove(&who);
            }
            self.others.insert(who, Place::new(file, line));
        }
    }

    /// Adds the files before a change.
    pub fn add_base(&mut self, files: &Rendered) {
        self.earlier
            .extend(files.objects.iter().map(|it| (subject(&it.value), (it.origin.file.clone(), it.origin.line))));
    }

    /// The file and the first line of an object, before and after a change.
    pub(crate) fn find_origins(&self, who: &Subject) -> [Option<(&Path, usize)>; 2] {
        let earlier = self.earlier.get(who).or_else(|| self.earlier.get(self.makers.get(who)?));
        [earlier.map(|(file, line)| (&**file, *line)), self.origin(who).map(|origin| (&*origin.file, origin.line))]
    }

    /// Notes which of these objects an operator makes, and which have an autoscaler.
    pub fn add_relations(&mut self, objects: &[Value]) {
        let maker = |object: &Value| {
            let (kind, name) = object["metadata"]["annotations"][MADE_BY].as_str()?.split_once('/')?;
            let made = subject(object);
            Some((made.clone(), Subject { kind: kind.to_owned(), name: name.to_owned(), ..made }))
        };
        self.makers.extend(objects.iter().filter_map(maker));

        let target = |object: &Value| {
            let field = |name: &str| object["spec"]["scaleTargetRef"][name].as_str().map(str::to_owned);
            Some((Subject { kind: field("kind")?, name: field("name")?, ..subject(object) }, subject(object)))
        };
        self.scalers.extend(objects.iter().filter_map(target));
    }

    /// Adds a file of patches.
    pub fn add_patches(&mut self, file: &Path) {
        self.patches = Some(file.to_owned());
    }

    /// The place of an object: the line of the field with these keys if its file has it, and else its first line.
    pub(crate) fn of(&self, who: &Subject, keys: &[&str]) -> Option<Place> {
        let Some(origin) = self.origin(who) else { return self.others.get(who).cloned() };
        let field = keys.first().and_then(|_| find_line(&text_of(&origin.file)?, origin.line, keys));
        Some(Place::in_origin(origin, field))
    }

    /// The line of a field; if the file lacks it, that of the nearest field around it.
    pub(crate) fn of_nearest(&self, who: &Subject, keys: &[&str]) -> Option<Place> {
        let origin = self.origin(who)?;
        let text = text_of(&origin.file);
        let line = (1..=keys.len()).rev().find_map(|depth| find_line(text.as_ref()?, origin.line, &keys[..depth]));
        Some(Place::in_origin(origin, line))
    }

    /// The first line with this word, from the field with these keys on.
    pub(crate) fn of_word(&self, who: &Subject, keys: &[&str], word: &str) -> Option<Place> {
        let origin = self.origin(who)?;
        let text = text_of(&origin.file)?;
        let lines = (1..).zip(text.lines()).skip(find_line(&text, origin.line, keys)? - 1);
        let has_word = |line: &str| line.split(|c: char| !c.is_alphanumeric() && c != '-').any(|it| it == word);
        let (number, _) = lines.take_while(|(_, line)| !line.starts_with("---")).find(|(_, line)| has_word(line))?;
        Some(Place::in_origin(origin, Some(number)))
    }

    /// The place that sets the least number of a workload's pods.
    pub(crate) fn of_replicas(&self, who: &Subject) -> Option<Place> {
        let of_scaler = self.scalers.get(who).and_then(|scaler| self.of(scaler, &["spec", "minReplicas"]));
        of_scaler.or_else(|| self.of(who, &["spec", "replicas"]))
    }

    /// The place of a field in the file of patches.
    pub(crate) fn in_patches(&self, who: &Subject, keys: &[&str]) -> Option<Place> {
        let file = self.patches.as_ref()?;
        let text = text_of(file)?;
        let mut named = (1..).zip(text.lines()).filter(|(_, line)| line.contains(&who.name));
        named.find_map(|(number, _)| find_line(&text, number, keys)).map(|line| Place::new(file, line))
    }

    /// A change for the sake of `helped`, in the terms of the files.
    pub(crate) fn fix(&self, change: &Change, helped: &Subject) -> Fix {
        let object = change.object();
        let is_new = matches!(change.action, Action::Budget { .. });
        let origin = self.origin(if is_new { helped } else { &object });

        // A kustomization adds its prefix and its namespace afterwards.
        let yaml = match origin.filter(|origin| origin.tool == Tool::Kustomize) {
            Some(origin) => change.yaml(&origin.patch_name, origin.patch_namespace.as_deref()),
            None => change.yaml(&object.name, Some(&*object.namespace).filter(|it| !matches!(*it, "" | "default"))),
        };
        let belongs = match origin {
            _ if yaml.is_none() => "enlarge the pool of that node".to_owned(),
            None if is_new => "add it to the cluster".to_owned(),
            None => "merge it into the manifest of that object".to_owned(),
            Some(origin) => belongs(&change.action, origin),
        };
        let command = change.command().filter(|_| origin.is_none());
        let summary = if is_new { "a disruption budget".to_owned() } else { change.notes.join(", ") };
        Fix { description: change.description(), summary, yaml, belongs, command }
    }

    fn origin(&self, who: &Subject) -> Option<&Origin> {
        self.origins.get(who).or_else(|| self.origins.get(self.makers.get(who)?))
    }
}

fn belongs(action: &Action, origin: &Origin) -> String {
    let file = shown(&origin.remedy_file);
    let manifest = Place::new(&origin.file, origin.line);
    match (origin.tool, action) {
        (Tool::Kustomize, Action::Budget { .. }) => format!("save it as a file, and add that to `resources` in {file}"),
        (Tool::Kustomize, _) => format!("add it to `patches` in {file}"),
        (Tool::Helm, Action::Budget { .. }) => {
            format!("if {} has a budget, enable it in {file}; else add this template", name_chart(origin))
        }
        (Tool::Helm, Action::Delete(_)) if origin.is_packed => {
            format!("set the values in {file} that turn it off in {}", name_chart(origin))
        }
        (Tool::Helm, Action::Delete(_)) => format!("set the values in {file} that turn off {}", manifest.file),
        (Tool::Helm, Action::Edit { fields, .. }) => describe_edit_of_chart(fields, origin),
        (_, Action::Budget { .. }) => format!("add it to {file}"),
        (_, Action::Delete(_)) => format!("remove the object at {manifest}"),
        _ => format!("merge it into {manifest}"),
    }
}

fn name_chart(origin: &Origin) -> String {
    origin.dependency.as_ref().map_or_else(|| "the chart".to_owned(), |name| format!("the dependency {name}"))
}

/// Names the keys of the chart's values where its template shows them.
fn describe_edit_of_chart(fields: &Value, origin: &Origin) -> String {
    let values = shown(&origin.remedy_file);
    let quote = |names: &[String]| Vec::from_iter(names.iter().map(|name| format!("`{name}`"))).join(", ");
    if origin.is_packed {
        let fields = quote(&find_usage("", fields).other_fields);
        return format!("if {} has a value for {fields}, set it in {values}", name_chart(origin));
    }

    let template = shown(&origin.file);
    let mut usage = find_usage(text_of(&origin.file).as_deref().unwrap_or(""), fields);
    if let Some(dependency) = &origin.dependency {
        // All charts of a release share the values below `global`.
        for key in usage.keys.iter_mut().filter(|key| !key.starts_with("global.")) {
            *key = format!("{dependency}.{key}");
        }
    }

    let mut steps = Vec::new();
    if !usage.keys.is_empty() {
        steps.push(format!("set {} in {values}", quote(&usage.keys)));
    }
    if !usage.other_fields.is_empty() {
        steps.push(format!("let {template} render {}", quote(&usage.other_fields)));
    }
    steps.join(", and ")
}

fn shown(file: &Path) -> String {
    file.strip_prefix(".").unwrap_or(file).to_text()
}

/// A pipe cannot be read again.
fn text_of(file: &Path) -> Option<String> {
    let files = UserFiles::real().unrecorded();
    files.has_file(file).then(|| files.read_up_to(file, MAX_SEARCHED).ok())?
}
