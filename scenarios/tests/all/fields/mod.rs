//! Scripts read the fields of objects through their schemas.

use crate::folder::{Folder, Outcome};

fn run(script: &str) -> Outcome {
    let folder = Folder::outside_of_repositories();
    folder.write("setup.rhai", include_str!("setup.rhai"));
    folder.write("t.rhai", script);
    folder.run("run t.rhai --format transcript")
}

#[test]
fn a_correct_script_passes() {
    let outcome = run(include_str!("correct.rhai")).ends(0);
    assert_eq!(outcome.stderr, "");
}

#[test]
fn every_way_to_read_a_misspelt_field_is_reported() {
    let outcome = run(include_str!("misspelt.rhai"))
        .ends(1)
        .says("(deployment.status has no field `unavailableReplica`; did you mean `unavailableReplicas`?)")
        .says("(pod.spec.containers has no field `comand`; did you mean `command`?)");
    let mistakes = Vec::from_iter(outcome.stderr.lines().filter(|line| line.starts_with("error: t.rhai")));
    insta::assert_snapshot!(mistakes.join("\n"));
}
