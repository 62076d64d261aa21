//! Takes Mermaid's script and licence from Mermaid's npm package, unchanged, for the sites that have diagrams.
//!
//! The variable `WAVETANK_MERMAID` says where the package comes from:
//!
//! * not set: from `npm pack`. If that fails, as on a machine with only Rust, the program is built without Mermaid;
//! * `npm`: from `npm pack`, and a failure is an error;
//! * an absolute path: from that file.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::{env, fs, io};

use sha2::{Digest, Sha256};

const VERSION: &str = "13.0.0";
/// The SHA-256 of the file that `npm pack mermaid@VERSION` writes.
const CHECKSUM: &str = "b53f1c4cf2da9c6c17fc1f09c47e5468a53df95b946bf971de53fcd675e0400f";

const VARIABLE: &str = "WAVETANK_MERMAID";

fn main() -> io::Result<()> {
    println!("cargo::rerun-if-changed=build.rs");
    let folder = PathBuf::from(env::var_os("OUT_DIR").expect("cargo names the folder"));

    let source = env::var_os(VARIABLE).filter(|value| !value.is_empty());
    let package = match &source {
        Some(path) if path != "npm" => read_package(Path::new(path)),
        _ => download_package(&folder),
    };

    match package.and_then(|package| unpack_package(&package, &folder)) {
        Ok(()) => return Ok(()),
        Err(error) if source.is_some() => println!("cargo::error=cannot get Mermaid {VERSION}: {error}"),
        Err(error) => println!(
            "cargo::warning=building without Mermaid, so course sites will show diagrams as text: {error}. \
             To get Mermaid, set {VARIABLE} to `npm`, or to the absolute path of mermaid-{VERSION}.tgz"
        ),
    }

    // Only a build that lacks Mermaid depends on the variable: the checksum makes all other builds equal.
    println!("cargo::rerun-if-env-changed={VARIABLE}");
    fs::write(folder.join("mermaid.deflate"), "")?;
    fs::write(folder.join("LICENSE-mermaid"), "")
}

/// npm knows the user's registry, proxy and cache. `npm pack` runs no code of the package.
fn download_package(folder: &Path) -> io::Result<Vec<u8>> {
    let npm = if cfg!(windows) { "npm.cmd" } else { "npm" };
    let options = ["--ignore-scripts", "--prefer-offline", "--fetch-retries=1", "--fetch-timeout=60000"];
    run_program(Command::new(npm).args(["pack", &format!("mermaid@{VERSION}")]).args(options).current_dir(folder))?;

    read_package(&folder.join(format!("mermaid-{VERSION}.tgz")))
}

fn read_package(path: &Path) -> io::Result<Vec<u8>> {
    let package = fs::read(path).map_err(|error| io::Error::other(format!("{}: {error}", path.display())))?;
    if hex::encode(Sha256::digest(&package)) != CHECKSUM {
        return Err(io::Error::other(format!("{} does not have the checksum of that release", path.display())));
    }

    Ok(package)
}

/// Uses the system's `tar`. As build dependencies, crates for that would change the features of other build scripts.
fn unpack_package(package: &[u8], folder: &Path) -> io::Result<()> {
    fs::write(folder.join("checked.tgz"), package)?;
    let extract = |name| run_program(Command::new("tar").args(["-xzOf", "checked.tgz", name]).current_dir(folder));

    let script = extract("package/dist/mermaid.min.js")?;
    fs::write(folder.join("mermaid.deflate"), miniz_oxide::deflate::compress_to_vec(&script, 6))?;

    let licences = [extract("package/LICENSE")?, extract("package/THIRD_PARTY_NOTICES")?];
    fs::write(folder.join("LICENSE-mermaid"), licences.join(&b'\n'))
}

/// Returns the program's standard output.
fn run_program(command: &mut Command) -> io::Result<Vec<u8>> {
    let program = command.get_program().display().to_string();
    let output = command.output().map_err(|error| io::Error::other(format!("cannot start {program}: {error}")))?;
    if !output.status.success() {
        let errors = String::from_utf8_lossy(&output.stderr);
        let first_error = errors.lines().next().unwrap_or("no message");
        return Err(io::Error::other(format!("{program} failed ({first_error})")));
    }

    Ok(output.stdout)
}
