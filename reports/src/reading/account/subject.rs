//! The name of an object in an account.

use std::fmt::{self, Display, Formatter};

use objects::{Key, Pod};
use references::ObjectName;
use serde::{Deserialize, Serialize};

/// An object that a finding is about: usually the owner of pods, or a pod that has none.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Subject {
    /// `Deployment`; for static pods `StaticPod`, with a name that lacks the node's.
    pub kind: String,
    /// Empty for what has none.
    pub namespace: String,
    pub name: String,
}

impl Subject {
    /// The kind of the static pods of one name on all nodes.
    pub const STATIC_POD: &str = "StaticPod";
    /// The kind of [`Subject::control_plane`].
    pub const CONTROL_PLANE: &str = "ControlPlane";

    pub fn new(kind: &str, key: &Key) -> Self {
        Subject { kind: kind.to_owned(), namespace: key.namespace.to_string(), name: key.name.to_string() }
    }

    /// The nodes of the control plane together.
    pub fn control_plane() -> Self {
        Subject::new(Self::CONTROL_PLANE, &Key::new("", ""))
    }

    /// The direct owner of a pod, or the pod itself.
    pub fn owning(pod: &Pod) -> Self {
        let named = |kind: &str, name: &str| Subject::new(kind, &Key::new(&pod.meta.namespace, name));
        match pod.meta.controller() {
            None => named("Pod", &pod.meta.name),
            Some(node) if &*node.kind == "Node" => named(
                Self::STATIC_POD,
                pod.meta.name.strip_suffix(&format!("-{}", node.name)).unwrap_or(&pod.meta.name),
            ),
            Some(owner) => named(&owner.kind, &owner.name),
        }
    }

    pub fn key(&self) -> Key {
        Key::new(&self.namespace, &self.name)
    }

    pub fn to_name(&self) -> ObjectName {
        ObjectName { kind: self.kind.clone(), namespace: self.namespace.clone(), name: self.name.clone() }
    }

    /// Whether its pods belong to their nodes, and come and go with them.
    pub fn is_per_node(&self) -> bool {
        self.kind == "DaemonSet" || self.kind == Self::STATIC_POD
    }
}

impl Display for Subject {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        match &*self.kind {
            Self::CONTROL_PLANE => f.write_str("the control plane"),

            kind if matches!(&*self.namespace, "" | "default") => write!(f, "{}/{}", kind.to_lowercase(), self.name),
            kind => write!(f, "{}/{} ({})", kind.to_lowercase(), self.name, self.namespace),
        }
    }
}
