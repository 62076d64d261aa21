//! Ways to make a script smaller. Each pass proposes scripts; which of them still show the failure is found by running
//! them.

use std::ops::Range;

use simulation::duration;

use super::tokens::{Token, blocks, items, partner, statements};

/// A script as tokens.
pub(super) type Script = Vec<Token>;
/// Proposes smaller scripts, the smallest first.
pub(super) type Pass = fn(&[Token]) -> Vec<Script>;

/// All passes, in the order in which they are tried.
pub(super) const PASSES: [Pass; 9] = [
    without_statements,
    with_inner_statements,
    with_plans_in_order,
    without_variables,
    without_items,
    without_words,
    with_smaller_numbers,
    with_shorter_times,
    without_braces,
];

/// The tokens with other ones in place of some ranges, which are in order.
fn replaced(tokens: &[Token], parts: &[(Range<usize>, Vec<Token>)]) -> Script {
    let mut script = Vec::with_capacity(tokens.len());
    let mut at = 0;
    for (range, new) in parts {
        script.extend_from_slice(&tokens[at..range.start.max(at)]);
        script.extend_from_slice(new);
        at = range.end.max(at);
    }
    script.extend_from_slice(&tokens[at..]);
    script
}

fn removed(tokens: &[Token], range: Range<usize>) -> Script {
    replaced(tokens, &[(range, Vec::new())])
}

/// Neighbouring statements of each block: all, half of them, a quarter and so on.
fn without_statements(tokens: &[Token]) -> Vec<Script> {
    let mut proposed = Vec::new();
    for block in blocks(tokens) {
        let statements = statements(tokens, block);
        let mut size = statements.len();
        while size > 0 {
            proposed
                .extend(statements.chunks(size).map(|part| removed(tokens, part[0].start..part[part.len() - 1].end)));
            size /= 2;
        }
    }
    proposed
}

/// What is inside `if`, `for`, `at(…, || …)` and the like, in place of the whole.
fn with_inner_statements(tokens: &[Token]) -> Vec<Script> {
    let mut proposed = Vec::new();
    for statement in blocks(tokens).into_iter().flat_map(|block| statements(tokens, block)) {
        let first = &tokens[statement.start];
        if ["if", "for", "while", "loop", "do", "try", "{"].iter().any(|word| first.is(word)) {
            let mut at = statement.start;
            while at < statement.end {
                let end = if tokens[at].opens() { partner(tokens, at) } else { at };
                if tokens[at].is("{") {
                    let inside = tokens[at + 1..end].to_vec();
                    for inside in once(&tokens[statement.start..at], inside) {
                        proposed.push(replaced(tokens, &[(statement.clone(), inside)]));
                    }
                }
                at = end + 1;
            }
        } else if ["at", "during"].iter().any(|word| first.is(word)) && tokens[statement.start + 1].is("(") {
            proposed.extend(planned(tokens, &statement).map(|inside| replaced(tokens, &[(statement.clone(), inside)])));
        }
    }
    proposed
}

/// What the closure of `at` or `during` does, as statements.
fn planned(tokens: &[Token], statement: &Range<usize>) -> Option<Vec<Token>> {
    let closure = items(tokens, statement.start + 1).pop().filter(|item| tokens[item.start].is("||"))?;
    let mut inside = tokens[closure.start + 1..closure.end].to_vec();
    if inside.first().is_some_and(|first| first.is("{")) {
        inside = inside[1..inside.len() - 1].to_vec();
    }
    if inside.last().is_some_and(|last| !last.is(";") && !last.is("}")) {
        inside.push(Token::new(";", false));
    }
    Some(inside)
}

/// What `at` has planned, behind a later statement, at once or after a moment. Its time then no longer depends on how
/// long the statements before it take, so that these can go.
fn with_plans_in_order(tokens: &[Token]) -> Vec<Script> {
    let statements = statements(tokens, 0..tokens.len());
    let mut proposed = Vec::new();
    for (number, plan) in statements.iter().enumerate().filter(|(_, statement)| tokens[statement.start].is("at")) {
        let Some(inside) = planned(tokens, plan) else { continue };
        for later in &statements[number + 1..] {
            for pause in ["", "run_for(\"2ms\");", "run_for(\"5ms\");", "run_for(\"10ms\");"] {
                let pause = super::tokens::tokens(pause).into_iter().map(|token| Token { spot: (0, 0), ..token });
                let moved = pause.chain(inside.iter().cloned()).collect();
                proposed.push(replaced(tokens, &[(plan.clone(), Vec::new()), (later.end..later.end, moved)]));
            }
        }
    }
    proposed
}

