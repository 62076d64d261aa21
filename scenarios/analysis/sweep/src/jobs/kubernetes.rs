//! A sweep on Kubernetes: an Indexed Job runs the parts.
//!
//! The script and the files it reads are in a ConfigMap, the results on a volume, from which a script copies them. A
//! part that has ended with a failed expectation or an error is not repeated. One that was killed is, and evicted pods
//! do not count as failures.

use std::path::Path;
use std::process::Command;

use diagnostics::{Diagnostic, PathText};
use inputs::files::InputRecord;
use script::Script;
use serde_json::{Value, json};

use super::packed::{self, Packed};
use super::programs::{Waited, refused, run, start, wait};
use super::words::{self, quoted, shell};
use super::{ClusterArgs, Handed, Job, Sweep, stopped, write};
use crate::copy::{Copies, Secrets};
use crate::record::{Ending, Record};
use simulation::number::counted;

/// Folder for the manifest and the script, within that of the results.
const FOLDER: &str = "kubernetes";
const MANIFEST: &str = "sweep.yaml";
const FETCH: &str = "fetch.sh";
/// Where the volume is mounted.
const RESULTS: &str = "/results";
/// What a container runs, in the folder that corresponds to the working directory.
const RUN: &str = "wavetank-sweep.sh";
/// The option that opens other folders to a script.
const ALLOW: &str = "allow-read";
/// How often a part is started again after it was killed, such as for lack of memory.
const RETRIES: u32 = 3;
/// Exit codes that would be the same again: a failed expectation, an error, a crash in the simulator.
const FINAL: [u8; 3] = [1, 2, 3];
const INTERRUPTED: &str = "interrupted before the sweep was submitted";

/// What the user says about the cluster.
#[derive(Clone, Debug)]
pub(super) struct Cluster {
    image: String,
    /// Name of a PersistentVolumeClaim.
    volume: String,
    namespace: Option<String>,
}

impl Cluster {
    /// The error is a sentence.
    pub(super) fn of(args: &ClusterArgs) -> Result<Cluster, String> {
        let image = args.image.clone().ok_or("--on kubernetes needs --image, a container image with wavetank")?;
        let volume = args.volume.clone();
        let volume = volume.ok_or("--on kubernetes needs --volume, a PersistentVolumeClaim for the results")?;
        Ok(Cluster { image, volume, namespace: args.namespace.clone() })
    }
}

