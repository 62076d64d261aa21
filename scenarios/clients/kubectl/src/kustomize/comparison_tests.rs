//! Builds generated overlays with this module and with the real `kubectl kustomize`.

use std::collections::BTreeMap;
use std::fs;
use std::path::PathBuf;
use std::process::Command;

use kernel::random::{Rng, Seed};
use serde_json::Value;

use super::{Build, Reach};
use crate::{Files, MISSING};

const SEEDS: u64 = 500;

struct Generator {
    rng: Rng,
    /// The files and the parts of `overlays.txt`, by their names.
    sections: BTreeMap<&'static str, &'static str>,
}

impl Generator {
    fn new(seed: u64) -> Generator {
        let sections = include_str!("overlays.txt").split("\n== ").skip(1).map(|it| it.split_once('\n').unwrap());
        Generator { rng: Seed(seed).rng(0, 0, 0, 0), sections: sections.collect() }
    }

    /// Makes the choices, the innermost first.
    fn expand(&mut self, name: &str) -> String {
        let mut text = self.sections[name].to_owned();
        while let Some((before, after)) = text.split_once('»') {
            let (before, choice) = before.rsplit_once('«').unwrap();
            let options: Vec<&str> = choice.split('¦').collect();
            let chosen = options[self.rng.below(options.len() as u64) as usize];
            let chosen = if chosen.starts_with('@') { self.expand(chosen) } else { chosen.to_owned() };
            text = format!("{before}{chosen}{after}");
        }
        text
    }
}

struct Folder(PathBuf);

impl Folder {
    fn generate(seed: u64) -> Folder {
        let folder = tempfile::tempdir().unwrap().keep();
        let mut generator = Generator::new(seed);
        for name in generator.sections.clone().into_keys().filter(|name| !name.starts_with('@')) {
            let path = folder.join(name);
            fs::create_dir_all(path.parent().unwrap()).unwrap();
            fs::write(&path, generator.expand(name) + "\n").unwrap();
            fs::write(path.with_file_name("binary"), [0xFF; 60]).unwrap();
            fs::write(path.with_file_name("settings.env"), "# comment\r\n A=1 \r\nB\nC='x=<y>'\n").unwrap();
        }
        Folder(folder)
    }

    fn real(&self) -> Result<Vec<Value>, String> {
        let output = Command::new("kubectl").args(["kustomize", "top"]).current_dir(&self.0).output().unwrap();
        if !output.status.success() {
            return Err(String::from_utf8(output.stderr).unwrap());
        }
        api::yaml_documents(str::from_utf8(&output.stdout).unwrap())
    }
}

impl Files for Folder {
    fn read(&self, path: &str) -> Result<String, String> {
        Ok(String::from_utf8(self.bytes(path)?).unwrap())
    }

    fn bytes(&self, path: &str) -> Result<Vec<u8>, String> {
        fs::read(self.0.join(path)).map_err(|_| MISSING.to_owned())
    }

    fn list(&self, path: &str) -> Option<Vec<String>> {
        self.0.join(path).is_dir().then(Vec::new)
    }
}

fn shown(built: &Result<Vec<Value>, String>) -> String {
    built.as_ref().map_or_else(|why| format!("{why}\n"), |objects| objects.iter().map(api::yaml_text).collect())
}

/// The objects that the simulated `kubectl kustomize` prints for a folder, or its message.
fn kustomized(files: &dyn Files, folder: &str) -> Result<Vec<Value>, String> {
    let built = Build::new(files, Reach::OwnFolder).all(folder).map_err(|failure| failure.text())?;
    Ok(built.into_iter().map(|item| item.object).collect())
}

#[test]
#[ignore = "needs kubectl"]
fn with_real_kustomize_overlays_are_equal_or_refused() {
    let mut equal = 0;
    let mut differences = Vec::new();
    for seed in 1..=SEEDS {
        let folder = Folder::generate(seed);
        match (kustomized(&folder, "top"), folder.real()) {
            (Ok(own), Ok(real)) if own == real => equal += 1,
            (Err(why), real) if real.is_err() || why.contains("not simulated") => {}
            (own, real) => {
                let own = shown(&own);
                let real = shown(&real);
                let lines = similar::TextDiff::from_lines(&real, &own).unified_diff().to_string();
                differences.push(format!("seed {seed}, kept in {}:\n{lines:.700}\n{own:.200}", folder.0.display()));
                continue;
            }
        }
        fs::remove_dir_all(folder.0).unwrap();
    }

    assert!(differences.is_empty(), "{}", differences.join("\n\n"));
    assert!(equal > SEEDS / 3, "only {equal} overlays were built");
}
