//! `uname`, `uptime`, `free`, `nproc` and others about the machine.
//!
//! Models: busybox coreutils/uname.c, procps/uptime.c, free.c; procps-ng 4.0. The load is not simulated: it is 0.
//! Left out, with the assumption `architecture`: machines other than x86.

use crate::tools::date::local_stamp;
use crate::tools::human_busybox;
use crate::tools::options::Options;
use crate::{Fd, System};

/// What `uname -r` reports.
const RELEASE: &str = "6.1.0";

pub(super) fn arch(system: &mut System<'_>) -> Result<i32, i32> {
    let architecture = system.read_architecture();
    system.print(format!("{architecture}\n"));
    Ok(0)
}

pub(super) fn clear(system: &mut System<'_>) -> Result<i32, i32> {
    system.print("\x1b[H\x1b[J");
    Ok(0)
}

pub(super) fn uname(system: &mut System<'_>) -> Result<i32, i32> {
    let spec = &[
        "a,all",
        "s,kernel-name",
        "n,nodename",
        "r,kernel-release",
        "v,kernel-version",
        "m,machine",
        "p,processor",
        "i,hardware-platform",
        "o,operating-system",
    ];
    let options = Options::parse(system, spec)?;
    let host = system.hostname().to_owned();
    let parts = [
        ("s", "Linux"),
        ("n", &host),
        ("r", RELEASE),
        ("v", "#1 SMP PREEMPT_DYNAMIC"),
        ("m", if options.has("m") || options.has("a") { system.read_architecture() } else { "" }),
        ("p", "unknown"),
        ("i", "unknown"),
        ("o", if system.is_gnu() { "GNU/Linux" } else { "Linux" }),
    ];
    let none = options.all().next().is_none();
    let chosen =
        |name: &str| options.has(name) || options.has("a") && !matches!(name, "p" | "i") || none && name == "s";
    let words: Vec<&str> = parts.iter().filter(|(name, _)| chosen(name)).map(|(_, text)| *text).collect();
    system.print(words.join(" ") + "\n");
    Ok(0)
}

pub(super) fn nproc(system: &mut System<'_>) -> Result<i32, i32> {
    let options = Options::parse(system, &["all", "ignore="])?;
    let ignored: u32 = options.value("ignore").and_then(|text| text.parse().ok()).unwrap_or(0);
    let cores = system.node().map_or(system.container.files.processes.processors, |node| node.cores);
    let count = cores.saturating_sub(ignored).max(1);
    system.print(format!("{count}\n"));
    Ok(0)
}

pub(super) fn tty(system: &mut System<'_>) -> Result<i32, i32> {
    let terminal = system.is_terminal(Fd::STDIN);
    system.print(if terminal { "/dev/pts/0\n" } else { "not a tty\n" });
    Ok(i32::from(!terminal))
}

/// Time since the machine started, as `uptime` and `top` print it.
pub(super) fn up(system: &System<'_>) -> String {
    let seconds = system.container.files.processes.uptime;
    let days = seconds / 86_400;
    let hours = seconds / 3_600 % 24;
    let minutes = seconds / 60 % 60;
    let days = match days {
        0 => String::new(),
        1 => "1 day, ".to_owned(),
        days => format!("{days} days, "),
    };
    if hours > 0 { format!("{days}{hours:2}:{minutes:02}") } else { format!("{days}{minutes} min") }
}

pub(super) fn uptime(system: &mut System<'_>) -> Result<i32, i32> {
    let options = Options::parse(system, &["s,since", "p,pretty"])?;
    let now = system.clock().div_euclid(1_000_000_000);
    if options.has("s") {
        let start = now - system.container.files.processes.uptime as i64;
        let text = local_stamp(system, start, "%Y-%m-%d %H:%M:%S\n");
        system.print(text);
        return Ok(0);
    }
    let up = up(system);
    if options.has("p") {
        system.print(format!("up {}\n", up.trim()));
        return Ok(0);
    }
    let users = if system.is_gnu() { "0 user" } else { "0 users" };
    let text =
        format!("{} up {up},  {users},  load average: 0.00, 0.00, 0.00\n", local_stamp(system, now, " %H:%M:%S"));
    system.print(text);
    Ok(0)
}

/// The memory of the machine, and what is used of it. [bytes]
pub(super) fn memory(system: &mut System<'_>) -> (u64, u64) {
    let Some(of_node) = system.node().map(|node| (node.memory, node.used_memory)) else {
        let total = system.container.files.processes.memory;
        return (total, total / 10);
    };
    system.assume("the memory of a node's system and idle containers", "be an estimate from the table of images");
    of_node
}

pub(super) fn free(system: &mut System<'_>) -> Result<i32, i32> {
    let spec = &["b,bytes", "k,kibi", "m,mebi", "g,gibi", "h,human", "~w,wide", "~t,total", "!s,seconds=", "!c,count="];
    let options = Options::parse(system, spec)?;
    let (total, used) = memory(system);
    let gnu = system.is_gnu();
    let shown = |bytes: u64| match options.last(&["b", "k", "m", "g", "h"]) {
        Some("b") => bytes.to_string(),
        Some("m") => (bytes >> 20).to_string(),
        Some("g") => (bytes >> 30).to_string(),
        Some("h") if gnu && bytes == 0 => "0B".to_owned(),
        Some("h") if gnu => {
            let text = crate::tools::human_gnu(bytes);
            text + "i"
        }
        Some("h") => human_busybox(bytes),
        _ => (bytes >> 10).to_string(),
    };
    let columns = ["total", "used", "free", "shared", "buff/cache", "available"];
    let header: String = columns.map(|name| format!("{name:>12}")).concat();
    let values: String =
        [total, used, total - used, 0, 0, total - used].map(|value| format!("{:>12}", shown(value))).concat();
    let swap: String = [0, 0, 0].map(|value| format!("{:>12}", shown(value))).concat();
    let (indent, label) = if gnu { ("        ", 8) } else { ("       ", 7) };
    system.print(format!("{indent}{header}\n{:<label$}{values}\n{:<label$}{swap}\n", "Mem:", "Swap:"));
    Ok(0)
}
