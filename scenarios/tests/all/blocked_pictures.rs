//! The diagram of references shows what is blocked: for a whole run, and as the picture of `why`.

use crate::figure_objects::{draw, play};
use crate::figure_rows::texts;
use crate::folder::Folder;

const STORAGE: &str = r#"cluster(#{ nodes: 1 });
    fn claim(class) {
        #{ storageClassName: class, accessModes: ["ReadWriteOnce"], resources: #{ requests: #{ storage: "1Gi" } } }
    }
    apply("{apiVersion: storage.k8s.io/v1, kind: StorageClass, metadata: {name: disk}, provisioner: csi.example.com}");
    apply(`{apiVersion: v1, kind: PersistentVolume, metadata: {name: spare}, spec: {storageClassName: disk,
      capacity: {storage: 1Mi}, accessModes: [ReadWriteOnce], hostPath: {path: /spare}}}`);
    apply(#{ apiVersion: "v1", kind: "PersistentVolumeClaim", metadata: #{ name: "forgotten" }, spec: claim("tape") });
    for class in ["disk", "flash"] {
        apply(#{ apiVersion: "v1", kind: "Pod", metadata: #{ name: `on-${class}` }, spec: #{
            containers: [#{ name: "main", image: "nginx:1.27", volumeMounts: [#{ name: "tmp", mountPath: "/tmp" }] }],
            volumes: [#{ name: "tmp", ephemeral: #{ volumeClaimTemplate: #{ spec: claim(class) } } }],
        } });
    }
    run_for("1m");"#;

fn read_description(svg: &str) -> String {
    svg.split_once("<desc>").unwrap().1.split_once("</desc>").unwrap().0.replace("&quot;", "\"").replace("; ", "\n")
}

/// Checks that the picture fits a slide, and returns its description.
#[track_caller]
fn draw_chain(folder: &Folder, object: &str) -> String {
    folder.run(&format!("why {object} --run run -o chain.svg")).ends(0);
    let svg = folder.read("chain.svg");
    let size = svg.split_once("viewBox=\"0 0 1280 ").unwrap().1.split_once('"').unwrap().0;
    assert!(size.parse::<f64>().unwrap() <= 720.0, "{size}: {}", texts(&svg));
    read_description(&svg)
}

#[test]
fn references_lead_from_a_pod_to_its_storage() {
    let folder = play("storage", STORAGE);
    insta::assert_snapshot!(read_description(&draw(&folder, "kind = \"references\"")));

    // The oldest files do not tell whether the cluster began with such a class.
    folder.write("run/objects.jsonl", &folder.read("run/objects.jsonl").replace(",\"has_all_classes\":true", ""));
    assert!(draw(&folder, "kind = \"references\"").contains("StorageClass flash (not created in this run)"));
}

#[test]
fn why_draws_the_chain_unless_a_waterfall_is_wanted() {
    let folder = play("chain", STORAGE);
    insta::assert_snapshot!(draw_chain(&folder, "pod/on-flash"));

    folder.run("why pod/on-flash --run run --dark -o chain.png").ends(0);
    for question in ["pod/on-flash --as waterfall", "pod/on-disk"] {
        folder.run(&format!("why {question} --run run -o steps.svg")).ends(0);
        assert!(!texts(&folder.read("steps.svg")).contains("|mounts|"), "{question}");
    }
}

#[test]
fn a_long_chain_and_a_wide_one_fit_a_slide() {
    let script = r#"cluster(#{ nodes: 1 });
        kubectl("create deployment ledger --image=nginx:1.27");
        kubectl(`patch deployment ledger -p '{"spec": {"template": {"spec": {"nodeSelector": {"disk": "nvme"}}}}}'`);
        kubectl("delete replicaset -l app=ledger");
        kubectl("expose deployment ledger --port=80");
        kubectl("create deployment till --image=busybox:1.36 --replicas=2 -- wget -T 2 -qO- ledger");
        kubectl("expose deployment till --port=80");
        kubectl("create ingress shop --rule=/*=till:80");

        let volumes = [];
        let mounts = [];
        for n in 0..14 {
            volumes.push(#{ name: `v${n}`, configMap: #{ name: `settings-of-the-regional-warehouse-number-${n}` } });
            mounts.push(#{ name: `v${n}`, mountPath: `/etc/v${n}` });
        }
        apply(#{ apiVersion: "v1", kind: "Pod", metadata: #{ name: "stock" }, spec: #{
            containers: [#{ name: "main", image: "nginx:1.27", volumeMounts: mounts }], volumes: volumes,
        } });
        run_for("2m");"#;
    let folder = play("large-chains", script);
    insta::assert_snapshot!([draw_chain(&folder, "ingress/shop"), draw_chain(&folder, "pod/stock")].join("\n\n"));
}
