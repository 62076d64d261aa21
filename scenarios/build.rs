//! Lets the linker keep one copy of identical functions. Each crate compiles its own copies of generic code, such as
//! the methods of `BTreeMap`.

use std::path::PathBuf;
use std::process::Command;
use std::{env, fs};

const FOLD_IDENTICAL_CODE: &str = "-Wl,--icf=all";

fn main() {
    println!("cargo::rerun-if-changed=build.rs");
    if env::var_os("PROFILE").is_some_and(|profile| profile == "release") && linker_folds() == Some(true) {
        println!("cargo::rustc-link-arg-bins={FOLD_IDENTICAL_CODE}");
    }
}

/// Links an empty program with the option: LLD and mold know it, GNU ld and the linkers of macOS and Windows do not.
fn linker_folds() -> Option<bool> {
    let folder = PathBuf::from(env::var_os("OUT_DIR")?);
    let source = folder.join("empty.rs");
    fs::write(&source, "fn main() {}").ok()?;
    let mut rustc = Command::new(env::var_os("RUSTC")?);
    rustc.arg(source).arg("--out-dir").arg(folder).arg("--target").arg(env::var_os("TARGET")?);
    rustc.args(env::var_os("CARGO_ENCODED_RUSTFLAGS")?.to_str()?.split('\x1f').filter(|flag| !flag.is_empty()));
    if let Some(linker) = env::var_os("RUSTC_LINKER") {
        rustc.arg(format!("-Clinker={}", linker.to_str()?));
    }
    Some(rustc.arg(format!("-Clink-arg={FOLD_IDENTICAL_CODE}")).output().ok()?.status.success())
}
