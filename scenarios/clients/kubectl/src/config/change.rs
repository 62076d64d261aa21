//! The subcommands of `kubectl config` that write a kubeconfig file.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/kubectl/pkg/cmd/config/{use_context,set_context,set_cluster,
//! set_credentials,delete_context,delete_cluster,delete_user,rename_context,set,unset,navigation_step_parser}.go.
//! Left out, with the assumption `ignored-flag`: credential plugins.

use std::collections::BTreeMap;

use base64::prelude::{BASE64_STANDARD, Engine};
use serde_json::{Value, json};

use super::super::errors::Failure;
use super::super::flags::{Args, Flag, Takes};
use super::super::replay::{Session, Step};
use super::{add_implied_context, load, path, store};
use crate::kubeconfig::Config;

pub(crate) const SET_CONTEXT_FLAGS: &[Flag] = &[
    ("current", ' ', Takes::Bool),
    ("cluster", ' ', Takes::Text),
    ("user", ' ', Takes::Text),
    ("namespace", 'n', Takes::Text),
];

pub(crate) const SET_CLUSTER_FLAGS: &[Flag] = &[
    ("server", ' ', Takes::Text),
    ("certificate-authority", ' ', Takes::Text),
    ("embed-certs", ' ', Takes::Bool),
    ("insecure-skip-tls-verify", ' ', Takes::Bool),
    ("tls-server-name", ' ', Takes::Text),
    ("proxy-url", ' ', Takes::Text),
];

pub(crate) const SET_CREDENTIALS_FLAGS: &[Flag] = &[
    ("client-certificate", ' ', Takes::Text),
    ("client-key", ' ', Takes::Text),
    ("embed-certs", ' ', Takes::Bool),
    ("token", ' ', Takes::Text),
    ("username", ' ', Takes::Text),
    ("password", ' ', Takes::Text),
    ("auth-provider", ' ', Takes::Text),
    ("auth-provider-arg", ' ', Takes::List),
    ("exec-command", ' ', Takes::Text),
    ("exec-api-version", ' ', Takes::Text),
    ("exec-arg", ' ', Takes::List),
    ("exec-env", ' ', Takes::Array),
    ("exec-interactive-mode", ' ', Takes::Text),
    ("exec-provide-cluster-info", ' ', Takes::Bool),
];

pub(crate) const SET_FLAGS: &[Flag] = &[("set-raw-bytes", ' ', Takes::Bool)];

fn only<const N: usize>(args: &Args) -> Result<&[String; N], Failure> {
    let wrong = || args.usage(format!("Unexpected args: [{}]", args.words.join(" ")));
    args.words.as_slice().try_into().map_err(|_| wrong())
}

pub(crate) fn use_context(session: &mut Session, args: &Args) -> Step<()> {
    let [name] = only(args)?;
    if name.is_empty() {
        return Err(Failure::message("empty context names are not allowed").into());
    }
    let mut config = load(session, args)?.unwrap_or_default();
    add_implied_context(session, &mut config, name)?;
    if !config.contexts.contains_key(name) {
        return Err(Failure::message(format!("no context exists with the name: \"{name}\"")).into());
    }
    config.current_context = name.clone();
    store(session, args, config)?;
    session.print_line(&format!("Switched to context \"{name}\"."));
    Ok(())
}

pub(crate) fn set_context(session: &mut Session, args: &Args) -> Step<()> {
    let mut config = load(session, args)?.unwrap_or_default();
    let name = match (args.words.as_slice(), args.bool("current")) {
        ([], false) => return Err(Failure::message("you must specify a non-empty context name or --current").into()),
        ([], true) if config.current_context.is_empty() => {
            return Err(Failure::message("no current context is set").into());
        }
        ([], true) => config.current_context.clone(),
        ([_], true) => return Err(Failure::message("you cannot specify both a context name and --current").into()),
        ([name], false) => name.clone(),
        _ => return Err(args.usage(format!("Unexpected args: [{}]", args.words.join(" "))).into()),
    };
    // A context for a cluster of another name is the reader's own.
    if !args.has("cluster") || args.text("cluster") == name {
        add_implied_context(session, &mut config, &name)?;
    }
    let done = if config.contexts.contains_key(&name) { "modified" } else { "created" };
    let context = config.contexts.entry(name.clone()).or_insert_with(|| json!({"cluster": "", "user": ""}));
    for field in ["cluster", "user", "namespace"] {
        if args.has(field) {
            put(context, field, args.text(field).into());
        }
    }
    store(session, args, config)?;
    session.print_line(&format!("Context \"{name}\" {done}."));
    Ok(())
}

