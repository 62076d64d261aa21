//! `kubectl config`, and which cluster, user and context of a kubeconfig file a command uses.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/client-go/tools/clientcmd/{client_config,validation,config}.go,
//! tools/clientcmd/api/helpers.go.
//! Left out, with an error: credential plugins.

pub(crate) mod change;
pub(crate) mod identity;
pub(crate) mod view;

use std::collections::BTreeMap;

use api::json::text;
use serde_json::{Map, Value};

use super::errors::{Failure, SERVER};
use super::flags::Args;
use super::kubeconfig::{Config, DEFAULT_FILE, Kubeconfigs};
use super::replay::{Session, Step};

/// The path of the file that a command reads and writes.
fn path(args: &Args) -> &str {
    args.text_or("kubeconfig", DEFAULT_FILE)
}

/// The configuration of a command; `None` if its file does not exist. Of a list of files, as KUBECONFIG may have it,
/// those that exist are merged, and the first with an entry wins.
fn load(session: &Session, args: &Args) -> Result<Option<Config>, Failure> {
    if !path(args).contains(':') {
        return load_file(session, path(args));
    }
    let mut merged = Config::default();
    for (_, file) in listed(session, args)?.into_iter().rev() {
        merged.clusters.extend(file.clusters);
        merged.users.extend(file.users);
        merged.contexts.extend(file.contexts);
        if !file.current_context.is_empty() {
            merged.current_context = file.current_context;
        }
    }
    Ok(Some(merged))
}

/// The files of a list that exist.
fn listed<'a>(session: &Session, args: &'a Args) -> Result<Vec<(&'a str, Config)>, Failure> {
    let paths = path(args).split(':').filter(|path| !path.is_empty());
    paths.filter_map(|path| Some(load_file(session, path).transpose()?.map(|file| (path, file)))).collect()
}

fn load_file(session: &Session, path: &str) -> Result<Option<Config>, Failure> {
    if let Some(config) = session.kubeconfigs.files.get(path) {
        return Ok(Some(config.clone()));
    }
    match session.files.read(path) {
        Ok(content) => match Config::parse(&content) {
            Ok(config) => Ok(Some(config)),
            Err(why) => Err(Failure::message(format!("error loading config file \"{path}\": yaml: {why}"))),
        },
        // Paths outside of the folder name files of the simulated machine, which commands may create.
        Err(why) if why == crate::MISSING || path.starts_with(['/', '~', '$']) || path.contains("..") => Ok(None),
        Err(why) => Err(Failure::message(format!("error loading config file \"{path}\": {why}"))),
    }
}

fn store(session: &mut Session, args: &Args, config: Config) -> Step<()> {
    let mut all = Kubeconfigs::clone(&session.kubeconfigs);
    if !path(args).contains(':') {
        all.files.insert(path(args).into(), config);
        return session.configure(all);
    }
    let before = listed(session, args)?;
    let mut files = before.clone();
    if files.is_empty() {
        files.push((path(args).rsplit(':').find(|path| !path.is_empty()).unwrap_or(DEFAULT_FILE), Config::default()));
    }
    let switched = load(session, args)?.is_none_or(|old| old.current_context != config.current_context);
    distribute(files.iter_mut().map(|(_, file)| &mut file.clusters), config.clusters);
    distribute(files.iter_mut().map(|(_, file)| &mut file.users), config.users);
    distribute(files.iter_mut().map(|(_, file)| &mut file.contexts), config.contexts);
    if switched {
        files[0].1.current_context = config.current_context;
    }
    let changed = files.into_iter().filter(|file| !before.contains(file));
    all.files.extend(changed.map(|(path, file)| (path.to_owned(), file)));
    session.configure(all)
}

