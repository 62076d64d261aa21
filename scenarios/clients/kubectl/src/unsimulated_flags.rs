//! Flags of the real kubectl that are refused here, and those that are accepted without an effect.

use go::pflag::Written;

/// Refused, so that they are not mistaken for typing errors: the command (empty for all), and names or letters.
const REFUSED: &[(&str, &str)] = &[
    ("", "as-user-extra kuberc log-flush-frequency password profile profile-output username vmodule"),
    ("api-resources", "show-managed-fields"),
    ("apply", "applyset"),
    ("apply set-last-applied", "create-annotation dry-run"),
    ("auth whoami", "allow-missing-template-keys show-managed-fields template"),
    ("create", "windows-line-endings"),
    ("events", "allow-missing-template-keys"),
    ("exec", "filename f"),
    ("expose", "override-type"),
    ("kustomize", "helm-api-versions helm-debug helm-kube-version"),
    ("logs", "insecure-skip-tls-verify-backend"),
    ("proxy", "append-server-path keepalive unix-socket u www w www-prefix P"),
    ("run", "cascade detach-keys filename f force grace-period kustomize k recursive R timeout wait"),
    ("wait", "allow-missing-template-keys show-managed-fields template"),
];

/// Without an effect: the command (empty for all), the flag, and the values that ask for what happens anyway.
const IGNORED: &[(&str, &str, &[&str])] = &[
    ("", "allow-missing-template-keys", &["true"]),
    ("attach", "detach-keys", &[]),
    ("config set-credentials", "auth-provider", &[]),
    ("config set-credentials", "exec-command", &[]),
    ("create token", "output", &[]),
    ("explain", "output", &["plaintext"]),
    ("get", "server-print", &["true"]),
    ("proxy", "accept-paths", &["^.*", ".*"]),
    ("proxy", "api-prefix", &["/"]),
    ("proxy", "reject-methods", &["^$"]),
    ("proxy", "reject-paths", &["^$"]),
    ("top node", "show-swap", &["false"]),
    ("top pod", "field-selector", &[]),
    ("top pod", "show-swap", &["false"]),
    ("wait", "output", &[]),
];

/// The name or letter of a flag of `command` that is refused.
pub(crate) fn refused(command: &[&str], written: Written<'_>) -> Option<&'static str> {
    let mut names = REFUSED.iter().filter(|(of, _)| is_for(of, command)).flat_map(|(_, names)| names.split(' '));
    names.find(|name| written.is(name, name.parse().ok()))
}

/// The flags of `command` whose `value` asks for something that does not happen.
pub(crate) fn ignored<'a>(command: &[&str], value: impl Fn(&str) -> &'a str) -> Vec<&'static str> {
    let given = IGNORED.iter().filter(|(of, flag, _)| is_for(of, command) && !value(flag).is_empty());
    given.filter(|(_, flag, usual)| !usual.contains(&value(flag))).map(|(_, flag, _)| *flag).collect()
}

fn is_for(row: &str, command: &[&str]) -> bool {
    row.is_empty() || row.split(' ').eq(command.iter().copied())
}
