//! Devices that a script describes: their slices, their faults, autoscalers, explanations and pictures.

use crate::beneath::play;
use crate::folder::Folder;

const HELPERS: &str = include_str!("helpers.rhai");

#[test]
fn partitions_are_allocated_and_fail_with_their_card() {
    insta::assert_snapshot!(play("partitions", &format!("{HELPERS}{}", include_str!("partitions.rhai"))));
}

#[test]
fn claims_find_what_drivers_publish() {
    insta::assert_snapshot!(play("published", &format!("{HELPERS}{}", include_str!("published.rhai"))));
}

/// Version 0.1.2 accepted 24 attributes beside those of a partition.
#[test]
fn a_card_makes_room_for_the_attributes_of_its_description() {
    let script = r#"let own = #{ brand: "mine" };
        for n in 1..24 { own[`a${n}`] = n; }
        cluster(#{ nodes: [#{ devices: #{ model: "a100-40gb", sharing: "partitions", attributes: own } }] });
        let slice = list("resourceslices").find(|it| it.spec.devices != ());
        let partition = slice.spec.devices[1];
        expect_eq(partition.capacity.keys(), ["memory"], "the other capacities have made room");
        expect_eq(partition.attributes.brand.string, "mine", "a stated attribute stays");"#;
    Folder::new("devices-crowded").script(script).ends(0);
}

#[test]
fn only_a_container_with_a_device_misses_the_files_of_a_driver() {
    let folder = Folder::new("devices-driver-files");
    folder.write("it.rhai", include_str!("driver_files.rhai"));
    let result = folder.run("run it.rhai --strict --json").ends(5).json();
    let assumptions = result["notices"]["assumptions"].as_array().unwrap();
    let subjects = Vec::from_iter(assumptions.iter().map(|it| &it["subject"]));
    assert_eq!(subjects, ["nvidia-smi", "nvcc", "/dev/fpga", "/dev/*", "nvidia-debugdump"]);
}

#[test]
fn why_names_what_stops_a_claim() {
    let folder = Folder::new("devices-why");
    folder.write("it.rhai", &format!("{HELPERS}{}", include_str!("obstacles.rhai")));
    folder.run("run -q it.rhai --out out").ends(0);
    let explain = |pod: &str| folder.run(&format!("why pod/{pod} --scheduling --run out")).ends(0).stdout;
    insta::assert_snapshot!(["selector", "constraint", "capacity"].map(explain).join("\n"));
}

#[test]
fn both_autoscalers_add_and_remove_nodes_with_devices() {
    let gpus = r#"devices: #{ model: "t4", count: 2 }"#;
    let group = format!(r#"autoscaler: #{{ groups: [#{{ name: "gpu", min: 0, max: 5, node: #{{ {gpus} }} }}] }}"#);
    let types = format!(r#"karpenter: #{{ types: [#{{ name: "gpu", cpu: "8", memory: "32Gi", {gpus} }}] }}"#);
    for (name, autoscaler) in [("groups", group), ("types", types)] {
        let script = format!(
            r#"{HELPERS}
            cluster(#{{ nodes: 1, {autoscaler} }});
            apply([claim("one", #{{ requests: [request("gpu", "gpu.nvidia.com", #{{}})] }}), workload("serve", 3, "one")]);
            run_for("6m");
            expect_eq(pods().filter(|pod| pod.ready).len(), 3, "each replica has a GPU");
            expect_eq(nodes().len(), 3, "two nodes have enough GPUs");
            kubectl("scale deployment serve --replicas=0");
            run_for("30m");
            expect(nodes().len() <= 1, "idle nodes are removed");
            expect_eq(list("resourceslices").len(), 0, "their slices are gone");"#
        );
        Folder::new(&format!("devices-{name}")).script(&script).ends(0);
    }
}

#[test]
fn a_class_serves_the_extended_resource() {
    let script = r#"
        cluster(#{ nodes: [#{ name: "plain" }, #{ name: "gpu", devices: #{ model: "t4" } }] });
        kubectl("create deployment old --image=nginx:1.27 --replicas=0");
        kubectl("set resources deployment old --limits=nvidia.com/gpu=1");
        kubectl("scale deployment old --replicas=2");
        run_for("30s");
        expect_eq(pods().filter(|pod| pod.ready).map(|pod| pod.node), ["gpu"], "one pod gets the GPU");"#;
    Folder::new("devices-extended").script(script).ends(0);
}

#[test]
fn wrong_descriptions_name_their_cause() {
    let folder = Folder::new("devices-wrong");
    let wrong = [
        r#"devices: 2"#,
        r#"devices: #{ model: "a100" }"#,
        r#"devices: #{ count: 2 }"#,
        r#"devices: #{ model: "t4", count: 1000 }"#,
        r#"devices: #{ model: "t4", sharing: "partitions" }"#,
        r#"devices: #{ driver: "fpga.example.com", sharing: "memory" }"#,
        r#"devices: #{ driver: "fpga.example.com", attributes: #{ "a-b": 1 } }"#,
        r#"devices: #{ model: "t4", attributes: #{ driverVersion: #{ version: "570.08" } } }"#,
        r#"devices: #{ model: "t4", attributes: #{ speed: 1.5 } }"#,
        r#"devices: #{ model: "t4", capacity: #{ cores: "many" } }"#,
        r#"devices: #{ model: "t4", capacity: #{ cores: #{ value: 8, policy: #{} } } }"#,
        r#"devices: #{ model: "t4", capacity: #{ cores: #{ value: 8, requestPolicy: #{ "default": 1 } } } }"#,
    ];
    let mut scripts = Vec::from(wrong.map(|keys| format!("cluster(#{{ nodes: [#{{ {keys} }}] }});")));
    scripts.push(r#"cluster(#{ nodes: [#{ devices: #{ model: "t4" } }] }); device_down("worker-1", "gpu-1");"#.into());
    let errors = scripts.iter().map(|script| folder.script(script).ends(2).stderr);
    insta::assert_snapshot!(errors.collect::<Vec<_>>().join("\n"));
}

/// Saves these kinds of a cluster in which three pods use its three GPUs.
fn save_cluster(folder: &Folder, kinds: &str) {
    let script = format!(
        r#"{HELPERS}
        cluster(#{{ pools: [#{{ name: "gpu", count: 3, devices: #{{ model: "t4" }} }}] }});
        apply([claim("one", #{{ requests: [request("gpu", "gpu.nvidia.com", #{{}})] }}), workload("serve", 3, "one")]);
        run_for("30s");
        kubectl("get {kinds} -o json");"#
    );
    let output = folder.script(&script).ends(0).stdout;
    let start = output.find("{\n").expect("a list");
    let end = output.rfind("}\n").expect("its end");
    folder.write("dump.json", &output[start..=end]);
}

#[test]
fn saved_devices_count_and_missing_ones_are_assumed() {
    let folder = Folder::new("devices-saved");
    let all = "all,nodes,deviceclasses,resourceslices,resourceclaims,resourceclaimtemplates";
    let answers =
        [all, "all,nodes,resourceclaims", "all,nodes,deviceclasses,resourceslices,resourceclaimtemplates", "all,nodes"]
            .map(|kinds| {
                save_cluster(&folder, kinds);
                format!("{kinds}\n{}", folder.run("what-if dump.json drain gpu-1 --seed 1 --no-remedies").stdout)
            });
    insta::assert_snapshot!(answers.join("\n"));
}
