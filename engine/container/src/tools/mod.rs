//! The programs that images contain, by name: those of busybox and coreutils, the network's, and applications.
//!
//! A program has the options that people use; another one is refused with its name. Wording follows [`crate::Flavor`].

pub(crate) mod applications;
mod cfssl;
pub(crate) mod date;
mod files;
mod filter;
mod format;
mod host;
mod jq;
pub(crate) mod network;
mod openssl;
pub(crate) mod options;
mod pattern;
pub(crate) mod replay;
pub(crate) mod system;
mod text;
mod users;

use std::fmt;

use crate::files::{BINARY, Kind};
use crate::streams::Target;
use crate::{Fd, Flavor, Program, Step, System, Tool, Wait};

pub(crate) use container_data::pattern::fits as glob;
pub(crate) use host::HostProgram;

/// A program's name, its options and operands, and how it starts.
pub(crate) type Entry = (&'static str, &'static str, Tool);

/// Programs of a person's computer beyond [`COMPUTER`]. The host runs most of them, if they are simulated.
#[rustfmt::skip]
pub const OF_HOST: &[&str] = &[
    "ansible", "apparmor_parser", "argocd", "aws", "az", "brew", "calicoctl", "capsh", "cilium", "clear", "containerd",
    "crictl", "ctr", "docker", "docker-compose", "doctl", "dos2unix", "eksctl", "etcdctl", "etcdutl", "expect", "flux",
    "gcloud", "gedit", "git", "go", "helm", "hexdump", "htop", "ifconfig", "ip", "iptables", "istioctl", "java",
    "journalctl", "k", "k3d", "k3s", "k6", "k9s", "kill", "killall", "kind", "kompose", "kubeadm", "kubectl", "kubectx",
    "kubelet", "kustomize", "linkerd", "lsof", "make", "minikube", "modprobe", "mongosh", "mount", "mvn", "mysql",
    "ncat", "nerdctl", "netcat", "nmap", "node", "npm", "oc", "perl", "pip", "pip3", "podman", "popeye", "psql",
    "pstree", "python", "python3", "redis-cli", "route", "rsync", "ruby", "scp", "service", "skaffold", "skopeo",
    "snap", "ssh", "ssh-copy-id", "ssh-keygen", "stern", "strace", "su", "swapoff", "swapon", "systemctl", "tcpdump",
    "terraform", "tilt", "tmux", "traceroute", "trivy", "unzip", "vagrant", "velero", "w", "wrk", "yum", "zip",
];

/// Tools that a person's computer has, and Debian's base image has not.
pub const COMPUTER: &[&str] = &[
    "ab",
    "bc",
    "cfssl",
    "cfssljson",
    "code",
    "column",
    "curl",
    "dig",
    "emacs",
    "envsubst",
    "file",
    "free",
    "gpg",
    "hey",
    "host",
    "jq",
    "less",
    "lsb_release",
    "man",
    "nano",
    "nc",
    "netstat",
    "nslookup",
    "nvim",
    "open",
    "openssl",
    "pgrep",
    "ping",
    "pkill",
    "ps",
    "ss",
    "sudo",
    "telnet",
    "time",
    "top",
    "tree",
    "uptime",
    "uuidgen",
    "vi",
    "vim",
    "watch",
    "wget",
    "xdg-open",
    "xxd",
    "yq",
];

struct Tools;

impl Tools {
    const ALL: [&'static [Entry]; 7] =
        [cfssl::TOOLS, text::TOOLS, files::TOOLS, system::TOOLS, network::TOOLS, openssl::TOOLS, applications::TOOLS];

    fn entry(name: &str) -> Option<&'static Entry> {
        let of =
            |tools: &'static [Entry]| tools.binary_search_by_key(&name, |(name, ..)| name).ok().map(|at| &tools[at]);
        Tools::ALL.into_iter().find_map(of)
    }
}

/// The program with a name. A name that is not here belongs to the host, see [`crate::Request::Program`].
pub fn find(name: &str) -> Option<Tool> {
    Tools::entry(name).map(|(.., tool)| *tool)
}

/// Whether a name is that of a general tool such as `jq`, which does the same in every image, and not an application's.
pub fn is_general(name: &str) -> bool {
    find(name).is_some() && applications::TOOLS.iter().all(|(application, ..)| *application != name)
}

/// The program of an executable called `name`, with its arguments. Busybox is the tool by whose name it is called, or
/// that is its first argument.
pub(crate) fn choose(name: &str, mut args: Vec<String>) -> (Option<Tool>, Vec<String>) {
    if name != "busybox" {
        return (find(name), args);
    }
    let called = |args: &[String]| args.first().map(|arg| arg.rsplit('/').next().unwrap_or(arg).to_owned());
    if args.len() > 1 && called(&args).is_some_and(|name| name.starts_with("busybox")) {
        args.remove(0);
    }
    (called(&args).and_then(|name| find(&name)), args)
}

