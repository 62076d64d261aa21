//! Nothing leaks, and nothing is left behind.

use std::fs;
use std::os::unix::fs::{PermissionsExt, symlink};
use std::os::unix::process::ExitStatusExt;
use std::process::Command;

use super::{CHART, FLUX, deployment, gate, git, with_chart, with_commit, with_files};

const TOKEN: &str = "Tulip9Harbour";

#[test]
fn no_report_has_a_credential() {
    let flux = FLUX.replace("substitute: {COUNT: '5'}", "substituteFrom: [{kind: Secret, name: vars}]");
    let secret =
        format!("{{apiVersion: v1, kind: Secret, metadata: {{name: vars}}, stringData: {{A: '{TOKEN} <1>'}}}}");
    let labelled = deployment("web", "3").replace("metadata:\n  name", "metadata:\n  labels: {a: 'x${A}'}\n  name");
    let remote = format!("resources: ['https://ci:{TOKEN}@a.invalid/org/base.git?ref=v1&token={TOKEN}']");
    let stray = format!("A=b\n{TOKEN}/+x==");
    for (files, cause) in [
        (vec![("apps/web.yaml", &*labelled)], "Invalid value"),
        (vec![("k/kustomization.yaml", &*remote)], "a.invalid/org/base.git"),
        (
            vec![("k/kustomization.yaml", "configMapGenerator: [{name: a, envs: [a.env]}]"), ("k/a.env", &*stray)],
            "(hidden)",
        ),
    ] {
        let web = deployment("web", "3");
        let folder =
            with_commit(&[("cluster/apps.yaml", &flux), ("cluster/vars.yaml", &secret), ("apps/web.yaml", &web)]);
        files.iter().for_each(|(name, text)| folder.write(name, text));

        let outcome = gate(&folder, "--base main --details").ends(1).says(cause);
        let reports = folder.files().into_iter().filter(|name| name.starts_with("out/")).map(|name| folder.read(&name));
        for report in reports.chain([outcome.stdout, outcome.stderr]) {
            assert!(!report.contains(TOKEN), "{report}");
        }
        serde_json::from_str::<serde_json::Value>(&folder.read("out/check/check.sarif")).unwrap();
    }
}

#[test]
#[ignore = "needs helm"]
fn with_real_helm_no_error_has_a_value_of_the_chart() {
    let values = format!("password: '*{TOKEN}'");
    let release = format!(
        "{{apiVersion: helm.toolkit.fluxcd.io/v2, kind: HelmRelease, metadata: {{name: web}}, spec: {{\
         values: {{{values}}}, chart: {{spec: {{chart: web, sourceRef: {{kind: GitRepository, name: flux-system}}}}}}}}}}"
    );
    let application = super::application(&format!("source: {{path: web, helm: {{valuesObject: {{{values}}}}}}}"));
    for (file, text, line) in [
        ("prod.yaml", &values, "check web --base main --values prod.yaml".to_owned()),
        ("prod.yaml", &values, format!("check web --base main --set password=*{TOKEN}")),
        ("prod.yaml", &values, "what-if --cluster web --values prod.yaml drain worker-1".to_owned()),
        ("prod.yaml", &values, "run install.rhai --format transcript".to_owned()),
        ("web/values.yaml", &values, "check --base main".to_owned()),
        ("flux.yaml", &release, "check --base main".to_owned()),
        ("argo.yaml", &application, "check --base main".to_owned()),
    ] {
        let folder = with_chart();
        folder.write(file, text);
        folder.write(
            "install.rhai",
            r#"cluster(); apply_change(#{ manifests: #{ path: "web", values: "prod.yaml" } });"#,
        );
        super::commit(&folder);
        folder.write("web/templates/db.yaml", "kind: Secret\nstringData:\n  password: {{ .Values.password }}");

        let outcome = folder.run(&format!("{line} --allow-run helm"));
        let mut texts = vec![outcome.stdout, outcome.stderr];
        texts.extend(
            folder.files().iter().filter(|name| name.starts_with("out/")).map(|name| read_lossy(&folder, name)),
        );
        assert!(texts.iter().any(|text| text.contains("web/templates/db.yaml")), "{line}");
        assert!(texts.iter().all(|text| !text.contains(TOKEN)), "{line}: {texts:?}");
    }
}

