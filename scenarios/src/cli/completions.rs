//! `wavetank completions`: what a shell needs to complete commands, options and values.

use std::sync::LazyLock;

use clap::builder::Resettable;
use clap::{Args, Command, CommandFactory};
use clap_complete::Shell;

use super::error::CommandResult;
use super::overview::about;
use super::{Cli, FINE, print};

/// The arguments of `wavetank completions`.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  wavetank completions bash > ~/.local/share/bash-completion/completions/wavetank
  wavetank completions zsh > ~/.zfunc/_wavetank        with ~/.zfunc in fpath, before compinit
  wavetank completions fish > ~/.config/fish/completions/wavetank.fish
  wavetank completions powershell >> $PROFILE")]
pub(super) struct CompletionsArgs {
    /// The shell that you use
    #[arg(value_name = "SHELL")]
    shell: Shell,
}

/// Static, because the copy of a command borrows its name.
static PROGRAM: LazyLock<Command> = LazyLock::new(Cli::command);

/// A copy without the hidden arguments, which are for wavetank's own child processes: clap would offer them.
fn shown(command: &'static Command) -> Command {
    let arguments = command.get_arguments().filter(|argument| !argument.is_hide_set());
    Command::new(command.get_name())
        .about(about(command))
        // Such a rule may name a hidden argument, or a group.
        .args(arguments.map(|it| it.clone().required_unless_present(Resettable::Reset).requires(Resettable::Reset)))
        .subcommands(command.get_subcommands().map(shown))
}

/// Runs the command.
pub(super) fn completions(args: &CompletionsArgs) -> CommandResult {
    let mut script = Vec::new();
    clap_complete::generate(
        args.shell,
        &mut shown(&PROGRAM).version(env!("CARGO_PKG_VERSION")),
        "wavetank",
        &mut script,
    );
    print(&String::from_utf8_lossy(&script));
    Ok(FINE)
}
