//! Which directives there are, and in which blocks.
//!
//! Models: the tables of commands in nginx src/core, src/event and src/http. `directives.txt` has their names after
//! the blocks in which they may stand: `m`ain, `e`vents, `h`ttp, `s`erver, `l`ocation, `i`f, `u`pstream,
//! limit_e`x`cept.

use super::config::Directive;

/// Finds the first directive that is unknown or out of place.
pub(super) fn check(block: &[Directive], kind: char) -> Result<(), String> {
    for directive in block {
        let Directive { name, place, .. } = directive;
        let kinds: String = include_str!("directives.txt")
            .lines()
            .filter_map(|line| line.split_once(' '))
            .filter(|(_, names)| names.split(' ').any(|it| it == name))
            .map(|(kinds, _)| kinds)
            .collect();
        // Those of the module for scripts, which the image has too.
        if kinds.is_empty() && !name.starts_with("js_") {
            return Err(format!("unknown directive \"{name}\" in {place}"));
        }
        if !kinds.is_empty() && !kinds.contains(kind) {
            return Err(format!("\"{name}\" directive is not allowed here in {place}"));
        }
        let inner = match name.as_str() {
            "events" => 'e',
            "http" => 'h',
            "server" => 's',
            "location" => 'l',
            "if" => 'i',
            "upstream" => 'u',
            "limit_except" => 'x',
            _ => continue,
        };
        check(&directive.block, inner)?;
    }
    Ok(())
}
