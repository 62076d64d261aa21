//! A command line as the lab writes it, split into words the way a shell would; a here-document becomes standard input.
//!
//! Left out, with an error: everything that would start another program or depend on the machine (pipes, redirection,
//! substitution, variables, globbing).

use command_line::parse::SplitError;
pub use command_line::parse::stages;

/// A program that a command line names.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[allow(missing_docs, reason = "the programs' own names")]
pub enum Program {
    Kubectl,
    Etcdctl,
    Etcdutl,
}

impl Program {
    /// As it is typed.
    pub fn name(self) -> &'static str {
        match self {
            Program::Kubectl => "kubectl",
            Program::Etcdctl => "etcdctl",
            Program::Etcdutl => "etcdutl",
        }
    }

    fn named(word: &str) -> Option<Program> {
        match word {
            "kubectl" | "k" => Some(Program::Kubectl),
            "etcdctl" => Some(Program::Etcdctl),
            "etcdutl" => Some(Program::Etcdutl),
            _ => None,
        }
    }
}

/// Assignments to the variables that name kubectl's editor.
const EDITORS: &[&str] = &["KUBE_EDITOR=", "EDITOR="];

/// A command line, split into words.
#[derive(Debug, PartialEq, Eq)]
pub struct CommandLine {
    /// The program, if the line begins with one.
    pub program: Option<Program>,
    /// The words after it.
    pub words: Vec<String>,
    /// The first line as written, without the leading program and without the here-document's mark.
    pub shown: String,
    /// The here-document's text.
    pub stdin: Option<String>,
}

/// Reads a command line; the error is a sentence for the user. A here-document loses the indentation its lines share
/// and, unless `keep_blank` (`etcdctl txn` reads them), blank lines around it.
pub fn command_line(text: &str, keep_blank: bool) -> Result<CommandLine, String> {
    let (line, stdin) = here_document(text.trim())?;
    let stdin = stdin.map(|body| if keep_blank { undent(&body) } else { dedent(&body) });
    let mut words = split(&line)?;
    let mut shown = line.trim().to_string();
    // `KUBE_EDITOR="sed -i s/a/b/" kubectl edit …`: kubectl gets what is assigned to its editor with its arguments.
    let assigned = words.iter().take_while(|word| EDITORS.iter().any(|name| word.starts_with(name))).count();
    let program = words.get(assigned).and_then(|word| Program::named(word));
    if program.is_some() {
        let name = words.remove(assigned);
        shown = shown.strip_prefix(&name).unwrap_or(&shown).trim_start().to_string();
    }
    match words.is_empty() && matches!(program, None | Some(Program::Kubectl)) {
        true => Err("the command is empty: write what follows `kubectl`, such as \"get pods\"".into()),
        false => Ok(CommandLine { program, words, shown, stdin }),
    }
}

/// Whether a command line has assignments, pipes, redirections, substitutions or lists, which only a shell can run.
pub fn has_shell_syntax(text: &str) -> bool {
    let Ok((line, _)) = here_document(text.trim()) else { return false };
    // Variables for the program, except those that name kubectl's editor.
    let assigns = line.split_whitespace().next().is_some_and(|word| {
        let name = word.split_once('=').map_or("", |(name, _)| name);
        let letters = |c: char| c.is_ascii_uppercase() || c.is_ascii_digit() || c == '_';
        !name.is_empty() && name.chars().all(letters) && !EDITORS.iter().any(|editor| word.starts_with(editor))
    });
    assigns || matches!(command_line::parse::split(&line), Err(SplitError::Operator(operator)) if operator != "&")
}

/// Whether a command line begins with the name of a program, or with an assignment.
pub fn starts_with_program(line: &str) -> bool {
    let first = line.split_whitespace().next().unwrap_or_default();
    Program::named(first).is_some() || first.contains('=') && !first.starts_with('-')
}

/// Splits into words; the error is a sentence for the user.
pub fn split(text: &str) -> Result<Vec<String>, String> {
    command_line::parse::split(text).map_err(|error| match error {
        SplitError::Operator(operator) => not_a_shell(operator),
        SplitError::Syntax(why) => why,
    })
}

fn not_a_shell(sign: &str) -> String {
    let instead = match sign {
        "&&" | "||" | ";" => "use a separate call for each command",
        "&" => "to run a command in the background, use start(\"…\")",
        "<" => "pass the text as the second argument",
        "$(" | "`" => "insert a value with Rhai's `…${value}…` in backticks",
        _ => "process the output in the script: kubectl(\"…\").stdout",
    };
    format!(
        "this is kubectl, not a shell, so `{sign}` does not work here: {instead} (or quote it, if it is meant \
            literally)"
    )
}

