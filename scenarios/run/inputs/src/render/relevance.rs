//! Which files plainly have no effect on a cluster, as long as no renderer reads them.

use std::path::Path;

use super::plain::has_values;

const DOCUMENTS: &str = "adoc asciidoc csv drawio excalidraw gif ico jpeg jpg markdown md mdx mmd mp4 otf pdf png po \
    puml rst svg ttf webp woff woff2";
const PROGRAMS: &str = "bash bat c cc cjs clj cpp cs csproj css dart erb erl ex exs go gradle graphql groovy h hpp htm \
    html ipynb java js jsx kt kts less lua mjs mk php pl proto ps1 py pyi r rb rego rhai rs scala scss sh sln sql \
    svelte swift ts tsx vue zsh";
/// Texts that are not manifests by themselves, although a tool may make manifests of them.
const TEMPLATES: &str = "cue gotmpl j2 jinja jsonnet libsonnet tf tmpl tpl";
/// Those that programs write, and the recordings and snapshots of wavetank.
const OUTPUTS: &str = "lock log mod recording snap snapshot sum txt xml";
/// The beginnings of names, in lower case, of documents and of the settings of tools that deploy nothing.
const NAMES: &str = "authors azure-pipelines brewfile cargo.toml catalog-info changelog codecov codeowners compose. \
    composer.json containerfile copying ct.yaml ct.yml docker-compose dockerfile gemfile jenkinsfile justfile licence \
    license maintainers makefile mise.toml mkdocs notice openapi owners package-lock.json package.json pnpm- \
    procfile pyproject.toml rakefile readme renovate setup.cfg swagger taskfile tox.ini tsconfig wavetank.toml";
const FOLDERS: &str = ".changeset .circleci .devcontainer .forgejo .gitea .github .gitlab .husky .idea .renovate \
    .taskfiles .vscode _urls doc docs fixtures i18n locales testdata";
/// The beginnings of the hidden files that decide what is deployed. All others configure tools for developers.
const HIDDEN_WITH_EFFECT: &str = ".argocd-source .env .flux.yaml .helmignore .sourceignore";

/// `path` begins at the root of the repository.
pub(super) fn is_irrelevant(path: &Path) -> bool {
    let name = path.file_name().map_or(String::new(), |name| name.to_string_lossy().to_lowercase());
    // `license-server.yaml` may well have the values of a chart.
    let is_whole = |word: &str, rest: &str| rest.is_empty() || rest.starts_with('.') || word.ends_with(['.', '-']);
    let has_name =
        |word: &str| name.strip_prefix(word).is_some_and(|rest| is_whole(word, rest) || !has_ending(path, "yaml yml"));
    let is_in = |folder: &str| path.parent().is_some_and(|above| above.iter().any(|part| part == folder));

    [DOCUMENTS, PROGRAMS, OUTPUTS].iter().any(|list| has_ending(path, list))
        || NAMES.split(' ').any(has_name) && !has_values(path)
        || FOLDERS.split(' ').any(is_in)
        || name.starts_with('.') && !HIDDEN_WITH_EFFECT.split(' ').any(|word| name.starts_with(word))
}

pub(super) fn is_document(path: &Path) -> bool {
    has_ending(path, DOCUMENTS)
}

/// Whether a file is a program or a template. Manifests in its text are a part of that, and no objects.
pub(super) fn is_source_code(path: &Path) -> bool {
    has_ending(path, PROGRAMS) || has_ending(path, TEMPLATES)
}

pub(super) fn has_ending(path: &Path, endings: &str) -> bool {
    path.extension().is_some_and(|own| endings.split(' ').any(|ending| own.eq_ignore_ascii_case(ending)))
}
