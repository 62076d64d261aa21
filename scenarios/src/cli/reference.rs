//! `wavetank reference`: every function a script can call, or every command and option.

mod commands;

use clap::{Args, ValueEnum};

use super::{FINE, print};

/// Print the reference of script functions, or of the command line
#[derive(Debug, Args)]
pub(super) struct ReferenceArgs {
    /// Which reference
    #[arg(value_name = "TOPIC", value_enum, default_value = "script")]
    topic: Topic,
}

#[derive(Clone, Copy, Debug, ValueEnum)]
enum Topic {
    /// Every function of scripts, with an example
    Script,
    /// Every command with its options
    Commands,
}

/// Runs the command; returns the exit code.
pub(super) fn reference(args: &ReferenceArgs) -> u8 {
    print(&match args.topic {
        Topic::Script => script::reference::markdown(),
        Topic::Commands => commands::markdown(),
    });
    FINE
}
