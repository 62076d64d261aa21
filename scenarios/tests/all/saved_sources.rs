//! Saved clusters from standard input and from kustomizations.

use std::fs::{self, File};

use crate::folder::{Folder, Outcome};

const SHOP: &str = "\
apiVersion: apps/v1
kind: Deployment
metadata: {name: shop}
spec:
  selector: {matchLabels: {app: shop}}
  template:
    metadata: {labels: {app: shop}}
    spec: {containers: [{name: main, image: nginx}]}
";

fn piped(folder: &Folder, line: &str, input: &[u8]) -> Outcome {
    let path = folder.0.join("piped");
    fs::write(&path, input).unwrap();
    folder.run_with(&line.split(' ').collect::<Vec<_>>(), |command| command.stdin(File::open(path).unwrap()))
}

#[test]
fn a_dash_is_standard_input() {
    let folder = Folder::new("standard-input");
    let wide: Vec<u8> = format!("\u{feff}{SHOP}").encode_utf16().flat_map(u16::to_le_bytes).collect();
    for input in [SHOP.as_bytes(), &wide] {
        piped(&folder, "import - -", input).ends(0).says("objects  1 Deployment\n");
    }
    piped(&folder, "what-if --cluster - --seed 1 scale shop 2", SHOP.as_bytes()).ends(0).says("Safe");
    piped(&folder, "import -", b"\n").ends(2).prints_error("standard input: it is empty");
    piped(&folder, "import -", b"No resources found\n").ends(2).prints_error("standard input: no Kubernetes objects");
    piped(&folder, "import - -o lab.rhai", SHOP.as_bytes()).ends(2).prints_error("save the cluster in a file");
    folder.script("cluster(#{ from: \"-\" });").ends(2).prints_error("a script cannot read standard input");
}

fn overlays() -> Folder {
    let folder = Folder::outside_of_repositories();
    folder.write("base/kustomization.yaml", "resources: [shop.yaml]\n");
    folder.write("base/shop.yaml", SHOP);
    let overlay = "resources: [../../base]\nnamePrefix: live-\nreplicas: [{name: shop, count: 3}]\n";
    folder.write("overlays/live/kustomization.yaml", overlay);
    folder
}

#[test]
fn an_overlay_is_built_with_its_base() {
    let folder = overlays();
    for path in ["overlays/live", "overlays/live/", "overlays/live/kustomization.yaml"] {
        folder.run(&format!("import {path}")).ends(0).says("objects  1 Deployment\n");
    }
    let within = folder.0.join("overlays/live");
    folder.run_with(&["import", "."], |command| command.current_dir(within)).ends(0).says("1 Deployment");
    folder.run("what-if --cluster overlays/live --seed 1 scale live-shop 2x").ends(0).says("Safe");
    let script = "cluster(#{ from: \"overlays/live\" });\nkubectl(\"get deployment live-shop\");";
    folder.script(script).ends(0).says("3/3");
    folder.run("import .").ends(0).says("objects  1 Deployment\n");
}

#[test]
fn a_kustomization_reads_no_other_files() {
    let folder = overlays();
    folder.write("private/shop.yaml", SHOP);
    folder.write("curious/kustomization.yaml", "resources: [../private/shop.yaml]\n");
    folder.run("import curious").ends(2).prints_error("outside of the overlay and its bases");
    folder.run("import curious --allow-read private").ends(0).says("1 Deployment");
    folder.write("overlays/lab.rhai", "cluster(#{ from: \"live\" });");
    folder.run("run overlays/lab.rhai").ends(2).prints_error("the script's own folder");
    #[cfg(unix)]
    {
        folder.write("curious/kustomization.yaml", "resources: [link.yaml]\n");
        std::os::unix::fs::symlink("../private/shop.yaml", folder.0.join("curious/link.yaml")).unwrap();
        folder.run("import curious").ends(2).prints_error("a symlink leads out");
    }
}

