//! How figures name a command. A label has room for its action and its subject, but not for flags and their values.

use protocol::command::{Command, Effect};

/// `scale`, `set image`, or `create`, whose subcommand is only a kind. For a program whose parser is not known, it is
/// the first word that can be neither a flag nor a flag's value.
pub(crate) fn name_action(command: &Command) -> String {
    if command.verb.is_empty() {
        return list_plain_words(command).next().unwrap_or("").to_owned();
    }
    if has_kind_as_subcommand(command) { command.verb.clone() } else { command.name() }
}

/// The words after [`name_action`] that say what the command is about.
pub(crate) fn list_subjects(command: &Command) -> Vec<&str> {
    if command.verb.is_empty() {
        return list_plain_words(command).skip(1).collect();
    }
    let kind = command.subcommand.split_whitespace().filter(|_| has_kind_as_subcommand(command));
    kind.chain(command.operands.iter().map(String::as_str)).collect()
}

fn has_kind_as_subcommand(command: &Command) -> bool {
    matches!(command.verb.as_str(), "create" | "top")
}

fn list_plain_words(command: &Command) -> impl Iterator<Item = &str> {
    let mut may_be_value = false;
    command.operands.iter().map(String::as_str).take_while(|word| *word != "--").filter(move |word| {
        let is_plain = !may_be_value && !word.starts_with('-');
        may_be_value = word.starts_with('-') && !word.contains('=');
        is_plain
    })
}

/// `kubectl create secret`. Flags, further operands and the input are left out.
pub(crate) fn shorten_command(line: &str, command: &Command) -> String {
    if command.effect == Effect::Unknown {
        return Vec::from_iter(line.split_whitespace().take(3).take_while(|word| !word.starts_with('-'))).join(" ");
    }
    // In an older trace, a part of a flag's value with blanks is read as an operand.
    let is_name = |word: &&str| word.chars().all(|letter| letter.is_alphanumeric() || "./-_,".contains(letter));
    let operand = command.operands.first().map(String::as_str).filter(is_name).filter(|_| !command.has_unknown_flag);
    let name = format!("{} {}", command.program, command.name());
    Vec::from_iter(name.split_whitespace().chain(operand).take(3)).join(" ")
}
