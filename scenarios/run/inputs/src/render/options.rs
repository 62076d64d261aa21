//! The values of charts: from the command line, a script, or `[[charts]]` in `wavetank.toml`.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use toml::de::{DeTable, DeValue};

use super::credentials::note_values;
use super::error::RenderError;
use super::release::InstalledReleases;
use super::rendered::Rendered;
use super::set_option::Assignment;
use super::tree::Tree;
use crate::files::{PROJECT_FILE, Role, without_dots};

/// They hold for each chart that no object of Flux or Argo CD installs.
#[derive(Clone, Debug, Default)]
pub struct Options {
    /// Files, as for `helm --values`.
    pub values: Vec<PathBuf>,
    /// As for `helm --set`.
    pub set: Vec<String>,
    /// Default: the name of the chart.
    pub release: Option<String>,
    /// Of releases, and of all objects that have none.
    pub namespace: Option<String>,
    /// Whether the chart's own tests, which `helm test` runs, are rendered too.
    pub has_tests: bool,
    /// For a change: the releases of the cluster to which it is applied.
    pub installed: InstalledReleases,
    /// The files of that cluster, if the change gets a verdict. What the real tool rejects is then a part of the
    /// result, and no error.
    pub changed_cluster: Option<Arc<Rendered>>,
    /// For a comparison: whether the cluster is made from the base, which then needs the units of all namespaces.
    pub is_base_the_cluster: bool,
    /// For a comparison: whether the unchanged charts of a large collection are rendered too.
    pub renders_every_chart: bool,
}

impl Options {
    pub fn in_namespace(self, namespace: Option<&str>) -> Options {
        Options { namespace: namespace.map(str::to_owned).or(self.namespace), ..self }
    }

    /// The same options for a change to `cluster`, so that its releases are upgraded and not installed.
    pub fn upgrading(&self, cluster: &Rendered) -> Options {
        let mut options = self.clone();
        options.installed.add(cluster);
        options
    }

    /// The same for a change that gets a verdict.
    pub fn changing(&self, cluster: &Arc<Rendered>) -> Options {
        Options { changed_cluster: Some(cluster.clone()), ..self.upgrading(cluster) }
    }

    /// One for each time that the project lists the chart, or else one. What is given here wins.
    pub(super) fn for_chart(&self, tree: &Tree, chart: &Path) -> Result<Vec<Options>, RenderError> {
        // The values that the project lists are published with it.
        for assignment in self.set.iter().flat_map(|text| Assignment::split(text)) {
            note_values(|origins| assignment.list_values().iter().for_each(|value| origins.add_setting(value)));
        }

        let own = Options { values: self.values.iter().map(|path| tree.absolute(path)).collect(), ..self.clone() };
        let mut listed = listed(tree, chart)?;
        if listed.is_empty() || !own.values.is_empty() {
            return Ok(vec![own]);
        }

        for options in &mut listed {
            options.set.extend(own.set.iter().cloned());
            options.has_tests = own.has_tests;
            options.release = own.release.clone().or(options.release.take());
            options.namespace = own.namespace.clone().or(options.namespace.take());
        }
        Ok(listed)
    }
}

/// Reads the file again, because a base has its own version. `ProjectFile` has checked its keys.
fn listed(tree: &Tree, chart: &Path) -> Result<Vec<Options>, RenderError> {
    let Some(root) = tree.files.project_root(chart) else { return Ok(Vec::new()) };
    let path = root.join(PROJECT_FILE);
    let text = tree.peek_text(&path, Role::File)?;
    let document = DeTable::parse(&text).map_err(|why| tree.error(&path, why.message()))?;

    let tables = items(document.get_ref().get("charts").map(|it| it.get_ref()));
    let of_chart = |table: &DeValue<'_>| {
        let texts = |key: &str| {
            let values = items(table.get(key).map(|it| it.get_ref()));
            Vec::from_iter(values.into_iter().filter_map(DeValue::as_str).map(str::to_owned))
        };
        let paths =
            |key: &str| Vec::from_iter(texts(key).iter().map(|it| without_dots(&root.join(it.replace('\\', "/")))));
        (paths("path") == [chart]).then(|| Options {
            values: paths("values"),
            set: texts("set"),
            release: texts("release").pop(),
            namespace: texts("namespace").pop(),
            ..Options::default()
        })
    };
    Ok(tables.into_iter().filter_map(of_chart).collect())
}

/// The elements of a list, or a single value.
fn items<'a, 'i>(value: Option<&'a DeValue<'i>>) -> Vec<&'a DeValue<'i>> {
    match value {
        Some(DeValue::Array(items)) => items.iter().map(|item| item.get_ref()).collect(),
        other => other.into_iter().collect(),
    }
}