#[test]
fn a_kustomization_that_is_no_base_opens_no_folder() {
    let folder = overlays();
    folder.write("kustomization.yaml", "resources: []\n");
    folder.write("other/kustomization.yaml", "resources: []\n");
    for file in ["notes/settings.env", "other/settings.env"] {
        folder.write(file, "a=1\n");
        let generator = format!("configMapGenerator: [{{name: a, files: [../{file}]}}]\n");
        folder.write("curious/kustomization.yaml", &generator);
        folder.run("import curious").ends(2).prints_error("outside of the overlay and its bases");
    }
    folder.run("import curious --allow-read other").ends(0).says("1 ConfigMap");
}

#[test]
fn saved_kustomizations_of_flux_are_not_built() {
    let folder = Folder::new("flux");
    let flux = "apiVersion: v1\nitems:\n- apiVersion: kustomize.toolkit.fluxcd.io/v1\n  kind: Kustomization\n  \
        metadata: {name: apps}\n  spec: {path: ./apps}\nkind: List\nmetadata: {}\n";
    folder.write("files/kustomization.yaml", flux);
    folder.write("files/shop.yaml", SHOP);
    folder.write("folders/Kustomization/apps.yaml", flux);
    folder.write("folders/Deployment/shop.yaml", SHOP);
    for paths in ["files", "files/kustomization.yaml files/shop.yaml", "folders"] {
        folder.run(&format!("import {paths}")).ends(0).says("1 Deployment").says("1 Kustomization: its Custom");
    }
}

#[test]
fn no_script_is_written_that_cannot_reach_its_bases() {
    let folder = overlays();
    for script in ["overlays/lab.rhai", "overlays/live/lab.rhai"] {
        folder
            .run(&format!("import overlays/live -o {script}"))
            .ends(2)
            .prints_error("a folder that also has the bases");
        assert!(!folder.0.join(script).exists());
    }
    folder.run("import overlays/live -o lab.rhai").ends(0);
    folder.run("run lab.rhai").ends(0).says("live-shop");
}

#[test]
fn a_saved_secret_in_utf_16_is_hidden_or_not_read() {
    let folder = Folder::new("wide-secret");
    let secret = "apiVersion: v1\nkind: Secret\nmetadata: {name: db, uid: a}\ndata: {key: dHVsaXAtdHVsaXA=}\n";
    for (name, mark) in [("marked.yaml", "\u{feff}"), ("unmarked.yaml", ""), ("dump.txt", "")] {
        let wide: Vec<u8> = format!("{mark}{secret}").encode_utf16().flat_map(u16::to_le_bytes).collect();
        fs::write(folder.0.join(name), wide).unwrap();
    }
    let wider: Vec<u8> = secret.chars().flat_map(|letter| u32::from(letter).to_be_bytes()).collect();
    fs::write(folder.0.join("dump"), wider).unwrap();
    let mut packer = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::fast());
    std::io::Write::write_all(&mut packer, &fs::read(folder.0.join("dump.txt")).unwrap()).unwrap();
    fs::write(folder.0.join("dump.yaml.gz"), packer.finish().unwrap()).unwrap();
    folder.write("program", "\x7fELF\0\0\0apiVersion\0Secret\0\nthe end of the program\n");
    let commands = "cat marked.yaml\ncat unmarked.yaml\ncat dump.txt\ncat dump\ncat dump.yaml.gz\ntail -n 1 program";
    folder.write("a.md", &format!("# A\n\n```sh\n{commands}\n```\n"));

    let outcome = folder.run("run a.md --out out").says("name: db").says("the end of the program");
    for name in ["unmarked.yaml", "dump.txt", "dump", "dump.yaml.gz"] {
        assert!(outcome.stdout.contains(&format!("{name}: it is not text in UTF-8")), "{name}: {}", outcome.stdout);
    }
    outcome.says("UTF-16 without a byte-order mark");
    let transcript = folder.read("out/transcript.txt").replace('\0', "");
    assert!(!transcript.contains("dHVsaXAtdHVsaXA"), "{transcript}");
}
