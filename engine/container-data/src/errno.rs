//! Refusals of the operating system, with the texts that its C library prints.

use std::fmt;

/// Why a call failed.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Errno {
    NotPermitted,
    NotFound,
    NoProcess,
    BadDescriptor,
    TryAgain,
    Denied,
    Busy,
    Exists,
    CrossDevice,
    NotDirectory,
    IsDirectory,
    Invalid,
    NoSpace,
    ReadOnly,
    BrokenPipe,
    NameTooLong,
    NotEmpty,
    Loop,
    NotExecutable,
    TooLarge,
    AddressInUse,
    Refused,
    Reset,
}

impl Errno {
    /// The text of `strerror`.
    pub const fn text(self) -> &'static str {
        match self {
            Errno::NotPermitted => "Operation not permitted",
            Errno::NotFound => "No such file or directory",
            Errno::NoProcess => "No such process",
            Errno::BadDescriptor => "Bad file descriptor",
            Errno::TryAgain => "Resource temporarily unavailable",
            Errno::Denied => "Permission denied",
            Errno::Busy => "Device or resource busy",
            Errno::Exists => "File exists",
            Errno::CrossDevice => "Invalid cross-device link",
            Errno::NotDirectory => "Not a directory",
            Errno::IsDirectory => "Is a directory",
            Errno::Invalid => "Invalid argument",
            Errno::NoSpace => "No space left on device",
            Errno::ReadOnly => "Read-only file system",
            Errno::BrokenPipe => "Broken pipe",
            Errno::NameTooLong => "File name too long",
            Errno::NotEmpty => "Directory not empty",
            Errno::Loop => "Too many levels of symbolic links",
            Errno::NotExecutable => "Exec format error",
            Errno::TooLarge => "File too large",
            Errno::AddressInUse => "Address already in use",
            Errno::Refused => "Connection refused",
            Errno::Reset => "Connection reset by peer",
        }
    }
}

impl fmt::Display for Errno {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.text())
    }
}