/// Writes the manifest and submits it.
pub(super) fn submit(args: &ClusterArgs, job: &Job, sweep: &Sweep<'_>) -> Result<Handed, Diagnostic> {
    let cluster = Cluster::of(args)?;
    let read = InputRecord::start_command();
    let here = (sweep.trial)(sweep.script).ok_or_else(|| Diagnostic::new(INTERRUPTED))?;
    let copies = Copies::of_inputs(sweep.script, &read.inputs());

    // Results of another version of the script or of its files stay apart on the volume.
    let mut results = format!("{RESULTS}/{}-{}", job.name, sweep.version);
    if !copies.files.is_empty() {
        results += &crate::inputs::digest(sweep.script, &copies)[..8];
    }

    let folder = Path::new(&job.folder).join(FOLDER);
    let manifest = folder.join(MANIFEST);
    let fetch = folder.join(FETCH);
    let directory = Path::new(&job.directory);
    let packed = Packed::read(directory, &sweep.files, &copies)?;
    check_figures(sweep, &here, &packed)?;
    // The ConfigMap has copies of what the user has allowed.
    let words = words::choose(&job.sweep, &sweep.options, |name| name != Some(ALLOW));
    let mut words: Vec<String> =
        words.iter().map(|word| packed::relative_word(word, directory, &sweep.files)).collect();
    if copies.folder != sweep.script.folder {
        words.splice(0..0, [format!("--{ALLOW}"), packed.start.clone()]);
    }
    // A container has no repository, and must take the same text for published as this machine does.
    words.splice(0..0, copies.files.keys().flat_map(|name| [format!("--{ALLOW}"), format!("{}/{name}", packed.start)]));
    let objects = objects(&Job { sweep: words, ..job.clone() }, &cluster, &results, packed)?;
    if !copies.files.is_empty() {
        let files = counted(copies.files.len(), "file");
        (sweep.print_progress)(&format!("note: the ConfigMap has the {files} that trial runs with one seed have read"));
    }
    for name in copies.with(Secrets::Removed) {
        (sweep.print_progress)(&format!("note: the ConfigMap has {name} without the values of its Secrets"));
    }
    let yaml = objects.each_ref().map(api::yaml_text).join("---\n");
    write(sweep, FOLDER, [(MANIFEST, yaml), (FETCH, fetch_script(job, &cluster, &results))])?;
    let file = quoted(&manifest.to_text());
    let create = format!("kubectl create -f {file}");
    let merge = [vec!["wavetank".to_owned(), "merge".to_owned(), job.folder.clone()], job.merge.clone()].concat();
    let fetch_and_merge = format!("sh {} && {}", quoted(&fetch.to_text()), shell(&merge));
    let report = format!("report     {fetch_and_merge}\n");
    if args.dry_run {
        (sweep.print)(&format!("submit     {create}\n{report}"));
        return Ok(Handed::Over);
    }
    let mut command = Command::new("kubectl");
    command.args(["create", "-f"]).arg(&manifest);
    let output = run(&mut command, &format!("submit the sweep on a machine that has it:\n  {create}"))?;
    let exists = String::from_utf8_lossy(&output.stderr).contains("AlreadyExists");
    // The ConfigMap of an earlier Job stays if only the Job is deleted. One with this name has the same content.
    let created = exists && String::from_utf8_lossy(&output.stdout).contains("job.batch/");
    if !output.status.success() && !created {
        let problem = refused(&command, output.status, &output.stderr);
        let hint = format!("`kubectl delete -f {file}` removes the earlier job and keeps its results");
        return Err(if exists { problem.with_hint(hint) } else { problem });
    }
    let kubectl = kubectl(&cluster);
    let submitted = format!(
        "submitted  job {name} with {}\n\
         watch      {kubectl} get job {name} --watch\n\
         stop       kubectl delete -f {file}\n",
        counted(job.tasks, "part"),
        name = job.name,
    );
    if !args.wait {
        (sweep.print)(&format!("{submitted}{report}"));
        return Ok(Handed::Over);
    }
    (sweep.print_progress)(&submitted);
    let mut command = Command::new("sh");
    let child = start(command.arg(&fetch).stdout(std::io::stderr()), "a POSIX shell copies the results")?;
    match wait(child, sweep.interrupt)? {
        Waited::Ended(status) if status.success() => Ok(Handed::Back),
        Waited::Ended(status) => Err(Diagnostic::new(format!("the results were not copied ({status})"))
            .with_hint(format!("`{fetch_and_merge}` tries again"))),
        Waited::Interrupted => Ok(stopped(sweep, &format!("kubectl delete -f {file}"))),
    }
}

/// Repeats the run `here` with the files of the ConfigMap: one that the script only lists would otherwise be missing
/// without notice.
fn check_figures(sweep: &Sweep<'_>, here: &Record, packed: &Packed) -> Result<(), Diagnostic> {
    let there = packed.unpacked(|path| {
        (sweep.trial)(&Script { folder: path.parent().unwrap_or(path).to_path_buf(), ..sweep.script.clone() })
    });
    let there =
        there.map_err(|error| format!("cannot try the files of the ConfigMap in a temporary folder: {error}"))?;
    let there = there.ok_or_else(|| Diagnostic::new(INTERRUPTED))?;

    let other = here.figures.iter().find(|figure| !there.figures.contains(figure));
    let difference = match (&there.end, other) {
        (Ending::Stopped(why), _) if there.end != here.end => format!("stops: {why}"),
        (_, Some(figure)) => format!("has another value of `{}`", figure.name),
        _ if there.end.word() != here.end.word() => format!("ends as \"{}\"", there.end.word()),
        _ => return Ok(()),
    };
    let message = format!("with the files of the ConfigMap, the run with seed {} {difference}", here.seed);
    Err(Diagnostic::new(message).with_hint(
        "the ConfigMap has only the files that the script reads; make the script also read the files that it only \
         lists, or put the folder into the image and start `wavetank sweep --shard I/N` there",
    ))
}

