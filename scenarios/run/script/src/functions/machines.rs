//! Faults of registries and whole machines: failing pulls, resource pressure, graceful shutdown; also static pods.

use diagnostics::Diagnostic;
use rhai::{Dynamic, ImmutableString};
use simulation::session::effects::Request;
use simulation::spec;
use wavetank_engine::registry::{Trouble, full_name};

use super::effects::tidy_up;
use super::endings::begin;
use super::faults::{act, each};
use super::targets::{names, node_names};
use super::{Call, Chapter, Function, Receiver, Repair, Returns};
use crate::convert::to_json;
use crate::errors::{Fallible, Problem};
use crate::host::borrow;

pub(super) const FUNCTIONS: &[Function] = &[
    Function {
        name: "registry_down",
        signatures: &["registry_down()", "registry_down(what)", "registry_down(what, how)"],
        summary: "Makes image registries unreachable until the fault ends. `what` limits the fault to one registry \
            (`\"docker.io\"`) or one image (`\"nginx:1.25\"`). Without it, all registries are affected.\n\n\
            `how` sets how pulls fail. With `\"timeout\"`, the default, a pull fails after 30 s with `i/o timeout`. \
            With `\"refused\"`, it fails immediately with `connection refused`. A container whose image is already on \
            the node still starts, unless its `imagePullPolicy` is `Always`.",
        example: "let fault = registry_down(\"docker.io\", \"refused\");\n\
            kubectl(\"set image deployment/web nginx=nginx:1.27\");\n\
            run_for(\"10s\");\n\
            fault.end();",
        receiver: Receiver::Cluster,
        arity: 0..=2,
        ..Function::new(Chapter::OtherFaults, Returns::Fault(Repair::RegistryUp), down)
    },
    Function {
        name: "registry_slow",
        signatures: &["registry_slow(speed)", "registry_slow(what, speed)"],
        summary: "Limits the speed at which registries send each image. `what` limits the fault to one registry or one \
            image, as for [`registry_down`](#registry_down). Without this fault, the duration of a pull depends on the \
            cluster's `image_sizes`, and on `bandwidth` and `pull` in its `kubelet` option.",
        example: "registry_slow(\"docker.io\", \"500 kB/s\");\n\
            kubectl(\"set image deployment/web nginx=nginx:1.27\");\n\
            run_for(\"10s\");",
        receiver: Receiver::Cluster,
        arity: 1..=2,
        ..Function::new(Chapter::OtherFaults, Returns::Fault(Repair::RegistryUp), slow)
    },
    Function {
        name: "registry_limited",
        signatures: &["registry_limited(pulls)", "registry_limited(what, pulls)"],
        summary: "Limits registries to the given number of pulls per minute, for all nodes together. Further pulls get \
            `429 Too Many Requests`. `what` limits the fault to one registry or one image, as for \
            [`registry_down`](#registry_down).",
        example: "registry_limited(\"docker.io\", 10);\n\
            kubectl(\"set image deployment/web nginx=nginx:1.27\");\n\
            run_for(\"10s\");",
        receiver: Receiver::Cluster,
        arity: 1..=2,
        ..Function::new(Chapter::OtherFaults, Returns::Fault(Repair::RegistryUp), limited)
    },
    Function {
        name: "registry_lacks",
        signatures: &["registry_lacks(image)"],
        summary: "Makes the registry answer `not found` when a node pulls this image.",
        example: "registry_lacks(\"nginx:1.27\");\n\
            kubectl(\"set image deployment/web nginx=nginx:1.27\");\n\
            run_for(\"10s\");",
        receiver: Receiver::Cluster,
        arity: 1..=1,
        ..Function::new(Chapter::OtherFaults, Returns::Fault(Repair::RegistryUp), lacks)
    },
    Function {
        name: "registry_up",
        signatures: &["registry_up()", "registry_up(what)"],
        summary: "Ends the faults of `registry_down`, `registry_slow`, `registry_limited` and `registry_lacks`. \
            Without an argument, it ends them for all registries. With `what`, it ends the faults that were started \
            with the same `what`. `heal` also ends these faults.",
        example: "registry_down(\"docker.io\");\nkubectl(\"set image deployment/web nginx=nginx:1.27\");\n\
            run_for(\"10s\");\n\
            registry_up(\"docker.io\");",
        receiver: Receiver::Cluster,
        arity: 0..=1,
        ..Function::new(Chapter::Repairs, Returns::Nothing, up)
    },
    Function {
        name: "private_registry",
        signatures: &["private_registry(what, user, password)"],
        summary: "Makes a registry ask for this login from now on. `what` is a host such as `\"ghcr.io\"`, or the \
            beginning of full image names, such as `\"docker.io/shop\"`. A pull fails unless one of the pod's \
            `imagePullSecrets` has the login. Call the function again to change the password. This is a \
            lasting property of the registry and no fault, so the function returns no handle.",
        example: "private_registry(\"registry.example.com\", \"shop\", \"sample\");\n\
            kubectl(\"run api --image=registry.example.com/shop/nginx:1.27\");\n\
            run_for(\"10s\");\n\
            expect(!get(\"pod/api\").ready, \"the pod has no pull secret\");",
        receiver: Receiver::Cluster,
        arity: 3..=3,
        ..Function::new(Chapter::Containers, Returns::Nothing, make_private)
    },
    Function {
        name: "node_pressure",
        signatures: &["node_pressure(node, #{ … })"],
        summary: "Limits the free memory, disk space or process IDs of a node, or of each node of a list. Give each \
            amount as a size or a percentage, and `pids` as a number or a percentage.\n\n\
            From then on, wavetank tracks how much the node's pods use, and how much disk space its images use. A \
            container uses the memory that its pod's annotation `wavetank.dev/memory` gives, or else the memory that \
            it requests. Pods with this annotation can put a node under pressure even if you do not call this \
            function.\n\n\
            The kubelet checks the free resources every 10 s. If one is below its threshold, the kubelet reports \
            pressure, deletes unused images if disk space is low, and evicts pods one at a time. After the fault has \
            ended, the node still reports pressure for five minutes.\n\n\
            The default thresholds are those of a real kubelet: 100Mi of memory, 10 % of nodefs, 15 % of imagefs, and \
            none for process IDs. To change them, set `eviction_hard` or `eviction_soft` in the cluster's `kubelet` \
            option.",
        example: "node_pressure(\"worker-1\", #{ memory_available: \"50Mi\" });\nnode_pressure(\"worker-2\", #{ nodefs_available: \"5%\" });\n\
            run_for(\"10s\");",
        receiver: Receiver::Cluster,
        arity: 2..=2,
        ..Function::new(Chapter::Processes, Returns::Fault(Repair::NodeRelief), pressure)
    },
    Function {
        name: "node_relief",
        signatures: &["node_relief(node)"],
        summary: "Ends `node_pressure` on a node, or on each node of a list. The node still reports pressure for five \
            minutes, which is the kubelet's `eviction_pressure_transition_period`.",
        example: "node_pressure(\"worker-1\", #{ pids: \"2%\" });\nrun_for(\"10s\");\n\
            node_relief(\"worker-1\");",
        receiver: Receiver::Cluster,
        arity: 1..=1,
        ..Function::new(Chapter::Repairs, Returns::Nothing, relief)
    },
    Function {
        name: "pod_network_down",
        signatures: &["pod_network_down(node)"],
        summary: "Breaks the pod network of a node until the fault ends, so that no packets pass between the node's \
            pods and other nodes. You can also name a zone, `\"all nodes\"`, or a list. The kubelet stays healthy, so \
            the node and its pods stay ready, and Services keep sending requests to these pods. See \
            [Networking](network.md).",
        example: "let fault = pod_network_down(\"worker-1\");\nrun_for(\"1m\");\nfault.end();",
        receiver: Receiver::Cluster,
        arity: 1..=1,
        ..Function::new(Chapter::OtherFaults, Returns::Fault(Repair::Heal), pod_network_down)
    },
    Function {
        name: "shutdown",
        signatures: &["shutdown(node)"],
        summary: "Shuts down a [machine](#processes-and-machines) such as `node/worker-1`, or each machine of a list. \
            If the cluster's `kubelet` option has a `shutdown_grace_period`, the kubelet first reports the node as not \
            ready and stops its pods, the critical pods last. Otherwise the machine is off immediately, as after \
            `crash`. The machine boots again when the fault has ended and the shutdown is complete.",
        example: "let fault = shutdown(\"node/worker-1\");\nrun_for(\"1m\");\nfault.end();",
        receiver: Receiver::Cluster,
        arity: 1..=1,
        ..Function::new(Chapter::Processes, Returns::Fault(Repair::Restart), shutdown)
    },
    Function {
        name: "static_pod",
        signatures: &["static_pod(node, manifest)"],
        summary: "Puts a pod manifest (a YAML string or a map) into `/etc/kubernetes/manifests` on a node. The file is \
            named after the pod, and replaces an existing manifest of the same name. The kubelet runs the pod even if \
            the API server is unavailable. It also creates a mirror pod named `NAME-NODE` in the API, and creates that \
            mirror pod again if you delete it.",
        example: "static_pod(\"worker-1\", `\n    apiVersion: v1\n    kind: Pod\n    metadata: { name: agent, namespace: kube-system }\n    \
            spec: { containers: [{ name: agent, image: \"nginx:1.25\" }] }\n`);\n\
            run_for(\"10s\");",
        receiver: Receiver::Cluster,
        arity: 2..=2,
        ..Function::new(Chapter::Containers, Returns::Nothing, static_pod)
    },
    Function {
        name: "remove_static_pod",
        signatures: &["remove_static_pod(node, name)"],
        summary: "Moves a manifest out of `/etc/kubernetes/manifests` on a node, until the fault ends. The kubelet \
            then stops the pod. `name` is a pod that you added with `static_pod`. If the cluster was created with \
            `like`, it can also be `etcd`, `kube-apiserver`, `kube-controller-manager` or `kube-scheduler`, which \
            stops that component of the control plane.",
        example: "cluster(#{ like: \"kind\" });\n\
            let fault = remove_static_pod(\"kind-control-plane\", \"kube-scheduler\");\n\
            run_for(\"10s\");\n\
            fault.end();",
        receiver: Receiver::Cluster,
        arity: 2..=2,
        ..Function::new(Chapter::Containers, Returns::Fault(Repair::RestoreStaticPod), remove_static_pod)
    },
    Function {
        name: "restore_static_pod",
        signatures: &["restore_static_pod(node, name)"],
        summary: "Puts back a manifest that `remove_static_pod` has moved away. The kubelet then starts a new pod from \
            it.",
        example: "cluster(#{ like: \"kind\" });\n\
            remove_static_pod(\"kind-control-plane\", \"kube-scheduler\");\n\
            run_for(\"10s\");\n\
            restore_static_pod(\"kind-control-plane\", \"kube-scheduler\");",
        receiver: Receiver::Cluster,
        arity: 2..=2,
        ..Function::new(Chapter::Repairs, Returns::Nothing, restore_static_pod)
    },
];

