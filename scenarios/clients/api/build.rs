//! Compresses the descriptions of fields, which would be the largest piece of data in the program.

use std::path::Path;

const FIELDS: &str = "src/schema/fields.txt";

fn main() -> std::io::Result<()> {
    println!("cargo::rerun-if-changed={FIELDS}");
    let compressed = miniz_oxide::deflate::compress_to_vec(&std::fs::read(FIELDS)?, 6);
    let folder = std::env::var_os("OUT_DIR").expect("cargo names the folder");
    std::fs::write(Path::new(&folder).join("fields.deflate"), compressed)
}