/// The ConfigMap and the Job.
fn objects(job: &Job, cluster: &Cluster, results: &str, mut packed: Packed) -> Result<[Value; 2], Diagnostic> {
    let run = format!(
        "# A part that is started again goes on where it stopped.\n\
         cd {} || exit 2\n\
         exec wavetank sweep {} \\\n  --out {} --jobs {} --shard \"$((JOB_COMPLETION_INDEX + 1))/{}\"\n",
        quoted(&packed.directory),
        shell(&job.sweep),
        results,
        job.cores,
        job.tasks,
    );
    let run = packed.add(RUN, run);
    let content = packed.content()?;
    // Another name for other content, so that a Job never gets the files of an earlier one.
    let files = format!("{}-{}", job.name, content.digest);
    let ended = json!({ "containerName": "sweep", "operator": "In", "values": FINAL });
    let map = json!({
        "apiVersion": "v1",
        "kind": "ConfigMap",
        "immutable": true,
        "metadata": metadata(&files, cluster),
        "data": content.data,
        "binaryData": content.binary_data,
    });
    let whole = json!({
        "apiVersion": "batch/v1",
        "kind": "Job",
        "metadata": metadata(&job.name, cluster),
        "spec": {
            "completionMode": "Indexed",
            "completions": job.tasks,
            "parallelism": job.parallelism.unwrap_or(job.tasks).min(job.tasks),
            "backoffLimitPerIndex": RETRIES,
            "podFailurePolicy": { "rules": [
                { "action": "FailIndex", "onExitCodes": ended },
                { "action": "Ignore", "onPodConditions": [{ "type": "DisruptionTarget", "status": "True" }] },
            ] },
            "template": { "spec": pod(job, cluster, json!({ "name": files, "items": content.items }), &run) },
        },
    });
    Ok([map, whole])
}

fn metadata(name: &str, cluster: &Cluster) -> Value {
    match &cluster.namespace {
        Some(namespace) => json!({ "name": name, "namespace": namespace }),
        None => json!({ "name": name }),
    }
}

fn pod(job: &Job, cluster: &Cluster, files: Value, run: &str) -> Value {
    let mut requests = json!({ "cpu": job.cores.to_string() });
    let mut resources = json!({});
    if let Some(size) = job.memory {
        requests["memory"] = format!("{size}Mi").into();
        resources["limits"] = json!({ "memory": format!("{size}Mi") });
    }
    resources["requests"] = requests;
    let mut pod = json!({
        "restartPolicy": "Never",
        "automountServiceAccountToken": false,
        "containers": [{
            "name": "sweep",
            "image": cluster.image,
            "command": ["/bin/sh", run],
            "resources": resources,
            "volumeMounts": [
                { "name": "files", "mountPath": packed::FOLDER, "readOnly": true },
                { "name": "results", "mountPath": RESULTS },
            ],
        }],
        "volumes": [
            { "name": "files", "configMap": files },
            { "name": "results", "persistentVolumeClaim": { "claimName": cluster.volume } },
        ],
    });
    if let Some(limit) = job.time_limit {
        pod["activeDeadlineSeconds"] = limit.into();
    }
    pod
}

