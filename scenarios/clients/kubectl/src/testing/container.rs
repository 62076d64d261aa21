//! The commands of `kubectl cp` in a container for tests.

use std::collections::BTreeMap;
use std::io::Read;

use api::json::{list, text};
use base64::prelude::{BASE64_STANDARD, Engine};
use serde_json::{Value, json};
use tar::{Archive, Builder, Header};

/// The answer to an exec request; the files have `None` for a folder.
pub(super) fn exec(files: &mut BTreeMap<String, Option<Vec<u8>>>, body: &Value) -> Value {
    let words: Vec<&str> = list(body, "/command").iter().map(|word| text(word, "")).collect();
    let stdin = BASE64_STANDARD.decode(text(body, "/stdin")).unwrap();
    let (output, errors, code) = match words.as_slice() {
        ["test", "-d", path] => (Vec::new(), "", i32::from(files.get(*path) != Some(&None))),
        ["tar", "-xmf", "-", "-C", folder] => {
            for entry in Archive::new(&stdin[..]).entries().unwrap() {
                let mut entry = entry.unwrap();
                let path = format!("{}/{}", folder.trim_end_matches('/'), entry.path().unwrap().display());
                let mut content = Vec::new();
                entry.read_to_end(&mut content).unwrap();
                files.insert(path, Some(content));
            }
            (Vec::new(), "", 0)
        }
        ["tar", "cf", "-", path] => pack(files, path),
        ["sh", "-c", script] => pack(files, script.split('\'').nth(1).unwrap()),
        _ => panic!("the container has no {words:?}"),
    };
    json!({"output": BASE64_STANDARD.encode(output), "errors": BASE64_STANDARD.encode(errors), "code": code})
}

fn pack(files: &BTreeMap<String, Option<Vec<u8>>>, path: &str) -> (Vec<u8>, &'static str, i32) {
    let mut archive = Builder::new(Vec::new());
    let mut found = false;
    for (name, content) in files.iter().filter(|(name, _)| name.starts_with(path)) {
        let Some(content) = content else { continue };
        let mut header = Header::new_gnu();
        header.set_size(content.len() as u64);
        archive.append_data(&mut header, name.trim_start_matches('/'), &content[..]).unwrap();
        found = true;
    }
    match found {
        true => (archive.into_inner().unwrap(), "tar: removing leading '/' from member names\n", 0),
        false => (archive.into_inner().unwrap(), "tar: /none: No such file or directory\n", 1),
    }
}
