//! Where commands are typed: an earlier command may have opened a shell in a container or on a node.

use std::collections::BTreeMap;

use crate::reading::Reading;
use crate::{Command, Place, Step};

/// Programs of the reader's machine. Pages often return to it without an `exit`.
const OUTSIDE: &[&str] = &["docker", "gcloud", "helm", "k", "kind", "kubectl", "minikube"];

/// Programs that read commands if they are called without further arguments.
const CLIENTS: &[&str] = &["cqlsh", "mongo", "mongosh", "mysql", "psql", "python", "python3", "redis-cli"];

/// Most lines above a block that may say where it is typed.
const ABOVE: usize = 12;

/// The shell in which a command is typed.
#[derive(Clone, Copy, Default)]
struct Shell {
    place: Place,
    /// Number of the command that opened it.
    opened_by: Option<usize>,
}

/// Sets the place of each command. A heading ends the shells opened above it, unless their prompt comes again or
/// their `exit` is still to come.
pub(crate) fn set(steps: &mut [Step], reading: &Reading<'_>) {
    let exits = list_coming_exits(steps);
    let mut shells = Shells::default();
    let mut new_section = false;
    let mut number = 0;
    // The terminal of the latest command, and the shells of the others.
    let mut terminal = None;
    let mut others = BTreeMap::new();
    for step in steps {
        let command = match step {
            Step::Command(command) => command,
            Step::Section { .. } => {
                new_section = true;
                others.clear();
                continue;
            }
            _ => continue,
        };
        if command.terminal != terminal {
            let left = std::mem::replace(&mut terminal, command.terminal.clone());
            others.insert(left, if new_section { Shell::default() } else { shells.now });
            shells.now = others.remove(&terminal).unwrap_or_default();
        }
        let ends_shell = std::mem::take(&mut new_section) && !exits[number];
        let was_in_container = shells.now.place == Place::Container;
        shells.follow(&command.prompt, ends_shell);
        let words = list_words(command);
        let program = words.first().copied().unwrap_or_default();
        let outside = is_outside(&words);
        if outside {
            shells.now = Shell::default();
        }
        let said = shells.said(command, program, reading, outside);
        let shell = match said.filter(|_| shells.now.place == Place::Machine) {
            Some(place) => Shell { place, opened_by: shells.last(place) },
            None => shells.now,
        };
        shells.typed(&command.prompt, shell);
        if matches!(program, "exit" | "logout") {
            shells.now = Shell::default();
        } else if let Some(place) = opens(&words) {
            shells.open(place, number);
        }
        command.is_place_guessed = ends_shell && was_in_container && !outside && shell.place == Place::Machine;
        (command.place, command.opened_by) = (shell.place, shell.opened_by);
        number += 1;
    }
}

/// For each command: whether its terminal gets an `exit` later, before any other command leaves the present shell.
fn list_coming_exits(steps: &[Step]) -> Vec<bool> {
    let mut by_terminal = BTreeMap::new();
    let mut exits = Vec::new();
    for step in steps.iter().rev() {
        let Step::Command(command) = step else { continue };
        let words = list_words(command);
        let is_coming = by_terminal.entry(&command.terminal).or_insert(false);
        if matches!(words[..], ["exit" | "logout", ..]) {
            *is_coming = true;
        } else if is_outside(&words) || opens(&words).is_some() {
            *is_coming = false;
        }
        exits.push(*is_coming);
    }
    exits.reverse();
    exits
}

/// The words of a command's first line, without `sudo` and without a comment.
fn list_words(command: &Command) -> Vec<&str> {
    let words = command.text.lines().take(1).flat_map(str::split_whitespace);
    words.skip_while(|word| *word == "sudo").take_while(|word| !word.starts_with('#')).collect()
}

fn is_outside(words: &[&str]) -> bool {
    match words {
        ["watch", rest @ ..] => rest.iter().any(|word| word.contains("kubectl")),
        [program, ..] => OUTSIDE.contains(program),
        [] => false,
    }
}

/// The shells that a page has opened so far.
#[derive(Default)]
struct Shells {
    now: Shell,
    /// The last ones opened in a container and on a node.
    container: Option<usize>,
    node: Option<usize>,
    /// The last prompt in one of them.
    prompt: String,
    /// Where commands were typed last, by the host in their prompts: `web` in `root@web:/#`.
    hosts: BTreeMap<String, Shell>,
    /// What comments say about the rest of their block.
    commented: Option<(usize, Place)>,
    /// What the text above the last block says about it.
    announced: Option<(usize, Option<Place>)>,
}

