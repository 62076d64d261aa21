//! `kustomize`: `build` is `kubectl kustomize`; `create` and `edit` write the kustomization.
//!
//! Models: sigs.k8s.io/kustomize v5.8.1 kustomize/commands/{create,edit}.
//! Left out, with the assumption `missing-program`: patterns in the names of resources, `edit fix`, `cfg`, `fn`,
//! `localize`.

use inputs::files::decode;
use kubectl::{KUSTOMIZATIONS, yaml_documents, yaml_text};
use serde_json::{Map, Value, json};
use wavetank_engine::container::files::{FileKind, Files};

use super::flags::KUSTOMIZE;
use super::{Done, Line};

type Fields = Map<String, Value>;

const HEAD: &str = "apiVersion: kustomize.config.k8s.io/v1beta1\nkind: Kustomization\n";
/// Fields with one text, and their names on the command line.
const TEXTS: [(&str, &str); 3] =
    [("namespace", "namespace"), ("namePrefix", "nameprefix"), ("nameSuffix", "namesuffix")];

pub(super) fn run(files: &Files, args: &[String]) -> Done {
    if args.first().is_some_and(|verb| verb == "build") {
        return Done::Kubectl([&["kustomize".to_owned()], &args[1..]].concat());
    }
    let written = KUSTOMIZE.read(args).and_then(|line| match line.operand(0) {
        "version" => Err(Done::printed(format!("{}\n", kubectl::KUSTOMIZE))),
        "create" | "init" => create(files, &line),
        "edit" => edit(files, &line),
        _ => Err(missing(&line)),
    });
    written.map_or_else(
        |done| done,
        |file| Done::Wrote { stdout: String::new(), stderr: String::new(), files: vec![file] },
    )
}

fn error(text: impl std::fmt::Display) -> Done {
    Done::failed(format!("Error: {text}\n"), 1)
}

fn missing(line: &Line) -> Done {
    let words: Vec<&str> = (0..3).map(|at| line.operand(at)).collect();
    Done::Missing(format!("kustomize {}", words.join(" ")).trim_end().to_owned())
}

/// The path and the text of a new kustomization.
fn create(files: &Files, line: &Line) -> Result<(String, String), Done> {
    if KUSTOMIZATIONS.iter().any(|name| files.exists(name)) {
        return Err(error("kustomization file already exists"));
    }
    let listed = |flag: &str| line.value(&[flag]).into_iter().flat_map(|list| list.split(','));
    let mut fields = Fields::new();
    let mut resources: Vec<String> = listed("resources").map(str::to_owned).collect();
    if line.has(&["autodetect"]) {
        detect(files, "", line.has(&["recursive"]), &mut resources);
    }
    add_paths(&mut fields, "resources", &resources, Some(files))?;
    for (field, flag) in TEXTS {
        fields.extend(line.value(&[flag]).map(|text| (field.to_owned(), text.into())));
    }
    set_pairs(&mut fields, "commonLabels", listed("labels"), true)?;
    set_pairs(&mut fields, "commonAnnotations", listed("annotations"), true)?;
    Ok((KUSTOMIZATIONS[0].to_owned(), rewritten(HEAD, &Fields::new(), &fields)))
}

/// Finds the manifests in a folder, whose path is empty or ends with a slash. One with a kustomization is a resource.
fn detect(files: &Files, folder: &str, recursive: bool, found: &mut Vec<String>) {
    for name in files.list(&format!("./{folder}")).unwrap_or_default() {
        let path = format!("{folder}{name}");
        if !files.lstat(&path).is_ok_and(|stat| stat.kind == FileKind::Directory) {
            let is_object = |it: &Value| it["kind"].is_string() && it["metadata"]["name"].is_string();
            let objects = read(files, &path).and_then(|text| yaml_documents(&text).ok()).unwrap_or_default();
            found.extend((!objects.is_empty() && objects.iter().all(is_object)).then_some(path));
        } else if recursive && KUSTOMIZATIONS.iter().any(|name| files.exists(&format!("{path}/{name}"))) {
            found.push(path);
        } else if recursive {
            detect(files, &format!("{path}/"), true, found);
        }
    }
}

