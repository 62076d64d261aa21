//! `wavetank urls`: lists the URLs that pages read, and saves them. Only it and `fetch` use the network.
//!
//! * `named` – the URLs of the pages; `state` – what a run has for each; `hosts` – which hosts are public.
//! * `download` – gets one; `save` – writes it with its checksum.

pub(super) mod download;
pub(super) mod hosts;
mod named;
mod save;
mod state;

use std::collections::BTreeMap;
use std::path::PathBuf;

use clap::Args;
use go::humanize::counted;
use serde_json::json;

use self::download::{Client, DownloadOptions};
use self::named::Named;
use self::save::Saver;
use self::state::{State, Status};
use super::error::{CommandError, CommandResult};
use super::{ERROR, FAILED, FINE, print, print_json};

/// Maximum number of downloads of one command.
const MAX_DOWNLOADS: usize = 1_000;

const HELP: &str = "\
A simulation never uses the network. If a lesson runs `kubectl apply -f https://HOST/PATH` or `curl`, wavetank reads \
the file _urls/HOST/PATH instead. --fetch downloads these files, and writes their checksums to _urls/SHA256SUMS. \
Commit the folder _urls.

Two kinds of URL need no download: files in your own git repository, and add-ons that wavetank simulates, such as \
metrics-server.

Examples:
  wavetank urls labs/          list the URLs, without using the network
  wavetank urls labs/ --fetch  download the URLs that are not saved yet
  wavetank urls --check        in CI: fail if a URL is not saved, or its saved file has changed";

#[derive(Debug, Args)]
#[command(after_help = HELP)]
pub(super) struct UrlsArgs {
    /// Lessons, scripts, or folders that contain them
    #[arg(value_name = "PATH", default_value = ".")]
    paths: Vec<PathBuf>,
    /// Download the missing URLs into `_urls`
    #[arg(long)]
    fetch: bool,
    /// With --fetch: also download the saved URLs again, and replace files that have changed
    #[arg(long, requires = "fetch")]
    update: bool,
    /// Exit with code 1 if a URL still needs to be downloaded
    #[arg(long)]
    check: bool,
    /// List or download only this URL, even if it belongs to an add-on that wavetank simulates; may be repeated
    #[arg(long, value_name = "URL")]
    url: Vec<String>,
    #[command(flatten)]
    download: DownloadOptions,
    /// Print the list as JSON
    #[arg(long)]
    json: bool,
}

/// `wavetank urls PATHS --fetch`
pub(super) fn fetch_for_pages(paths: Vec<PathBuf>, update: bool, download: DownloadOptions) -> CommandResult {
    urls(&UrlsArgs { paths, fetch: true, update, check: false, url: Vec::new(), download, json: false })
}

pub(super) fn urls(args: &UrlsArgs) -> CommandResult {
    let (named, errors) = named::find(&args.paths, &args.url);
    let code = errors.iter().map(CommandError::report).fold(FINE, u8::max);
    let mut states: Vec<State> = named.iter().map(|named| State::of(named, &args.download.allow_host)).collect();

    let is_wanted = |state: &State| args.fetch && (state.status == Status::Missing || args.update && state.is_fetched);
    let wanted = states.iter().filter(|state| is_wanted(state)).count();
    if wanted > MAX_DOWNLOADS {
        return Err(CommandError::user(format!(
            "{wanted} URLs are more than the limit of {MAX_DOWNLOADS}; name fewer lessons"
        )));
    }

    let mut saver = Saver::new(Client::new(&args.download), args.update, &named);
    for (named, state) in named.iter().zip(&mut states) {
        if is_wanted(state) {
            saver.fetch(named, state);
        }
        if !args.json {
            print_entry(named, state);
        }
    }

    if args.json {
        print_json(&named.iter().zip(&states).map(|(named, state)| to_json(named, state)).collect());
    } else if errors.is_empty() || !named.is_empty() {
        print_sums(&states);
    }

    let has = |status| states.iter().any(|state| state.status == status);
    Ok(code.max(if has(Status::Failed) {
        ERROR
    } else if has(Status::Changed) || args.check && has(Status::Missing) {
        FAILED
    } else {
        FINE
    }))
}

fn print_entry(named: &Named, state: &State) {
    let more = if named.places.len() > 1 { format!(" and {} more", named.places.len() - 1) } else { String::new() };
    let separator = if state.detail.is_empty() { "" } else { ": " };
    let remark = format!("{}{more}{separator}{}", named.places[0], state.detail);

    for (heading, text) in [(state.status.name(), &named.url), ("", &remark)] {
        print(&format!("{heading:12}{}\n", text.replace(char::is_control, ".")));
    }
}

fn to_json(named: &Named, state: &State) -> serde_json::Value {
    json!({"url": named.url, "status": state.status.name(), "detail": state.detail, "places": named.places})
}

fn print_sums(states: &[State]) {
    if states.is_empty() {
        return print("No command reads a URL outside of the cluster.\n");
    }

    let mut counts: BTreeMap<Status, usize> = BTreeMap::new();
    states.iter().for_each(|state| *counts.entry(state.status).or_default() += 1);
    let sums: Vec<String> = counts.iter().map(|(status, count)| format!("{count} {}", status.name())).collect();
    print(&format!("\n{}: {}\n", counted(states.len(), "URL"), sums.join(", ")));

    if counts.contains_key(&Status::Missing) {
        print("--fetch downloads the missing ones.\n");
    }
}
