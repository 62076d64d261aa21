//! Programs that pages type, and the forms of lines that call them.

use std::collections::BTreeSet;

use container::shell::has_command;

/// Programs that work on a cluster. A block that begins with one of them is typed, whatever its language says.
const CLUSTER: &[&str] = &["curl", "docker", "etcdctl", "helm", "k", "kubectl", "minikube"];

/// Programs that install and remove things in a cluster, of which wavetank simulates little or nothing.
#[rustfmt::skip]
const INSTALLERS: &[&str] = &[
    "argocd", "calicoctl", "cilium", "cmctl", "flux", "helm", "helmfile", "istioctl", "linkerd", "minikube", "skaffold",
    "tilt", "velero",
];

/// Programs that pages type, and that the simulated shell does not have. Sorted.
#[rustfmt::skip]
const FOREIGN: &[&str] = &[
    "aa-status", "amqp-consume", "amqp-declare-queue", "amqp-publish", "apt-cache", "apt-key", "apt-mark", "base32",
    "buildah", "bzip2", "choco", "chroot", "cmctl", "cosign", "cqlsh", "dnf", "dpkg", "fdisk", "fortio", "getenforce",
    "groupadd", "helmfile", "hostnamectl", "httping", "iperf", "iperf3", "iptables-save", "ipvsadm", "jp", "k3sup",
    "krew", "kubebuilder", "kubectl.exe", "kubens", "kubeseal", "logout", "lsblk", "lscpu", "microk8s", "mkfs.ext4",
    "mknod", "mongo", "nodetool", "nsenter", "passwd", "rabbitmqadmin", "reboot", "rpm", "runc", "scoop", "setenforce",
    "shutdown", "siege", "ufw", "umount", "unshare", "update-grub", "useradd", "usermod", "virtualenv", "winget",
    "yamllint", "zkcli.sh", "zookeeper-shell", "zsh",
];

/// Programs whose names are words of outputs as well. Sorted.
#[rustfmt::skip]
pub(crate) const WORDS: &[&str] = &[
    ".", ":", "[", "arch", "ash", "break", "builtin", "code", "column", "comm", "command", "complete", "continue",
    "dash", "date", "declare", "dos2unix", "enable", "exec", "expand", "expect", "false", "fg", "file", "find", "fold",
    "free", "go", "groups", "hash", "help", "history", "host", "hostname", "id", "install", "ip", "kube-apiserver",
    "kube-scheduler", "kubelet", "less", "let", "local", "make", "man", "more", "node", "nproc", "open", "paste", "ps",
    "read", "return", "route", "select", "service", "set", "shift", "sort", "source", "ss", "stat", "stress", "strings",
    "sync", "test", "time", "timeout", "times", "top", "trap", "true", "truncate", "type", "w", "wait", "which", "yes",
];

/// Programs that do something without arguments.
#[rustfmt::skip]
pub(crate) const ALONE: &[&str] = &[
    "alias", "bash", "bg", "clear", "date", "df", "env", "exit", "fg", "free", "history", "hostname", "htop", "id",
    "ifconfig", "iptables-save", "ipvsadm", "jobs", "k9s", "kubectx", "kubens", "logout", "ls", "lsblk", "lscpu",
    "lsof", "mktemp", "mongosh", "mount", "netstat", "nproc", "printenv", "ps", "pstree", "pwd", "reboot", "redis-cli",
    "route", "sh", "ssh-keygen", "tcpdump", "top", "tty", "ulimit", "umask", "uname", "uptime", "uuidgen", "vi", "vim",
    "wait", "whoami", "zsh",
];

/// Whether a line begins the definition of a function: `name() {`, `function name {`.
pub(crate) fn defines_function(line: &str) -> bool {
    let named = line.strip_prefix("function ");
    let line = named.unwrap_or(line);
    let end = line.find(|c: char| !c.is_ascii_alphanumeric() && !matches!(c, '-' | '_' | '.' | ':'));
    let (name, rest) = line.split_at(end.unwrap_or(line.len()));
    let rest = rest.trim_start();
    let body = rest.strip_prefix("()").or(named.map(|_| rest)).map(str::trim_start);
    !name.is_empty() && body.is_some_and(|body| body.is_empty() || body.starts_with(['{', '(']))
}

