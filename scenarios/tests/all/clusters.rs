//! Tests `wavetank sweep --on slurm` and `--on kubernetes` with programs that stand in for `sbatch` and `kubectl`. They
//! run the parts at once, with a real shell. `tests/slurm/run.sh` uses a real Slurm.

#![cfg(unix)]

use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::process::Command;

/// Text that a shell, Slurm or Kubernetes could change.
const TEXT: &str = "it's \"a\" $HOME $(HOME) `b` \\ %A %%\n  two lines";

/// One expectation fails for all seeds.
const LAB: &str = "\
cluster(#{ nodes: 1 });
run_for(\"1s\");
measure(\"letters\", setting(\"text\", \"\").len());
expect(setting(\"text\", \"\") == \"\", \"there is no text\");
";

/// Runs all parts of a job array, and then prints its number.
const SBATCH: &str = r#"#!/bin/sh
PATH=/usr/bin:/bin
for script; do :; done
echo "$@" >> "$LOG"
last=$(sed -n 's/^#SBATCH --array=1-\([0-9]*\).*/\1/p' "$script")
for part in $(seq "${last:-1}"); do
  SLURM_ARRAY_TASK_ID=$part SLURM_CPUS_PER_TASK=2 /bin/sh "$script" > "part-$part.log" 2>&1
  echo "$script $part: $?" >> "$LOG"
done
wc -l < "$LOG"
"#;

struct Folder(PathBuf);

struct Outcome {
    code: Option<i32>,
    stdout: String,
    stderr: String,
}

impl Folder {
    /// A folder whose name needs quotes.
    fn new(name: &str) -> Folder {
        let folder = format!("cluster's \"{name}\" $HOME {}", std::process::id());
        let folder = Path::new(env!("CARGO_TARGET_TMPDIR")).join(folder);
        let _ = fs::remove_dir_all(&folder);
        fs::create_dir_all(folder.join("bin")).unwrap();
        // The files for a cluster get a setting only if the script has its text.
        fs::write(folder.join("my lab.rhai"), format!("{LAB}/* {TEXT} */\n")).unwrap();
        Folder(folder)
    }

    /// Adds a program to the search path.
    fn program(&self, name: &str, text: &str) {
        let path = self.0.join("bin").join(name);
        fs::write(&path, text).unwrap();
        fs::set_permissions(&path, fs::Permissions::from_mode(0o755)).unwrap();
    }

    /// Runs `wavetank sweep` with the script, a text and further words.
    fn sweep(&self, more: &str) -> Outcome {
        let text = format!("text={}", TEXT.replace(',', "\\,"));
        let words = ["sweep", "my lab.rhai", "--set", &text, "--seeds", "1..6"];
        self.run(&[words.as_slice(), &more.split_whitespace().collect::<Vec<_>>()].concat())
    }

    fn run(&self, words: &[&str]) -> Outcome {
        let mut command = Command::new(env!("CARGO_BIN_EXE_wavetank"));
        command.args(words).current_dir(&self.0);
        // Not the programs of this machine.
        command.env("PATH", self.0.join("bin")).env("LOG", self.0.join("log"));
        let output = command.output().unwrap();
        let text = |bytes| String::from_utf8(bytes).unwrap();
        Outcome { code: output.status.code(), stdout: text(output.stdout), stderr: text(output.stderr) }
    }

    fn read(&self, path: &str) -> String {
        String::from_utf8(fs::read(self.0.join(path)).unwrap_or_else(|error| panic!("{path}: {error}"))).unwrap()
    }
}

impl Outcome {
    #[track_caller]
    fn ends(self, code: i32) -> Self {
        assert_eq!(self.code, Some(code), "{}{}", self.stdout, self.stderr);
        self
    }

    #[track_caller]
    fn says(self, part: &str) -> Self {
        let all = format!("{}{}", self.stdout, self.stderr);
        assert!(all.contains(part), "no {part:?} in\n{all}");
        self
    }
}

impl Drop for Folder {
    fn drop(&mut self) {
        let _ = fs::remove_dir_all(&self.0);
    }
}

#[test]
fn slurm_gets_the_words_unchanged_and_the_report_is_that_of_one_machine() {
    let folder = Folder::new("slurm");
    folder.program("sbatch", SBATCH);
    folder.sweep("--out whole").ends(1);
    let options = "--tasks 3 --parallelism 2 --time-limit 90m --memory 2G --sbatch --partition=long --sbatch qos=low";
    let submitted = folder.sweep(&format!("--out parts --on slurm {options}")).ends(0);
    submitted.says("submitted  job 4 with 3 parts; then job 6 makes the report").says("squeue --jobs=4,6");
    let log = folder.read("log");
    let parts = "sweep.sh 1: 1\nsweep.sh 2: 1\nsweep.sh 3: 1\n";
    assert_eq!(
        log,
        format!("--parsable sweep.sh\n{parts}--parsable --dependency=afterany:4 merge.sh\nmerge.sh 1: 1\n")
    );
    let script = folder.read("parts/slurm/sweep.sh");
    for line in ["--array=1-3%2", "--requeue", "--time=1:30:00", "--mem=2048M", "--partition=long", "--qos=low"] {
        assert!(script.contains(&format!("#SBATCH {line}\n")), "{line}: {script}");
    }
    for file in ["sweep.txt", "sweep.json"] {
        assert_eq!(folder.read(&format!("whole/{file}")), folder.read(&format!("parts/{file}")));
    }
    folder.sweep("--out parts --on slurm --wait --tasks 2").ends(1).says("there is no text");
}

#[test]
fn jobs_on_another_cluster_of_slurm_are_named_with_it() {
    let folder = Folder::new("federation");
    folder.program("sbatch", "#!/bin/sh\necho \"$@\" >> \"$LOG\"; echo '7;north'\n");
    let options = "--on slurm --sbatch --clusters=north,south";
    folder.sweep(options).ends(0).says("scancel --clusters=north 7 7").says("squeue --clusters=north --jobs=7,7");
    assert!(folder.read("log").contains("--clusters=north --dependency=afterany:7 merge.sh"));
    folder.sweep(&format!("{options} --dry-run")).ends(0).says("sweep.sh | cut -d';' -f1)");
}

#[test]
fn a_missing_or_refusing_program_is_named_with_a_way_out() {
    let folder = Folder::new("refused");
    folder.sweep("--on slurm").ends(2).says("sbatch was not found").says("sbatch --parsable sweep.sh");
    folder.program("sbatch", "#!/bin/sh\necho 'sbatch: error: invalid partition specified: long' >&2; exit 1\n");
    folder.sweep("--on slurm").ends(2).says("sbatch has failed: sbatch: error: invalid partition specified: long");
    folder.sweep("--on slurm --wait").ends(2).says("invalid partition").says("sbatch has failed");
    folder.sweep("--on slurm --image a").ends(2).says("--image is an option for --on kubernetes");
    folder.sweep("--on slurm --shard 1/2").ends(2).says("cannot be used with");
    folder.sweep("--tasks 2").ends(2).says("--on");
    folder.sweep("--on kubernetes").ends(2).says("--image");
    folder.sweep("--on kubernetes --image a").ends(2).says("--volume");
    let options = "--on kubernetes --image a --volume b --out c";
    folder.sweep(options).ends(2).says("kubectl was not found").says("kubectl create -f c/kubernetes/sweep.yaml");
    folder.program("kubectl", "#!/bin/sh\necho 'Error (AlreadyExists): jobs \"c\" already exists' >&2; exit 1\n");
    folder.sweep(options).ends(2).says("kubectl delete -f c/kubernetes/sweep.yaml");
    fs::write(folder.0.join("large.yaml"), vec![b'#'; 1 << 20]).unwrap();
    fs::write(folder.0.join("my lab.rhai"), format!("{LAB}kubectl(\"apply -f large.yaml\"); /* {TEXT} */")).unwrap();
    folder
        .sweep("--on kubernetes --image a --volume b --out d")
        .ends(2)
        .says("large.yaml has 1048576")
        .says("--shard I/N");
}

/// The API server and the Job controller are those of wavetank.
#[test]
fn kubernetes_accepts_the_manifest() {
    let folder = Folder::new("kubernetes");
    fs::write(folder.0.join("data.bin"), [0xff, 0xfe, 0]).unwrap();
    fs::write(folder.0.join("my lab.rhai"), format!("{LAB}/* data.bin {TEXT} */")).unwrap();
    let options = "--memory 1G --time-limit 2h --tasks 3 --parallelism 2 --dry-run";
    let written = folder.sweep(&format!("--on kubernetes --image a --volume b --out c {options}")).ends(0);
    written
        .says("submit     kubectl create -f c/kubernetes/sweep.yaml")
        .says("sh c/kubernetes/fetch.sh && wavetank merge c");
    let script = "\
        cluster();
        kubectl(\"create -f c/kubernetes/sweep.yaml\");
        run_for(\"1s\");
        kubectl(\"get pods -l job-name=c -L batch.kubernetes.io/job-completion-index\");
        expect(pods().len() == 2, \"two parts at the same time\");";
    fs::write(folder.0.join("create.rhai"), script).unwrap();
    let run = folder.run(&["run", "create.rhai"]).ends(0).says("job.batch/c created");
    assert!(!run.stdout.contains("wavetank:"), "no field is without effect: {}", run.stdout);
}