/// The body of a loop for single values of its variable; other bodies as they are.
fn once(head: &[Token], body: Vec<Token>) -> Vec<Vec<Token>> {
    /// Most values that are tried.
    const VALUES: i64 = 4;
    let [keyword, name, _, list @ ..] = head else { return vec![body] };
    if !keyword.is("for") || !name.is_word() {
        return vec![body];
    }
    let values: Vec<Token> = match list {
        [from, dots, to] if dots.text.starts_with("..") => {
            let (Ok(from), Ok(to)) = (from.text.parse::<i64>(), to.text.parse::<i64>()) else { return Vec::new() };
            (from..=to).take(VALUES as usize).map(|value| Token::new(&value.to_string(), true)).collect()
        }
        [open, ..] if open.is("[") => {
            let items = items(list, 0).into_iter().take(VALUES as usize).filter(|item| item.len() == 1);
            items.map(|item| list[item.start].clone()).collect()
        }
        _ => return Vec::new(),
    };
    values.iter().map(|value| with_value(&body, name, value)).collect()
}

/// Tokens with a value in place of a variable, also inside of text in backticks.
fn with_value(tokens: &[Token], name: &Token, value: &Token) -> Vec<Token> {
    let inside = format!("${{{}}}", name.text);
    let shown = value.plain_text().unwrap_or(&value.text);
    let is_field = |at: usize| at > 0 && (tokens[at - 1].is(".") || tokens[at - 1].is("?."));
    let is_key = |at: usize| tokens.get(at + 1).is_some_and(|next| next.is(":"));
    let each = tokens.iter().enumerate().map(|(at, token)| match &*token.text {
        text if *text == *name.text && !is_field(at) && !is_key(at) => {
            Token { text: value.text.clone(), ..token.clone() }
        }
        text if text.starts_with('`') && text.contains(&inside) => {
            let text = text.replace(&inside, shown);
            let plain = Token { text: text.as_str().into(), ..token.clone() };
            let quoted = plain.plain_text().map(|text| format!("\"{text}\""));
            Token { text: quoted.map_or(plain.text, Into::into), ..token.clone() }
        }
        _ => token.clone(),
    });
    each.collect()
}

/// Variables and settings that have a literal value: the value in place of the name.
fn without_variables(tokens: &[Token]) -> Vec<Script> {
    let mut proposed = Vec::new();
    for at in 0..tokens.len() {
        if tokens[at].is("setting")
            && let [_, value] = &items(tokens, at + 1)[..]
            && at + 1 < tokens.len()
        {
            let value = tokens[value.clone()].to_vec();
            proposed.push(replaced(tokens, &[(at..partner(tokens, at + 1) + 1, value)]));
        }
        if let [keyword, name, equals, value, end, ..] = &tokens[at..]
            && (keyword.is("let") || keyword.is("const"))
            && (equals.is("=") && end.is(";"))
            && (value.is_number() || value.plain_text().is_some() || value.is("true") || value.is("false"))
        {
            let rest = with_value(&tokens[at + 5..], name, value);
            proposed.push(tokens[..at].iter().cloned().chain(rest).collect());
        }
    }
    proposed
}

/// `kubectl(…)` in place of `c.kubectl(…)`.
pub(super) fn without_cluster_handle(tokens: &[Token]) -> Option<Script> {
    let made = tokens.windows(4).position(|part| part[0].is("let") && part[2].is("=") && part[3].is("cluster"))?;
    let name = tokens[made + 1].text.clone();
    let mut script: Script = Vec::new();
    let mut at: usize = 0;
    while at < tokens.len() {
        let is_handle = tokens[at].is(&name) && !(at > 0 && tokens[at - 1].is("."));
        let skipped = match tokens.get(at + 1) {
            _ if at == made => 3,
            Some(next) if is_handle && next.is(".") => 2,
            _ => 0,
        };
        let Some(token) = tokens.get(at + skipped) else { break };
        // What follows the handle stands where the handle stood.
        script.push(Token { spaced: tokens[at].spaced, ..token.clone() });
        at += skipped + 1;
    }
    Some(script)
}

/// Entries of maps, elements of lists, and last arguments of calls.
fn without_items(tokens: &[Token]) -> Vec<Script> {
    let mut proposed = Vec::new();
    for open in (0..tokens.len()).filter(|at| tokens[*at].opens() && !tokens[*at].is("{")) {
        let items = items(tokens, open);
        let first = if tokens[open].is("(") { items.len().saturating_sub(1).max(1) } else { 0 };
        if let [only] = &items[..]
            && tokens[open].is("(")
            && only.len() == 2
        {
            // `cluster(#{})`
            proposed.push(removed(tokens, only.clone()));
        }
        for (number, item) in items.iter().enumerate().skip(first) {
            // With the comma that separates it.
            let range = match number {
                0 => item.start..items.get(1).map_or(item.end, |next| next.start),
                _ => items[number - 1].end..item.end,
            };
            proposed.push(removed(tokens, range));
        }
    }
    proposed
}

