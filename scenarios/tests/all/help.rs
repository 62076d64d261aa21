//! The short help is short, and says where the rest is.

use crate::folder::Folder;

#[test]
fn the_first_screen_fits_forty_lines_and_names_the_next_step() {
    let folder = Folder::new("first-screen");
    let help = folder.run("--help").ends(0).says("`wavetank help --all`").stdout;
    assert!(help.lines().count() <= 40 && help.lines().all(|line| line.chars().count() <= 100), "{help}");
    assert!(help.contains("\n  check ") && !help.contains("\n  swarm "), "{help}");

    assert_eq!(folder.run("-h").ends(0).stdout, help);
    assert_eq!(folder.run("help").ends(0).stdout, help);
    assert_eq!(folder.run("").ends(2).stderr, help);
}

#[test]
fn the_short_help_of_a_command_has_few_options_and_an_example() {
    let folder = Folder::new("short-help");
    for command in folder.command_names().iter().filter(|command| *command != "manual") {
        let example = format!("Examples:\n  wavetank {command}");
        let help = folder.run(&format!("{command} -h")).ends(0).says(&example);
        let help = help.says(&format!("`wavetank {command} --help` shows all options")).stdout;

        let is_option = |line: &&str| line.starts_with("  -") || line.starts_with("      --");
        let options = help.lines().filter(is_option).filter(|line| !line.contains(" --help ")).count();
        assert!(options <= 8 && help.lines().count() <= 40, "{help}");
    }
    folder.run("check --help").ends(0).says("--render-timeout").says("--max-surge");
}
