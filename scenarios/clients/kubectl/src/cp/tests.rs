use super::paths::*;
use crate::testing::fake_server::FakeServer;
use serde_json::json;

#[test]
fn paths_may_name_a_pod_and_its_namespace() {
    let parsed = |text: &str| FileSpec::parse(text).map(|spec| [spec.namespace, spec.pod, spec.path].join("|"));
    assert_eq!(parsed("a/b/"), Ok("||a/b".into()));
    assert_eq!(parsed("web:/etc/"), Ok("|web|/etc".into()));
    assert_eq!(parsed("ns/web:x"), Ok("ns|web|x".into()));
    assert!(parsed(":/x").is_err() && parsed("a/b/c:/x").is_err());
}

#[test]
fn paths_are_cleaned_as_go_does() {
    assert_eq!(["a//./b/../c", "/..", "", "../../x"].map(clean), ["a/c", "/", ".", "../../x"]);
    assert_eq!((dir("/a"), dir("a"), dir("a/b/c"), base("a/b/")), ("/".into(), ".".into(), "a/b".into(), "b".into()));
    assert_eq!(["/etc/nginx", ".", "../../tmp/x", "/"].map(prefix), ["etc/nginx", "", "tmp/x", ""]);
    assert!(is_within(".", "a") && is_within("a", "a/b") && is_within("/", "/a"));
    assert!(!is_within("a", "ab") && !is_within(".", "../a") && !is_within("a", "b"));
}

fn server() -> FakeServer {
    let mut server = FakeServer::default();
    let pod = json!({"metadata": {"name": "web", "namespace": "default"}, "spec": {"containers": [{"name": "app"}]}});
    server.objects.insert("pods/default/web".into(), pod);
    server
}

#[test]
fn files_and_folders_are_copied_both_ways() {
    let mut server = server();
    server.files.insert("site/index.html".into(), "<h1>".into());
    server.files.insert("site/css/a.css".into(), "b {}".into());
    server.container.insert("/srv".into(), None);
    let printed = server.kubectl("cp site web:/srv");
    assert_eq!((printed.stdout.as_str(), printed.stderr.as_str(), printed.exit_code), ("", "", 0));
    let names: Vec<&String> = server.container.keys().collect();
    assert_eq!(names, ["/srv", "/srv/site/css/a.css", "/srv/site/index.html"]);
    let printed = server.kubectl("cp default/web:/srv/site copy");
    assert_eq!(printed.stdout, "tar: removing leading '/' from member names\n");
    assert_eq!(server.files["copy/css/a.css"], "b {}");
    server.kubectl("cp web:/srv/site/index.html page.html --retries=3");
    assert_eq!(server.files["page.html"], "<h1>");
}

#[test]
fn errors_have_the_messages_of_kubectl() {
    for (line, why) in [
        ("cp a", "error: source and destination are required\n"),
        ("cp a b", "error: one of src or dest must be a remote file specification\n"),
        ("cp web:/a web:/b", "error: one of src or dest must be a local file specification\n"),
        ("cp none web:/b", "error: none doesn't exist in local filesystem\n"),
        ("cp db:/a b", "Error from server (NotFound): pods \"db\" not found\n"),
        ("cp web: b", "error: filepath can not be empty\n"),
        ("cp web:/a b -c other", "error: container other is not valid for pod web out of: app\n"),
        ("cp web:/none b", "command terminated with exit code 1\n"),
    ] {
        let printed = server().kubectl(line);
        assert_eq!((printed.stderr.as_str(), printed.exit_code), (why, 1), "{line}");
    }
}
