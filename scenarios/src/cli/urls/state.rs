//! What a run has for a URL, and whether it can be fetched.

use std::path::PathBuf;

use page::UrlUse;
use simulation::web::{Found, WebError};

use super::hosts;
use super::named::Named;

pub(super) struct State {
    pub status: Status,
    pub detail: String,
    /// The `_urls` that has it, or would get it.
    pub folder: PathBuf,
    /// Whether its file is an unchanged download, which a newer one may replace.
    pub is_fetched: bool,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Status {
    Fetched,
    Saved,
    Repository,
    BuiltIn,
    Skipped,
    Missing,
    Changed,
    Failed,
}

impl Status {
    pub fn name(self) -> &'static str {
        match self {
            Status::Fetched => "fetched",
            Status::Saved => "saved",
            Status::Repository => "repository",
            Status::BuiltIn => "built-in",
            Status::Skipped => "skipped",
            Status::Missing => "missing",
            Status::Changed => "changed",
            Status::Failed => "failed",
        }
    }
}

impl State {
    pub fn of(named: &Named, allowed_hosts: &[String]) -> State {
        let state = |status, detail| State { status, detail, folder: named.folder.clone(), is_fetched: false };
        let why_skipped = why_skipped(named, allowed_hosts);
        match named.web.find(&named.url) {
            Ok(Found::Saved { has_checksum: false, .. }) => state(Status::Saved, "without a checksum".to_owned()),
            Ok(Found::Saved { folder, .. }) => {
                State { folder, is_fetched: why_skipped.is_none(), ..state(Status::Saved, String::new()) }
            }
            Ok(_) if named.used.is_none() => state(Status::Missing, String::new()),
            Ok(Found::InRepository { file, .. }) => state(Status::Repository, file),
            Ok(Found::AddOn(add_on)) => state(Status::BuiltIn, add_on.name.clone()),
            Ok(Found::Program(_)) => state(Status::BuiltIn, "the terminal simulates this download".to_owned()),
            Err(why @ WebError::Changed(_)) => state(Status::Changed, why.to_string()),
            Err(why @ (WebError::DamagedChecksums(_) | WebError::Refused(..))) => {
                state(Status::Failed, why.to_string())
            }
            Err(_) if let Some(why) = why_skipped => state(Status::Skipped, why),
            Err(WebError::NotInRepository(file)) => state(Status::Missing, format!("your repository has no {file}")),
            Err(WebError::NotSaved(_)) => state(Status::Missing, String::new()),
        }
    }
}

fn why_skipped(named: &Named, allowed_hosts: &[String]) -> Option<String> {
    let host = hosts::host(&named.url);
    Some(match named.used? {
        UrlUse::Repository => "a repository, not a file".to_owned(),
        UrlUse::Request => "the command sends a request, or runs in a container".to_owned(),
        _ if named.url.contains(['$', '<', '{', '*']) => {
            "the URL has a variable or placeholder; pass the full URL to --url".to_owned()
        }
        UrlUse::Download if hosts::is_local(host) && !hosts::is_allowed(host, allowed_hosts) => {
            format!("treated as a server inside the cluster; to download from it, add --allow-host {host}")
        }
        UrlUse::Download | UrlUse::Manifest => return None,
    })
}