fn down(call: &Call<'_>) -> Fallible<Dynamic> {
    let trouble = match call.args.len() {
        2 => match &*call.text(1, "way")? {
            "timeout" => Trouble::Silent,
            "refused" => Trouble::Refuses,
            other => {
                let problem =
                    Problem::new(format!("`registry_down` takes \"timeout\" or \"refused\", not \"{other}\""));
                return Err(problem.into());
            }
        },
        _ => Trouble::Silent,
    };
    let target = target(call, 1)?;
    begin(call, |session| Ok(session.registry_fault(target.as_deref(), trouble)))
}

/// The registry or image: the first argument, if there are at least `from` arguments.
fn target(call: &Call<'_>, from: usize) -> Fallible<Option<ImmutableString>> {
    if call.args.len() < from {
        return Ok(None);
    }
    let name = call.text(0, "registry or image")?;
    match name.is_empty() || name.contains(char::is_whitespace) {
        true => Err(Problem::new(format!("\"{name}\" is neither a registry's host nor an image"))
            .hint("write \"docker.io\" or \"nginx:1.25\"")
            .into()),
        false => Ok(Some(name)),
    }
}

fn slow(call: &Call<'_>) -> Fallible<Dynamic> {
    let target = target(call, 2)?;
    let text = call.text(call.args.len() - 1, "speed")?;
    let Some(bytes) = spec::kubelet::speed(&text) else {
        return Err(Problem::new(format!(
            "a speed must be a string such as \"500 kB/s\" or \"5 MB/s\", not \"{text}\""
        ))
        .into());
    };
    begin(call, |session| Ok(session.registry_fault(target.as_deref(), Trouble::Slow(bytes))))
}

