//! The commands that a container's command line or script runs, and whether they can be simulated.

use container::images::{Arguments, Images};
use k8s_openapi::api::core::v1::Container;

use super::words;

/// Words of a shell that can stand before a command.
const KEYWORDS: [&str; 12] = ["!", "case", "do", "done", "elif", "else", "exec", "fi", "if", "then", "until", "while"];

/// Commands that shells have themselves.
const BUILT_IN: [&str; 30] = [
    ".", ":", "[", "[[", "alias", "break", "cd", "command", "continue", "eval", "exit", "export", "getopts", "kill",
    "let", "local", "printf", "read", "return", "set", "shift", "source", "test", "trap", "type", "ulimit", "umask",
    "unset", "wait", "}",
];

/// Programs that bring others into a container.
const INSTALLERS: [&str; 9] = ["apk", "apt", "apt-get", "dnf", "microdnf", "npm", "pip", "pip3", "yum"];

/// Folders whose files do not depend on the image.
const SIMULATED_FOLDERS: [&str; 5] = ["/dev/", "/etc/", "/proc/", "/tmp/", "/var/run/secrets/"];

/// Whether all programs that a command runs can be simulated.
pub(crate) fn has_known_commands(argv: &[impl AsRef<str>]) -> bool {
    let words: Vec<&str> = argv.iter().map(AsRef::as_ref).collect();
    let known = |name: &str| {
        (!Images::is_interpreter(name) || Images::interprets(name, &words))
            && container::tools::find(base(name)).is_some()
    };
    match (script(&words), words.first()) {
        (Some(script), _) => {
            let own = |name: &&str| script.contains(&format!("{name}()")) || script.contains(&format!("{name} ()"));
            commands(script).iter().all(|it| known(it) || BUILT_IN.contains(it) || it.starts_with('$') || own(it))
        }
        (None, Some(first)) => known(first) && !is_shell(first),
        (None, None) => false,
    }
}

/// Whether a command can be simulated although it names unknown programs: its image is known not to have them.
pub(super) fn lacks_others(words: &[&str], container: &Container, images: &Images) -> bool {
    let names = script(words).map_or_else(|| words.iter().take(1).copied().collect(), commands);
    let may_exist = |name: &&str| name.contains('/') || INSTALLERS.contains(name) || Images::is_interpreter(name);
    let complete = images.outline(container.image.as_deref().unwrap_or_default()).is_some_and(|it| it.complete);
    complete && !names.iter().any(may_exist)
}

/// Whether a command copies a file of an unknown image to a volume, as init containers do to hand on a program. In a
/// simulation the file would be missing.
pub(super) fn copies_unknown_file(words: &[&str], container: &Container, images: &Images) -> bool {
    let mounts = || container.volume_mounts.iter().flatten().map(|mount| mount.mount_path.as_str());
    let is_of_image =
        |path: &str| path.starts_with('/') && !mounts().chain(SIMULATED_FOLDERS).any(|folder| path.starts_with(folder));
    let copies = |words: &[&str]| match words {
        [first, rest @ .., target] if base(first) == "cp" && mounts().any(|folder| target.starts_with(folder)) => {
            rest.iter().find(|word| !word.starts_with('-')).is_some_and(|source| is_of_image(source))
        }
        _ => false,
    };
    let in_script = |script: &str| {
        script.contains("cp ")
            && split_outside_quotes(script).iter().any(|it| copies(&Vec::from_iter(it.split_whitespace())))
    };
    script(words).map_or_else(|| copies(words), in_script)
        && images.outline(container.image.as_deref().unwrap_or_default()).is_none()
}

/// The program with which a container would start, if its image is known not to have it.
pub(crate) fn missing<'a>(container: &'a Container, images: &Images) -> Option<&'a str> {
    let (words, image) = (words(container), container.image.as_deref().unwrap_or_default());
    let first = words.first().copied().filter(|name| container::tools::find(name).is_none())?;
    // An entry point gets arguments without a command.
    let direct = container.command.is_some()
        || images.outline(image).is_some_and(|outline| outline.arguments == Arguments::Command);
    let lacks = direct && script(&words).is_none() && lacks_others(&words, container, images);
    (lacks && !images.has_program(image, first)).then_some(first)
}

