//! Replaces the objects of Flux and Argo CD by what they deploy, which may be more such objects.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use diagnostics::{PathText, Place};
use host_files::revision::FETCHED;
use references::Manifest;
use serde_json::{Value, json};

use super::error::{Cause, Refusal, RenderError};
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
    /// Whether the tool fails for a path that git does not have. An artifact may have other paths than its repository.
    pub needs_path: bool,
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
            // Flux builds nothing for a suspended object.
            let error = if Manifest(&object.value).get("spec.suspend").is_true() { error.into_limit() } else { error };
            let obstacles = following.found.obstacles;
            tree.has_unknown_generator |= object.kind() == "ApplicationSet";
            let unrendered = vec![Unrendered::of(object, &error, tree.digest_since(mark))];
            return Ok(Rendered { unrendered, obstacles, ..Rendered::default() });
        }
    };
    deployed.append(following.found);

    let mut release = Release::described_by(object);
    release.chart = deployed.objects.iter().find_map(|inner| Some(inner.origin.helm_run.as_ref()?.chart.clone()));
    for inner in &mut deployed.objects {
        inner.origin.release = release.clone();
        inner.origin.delivery = Some(if group == "argoproj.io" { Delivery::ArgoCd } else { Delivery::Flux });
        inner.group = object.title();
        inner.outer_groups = object.outer_groups.iter().chain([&object.group]).cloned().collect();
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
        self.add_obstacle_with(why, Cause::Limit);
    }

    /// Notes why the tool does not apply the object. A suspended object gets no note, because the tool does not try to
    /// apply it.
    pub fn refuse(&mut self, refusal: Refusal, why: String) {
        if !Manifest(&self.object.value).get("spec.suspend").is_true() {
            self.add_obstacle_with(why, Cause::Refused(refusal));
        }
    }

    pub fn add_obstacle_with(&mut self, why: String, cause: Cause) {
        let obstacle = Unrendered::of(self.object, &RenderError::Unsupported(why.clone()), digest([why]));
        self.found.obstacles.push(Unrendered { may_have_pods: false, cause, ..obstacle });
    }

    /// The line of the object that has this word.
    pub fn find_word(&self, word: &str) -> Option<Place> {
        let origin = &self.object.origin;
        self.tree.find_word(&self.tree.unshown(&origin.file), origin.line, word)
    }

    /// Whether the files on disk are certain to be those in which the tool looks for a path.
    fn reads_this_repository(&self, repository: &Repository<'_>) -> bool {
        let tree = &*self.tree;
        let is_bootstrapped = repository.is_own && tree.files.repository(&tree.root).is_some();
        let is_remote =
            list_remotes(tree).iter().any(|url| read_owner_and_name(url) == read_owner_and_name(repository.url));
        (is_bootstrapped || is_remote || tree.own_urls.contains(repository.url))
            && pinned_revision(repository.revision).is_empty()
    }

    /// The root of a repository that has `path`: one that was downloaded, or the one around the object.
    pub fn root_of(&mut self, repository: &Repository<'_>, path: &str) -> Result<PathBuf, RenderError> {
        let Repository { url, revision, is_own, needs_path } = *repository;
        // A path with a variable is not written as it is used.
        let has_variable =
            path.contains("${") || self.object.origin.has_unknown_values && self.find_word(path).is_none();
        let needs_path = needs_path && !has_variable;
        let tree = &mut *self.tree;
        let name = repository_name(url);
        let remotes = BTreeSet::from_iter(list_remotes(tree).iter().map(|url| repository_name(url)));
        let is_other = !name.is_empty() && !is_own && !remotes.contains(&name);
        let has_path =
            |tree: &Tree, root: &Path| join(root, path).starts_with(root) && tree.files.has(&join(root, path));

        let remote = select_revision(revision).map(|revision| Remote::repository(url, &revision)).filter(|_| is_other);
        if let Some(root) = remote.as_ref().and_then(|remote| remote.find_fetched(tree)) {
            if has_path(tree, &root) {
                return Ok(root);
            }
            let error = RenderError::Unsupported(format!("{url} has no path {path}"));
            return Err(if needs_path { error.into_rejection().or_at(|| self.find_word(path)) } else { error });
        }

        // Without its history, or within another one, the repository may begin in any folder above the object.
        let file = tree.unshown(&self.object.origin.file);
        let may_be_own = !is_other || remotes.is_empty();
        let mut roots: Vec<&Path> =
            file.ancestors().skip(1).filter(|it| it.starts_with(&tree.root) && may_be_own).collect();
        let clone = tree.root.join(FETCHED).join("repositories").join(&name);
        roots.extend((!name.is_empty()).then_some(&*clone));
        let Some(root) = roots.into_iter().rfind(|root| has_path(tree, root)) else {
            if needs_path && tree.is_checked_out(&join(&tree.root, path)) && self.reads_this_repository(repository) {
                let error = RenderError::rejected(format!("its path {path} does not exist"));
                return Err(error.or_at(|| self.find_word(path)));
            }
            return Err(match remote {
                Some(remote) => self.tree.ask_to_fetch(format!("the repository {remote}"), remote),
                None => RenderError::NotOnDisk { what: format!("its path {path}"), is_remote: false },
            });
        };
        tree.open(&tree.root.clone());

        if !name.is_empty() {
            // Any repository has a root, so only a longer path is evidence.
            if root != clone && join(root, path) != root {
                tree.own_urls.insert(url.to_owned());
            }
            let place = if root == tree.root { "this repository".into() } else { tree.shown(root) };
            self.found.note(format!(
                "{url} is assumed to have the content of {}, whichever revision is requested",
                place.to_text()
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

/// The last two parts of a URL. Many owners have a repository with a name such as `charts`.
fn read_owner_and_name(url: &str) -> (Option<String>, String) {
    (url.trim_end_matches('/').rsplit(['/', ':']).nth(1).map(str::to_lowercase), repository_name(url))
}

/// The URLs of the repositories on other machines that the clone knows.
fn list_remotes(tree: &Tree) -> Vec<String> {
    let settings = tree.files.unrecorded().read(&tree.root.join(".git/config")).unwrap_or_default();
    let urls = settings.lines().filter_map(|line| line.trim().strip_prefix("url = "));
    urls.filter(|url| url.contains(':') && !url.starts_with("file:")).map(str::to_owned).collect()
}
