use std::io::Read;
use std::path::PathBuf;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use flate2::read::MultiGzDecoder;
use serde_json::json;

use super::*;
use crate::{Files, Saved};

const VALUE: &str = "tulip-harbour-9";

struct One(Vec<u8>);

impl Files for One {
    fn read(&self, _: &Path) -> Result<Vec<u8>, String> {
        Ok(self.0.clone())
    }

    fn list(&self, _: &Path) -> Option<Vec<PathBuf>> {
        None
    }
}

fn imported(content: &[u8]) -> Saved {
    crate::read(&["dump".into()], &One(content.to_vec())).unwrap()
}

fn without_values(content: &[u8]) -> Option<Vec<u8>> {
    let dump = Dump::read("dump", content).unwrap();
    let mut values = SecretValues::default();
    dump.collect(&mut values);
    dump.without(&values).unwrap()
}

fn object(kind: &str, name: &str, annotations: Value, more: Value) -> Value {
    let metadata = json!({"name": name, "namespace": "shop", "uid": name, "annotations": annotations,
        "managedFields": [{"manager": "x", "time": "2026-03-01T00:00:00Z"}]});
    let mut object = json!({"apiVersion": "v1", "kind": kind, "metadata": metadata});
    object.as_object_mut().unwrap().extend(more.as_object().unwrap().clone());
    object
}

fn objects() -> Vec<Value> {
    let encoded = STANDARD.encode(VALUE);
    let own = json!({"team": "payments", "a/json": json!({"x": encoded}).to_string(), "a/note": format!("was {VALUE}"),
        "a/packed": "H4sIAAAAAAAAA0vLz1cAABcTx3QEAAAA", "a/old-password": "daisy"});
    let embedded = json!({"apiVersion": "v1", "kind": "Secret", "stringData": {"k": "daisy"}}).to_string();
    let others = json!({"b/user": "runs as postgres", "b/url": format!("https://u:{VALUE}@db"), "b/whole": embedded,
        "b/twice": STANDARD.encode(format!("x={encoded};"))});
    vec![
        object("ConfigMap", "settings", others, json!({"data": {"image": "postgres"}})),
        object("Secret", "db", own, json!({"data": {"password": encoded}, "stringData": {"user": "postgres"}})),
    ]
}

fn gzip(bytes: &[u8]) -> Vec<u8> {
    let mut out = GzEncoder::new(Vec::new(), Compression::fast());
    out.write_all(bytes).unwrap();
    out.finish().unwrap()
}

#[test]
fn annotations_are_judged_by_their_content() {
    let saved = imported(Value::from(objects()).to_string().as_bytes());
    let annotations =
        |kind: &str| &saved.objects.iter().find(|it| it["kind"] == kind).unwrap()["metadata"]["annotations"];
    assert_eq!(annotations("Secret"), &json!({"team": "payments"}));
    assert_eq!(annotations("ConfigMap"), &json!({"b/user": "runs as postgres"}));
}

#[test]
fn a_copy_in_any_format_has_no_value_and_gives_the_same_cluster() {
    let list = json!({"apiVersion": "v1", "kind": "List", "items": objects()});
    let mut typed = json!({"apiVersion": "v1", "kind": "SecretList", "items": [objects()[1]]});
    typed["items"][0].as_object_mut().unwrap().retain(|field, _| field != "kind" && field != "apiVersion");
    let stream: Vec<String> = objects().iter().map(api::yaml_text).collect();
    let mut archive = tar::Builder::new(Vec::new());
    for (name, text) in [("a/list.json", list.to_string()), ("a/pod.log", VALUE.to_owned())] {
        let mut header = tar::Header::new_gnu();
        header.set_size(text.len() as u64);
        archive.append_data(&mut header, name, text.as_bytes()).unwrap();
    }
    for original in [
        list.to_string().into_bytes(),
        api::yaml_text(&list).into_bytes(),
        format!("\u{feff}{}", api::yaml_text(&list)).encode_utf16().flat_map(u16::to_le_bytes).collect(),
        format!("$ echo {VALUE}\n# {VALUE}\n{}", stream.join("---\n")).into_bytes(),
        format!("{typed}\n{}", objects()[0]).into_bytes(),
        gzip(list.to_string().as_bytes()),
        gzip(&archive.into_inner().unwrap()),
    ] {
        let copy = without_values(&original).unwrap();
        let mut text = Vec::new();
        if MultiGzDecoder::new(&copy[..]).read_to_end(&mut text).is_err() {
            text.clone_from(&copy);
        }
        let text = String::from_utf8_lossy(&text);
        assert!(text.contains("payments"), "{text}");
        assert!([VALUE, &STANDARD.encode(VALUE), "daisy"].iter().all(|value| !text.contains(value)), "{text}");
        let of_copy = imported(&copy);
        let of_original = imported(&original);
        assert_eq!((of_copy.objects, of_copy.time), (of_original.objects, of_original.time));
        assert!(without_values(&copy).is_none_or(|again| again == copy));
    }
}

#[test]
fn secrets_within_other_objects_and_cut_off_ones_lose_their_values() {
    let template = json!({"apiVersion": "a/v1", "kind": "Template", "objects": [objects()[1]]}).to_string();
    for text in [template, format!("apiVersion: v1\ndata:\n  password: {}\n", STANDARD.encode(VALUE))] {
        let copy = String::from_utf8(without_values(text.as_bytes()).unwrap()).unwrap();
        assert!(copy.contains("password") && !copy.contains(&STANDARD.encode(VALUE)), "{copy}");
    }
    assert_eq!(without_values(b"# kept\napiVersion: v1\nkind: ConfigMap\ndata: {a: b}\n"), None);
}
