//! The references under docs/ say what the program does.

use std::collections::BTreeSet;
use std::path::Path;

use wavetank_engine::container::images::Images;

#[test]
fn the_script_reference_is_up_to_date() {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("../docs/reference/script.md");
    let stored = std::fs::read(&path).unwrap_or_default();
    assert!(
        stored == script::reference::markdown().as_bytes(),
        "docs/reference/script.md differs from the tables of functions; run tests/update.sh"
    );
}

#[test]
fn the_limits_are_those_of_the_tables() {
    assert!(
        include_str!("../../docs/reference/limits.md") == simulation::assumptions::markdown(),
        "docs/reference/limits.md differs from the tables of assumptions; run tests/update.sh"
    );
}

#[test]
fn the_list_of_images_has_those_of_the_table() {
    let page = include_str!("../../docs/reference/images.md");
    let lists = page.lines().filter(|line| line.starts_with('`'));
    let listed: BTreeSet<&str> = lists.flat_map(|line| line.split('`').skip(1).step_by(2)).collect();
    let known: BTreeSet<&str> = Images::built_in().flat_map(|entry| &entry.image.names).map(String::as_str).collect();
    let different: Vec<_> = listed.symmetric_difference(&known).collect();
    assert!(different.is_empty(), "only in docs/reference/images.md or only in the table: {different:?}");
}
