//! openssl's configuration files: sections of `name = value`.
//!
//! Models: openssl 3.0 crypto/conf/conf_def.c.
//! Left out, with the assumption `program-feature`: variables and `.include`.

use std::collections::BTreeMap;

use certificates::{Extensions, Issuer, Subject};

use crate::tools::replay::{Replay, Stop};

#[derive(Debug, Default)]
pub(super) struct Config(BTreeMap<String, Vec<(String, String)>>);

impl Config {
    /// Reads a user's file.
    pub fn load(replay: &mut Replay<'_, '_>, path: &str) -> Result<Config, Stop> {
        let text = super::read(replay, Some(path), "config")?;
        let lines = text.lines().filter_map(|line| line.split('#').next()).map(str::trim);
        for line in lines.filter(|line| line.contains('$') || line.starts_with(".include")) {
            replay.system.assume(format!("`{line}` of openssl's configuration"), "be plain text");
        }
        Ok(Config::parse(&text))
    }

    pub fn parse(text: &str) -> Config {
        let mut sections: BTreeMap<String, Vec<(String, String)>> = BTreeMap::new();
        let mut section = "default".to_owned();
        for line in text.replace("\\\n", "").lines() {
            let line = line.split('#').next().unwrap_or("").trim();
            if let Some(name) = line.strip_prefix('[').and_then(|line| line.strip_suffix(']')) {
                name.trim().clone_into(&mut section);
            } else if let Some((name, value)) = line.split_once('=') {
                let value = value.trim().trim_matches('"').to_owned();
                sections.entry(section.clone()).or_default().push((name.trim().to_owned(), value));
            }
        }
        Config(sections)
    }

    pub fn section(&self, name: &str) -> Option<&[(String, String)]> {
        self.0.get(name).map(Vec::as_slice)
    }

    /// The value of a section, or of what stands before all sections.
    pub fn value(&self, section: &str, name: &str) -> Option<&str> {
        let of = |section: &str| self.section(section)?.iter().find(|(it, _)| it == name).map(|(_, value)| &**value);
        of(section).or_else(|| of("default"))
    }

    /// The name that `distinguished_name` describes: values with `prompt = no`, otherwise the suggested ones.
    pub fn subject(&self, section: &str) -> Subject {
        let mut subject = Subject::default();
        let asks = self.value(section, "prompt") != Some("no");
        let names = self.value(section, "distinguished_name").and_then(|name| self.section(name));
        for (name, value) in names.unwrap_or_default() {
            // Several values of a kind are numbered: `0.O`, `1.O`.
            let name = name.split_once('.').map_or(name.as_str(), |(_, name)| name);
            match name.strip_suffix("_default") {
                Some(name) if asks => subject.add(name, value),
                None if !asks => subject.add(name, value),
                _ => false,
            };
        }
        subject
    }

    /// Adds the extensions of a section.
    ///
    /// # Errors
    /// It does not exist, or has something that is not known.
    pub fn extend(&self, extensions: &mut Extensions, section: &str, keys: Issuer<'_>) -> Result<(), String> {
        let all = self.section(section).ok_or_else(|| format!("Error loading extension section {section}"))?;
        for (name, value) in all {
            let words = value.split(',').map(|word| match word.trim().strip_prefix('@') {
                Some(list) => self.names(list),
                None => word.trim().to_owned(),
            });
            extensions.set(name, &words.collect::<Vec<_>>().join(","), keys)?;
        }
        Ok(())
    }

    /// `DNS.1 = web` as `DNS:web`.
    fn names(&self, section: &str) -> String {
        let one = |(name, value): &(String, String)| format!("{}:{value}", name.split('.').next().unwrap_or(name));
        self.section(section).unwrap_or_default().iter().map(one).collect::<Vec<_>>().join(",")
    }
}
