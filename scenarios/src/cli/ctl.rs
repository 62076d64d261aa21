//! `wavetank ctl`: orders to a cluster that `wavetank serve` runs.

use std::io::{ErrorKind, Write};
use std::path::{Path, PathBuf};

use clap::Args;
use serve::ORDERS;
use tempfile::NamedTempFile;

use super::{ERROR, FINE, print, write_stderr};

/// Break, pause or speed up the cluster of `wavetank serve`
#[derive(Debug, Args)]
#[command(after_help = format!("Orders:\n{ORDERS}"))]
pub(super) struct CtlArgs {
    /// Kubeconfig of the cluster [default: the served one in KUBECONFIG, or wavetank.kubeconfig]
    #[arg(long, value_name = "FILE")]
    kubeconfig: Option<PathBuf>,
    /// What to do, such as: crash node/worker-1
    #[arg(value_name = "ORDER", required = true, trailing_var_arg = true)]
    order: Vec<String>,
}

/// Runs the command; returns the exit code.
pub(super) fn ctl(args: &CtlArgs) -> u8 {
    let path = args.kubeconfig.clone().unwrap_or_else(kubeconfig);
    let kubeconfig = artifacts::files::read(&path).map_err(|problem| {
        format!(
            "{}: {problem}\nhelp: start a cluster with `wavetank serve`, and call this in the same folder",
            path.display()
        )
    });
    let file = match args.order.as_slice() {
        [save, file] if save == "save" => Some(Path::new(file)),
        [save, _, _, ..] if save == "save" => {
            write_stderr("error: `save` takes one file; put a name with blanks in quotes");
            return ERROR;
        }
        _ => None,
    };
    let answer = kubeconfig.and_then(|kubeconfig| server::control::send(&kubeconfig, &args.order.join(" ")));
    let answer = answer.and_then(|answer| match file {
        Some(file) => write(file, &answer),
        None => Ok(answer),
    });
    match answer {
        Ok(answer) => {
            print(&format!("{}\n", answer.trim_end()));
            FINE
        }
        Err(problem) => {
            write_stderr(&format!("error: {problem}"));
            ERROR
        }
    }
}

/// The first kubeconfig of a served cluster: of those in KUBECONFIG, or the one in this folder.
fn kubeconfig() -> PathBuf {
    let listed = std::env::var_os("KUBECONFIG").unwrap_or_default();
    let is_served =
        |path: &PathBuf| artifacts::files::read(path).is_ok_and(|text| server::control::takes_orders(&text));
    std::env::split_paths(&listed).find(is_served).unwrap_or_else(|| "wavetank.kubeconfig".into())
}

/// Writes a new file as a whole; returns a line about it.
fn write(path: &Path, text: &str) -> Result<String, String> {
    let folder = path.parent().filter(|folder| !folder.as_os_str().is_empty()).unwrap_or(Path::new("."));
    let written = NamedTempFile::new_in(folder).and_then(|mut file| {
        file.write_all(text.as_bytes())?;
        file.persist_noclobber(path).map_err(|error| error.error)
    });
    match written {
        Ok(_) => {
            Ok(format!("saved; a script begins there with cluster(#{{ from: {:?} }})", path.display().to_string()))
        }
        Err(error) if error.kind() == ErrorKind::AlreadyExists => {
            Err(format!("{} exists; choose another file", path.display()))
        }
        Err(error) => Err(format!("cannot write {}: {error}", path.display())),
    }
}
