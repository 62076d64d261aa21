//! What a lesson may show in the place of a value that the run has generated.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/apimachinery/pkg/util/rand/rand.go (the letters of generated names).

use std::sync::LazyLock;

use regex::Regex;

/// Random parts of names have no vowels and none of 0, 1 and 3.
pub(super) const RANDOM: &str = "[bcdfghjklmnpqrstvwxz2456789]";

pub(super) const MONTHS: [&str; 12] =
    ["Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"];

/// The kind of a generated value.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Form {
    /// A random suffix, the hash of a template, or both.
    NamePart,
    Uid,
    /// The id of a container or of an image.
    Id,
    Address,
    AddressAndPort,
    NodePort,
    Number,
    Time,
    Duration,
    /// An age that fills a cell of a table. Authors also write `<some-age>` there.
    AgeCell,
    /// Any text up to the end of the cell, such as a node's kernel version.
    Text,
    /// The node that the scheduler has chosen.
    Node,
    /// The only node that the lesson has allowed.
    RequiredNode,
    /// The token of a ServiceAccount, or a bootstrap token.
    Token,
}

const FORMS: [Form; 14] = [
    Form::NamePart,
    Form::Uid,
    Form::Id,
    Form::Address,
    Form::AddressAndPort,
    Form::NodePort,
    Form::Number,
    Form::Time,
    Form::Duration,
    Form::AgeCell,
    Form::Text,
    Form::Node,
    Form::RequiredNode,
    Form::Token,
];

/// In a marked text, a generated value is between the mark of its form and [`END`]. Unicode reserves these code points
/// for internal use.
pub(super) const END: char = '\u{fdef}';
const FIRST_MARK: u32 = 0xfdd0;

static AT_START: LazyLock<[Regex; FORMS.len()]> =
    LazyLock::new(|| FORMS.map(|form| compile(&format!("^(?:{})", form.pattern()))));

impl Form {
    pub(super) fn pattern(self) -> String {
        match self {
            // Older versions have decimal hashes, and all letters in a suffix.
            Form::NamePart => format!(r"(?:{RANDOM}{{6,10}}|[0-9a-f]{{8,10}})(?:-[0-9a-z]{{5}})?\b|[0-9a-z]{{5}}\b"),
            Form::Uid => "[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}".to_owned(),
            Form::Id => "[0-9a-z][0-9a-z.:/@_-]+".to_owned(),
            Form::Token => r"[0-9A-Za-z_+/-]{6,}=*(?:\.[0-9A-Za-z_-]+)*".to_owned(),
            Form::Address => r"\b\d{1,3}(?:\.\d{1,3}){3}\b".to_owned(),
            Form::AddressAndPort => format!(r"(?:{}|\[::1\]):\d+", Form::Address.pattern()),
            Form::NodePort => r"\b3[0-2]\d{3}\b".to_owned(),
            Form::Number => r"\d+".to_owned(),
            Form::Time => describe_times(),
            Form::Duration => r"\b(?:\d+(?:\.\d+)?(?:[mµn]s|[smhdy]))+\b|<unknown>|<invalid>".to_owned(),
            Form::AgeCell | Form::Text | Form::Node | Form::RequiredNode => "[^\t]+".to_owned(),
        }
    }

    /// The value of this form with which a shown text begins.
    pub(super) fn read_value(self, shown: &str) -> Option<&str> {
        if self == Form::Time && shown.contains('\t') {
            return Some(&shown[..self.read_value(&shown.replace('\t', " "))?.len()]);
        }
        Some(AT_START[self as usize].find(shown)?.as_str()).filter(|value| *value != "<none>")
    }

    pub(super) fn mark(self, value: &str) -> String {
        let mark = char::from_u32(FIRST_MARK + self as u32).expect("the marks are code points");
        format!("{mark}{value}{END}")
    }

    pub(super) fn of_mark(mark: char) -> Option<Form> {
        FORMS.get(u32::from(mark).checked_sub(FIRST_MARK)? as usize).copied()
    }
}

/// The pattern for the times of the API, of `describe`, of `date`, of web servers, of `openssl` and of `ls -l`.
fn describe_times() -> String {
    let day = "(?:Mon|Tue|Wed|Thu|Fri|Sat|Sun)";
    let month = format!("(?:{})", MONTHS.join("|"));
    let clock = r"\d\d:\d\d:\d\d(?:\.\d+)?";
    let numeric = format!(r"\d{{4}}[-/]\d\d[-/]\d\d[T ]{clock}(?:Z| ?[+-]\d\d:?\d\d)?");
    [
        // `systemctl status` adds the age.
        format!("{numeric} [A-Z]{{3,4}}; [0-9a-z ]+ ago"),
        // Older versions print times without quotes.
        format!("\"{numeric}\"|{numeric}"),
        format!(r"{day}, \d\d {month} \d{{4}} {clock} (?:[+-]\d{{4}}|GMT)"),
        format!(r"{day} {month} +\d+ {clock}(?: [AP]M)?(?: [A-Z]{{3,4}})? \d{{4}}"),
        format!(r"\d\d/{month}/\d{{4}}:{clock} [+-]\d{{4}}"),
        format!(r"{month} +\d+ {clock} \d{{4}} GMT"),
        format!(r"{month} +\d+ (?:{clock}|\d\d:\d\d|\d{{4}})\b"),
    ]
    .join("|")
}

/// Compiles a constant pattern. Digits and word boundaries of Unicode would be much slower.
pub(super) fn compile(pattern: &str) -> Regex {
    Regex::new(&pattern.replace(r"\d", "[0-9]").replace(r"\b", r"(?-u:\b)")).expect("the pattern is valid")
}
