cluster(#{ nodes: [
    #{ name: "shared", devices: #{ model: "t4", count: 2, memory: "16Gi", sharing: "memory" } },
    #{ name: "split", devices: #{ model: "a100-40gb", count: 2, sharing: "partitions" } },
] });

fn start_pod(name, node, request) {
    let spec = #{ devices: #{ requests: [#{ name: "gpu", exactly: request }] } };
    apply(#{ apiVersion: "resource.k8s.io/v1", kind: "ResourceClaim", metadata: #{ name: name }, spec: spec });
    apply(#{ apiVersion: "v1", kind: "Pod", metadata: #{ name: name }, spec: #{
        nodeSelector: #{ "kubernetes.io/hostname": node },
        resourceClaims: [#{ name: "gpu", resourceClaimName: name }],
        containers: [#{ name: "main", image: "nginx:1.27" }],
    } });
}
start_pod("quarter", "shared", #{ deviceClassName: "gpu.nvidia.com", capacity: #{ requests: #{ memory: "4Gi" } } });
let half = #{ cel: #{ expression: "device.attributes['gpu.nvidia.com'].profile == '3g.20gb'" } };
start_pod("half", "split", #{ deviceClassName: "mig.nvidia.com", selectors: [half] });
wait("pods", "Ready");
device_down("shared", "gpu-1");
run_for("5s");

scheduler_plugin("report", #{
    filter: |pod, nodes| nodes.map(|n| `${n.name} has ${n.free_devices("gpu.nvidia.com")}, ${n.free_devices("mig.nvidia.com")}`)
});
kubectl("run probe --image=nginx:1.27");
run_for("5s");
print(get("pod/probe").status.conditions[0].message);
