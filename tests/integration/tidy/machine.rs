//! The session and the script host use no real files, sockets or threads.

use regex::Regex;

use super::{assert_none, sources};

/// Packages that reach the machine only through the `Disk` that they are given.
const PACKAGES: [&str; 3] = ["scenarios/run/project", "scenarios/run/script", "scenarios/run/simulation"];

#[test]
fn simulations_reach_the_machine_only_through_their_disk() {
    let modules = r"\bstd::(\{[^}]*\b)?(env|fs|process|thread)\b|\b(TcpListener|TcpStream|UdpSocket)\b";
    let methods_of_paths = r"\.(canonicalize|exists|is_dir|is_file|is_symlink|read_dir|read_link|symlink_metadata)\(\)";
    let pattern = Regex::new(&format!("{modules}|{methods_of_paths}")).unwrap();
    assert!(pattern.is_match("use std::{fmt, fs};") && pattern.is_match("path.is_dir()"));
    let mut found = Vec::new();
    for source in sources().iter().filter(|it| PACKAGES.contains(&it.package()) && it.module_file().is_some()) {
        let code = source.code();
        found.extend(pattern.find_iter(&code).map(|used| format!("{}: {}; use UserFiles", source.name, used.as_str())));
    }
    assert_none(&found);
}