fn limited(call: &Call<'_>) -> Fallible<Dynamic> {
    let target = target(call, 2)?;
    let arg = call.arg(call.args.len() - 1)?;
    let Some(pulls) = arg.as_int().ok().and_then(|pulls| u32::try_from(pulls).ok()) else {
        return Err(call.wrong("number of pulls", "a whole number of at least 0", arg).into());
    };
    begin(call, |session| Ok(session.registry_fault(target.as_deref(), Trouble::Limited(pulls))))
}

fn lacks(call: &Call<'_>) -> Fallible<Dynamic> {
    let target = target(call, 1)?;
    begin(call, |session| Ok(session.registry_fault(target.as_deref(), Trouble::Lacks)))
}

fn up(call: &Call<'_>) -> Fallible<Dynamic> {
    let target = target(call, 1)?;
    tidy_up(call, || act(call, |session| Ok(session.registry_up(target.as_deref()))))
}

fn make_private(call: &Call<'_>) -> Fallible<Dynamic> {
    let what = call.text(0, "registry")?;
    let prefix = what.trim_end_matches('/');
    // The full name of an image begins with its host, and its tag is not compared.
    let image = format!("{prefix}/any/image:1");
    let has_tag = prefix.split_once('/').is_some_and(|(_, path)| path.contains([':', '@']));
    if full_name(&image) != image || has_tag || prefix.contains("//") || prefix.contains(char::is_whitespace) {
        let problem = Problem::new(format!("\"{what}\" is not a registry's host, with or without a path"));
        return Err(problem.hint("write \"ghcr.io\" or \"docker.io/shop\"").into());
    }
    let user = call.text(1, "user")?;
    let password = call.text(2, "password")?;
    let done = act(call, |session| {
        session.world_mut().make_registry_private(prefix, &user, &password);
        Ok(format!("{prefix} asks for a login"))
    })?;
    let host = prefix.split('/').next().unwrap_or(prefix);
    borrow(call.host).ask(&call.place(), Request::Login(host.into()));
    Ok(done)
}

