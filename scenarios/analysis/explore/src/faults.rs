//! Finds the faults in a script, and what determines when they happen.

use std::collections::BTreeSet;
use std::ops::Range;

use script::functions::{self, Function, Repair};
use simulation::duration;
use simulation::session::Nanos;

use super::reductions::replaced;
use super::tokens::{Token, blocks, items, partner, statements};

/// Verbs of kubectl that disturb what runs.
const VERBS: [&str; 7] = ["cordon", "delete", "drain", "rollout", "scale", "taint", "uncordon"];
/// Functions with commands.
const COMMANDS: [&str; 4] = ["kubectl", "kubectl_for", "shell", "start"];
/// Most statements before which a fault is moved.
const EARLIER: usize = 4;

/// A duration in the text, as a string: its place in the text, and its length.
pub(super) type Literal = (Range<usize>, Nanos);

/// A statement with a fault or a repair.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Fault {
    /// Its tokens.
    pub tokens: Range<usize>,
    /// The times in `at` or `during`.
    pub times: Vec<Literal>,
    /// The duration of the `run_for` before it.
    pub pause: Option<Literal>,
    /// The statements before which it can be scheduled, nearest first: their first tokens. Empty for repairs, commands
    /// and what has times.
    pub earlier: Vec<usize>,
}

impl Fault {
    /// The statement `call` as an action at a time. A variable for its handle is declared outside of the closure.
    pub fn scheduled(&self, tokens: &[Token], call: &str, time: &str) -> String {
        match call.split_once('=').filter(|_| declares(tokens, &self.tokens)) {
            Some((_, call)) => {
                let name = &tokens[self.tokens.start + 1].text;
                format!("let {name} = (); at(\"{time}\", || {{ {name} ={call}; }});")
            }
            None => format!("at(\"{time}\", || {call});"),
        }
    }
}

/// Whether the call of a function begins here: its name, followed by an opening bracket.
pub(super) fn is_call(tokens: &[Token], at: usize) -> bool {
    tokens[at].is_word()
        && tokens.get(at + 1).is_some_and(|next| next.is("("))
        && !at.checked_sub(1).is_some_and(|before| tokens[before].is("fn"))
}

/// Whether a function is a fault, or is moved like a fault.
fn is_fault(name: &Token) -> bool {
    functions::find(&name.text).is_some_and(Function::disturbs)
}

fn is_repair(tokens: &[Token], name: usize) -> bool {
    let mut repairs = functions::all().filter_map(|function| function.repair()?.function_name());
    repairs.any(|repair| tokens[name].is(repair)) || ends_fault(tokens, name)
}

/// Where a call begins, with the cluster before it: at the `c` of `c.crash(…)`.
fn call_start(tokens: &[Token], name: usize) -> usize {
    if name >= 2 && tokens[name - 1].is(".") { name - 2 } else { name }
}

/// The variable that gets the result of a call: `f` in `let f = crash(…)` and `f = c.crash(…)`.
fn variable(tokens: &[Token], name: usize) -> Option<&str> {
    let [.., variable, sign] = &tokens[..call_start(tokens, name)] else { return None };
    (sign.is("=") && variable.is_word()).then_some(&variable.text)
}

/// The variable on which `end` is called: `f` in `f.end()` and `end(f)`.
fn ended(tokens: &[Token], name: usize) -> Option<&str> {
    let start = call_start(tokens, name);
    let variable = tokens.get(if start < name { start } else { name + 2 })?;
    (tokens[name].is("end") && variable.is_word()).then_some(&variable.text)
}

/// The last call before a place whose result a variable gets.
fn source(tokens: &[Token], name: &str, before: usize) -> Option<usize> {
    (0..before).rev().find(|at| is_call(tokens, *at) && variable(tokens, *at) == Some(name))
}

/// Whether a call is the `end` of a fault, and not that of a load, traffic or a process.
fn ends_fault(tokens: &[Token], name: usize) -> bool {
    let source = ended(tokens, name).and_then(|variable| source(tokens, variable, name));
    let function = source.and_then(|at| functions::find(&tokens[at].text));
    tokens[name].is("end") && !function.is_some_and(Function::starts_activity)
}

/// Whether a command that disturbs something begins here.
fn is_disturbance(tokens: &[Token], at: usize) -> bool {
    let word = tokens.get(at + 2).and_then(|token| token.text.trim_matches(['"', '`']).split_whitespace().next());
    COMMANDS.iter().any(|command| tokens[at].is(command)) && word.is_some_and(|word| VERBS.contains(&word))
}

/// Whether a range contains a fault, a repair or a command that disturbs something.
pub(super) fn disturbs(tokens: &[Token], range: Range<usize>) -> bool {
    range
        .into_iter()
        .any(|at| is_call(tokens, at) && (is_fault(&tokens[at]) || is_repair(tokens, at) || is_disturbance(tokens, at)))
}

