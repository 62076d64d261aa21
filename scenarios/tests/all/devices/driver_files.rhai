cluster(#{ nodes: [#{ devices: #{ model: "l4", count: 8 }, resources: #{ "example.com/fpga": 2 } }] });
fn start(name, command, resource, amount) {
    let limits = #{};
    limits[resource] = amount;
    let container = #{ name: "main", image: "ubuntu:22.04", command: command, resources: #{ limits: limits } };
    apply(#{ apiVersion: "v1", kind: "Pod", metadata: #{ name: name },
             spec: #{ restartPolicy: "Never", containers: [container] } });
    run_for("30s");
}
start("no-device", ["bash", "-c", "rocm-smi; ls /dev/kfd"], "nvidia.com/gpu", 0);
start("needs-nothing", ["bash", "-c", "echo 1 >/dev/shm/a; cat /dev/shm/b /etc/none 2>/dev/null; true"], "nvidia.com/gpu", 1);
start("direct", ["nvidia-smi"], "nvidia.com/gpu", 1);
start("asks", ["bash", "-c", "command -v nvcc || echo none"], "nvidia.com/gpu", 1);
start("file", ["bash", "-c", "test -e /dev/fpga/0"], "example.com/fpga", 1);
start("pattern", ["bash", "-c", "ls /dev/nvidia*"], "nvidia.com/gpu", 1);
start("visited", ["sleep", "3600"], "nvidia.com/gpu", 1);
kubectl("exec visited -- sh -c 'nvidia-debugdump || true'");
