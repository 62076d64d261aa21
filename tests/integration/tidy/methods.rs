//! `World` gets no more methods. Every part of the engine has the world at hand, so all would end up there.

use super::sources;

const MAXIMUM: usize = 472;

#[test]
fn world_gets_no_more_methods() {
    let product = sources().iter().filter(|source| source.module_file().is_some());
    let of_engine = product.filter(|source| source.package() == "engine");
    let count: usize = of_engine.map(|source| count_methods("World", &source.code())).sum();

    assert!(count <= MAXIMUM, "`World` has {count} methods; give the new ones a type that borrows what they need");
    assert_eq!(count, MAXIMUM, "lower the maximum, so that no later change can use the gap");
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
