//! The digest of a script and of the files that it names, to recognise results of another version of it.

use script::Script;
use sha2::{Digest, Sha256};

use crate::copy::Copies;

/// The digest of a script and of the files that it names. It is that of their copies, so that other machines
/// find the same.
pub fn digest(script: &Script) -> String {
    let mut whole = Sha256::new();
    whole.update(&script.text);
    for (name, file) in Copies::of(script, &[]).files {
        whole.update(format!("\0{name}\0{}", digest_of(&file.content)));
    }
    format!("{:x}", whole.finalize())
}

/// The digest of one file's content.
pub fn digest_of(bytes: &[u8]) -> String {
    format!("{:x}", Sha256::digest(bytes))
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    #[test]
    fn a_change_in_a_file_that_the_script_names_is_noticed() {
        let folder = std::env::temp_dir().join(format!("wavetank-inputs-{}", std::process::id()));
        fs::create_dir_all(folder.join("lib")).unwrap();
        fs::create_dir_all(folder.join("all")).unwrap();
        let write = |name: &str, text: &str| fs::write(folder.join(name), text).unwrap();
        write("lib/steps.rhai", "kubectl(\"apply -f web.yaml\")");
        write("web.yaml", "a");
        write("all/b.yaml", "a");
        write("other.yaml", "a");
        let text = "import \"lib/steps\" as steps; kubectl(`apply -f ./all/`);".to_owned();
        let script = Script { name: "a.rhai".into(), folder: folder.clone(), text };
        let mut seen = vec![digest(&script)];
        for (name, text, is_new) in [
            ("other.yaml", "b", false),
            ("web.yaml", "b", true),
            ("all/b.yaml", "b", true),
            ("lib/steps.rhai", "// web.yaml", true),
        ] {
            write(name, text);
            assert_eq!(!seen.contains(&digest(&script)), is_new, "{name}");
            seen.push(digest(&script));
        }
        fs::remove_dir_all(&folder).unwrap();
    }
}
