//! Writes the tables of images as JSON. Every run reads them, and YAML takes many times as long.

use std::error::Error;
use std::path::Path;

const TABLES: &str = "src/images/table";

fn main() -> Result<(), Box<dyn Error>> {
    println!("cargo::rerun-if-changed={TABLES}");
    let folder = std::env::var_os("OUT_DIR").expect("cargo names the folder");
    for entry in std::fs::read_dir(TABLES)? {
        let path = entry?.path();
        let Some(name) = path.file_name().filter(|_| path.extension().is_some_and(|it| it == "yaml")) else { continue };
        let table: serde_json::Value =
            serde_saphyr::from_slice(&std::fs::read(&path)?).map_err(|error| format!("{}: {error}", path.display()))?;
        std::fs::write(Path::new(&folder).join(name).with_extension("json"), table.to_string())?;
    }
    Ok(())
}
