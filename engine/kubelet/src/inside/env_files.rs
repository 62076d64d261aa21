//! `fileKeyRef`: variables from a file in an `emptyDir`, which the kubelet reads at each start of a container.
//!
//! Models: kubernetes v1.36.2 pkg/kubelet/kubelet_pods.go (makeEnvironmentVariables), pkg/kubelet/util/env/env_util.go.

use std::fmt;

use container::files::Kind;
use k8s_openapi::api::core::v1::FileKeySelector;
use protocol::assumption::AssumptionKind;

use crate::state::PodWorker;
use crate::{Context, program};

const BLANKS: [char; 2] = [' ', '\t'];

/// Why a variable has no value.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum EnvFileError {
    /// The file is missing or malformed, which `optional` does not excuse.
    Unreadable,
    NoKey {
        key: String,
        path: String,
    },
}

impl fmt::Display for EnvFileError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            EnvFileError::Unreadable => f.write_str("couldn't parse env file"),
            EnvFileError::NoKey { key, path } => {
                write!(f, "environment variable key {key:?} not found in file {path:?}")
            }
        }
    }
}

impl PodWorker {
    /// Why the n-th container cannot get its variables. A file that is not simulated is no reason.
    pub(crate) fn wrong_env_file(&self, n: usize, ctx: &Context<'_, '_>) -> Option<EnvFileError> {
        let mut known = self.file_keys(n).filter(|selector| !self.has_unknown_writer(n, selector, ctx));
        known.find_map(|selector| self.read_key(selector).err())
    }

    /// The n-th container starts: keeps its variables, as the files may change before it is opened.
    pub(crate) fn keep_file_variables(&mut self, n: usize, ctx: &mut Context<'_, '_>) {
        if self.file_keys(n).next().is_none() {
            return;
        }
        let found = self.file_variables(n);
        for selector in self.file_keys(n).filter(|selector| found.iter().all(|(known, _)| known != *selector)) {
            if self.repeats(n, ctx) || self.has_unknown_writer(n, selector, ctx) {
                self.assumption(n, AssumptionKind::EnvFile).subject(&*selector.key).report(ctx.out);
            }
        }
        self.container_mut(n).program.file_variables = Some(found.into());
    }

    /// Those of the n-th container's start.
    pub(super) fn kept_file_variables(
        &mut self,
        n: usize,
        ctx: &mut Context<'_, '_>,
    ) -> Vec<(FileKeySelector, String)> {
        // A container of a saved cluster has started before the run.
        if self.locate(n).1.program.file_variables.is_none() {
            self.keep_file_variables(n, ctx);
        }
        self.locate(n).1.program.file_variables.as_deref().unwrap_or_default().to_vec()
    }

    /// The values that the files have now for the n-th container.
    pub(super) fn file_variables(&self, n: usize) -> Vec<(FileKeySelector, String)> {
        self.file_keys(n).filter_map(|selector| Some((selector.clone(), self.read_key(selector).ok()??))).collect()
    }

    fn file_keys(&self, n: usize) -> impl Iterator<Item = &FileKeySelector> {
        let variables = self.spec_of(n).into_iter().flat_map(|container| container.env.iter().flatten());
        variables.filter_map(|variable| variable.value_from.as_ref()?.file_key_ref.as_ref())
    }

    /// `None` for an optional key that is missing or empty.
    fn read_key(&self, selector: &FileKeySelector) -> Result<Option<String>, EnvFileError> {
        let FileKeySelector { volume_name, key, .. } = selector;
        let path = &selector.path;
        let text = self.file_in(volume_name, path).ok_or(EnvFileError::Unreadable)?;
        match value_in(&text, key)? {
            "" if selector.optional == Some(true) => Ok(None),
            "" => {
                let path =
                    format!("/var/lib/kubelet/pods/{}/volumes/kubernetes.io~empty-dir/{volume_name}/{path}", self.uid);
                Err(EnvFileError::NoKey { key: key.clone(), path })
            }
            value => Ok(Some(value.to_owned())),
        }
    }

    fn file_in(&self, volume: &str, path: &str) -> Option<String> {
        let tree = self.shared.as_ref()?.volumes.get(volume)?;
        let Kind::File(content) = &tree.get(tree.follow(path)?)?.kind else { return None };
        Some(String::from_utf8_lossy(&content.bytes().ok()?).replace("\r\n", "\n"))
    }

    /// Whether a container other than the n-th has started that can write to the volume, and is not fully simulated.
    fn has_unknown_writer(&self, n: usize, selector: &FileKeySelector, ctx: &Context<'_, '_>) -> bool {
        let mut started = self.containers().enumerate().filter(|(other, it)| *other != n && it.program.number > 0);
        started.any(|(other, container)| {
            let Some(spec) = self.spec_of(other) else { return false };
            let mut mounts = spec.volume_mounts.iter().flatten();
            let run = &container.program;
            let is_run = (run.prints || run.awaited) && !run.is_assumed;
            let is_known = is_run && !program::is_partly_known(spec, &ctx.setup.kubelet.images);
            !is_known && mounts.any(|mount| mount.name == selector.volume_name && mount.read_only != Some(true))
        })
    }
}

/// The value of the first `KEY='VALUE'`, which may have several lines; empty if there is none.
fn value_in<'a>(mut text: &'a str, key: &str) -> Result<&'a str, EnvFileError> {
    while !text.is_empty() {
        let (line, below) = first_line(text);
        if is_comment_or_blank(line) {
            text = below;
            continue;
        }

        let equals = line.find('=').ok_or(EnvFileError::Unreadable)?;
        let name = line[..equals].trim_start_matches(BLANKS);
        if name.is_empty() || name.ends_with(BLANKS) {
            return Err(EnvFileError::Unreadable);
        }

        let (value, below) = assigned(&text[equals + 1..]).ok_or(EnvFileError::Unreadable)?;
        if name == key {
            return Ok(value);
        }
        text = below;
    }
    Ok("")
}

/// Splits what follows `=` into the value and the lines below it.
fn assigned(text: &str) -> Option<(&str, &str)> {
    // As in a shell, a blank ends the assignment.
    if text.starts_with(BLANKS) {
        return Some(("", first_line(text).1));
    }
    let (value, rest) = text.strip_prefix('\'')?.split_once('\'')?;
    let (beside, below) = first_line(rest);
    is_comment_or_blank(beside).then_some((value, below))
}

fn first_line(text: &str) -> (&str, &str) {
    text.split_once('\n').unwrap_or((text, ""))
}

fn is_comment_or_blank(line: &str) -> bool {
    matches!(line.trim_start_matches(BLANKS).chars().next(), None | Some('#'))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn values_are_in_single_quotes() {
        assert_eq!(value_in("# note\n\n A='1\nB=2' # note\nB='$x'\nB='later'\nbroken", "B"), Ok("$x"));
        assert_eq!(value_in("A= '1'", "A"), Ok(""));
        assert_eq!(value_in("A='1'", "B"), Ok(""));
        for text in ["A=1", "A=\"1\"", "A ='1'", "='1'", "A='1", "A='1' 2", "A", "A="] {
            assert_eq!(value_in(text, "A"), Err(EnvFileError::Unreadable), "{text}");
        }
    }
}
