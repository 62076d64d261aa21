//! Replaces the objects of Flux and Argo CD by what they deploy, which may be more such objects.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use host_files::revision::FETCHED;
use serde_json::{Value, json};

use super::error::RenderError;
use super::release::Release;
use super::remote::Remote;
use super::rendered::{Delivery, Object, Rendered, Unrendered};
use super::tree::{Tree, digest, join};
use super::{application_set, argo, flux};

/// Maximum number of objects that are followed: a chart can make new ones without end.
const MAX_FOLLOWED: usize = 2_000;

type Follow = fn(&mut Following<'_>) -> Result<Rendered, RenderError>;

/// Group, kind, the fields of which the spec must have one, and how it is followed. Releases come last, because the
/// others may bring their values.
const FOLLOWED: [(&str, &str, &[&str], Follow); 4] = [
    ("kustomize.toolkit.fluxcd.io", "Kustomization", &["sourceRef"], flux::kustomization),
    ("argoproj.io", "ApplicationSet", &["template"], application_set::applications),
    ("argoproj.io", "Application", &["source", "sources"], argo::application),
    ("helm.toolkit.fluxcd.io", "HelmRelease", &["chart", "chartRef"], flux::release),
];

/// An object that is being followed.
pub(super) struct Following<'a> {
    pub tree: &'a mut Tree,
    pub object: &'a Object,
    /// What it may refer to: the objects that are deployed with it, and then those of other folders.
    pub known: [&'a [Object]; 2],
    /// Notes and unused inputs.
    pub found: Rendered,
}

/// Where an object takes its files from.
pub(super) struct Repository<'a> {
    /// Empty if it is unknown.
    pub url: &'a str,
    pub revision: &'a Value,
    /// Whether it is certain to be the one that has the object.
    pub is_own: bool,
}

/// Its row in [`FOLLOWED`].
pub(super) fn rank(object: &Object) -> Option<usize> {
    row(&object.value).filter(|_| !object.is_unread)
}

fn row(object: &Value) -> Option<usize> {
    FOLLOWED.iter().position(|(group, kind, fields, _)| {
        object["kind"] == *kind
            && api::json::text(object, "/apiVersion").split('/').next() == Some(group)
            && fields.iter().any(|field| !object["spec"][field].is_null())
    })
}

/// Whether it is an object of Flux or Argo CD that is followed.
pub fn deploys_others(object: &Value) -> bool {
    row(object).is_some()
}

/// Whether an object only tells Flux or Argo CD what to deploy.
pub(super) fn is_instruction(object: &Object) -> bool {
    rank(object).is_some() || flux::is_source(object) || object.identity()[..2] == ["argoproj.io", "AppProject"]
}

pub(super) fn follow(tree: &mut Tree, rendered: &mut Rendered, others: &[Object]) -> Result<(), RenderError> {
    let mut open: Vec<Object> = rendered.objects.iter().filter(|it| rank(it).is_some()).cloned().collect();
    let mut seen = BTreeSet::new();
    while let Some(next) = (0..open.len()).min_by_key(|at| (rank(&open[*at]), flux::urgency(&open[*at]))) {
        let object = open.remove(next);
        if !seen.insert(digest([object.title(), object.value["spec"].to_string()])) {
            continue;
        }
        if seen.len() > MAX_FOLLOWED {
            return Err(RenderError::Unsupported(format!(
                "there are more than {MAX_FOLLOWED} Flux and Argo CD objects to follow"
            )));
        }
        let deployed = deployed_by(tree, &object, [&rendered.objects, others])?;

        // A folder that deploys itself counts as it is deployed, with patches and variables.
        let files: BTreeSet<_> =
            deployed.objects.iter().map(|it| (&it.origin.file, it.origin.line, it.kind())).collect();
        let stays = |it: &Object| {
            it.origin.delivery.is_some() || !files.contains(&(&it.origin.file, it.origin.line, it.kind()))
        };
        rendered.objects.retain(stays);
        open.retain(stays);

        open.extend(deployed.objects.iter().filter(|it| rank(it).is_some()).cloned());
        rendered.append(deployed);
    }
    Ok(())
}

fn deployed_by(tree: &mut Tree, object: &Object, known: [&[Object]; 2]) -> Result<Rendered, RenderError> {
    let (group, .., follow) = FOLLOWED[rank(object).expect("only these are followed")];
    let mark = tree.log.len();
    tree.depend_on(&json!([object.title(), without_schedule(&object.value["spec"])]));

    let mut following = Following { tree, object, known, found: Rendered::default() };
    let mut deployed = match follow(&mut following) {
        Ok(deployed) => deployed,
        Err(error) if error.is_fatal() => return Err(RenderError::unreadable(&object.origin.file, error)),
        Err(error) => {
            let obstacles = following.found.obstacles;
            tree.has_unknown_generator |= object.kind() == "ApplicationSet";
            let unrendered = vec![Unrendered::of(object, &error, tree.digest_since(mark))];
            return Ok(Rendered { unrendered, obstacles, ..Rendered::default() });
        }
    };
    deployed.append(following.found);

    let release = Release::described_by(object);
    for inner in &mut deployed.objects {
        inner.origin.release = release.clone();
        inner.origin.delivery = Some(if group == "argoproj.io" { Delivery::ArgoCd } else { Delivery::Flux });
        inner.group = object.title();
    }
    Ok(deployed)
}

