//! `account.json`: the account of a run, with what is needed to notice that it is damaged or of another run.

use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};
use serde_json::Value;
use sha2::{Digest, Sha256};
use simulation::session::Session;
use simulation::session::repeated_commands::complete_account;
use trace_file::jsonl::Header;
use wavetank_reports::account::Account;

use crate::format::ACCOUNT;
use crate::manifest::{Entry, Manifest};

/// It goes up with each change that an older program would misread or could not read, such as a new kind of reason.
const VERSION: u64 = 1;

#[derive(Serialize, Deserialize)]
struct Content {
    wavetank_account: u64,
    run: RunId,
    /// Of `account` with sorted keys and without white space, so that a formatter does not change it.
    sha256: String,
    account: Value,
}

/// The fields of the trace's header in which runs differ.
#[derive(PartialEq, Eq, Serialize, Deserialize)]
struct RunId {
    seed: u64,
    end: Option<u64>,
    last: Option<u64>,
}

#[derive(Debug, thiserror::Error)]
pub(crate) enum AccountError {
    #[error("{0}")]
    Unreadable(String),
    #[error("it is damaged: {0}")]
    Syntax(#[from] serde_json::Error),
    #[error("it is damaged: its content does not match its checksum")]
    Checksum,
    #[error("it is not an account file of wavetank")]
    NoAccount,
    #[error("it has format {0}, which a newer version of wavetank wrote; this version reads format {VERSION}")]
    Newer(u64),
    #[error("it belongs to a different run than the trace in the same folder")]
    OtherRun,
}

/// The account in the folder of a run.
pub(crate) struct AccountFile<'a> {
    folder: &'a Path,
    /// `None` in a folder without a manifest.
    listed: Option<Entry>,
}

pub(crate) fn bytes(session: &Session) -> serde_json::Result<Vec<u8>> {
    let mut account = serde_json::to_value(complete_account(session))?;
    account.sort_all_objects();

    let run = RunId::of(&session.trace_header());
    let content = Content { wavetank_account: VERSION, run, sha256: sha256(&account.to_string()), account };
    content.text().map(String::into_bytes)
}

impl<'a> AccountFile<'a> {
    /// The manifest has its name: beside a user's own `account.json`, a run writes `account-2.json`.
    pub fn find(folder: &'a Path) -> Option<Self> {
        let listed = match Manifest::read(folder, crate::RUN.manifest) {
            Some(manifest) => Some(manifest.files.into_iter().rfind(|entry| entry.name.starts_with("account"))?),
            None => None,
        };
        Some(AccountFile { folder, listed }).filter(|file| file.path().symlink_metadata().is_ok())
    }

    pub fn path(&self) -> PathBuf {
        self.folder.join(self.name())
    }

    pub fn read(&self, trace: &Header) -> Result<Account, AccountError> {
        let text = crate::files::read_in(self.folder, self.name()).map_err(AccountError::Unreadable)?;
        let content = Content::parse(&text)?;

        let written = sha256(&content.text()?);
        if content.run != RunId::of(trace) || self.listed.as_ref().is_some_and(|listed| listed.sha256 != written) {
            return Err(AccountError::OtherRun);
        }
        Ok(serde_json::from_value(content.account)?)
    }

    fn name(&self) -> &str {
        self.listed.as_ref().map_or(ACCOUNT, |listed| &listed.name)
    }
}

impl Content {
    fn parse(text: &str) -> Result<Self, AccountError> {
        let value: Value = serde_json::from_str(text)?;
        let mut content: Content = match value["wavetank_account"].as_u64() {
            Some(VERSION) => serde_json::from_value(value)?,
            Some(newer) if newer > VERSION => return Err(AccountError::Newer(newer)),
            _ => return Err(AccountError::NoAccount),
        };

        content.account.sort_all_objects();
        if sha256(&content.account.to_string()) != content.sha256 {
            return Err(AccountError::Checksum);
        }
        Ok(content)
    }

    fn text(&self) -> serde_json::Result<String> {
        serde_json::to_string(self).map(|line| line + "\n")
    }
}

impl RunId {
    fn of(header: &Header) -> Self {
        RunId { seed: header.seed, end: header.end, last: header.last }
    }
}

fn sha256(text: &str) -> String {
    hex::encode(Sha256::digest(text))
}
