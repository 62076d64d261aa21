//! Volumes that grow, have many files, or cannot be mounted.

use rhai::Dynamic;
use serde_json::{Map, Value};
use simulation::spec::volumes::read_growth;
use wavetank_engine::kernel::Duration;

use super::endings::begin;
use super::faults::act;
use super::{Call, Chapter, Function, Receiver, Repair, Returns};
use crate::convert::to_json;
use crate::errors::{Fallible, Problem};

/// With these limits the longest change of ownership still fits the clock.
const MAX_FILES: i64 = 1_000_000_000;
const MAX_TIME_PER_FILE: Duration = Duration::from_secs(1);

pub(super) const FUNCTIONS: &[Function] = &[
    Function {
        name: "volume_grows",
        signatures: &["volume_grows(target, rate)", "volume_grows(target, rate, #{ … })"],
        summary: "Lets the program of a pod write to a volume at a rate such as `\"2Gi/h\"`, until the fault ends. \
            `target` is a claim, or [pods](#targets) together with the option `volume`. The bytes go into the file \
            `written.dat` at the mount point, so `df` shows them and `rm` frees them. They fill the \
            [device of the volume](resources.md#the-size-of-a-volume), and the panel `volume_usage` of a chart shows how full that is.",
        example: "apply(`\n    apiVersion: v1\n    kind: Pod\n    metadata: { name: db }\n    spec:\n      \
            volumes: [{ name: data, emptyDir: { medium: Memory, sizeLimit: 100Mi } }]\n      \
            containers: [{ name: db, image: \"nginx:1.25\", volumeMounts: [{ name: data, mountPath: /data }] }]\n`);\n\
            volume_grows(\"pod/db\", \"1Gi/m\", #{ volume: \"data\", when_full: \"exit 1\" });\n\
            run_for(\"30s\");\n\
            expect(get(\"pod/db\").restarts > 0, \"the full volume ends the program\");",
        receiver: Receiver::Cluster,
        arity: 2..=3,
        ..Function::new(Chapter::OtherFaults, Returns::Fault(Repair::Heal), grow)
    },
    Function {
        name: "volume_down",
        signatures: &["volume_down(what)"],
        summary: "Makes mounts hang until the fault ends. `what` is a claim, the `server` of NFS volumes, or a CSI \
            driver. A new pod stays in ContainerCreating, and gets `FailedMount` each time that an attempt gives up \
            after two minutes. Running pods are assumed to go on.",
        example: "volume_down(\"nfs.csi.k8s.io\");\n\
            apply(`\n    apiVersion: storage.k8s.io/v1\n    kind: StorageClass\n    metadata: { name: files }\n    \
            provisioner: nfs.csi.k8s.io\n    ---\n    \
            apiVersion: v1\n    kind: PersistentVolumeClaim\n    metadata: { name: films }\n    \
            spec: { accessModes: [ReadWriteMany], storageClassName: files, resources: { requests: { storage: 1Gi } } }\n    \
            ---\n    apiVersion: v1\n    kind: Pod\n    metadata: { name: media }\n    spec:\n      \
            volumes: [{ name: films, persistentVolumeClaim: { claimName: films } }]\n      \
            containers: [{ name: web, image: \"nginx:1.25\", volumeMounts: [{ name: films, mountPath: /films }] }]\n`);\n\
            run_for(\"3m\");\n\
            expect_eq(get(\"pod/media\").phase, \"Pending\", \"the pod waits for its volume\");",
        receiver: Receiver::Cluster,
        arity: 1..=1,
        ..Function::new(Chapter::OtherFaults, Returns::Fault(Repair::Heal), |call| {
            let what = call.target_text(0, "claim or server")?;
            begin(call, |session| session.break_volume_server(&what))
        })
    },
    Function {
        name: "volume_files",
        signatures: &["volume_files(claim, count)", "volume_files(claim, count, time_per_file)"],
        summary: "States how many files the volume of a claim has, besides those that simulated programs write. If a \
            pod has an `fsGroup`, the kubelet changes the owner of each file before the pod starts. That takes 2 ms a \
            file unless you give another time. With `fsGroupChangePolicy: OnRootMismatch` it happens only once.",
        example: "apply(`\n    apiVersion: v1\n    kind: PersistentVolumeClaim\n    metadata: { name: data }\n    \
            spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 10Gi } } }\n`);\n\
            volume_files(\"pvc/data\", 250000);",
        receiver: Receiver::Cluster,
        arity: 2..=3,
        ..Function::new(Chapter::Containers, Returns::Nothing, state_files)
    },
];

fn grow(call: &Call<'_>) -> Fallible<Dynamic> {
    let target = call.target_text(0, "target")?;
    let rate = call.text(1, "rate")?;
    let mut options = Map::new();
    if let Some(given) = call.args.get(2) {
        let Value::Object(map) = to_json(given).map_err(Problem::new)? else {
            return Err(call.wrong("options", "a map like #{ when_full: \"exit 1\" }", given).into());
        };
        options = map;
    }
    let spec = read_growth(&rate, &options).map_err(Problem::of)?;
    begin(call, |session| session.grow_volume(&target, &spec))
}

fn state_files(call: &Call<'_>) -> Fallible<Dynamic> {
    let claim = call.target_text(0, "claim")?;
    let given = call.arg(1)?;
    let Some(count) = given.as_int().ok().filter(|count| (0..=MAX_FILES).contains(count)) else {
        return Err(call.wrong("count", "a whole number from 0 to a billion", given).into());
    };
    let each = if call.args.len() > 2 { Some(Duration::from_nanos(call.duration(2)?)) } else { None };
    if each.is_some_and(|each| each > MAX_TIME_PER_FILE) {
        return Err(call.wrong("time for each file", "at most 1s", call.arg(2)?).into());
    }
    act(call, |session| session.set_volume_files(&claim, count.unsigned_abs(), each))
}
