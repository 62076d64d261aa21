//! Signals: numbers, names and default actions, as on Linux for x86-64.

use std::fmt;

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Signal(pub u8);

/// Names without `SIG`; the position is the number.
const NAMES: [&str; 32] = [
    "EXIT", "HUP", "INT", "QUIT", "ILL", "TRAP", "ABRT", "BUS", "FPE", "KILL", "USR1", "SEGV", "USR2", "PIPE", "ALRM",
    "TERM", "STKFLT", "CHLD", "CONT", "STOP", "TSTP", "TTIN", "TTOU", "URG", "XCPU", "XFSZ", "VTALRM", "PROF", "WINCH",
    "IO", "PWR", "SYS",
];

impl Signal {
    pub const HUP: Signal = Signal(1);
    pub const INT: Signal = Signal(2);
    pub const QUIT: Signal = Signal(3);
    pub const KILL: Signal = Signal(9);
    pub const USR1: Signal = Signal(10);
    pub const PIPE: Signal = Signal(13);
    pub const TERM: Signal = Signal(15);
    pub const CHLD: Signal = Signal(17);
    pub const CONT: Signal = Signal(18);
    pub const TSTP: Signal = Signal(20);
    pub const WINCH: Signal = Signal(28);

    /// No signal: a command that fails, for `trap` in bash.
    pub(crate) const ERR: Signal = Signal(0xff);

    /// The signal with a name such as `TERM`, `SIGTERM` or `15`.
    pub fn named(name: &str) -> Option<Signal> {
        if let Ok(number) = name.parse::<u8>() {
            return (number < 65).then_some(Signal(number));
        }
        let name = name.to_ascii_uppercase();
        let name = name.strip_prefix("SIG").unwrap_or(&name);
        NAMES.iter().position(|it| *it == name).map(|at| Signal(at as u8))
    }

    /// The name without `SIG`; `EXIT` for 0.
    pub fn name(self) -> &'static str {
        NAMES.get(usize::from(self.0)).copied().unwrap_or("RTMIN")
    }

    /// What a shell prints of a process that the signal ended.
    pub fn description(self) -> &'static str {
        match self.0 {
            1 => "Hangup",
            2 => "Interrupt",
            3 => "Quit",
            4 => "Illegal instruction",
            6 => "Aborted",
            7 => "Bus error",
            8 => "Floating point exception",
            9 => "Killed",
            10 => "User defined signal 1",
            11 => "Segmentation fault",
            12 => "User defined signal 2",
            13 => "Broken pipe",
            14 => "Alarm clock",
            15 => "Terminated",
            _ => "Unknown signal",
        }
    }

    /// Whether a process without a handler ignores it.
    pub(crate) const fn ignored_by_default(self) -> bool {
        matches!(self.0, 0 | 17 | 18 | 23 | 28)
    }

    /// Whether a process without a handler stops until SIGCONT.
    pub(crate) const fn stops(self) -> bool {
        matches!(self.0, 19..=22)
    }
}

impl fmt::Debug for Signal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "SIG{}", self.name())
    }
}
