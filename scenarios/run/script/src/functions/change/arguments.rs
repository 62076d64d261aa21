//! Reads the map of `apply_change`.

use std::sync::Arc;

use ::change::{Change, Proposal, Side};
use import::Saved;
use import::derive::{self, Derived, Prepared};
use inputs::files::Folder;
use inputs::render::{self, Rendered};
use serde_json::{Map, Value};
use simulation::hints::did_you_mean;
use simulation::session::Session;
use simulation::target::Target;

use crate::errors::Problem;
use crate::functions::render::read_options;
use crate::host::Host;
use crate::words::dedent;

const KEYS: [&str; 8] = ["manifests", "base", "delete", "patches", "namespace", "hooks", "assume_secrets", "prepared"];

pub(super) fn read_change(host: &Host, keys: &Map<String, Value>) -> Result<Change, Problem> {
    if let Some(key) = keys.keys().find(|key| !KEYS.contains(&key.as_str())) {
        let hint = did_you_mean(key, KEYS).unwrap_or_else(|| format!("its keys are {}", KEYS.join(", ")));
        return Err(Problem::new(format!("`apply_change` has no key `{key}`")).hint(hint));
    }
    if let Some(prepared) = read_text(keys, "prepared")? {
        if keys.len() > 1 {
            return Err(Problem::new("`prepared` contains a whole change, so it cannot be combined with other keys"));
        }
        return Change::from_json(prepared).map_err(|why| Problem::new(format!("`prepared` is damaged: {why}")));
    }
    if ["manifests", "base", "delete", "patches"].iter().all(|key| !keys.contains_key(*key)) {
        return Err(
            Problem::new("the change is empty").hint("name its files: apply_change(#{ manifests: \"deploy/\" })")
        );
    }

    let folder = host.files.folder(&host.options.overrides.folder);
    let cluster = ClusterFiles::read(host, &folder)?;
    let reader = Reader { folder, namespace: read_text(keys, "namespace")?, cluster: cluster.as_ref() };
    let proposal = reader.read_proposal(keys, host.session.as_ref().expect("the caller has checked it"))?;
    let mut change = match &cluster {
        Some(cluster) => cluster.prepare(proposal),
        None => proposal.as_written(),
    };

    if read_boolean(keys, "hooks")? == Some(false) {
        change.skip_hook_pods();
    }
    if read_boolean(keys, "assume_secrets")? == Some(true) && cluster.is_none() {
        change.provided.extend(import::missing_secrets(&change.manifests));
    }
    Ok(change)
}

fn read_boolean(keys: &Map<String, Value>, key: &str) -> Result<Option<bool>, Problem> {
    let wrong = |value: &Value| Problem::new(format!("`{key}` of `apply_change` must be true or false, not {value}"));
    keys.get(key).map(|value| value.as_bool().ok_or_else(|| wrong(value))).transpose()
}

fn read_text<'a>(keys: &'a Map<String, Value>, key: &str) -> Result<Option<&'a str>, Problem> {
    let wrong = || Problem::new(format!("`{key}` of `apply_change` must be a string"));
    keys.get(key).map(|value| value.as_str().ok_or_else(wrong)).transpose()
}

/// The files of a cluster that was saved, or derived from manifests. A change to it gets the same assumptions as in
/// `check`. They are read again, so that other scripts need not keep them in memory.
struct ClusterFiles {
    rendered: Rendered,
    saved: Arc<Saved>,
    options: derive::Options,
}

impl ClusterFiles {
    fn read(host: &Host, folder: &Folder) -> Result<Option<Self>, Problem> {
        let Some(keys) = host.cluster_keys.as_object().filter(|keys| keys.contains_key("from")) else {
            return Ok(None);
        };

        let (rendered, saved) = match &host.options.overrides.saved_cluster {
            Some(saved) => (Rendered::default(), saved.clone()),
            None => {
                let names = Vec::from_iter(list_items(&keys["from"]).iter().filter_map(Value::as_str));
                let rendered =
                    render::sources::render_in(folder, &names).map_err(|why| Problem::of(why.diagnostic()))?;
                let saved = render::sources::read_in(folder, &names).map_err(Problem::of)?;
                (rendered, Arc::new(saved))
            }
        };
        let options = simulation::spec::manifests::options(keys).map_err(Problem::new)?;
        let has_assumptions = host.cluster_keys["derive"] == true || !saved.objects.is_empty();
        Ok(has_assumptions.then_some(ClusterFiles { rendered, saved, options }))
    }

    fn prepare(&self, proposal: Proposal) -> Change {
        let derived = self.saved.objects.is_empty().then(|| Derived::of(&self.saved, &self.options));
        let installed = || Side::installed(&self.rendered, &self.saved, self.options.namespace.as_deref());
        let mut prepare =
            |base: &[Value], new: &[Value]| Prepared::of(&self.saved, derived.as_ref(), &self.options, base, new);
        proposal.prepare(&installed, &mut prepare).0
    }
}

struct Reader<'a> {
    folder: Folder,
    namespace: Option<&'a str>,
    cluster: Option<&'a ClusterFiles>,
}