fn kubectl(cluster: &Cluster) -> String {
    let namespace = cluster.namespace.as_deref().map(|name| format!(" --namespace={}", quoted(name)));
    format!("kubectl{}", namespace.unwrap_or_default())
}

/// Waits for the end of the Job and copies the results, with a pod that has the volume.
fn fetch_script(job: &Job, cluster: &Cluster, results: &str) -> String {
    let name = format!("{}-results", job.name);
    let pod = json!({
        "apiVersion": "v1", "kind": "Pod",
        "metadata": metadata(&name, cluster),
        "spec": {
            "restartPolicy": "Never",
            "automountServiceAccountToken": false,
            "containers": [{
                "name": "results",
                "image": cluster.image,
                "command": ["sleep", "86400"],
                "volumeMounts": [{ "name": "results", "mountPath": RESULTS, "readOnly": true }],
            }],
            "volumes": [{ "name": "results", "persistentVolumeClaim": { "claimName": cluster.volume } }],
        },
    });
    format!(
        "#!/bin/sh
# Waits until job {job_name} has ended, and copies its results here. `wavetank merge` makes the report of them.
set -e
cd {directory}
while :; do
  ended=$({kubectl} get job {job_name} -o 'jsonpath={{.status.conditions[*].type}}')
  case \"$ended\" in *Complete* | *Failed*) break ;; esac
  sleep 10
done
{kubectl} create -f - <<'END'
{pod}END
trap '{kubectl} delete pod {name} --wait=false' EXIT
{kubectl} wait --for=condition=Ready pod/{name} --timeout=10m
mkdir -p results
{kubectl} cp {name}:{results}/results results
",
        job_name = job.name,
        directory = quoted(&Path::new(&job.directory).join(&job.folder).to_text()),
        kubectl = kubectl(cluster),
        pod = api::yaml_text(&pod),
    )
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    #[test]
    fn a_container_gets_the_arguments_unchanged_and_counts_parts_from_1() {
        let folder = std::env::temp_dir().join(format!("wavetank's \"$HOME\" {}", std::process::id()));
        fs::create_dir_all(folder.join("labs")).unwrap();
        fs::write(folder.join("a.rhai"), "cluster();").unwrap();
        let words = ["../a.rhai", "--set", "text=it's $HOME $(HOME) `a` \"b\" \\ \n  c"].map(str::to_owned);
        let job = Job { name: "a".into(), sweep: words.to_vec(), tasks: 4, cores: 2, ..Job::default() };
        let cluster = Cluster { image: "wavetank".into(), volume: "results".into(), namespace: None };
        let copies = Copies { folder: "..".into(), ..Copies::default() };
        let packed = Packed::read(&folder.join("labs"), &["../a.rhai".into()], &copies).unwrap();
        let [map, whole] = objects(&job, &cluster, "/results/a", packed).unwrap();
        let files = &whole["spec"]["template"]["spec"]["volumes"][0]["configMap"]["items"];
        assert_eq!(files[0]["path"], "a.rhai");
        assert_eq!(files[1]["path"], "labs/wavetank-sweep.sh");
        let run = map["data"][files[1]["key"].as_str().unwrap()].as_str().unwrap();
        // The program prints its arguments, in the folder of this test.
        let run = run.replace("cd /sweep", &format!("cd {}", quoted(&folder.to_string_lossy())));
        let run = run.replace("exec wavetank", "exec printf '%s\\0'");
        let output = Command::new("sh").args(["-c", &run]).env("JOB_COMPLETION_INDEX", "2").output().unwrap();
        let printed = String::from_utf8(output.stdout).unwrap();
        let others = ["--out", "/results/a", "--jobs", "2", "--shard", "3/4"].map(str::to_owned);
        let expected = [&["sweep".to_owned()][..], &words, &others].concat();
        assert_eq!(printed.split_terminator('\0').collect::<Vec<_>>(), expected);
        fs::remove_dir_all(&folder).unwrap();
    }
}
