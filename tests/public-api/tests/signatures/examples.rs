//! The comparison on two small crates, of which `outer` re-exports parts of `inner`.

use std::collections::BTreeSet;
use std::process::Command;

use crate::listing::Listing;

const OUTER: &str = "#[doc(hidden)] pub mod pods { pub use inner::Pod; }";
const INNER: &str = "
    #[derive(Clone)] pub struct Pod { pub restarts: u32 }
    pub struct Node { pub cores: u8 }
    impl Pod { pub fn node(&self, _seconds: u64) -> Option<Node> { None } }
";

#[test]
fn changed_types_are_found_behind_a_hidden_re_export() {
    let cases = [
        ("u32", "i32", "pub outer::pods::Pod::restarts: u32"),
        ("u8", "u16", "pub unnamed::Node::cores: u8"),
        ("u64", "f64", "pub fn outer::pods::Pod::node(&self, u64) -> core::option::Option<unnamed::Node>"),
        ("#[derive(Clone)]", "", "impl core::clone::Clone for outer::pods::Pod"),
    ];
    let released = listed(INNER).lines;
    for (old, new, broken) in cases {
        let today = listed(&INNER.replace(old, new));
        assert_eq!(today.broken_of(&released).collect::<Vec<_>>(), [broken]);
    }
}

#[test]
fn a_trait_may_ask_less_of_a_parameter_but_not_more() {
    let with = |bounds: &str| {
        listed(&format!(
            "{INNER} impl<T> From<(T,)> for Pod where T: {bounds} {{ fn from(_: (T,)) -> Pod {{ loop {{}} }} }}"
        ))
    };
    let strict = with("Copy + Send");
    let loose = with("Send");

    assert_eq!(loose.broken_of(&strict.lines).count(), 0);
    assert_eq!(strict.broken_of(&loose.lines).count(), 1);
}

#[test]
fn moves_and_private_names_change_nothing() {
    let renamed = INNER.replace("Pod", "Renamed").replace("_seconds", "_timeout");
    let renamed =
        renamed.replace("Node", "Host").replace("pub struct Host", "#[doc(alias = \"Node\")] pub struct Host");
    let moved = format!("mod moved {{ {renamed} }} pub use moved::{{Host, Renamed as Pod}}; pub fn internal() {{}}");
    assert_eq!(listed(&moved).lines, listed(INNER).lines);
}

#[test]
fn a_new_method_is_a_promise_unless_it_is_hidden() {
    let methods = "pub struct Cache; impl Pod { pub fn stop() {} #[doc(hidden)] pub fn cache() -> Cache { Cache } }";
    let today = listed(&format!("{INNER} {methods}"));
    assert_eq!(today.added_to(&listed(INNER).lines).collect::<Vec<_>>(), ["pub fn outer::pods::Pod::stop()"]);
}

fn listed(inner: &str) -> Listing {
    let folder = tempfile::tempdir().unwrap();
    std::fs::write(folder.path().join("inner.rs"), inner).unwrap();
    std::fs::write(folder.path().join("outer.rs"), OUTER).unwrap();

    let rustdoc = concat!(env!("CARGO_MANIFEST_DIR"), "/rustdoc.sh");
    let commands = [
        ("rustc", "inner.rs --emit metadata"),
        (rustdoc, "inner.rs"),
        (rustdoc, "outer.rs --extern inner=libinner.rmeta"),
    ];
    for (program, arguments) in commands {
        let mut command = Command::new(program);
        command.current_dir(&folder).args(["--edition=2024", "--crate-type=lib"]).args(arguments.split(' '));
        assert!(command.status().unwrap().success(), "{command:?}");
    }
    Listing::of(&folder.path().join("doc"), &["outer"], &BTreeSet::new())
}
