//! The one way to name objects: `deployment/web -n shop`, `shop:deployment/web`, `pods -l app=web -A`.
//!
//! A [`Target`] has the words, the namespace and the labels. A [`Selection`] has what they mean.

use std::fmt;

use diagnostics::{Diagnostic, Hint};
use wavetank_engine::objects::ObjectMeta;
use wavetank_engine::objects::selector::Selector;
use wavetank_reports::story;

/// The namespace that means all of them.
pub const ALL_NAMESPACES: &str = "*";

/// Objects as a script names them.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Target {
    /// The words without flags and namespace, such as `deployment/web`, `pods` or `app=web`.
    pub object: String,
    /// The namespace, if one is given; [`ALL_NAMESPACES`] for `-A`.
    pub namespace: Option<String>,
    /// The value of `-l`.
    pub selector: Option<String>,
}

/// The objects of one kind that a target means.
#[derive(Clone, Debug, PartialEq)]
pub struct Selection {
    /// As it is written, in lower case.
    pub kind: String,
    pub name: Option<String>,
    /// May be [`ALL_NAMESPACES`].
    pub namespace: String,
    pub labels: Selector,
}

/// Why a text names no objects.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum TargetError {
    Empty,
    /// Nothing is before the colon.
    EmptyNamespace,
    UnknownFlag(String),
    /// A flag is the last word.
    NoValue(String),
    /// Two forms give different namespaces.
    TwoNamespaces(String, String),
    /// `-A`, where one namespace is needed.
    AllNamespaces,
    /// `-l`, where labels cannot select.
    Selector,
}

impl Target {
    /// Reads a text whose words are separated by white space outside of quotes.
    pub fn parse(text: &str) -> Result<Target, TargetError> {
        Target::of_words(split_words(text).iter().map(String::as_str))
    }

    /// Reads words. Of several flags for the namespace the last one counts, as in kubectl.
    pub fn of_words<'a>(words: impl IntoIterator<Item = &'a str>) -> Result<Target, TargetError> {
        let mut target = Target::default();
        let mut plain = Vec::new();
        let mut words = words.into_iter();
        while let Some(word) = words.next() {
            if !word.starts_with('-') {
                plain.push(word);
                continue;
            }
            let (flag, attached) = word.split_once('=').map_or((word, None), |(flag, value)| (flag, Some(value)));
            let mut value = || attached.or_else(|| words.next()).ok_or_else(|| TargetError::NoValue(flag.to_owned()));
            match flag {
                "-n" | "--namespace" => target.namespace = Some(value()?.to_owned()),
                "-l" | "--selector" => target.selector = Some(value()?.to_owned()),
                "-A" | "--all-namespaces" => target.namespace = Some(ALL_NAMESPACES.to_owned()),
                "--all" => {}
                _ => return Err(TargetError::UnknownFlag(flag.to_owned())),
            }
        }
        if plain.first().is_some_and(|first| first.starts_with(':')) {
            return Err(TargetError::EmptyNamespace);
        }
        // Names may have colons, as in `clusterrole/system:node`, so only what could be a namespace is one.
        if let Some(first) = plain.first_mut()
            && let Some((namespace, rest)) = first.split_once(':')
            && (is_name(namespace) || namespace == ALL_NAMESPACES)
        {
            target = target.in_namespace(Some(namespace))?;
            *first = rest;
        }
        target.object = match plain[..] {
            [kind, name] if is_name(kind) && !name.contains([',', '=', '(']) => format!("{kind}/{name}"),
            _ => plain.join(" "),
        };
        if target.object.is_empty() && target.selector.is_none() { Err(TargetError::Empty) } else { Ok(target) }
    }

    /// Adds a namespace that is given apart from the text, such as in a further argument.
    pub fn in_namespace(mut self, namespace: Option<&str>) -> Result<Target, TargetError> {
        let Some(other) = namespace else { return Ok(self) };
        match self.namespace.replace(other.to_owned()) {
            Some(own) if own != other => Err(TargetError::TwoNamespaces(own, other.to_owned())),
            _ => Ok(self),
        }
    }

    /// The same, if it is confined to one namespace.
    pub fn in_one_namespace(self) -> Result<Target, TargetError> {
        if self.namespace() == ALL_NAMESPACES { Err(TargetError::AllNamespaces) } else { Ok(self) }
    }

    /// The same, if it has no labels.
    pub fn without_selector(self) -> Result<Target, TargetError> {
        if self.selector.is_some() { Err(TargetError::Selector) } else { Ok(self) }
    }

    /// The same, if it names a single object.
    pub fn single(self) -> Result<Target, TargetError> {
        self.without_selector()?.in_one_namespace()
    }

    /// The namespace; `default` if none is given.
    pub fn namespace(&self) -> &str {
        self.namespace.as_deref().unwrap_or("default")
    }

    /// The two parts of `deployment/web`.
    pub fn kind_and_name(&self) -> Option<(&str, &str)> {
        self.object.split_once('/')
    }

    /// The same where nothing else will do.
    pub fn require_kind_and_name(&self) -> Result<(&str, &str), Diagnostic> {
        match split_kind_and_name(&self.object) {
            Some(parts) => Ok(parts),
            None => Err(Diagnostic::new(format!(
                "a target must be a kind and a name, like \"deployment/web\" or \"pod/web-0\", not \"{}\"",
                self.object
            ))),
        }
    }

    /// Whether the words are labels, as in `app=web`.
    pub fn is_only_labels(&self) -> bool {
        self.selector.is_none() && self.object.contains(['=', '('])
    }

    /// Labels without a kind select pods.
    pub fn select(&self) -> Result<Selection, Diagnostic> {
        let (kind, name) = match self.kind_and_name() {
            _ if self.is_only_labels() || self.object.is_empty() => ("pods", None),
            _ if self.object.contains(' ') => {
                let error = Diagnostic::new(format!("\"{}\" is more than one target", self.object));
                return Err(error.with_hint("write \"deployment/web\" or \"pods -l app=web\""));
            }
            Some((kind, name)) => (kind, Some(name.to_owned())),
            None => (self.object.as_str(), None),
        };
        let text = if self.is_only_labels() { &self.object } else { self.selector.as_deref().unwrap_or("") };
        let labels =
            text.parse().map_err(|error| Diagnostic::new(format!("`{text}` is not a label selector: {error}")))?;
        Ok(Selection { kind: kind.to_lowercase(), name, namespace: self.namespace().to_owned(), labels })
    }
}