/// Splits off a trailing here-document: the command's line and the text.
fn here_document(text: &str) -> Result<(String, Option<String>), String> {
    let (first, rest) = text.split_once('\n').unwrap_or((text, ""));
    let Some((line, mark)) = first.rsplit_once("<<") else { return Ok((text.to_string(), None)) };
    let indented = mark.starts_with('-');
    let mark = mark.trim_start_matches('-').trim().trim_matches(['\'', '"']);
    if mark.is_empty() || mark.contains(char::is_whitespace) {
        return Ok((text.to_string(), None));
    }
    let mut body = String::new();
    for text_line in rest.lines() {
        let text_line = if indented { text_line.trim_start_matches('\t') } else { text_line };
        if text_line.trim() == mark {
            return Ok((line.to_string(), Some(body)));
        }
        body.push_str(text_line);
        body.push('\n');
    }
    Err(format!("the here-document is not closed: a line with only {mark} is missing"))
}

/// Takes away the indentation all lines share; ends the text with a line break.
pub fn undent(text: &str) -> String {
    // A blank line with a tab must not count as less indented.
    let lines = text.lines().flat_map(|line| [if line.trim().is_empty() { "" } else { line }, "\n"]);
    textwrap::dedent(&String::from_iter(lines))
}

/// Takes away the indentation all lines share, and blank lines around the text; ends it with a line break.
pub fn dedent(text: &str) -> String {
    let text = undent(text);
    let body = text.trim_matches('\n');
    if body.is_empty() { String::new() } else { format!("{body}\n") }
}

/// Text on one line, for a heading.
pub fn one_line(text: &str) -> String {
    text.split_whitespace().collect::<Vec<_>>().join(" ")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn words(text: &str) -> Vec<String> {
        command_line(text, false).unwrap().words
    }

    #[test]
    fn words_are_split_as_a_shell_does() {
        assert_eq!(words("kubectl get pods  -l 'app in (a, b)'"), ["get", "pods", "-l", "app in (a, b)"]);
        assert_eq!(
            words(r#"patch deploy x -p "{\"spec\":{\"replicas\":3}}""#),
            ["patch", "deploy", "x", "-p", r#"{"spec":{"replicas":3}}"#]
        );
        assert_eq!(words("run x --env=A='b c'd \\\n --image=''"), ["run", "x", "--env=A=b cd", "--image="]);
        assert_eq!(words(r"get pod a\ b"), ["get", "pod", "a b"]);
        assert_eq!(words("KUBE_EDITOR='sed -i s/a/b/' kubectl edit pod x")[..2], ["KUBE_EDITOR=sed -i s/a/b/", "edit"]);
    }

    #[test]
    fn what_only_a_shell_can_do_is_refused() {
        for (text, part) in [
            ("get pods | wc -l", "process the output"),
            ("get pods &", "start("),
            ("get pods && get nodes", "a separate call"),
            ("get pods; get nodes", "a separate call"),
            ("delete pod $(x)", "backticks"),
            ("apply -f - < f", "second argument"),
        ] {
            let error = command_line(text, false).unwrap_err();
            assert!(error.contains(part), "{text}: {error}");
        }
        assert_eq!(words("get pods -o jsonpath='{.items[?(@.x>1)]}'").len(), 4);
        assert_eq!(command_line("get 'pods", false).unwrap_err(), "a quote ' is not closed");
        assert!(command_line("  kubectl ", false).is_err());
    }

    #[test]
    fn a_here_document_is_standard_input() {
        let line =
            command_line("kubectl apply -f - <<'EOF'\n    kind: Pod\n    metadata:\n      name: x\n    EOF", false)
                .unwrap();
        assert_eq!(line.stdin.as_deref(), Some("kind: Pod\nmetadata:\n  name: x\n"));
        assert_eq!((line.shown.as_str(), line.words.len()), ("apply -f -", 3));
        assert!(command_line("apply -f - <<EOF\nkind: Pod", false).unwrap_err().contains("not closed"));
    }

    #[test]
    fn blank_lines_stay_where_they_count() {
        assert_eq!(undent("\n\n  put a 1\n\n\n"), "\n\nput a 1\n\n\n");
        let line = command_line("txn <<EOF\n\nput a 1\n\nEOF", true).unwrap();
        assert_eq!(line.stdin.as_deref(), Some("\nput a 1\n\n"));
    }

    #[test]
    fn shared_indentation_goes() {
        assert_eq!(dedent("\n    a:\n      - b\n\n    c: d\n  "), "a:\n  - b\n\nc: d\n");
        assert_eq!(dedent("\ta:\r\n \r\n\t  b: c"), "a:\n\n  b: c\n");
        assert_eq!(dedent("x"), "x\n");
        assert_eq!(dedent(""), "");
    }
}
