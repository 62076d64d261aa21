//! Why a drain has given up on a node.

use objects::Key;

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct UndrainedNode {
    pub name: String,
    pub errors: Vec<DrainError>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DrainError {
    /// As kubectl prints it.
    pub message: String,
    /// The pods that stay for this reason.
    pub pods: Vec<Key>,
    /// Whether kubectl has tried to remove them. It does not try, for example, a pod without a controller.
    pub was_tried: bool,
}

impl UndrainedNode {
    /// All errors in one line.
    pub fn message(&self) -> String {
        aggregate(&self.errors)
    }
}

impl DrainError {
    pub(crate) fn of_node(message: String) -> Self {
        DrainError { message, pods: Vec::new(), was_tried: false }
    }
}

/// An aggregate of errors as Go prints it.
pub(crate) fn aggregate(errors: &[DrainError]) -> String {
    match errors {
        [one] => one.message.clone(),
        many => format!("[{}]", Vec::from_iter(many.iter().map(|error| error.message.as_str())).join(", ")),
    }
}