impl Shells {
    /// The command that opened the last shell at a place.
    fn last(&self, place: Place) -> Option<usize> {
        match place {
            Place::Machine => None,
            Place::Container => self.container,
            Place::Node => self.node,
        }
    }

    fn open(&mut self, place: Place, command: usize) {
        self.now = Shell { place, opened_by: Some(command) };
        match place {
            Place::Machine => {}
            Place::Container => self.container = Some(command),
            Place::Node => self.node = Some(command),
        }
    }

    /// Goes where the prompt of the next command belongs.
    fn follow(&mut self, prompt: &str, new_section: bool) {
        if new_section && (prompt.is_empty() || prompt != self.prompt) {
            self.now = Shell::default();
        }
        let Some(host) = host(prompt) else { return };
        let known = match host {
            "container" | "pod" => Some(Shell { place: Place::Container, opened_by: self.container }),
            "node" => Some(Shell { place: Place::Node, opened_by: self.node }),
            _ => self.hosts.get(host).copied(),
        };
        if let Some(known) = known.filter(|known| known.place != self.now.place) {
            self.now = known;
        }
    }

    /// The place that the page names for a command. `outside`: its program is one of the reader's machine.
    fn said(&mut self, command: &Command, program: &str, reading: &Reading<'_>, outside: bool) -> Option<Place> {
        let block = command.block;
        let line = command.text.lines().next().unwrap_or_default();
        let trailing = line.split_once(" #").map_or("", |(_, comment)| comment);
        match commented(&format!("{} {trailing}", command.comment).to_lowercase()) {
            Some(place) if program != "kubectl" => self.commented = Some((block, place)),
            _ if command.language == "container" => self.commented = Some((block, Place::Container)),
            _ => {}
        }
        if self.announced.is_none_or(|(last, _)| last != block) {
            let place = announced(reading, block).filter(|place| self.last(*place).is_some());
            self.announced = Some((block, place));
        }
        let commented = self.commented.filter(|(last, _)| *last == block).map(|(_, place)| place);
        commented.or_else(|| self.announced.and_then(|(_, place)| place).filter(|_| !outside))
    }

    /// Keeps the prompt of a command for the next ones.
    fn typed(&mut self, prompt: &str, shell: Shell) {
        if shell.place != Place::Machine {
            prompt.clone_into(&mut self.prompt);
        }
        if let Some(host) = host(prompt) {
            self.hosts.insert(host.to_owned(), shell);
        }
    }
}

/// The name behind the user's in a prompt: `web` in `root@web:/#`.
fn host(prompt: &str) -> Option<&str> {
    let (_, behind) = prompt.split_once('@')?;
    let host = behind.split(|c: char| !c.is_alphanumeric() && !matches!(c, '-' | '.' | '_')).next()?;
    (!host.is_empty()).then_some(host)
}

/// The place that a comment names: "Run this inside the container", "On the node".
fn commented(comment: &str) -> Option<Place> {
    let words: Vec<&str> = comment.split(|c: char| !c.is_alphanumeric()).collect();
    places(&words).find(|named| words[named.start] != "from").map(|named| named.place)
}

/// The place in which the text above a block has it typed: "From within a pod:", "In that new shell, run:". A sentence
/// that only mentions one doesn't count.
fn announced(reading: &Reading<'_>, block: usize) -> Option<Place> {
    let open = reading.block(block).open;
    let after_last = block.checked_sub(1).map_or(1, |last| reading.block(last).close + 1);
    let lines = reading.prose(after_last.max(open.saturating_sub(ABOVE)).min(open)..open, None)?;
    let is_blank = |line: &&&str| line.trim().is_empty();
    let mut paragraph: Vec<&str> =
        lines.iter().rev().skip_while(is_blank).take_while(|line| !is_blank(line)).copied().collect();
    paragraph.reverse();
    let paragraph = paragraph.join(" ").to_lowercase();
    let sentence = paragraph.trim_end_matches([':', '.', ' ']).rsplit(". ").next().unwrap_or_default();
    sentence.split([',', '(', ')', ':', ';']).find_map(|clause| {
        let words = clause.split(|c: char| !c.is_alphanumeric()).filter(|word| !word.is_empty());
        let words: Vec<&str> = words.skip_while(|word| matches!(*word, "again" | "and" | "now" | "then")).collect();
        let runs = words.iter().any(|word| matches!(*word, "command" | "commands" | "execute" | "run" | "type"));
        places(&words).find(|named| named.start == 0 || runs && named.end + 1 == words.len()).map(|named| named.place)
    })
}

