//! `wavetank import`: what a saved cluster contains, and a script that starts from it.

mod metrics;

use std::collections::BTreeMap;
use std::fmt::Write;
use std::path::{Path, PathBuf};

use artifacts::writer::{self, Audience, Readers};
use clap::Args;
use diagnostics::PathText;
use import::{SAVE_COMMAND, Saved};
use inputs::files::UserFiles;
use serde_json::{Value, json};
use simulation::saved_cluster;
use wavetank_engine::objects::calendar;
use what_if as question;

use super::allow_read::AllowRead;
use super::error::{CommandError, CommandResult};
use super::{FINE, print, print_json};

/// The arguments of `wavetank import`.
#[derive(Debug, Args)]
#[command(after_help = format!("\
To save your real cluster in a file, run:
  {SAVE_COMMAND}

Examples:
  wavetank import cluster.yaml
  wavetank import cluster.yaml -o lab.rhai
  kubectl get --raw /metrics > apiserver.txt && wavetank import --metrics apiserver.txt -o ours.toml
  wavetank what-if cluster.yaml drain worker-2"))]
pub(super) struct ImportArgs {
    /// Files or folders with the output of `kubectl get`, a cluster-info dump, a must-gather, a kwokctl snapshot,
    /// manifests or a kustomization; - is standard input
    #[arg(value_name = "FILE", required = true)]
    files: Vec<PathBuf>,
    /// Fit a latency profile: the files are the saved /metrics of API servers, etcd, schedulers or kubelets
    #[arg(long, conflicts_with = "verbose")]
    metrics: bool,
    /// List every object that is missing from the files and that wavetank assumes to exist
    #[arg(long, short)]
    verbose: bool,
    /// Write a script that starts from this cluster to this file; with --metrics, write the profile
    #[arg(long, short, value_name = "FILE")]
    output: Option<PathBuf>,
    /// Print the contents as JSON
    #[arg(long)]
    json: bool,
    #[command(flatten)]
    allowed: AllowRead,
}

/// Runs the command.
pub(super) fn import(args: &ImportArgs) -> CommandResult {
    args.allowed.apply()?;
    if args.metrics {
        return metrics::import_metrics(args);
    }
    if args.output.is_some() && args.files.iter().any(|path| saved_cluster::is_standard_input(path)) {
        return Err(CommandError::user(
            "a script cannot read standard input; save the cluster in a file, and import that",
        ));
    }
    super::mix_ups::expect_manifests(&args.files)?;
    let saved = saved_cluster::read_named(&UserFiles::real(), &args.files)
        .map_err(|error| CommandError::from(error).with_hints(metrics::suggest_option(&args.files)))?;
    if !args.json {
        print(&summary(&saved, args.verbose));
    }
    if let Some(path) = &args.output {
        write_script(path, &args.files)?;
    }
    match &args.output {
        _ if args.json => print_json(&summary_json(&saved)),
        Some(path) => print(&format!("written  {}\n", path.to_text())),
        None => {}
    }
    Ok(FINE)
}

fn write_script(path: &Path, files: &[PathBuf]) -> Result<(), CommandError> {
    let folder = path.parent().unwrap_or(Path::new(""));
    let names = question::names_from(folder, files)?;
    if let Some(name) = saved_cluster::unbuilt_in_script(&UserFiles::real(), folder, &names) {
        return Err(CommandError::user(format!(
            "{} uses files that {} could not read; write the script into a folder that also has the bases",
            folder.join(name).to_text(),
            path.to_text()
        )));
    }
    let text = format!(
        "cluster(#{{ from: {} }});\n\nkubectl(\"get nodes\");\nkubectl(\"get pods -A\");\n",
        question::list(&names)
    );
    Ok(writer::create(path, text, Readers::Usual, &Audience::Author)?)
}

/// The number of objects of each kind.
fn counts(saved: &Saved) -> BTreeMap<&str, usize> {
    let mut counts = BTreeMap::new();
    for object in saved.objects.iter().chain(&saved.manifests) {
        *counts.entry(object["kind"].as_str().unwrap_or_default()).or_default() += 1;
    }
    counts
}

/// When the cluster was saved, if the files say so.
fn saved_at(saved: &Saved) -> Option<String> {
    saved.time.map(|time| calendar::rfc3339(time.div_euclid(1_000_000_000)))
}

fn summary_json(saved: &Saved) -> Value {
    let assumed = saved
        .supposed
        .iter()
        .map(|one| json!({"kind": one.kind, "namespace": one.namespace, "name": one.name, "reason": one.reason}));
    let left_out = saved.left_out.iter().map(|one| json!({"what": one.what, "count": one.count, "reason": one.reason}));
    json!({
        "cluster": saved.name, "version": saved.version, "saved": saved_at(saved), "objects": counts(saved),
        "assumed": assumed.collect::<Vec<_>>(), "left_out": left_out.collect::<Vec<_>>(),
    })
}

/// What a saved cluster contains.
fn summary(saved: &Saved, verbose: bool) -> String {
    let mut out = String::new();
    let mut counts: Vec<(&str, usize)> = counts(saved).into_iter().collect();
    counts.sort_by_key(|(kind, count)| (*kind != "Node", *kind != "Pod", std::cmp::Reverse(*count), *kind));
    let about = [("cluster", &saved.name), ("version", &saved.version)];
    for (name, value) in about.into_iter().filter_map(|(name, value)| Some((name, value.as_ref()?))) {
        let _ = writeln!(out, "{name:9}{value}");
    }
    if let Some(time) = saved_at(saved) {
        let _ = writeln!(out, "saved    {time}");
    }
    let all: Vec<String> = counts.iter().map(|(kind, count)| format!("{count} {kind}")).collect();
    let _ = writeln!(out, "objects  {}", all.join(", "));
    if !saved.supposed.is_empty() {
        let _ = writeln!(out, "\nMissing and assumed ({}):", saved.supposed.len());
        let mut kinds: BTreeMap<&str, Vec<&import::Inferred>> = BTreeMap::new();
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
