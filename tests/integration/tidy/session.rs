//! `Session` gets no more methods. Every layer above the engine has a session at hand, so all would end up there.

use super::sources;

const MAX_METHODS: usize = 385;

#[test]
fn session_gets_no_more_methods() {
    let product = sources().iter().filter(|source| source.module_file().is_some());
    let of_package = product.filter(|source| source.package() == "scenarios/run/simulation");
    let count: usize = of_package.map(|source| count_methods(&source.code())).sum();

    assert!(count <= MAX_METHODS, "`Session` has {count} methods; give the new ones a type that borrows the session");
    assert_eq!(count, MAX_METHODS, "lower `MAX_METHODS`, so that no later change can use the gap");
}

fn count_methods(code: &str) -> usize {
    let mut count = 0;
    let mut is_inside = false;
    for line in code.lines() {
        if line == "impl Session {" || line == "impl super::Session {" {
            is_inside = true;
        } else if line == "}" {
            is_inside = false;
        } else if is_inside && !line.starts_with("     ") && line.contains(" fn ") {
            count += 1;
        }
    }
    count
}

#[test]
fn only_the_methods_of_session_count() {
    let session = "impl Session {\n    pub(super) fn one() {\n        fn inner() {}\n    }\n    fn two() {}\n}\n";
    assert_eq!(count_methods(&format!("{session}impl Other {{\n    fn three() {{}}\n}}\n")), 2);
}
