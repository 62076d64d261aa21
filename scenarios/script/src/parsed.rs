//! A script after parsing. Many runs of one script can share it.

use std::sync::{Arc, Mutex};

use rhai::{AST, Engine, ParseError};
use simulation::files::UserFiles;

use super::errors::{Problem, Report, Sources};
use super::host::Host;
use super::names::Names;
use super::{Options, Script, Unwatched, engine, imports, settings};

#[derive(Clone, Debug)]
pub struct Parsed {
    pub(super) ast: Arc<AST>,
    pub(super) names: Arc<Names>,
    /// Calls of unknown functions.
    pub(super) misspelt: Arc<[Report]>,
}

impl Parsed {
    /// Parses a script for several runs, without reading a file. `None` for pages, and for scripts that cannot be
    /// parsed: each run reports why.
    pub fn of(script: &Script) -> Option<Parsed> {
        if script.is_page() {
            return None;
        }
        let (options, texts) = (Options::default(), imports::Texts::default());
        imports::lock(&texts).insert(script.name.clone(), script.text.clone());
        let host = Arc::new(Mutex::new(Host::new(UserFiles::real(), options.clone(), Box::new(Unwatched))));
        let engine = engine(&host, script, &options, texts.clone());
        let sources = imports::lock(&texts).clone();
        Parsed::with(&engine, script, &script.text, &sources).ok()
    }

    pub(super) fn with(
        engine: &Engine,
        script: &Script,
        source: &str,
        sources: &Sources,
    ) -> Result<Parsed, ParseError> {
        let mut ast = engine.compile(source)?;
        ast.set_source(&script.name);
        let names = Names::of(&ast);
        let misspelt = names.misspelt(&script.name, sources).into();
        Ok(Parsed { ast: Arc::new(ast), names: Arc::new(names), misspelt })
    }

    /// Whether the script reads a setting of this name, as far as its text shows.
    pub fn has_setting(&self, name: &str) -> bool {
        self.names.settings.contains_key(name)
    }

    /// Whether a value fits a setting, as far as the text of the script shows. The error is a sentence with a hint.
    pub fn check_setting(&self, name: &str, value: &str) -> Result<(), String> {
        let problem = match self.names.defaults.get(name) {
            Some(default) => settings::value(name, value, default).err(),
            None => self.names.lacks_setting(name).then(|| self.names.unknown_setting(name)),
        };
        let Some(Problem { message, hint }) = problem else { return Ok(()) };
        Err(format!("{message}{}", hint.map(|hint| format!("\nhelp: {hint}")).unwrap_or_default()))
    }
}
