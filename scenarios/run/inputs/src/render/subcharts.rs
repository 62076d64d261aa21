//! Tells which dependency of a chart has rendered an object.

use std::path::Path;

use import::text::decode_lossy;

use super::charts::{CHART, Chart};

/// The names or aliases of the charts around a template, outermost first: `charts/db/templates/a.yaml` gives `db`.
/// They are also the keys below which the values of that dependency are.
pub(super) fn list_dependencies(template: &str) -> Vec<&str> {
    let mut names = Vec::new();
    let mut rest = template;
    while let Some((name, inner)) = rest.strip_prefix("charts/").and_then(|rest| rest.split_once('/')) {
        names.push(name);
        rest = inner;
    }
    names
}

/// The line of `Chart.yaml` that declares a dependency with this alias or name.
pub(super) fn find_declaration(chart: &Chart, name: &str) -> Option<usize> {
    let text = decode_lossy(chart.files.get(Path::new(CHART))?);
    let start = text.lines().position(|line| line.starts_with("dependencies:"))?;
    let find_key = |key: &str| {
        text.lines().skip(start).position(|line| {
            let words = line.split([' ', ',', '{', '}', '"', '\'']).filter(|word| !word.is_empty());
            Vec::from_iter(words).windows(2).any(|pair| pair == [key, name])
        })
    };
    Some(start + find_key("alias:").or_else(|| find_key("name:"))? + 1)
}
