//! `wavetank manual`: one manual page with every command, written from the same definitions as `--help`.

use std::io::{Result, Write};

use clap::{Command, CommandFactory};
use clap_mangen::Man;
use clap_mangen::roff::{Roff, bold, roman};

use super::error::CommandResult;
use super::overview::{about, groups, with_arguments};
use super::{Cli, FINE, print};

/// Runs the command.
pub(super) fn manual() -> CommandResult {
    print(&String::from_utf8_lossy(&page()?));
    Ok(FINE)
}

/// The page in the format of `man`.
fn page() -> Result<Vec<u8>> {
    let mut program = Cli::command().disable_help_subcommand(true).subcommand_value_name("COMMAND");
    program.build();
    // An empty date would be left out, and the fields after it would move up. A real one would differ between builds.
    let man = Man::new(program.clone()).date("\"\"").manual("User Commands");
    let mut page = Vec::new();
    man.render_title(&mut page)?;
    man.render_name_section(&mut page)?;
    man.render_synopsis_section(&mut page)?;
    man.render_description_section(&mut page)?;
    let groups = groups(&program);
    writeln!(page, ".SH COMMANDS")?;
    for (heading, commands) in &groups {
        list("SS", heading, commands, &mut page)?;
    }
    notes(&program, &mut page)?;
    for command in groups.iter().flat_map(|(_, commands)| commands.iter().copied()) {
        let man = Man::new(command.clone());
        let mut part = Vec::new();
        man.render_synopsis_section(&mut part)?;
        man.render_description_section(&mut part)?;
        man.render_options_section(&mut part)?;
        if command.has_subcommands() {
            list("SH", "COMMANDS", &command.get_subcommands().collect::<Vec<_>>(), &mut part)?;
        }
        notes(command, &mut part)?;
        let title = command.get_bin_name().unwrap_or(command.get_name()).to_uppercase();
        writeln!(page, ".SH \"{title}\"")?;
        // What is a section of a command's own page is a subsection here.
        page.write_all(String::from_utf8_lossy(&part).replace("\n.SH ", "\n.SS ").as_bytes())?;
    }
    Ok(page)
}

/// Commands with their arguments and a line each, under a heading of this level.
fn list(level: &str, heading: &str, commands: &[&Command], page: &mut Vec<u8>) -> Result<()> {
    let mut roff = Roff::new();
    roff.control(level, [heading]);
    for command in commands {
        roff.control("TP", []).text([bold(with_arguments(command))]).text([roman(about(command))]);
    }
    roff.to_writer(page)
}

/// The text below the options in `--help`: a line that ends with a colon becomes a heading, indented lines stay as they
/// are, and everything else is filled. (`Man` would fill the examples as well.)
fn notes(command: &Command, page: &mut Vec<u8>) -> Result<()> {
    let text = command.get_after_help().map(ToString::to_string).unwrap_or_default();
    let mut roff = Roff::new();
    let mut kept = false;
    if !text.is_empty() && !text.lines().next().is_some_and(|line| line.ends_with(':')) {
        roff.control("SH", ["NOTES"]);
    }
    for line in text.lines() {
        let indented = line.starts_with(' ');
        if indented != kept {
            roff.control(if indented { "nf" } else { "fi" }, []);
            kept = indented;
        }
        match line.strip_suffix(':') {
            Some(heading) if !indented => roff.control("SH", [heading.to_uppercase().as_str()]),
            _ if line.is_empty() => roff.control("PP", []),
            _ => roff.text([roman(line.strip_prefix("  ").unwrap_or(line))]),
        };
    }
    if kept {
        roff.control("fi", []);
    }
    roff.to_writer(page)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_page_has_every_command_with_its_examples_as_they_are_typed() {
        let page = String::from_utf8(page().unwrap()).unwrap();
        for command in Cli::command().get_subcommands() {
            let title = format!("\n.SH \"WAVETANK {}\"\n", command.get_name().to_uppercase());
            assert_eq!(page.matches(&title).count(), 1, "{title}");
        }
        assert!(page.contains("\n.SS EXAMPLES\n.nf\nwavetank import cluster.yaml\n"), "{page}");
    }
}