/// Flags and arguments of commands, and lines of text.
fn without_words(tokens: &[Token]) -> Vec<Script> {
    let mut proposed = Vec::new();
    for (at, token) in tokens.iter().enumerate() {
        let Some(text) = token.plain_text().filter(|_| at > 1 && is_command(&tokens[at - 2])) else { continue };
        let words: Vec<&str> = text.split(' ').collect();
        for left_out in (1..words.len()).rev() {
            let kept: Vec<&str> =
                words.iter().enumerate().filter(|(number, _)| *number != left_out).map(|(_, word)| *word).collect();
            proposed.push(with_text(tokens, at, &format!("\"{}\"", kept.join(" "))));
        }
    }
    proposed
}

fn is_command(token: &Token) -> bool {
    ["kubectl", "kubectl_for", "start", "etcdctl", "shell"].iter().any(|name| token.is(name))
}

fn with_text(tokens: &[Token], at: usize, text: &str) -> Script {
    let mut script = tokens.to_vec();
    script[at].text = text.into();
    script
}

/// Whole numbers, also those behind `=` in commands.
fn with_smaller_numbers(tokens: &[Token]) -> Vec<Script> {
    let smaller = |number: u64| {
        let mut tried = vec![0, 1, 2, number / 2, number.saturating_sub(1)];
        tried.retain(|new| *new < number);
        tried.dedup();
        tried
    };
    let mut proposed = Vec::new();
    for (at, token) in tokens.iter().enumerate() {
        if let Ok(number) = token.text.parse::<u64>() {
            proposed.extend(smaller(number).iter().map(|new| with_text(tokens, at, &new.to_string())));
        }
        let Some(text) = token.plain_text() else { continue };
        for (equals, _) in text.match_indices('=') {
            let rest = &text[equals + 1..];
            let end = rest.find(' ').unwrap_or(rest.len());
            let Ok(number) = rest[..end].parse::<u64>() else { continue };
            let with = |new: &u64| format!("\"{}{new}{}\"", &text[..=equals], &rest[end..]);
            proposed.extend(smaller(number).iter().map(|new| with_text(tokens, at, &with(new))));
        }
    }
    proposed
}

/// Durations: round ones first, then shorter ones.
fn with_shorter_times(tokens: &[Token]) -> Vec<Script> {
    const MILLISECOND: u64 = 1_000_000;
    let mut proposed = Vec::new();
    for (at, token) in tokens.iter().enumerate() {
        let time = token.plain_text().filter(|text| text.ends_with(['s', 'm', 'h']));
        let Some(time) = time.and_then(|text| duration::parse(text).ok()) else { continue };
        let mut tried: Vec<u64> = [1, 10, 100, 1_000, 10_000].map(|round| round * MILLISECOND).to_vec();
        let mut unit = 10_000 * MILLISECOND;
        while unit >= MILLISECOND {
            tried.extend([time / unit * unit, time.div_ceil(unit) * unit, time / 2 / unit * unit]);
            unit /= 10;
        }
        let mut texts: Vec<String> = tried.into_iter().filter(|new| *new > 0).map(duration::text).collect();
        texts.sort_by(|a, b| (a.len(), a).cmp(&(b.len(), b)));
        texts.dedup();
        proposed.extend(texts.iter().map(|text| with_text(tokens, at, &format!("\"{text}\""))));
    }
    proposed
}

/// `|| f()` in place of `|| { f(); }`.
fn without_braces(tokens: &[Token]) -> Vec<Script> {
    let mut proposed = Vec::new();
    for open in (1..tokens.len()).filter(|at| tokens[*at].is("{") && tokens[*at - 1].is("||")) {
        let close = partner(tokens, open);
        if statements(tokens, open + 1..close).len() == 1 {
            let end = if tokens[close - 1].is(";") { close - 1 } else { close };
            proposed.push(replaced(tokens, &[(open..open + 1, Vec::new()), (end..close + 1, Vec::new())]));
        }
    }
    proposed
}

