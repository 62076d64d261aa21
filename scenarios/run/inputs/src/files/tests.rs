use std::fs;
use std::os::unix::fs::symlink;

use super::*;

/// The folder `lab` beside the folder `private`, with these links in it.
fn lab(links: &[(&str, &str)]) -> (tempfile::TempDir, Folder) {
    let top = tempfile::tempdir().unwrap();
    for path in ["lab/own.txt", "lab/a/in-a.txt", "lab/b/in-b.txt", "private/key.txt"] {
        fs::create_dir_all(top.path().join(path).parent().unwrap()).unwrap();
        fs::write(top.path().join(path), path).unwrap();
    }
    let lab = top.path().join("lab");
    links.iter().for_each(|(name, target)| symlink(target, lab.join(name)).unwrap());
    (top, UserFiles::real().folder(lab))
}

fn read(folder: &Folder, path: &str) -> Result<String, Refusal> {
    folder.file(Path::new(path), 20).map(|bytes| String::from_utf8(bytes).unwrap())
}

fn all(folder: &Folder) -> Vec<String> {
    let below = folder.below(Path::new(""), &|_| false).into_iter();
    below.map(|(path, entry)| entry.map_or_else(|why| format!("{path} {why:?}"), |_| path.clone())).collect()
}

#[test]
fn a_link_is_followed_if_it_ends_inside() {
    let (_top, folder) = lab(&[("one", "two"), ("two", "../lab/a/in-a.txt"), ("folder", "b")]);
    assert_eq!(read(&folder, "./one").as_deref(), Ok("lab/a/in-a.txt"));
    assert_eq!(read(&folder, "folder/in-b.txt").as_deref(), Ok("lab/b/in-b.txt"));
}

#[test]
fn each_refusal_has_its_reason() {
    let out = [("one", "two"), ("two", "../private/key.txt"), ("folder", "../private")];
    let (_top, folder) = lab(&[&out[..], &[("gone", "none"), ("x", "y"), ("y", "x")]].concat());
    let _socket = std::os::unix::net::UnixListener::bind(folder.path.join("socket")).unwrap();
    for (path, why) in [
        ("one", Refusal::LinkOut),
        ("folder/key.txt", Refusal::LinkOut),
        ("folder/none.txt", Refusal::LinkOut),
        ("../private/key.txt", Refusal::Above),
        ("/own.txt", Refusal::Above),
        ("gone", Refusal::Dangling),
        ("x/file", Refusal::Loop),
        ("socket", Refusal::Special),
        ("a", Refusal::Folder),
        ("a/none", Refusal::Missing),
    ] {
        assert_eq!(read(&folder, path), Err(why), "{path}");
    }
    assert_eq!(folder.file(Path::new("own.txt"), 3), Err(Refusal::TooLarge(3)));
    assert_eq!(folder.list(Path::new("folder")), Err(Refusal::LinkOut));
}

#[test]
fn a_walk_ends_although_folders_lead_to_each_other() {
    let (_top, folder) = lab(&[("a/to", "../b"), ("b/to", "../a"), ("here", ".")]);
    let through = ["a/to/in-b.txt", "a/to/to Circle", "b/to/in-a.txt", "b/to/to Circle"];
    assert_eq!(all(&folder), [&["here Circle", "own.txt", "a/in-a.txt", "b/in-b.txt"][..], &through].concat());
}

#[test]
fn the_volume_of_a_config_map_has_each_file_once() {
    let (_top, folder) = lab(&[("b/..data", "..2026"), ("b/web.yaml", "..data/web.yaml")]);
    fs::create_dir(folder.path.join("b/..2026")).unwrap();
    fs::write(folder.path.join("b/..2026/web.yaml"), "").unwrap();
    assert_eq!(all(&folder.files.folder(folder.path.join("b"))), ["in-b.txt", "web.yaml"]);
}

#[test]
fn a_page_has_its_repository_and_a_script_its_folder() {
    let (top, folder) = lab(&[("key", "../private/key.txt")]);
    let of = |is_page| folder.files.of_script(&folder.path, is_page).folder(&folder.path);
    assert_eq!(of(true).picture("../private/key.txt"), Err(Refusal::OutOfReach));
    fs::create_dir(top.path().join(".git")).unwrap();
    assert_eq!(read(&of(true), "key").as_deref(), Ok("private/key.txt"));
    assert_eq!(read(&of(false), "key"), Err(Refusal::LinkOut));
}