/// The text that reads as this target.
impl fmt::Display for Target {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut words = Vec::new();
        if !self.object.is_empty() {
            words.push(self.object.clone());
        }
        match &self.selector {
            Some(labels) if labels.contains(' ') => words.push(format!("-l '{labels}'")),
            Some(labels) => words.push(format!("-l {labels}")),
            None => {}
        }
        match self.namespace.as_deref() {
            Some(ALL_NAMESPACES) => words.push("-A".to_owned()),
            Some(namespace) => words.push(format!("-n {namespace}")),
            None => {}
        }
        f.write_str(&words.join(" "))
    }
}

impl Selection {
    /// All objects of a kind in a namespace.
    pub fn all(kind: &str, namespace: &str) -> Selection {
        Selection {
            kind: kind.to_lowercase(),
            name: None,
            namespace: namespace.to_owned(),
            labels: Selector::everything(),
        }
    }

    /// Whether an object of its kind is meant.
    pub fn contains(&self, meta: &ObjectMeta) -> bool {
        self.covers_namespace(&meta.namespace)
            && self.name.as_deref().is_none_or(|name| name == &*meta.name)
            && self.labels.matches(&meta.labels)
    }

    /// Objects without a namespace are in each.
    pub fn covers_namespace(&self, namespace: &str) -> bool {
        namespace.is_empty() || self.namespace == ALL_NAMESPACES || self.namespace == namespace
    }
}

/// `deployment/web` or `pods -l app=web`, without the namespace.
impl fmt::Display for Selection {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.kind)?;
        if let Some(name) = &self.name {
            write!(f, "/{name}")?;
        }
        if self.labels.is_empty() { Ok(()) } else { write!(f, " -l {}", self.labels) }
    }
}

/// What `why` looks for. Unless the target has a namespace, a name is searched in all of them.
pub fn select_for_story(target: &Target) -> Result<story::Selection, Diagnostic> {
    let Selection { kind, name, namespace, labels } = target.select()?;
    let is_anywhere = namespace == ALL_NAMESPACES || name.is_some() && target.namespace.is_none();
    Ok(story::Selection { kind, name, namespace: (!is_anywhere).then_some(namespace), labels })
}

/// The two parts of `deployment/web`, if the text is no more and no less than these.
pub fn split_kind_and_name(text: &str) -> Option<(&str, &str)> {
    text.split_once('/').filter(|(kind, name)| !kind.is_empty() && !name.is_empty() && !name.contains('/'))
}