/// Writes each entry to the first file that has it, and new ones to the first of all.
fn distribute<'a>(files: impl Iterator<Item = &'a mut BTreeMap<String, Value>>, entries: BTreeMap<String, Value>) {
    let mut files: Vec<_> = files.collect();
    files.iter_mut().for_each(|file| file.retain(|name, _| entries.contains_key(name)));
    for (name, entry) in entries {
        let at = files.iter().position(|file| file.contains_key(&name)).unwrap_or(0);
        files[at].insert(name, entry);
    }
}

/// What the kubeconfig and the global flags select.
#[derive(Debug)]
pub(crate) struct Selected {
    /// The namespace of the context.
    pub namespace: Option<String>,
    /// `None`: the administrator.
    pub user: Option<String>,
    /// `None`: the usual address.
    pub server: Option<String>,
}

/// Resolves `--kubeconfig`, `--context`, `--cluster`, `--server`, `--user` and `--token`.
pub(crate) fn select(session: &mut Session, args: &Args) -> Step<Selected> {
    if let Some(pod) = session.process().program.pod.as_ref().filter(|_| !args.has("kubeconfig")) {
        // There is no kubeconfig that could have these names.
        let named = |flag: &str| args.global(flag).filter(|name| !name.is_empty());
        let missing = named("context").map(no_context).or_else(|| named("user").map(no_user));
        if let Some(failure) = missing.or_else(|| named("cluster").map(no_cluster)) {
            return Err(failure.into());
        }
        let token = args.global("token").or(pod.token.as_deref());
        let user = token.map(api::identity::of_token).ok_or_else(no_server)?;
        let server = args.global("server").and_then(read_address);
        return Ok(Selected { namespace: pod.namespace.clone(), user: Some(user), server });
    }
    let Some(mut config) = load(session, args)? else {
        return Err(Failure::message(format!("stat {}: no such file or directory", path(args))).into());
    };
    let name = args.global("context").unwrap_or(&config.current_context).to_string();
    add_implied_context(session, &mut config, &name)?;
    let none = Value::Object(Map::new());
    let context = match config.contexts.get(&name) {
        Some(context) => context,
        None if name.is_empty() => &none,
        None => return Err(no_context(&name).into()),
    };
    let cluster = args.global("cluster").unwrap_or(text(context, "/cluster"));
    if args.global("server").is_none() && !config.clusters.contains_key(cluster) && !session.guess_entry(cluster)? {
        return Err(args.global("cluster").map_or_else(no_server, no_cluster).into());
    }
    let user = args.global("user").unwrap_or(text(context, "/user"));
    if !config.users.contains_key(user) && !session.guess_entry(user)? && args.global("user").is_some() {
        return Err(no_user(user).into());
    }
    let namespace = Some(text(context, "/namespace").to_string()).filter(|namespace| !namespace.is_empty());
    let entry = config.users.get(user);
    let recognised = identity::of(session, args, user, entry);
    let has_plugin = entry.is_some_and(|entry| entry["exec"].is_object() || entry["auth-provider"].is_object());
    if has_plugin && recognised.as_deref() == Some(api::identity::ANONYMOUS) && !args.dry_run()?.is_local() {
        return Err(Failure::not_simulated(format!(
            "the credential plugin of user \"{user}\" is not simulated; use --token"
        ))
        .into());
    }
    let of_cluster = config.clusters.get(cluster).map(|entry| text(entry, "/server"));
    let server = args.global("server").filter(|url| !url.is_empty()).or(of_cluster).and_then(read_address);
    Ok(Selected { namespace, user: recognised, server })
}

/// The host and port of a server's URL, unless they are the usual ones.
fn read_address(url: &str) -> Option<String> {
    let address = url.split_once("://").map_or(url, |(_, rest)| rest).split('/').next()?;
    (!address.is_empty() && address != SERVER).then(|| address.to_owned())
}

fn add_implied_context(session: &mut Session, config: &mut Config, name: &str) -> Step<()> {
    if !config.contexts.contains_key(name) && session.guess_entry(name)? {
        config.add_local(name);
    }
    Ok(())
}