/// The literal durations among the arguments of a call.
fn literals(tokens: &[Token], name: usize) -> Vec<Literal> {
    let literal = |item: Range<usize>| {
        let token = tokens.get(item.start).filter(|_| item.len() == 1)?;
        Some((token.at..token.end(), duration::parse(token.plain_text()?).ok()?))
    };
    items(tokens, name + 1).into_iter().map_while(literal).collect()
}

/// Whether a statement begins like `let f =`.
fn declares(tokens: &[Token], statement: &Range<usize>) -> bool {
    matches!(&tokens[statement.clone()], [word, _, sign, _, ..] if word.is("let") && sign.is("="))
}

/// The function that a statement calls and nothing else: `crash("x");`, `let f = c.crash("x");`.
fn only_call(tokens: &[Token], statement: &Range<usize>) -> Option<usize> {
    let first = statement.start + if declares(tokens, statement) { 3 } else { 0 };
    let name = if tokens.get(first + 1)?.is(".") { first + 2 } else { first };
    let end = if tokens[statement.end - 1].is(";") { statement.end - 1 } else { statement.end };
    (name < end && is_call(tokens, name) && partner(tokens, name + 1) + 1 == end).then_some(name)
}

/// All faults of a script, in the order of the text.
pub(super) fn faults(tokens: &[Token]) -> Vec<Fault> {
    let mut found: Vec<Fault> = Vec::new();
    for block in blocks(tokens) {
        let statements = statements(tokens, block);
        for (number, statement) in statements.iter().enumerate() {
            let call = only_call(tokens, statement);
            let scheduled = call.filter(|name| tokens[*name].is("at") || tokens[*name].is("during"));
            // What stands in a block inside is found there.
            let outside = statement.clone().take_while(|at| !tokens[*at].is("{")).last().map_or(0, |last| last + 1);
            let searched = if scheduled.is_some() { statement.clone() } else { statement.start..outside };
            if !disturbs(tokens, searched) {
                continue;
            }
            let before = number.checked_sub(1).map(|before| &statements[before]);
            let pause = before.and_then(|before| only_call(tokens, before)).filter(|name| tokens[*name].is("run_for"));
            let can_move = call.is_some_and(|name| is_fault(&tokens[name]) && !tokens[name].is("during"));
            let makes_cluster =
                |range: &Range<usize>| range.clone().any(|at| tokens[at].is("cluster") && is_call(tokens, at));
            let earlier = statements[..number].iter().rev().take_while(|range| !makes_cluster(range)).take(EARLIER);
            found.push(Fault {
                tokens: statement.clone(),
                times: scheduled.map(|name| literals(tokens, name)).unwrap_or_default(),
                pause: pause.and_then(|name| literals(tokens, name).pop()),
                earlier: if can_move { earlier.map(|range| range.start).collect() } else { Vec::new() },
            });
        }
    }
    found.sort_by_key(|fault| fault.tokens.start);
    found
}

/// The tokens without the statements that break or repair something; commands stay.
pub(super) fn without_faults(tokens: &[Token]) -> Vec<Token> {
    let harms = |range: &Range<usize>| {
        range.clone().any(|at| is_call(tokens, at) && (is_fault(&tokens[at]) || is_repair(tokens, at)))
    };
    let found = faults(tokens).into_iter().map(|fault| fault.tokens).filter(harms);
    replaced(tokens, &found.map(|range| (range, Vec::new())).collect::<Vec<_>>())
}

/// The faults that no later call repairs, as texts.
pub(super) fn unrepaired(tokens: &[Token]) -> BTreeSet<String> {
    let text = |range: Range<usize>| tokens[range].iter().map(|token| &*token.text).collect::<Vec<_>>().join(" ");
    let first = |name: usize| items(tokens, name + 1).first().cloned().map(text);
    let calls: Vec<usize> = (0..tokens.len()).filter(|at| is_call(tokens, *at)).collect();
    let mut found = BTreeSet::new();
    for (number, name) in calls.iter().copied().enumerate() {
        let fault = &*tokens[name].text;
        let repair = match functions::find(fault).and_then(Function::repair) {
            None | Some(Repair::Needless) => continue,
            Some(repair) => repair.function_name(),
        };
        let repairs = |later: &usize| {
            repair == Some(&*tokens[*later].text) && (first(*later).is_none() || first(*later) == first(name))
        };
        // A handle that is not in a variable of its own, such as one in a list, may be that of any such `end`.
        let is_kept = call_start(tokens, name)
            .checked_sub(1)
            .is_some_and(|at| ["(", "[", ",", ":"].iter().any(|sign| tokens[at].is(sign)));
        let ends = |later: &usize| {
            let source = ended(tokens, *later).and_then(|variable| source(tokens, variable, *later));
            let is_chained = partner(tokens, name + 1) + 2 == *later && tokens[*later - 1].is(".");
            tokens[*later].is("end") && source.map_or(is_kept || is_chained, |source| source == name)
        };
        if !calls[number + 1..].iter().any(|later| repairs(later) || ends(later)) {
            found.insert(format!("{fault} {}", first(name).unwrap_or_default()));
        }
    }
    found
}

