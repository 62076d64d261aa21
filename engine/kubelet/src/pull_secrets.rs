//! The credentials with which a pod's images are pulled.
//!
//! A real kubelet reads the Secrets from its cache at each sync. This one reads them before the pod's first container
//! starts, and again before each pull.
//!
//! Models: kubernetes v1.36.2 pkg/kubelet/kubelet_pods.go (getPullSecretsForPod), pkg/credentialprovider/{keyring,
//! config}.go, pkg/credentialprovider/secrets/secrets.go.
//! Left out, in the limits as "credentials of a node": credential providers, and the node's own `config.json`.

use base64::Engine;
use base64::engine::general_purpose::{GeneralPurpose, NO_PAD, PAD};
use base64::prelude::BASE64_STANDARD;
use objects::{Key, Kind, Object, json};
use protocol::assumption::AssumptionKind;
use protocol::client::connection::Call;
use protocol::image_registry::{Failure, Login};
use protocol::kubelet::full_image_name;
use serde_json::Value;

use super::state::{AuthError, Credential, PodWorker};
use super::{Context, Outcome, Purpose, images};
use kernel::Duration;

/// The host under which Docker stores the login for its own registry.
const DOCKER_INDEX: &str = "index.docker.io";

/// The entries of a Secret. One of another type has none, and neither has one that is no JSON.
fn read_credentials(secret: &Object) -> Result<Vec<Credential>, AuthError> {
    let content = json::to_json(secret);
    let read_file = |key: &str| {
        let bytes = BASE64_STANDARD.decode(content["data"][key].as_str()?).ok()?;
        serde_json::from_slice::<Value>(&bytes).ok()
    };
    let entries = match content["type"].as_str() {
        Some("kubernetes.io/dockerconfigjson") => {
            read_file(".dockerconfigjson").and_then(|file| find_field(&file, "auths").cloned())
        }
        Some("kubernetes.io/dockercfg") => read_file(".dockercfg"),
        _ => None,
    };

    let mut credentials = Vec::new();
    for (address, entry) in entries.iter().filter_map(Value::as_object).flatten() {
        let read_text = |name| find_field(entry, name).and_then(Value::as_str).unwrap_or("");
        let login = match read_text("auth") {
            "" => Login { user: read_text("username").into(), password: read_text("password").into() },
            auth => decode_auth(auth)?,
        };
        credentials.push(Credential { secret: secret.meta().uid, scope: read_scope(address), login });
    }
    Ok(credentials)
}

/// Go matches the names of JSON fields in any case.
fn find_field<'a>(object: &'a Value, name: &str) -> Option<&'a Value> {
    object.as_object()?.iter().find(|(key, _)| key.eq_ignore_ascii_case(name)).map(|(_, value)| value)
}

/// Padding is optional, and Go's decoder skips line breaks. Kubernetes: decodeDockerConfigFieldAuth.
fn decode_auth(auth: &str) -> Result<Login, AuthError> {
    let padding = if auth.trim_end().ends_with('=') { PAD } else { NO_PAD };
    let decoder = GeneralPurpose::new(&base64::alphabet::STANDARD, padding.with_decode_allow_trailing_bits(true));
    let Ok(bytes) = decoder.decode(auth.replace(['\r', '\n'], "")) else {
        let is_foreign = |c: char| !c.is_ascii_alphanumeric() && !"+/=\r\n".contains(c);
        return Err(AuthError::Base64(auth.find(is_foreign).or(auth.find('=')).unwrap_or(auth.len() - 1)));
    };

    let text = String::from_utf8_lossy(&bytes);
    let (user, password) = text.split_once(':').ok_or(AuthError::NoColon)?;
    Ok(Login { user: user.into(), password: password.into() })
}

/// `https://index.docker.io/v1/` is `index.docker.io`. Kubernetes: BasicDockerKeyring.Add.
fn read_scope(address: &str) -> String {
    let address = address.strip_prefix("https://").or(address.strip_prefix("http://")).unwrap_or(address);
    let (host, path) = address.split_once('/').unwrap_or((address, ""));
    match path.strip_prefix("v1/").or(path.strip_prefix("v2/")).unwrap_or(path) {
        "" => host.to_owned(),
        path => format!("{host}/{path}"),
    }
}

/// Each part of the host may be a pattern, and the path is a prefix. Kubernetes: URLsMatch.
fn covers(scope: &str, repository: &str) -> bool {
    let (pattern, prefix) = scope.split_once('/').unwrap_or((scope, ""));
    let (host, path) = repository.split_once('/').unwrap_or((repository, ""));
    let (pattern, wanted_port) = pattern.split_once(':').unwrap_or((pattern, ""));
    let (host, port) = host.split_once(':').unwrap_or((host, ""));
    port == wanted_port
        && path.starts_with(prefix)
        && pattern.split('.').count() == host.split('.').count()
        && pattern.split('.').zip(host.split('.')).all(|(pattern, part)| container::pattern::fits(pattern, part))
}

/// What the registry of an image asks for, if it is private. The longest prefix holds.
fn find_login<'a>(image: &str, ctx: &'a Context<'_, '_>) -> Option<&'a Login> {
    let registries = &ctx.setup.private_registries;
    if registries.is_empty() {
        return None;
    }
    let full_name = full_image_name(image);
    let repository = images::any_tag(&full_name);
    let is_below =
        |prefix: &str| repository.strip_prefix(prefix).is_some_and(|it| it.is_empty() || it.starts_with('/'));
    registries.iter().rev().find(|(prefix, _)| is_below(prefix)).map(|(_, login)| login)
}