/// Splits `50% of app=web` into the portion and the target.
pub fn split_portion(target: &str) -> (Option<&str>, &str) {
    let parts =
        target.split_once(" of ").filter(|(portion, _)| portion.trim().starts_with(|c: char| c.is_ascii_digit()));
    parts.map_or((None, target), |(portion, rest)| (Some(portion.trim()), rest))
}

fn split_words(text: &str) -> Vec<String> {
    let mut words = Vec::new();
    let mut word = String::new();
    let mut quote = None;
    for letter in text.chars() {
        match quote {
            Some(open) if open == letter => quote = None,
            None if matches!(letter, '\'' | '"') => quote = Some(letter),
            None if letter.is_whitespace() => words.push(std::mem::take(&mut word)),
            _ => word.push(letter),
        }
    }
    words.push(word);
    words.retain(|word| !word.is_empty());
    words
}

fn is_name(word: &str) -> bool {
    !word.is_empty() && word.chars().all(|c| c.is_ascii_alphanumeric() || c == '-' || c == '.')
}

impl TargetError {
    pub fn diagnostic(&self) -> Diagnostic {
        const FORM: &str = "write it like \"deployment/web\" or \"deployment/web -n shop\"";
        let error = |message: &str, hint: &str| Diagnostic::new(message).with_hints([Hint::without_label(hint)]);
        match self {
            TargetError::Empty => error("the target names no object", FORM),
            TargetError::EmptyNamespace => error("the namespace before the colon is missing", FORM),
            TargetError::UnknownFlag(flag) => {
                error(&format!("a target has no flag {flag}"), "a target accepts the flags -n, -A and -l")
            }
            TargetError::NoValue(flag) => error(&format!("the flag {flag} needs a value"), FORM),
            TargetError::TwoNamespaces(one, other) => error(
                &format!("the target has two namespaces, `{one}` and `{other}`"),
                &format!("give only one: {FORM}"),
            ),
            TargetError::AllNamespaces => error("this target must be in one namespace, not in all", FORM),
            TargetError::Selector => error("labels (-l) cannot select this target", FORM),
        }
    }
}

/// A line with the error and one with a hint.
impl fmt::Display for TargetError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.diagnostic().fmt(f)
    }
}

impl std::error::Error for TargetError {}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn all_forms_name_the_same_object() {
        let web = Target { object: "deployment/web".into(), namespace: Some("shop".into()), selector: None };
        for text in [
            "deployment/web -n shop",
            "-n=shop  deployment web",
            "deployment/web --namespace shop",
            "deployment/web -n other --namespace=shop",
            "shop:deployment/web",
            "shop:deployment/web -n shop",
        ] {
            assert_eq!(Target::parse(text), Ok(web.clone()), "{text}");
        }
        assert_eq!(Target::parse("deployment/web").and_then(|target| target.in_namespace(Some("shop"))), Ok(web));
    }

    #[test]
    fn names_and_selectors_keep_their_signs() {
        for text in ["clusterrole/system:node", "app in (a, b)", "app=web, tier=db", "a, b"] {
            assert_eq!(Target::parse(text), Ok(Target { object: text.into(), ..Target::default() }));
        }
        assert_eq!(Target::parse("clusterrole system:node"), Target::parse("clusterrole/system:node"));
    }

    #[test]
    fn labels_alone_select_pods() {
        let select = |text| Target::parse(text).unwrap().select();
        for text in ["a.io/app in (a, b)", "-l 'a.io/app in (a,b)'", "Pods -l \"a.io/app in (a, b)\""] {
            assert_eq!(select(text).unwrap().to_string(), "pods -l a.io/app in (a,b)");
        }
        assert!(select("pod/a b").is_err());
    }

    #[test]
    fn a_target_reads_back_from_its_text() {
        for text in ["deployment/web -n shop", "app in (a, b) -A", "-l app=web", "pods -l 'app in (a, b)' -n shop"] {
            assert_eq!(Target::parse(text).unwrap().to_string(), text);
        }
    }

    #[test]
    fn wrong_targets_are_errors() {
        assert_eq!(Target::parse("a:pod/x -n b"), Err(TargetError::TwoNamespaces("b".into(), "a".into())));
        assert_eq!(Target::parse("pod/x -n"), Err(TargetError::NoValue("-n".into())));
        assert_eq!(Target::parse("pod/x -w"), Err(TargetError::UnknownFlag("-w".into())));
        assert_eq!(Target::parse("shop:"), Err(TargetError::Empty));
        assert_eq!(Target::parse("pod/x -A").and_then(Target::single), Err(TargetError::AllNamespaces));
    }
}
