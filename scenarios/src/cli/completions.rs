//! `wavetank completions`: what a shell needs to complete commands, options and values.

use clap::{Args, CommandFactory};
use clap_complete::Shell;

use super::{Cli, FINE, print};

/// Print a completion script for a shell
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  wavetank completions bash > ~/.local/share/bash-completion/completions/wavetank
  wavetank completions zsh > ~/.zfunc/_wavetank        with ~/.zfunc in fpath, before compinit
  wavetank completions fish > ~/.config/fish/completions/wavetank.fish
  wavetank completions powershell >> $PROFILE")]
pub(super) struct CompletionsArgs {
    /// The shell
    #[arg(value_name = "SHELL")]
    shell: Shell,
}

/// Runs the command; returns the exit code.
pub(super) fn completions(args: &CompletionsArgs) -> u8 {
    let mut script = Vec::new();
    clap_complete::generate(args.shell, &mut Cli::command(), "wavetank", &mut script);
    print(&String::from_utf8_lossy(&script));
    FINE
}