fn read(files: &Files, path: &str) -> Option<String> {
    decode(files.read(path).ok()?).ok()
}

/// The path and the new text of the kustomization.
fn edit(files: &Files, line: &Line) -> Result<(String, String), Done> {
    let found = KUSTOMIZATIONS.iter().find_map(|name| Some((*name, read(files, name)?)));
    let (path, text) = found.ok_or_else(|| error("Missing kustomization file 'kustomization.yaml'.\n"))?;
    let documents = yaml_documents(&text).map_err(|why| error(format!("invalid Kustomization: {why}")))?;
    let old = documents.first().and_then(Value::as_object).cloned().unwrap_or_default();
    let mut fields = old.clone();
    let values = [line.operands.get(3..).unwrap_or_default(), &line.rest].concat();
    let pairs = || values.iter().flat_map(|list| list.split(','));
    match (line.operand(1), line.operand(2)) {
        ("set", "image") => values.iter().try_for_each(|image| set_image(&mut fields, image))?,
        ("set", "replicas") => {
            for value in &values {
                let parts = value.split_once('=').and_then(|(name, count)| Some((name, count.parse::<u32>().ok()?)));
                let (name, count) = parts.ok_or_else(|| error("invalid format of replica, use <name>=<count>"))?;
                named(&mut fields, "replicas", name)["count"] = count.into();
            }
        }
        (verb @ ("set" | "add"), what @ ("label" | "annotation")) => {
            let field = if what == "label" { "commonLabels" } else { "commonAnnotations" };
            set_pairs(&mut fields, field, pairs(), verb == "set" || line.has(&["force"]))?;
        }
        ("set", what) => {
            let (field, _) = TEXTS.iter().find(|(_, name)| *name == what).ok_or_else(|| missing(line))?;
            let [value] = &values[..] else { return Err(error(format!("must specify exactly one {what} value"))) };
            fields.insert((*field).to_owned(), value.as_str().into());
        }
        ("add", "resource" | "base") => {
            add_paths(&mut fields, "resources", &values, (!line.has(&["no-verify"])).then_some(files))?;
        }
        ("add", "component") => add_paths(&mut fields, "components", &values, Some(files))?,
        ("remove", "resource") => {
            values.iter().try_for_each(|path| refuse_pattern(path))?;
            list(&mut fields, "resources").retain(|path| !values.iter().any(|it| path == it));
        }
        ("add", "patch") => add_patch(&mut fields, line)?,
        ("add", what @ ("configmap" | "secret")) => {
            let [name] = &values[..] else { return Err(error("name must be specified once")) };
            let field = if what == "secret" { "secretGenerator" } else { "configMapGenerator" };
            add_sources(named(&mut fields, field, name), line);
        }
        _ => return Err(missing(line)),
    }
    let head = if old.contains_key("kind") || old.contains_key("apiVersion") { "" } else { HEAD };
    Ok((path.to_owned(), rewritten(&text, &old, &fields) + head))
}

fn list<'a>(fields: &'a mut Fields, field: &str) -> &'a mut Vec<Value> {
    let value = fields.entry(field).or_insert(Value::Null);
    if !value.is_array() {
        *value = json!([]);
    }
    value.as_array_mut().expect("a list")
}

/// The entry of a list that has a name; a new one if there is none.
fn named<'a>(fields: &'a mut Fields, field: &str, name: &str) -> &'a mut Value {
    let entries = list(fields, field);
    let at = entries.iter().position(|entry| entry["name"] == name).unwrap_or_else(|| {
        entries.push(json!({"name": name}));
        entries.len() - 1
    });
    &mut entries[at]
}

fn refuse_pattern(path: &str) -> Result<(), Done> {
    if path.contains(['*', '?', '[']) && !path.contains("://") {
        return Err(Done::Missing(format!("kustomize with the pattern {path}")));
    }
    Ok(())
}

/// `files`: where the paths must exist.
fn add_paths(fields: &mut Fields, field: &str, paths: &[String], files: Option<&Files>) -> Result<(), Done> {
    for path in paths {
        if files.is_some_and(|files| !files.exists(path) && !path.contains("://")) {
            refuse_pattern(path)?;
            return Err(error(format!("{path} has no match")));
        }
        let known = list(fields, field);
        if !known.iter().any(|it| it == path) {
            known.push(path.as_str().into());
        }
    }
    Ok(())
}

