//! An object on the command line, with its namespace in any of the forms that scripts and kubectl have.

use simulation::target::{Target, TargetError};

/// Reads `deployment/web`, `shop:deployment/web` or, in one word, `deployment/web -n shop`; `flag` is the value of
/// `--namespace`.
pub(super) fn parse(text: &str, flag: Option<&str>) -> Result<Target, TargetError> {
    Target::parse(text)?.without_selector()?.in_namespace(flag)
}
