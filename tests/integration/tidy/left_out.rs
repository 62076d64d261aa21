//! What a module's header names as left out must reach users, or be invisible to them.

use super::{assert_none, sources};

const LIMITS: &str = include_str!("../../../docs/reference/limits.md");

#[test]
fn headers_say_how_users_learn_what_is_left_out() {
    let limits = one_line(LIMITS);
    let mut found = Vec::new();
    for source in sources() {
        let header: String = source.text.lines().map_while(|line| line.strip_prefix("//!")).collect();
        for rest in one_line(&header).split("Left out").skip(1).filter(|rest| !is_accounted_for(rest, &limits)) {
            found.push(format!("{}: \"Left out{rest:.60}\"; CONTRIBUTING.md has the forms", source.name));
        }
    }
    assert_none(&found);
}

#[test]
fn an_assumption_or_a_limit_must_be_in_the_manual() {
    let limits = "| `usage` | a pod has no demand | There are no GPUs.";
    for (rest, expected) in [
        (": GPUs.", false),
        (", with an error: GPUs.", true),
        (", with the assumption `usage`: GPUs.", true),
        (", with the assumption `gpu`: GPUs.", false),
        (", in the limits as \"no GPUs\": GPUs.", true),
        (", in the limits as \"no TPUs\": TPUs.", false),
        (", in the limits as \"\": TPUs.", false),
    ] {
        assert_eq!(is_accounted_for(rest, limits), expected, "{rest}");
    }
}

/// `rest` is what follows "Left out".
fn is_accounted_for(rest: &str, limits: &str) -> bool {
    let between = |before: &str, after: &str| Some(rest.strip_prefix(before)?.split_once(after)?.0);
    if let Some(id) = between(", with the assumption `", "`:") {
        return limits.contains(&format!("| `{id}` |")) || limits.contains(&format!("the type `{id}`"));
    }
    if let Some(words) = between(", in the limits as \"", "\":") {
        return !words.is_empty() && limits.contains(words);
    }
    rest.starts_with(", with an error:") || rest.starts_with(", not visible in a run:")
}

fn one_line(text: &str) -> String {
    text.split_whitespace().collect::<Vec<_>>().join(" ")
}