/// A spec without the fields that only say when and how often it is carried out.
pub(super) fn without_schedule(spec: &Value) -> Value {
    const SCHEDULE: [&str; 9] =
        ["interval", "retryInterval", "timeout", "dependsOn", "install", "upgrade", "test", "syncPolicy", "project"];
    let fields = spec.as_object().into_iter().flatten().filter(|(field, _)| !SCHEDULE.contains(&field.as_str()));
    fields.map(|(field, value)| (field.clone(), value.clone())).collect()
}

impl Following<'_> {
    /// Notes what may keep the tool from deploying the object. `why` must not name the object itself.
    pub fn add_obstacle(&mut self, why: String) {
        let obstacle = Unrendered::of(self.object, &RenderError::Unsupported(why.clone()), digest([why]));
        self.found.obstacles.push(Unrendered { may_have_pods: false, ..obstacle });
    }

    /// The root of a repository that has `path`: one that was downloaded, or the one around the object.
    pub fn root_of(&mut self, repository: &Repository<'_>, path: &str) -> Result<PathBuf, RenderError> {
        let tree = &mut *self.tree;
        let Repository { url, revision, is_own } = *repository;
        let name = repository_name(url);
        let remotes = remotes(tree);
        let is_other = !name.is_empty() && !is_own && !remotes.contains(&name);
        let has_path =
            |tree: &Tree, root: &Path| join(root, path).starts_with(root) && tree.files.has(&join(root, path));

        let remote = select_revision(revision).map(|revision| Remote::repository(url, &revision)).filter(|_| is_other);
        if let Some(root) = remote.as_ref().and_then(|remote| remote.find_fetched(tree)) {
            let missing = || RenderError::Unsupported(format!("{url} has no path {path}"));
            return has_path(tree, &root).then_some(root).ok_or_else(missing);
        }

        // Without its history, or within another one, the repository may begin in any folder above the object.
        let file = tree.unshown(&self.object.origin.file);
        let may_be_own = !is_other || remotes.is_empty();
        let mut roots: Vec<&Path> =
            file.ancestors().skip(1).filter(|it| it.starts_with(&tree.root) && may_be_own).collect();
        let clone = tree.root.join(FETCHED).join("repositories").join(&name);
        roots.extend((!name.is_empty()).then_some(&*clone));
        let Some(root) = roots.into_iter().rfind(|root| has_path(tree, root)) else {
            return Err(match remote {
                Some(remote) => tree.ask_to_fetch(format!("the repository {remote}"), remote),
                None => RenderError::NotOnDisk { what: format!("its path {path}"), is_remote: false },
            });
        };
        tree.open(&tree.root.clone());

        if !name.is_empty() {
            let place = if root == tree.root { "this repository".into() } else { tree.shown(root) };
            self.found.note(format!(
                "{url} is assumed to have the content of {}, whichever revision is requested",
                place.display()
            ));
        }
        let why = RenderError::Unsupported(
            "it asks for another revision, but wavetank reads only the files on disk".to_owned(),
        );
        let input = digest([self.object.title(), pinned_revision(revision)]);
        self.found.unused.push(Unrendered::of(self.object, &why, input));
        Ok(root.to_owned())
    }
}

/// The name by which git fetches a revision of Argo CD, or the `ref` of Flux. `None` for a range of versions.
fn select_revision(revision: &Value) -> Option<String> {
    let name = match revision.as_object() {
        Some(fields) if fields.contains_key("semver") && !fields.contains_key("commit") => return None,
        Some(fields) => ["commit", "name", "tag", "branch"].iter().find_map(|field| fields.get(*field)),
        None => Some(revision).filter(|name| !name.is_null()),
    };
    Some(name.map_or(String::new(), api::json::scalar)).filter(|name| !name.contains(['*', '^', '~', '<', '>', ' ']))
}

/// Empty for the main branch, however it is written.
fn pinned_revision(revision: &Value) -> String {
    let parts = revision.as_object().map_or(vec![revision], |reference| reference.values().collect());
    let names = parts.into_iter().filter(|part| !part.is_null()).map(api::json::scalar);
    names.filter(|name| !["HEAD", "main", "master"].contains(&name.as_str())).collect()
}

/// The last part of a URL, which a fork has too.
fn repository_name(url: &str) -> String {
    let last = url.trim_end_matches('/').rsplit(['/', ':', '\\']).next().unwrap_or_default();
    last.trim_end_matches(".git").trim_start_matches('.').to_lowercase()
}

/// The names of the repositories on other machines that the clone knows.
fn remotes(tree: &Tree) -> BTreeSet<String> {
    let settings = tree.files.unrecorded().read(&tree.root.join(".git/config")).unwrap_or_default();
    let urls = settings.lines().filter_map(|line| line.trim().strip_prefix("url = "));
    urls.filter(|url| url.contains(':') && !url.starts_with("file:")).map(repository_name).collect()
}
