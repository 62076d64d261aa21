//! What can be wrong with a setting.

use diagnostics::Diagnostic;

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{}", self.diagnostic())]
pub enum SettingError {
    UnknownComponent {
        name: String,
        hint: String,
    },
    Unknown {
        name: String,
        hint: String,
    },
    Unsimulated(String),
    Twice(String, String),
    OnlyForOneMember(String),
    /// The real component refuses the value.
    Invalid {
        name: String,
        expected: String,
        found: String,
    },
    /// The real component would start with the value.
    UnsimulatedValue {
        name: String,
        expected: String,
        found: String,
    },
    /// `first` and `second` are names with their values.
    Combination {
        component: &'static str,
        first: String,
        rule: &'static str,
        second: String,
    },
}

impl SettingError {
    pub fn diagnostic(&self) -> Diagnostic {
        match self {
            SettingError::UnknownComponent { name, hint } => {
                Diagnostic::new(format!("there is no component `{name}`")).with_plain_hint(hint)
            }
            SettingError::Unknown { name, hint } => {
                Diagnostic::new(format!("there is no setting `{name}`")).with_plain_hint(hint)
            }
            SettingError::Unsimulated(name) => Diagnostic::new(format!("`{name}` is not simulated"))
                .with_plain_hint("`wavetank reference settings` lists the settings that are"),
            SettingError::Twice(one, other) => {
                Diagnostic::new(format!("`{one}` and `{other}` are two names of one setting"))
                    .with_plain_hint("use one of them")
            }
            SettingError::OnlyForOneMember(name) => Diagnostic::new(format!("`{name}` is only for a single member"))
                .with_plain_hint("write reconfigure(\"etcd-0\", #{ \"force-new-cluster\": true })"),
            SettingError::Invalid { name, expected, found } => {
                Diagnostic::new(format!("`{name}` must be {expected}, not {found}"))
            }
            SettingError::UnsimulatedValue { name, expected, found } => {
                Diagnostic::new(format!("`{name}` must be {expected}, not {found}"))
                    .with_plain_hint("wavetank does not simulate other values")
            }
            SettingError::Combination { component, first, rule, second } => {
                Diagnostic::new(format!("{first} {rule} {second}"))
                    .with_plain_hint(format!("{component} does not start with this combination; change one of the two"))
            }
        }
    }

    /// For the log of a component that does not start.
    pub fn to_log_line(&self) -> String {
        self.diagnostic().to_line()
    }
}
