//! `wavetank import`: what a saved cluster contains, and a script that starts from it.

use std::collections::BTreeMap;
use std::fmt::Write;
use std::path::PathBuf;

use clap::Args;
use import::{SAVE_COMMAND, Saved};
use wavetank_engine::objects::calendar;
use wavetank_reports::write_whole;
use what_if as question;

use super::{ERROR, FINE, print, write_stderr};
use crate::saved_cluster;

/// Show what a saved cluster contains, or write a script that starts from it
#[derive(Debug, Args)]
#[command(after_help = format!("\
Save a cluster with:
  {SAVE_COMMAND}

Examples:
  wavetank import cluster.yaml
  wavetank import cluster.yaml --script lab.rhai
  wavetank what-if --from cluster.yaml drain worker-2"))]
pub(super) struct ImportArgs {
    /// Files or folders: lists of kubectl, a cluster-info dump, a must-gather, a snapshot of kwokctl
    #[arg(value_name = "FILE", required = true)]
    files: Vec<PathBuf>,
    /// Name every object that is missing and assumed
    #[arg(long, short)]
    verbose: bool,
    /// Write a script that starts from this cluster
    #[arg(long, value_name = "FILE")]
    script: Option<PathBuf>,
}

/// Runs the command; returns the exit code.
pub(super) fn import(args: &ImportArgs) -> u8 {
    match imported(args) {
        Ok(()) => FINE,
        Err(problem) => {
            write_stderr(&format!("error: {problem}"));
            ERROR
        }
    }
}

fn imported(args: &ImportArgs) -> Result<(), String> {
    let saved = saved_cluster::read(&args.files)?;
    print(&summary(&saved, args.verbose));
    let Some(path) = &args.script else { return Ok(()) };
    if path.exists() {
        return Err(format!("{} exists already", path.display()));
    }
    let folder = path.parent().unwrap_or(std::path::Path::new(""));
    let names = question::names_from(folder, &args.files)?;
    let text = format!(
        "cluster(#{{ from: {} }});\n\nkubectl(\"get nodes\");\nkubectl(\"get pods -A\");\n",
        question::list(&names)
    );
    write_whole(path, text.as_bytes()).map_err(|error| format!("{}: {error}", path.display()))?;
    print(&format!("written  {}\n", path.display()));
    Ok(())
}

/// What a saved cluster contains.
fn summary(saved: &Saved, verbose: bool) -> String {
    let mut out = String::new();
    let mut counts: BTreeMap<&str, usize> = BTreeMap::new();
    for object in saved.objects.iter().chain(&saved.manifests) {
        *counts.entry(object["kind"].as_str().unwrap_or_default()).or_default() += 1;
    }
    let mut counts: Vec<(&str, usize)> = counts.into_iter().collect();
    counts.sort_by_key(|(kind, count)| (*kind != "Node", *kind != "Pod", std::cmp::Reverse(*count), *kind));
    let about = [("cluster", &saved.name), ("version", &saved.version)];
    for (name, value) in about.into_iter().filter_map(|(name, value)| Some((name, value.as_ref()?))) {
        let _ = writeln!(out, "{name:9}{value}");
    }
    if let Some(time) = saved.time {
        let _ = writeln!(out, "saved    {}", calendar::rfc3339(time.div_euclid(1_000_000_000)));
    }
    let all: Vec<String> = counts.iter().map(|(kind, count)| format!("{count} {kind}")).collect();
    let _ = writeln!(out, "objects  {}", all.join(", "));
    if !saved.supposed.is_empty() {
        let _ = writeln!(out, "\nMissing and assumed ({}):", saved.supposed.len());
        let mut kinds: BTreeMap<&str, Vec<&import::Supposed>> = BTreeMap::new();
        saved.supposed.iter().for_each(|one| kinds.entry(&one.kind).or_default().push(one));
        for (kind, all) in kinds {
            let shown = if verbose { all.len() } else { 1 };
            for one in &all[..shown] {
                let name = format!("{}/{}", one.namespace, one.name);
                let _ = writeln!(out, "  {kind} {}: {}", name.trim_start_matches('/'), one.reason);
            }
            if all.len() > shown {
                let _ = writeln!(out, "  … and {} more of this kind; --verbose names them", all.len() - shown);
            }
        }
    }
    if !saved.left_out.is_empty() {
        out.push_str("\nLeft out:\n");
        for one in &saved.left_out {
            let _ = writeln!(out, "  {} {}: {}", one.count, one.what, one.reason);
        }
    }
    out
}
