//! kubectl's flags.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/cli-runtime/pkg/genericclioptions/{config_flags,record_flags}.go.

use std::cell::Cell;

use go::pflag::{self, Line, Written};

use super::errors::Failure;
use super::unsimulated_flags;

pub(crate) use go::pflag::Takes;

/// A flag: long name, short name or a blank, what it takes.
pub(crate) type Flag = (&'static str, char, Takes);

pub(crate) const GLOBAL: &[Flag] = &[
    ("namespace", 'n', Takes::Text),
    ("request-timeout", ' ', Takes::Text),
    ("as", ' ', Takes::Text),
    ("as-group", ' ', Takes::Array),
    ("as-uid", ' ', Takes::Text),
    ("cache-dir", ' ', Takes::Text),
    ("certificate-authority", ' ', Takes::Text),
    ("client-certificate", ' ', Takes::Text),
    ("client-key", ' ', Takes::Text),
    ("cluster", ' ', Takes::Text),
    ("context", ' ', Takes::Text),
    ("help", 'h', Takes::Bool),
    ("disable-compression", ' ', Takes::Bool),
    ("insecure-skip-tls-verify", ' ', Takes::Bool),
    ("kubeconfig", ' ', Takes::Text),
    ("match-server-version", ' ', Takes::Bool),
    ("server", 's', Takes::Text),
    ("tls-server-name", ' ', Takes::Text),
    ("token", ' ', Takes::Text),
    ("user", ' ', Takes::Text),
    ("v", 'v', Takes::Int(32)),
    ("warnings-as-errors", ' ', Takes::Bool),
];

/// Flags of all verbs that print what they changed.
pub(crate) const PRINT: &[Flag] = &[
    ("output", 'o', Takes::Text),
    ("dry-run", ' ', Takes::TextOr("unchanged")),
    ("show-managed-fields", ' ', Takes::Bool),
    ("field-manager", ' ', Takes::Text),
    ("template", ' ', Takes::Text),
    ("allow-missing-template-keys", ' ', Takes::Bool),
];

/// The flag of verbs that can note the command in the annotation of the change cause.
pub(crate) const RECORD: &[Flag] = &[("record", ' ', Takes::Bool)];

/// Flags of all verbs that read manifests.
pub(crate) const FILES: &[Flag] =
    &[("filename", 'f', Takes::List), ("recursive", 'R', Takes::Bool), ("kustomize", 'k', Takes::Text)];

/// The values of the global flags.
#[derive(Clone, Debug, Default)]
pub(crate) struct Globals {
    /// --namespace, if given.
    pub namespace: Option<String>,
    /// The namespace of the context.
    pub context_namespace: Option<String>,
    /// The address of --server or of the kubeconfig's cluster, unless it is the usual one.
    pub server: Option<String>,
    /// --request-timeout. [ns]
    pub request_timeout: Option<u64>,
    /// -v
    pub verbosity: i64,
}

impl Globals {
    /// The namespace to work in.
    pub fn namespace(&self) -> &str {
        self.namespace.as_deref().or(self.context_namespace.as_deref()).unwrap_or("default")
    }
}

/// A parsed command line of one verb.
#[derive(Clone, Debug, Default)]
pub(crate) struct Args {
    /// `kubectl rollout undo`
    pub command: String,
    /// What is no flag.
    pub words: Vec<String>,
    /// What follows `--`, if it is there.
    pub after_dash: Option<Vec<String>>,
    line: Line,
    /// Global flags that the verb uses with a meaning of its own.
    redefined: Vec<&'static str>,
}

impl Args {
    /// `flags` are those of the verb.
    pub fn new(command: String, mut line: Line, flags: &[&[Flag]]) -> Args {
        let mut words = std::mem::take(&mut line.args);
        let after_dash = line.dash.map(|at| words.split_off(at));
        let own = flags.iter().copied().flatten().map(|flag| flag.0);
        let redefined = own.filter(|name| GLOBAL.iter().any(|global| global.0 == *name)).collect();
        Args { command, words, after_dash, line, redefined }
    }

    /// The last value of a flag, or "".
    pub fn text(&self, flag: &str) -> &str {
        self.line.text(flag).unwrap_or_default()
    }

    /// The last value of a flag, or `default` if it was not given.
    pub fn text_or<'a>(&'a self, flag: &str, default: &'a str) -> &'a str {
        if self.has(flag) { self.text(flag) } else { default }
    }

    pub fn has(&self, flag: &str) -> bool {
        self.line.has(flag)
    }

    /// The value of a global flag, unless the verb defines a flag of the same name or the value is empty.
    pub fn global(&self, flag: &str) -> Option<&str> {
        Some(self.text(flag)).filter(|value| !value.is_empty() && !self.redefined.contains(&flag))
    }

    /// With `--record`, the command for the annotation of the change cause: verb and arguments, then the flags.
    pub fn change_cause(&self) -> Option<String> {
        let words = self.words.iter().chain(self.after_dash.iter().flatten());
        let words: String = words.map(|word| format!(" {word}")).collect();
        let flag = |(name, value): &(&str, String)| {
            format!(" --{name}={}", if SECRET.contains(name) { "CLASSIFIED" } else { value })
        };
        let flags: String = self.line.given.iter().map(flag).collect();
        self.bool("record").then(|| format!("{}{words}{flags}", self.command))
    }

    pub fn bool(&self, flag: &str) -> bool {
        self.text(flag) == "true"
    }

    pub fn bool_or(&self, flag: &str, default: bool) -> bool {
        if self.has(flag) { self.bool(flag) } else { default }
    }

    pub fn int(&self, flag: &str) -> Option<i64> {
        self.text(flag).parse().ok()
    }

    /// [ns]
    pub fn duration(&self, flag: &str) -> Option<i64> {
        go::time::parse_duration(self.text(flag)).ok()
    }

    pub fn list(&self, flag: &str) -> Vec<String> {
        self.line.list(flag).unwrap_or_default().to_vec()
    }

    /// The same without a flag that means something else to a verb than to the builder.
    pub fn without(&self, flag: &str) -> Args {
        let mut args = self.clone();
        args.line.remove(flag);
        args
    }

    /// An error for which kubectl recommends the help.
    pub fn usage(&self, text: impl Into<String>) -> Failure {
        Failure::Usage(text.into(), self.command.clone())
    }

    /// `required flag(s) … not set`
    pub fn require(&self, flags: &[&str]) -> Result<(), Failure> {
        let missing: Vec<String> = flags.iter().filter(|f| !self.has(f)).map(|f| format!("\"{f}\"")).collect();
        match missing.is_empty() {
            true => Ok(()),
            false => Err(Failure::message(format!("required flag(s) {} not set", missing.join(", ")))),
        }
    }

    /// `--selector`, `--field-selector` and the like: None if not given or empty.
    pub fn given(&self, flag: &str) -> Option<String> {
        Some(self.text(flag)).filter(|t| !t.is_empty()).map(str::to_string)
    }

    pub fn dry_run(&self) -> Result<DryRun, Failure> {
        if self.bool("local") {
            let text = "cannot specify --local and --dry-run=server - did you mean --dry-run=client?";
            return if self.text("dry-run") == "server" { Err(Failure::message(text)) } else { Ok(DryRun::Local) };
        }
        match self.text_or("dry-run", "none") {
            "none" => Ok(DryRun::No),
            "server" => Ok(DryRun::Server),
            "client" | "unchanged" => Ok(DryRun::Client),
            other if let Ok(is_dry) = go::strconv::parse_bool(other) => {
                Ok(if is_dry { DryRun::Client } else { DryRun::No })
            }
            other => Err(Failure::message(format!(
                "Invalid dry-run value ({other}). Must be \"none\", \"server\", or \"client\"."
            ))),
        }
    }
}

/// --dry-run and --local
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum DryRun {
    No,
    Client,
    Server,
    /// `--local`: changes the manifests that it reads, without a server.
    Local,
}

impl DryRun {
    /// Whether nothing is sent to the server.
    pub fn is_local(self) -> bool {
        matches!(self, DryRun::Client | DryRun::Local)
    }

    /// What success lines end with.
    pub fn suffix(self) -> &'static str {
        match self {
            DryRun::No | DryRun::Local => "",
            DryRun::Client => " (dry run)",
            DryRun::Server => " (server dry run)",
        }
    }
}