/// A place that is named in a text.
struct Named {
    place: Place,
    /// Numbers of its first and last word.
    start: usize,
    end: usize,
}

/// The places that words in lower case name: "in the container", "from a pod", "on each node".
fn places<'a>(words: &'a [&'a str]) -> impl Iterator<Item = Named> + 'a {
    words.iter().enumerate().filter_map(|(start, word)| {
        let within = usize::from(*word == "from" && matches!(words.get(start + 1), Some(&"inside" | &"within")));
        let first = start + within + 2;
        let article = words.get(first - 1)?;
        let rest = words.get(first..)?;
        if !matches!(*article, "a" | "each" | "every" | "that" | "the" | "your") {
            return None;
        }
        let is_node = |word: &&str| matches!(*word, "node" | "nodes" | "worker");
        let inside = rest.iter().take(5).position(|word| matches!(*word, "container" | "pod" | "shell"));
        match (*word, inside) {
            ("on" | "from", _) if rest.first().is_some_and(is_node) => {
                Some(Named { place: Place::Node, start, end: first })
            }
            ("from" | "in" | "inside" | "within", Some(at)) => {
                // "In the shell on your node"
                let on_node = rest[at] == "shell" && rest[at..].iter().take(5).any(is_node);
                let place = if on_node { Place::Node } else { Place::Container };
                Some(Named { place, start, end: first + at })
            }
            _ => None,
        }
    })
}

/// The place of the shell that a command opens.
fn opens(words: &[&str]) -> Option<Place> {
    let (program, arguments) = words.split_first()?;
    let shell = |word: &&str| word.ends_with("sh") || CLIENTS.contains(&word.rsplit('/').next().unwrap_or(word));
    match *program {
        "kubectl" | "k" => {
            // The options of the next program in a pipe are not those of kubectl.
            let pipe = arguments.iter().take_while(|word| **word != "--").position(|word| *word == "|");
            let arguments = &arguments[..pipe.unwrap_or(arguments.len())];
            let end = arguments.iter().position(|word| *word == "--").unwrap_or(arguments.len());
            let (options, inside) = arguments.split_at(end);
            let verb = options.iter().find(|word| matches!(**word, "attach" | "debug" | "exec" | "run"))?;
            let interactive = options.iter().any(|word| {
                matches!(*word, "--stdin" | "--tty" | "--stdin=true" | "--tty=true")
                    || word.starts_with('-') && !word.starts_with("--") && word[1..].chars().all(|c| "itq".contains(c))
            });
            let reads = match inside.get(1..).unwrap_or_default() {
                // `kubectl exec -it web sh`, as it was written once, or the image's own program.
                [] => *verb != "exec" || options.last().is_some_and(shell),
                [program] => shell(program),
                [program, arguments @ ..] => {
                    CLIENTS.contains(program) && !arguments.iter().any(|word| matches!(*word, "-e" | "-c" | "--eval"))
                        || shell(program) && arguments.iter().all(|word| matches!(*word, "-i" | "-l" | "-il"))
                }
            };
            (interactive && reads).then_some(Place::Container)
        }
        "ssh" => (!arguments.iter().any(|word| word.contains(['"', '\'']))).then_some(Place::Node),
        "vagrant" | "minikube" if arguments.first() == Some(&"ssh") => {
            (!arguments.iter().any(|word| *word == "--" || word.contains(['"', '\'']))).then_some(Place::Node)
        }
        "gcloud" => (arguments.starts_with(&["compute", "ssh"])
            && !arguments.iter().any(|word| word.starts_with("--command")))
        .then_some(Place::Node),
        "docker" => {
            let interactive = arguments.iter().any(|word| matches!(*word, "-it" | "-ti"));
            (arguments.first() == Some(&"exec") && interactive && arguments.last().is_some_and(shell))
                .then_some(Place::Node)
        }
        _ => None,
    }
}