/// Sets a field; an empty text removes it where the file may omit it.
fn put(entry: &mut Value, field: &str, value: Value) {
    let Some(entry) = entry.as_object_mut() else { return };
    let kept = matches!(field, "cluster" | "user" | "server");
    match value == json!("") && !kept {
        true => entry.remove(field),
        false => entry.insert(field.into(), value),
    };
}

/// Stores a path, or with `--embed-certs` the file's content.
fn put_file(session: &Session, args: &Args, entry: &mut Value, field: &str) -> Result<(), Failure> {
    let file = args.text(field);
    if !args.has(field) {
        return Ok(());
    }
    let data = format!("{field}-data");
    if !args.bool("embed-certs") {
        put(entry, &data, "".into());
        put(entry, field, file.into());
        return Ok(());
    }
    let content = session
        .files
        .read_unchanged(file)
        .map_err(|why| Failure::message(format!("could not stat {field} file {file}: stat {file}: {why}")))?;
    put(entry, field, "".into());
    put(entry, &data, BASE64_STANDARD.encode(content).into());
    Ok(())
}

pub(crate) fn set_cluster(session: &mut Session, args: &Args) -> Step<()> {
    let [name] = only(args)?;
    let mut config = load(session, args)?.unwrap_or_default();
    let cluster = config.clusters.entry(name.clone()).or_insert_with(|| json!({"server": ""}));
    for field in ["server", "tls-server-name", "proxy-url"] {
        if args.has(field) {
            put(cluster, field, args.text(field).into());
        }
    }
    if args.has("insecure-skip-tls-verify") {
        let insecure = args.bool("insecure-skip-tls-verify");
        if insecure && args.given("certificate-authority").is_some() {
            let text = "you cannot specify a certificate authority and insecure mode at the same time";
            return Err(Failure::message(text).into());
        }
        put(cluster, "insecure-skip-tls-verify", if insecure { true.into() } else { "".into() });
    }
    put_file(session, args, cluster, "certificate-authority")?;
    store(session, args, config)?;
    session.print_line(&format!("Cluster \"{name}\" set."));
    Ok(())
}

pub(crate) fn set_credentials(session: &mut Session, args: &Args) -> Step<()> {
    let [name] = only(args)?;
    let mut config = load(session, args)?.unwrap_or_default();
    let user = config.users.entry(name.clone()).or_insert_with(|| json!({}));
    put_file(session, args, user, "client-certificate")?;
    put_file(session, args, user, "client-key")?;
    for field in ["token", "username", "password"] {
        if args.has(field) {
            put(user, field, args.text(field).into());
        }
    }
    store(session, args, config)?;
    session.print_line(&format!("User \"{name}\" set."));
    Ok(())
}

pub(crate) fn delete_context(session: &mut Session, args: &Args) -> Step<()> {
    delete(session, args, "context", |config| &mut config.contexts)
}

pub(crate) fn delete_cluster(session: &mut Session, args: &Args) -> Step<()> {
    delete(session, args, "cluster", |config| &mut config.clusters)
}

pub(crate) fn delete_user(session: &mut Session, args: &Args) -> Step<()> {
    delete(session, args, "user", |config| &mut config.users)
}

fn delete(
    session: &mut Session,
    args: &Args,
    what: &str,
    entries: fn(&mut Config) -> &mut BTreeMap<String, Value>,
) -> Step<()> {
    let [name] = args.words.as_slice() else {
        return Err(Failure::Help.into());
    };
    let mut config = load(session, args)?.unwrap_or_default();
    if entries(&mut config).remove(name).is_none() {
        return Err(Failure::message(format!("cannot delete {what} {name}, not in {}", path(args))).into());
    }
    if what == "context" && config.current_context == *name {
        session.error(
            "warning: this removed your active context, use \"kubectl config use-context\" to select a different one\n",
        );
    }
    store(session, args, config)?;
    session.print_line(&format!("deleted {what} {name} from {}", path(args)));
    Ok(())
}

pub(crate) fn rename_context(session: &mut Session, args: &Args) -> Step<()> {
    let [old, new] = only(args)?;
    let mut config = load(session, args)?.unwrap_or_default();
    let file = path(args);
    if config.contexts.contains_key(new) {
        let text = format!("cannot rename the context \"{old}\", the context \"{new}\" already exists in {file}");
        return Err(Failure::message(text).into());
    }
    let Some(context) = config.contexts.remove(old) else {
        return Err(Failure::message(format!("cannot rename the context \"{old}\", it's not in {file}")).into());
    };
    config.contexts.insert(new.clone(), context);
    if config.current_context == *old {
        config.current_context = new.clone();
    }
    store(session, args, config)?;
    session.print_line(&format!("Context \"{old}\" renamed to \"{new}\"."));
    Ok(())
}