/// Whether a command runs when the container is opened. Otherwise a program that only waits stands for it.
pub(crate) fn runs(container: &Container, argv: &[String], images: &Images) -> bool {
    let words: Vec<&str> = argv.iter().map(String::as_str).collect();
    let known = images.outline(container.image.as_deref().unwrap_or_default()).is_some();
    let own = container.command.is_none() && super::words(container).is_empty();
    let direct = script(&words).is_none();
    has_known_commands(&words) || known && (own || direct) || lacks_others(&words, container, images)
}

pub(super) fn base(word: &str) -> &str {
    word.rsplit('/').next().unwrap_or(word)
}

pub(crate) fn is_shell(word: &str) -> bool {
    matches!(base(word), "sh" | "bash" | "ash" | "dash")
}

/// The script of `sh -c SCRIPT`.
pub(super) fn script<'a>(words: &[&'a str]) -> Option<&'a str> {
    let (shell, rest) = words.split_first()?;
    let at = rest.iter().position(|word| word.starts_with('-') && word.contains('c'))?;
    let flags = rest[..at].iter().all(|word| word.starts_with('-'));
    rest.get(at + 1).copied().filter(|_| is_shell(shell) && flags)
}

/// The script up to the next arithmetic expansion, `$((…))`, and what follows the expansion.
fn next_arithmetic(script: &str) -> Option<(&str, &str)> {
    let (before, rest) = script.split_once("$((")?;
    Some((before, rest.split_once("))")?.1))
}

/// The names of the commands in a script, found by their place, without parsing it.
pub(super) fn commands(script: &str) -> Vec<&str> {
    let (mut found, mut rest) = (Vec::new(), script);
    while let Some((before, after)) = next_arithmetic(rest) {
        found.extend(commands_of(before));
        // What follows belongs to the same command, up to its end.
        let end = after.find([';', '&', '|', '\n', '(', ')']).unwrap_or(after.len());
        rest = &after[end..];
    }
    found.extend(commands_of(rest));
    found
}

fn commands_of(script: &str) -> Vec<&str> {
    let mut found = Vec::new();
    for part in split_outside_quotes(script) {
        let words = part.split_whitespace().skip_while(|word| {
            KEYWORDS.contains(word) || word.split_once('=').is_some_and(|(name, _)| !name.contains(['"', '\'', '[']))
        });
        let mut words = words.peekable();
        match words.peek() {
            Some(word) if *word == "for" || word.starts_with('#') => {}
            Some(word) => found.push(word.trim_matches(['"', '\''])),
            None => {}
        }
    }
    found
}

/// The parts of a script between `;`, `&`, `|`, brackets and line ends. The brackets of an array and the `&` of a
/// redirection separate nothing.
fn split_outside_quotes(script: &str) -> Vec<&str> {
    let (mut parts, mut start, mut closes) = (Vec::new(), 0, None);
    for (at, c) in script.char_indices() {
        let (before, behind) = (&script[..at], &script[at + c.len_utf8()..]);
        match (closes, c) {
            (None, '"' | '\'') => closes = Some(c),
            (None, '(') if before.ends_with('=') => closes = Some(')'),
            (Some(')'), ')') => (start, closes) = (at + 1, None),
            (Some(end), _) if end == c => closes = None,
            (None, '&') if before.ends_with('>') || behind.starts_with('>') => {}
            (None, ';' | '&' | '|' | '(' | ')' | '\n') => {
                parts.push(&script[start..at]);
                start = at + c.len_utf8();
            }
            _ => {}
        }
    }
    parts.push(&script[start..]);
    parts
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn arrays_and_redirections_name_no_commands() {
        assert_eq!(commands("items=(red green)\necho ${items[1]} 2>&1 &>/tmp/a & wait"), ["echo", "wait"]);
    }
}
