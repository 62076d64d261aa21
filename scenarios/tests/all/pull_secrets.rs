//! How the kubelet reads the entries of a pull secret.

use crate::folder::Folder;

#[test]
fn an_entry_is_read_as_go_reads_it() {
    // The login is `ann:secret`.
    let entries = [
        r#"{"auth": "YW5uOnNlY3JldA=="}"#,
        r#"{"auth": "YW5uOnNlY3JldA"}"#,
        r#"{"auth": "YW5uOnNl\r\nY3JldA==\n"}"#,
        r#"{"auth": "YW5uOnNl\nY3JldB\n"}"#,
        r#"{"Username": "ann", "Password": "secret", "auth": ""}"#,
        r#"{"username": "ann", "password": "secret", "auth": "YW5uOndyb25n"}"#,
        r#"{"username": "ann", "password": "secret", "auth": "ann:secret"}"#,
        r#"{"username": "ann", "password": "secret", "auth": "YW5u"}"#,
    ];
    let folder = Folder::outside_of_repositories();
    let answers = entries.map(|entry| {
        folder.write("config.json", &format!(r#"{{"auths": {{"docker.io": {entry}}}}}"#));
        let run = folder.script(
            r#"cluster(#{ nodes: 1 });
            private_registry("docker.io", "ann", "secret"); // may have no effect
            kubectl("create secret docker-registry login --from-file=.dockerconfigjson=config.json");
            apply(`{apiVersion: v1, kind: Pod, metadata: {name: web},
                spec: {imagePullSecrets: [{name: login}], containers: [{name: c, image: "nginx:1.27"}]}}`);
            run_for("12s");
            print(`RESULT ${get("pod/web").status.containerStatuses[0].state.waiting?.reason ?? "runs"}`);"#,
        );
        let printed = run.ends(0).stdout;
        format!("{entry}: {}", printed.lines().find_map(|line| line.split_once("RESULT ")).unwrap().1)
    });
    insta::assert_snapshot!(answers.join("\n"));
}