pub(crate) fn set(session: &mut Session, args: &Args) -> Step<()> {
    let [property, value] = only(args)?;
    if value.is_empty() {
        return Err(Failure::message("you cannot use set to unset a property").into());
    }
    change_property(session, args, property, Some(value))?;
    session.print_line(&format!("Property \"{property}\" set."));
    Ok(())
}

pub(crate) fn unset(session: &mut Session, args: &Args) -> Step<()> {
    let [property] = only(args)?;
    change_property(session, args, property, None)?;
    session.print_line(&format!("Property \"{property}\" unset."));
    Ok(())
}

/// Changes a value named like `contexts.NAME.namespace`; the name may contain dots.
fn change_property(session: &mut Session, args: &Args, property: &str, value: Option<&String>) -> Step<()> {
    let unknown = || Failure::message(format!("unable to parse {property}: there is no such property"));
    let mut config = load(session, args)?.unwrap_or_default();
    let (section, rest) = property.split_once('.').unwrap_or((property, ""));
    let entries = match section {
        "current-context" if rest.is_empty() => {
            config.current_context = value.cloned().unwrap_or_default();
            return store(session, args, config);
        }
        "clusters" => &mut config.clusters,
        "users" => &mut config.users,
        "contexts" => &mut config.contexts,
        _ => return Err(unknown().into()),
    };
    let field_of = |rest: &str| rest.rsplit_once('.').map(|(name, field)| (name.to_string(), field.to_string()));
    match (value, field_of(rest)) {
        (None, _) if rest.is_empty() => entries.clear(),
        (None, _) if entries.contains_key(rest) => drop(entries.remove(rest)),
        (None, Some((name, field))) => match entries.get_mut(&name) {
            Some(entry) => put(entry, &field, "".into()),
            None => return Err(Failure::message(format!("current map key `{name}` is invalid")).into()),
        },
        (Some(value), Some((name, field))) => {
            let is_data = field.ends_with("-data") && args.bool("set-raw-bytes");
            let value = if is_data { BASE64_STANDARD.encode(value) } else { value.clone() };
            let value = if field == "insecure-skip-tls-verify" { Value::Bool(value == "true") } else { value.into() };
            put(entries.entry(name).or_insert_with(|| json!({})), &field, value);
        }
        _ => return Err(unknown().into()),
    }
    store(session, args, config)
}

#[cfg(test)]
mod tests {
    use crate::testing::fake_server::FakeServer;

    #[test]
    fn single_properties_can_be_set_and_unset() {
        let mut server = FakeServer::default();
        let set = server.kubectl("config set contexts.kubernetes-admin@kubernetes.namespace dev");
        assert_eq!(set.stdout, "Property \"contexts.kubernetes-admin@kubernetes.namespace\" set.\n");
        assert!(server.kubectl("config view").stdout.contains("    namespace: dev\n"));
        server.kubectl("config unset contexts.kubernetes-admin@kubernetes.namespace");
        assert!(!server.kubectl("config view").stdout.contains("namespace: dev"));
        server.kubectl("config unset current-context");
        assert_eq!(server.kubectl("config current-context").stderr, "error: current-context is not set\n");
    }

    #[test]
    fn a_file_of_its_own_can_be_written_and_used() {
        let mut server = FakeServer::default();
        let mut run = |line: &str| server.kubectl(line);
        assert_eq!(run("get pods --kubeconfig=a.conf").stderr, "error: stat a.conf: no such file or directory\n");
        run("config set-cluster c --server=https://10.0.0.1:6443 --kubeconfig=a.conf");
        run("config set-credentials admin --client-certificate=admin.pem --kubeconfig=a.conf");
        run("config set-context c --cluster=c --user=admin --kubeconfig=a.conf");
        run("config use-context c --kubeconfig=a.conf");
        assert_eq!(run("get pods --kubeconfig=a.conf").stderr, "No resources found in default namespace.\n");
        assert_eq!(run("config rename-context c d --kubeconfig=a.conf").stdout, "Context \"c\" renamed to \"d\".\n");
        assert_eq!(run("config current-context").stdout, "kubernetes-admin@kubernetes\n");
    }
}