fn pressure(call: &Call<'_>) -> Fallible<Dynamic> {
    let nodes = node_names(call)?;
    let left = call.arg(1)?;
    if !left.is_map() {
        return Err(call.wrong("rest", "a map like #{ memory_available: \"50Mi\" }", left).into());
    }
    let value = to_json(left).map_err(Problem::new)?;
    let left = spec::kubelet::pressure(&value).map_err(Problem::of)?;
    begin(call, |session| {
        let texts: Result<Vec<String>, Diagnostic> =
            nodes.iter().map(|node| session.node_pressure(node, &left)).collect();
        Ok(texts?.join("\n"))
    })
}

fn pod_network_down(call: &Call<'_>) -> Fallible<Dynamic> {
    let nodes = names(call, 0)?;
    begin(call, |session| {
        let texts: Result<Vec<String>, Diagnostic> = nodes.iter().map(|node| session.pod_network_down(node)).collect();
        Ok(texts?.join("\n"))
    })
}

fn relief(call: &Call<'_>) -> Fallible<Dynamic> {
    let nodes = node_names(call)?;
    let nothing = Default::default();
    tidy_up(call, || {
        act(call, |session| {
            let texts: Result<Vec<String>, Diagnostic> =
                nodes.iter().map(|node| session.node_pressure(node, &nothing)).collect();
            Ok(texts?.join("\n"))
        })
    })
}

fn shutdown(call: &Call<'_>) -> Fallible<Dynamic> {
    begin(call, each(call, |session, name| session.shut_down(name))?)
}

fn static_pod(call: &Call<'_>) -> Fallible<Dynamic> {
    let node = call.target_text(0, "node")?;
    let manifest = call.arg(1)?;
    let value = if manifest.is_map() {
        to_json(manifest).map_err(Problem::new)?
    } else {
        let text = crate::words::dedent(&call.text(1, "manifest")?);
        let mut documents =
            kubectl::yaml_documents(&text).map_err(|why| Problem::new(format!("the manifest is not YAML: {why}")))?;
        match (documents.pop(), documents.is_empty()) {
            (Some(one), true) => one,
            _ => return Err(Problem::new("the manifest of a static pod must be one YAML document").into()),
        }
    };
    act(call, |session| session.static_pod(&node, &value))
}

fn restore_static_pod(call: &Call<'_>) -> Fallible<Dynamic> {
    let node = call.target_text(0, "node")?;
    let name = call.text(1, "pod")?;
    act(call, |session| session.restore_static_pod(&node, &name))
}

fn remove_static_pod(call: &Call<'_>) -> Fallible<Dynamic> {
    let node = call.target_text(0, "node")?;
    let name = call.text(1, "pod")?;
    begin(call, |session| session.remove_static_pod(&node, &name))
}