/// The size of a script: tokens, then characters, then the numbers in it. Every accepted change makes it smaller, so
/// shrinking ends. A plan counts more than the same in its order.
pub(super) fn size(tokens: &[Token]) -> (usize, usize, u64) {
    const PLAN: usize = 10;
    let plans = tokens.iter().filter(|token| token.is("at")).count();
    let numbers = tokens.iter().map(|token| {
        let time = token.plain_text().and_then(|text| duration::parse(text).ok()).map(|time| time / 1_000_000);
        let digits = token.text.split(|c: char| !c.is_ascii_digit()).filter_map(|digits| digits.parse::<u64>().ok());
        time.unwrap_or_else(|| digits.fold(0, u64::saturating_add))
    });
    let characters = tokens.iter().map(|token| token.text.len()).sum();
    (tokens.len() + PLAN * plans, characters, numbers.fold(0, u64::saturating_add))
}

#[cfg(test)]
mod tests {
    use super::super::layout::print;
    use super::super::tokens::tokens;
    use super::*;

    /// What a pass proposes, on one line each.
    fn proposed(pass: Pass, text: &str) -> Vec<String> {
        pass(&tokens(text)).iter().map(|script| shown(script)).collect()
    }

    fn shown(script: &[Token]) -> String {
        print(script).text.trim_end().replace('\n', " ")
    }

    #[test]
    fn statements_are_removed_in_ever_smaller_parts() {
        assert_eq!(proposed(without_statements, "a(); b(); c();"), ["", "b(); c();", "a(); c();", "a(); b();"]);
        let inner = proposed(without_statements, "if a { b; c; }");
        assert_eq!(inner, ["", "if a {}", "if a { c; }", "if a { b; }"]);
    }

    #[test]
    fn loops_and_plans_are_replaced_by_what_they_do() {
        let text = "for i in 1..3 { f(`a-${i}`, i); }";
        assert_eq!(proposed(with_inner_statements, text), ["f(\"a-1\", 1);", "f(\"a-2\", 2);", "f(\"a-3\", 3);"]);
        assert_eq!(proposed(with_inner_statements, "if a { b; } else { c; }"), ["b;", "c;"]);
        assert_eq!(proposed(with_inner_statements, "at(\"5s\", || crash(\"a\"));"), ["crash(\"a\");"]);
        assert_eq!(
            proposed(with_inner_statements, "for x in [\"a\"] { f(x.x, #{ x: x }); }"),
            ["f(\"a\".x, #{ x: \"a\" });"]
        );
    }

    #[test]
    fn a_plan_is_carried_out_behind_a_later_statement() {
        let found = proposed(with_plans_in_order, "at(\"5s\", || crash(\"a\")); b(); c();");
        assert_eq!(found.len(), 8);
        assert_eq!((&*found[0], &*found[5]), ("b(); crash(\"a\"); c();", "b(); c(); run_for(\"2ms\"); crash(\"a\");"));
    }

    #[test]
    fn names_give_way_to_values() {
        assert_eq!(proposed(without_variables, "let n = 5; f(`${n}`, n);"), ["f(\"5\", 5);"]);
        assert_eq!(proposed(without_variables, "f(setting(\"a\", 3));"), ["f(3);"]);
        let text = "let c = cluster(#{ a: 1 }); c.f(); g(|| c.pods());";
        let bare = without_cluster_handle(&tokens(text)).map(|script| shown(&script));
        assert_eq!(bare.as_deref(), Some("cluster(#{ a: 1 }); f(); g(|| pods());"));
    }

    #[test]
    fn items_words_numbers_and_times_get_fewer() {
        assert_eq!(
            proposed(without_items, "f(a, #{ b: 1, c: 2 });"),
            ["f(a);", "f(a, #{ c: 2 });", "f(a, #{ b: 1 });"]
        );
        assert_eq!(
            proposed(without_words, "kubectl(\"run a --b\");"),
            ["kubectl(\"run a\");", "kubectl(\"run --b\");"]
        );
        assert_eq!(proposed(with_smaller_numbers, "f(\"--r=2 x\");"), ["f(\"--r=0 x\");", "f(\"--r=1 x\");"]);
        let times = proposed(with_shorter_times, "f(\"4.137s\");");
        assert!(times.contains(&"f(\"4s\");".to_owned()) && times.contains(&"f(\"4.1s\");".to_owned()), "{times:?}");
        assert_eq!(proposed(without_braces, "f(|| { g(); });"), ["f(|| g());"]);
    }

    #[test]
    fn a_rounder_time_is_smaller() {
        let size = |text: &str| size(&tokens(text));
        assert!(size("\"4s\"") < size("\"4.1s\"") && size("\"4s\"") < size("\"5s\"") && size("\"5\"") < size("\"5\";"));
    }
}