impl Reader<'_> {
    fn read_proposal(&self, keys: &Map<String, Value>, session: &Session) -> Result<Proposal, Problem> {
        let sources = |key: &str| keys.get(key).map_or(&[][..], list_items);
        let options = render::Options::default();
        let base = keys.contains_key("base").then(|| self.render_all(sources("base"), &options)).transpose()?;
        let earlier = base.as_ref().or(self.cluster.map(|cluster| &cluster.rendered));
        let upgrading = earlier.map_or_else(|| options.clone(), |earlier| options.upgrading(earlier));

        let is_name = |source: &&Value| source.as_str().is_some_and(|text| self.is_object_name(text));
        let (names, files): (Vec<&Value>, Vec<&Value>) = sources("delete").iter().partition(is_name);

        let mut proposal = Proposal {
            base: base.map(|base| self.to_side(&base)).transpose()?,
            manifests: self.to_side(&self.render_all(sources("manifests"), &upgrading)?)?,
            deleted: self.to_side(&self.render_all(files, &options)?)?,
            ..Proposal::default()
        };
        for name in names.into_iter().filter_map(Value::as_str) {
            proposal.deleted.objects.push(self.find_object(session, name)?);
        }
        for source in sources("patches") {
            proposal.patches.extend(self.read_patches(source)?);
        }
        Ok(proposal)
    }

    fn render_all<'a>(
        &self,
        sources: impl IntoIterator<Item = &'a Value>,
        common: &render::Options,
    ) -> Result<Rendered, Problem> {
        let mut all = Rendered::default();
        for source in sources {
            all.append(self.render(source, common)?);
        }
        Ok(all)
    }

    fn render(&self, source: &Value, common: &render::Options) -> Result<Rendered, Problem> {
        let mut keys = match source {
            Value::String(text) if is_yaml(text) => {
                let rendered = render::of_text(&dedent(text)).map_err(|why| Problem::of(why.diagnostic()))?;
                if rendered.objects.is_empty() || !rendered.unrendered.is_empty() {
                    return Err(Problem::new(
                        "a manifest in the YAML text is missing apiVersion, kind or metadata.name",
                    ));
                }
                return Ok(rendered);
            }
            Value::Object(keys) => keys.clone(),
            other => Map::from_iter([("path".to_owned(), other.clone())]),
        };
        let Some(Value::String(path)) = keys.remove("path") else {
            let problem = Problem::new(format!("`apply_change` cannot read manifests from {source}"));
            return Err(problem.hint("write a path, YAML text, or #{ path: \"chart\", values: \"prod.yaml\" }"));
        };

        let mut options = read_options(&keys, "apply_change")?;
        options.namespace = options.namespace.or(self.namespace.map(str::to_owned));
        options.installed = common.installed.clone();
        render::all_for_script(&self.folder, &path, &options).map_err(|why| Problem::of(why.diagnostic()))
    }

    fn to_side(&self, rendered: &Rendered) -> Result<Side, Problem> {
        let Some(cluster) = self.cluster.filter(|_| !rendered.objects.is_empty()) else {
            return Ok(Side::as_written(rendered, self.namespace));
        };
        let saved = rendered.saved().map_err(Problem::new)?;
        Ok(Side::with_hidden_secrets(rendered, &saved, self.namespace.or(cluster.options.namespace.as_deref())))
    }

    fn is_object_name(&self, text: &str) -> bool {
        !is_yaml(text) && text.contains('/') && !self.folder.files.has(&self.folder.path.join(text))
    }

    /// The object that a text such as `shop:deployment/web` names, without the values of a Secret.
    fn find_object(&self, session: &Session, text: &str) -> Result<Value, Problem> {
        let target = Target::parse(text).map_err(|why| Problem::of(why.diagnostic()))?;
        let namespace = target.namespace.as_deref().or(self.namespace).unwrap_or("default");
        let missing = || Problem::new(format!("`delete` names neither a file nor an object of the cluster: {text}"));
        let (kind, name) = target.kind_and_name().ok_or_else(missing)?;

        let is_it = |object: &Value| {
            let metadata = &object["metadata"];
            metadata["name"] == name && metadata["namespace"].as_str().is_none_or(|own| own == namespace)
        };
        let object = session.objects(kind).map_err(|_| missing())?.into_iter().find(is_it).ok_or_else(missing)?;
        let metadata = serde_json::json!({"name": name, "namespace": object["metadata"]["namespace"]});
        Ok(serde_json::json!({"apiVersion": object["apiVersion"], "kind": object["kind"], "metadata": metadata}))
    }

    fn read_patches(&self, source: &Value) -> Result<Vec<Value>, Problem> {
        let text = match source.as_str() {
            Some(text) if is_yaml(text) => dedent(text),
            Some(path) => self.folder.read_manifest(path).map_err(|why| Problem::new(format!("{path}: {why}")))?,
            None => return Err(Problem::new("`patches` of `apply_change` takes paths or YAML text")),
        };
        ::change::read_patches(&text, self.namespace).map_err(|why| Problem::new(format!("in `patches`, {why}")))
    }
}

/// The elements of a list, or a single value.
fn list_items(value: &Value) -> &[Value] {
    value.as_array().map_or(std::slice::from_ref(value), Vec::as_slice)
}

/// Whether a text has manifests, and is no path.
fn is_yaml(text: &str) -> bool {
    text.contains('\n') || text.trim_start().starts_with('{')
}