/// Index of the first word that is neither a flag nor a flag's value.
pub(crate) fn first_word(argv: &[String], flags: &[&[Flag]]) -> Option<usize> {
    let stands_alone = |flag| find(flag, flags).is_none_or(|flag| flag.takes.alone().is_some());
    let mut i = 0;
    while let Some(word) = argv.get(i) {
        let alone = match (word.strip_prefix("--"), word.strip_prefix('-')) {
            (Some(""), _) => return None,
            (Some(long), _) => long.contains('=') || stands_alone(Written::Long(long)),
            (None, None | Some("")) => return Some(i),
            (None, Some(letters)) => {
                let mut letters = letters.chars();
                letters.next().is_none_or(|letter| stands_alone(Written::Short(letter))) || letters.next().is_some()
            }
        };
        i += if alone { 1 } else { 2 };
    }
    None
}

pub(crate) fn find(written: Written<'_>, flags: &[&[Flag]]) -> Option<pflag::Flag> {
    let known = flags.iter().copied().flatten().chain(GLOBAL);
    known
        .map(|&(name, short, takes)| pflag::Flag { name, short: Some(short).filter(|c| *c != ' '), takes })
        .find(|flag| written.is(flag.name, flag.short))
}

/// Flags whose values are not recorded.
const SECRET: &[&str] = &["token", "password", "username"];

