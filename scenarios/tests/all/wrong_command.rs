//! A file that is given to the wrong command gets the name of the right one.

use crate::folder::Folder;

#[test]
fn manifests_are_no_script() {
    let folder = Folder::new("mix-manifests");
    folder.write("k8s/a.yaml", "\u{feff}# Ours\r\n---\r\napiVersion: v1\r\nkind: List\r\n");
    folder.write("dump", "{\n  \"apiVersion\": \"v1\"\n}");
    folder.write("large.yaml", &"a: b\n".repeat(2_000_000));

    for command in ["run", "test", "book", "sweep", "explore", "shell", ""] {
        for path in ["k8s", "k8s/a.yaml"] {
            folder.run(format!("{command} {path}").trim()).ends(2).prints_error(&format!("`wavetank check {path}`"));
        }
    }
    for path in ["dump", "large.yaml"] {
        folder.run(&format!("run {path}")).ends(2).prints_error("looks like manifests or a saved cluster");
    }

    folder.write("script", "print(`kind: List\napiVersion: v1`);");
    folder.run("run script").ends(0);
}

#[test]
fn a_shell_script_and_a_tab_are_named() {
    let folder = Folder::new("mix-ups-shell");
    folder.write("steps.sh", "#!/bin/bash\nkubectl get nodes\n");
    folder.run("run steps.sh").ends(2).prints_error("is a shell script").prints_error("`wavetank shell`");

    folder.write("m.yaml", "apiVersion: apps/v1\nkind: Deployment\nmetadata:\n\tname: web\n");
    folder.run("check m.yaml").ends(2).prints_error("the line is indented with a tab");
}

#[test]
fn scripts_and_pages_are_no_manifests() {
    let folder = Folder::new("mix-scripts");
    folder.write("labs/a.rhai", "cluster();");
    folder.write("labs/a.md", "# Lab");

    for command in ["check", "check . -f", "import", "what-if upgrade --cluster", ""] {
        for path in ["labs/a.rhai", "labs/a.md"] {
            folder.run(format!("{command} {path}").trim()).ends(2).prints_error(&format!("`wavetank run {path}`"));
        }
    }
    folder.run("check labs").ends(2).prints_error("labs has scripts or lessons");
    folder.run("get pods").ends(2).prints_error("`wavetank shell`");
}

#[test]
fn help_says_that_swarm_and_bench_are_not_about_the_users_cluster() {
    let folder = Folder::new("mix-help");
    folder.run("swarm --help").says("Test the simulator itself").says("`wavetank check`");
    folder.run("bench --help").says("Runs built-in simulations");
}

#[test]
fn an_input_that_quotes_a_crash_is_still_an_error_of_the_user() {
    let folder = Folder::new("quoted-crash");
    let name = "internal error in wavetank: a.yaml";
    folder.write("a.rhai", &format!("throw {name:?};"));

    folder.run_words(&["check", name]).ends(2).prints_error(name);
    folder.run_words(&["what-if", "--cluster", name, "drain", "worker-1"]).ends(2).prints_error(name);
    folder.run("explore a.rhai").ends(2).prints_error(name);
}