#[test]
#[ignore = "needs helm"]
fn with_real_helm_generated_tests_have_a_stand_in_for_a_password() {
    let folder = with_chart();
    let secret = "apiVersion: v1\nkind: Secret\nmetadata: {name: db}\nstringData: {a: {{ .Values.password }} }";
    folder.write("web/templates/db.yaml", secret);
    folder.run(&format!("new --tests-for web --set replicas=2,password={TOKEN}")).ends(0);
    assert!(folder.read("tests/lib/app.rhai").contains(r#"["replicas=2,password=placeholder0"]"#));

    folder.write("web/templates/long.yaml", "{{ if lt (len .Values.password) 13 }}{{ fail `short` }}{{ end }}");
    folder.run(&format!("new more --tests-for web --set password={TOKEN}")).ends(2).prints_error("--set password,");
}

fn read_lossy(folder: &crate::folder::Folder, name: &str) -> String {
    String::from_utf8_lossy(&folder.bytes(name)).into_owned()
}

#[test]
#[ignore = "needs helm"]
fn with_real_helm_a_log_has_the_place_of_an_error() {
    let schema = r#"{"required": ["a", "b"], "properties": {"db": {"properties": {"password": {"pattern": "^a$"}}}}}"#;
    let helpers = r#"{{ define "port" }}{{ .Values.db.tls.port }}{{ end }}
        {{ define "host" }}{{ required "set \"host\"" .Values.host }}{{ end }}"#;
    let mut errors = String::new();
    for (file, text) in [
        ("templates/a.yaml", r#"a: {{ required "set tls.name" .Values.tls }}"#),
        ("templates/a.yaml", "{{ fail (urlquery .Values.db.password) }}"),
        ("templates/a.yaml", "{{ fail (b64enc .Values.db.password) }}"),
        ("templates/a.yaml", &format!("{{a: {TOKEN}, b: {{{{ .Values.b.c }}}} }}")),
        ("templates/a.yaml", r#"{{ include "port" . }}"#),
        ("templates/a.yaml", r#"{{ include "host" . }}"#),
        ("templates/a.yaml", "{{ if }}"),
        ("templates/a.yaml", "a: b\nc: d: {{ .Values.db.password }}"),
        ("charts/db/templates/a.yaml", "{{ range .Values.password }}{{ end }}"),
        ("values.schema.json", schema),
        ("values.yaml", &format!("a: b\nc: d: {TOKEN}")),
    ] {
        let folder = with_files(&[
            ("web/Chart.yaml", CHART),
            ("web/charts/db/Chart.yaml", &CHART.replace("web", "db")),
            ("web/templates/_helpers.tpl", helpers),
            ("prod.yaml", &format!("db: {{password: '{TOKEN}&'}}")),
            (&format!("web/{file}"), text),
        ]);
        errors += &folder.run(&format!("check web --values prod.yaml --set token={TOKEN}")).ends(2).stderr;
    }
    insta::assert_snapshot!(errors);
}

#[test]
fn the_built_in_kustomize_quotes_no_value() {
    for kustomization in [
        "secretGenerator: [{name: db, literals: [TOKEN]}]",
        "secretGenerator: [{name: db, literals: [*TOKEN]}]",
        "patchesStrategicMerge: ['{stringData: {a: TOKEN}}']",
        "secretGenerator: [{name: db, literals: [{{TOKEN}}]}]",
        "patches: [{patch: 'stringData: {a: *TOKEN}'}]",
        "patches: [{patch: 'stringData: {a: !!int TOKEN}'}]",
    ] {
        let folder = with_files(&[("k/kustomization.yaml", &kustomization.replace("TOKEN", TOKEN))]);
        let error = folder.run("import k").ends(2).prints_error("k/kustomization.yaml").stderr;
        assert!(!error.contains(TOKEN), "{error}");
    }
}

#[test]
#[ignore = "needs `script` of util-linux"]
fn only_a_person_at_a_terminal_sees_the_error_of_a_program() {
    let script = format!("echo '{}'", deployment("web", "3"));
    let folder = with_commit(&[("render.sh", &script), ("password", TOKEN)]);
    folder.write("render.sh", "cat password >&2; exit 1");

    for (variable, redirection, is_shown) in [("", "", true), ("true", "", false), ("", "2>&1 | cat", false)] {
        let line = format!("\"$PROGRAM\" check --base main --render 'sh render.sh' --only drain {redirection}");
        let mut command = Command::new("script");
        command.args(["--quiet", "--command", &line, "/dev/null"]).env("CI", variable).current_dir(&folder.0);
        command.env("PROGRAM", env!("CARGO_BIN_EXE_wavetank")).env("SHELL", "/bin/sh");
        let screen = String::from_utf8(command.output().unwrap().stdout).unwrap();

        assert!(screen.contains("the command of --render fails"), "{screen}");
        assert_eq!(screen.contains(TOKEN), is_shown, "{screen}");
        for name in folder.files().iter().filter(|name| name.starts_with("out/")) {
            assert!(!read_lossy(&folder, name).contains(TOKEN), "{name}");
        }
    }
}

#[test]
fn a_default_output_folder_may_not_lead_outside() {
    let outside = with_files(&[]);
    let folder = with_files(&[("web.yaml", &deployment("web", "3")), ("lab.md", "```sh\nkubectl get pods\n```")]);
    for name in ["out", "site"] {
        symlink(&outside.0, folder.0.join(name)).unwrap();
    }
    for line in ["check web.yaml", "run lab.md", "book lab.md"] {
        folder.run(line).ends(2).prints_error("is a symlink that leads outside");
    }
    assert_eq!(outside.files(), [""; 0]);
    gate(&folder, "web.yaml --out out/named").ends(0);
}

#[test]
fn a_base_outside_of_the_repository_is_not_read() {
    let folder = with_files(&[
        ("base/kustomization.yaml", "resources: [web.yaml]"),
        ("base/web.yaml", &deployment("web", "3")),
        ("clone/prod/kustomization.yaml", "resources: [../../base]"),
    ]);
    git(&folder, "init clone");
    gate(&folder, "clone/prod").ends(2).prints_error("--allow-read");
    gate(&folder, "clone/prod --allow-read base").ends(0);
}

#[test]
fn a_signal_ends_helm_and_removes_its_files() {
    let folder = with_chart();
    folder.write("bin/helm", "#!/bin/sh\necho $$ > \"$0.pid\"\nkill -TERM $PPID\nexec /bin/sleep 600");
    fs::set_permissions(folder.0.join("bin/helm"), fs::Permissions::from_mode(0o755)).unwrap();
    let temporary = with_files(&[]);

    let mut command = Command::new(env!("CARGO_BIN_EXE_wavetank"));
    command.args(["check", "web"]).current_dir(&folder.0).env("PATH", folder.0.join("bin")).env("TMPDIR", &temporary.0);
    assert_eq!(command.status().unwrap().signal(), Some(15));
    assert_eq!(fs::read_dir(&temporary.0).unwrap().count(), 0);
    let helm = rustix::process::Pid::from_raw(folder.read("bin/helm.pid").trim().parse().unwrap()).unwrap();
    assert!(rustix::process::test_kill_process(helm).is_err());
}

#[test]
fn input_beyond_a_limit_is_refused_by_its_cause() {
    let folder = with_commit(&[("web.yaml", &deployment("web", "3"))]);
    folder.write("web.yaml", &deployment("web", "300000"));
    for line in ["check web.yaml", "check --base main", "what-if web.yaml drain worker-1"] {
        folder.run(line).ends(2).prints_error("has replicas: 300000, but the limit is 20000");
    }
    folder
        .write("deep.yaml", &format!("apiVersion: v1\nkind: ConfigMap\ndata: {}{}", "[".repeat(900), "]".repeat(900)));
    folder.run("check deep.yaml").ends(2).prints_error("nested too deeply");
}