/// Parses a verb's command line.
pub(crate) fn parse(argv: &[String], words: &[&str], flags: &[&[Flag]]) -> Result<Args, Failure> {
    let command = format!("kubectl {}", words.join(" "));
    let refused = Cell::new(None);
    let parsed = Line::parse(argv, &|written| {
        let found = find(written, flags);
        if found.is_none() {
            refused.set(unsimulated_flags::refused(words, written));
        }
        found
    });
    let line = parsed.map_err(|why| match refused.get() {
        Some(letter) if letter.len() == 1 => Failure::not_simulated(format!("{command} -{letter} is not simulated")),
        Some(name) => Failure::not_simulated(format!("{command} --{name} is not simulated")),
        None => Failure::Flag(why, command.clone()),
    })?;
    Ok(Args::new(command, line, flags))
}

#[cfg(test)]
mod tests {
    use super::*;

    const FLAGS: &[&[Flag]] =
        &[&[("watch", 'w', Takes::Bool), ("replicas", ' ', Takes::Int(32)), ("output", 'o', Takes::Text)]];

    fn parsed(line: &str) -> Result<Args, Failure> {
        let words: Vec<String> = line.split(' ').map(str::to_string).collect();
        parse(&words, &["get"], FLAGS)
    }

    #[test]
    fn flags_may_stand_anywhere_and_be_joined() {
        let args = parsed("-wowide pods -n=x --replicas=3 a -- b -c").expect("correct");
        assert_eq!((args.bool("watch"), args.text("output"), args.text("namespace")), (true, "wide", "x"));
        assert_eq!((args.int("replicas"), args.words.join(" ")), (Some(3), "pods a".into()));
        assert_eq!(args.after_dash, Some(vec!["b".into(), "-c".into()]));
    }

    #[test]
    fn an_error_leads_to_the_help() {
        let text = |line: &str| super::super::errors::message(&parsed(line).expect_err(line));
        assert_eq!(text("--foo"), "error: unknown flag: --foo\nSee 'kubectl get --help' for usage.");
    }

    #[test]
    fn a_verb_may_give_global_flags_another_meaning() {
        let words = |line: &str| line.split(' ').map(str::to_string).collect::<Vec<_>>();
        let args = parse(&words("readers --user=jane"), &["create"], &[&[("user", ' ', Takes::Array)]]).expect("flags");
        assert_eq!((args.global("user"), args.list("user")), (None, vec!["jane".to_string()]));
        let args = parse(&words("pods --user=jane"), &["get"], &[]).expect("flags");
        assert_eq!(args.global("user"), Some("jane"));
    }

    #[test]
    fn the_recorded_command_has_its_flags_last() {
        let words: Vec<String> = "-f a.yaml web --record".split(' ').map(str::to_string).collect();
        let args = parse(&words, &["apply"], &[RECORD, FILES]).expect("flags");
        assert_eq!(args.change_cause().as_deref(), Some("kubectl apply web --filename=a.yaml --record=true"));
    }

    #[test]
    fn the_verb_is_found_behind_global_flags() {
        let argv: Vec<String> = ["-n", "x", "get", "pods"].iter().map(|s| s.to_string()).collect();
        assert_eq!(first_word(&argv, &[]), Some(2));
    }
}
