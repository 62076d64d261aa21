//! `render`: the manifests of a chart, or of anything else that `wavetank check` can render.

use inputs::render::{self, Options};
use rhai::Dynamic;
use serde_json::Value;

use super::{Call, Function, Group, Receiver};
use crate::convert::to_json;
use crate::errors::{Fallible, Problem};
use crate::host::borrow;

pub(super) const FUNCTIONS: &[Function] = &[Function {
    name: "render",
    group: Group::Commands,
    signatures: &["render(path)", "render(path, options)"],
    summary: "Renders a Helm chart, a kustomization, or a folder for Flux or Argo CD, and returns the manifests as \
        YAML, with their namespaces. The options are `values`, `set`, `release` and `namespace`, and mean the same as \
        in helm. `values` and `set` each take a string or a list. To render a chart, run wavetank with `--allow-run \
        helm`.",
    example: "if setting(\"chart\", false) { apply(render(\"chart\", #{ values: \"prod.yaml\", set: \"replicas=3\" })); }",
    receiver: Receiver::None,
    arity: 1..=2,
    run: render,
}];

fn render(call: &Call<'_>) -> Fallible<Dynamic> {
    let path = call.text(0, "path")?;
    let options = match call.args.get(1) {
        None => Options::default(),
        Some(given) => match to_json(given) {
            Ok(Value::Object(map)) => read_options(&map, "render")?,
            _ => return Err(call.wrong("options", "a map", given).into()),
        },
    };

    let host = borrow(call.host);
    let objects = render::for_script(&host.files.folder(&host.options.overrides.folder), &path, &options)
        .map_err(|error| Problem::of(error.diagnostic()))?;
    Ok(Vec::from_iter(objects.iter().map(api::yaml_text)).join("---\n").into())
}

/// The options for helm among the arguments of `function`.
pub(super) fn read_options(map: &serde_json::Map<String, Value>, function: &str) -> Result<Options, Problem> {
    let mut options = Options::default();
    for (key, value) in map {
        let items = value.as_array().map_or(std::slice::from_ref(value), Vec::as_slice);
        let texts: Option<Vec<String>> = items.iter().map(|item| item.as_str().map(str::to_owned)).collect();
        let mut texts = texts.ok_or_else(|| Problem::new(format!("`{key}` of `{function}` takes texts")))?;
        match key.as_str() {
            "values" => options.values = texts.into_iter().map(Into::into).collect(),
            "set" => options.set = texts,
            "release" => options.release = texts.pop(),
            "namespace" => options.namespace = texts.pop(),
            _ => {
                return Err(Problem::new(format!("`{function}` has no option `{key}`"))
                    .hint("write values, set, release or namespace"));
            }
        }
    }
    Ok(options)
}