/// A program that does its work at once; a failure is its exit code.
#[derive(Clone, Copy, Debug)]
struct Simple(fn(&mut System<'_>) -> Result<i32, i32>);

impl Program for Simple {
    fn resume(&mut self, system: &mut System<'_>) -> Step {
        let code = (self.0)(system).unwrap_or_else(|code| code);
        system.leave(code)
    }

    fn duplicate(&self) -> Box<dyn Program> {
        Box::new(*self)
    }
}

pub(crate) fn simple(run: fn(&mut System<'_>) -> Result<i32, i32>) -> Box<dyn Program> {
    Box::new(Simple(run))
}

impl System<'_> {
    /// The end of a program, unless another one has taken its place.
    pub(crate) fn leave(&mut self, code: i32) -> Step {
        let replaced = self.process().is_some_and(|process| process.replacement.is_some());
        if replaced { Step::Wait(Wait::Turn) } else { Step::Exit(code) }
    }

    /// The program's name as its messages have it.
    pub(crate) fn tool(&self) -> String {
        let name = self.args().first().map_or("", String::as_str);
        name.rsplit('/').next().unwrap_or(name).trim_start_matches('-').to_owned()
    }

    pub(crate) fn is_gnu(&self) -> bool {
        self.flavor() == Flavor::Gnu
    }

    /// Whether the program is busybox, and not one of the same name from a package.
    pub(crate) fn is_applet(&self) -> bool {
        let files = &self.container.files;
        let mark = format!("{BINARY}busybox");
        let node = files.existing(&self.info().executable, true).ok().and_then(|place| files.node(&place));
        node.is_some_and(|node| matches!(&node.kind, Kind::File(it) if it.read(0, 64).starts_with(mark.as_bytes())))
    }

    /// Reports a failure with the program's name. Returns exit code 1.
    pub(crate) fn fail(&mut self, text: impl fmt::Display) -> i32 {
        let line = format!("{}: {text}\n", self.tool());
        self.print_error(line);
        1
    }

    /// As [`System::fail`], in the words of GNU's or busybox's programs.
    pub(crate) fn fail_as(&mut self, gnu: impl fmt::Display, busybox: impl fmt::Display) -> i32 {
        if self.is_gnu() { self.fail(gnu) } else { self.fail(busybox) }
    }

    /// The size of an open file; `None` for a pipe or a device.
    fn size_of(&self, fd: Fd) -> Option<u64> {
        let open = self.container.opened(self.pid(), fd)?;
        let Some(Target::File { place, .. }) = self.container.streams.target(open) else { return None };
        match &self.container.files.node(place)?.kind {
            Kind::File(content) => Some(content.len()),
            _ => None,
        }
    }
}

/// `-5` is `-n 5`, as `head` and `tail` take it.
fn dashed_number(args: &[String]) -> Vec<String> {
    let mut args = args.to_vec();
    let number = |arg: &String| arg.len() > 1 && arg.starts_with('-') && arg[1..].bytes().all(|it| it.is_ascii_digit());
    if let Some(first) = args.first_mut().filter(|first| number(first)) {
        first.insert(1, 'n');
    }
    args
}

/// A number with a unit, such as `10`, `1k` or `2M`.
fn count(text: &str) -> Option<u64> {
    size(text)
}

/// A size such as `512`, `1k`, `10M`, `1MB` or `2G`. [bytes]
pub(crate) fn size(text: &str) -> Option<u64> {
    let end = text.find(|c: char| !c.is_ascii_digit()).unwrap_or(text.len());
    let number: u64 = text[..end].parse().ok()?;
    let unit = match &text[end..] {
        "" | "c" => 1,
        "w" => 2,
        "b" => 512,
        "kB" | "KB" => 1_000,
        "k" | "K" | "KiB" => 1 << 10,
        "MB" => 1_000_000,
        "m" | "M" | "MiB" => 1 << 20,
        "GB" => 1_000_000_000,
        "g" | "G" | "GiB" => 1 << 30,
        "T" | "TiB" => 1 << 40,
        _ => return None,
    };
    number.checked_mul(unit)
}

/// A size with a unit, as busybox prints it: `19.5K`.
fn human_busybox(value: u64) -> String {
    let mut value = value;
    let mut tenths = 0;
    let mut unit = 0;
    while value >= 1024 {
        tenths = (value % 1024 * 10 + 512) / 1024;
        value /= 1024;
        unit += 1;
    }
    if tenths >= 10 {
        (value, tenths) = (value + 1, 0);
    }
    if unit == 0 { value.to_string() } else { format!("{value}.{tenths}{}", char::from(b" KMGTPE"[unit])) }
}

/// A size with a unit, as coreutils print it: rounded up, with a decimal below 10.
fn human_gnu(value: u64) -> String {
    let mut unit = 0;
    let mut scale = 1_u64;
    while value / scale >= 1024 {
        scale *= 1024;
        unit += 1;
    }
    if unit == 0 {
        return value.to_string();
    }
    let letter = char::from(b" KMGTPE"[unit]);
    let tenths = (u128::from(value) * 10).div_ceil(u128::from(scale));
    if tenths < 100 {
        return format!("{}.{}{letter}", tenths / 10, tenths % 10);
    }
    let whole = value.div_ceil(scale);
    if whole == 1024 { format!("1.0{}", char::from(b" KMGTPE"[unit + 1])) } else { format!("{whole}{letter}") }
}

#[cfg(test)]
mod recorded_tests;
#[cfg(test)]
mod terminal_tests;

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn tools_are_sorted_by_name() {
        for tools in Tools::ALL {
            assert!(tools.is_sorted_by_key(|(name, ..)| name), "{:?}", tools.iter().map(|it| it.0).collect::<Vec<_>>());
        }
    }

    #[test]
    fn the_programs_of_a_computer_exist() {
        assert!(COMPUTER.is_sorted());
        assert_eq!(COMPUTER.iter().find(|name| find(name).is_none()), None);
    }

    #[test]
    fn sizes_have_the_units_of_their_programs() {
        assert_eq!([20_000, 1_023, 1_048_576, 10_000_000].map(human_busybox), ["19.5K", "1023", "1.0M", "9.5M"]);
        assert_eq!(
            [20_000, 1_023, 1_048_576, 10_000_000, 1_048_575].map(human_gnu),
            ["20K", "1023", "1.0M", "9.6M", "1.0M"]
        );
        assert!(glob("*.t?t", "a.txt") && glob("[a-c]*", "b") && !glob("*.txt", "a.txt.gz"));
    }
}
