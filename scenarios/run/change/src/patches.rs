//! Reads strategic merge patches, as kustomize takes them.

use serde_json::Value;

use crate::manifest::identity;

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum PatchError {
    #[error("{0}")]
    Syntax(String),
    #[error("a patch is missing `kind` or `metadata.name`")]
    Unnamed,
    /// Its values would be part of a printed script, and of messages.
    #[error("the Secret {0} cannot be patched; apply its manifest instead")]
    Secret(String),
}

/// The patches in a text. Those without a namespace get `namespace`, if there is one.
pub fn read_patches(text: &str, namespace: Option<&str>) -> Result<Vec<Value>, PatchError> {
    let mut patches = kubectl::yaml_documents(text).map_err(|why| PatchError::Syntax(why.to_string()))?;
    patches.retain(|document| !document.is_null());

    for patch in &mut patches {
        let (kind, own_namespace, name) = identity(patch);
        if kind.is_empty() || name.is_empty() {
            return Err(PatchError::Unnamed);
        }
        if kind.eq_ignore_ascii_case("Secret") && patch["$patch"] != "delete" {
            return Err(PatchError::Secret(name.to_owned()));
        }
        if let Some(namespace) = namespace.filter(|_| own_namespace.is_empty()) {
            patch["metadata"]["namespace"] = namespace.into();
        }
    }
    Ok(patches)
}