fn set_pairs<'a>(
    fields: &mut Fields,
    field: &str,
    pairs: impl Iterator<Item = &'a str>,
    force: bool,
) -> Result<(), Done> {
    for pair in pairs {
        let (key, value) = pair.split_once(':').unwrap_or((pair, ""));
        let mut map = fields.get(field).and_then(Value::as_object).cloned().unwrap_or_default();
        if map.insert(key.to_owned(), value.trim_matches('"').into()).is_some() && !force {
            return Err(error(format!("{key} already in kustomization file. Use --force to override.")));
        }
        fields.insert(field.to_owned(), map.into());
    }
    Ok(())
}

/// `NAME=NEW:TAG`, `NAME=NEW@DIGEST`, `NAME=NEW` or `NAME:TAG`; `*` keeps a part.
fn set_image(fields: &mut Fields, text: &str) -> Result<(), Done> {
    let (name, new) = text.split_once('=').map_or((None, text), |(name, new)| (Some(name), new));
    let (new, digest) = new.split_once('@').unwrap_or((new, ""));
    let (new, tag) = new.rsplit_once(':').filter(|(_, tag)| !tag.contains('/')).unwrap_or((new, ""));
    if name.is_none() && tag.is_empty() && digest.is_empty() {
        return Err(error("invalid format of image, use <image>=<newimage>:<newtag> or <image>:<newtag>"));
    }
    let entry = named(fields, "images", name.unwrap_or(new));
    for (field, value) in [("newName", name.map_or("", |_| new)), ("newTag", tag), ("digest", digest)] {
        match value {
            "*" => {}
            "" => drop(entry.as_object_mut().and_then(|entry| entry.remove(field))),
            value => entry[field] = value.into(),
        }
    }
    Ok(())
}

fn add_patch(fields: &mut Fields, line: &Line) -> Result<(), Done> {
    let given = |flags: &[&str]| -> Fields {
        flags.iter().filter_map(|flag| Some(((*flag).to_owned(), line.value(&[*flag])?.into()))).collect()
    };
    let mut patch = given(&["path", "patch"]);
    let target = given(&["group", "version", "kind", "name", "namespace"]);
    if patch.len() != 1 {
        return Err(error("must provide either patch or path"));
    }
    patch.extend((!target.is_empty()).then(|| ("target".to_owned(), target.into())));
    list(fields, "patches").push(patch.into());
    Ok(())
}

fn add_sources(generator: &mut Value, line: &Line) {
    let Some(generator) = generator.as_object_mut() else { return };
    for (flag, value) in &line.options {
        match flag.as_str() {
            "from-literal" => list(generator, "literals").push(value.as_str().into()),
            "from-file" => list(generator, "files").extend(value.split(',').map(Value::from)),
            "from-env-file" => list(generator, "envs").push(value.as_str().into()),
            "disableNameSuffixHash" => drop(generator.insert("options".to_owned(), json!({flag: true}))),
            "behavior" | "namespace" | "type" => drop(generator.insert(flag.clone(), value.as_str().into())),
            _ => {}
        }
    }
}

/// The text with the fields that have changed. Others keep their place and their comments, and new ones come last.
fn rewritten(text: &str, old: &Fields, new: &Fields) -> String {
    let written = |field: &str| new.get(field).map(|value| yaml_text(&json!({field: value}))).unwrap_or_default();
    let begins = |line: &str| old.keys().find(|field| line.split(':').next() == Some(field.as_str()));
    // As with JSON, whose fields begin no lines.
    if text.lines().filter_map(begins).count() != old.len() {
        return yaml_text(&new.clone().into());
    }
    let mut out = String::new();
    let mut is_replaced = false;
    for line in text.lines() {
        if let Some(field) = begins(line) {
            is_replaced = old.get(field) != new.get(field);
            out.extend(is_replaced.then(|| written(field)));
        }
        if !is_replaced || line.starts_with('#') {
            out.extend([line, "\n"]);
        }
    }
    out.extend(new.keys().filter(|field| !old.contains_key(*field)).map(|field| written(field)));
    out
}
