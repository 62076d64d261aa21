//! Writes the fields of `command`.

use protocol::command::Command;

use super::json::Json;

/// The line of kubectl or etcdctl has no quotes. If its blanks do not tell its arguments apart, `words` does.
pub(super) fn write(line: &str, command: &Command, json: &mut Json) {
    json.text("line", line);
    let mut values = command.operands.iter().chain(&command.after_dash).chain(command.flags.values().flatten());
    // Only the line has a flag that the program does not know.
    if !command.has_unknown_flag && values.any(|value| value.is_empty() || value.contains(char::is_whitespace)) {
        json.texts("words", &list_words(command));
    }
}

/// The program, and arguments that its parser describes as the same command.
fn list_words(command: &Command) -> Vec<String> {
    let mut words = vec![command.program.clone()];
    words.extend(command.name().split_whitespace().map(str::to_owned));
    words.extend_from_slice(&command.operands);
    for (name, values) in &command.flags {
        words.extend(values.iter().map(|value| format!("--{name}={value}")));
    }
    if !command.after_dash.is_empty() {
        words.push("--".to_owned());
        words.extend_from_slice(&command.after_dash);
    }
    words
}
