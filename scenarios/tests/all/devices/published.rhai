let root = #{ "resource.kubernetes.io/pcieRoot": "pci0000:20" };
cluster(#{ nodes: [
    #{ name: "shared", devices: #{ model: "t4", sharing: "memory" } },
    #{ name: "split", devices: #{ model: "h100-80gb", sharing: "partitions" } },
    #{ name: "wired", devices: #{
        driver: "nic.example.com", sharing: "capacity", attributes: root + #{ firmware: #{ version: "2.1.0" } },
        capacity: #{ bandwidth: "100G", queues: #{ value: 8, requestPolicy: #{ "default": 1 } } },
    } },
] });
let amount = |requests| #{ capacity: #{ requests: requests } };
let double = having("device.capacity['gpu.nvidia.com'].multiprocessors == quantity('26')");
let recent = having("device.attributes['nic.example.com'].firmware.isGreaterThan(semver('2.0.9'))");
let wishes = #{
    // Two such shares would fit in the 16Gi of the data sheet.
    half: request("gpu", "gpu.nvidia.com", amount.call(#{ memory: "8Gi" }) + having("device.allowMultipleAllocations")),
    double: request("gpu", "mig.nvidia.com", double),
    link: request("nic", "nic.example.com", amount.call(#{ bandwidth: "30G" }) + recent),
};
for name in wishes.keys() {
    apply(claim(name, #{ requests: [wishes[name]] }));
    apply(workload(name, 5, name));
}
run_for("1m");
kubectl("get deployments");
kubectl("get resourceslices --field-selector spec.nodeName!=split -o jsonpath={.items[*].spec.devices}");
kubectl(`get resourceslice split-gpu.nvidia.com-01 -o jsonpath='{range .spec.devices[*]}{.name} {.capacity.*.value}{"\n"}{end}'`);