impl PodWorker {
    /// Whether the pod has pull secrets that can be looked up. A saved or derived cluster has no real Secrets.
    pub(super) fn has_pull_secrets(&self, ctx: &Context<'_, '_>) -> bool {
        self.list_pull_secrets().next().is_some()
            && (!ctx.setup.describes_real_nodes() || !ctx.setup.private_registries.is_empty())
    }

    fn list_pull_secrets(&self) -> impl Iterator<Item = &str> {
        let references = self.pod().spec.api.image_pull_secrets.iter().flatten();
        references.map(|reference| reference.name.as_str()).filter(|name| !name.is_empty())
    }

    /// Reads the pod's pull secrets, and then gets the image of the container that starts.
    pub(super) fn read_pull_secrets(&mut self, ctx: &mut Context<'_, '_>) {
        let secrets = self.pull_secrets.get_or_insert_default();
        secrets.replies = 0;
        secrets.missing.clear();
        self.read_next_pull_secret(ctx);
    }

    fn read_next_pull_secret(&mut self, ctx: &mut Context<'_, '_>) {
        let (Some(n), Some(secrets)) = (self.syncs.starting(), self.pull_secrets.as_deref()) else { return };
        if let Some(name) = self.list_pull_secrets().nth(secrets.replies) {
            let call = Call::get(Kind::Secret, Key::new(&self.pod().meta.namespace, name));
            let number = ctx.connection.send(ctx.agent(), call, Duration::ZERO, ctx.out);
            ctx.requests.insert(number, Purpose::PullSecret(self.uid));
            return;
        }
        if !secrets.missing.is_empty() {
            let message = format!(
                "Unable to retrieve some image pull secrets ({}); attempting to pull the image may not succeed.",
                secrets.missing.join(", ")
            );
            self.warn("FailedToRetrieveImagePullSecret", message, ctx);
        }
        self.ensure_image(n, ctx);
    }

    pub(super) fn handle_pull_secret(&mut self, result: &Outcome, ctx: &mut Context<'_, '_>) {
        let Some(place) = self.pull_secrets.as_deref().map(|secrets| secrets.replies) else { return };
        let Some(name) = self.list_pull_secrets().nth(place).map(str::to_owned) else { return };
        let secrets = self.pull_secrets.get_or_insert_default();
        secrets.replies += 1;
        match result {
            Ok(answer) => {
                secrets.known.insert(name, answer.object().map_or(Ok(Vec::new()), |secret| read_credentials(secret)));
            }
            // A real kubelet would still have the Secret in its cache.
            Err(status) if status.code != 404 && secrets.known.contains_key(&name) => {}
            Err(_) => {
                secrets.known.remove(&name);
                secrets.missing.push(name);
            }
        }
        self.read_next_pull_secret(ctx);
    }

    /// One entry that cannot be read fails all pulls of the pod, whatever its registry. Kubernetes: MakeDockerKeyring.
    pub(super) fn find_auth_error(&self) -> Option<AuthError> {
        let secrets = self.pull_secrets.as_deref()?;
        self.list_pull_secrets().find_map(|name| secrets.known.get(name)?.as_ref().err().copied())
    }

    /// The credential with which a pull of an image succeeds; `None` if it needs none and the pod has none.
    pub(super) fn log_in(&self, image: &str, ctx: &Context<'_, '_>) -> Result<Option<Credential>, Failure> {
        let mut credentials = self.list_credentials(image).into_iter().peekable();
        let Some(wanted) = find_login(image, ctx) else { return Ok(credentials.next()) };
        let failure = if credentials.peek().is_some() { Failure::WrongLogin } else { Failure::NoLogin };
        credentials.find(|it| it.login == *wanted).map(Some).ok_or(failure)
    }

    /// The image of the n-th container was pulled: reports if the pod's pull secrets could have been anything.
    pub(super) fn report_unchecked_login(&self, n: usize, ctx: &mut Context<'_, '_>) {
        let image = &self.locate(n).1.image;
        if self.list_pull_secrets().next().is_some() && find_login(image, ctx).is_none() && !self.repeats(n, ctx) {
            let full_name = full_image_name(image);
            let host = full_name.split_once('/').map_or(&*full_name, |(host, _)| host);
            self.assumption(n, AssumptionKind::PullSecret).subject(host).report(ctx.out);
        }
    }

    /// The pod's credentials for the registry of an image. Kubernetes: BasicDockerKeyring.Lookup.
    pub(super) fn list_credentials(&self, image: &str) -> Vec<Credential> {
        let Some(secrets) = self.pull_secrets.as_deref() else { return Vec::new() };
        let full_name = full_image_name(image);
        let repository = images::any_tag(&full_name);
        let all = || secrets.known.values().flatten().flatten();
        let mut fitting = Vec::from_iter(all().filter(|it| covers(&it.scope, repository)).cloned());
        if fitting.is_empty() && repository.starts_with("docker.io/") {
            fitting.extend(all().filter(|it| it.scope == DOCKER_INDEX).cloned());
        }
        fitting
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_address_covers_the_repositories_that_upstream_says() {
        for (address, repository, expected) in [
            ("https://registry.example.com/v2/", "registry.example.com/shop/api", true),
            ("registry.example.com/shop", "registry.example.com/shop/api", true),
            ("registry.example.com/mail", "registry.example.com/shop/api", false),
            ("*.example.com", "registry.example.com/api", true),
            ("*.example.com", "eu.registry.example.com/api", false),
            ("registry.example.com", "registry.example.com:5000/api", false),
            ("http://registry.example.com:5000", "registry.example.com:5000/api", true),
        ] {
            assert_eq!(covers(&read_scope(address), repository), expected, "{address} for {repository}");
        }
    }
}
