//! `Session` and `World` get no more methods. Every layer above the engine has a session at hand, and every part of the
//! engine has the world, so all would end up there.

use super::sources;

const MAX_OF_SESSION: usize = 385;
const MAX_OF_WORLD: usize = 478;

#[test]
fn session_gets_no_more_methods() {
    assert_method_count("Session", "scenarios/run/simulation", MAX_OF_SESSION);
}

#[test]
fn world_gets_no_more_methods() {
    assert_method_count("World", "engine", MAX_OF_WORLD);
}

#[track_caller]
fn assert_method_count(name: &str, package: &str, maximum: usize) {
    let product = sources().iter().filter(|source| source.module_file().is_some());
    let of_package = product.filter(|source| source.package() == package);
    let count: usize = of_package.map(|source| count_methods(name, &source.code())).sum();

    assert!(count <= maximum, "`{name}` has {count} methods; give the new ones a type that borrows what they need");
    assert_eq!(count, maximum, "lower the maximum of `{name}`, so that no later change can use the gap");
}

fn count_methods(name: &str, code: &str) -> usize {
    let headers = [format!("impl {name} {{"), format!("impl super::{name} {{")];
    let mut count = 0;
    let mut is_inside = false;
    for line in code.lines() {
        if headers.iter().any(|header| header == line) {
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
fn only_the_methods_of_the_named_type_count() {
    let session = "impl Session {\n    pub(super) fn one() {\n        fn inner() {}\n    }\n    fn two() {}\n}\n";
    let code = format!("{session}impl World {{\n    fn three() {{}}\n}}\n");
    assert_eq!(count_methods("Session", &code), 2);
    assert_eq!(count_methods("World", &code), 1);
}