#[cfg(test)]
mod tests {
    use super::super::tokens::tokens;
    use super::*;

    const SECOND: Nanos = 1_000_000_000;

    #[test]
    fn a_fault_knows_what_determines_its_time() {
        let text = "let c = cluster(); kubectl(\"run a --image=b\"); run_for(\"5s\"); c.crash(\"x\"); \
            at(\"9s\", || restart(\"x\")); during(\"1s\", \"2s\", || hang(\"y\")); kubectl(\"drain worker-1\"); f();";
        let all = tokens(text);
        let found = faults(&all);
        let times: Vec<Vec<Nanos>> =
            found.iter().map(|fault| fault.times.iter().map(|(_, time)| time / SECOND).collect()).collect();
        assert_eq!(times, [vec![], vec![9], vec![1, 2], vec![]]);
        assert_eq!(found[0].pause.clone().map(|(at, time)| (&text[at], time)), Some(("\"5s\"", 5 * SECOND)));
        let earlier: Vec<&str> = found[0].earlier.iter().map(|at| &*all[*at].text).collect();
        assert_eq!(earlier, ["run_for", "kubectl"]);
        assert!(found[1..].iter().all(|fault| fault.pause.is_none() && fault.earlier.is_empty()));
    }

    #[test]
    fn faults_in_blocks_are_found_once() {
        let all = tokens("fn f(n) { crash(n); } for n in [1] { if n > 0 { f(n); heal(); } } pods(); restart(\"a\");");
        let found: Vec<String> = faults(&all).iter().map(|fault| all[fault.tokens.start].text.to_string()).collect();
        assert_eq!(found, ["crash", "heal", "restart"]);
    }

    #[test]
    fn a_fault_is_repaired_by_a_later_call_for_the_same_thing() {
        let count = |text: &str| unrepaired(&tokens(text)).len();
        assert_eq!(count("crash(\"a\"); restart(\"a\"); cut(\"a\", \"b\"); heal(); kill_container(\"x\");"), 0);
        assert_eq!(count("restart(\"a\"); crash(\"a\"); restart(\"b\"); hang(\"c\");"), 2);
    }

    #[test]
    fn a_fault_is_repaired_by_the_end_of_its_handle() {
        let count = |text: &str| unrepaired(&tokens(text)).len();
        assert_eq!(count("let a = crash(\"a\"); let b = c.hang(\"b\"); at(\"9s\", || a.end()); end(b);"), 0);
        assert_eq!(count("let all = [crash(\"a\")]; all.push(hang(\"b\")); for f in all { f.end(); }"), 0);
        assert_eq!(count("let a = crash(\"a\"); let b = hang(\"b\"); b.end(); let a = cut(\"c\"); a.end();"), 1);
    }

    #[test]
    fn faults_of_the_api_server_and_the_pod_network_are_found_and_calls_are_none() {
        let all = tokens(
            "let c = calls(\"a\", \"b\"); pod_network_down(\"n\"); certificates_expire(\"1s\"); \
            api_server(#{ cpu: 1 }); c.end();",
        );
        let found: Vec<String> = faults(&all).iter().map(|fault| all[fault.tokens.start].text.to_string()).collect();
        assert_eq!(found, ["pod_network_down", "certificates_expire", "api_server"]);
        assert_eq!(unrepaired(&all).len(), 3);
    }

    #[test]
    fn ends_go_with_their_faults_and_that_of_traffic_stays() {
        let all = tokens(
            "let t = traffic(\"s\"); let f = crash(\"a\"); run_for(\"5s\"); f.end(); \
            let d = during(\"1s\", \"2s\", || { hang(\"b\"); }); d.end(); t.end();",
        );
        let found = faults(&all);
        assert!(found[1].pause.is_some() && found[2].times.len() == 2, "{found:?}");
        let moved = found[0].scheduled(&all, "let f = crash(\"a\")", "+1s");
        assert_eq!(moved, "let f = (); at(\"+1s\", || { f = crash(\"a\"); });");
        let rest: String = without_faults(&all).iter().map(|token| &*token.text).collect();
        assert_eq!(rest, "lett=traffic(\"s\");run_for(\"5s\");t.end();");
    }
}