/// Whether a word is the name of a program, and no word of outputs.
pub(crate) fn is_known(word: &str) -> bool {
    WORDS.binary_search(&word).is_err() && (has_command(word) || FOREIGN.binary_search(&word).is_ok())
}

/// Whether a program installs and removes things in a cluster, as `helm` does.
pub fn is_installer(program: &str) -> bool {
    INSTALLERS.contains(&program)
}

/// Whether a line calls a program that works on a cluster.
pub(crate) fn is_for_cluster(line: &str) -> bool {
    let line = line.trim().trim_start_matches("sudo ");
    let (word, rest) = line.split_once(' ').unwrap_or((line, ""));
    CLUSTER.contains(&word) && !rest.is_empty() && !is_sentence(line)
}

/// Whether a line is for PowerShell. Pages give it to readers with Windows, before the commands for all.
pub(crate) fn is_powershell(line: &str) -> bool {
    let word = line.split_whitespace().next().unwrap_or_default();
    let capital = |part: &str| part.starts_with(|c: char| c.is_ascii_uppercase());
    let verb = |part: &str| part.len() > 2 && capital(part) && part[1..].chars().all(|c| c.is_ascii_lowercase());
    // With other signs it is the prompt of a Mac: `Anns-MacBook:~ ann$`.
    let noun = |part: &str| capital(part) && !part.contains([':', '@']);
    word.starts_with("$env:") || word.split_once('-').is_some_and(|(first, rest)| verb(first) && noun(rest))
}

/// Whether a line may be the call of a program that isn't known here: `lsb_release -a`.
pub(crate) fn may_call(line: &str) -> bool {
    let mut words = line.split_whitespace();
    let word = words.next().unwrap_or_default();
    let named = word.trim_start_matches("./").starts_with(|c: char| c.is_ascii_lowercase());
    named
        && word.chars().all(|c| c.is_ascii_alphanumeric() || matches!(c, '-' | '_' | '.' | '/'))
        && !words.next().is_some_and(|next| next.starts_with('"'))
        && !word.ends_with(".cluster.local")
        && !is_table_row(line)
        && !is_sentence(line)
        && !["created", "configured", "deleted", "patched", "unchanged"].iter().any(|end| line.ends_with(end))
}

/// `NAME=value`, with the rest of the line in the value.
pub(crate) fn assignment(line: &str) -> Option<(&str, &str)> {
    let (name, value) = line.split_once('=')?;
    let valid = name.starts_with(|c: char| c.is_ascii_alphabetic() || c == '_')
        && name.chars().all(|c| c.is_ascii_alphanumeric() || c == '_');
    valid.then_some((name, value))
}

/// Names of the variables that a text reads: `POD` in `$POD` and `${POD}`.
pub(crate) fn variables(text: &str) -> BTreeSet<&str> {
    let part = |c: char| c.is_ascii_alphanumeric() || c == '_';
    let name = |after: &'static str| {
        text.split(after).skip(1).map(move |rest| &rest[..rest.find(|c| !part(c)).unwrap_or(rest.len())])
    };
    name("$").chain(name("${")).filter(|name| !name.is_empty()).collect()
}

pub(crate) fn is_sentence(line: &str) -> bool {
    let words = line.split_whitespace().count();
    let ends = line.ends_with('.') && line.trim_end_matches('.').ends_with(|c: char| c.is_ascii_alphabetic());
    words > 3 && ends && !line.contains(" -") && !line.contains('/')
}

pub(crate) fn is_table_row(line: &str) -> bool {
    line.contains("  ") || line.contains(": ") || line.ends_with(':')
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_tables_are_sorted() {
        assert!(FOREIGN.is_sorted() && WORDS.is_sorted());
    }

    #[test]
    fn no_program_of_the_shell_is_listed_again() {
        assert_eq!(FOREIGN.iter().find(|name| has_command(name)), None);
    }
}
