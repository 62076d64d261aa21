//! A checkout with CRLF, as git makes it on Windows.

use crate::folder::Folder;

#[test]
fn the_shell_scripts_beside_a_lesson_run_as_with_lf() {
    let folder = Folder::new("line-ends-lesson");
    folder.write("names.env", "NAME=shop\r\n");
    folder.write("setup.sh", "source names.env\r\nkubectl create namespace $NAME\r\n");
    folder.write("lesson.md", "```console\r\n$ bash setup.sh\r\nnamespace/shop created\r\n```\r\n");
    folder.run("run lesson.md --format transcript").ends(0).says("namespace/shop created");
}