fn no_context(name: &str) -> Failure {
    Failure::Plain(format!("Error in configuration: context was not found for specified context: {name}"))
}

fn no_cluster(name: &str) -> Failure {
    Failure::message(format!("no server found for cluster \"{name}\""))
}

fn no_user(name: &str) -> Failure {
    Failure::message(format!("auth info \"{name}\" does not exist"))
}

/// Without a configuration kubectl tries a port of its own machine.
fn no_server() -> Failure {
    let text = "The connection to the server localhost:8080 was refused - did you specify the right host or port?";
    Failure::Plain(text.into())
}

#[cfg(test)]
mod tests {
    use crate::testing::fake_server::FakeServer;

    #[test]
    fn the_namespace_of_the_context_applies_to_later_commands() {
        let mut server = FakeServer::default();
        let answer = server.kubectl("config set-context --current --namespace=dev");
        assert_eq!(answer.stdout, "Context \"kubernetes-admin@kubernetes\" modified.\n");
        server.kubectl("create configmap settings");
        assert!(server.objects.contains_key("configmaps/dev/settings"));
        server.kubectl("create configmap settings -n other");
        assert!(server.objects.contains_key("configmaps/other/settings"));
        assert_eq!(server.kubectl("get pods").stderr, "No resources found in dev namespace.\n");
    }

    #[test]
    fn contexts_can_be_made_selected_and_deleted() {
        let mut server = FakeServer::default();
        let mut run = |line: &str| server.kubectl(line);
        assert_eq!(
            run("config set-context a --cluster=kubernetes --user=kubernetes-admin").stdout,
            "Context \"a\" created.\n"
        );
        assert_eq!(run("config use-context a").stdout, "Switched to context \"a\".\n");
        assert_eq!(run("config current-context").stdout, "a\n");
        assert_eq!(run("config use-context b").stderr, "error: no context exists with the name: \"b\"\n");
        assert_eq!(
            run("get pods --context=b").stderr,
            "Error in configuration: context was not found for specified context: b\n"
        );
        assert_eq!(run("get pods --context=kubernetes-admin@kubernetes").exit_code, 0);
        assert_eq!(run("config use-context minikube").exit_code, 0);
        assert_eq!(run("config delete-context a").stdout, "deleted context a from /root/.kube/config\n");
        assert_eq!(run("config get-contexts -o name").stdout, "kubernetes-admin@kubernetes\nminikube\n");
    }

    #[test]
    fn a_list_of_files_is_merged_and_changed_where_an_entry_is() {
        let mut server = FakeServer::default();
        let mut run = |line: &str| server.kubectl(&format!("config {line}")).stdout;
        run("set-context a --namespace=first --kubeconfig=/one");
        run("set-context a --namespace=second --kubeconfig=/two");
        run("set-context b --kubeconfig=/two");
        run("set-context b --namespace=changed --kubeconfig=:/none:/one:/two");
        run("use-context b --kubeconfig=:/none:/one:/two");
        let namespaces = "view -o jsonpath={..namespace}/{.current-context} --kubeconfig";
        assert_eq!(run(&format!("{namespaces}=/one:/two")), "first changed/b");
        assert_eq!(run(&format!("{namespaces}=/two")), "second changed/");
    }

    #[test]
    fn users_are_known_by_token_or_by_the_name_of_their_entry() {
        let mut server = FakeServer::default();
        server.kubectl("config set-credentials jane --client-certificate=jane.crt --client-key=jane.key");
        server.kubectl("get pods --user=jane");
        assert_eq!(server.user.as_deref(), Some("jane"));
        assert_eq!(server.kubectl("get pods --user=joe").stderr, "error: auth info \"joe\" does not exist\n");
        let claims = r#"{"sub":"system:serviceaccount:dev:ci"}"#;
        server.kubectl(&format!("get pods --token={}", certificates::token::digested(claims)));
        assert_eq!(server.user, Some(api::identity::of_claims(claims)));
    }
}
