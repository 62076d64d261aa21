//! Predicts what a container's program does: it runs forever, or ends after some time with an exit code.
//!
//! A prediction executes nothing. `shell` understands `sleep`, `true`, `false`, `exit`, `echo` and similar commands,
//! alone or in a script of `sh -c` with `;`, `&&`, `||`, `|`, `&`, newlines, `for … in …; do …; done` and `while true`.
//! Other programs run in the crate `container`, if it has their commands or their image: this module decides which, and
//! [`inside`](crate::inside) runs them.
//!
//! An annotation of the pod comes before both: `wavetank.dev/run: "5s exit 1"` or `wavetank.dev/run: forever`, with the
//! suffix `.NAME` for one container. `wavetank.dev/stop: 20s` or `never` sets the time from SIGTERM to the end.

mod commands;
pub(crate) mod images;
mod shell;

use container::images::Images;
use k8s_openapi::api::core::v1::{Container, PodSpec};
use protocol::kubelet::schedule::seconds;

use self::commands::{base, commands, copies_unknown_file, lacks_others, script};
pub(super) use self::commands::{has_known_commands, is_shell, missing, runs};
use self::shell::Run;
pub(super) use self::shell::{Mark, What};

use kernel::Duration;
use objects::ObjectMeta;

/// Annotation with the behaviour of a pod's containers.
pub const ANNOTATION: &str = "wavetank.dev/run";

/// Annotation with the time from SIGTERM to the end of a pod's containers: `1h`, or `never`.
pub const STOP: &str = "wavetank.dev/stop";

/// The time from SIGTERM to the end of a container, and its exit code, if the pod defines them: `20s`, `never`, `5s
/// exit 143`.
pub(super) fn stops(pod: &ObjectMeta, container: &str) -> Option<(Duration, i32)> {
    match annotation_of(pod, STOP, container)? {
        "never" => Some((Duration::from_nanos(u64::MAX / 4), 0)),
        text => match annotated(text)? {
            Program::Ends(after, code) => Some((after, code)),
            Program::Forever | Program::Unknown => None,
        },
    }
}

/// Whether a container's process 1 has no handler for SIGTERM, so that the kernel does not deliver it: `sleep`, or a
/// script without `trap`.
pub(super) fn ignores_sigterm(container: &Container, pod: &PodSpec, meta: &ObjectMeta) -> bool {
    let words = words(container);
    // With a shared process namespace, process 1 is the sandbox's.
    let first = pod.share_process_namespace != Some(true) && pod.host_pid != Some(true);
    first
        && !words.is_empty()
        && annotation_of(meta, ANNOTATION, &container.name).is_none()
        && Program::of_words(&words) != Program::Unknown
        && !words.iter().any(|word| word.contains("trap "))
}

/// The value of a pod's annotation for a container: `key.NAME`, or `key` for all.
pub(super) fn annotation_of<'a>(pod: &'a ObjectMeta, key: &str, container: &str) -> Option<&'a str> {
    if pod.annotations.is_empty() {
        return None;
    }
    pod.annotation(&format!("{key}.{container}")).or_else(|| pod.annotation(key))
}

/// The end of a container's program.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Program {
    Forever,
    /// It ends after this time, with an exit code.
    Ends(Duration, i32),
    /// Its behaviour is not known.
    Unknown,
}

impl Program {
    /// The program of a container; `images`: what images run. Without them only commands are understood.
    pub fn of(container: &Container, pod: &ObjectMeta, images: Option<&Images>) -> Program {
        if let Some(program) = annotation_of(pod, ANNOTATION, &container.name).and_then(annotated) {
            return program;
        }
        if let Some(observed) = images.and_then(|images| images::observed(container, images)) {
            return observed;
        }
        match images.and_then(|images| images::own_program(container, images)) {
            Some(outline) => images::program(container, outline),
            None => Program::of_words(&words(container)),
        }
    }

    /// The program of a command with its arguments.
    pub(super) fn of_words(words: &[&str]) -> Program {
        if words.is_empty() { Program::Unknown } else { Run::default().simple(words).finish() }
    }
}

/// The known actions of a container's program up to `limit`.
pub(super) fn marks(container: &Container, limit: Duration) -> Vec<Mark> {
    let words = words(container);
    if words.is_empty() { Vec::new() } else { Run::recording(limit).simple(&words).into_marks() }
}

/// Duration, exit code and actions of a command; `None` if it is not understood, or never ends.
pub(super) fn follow(words: &[&str]) -> Option<(Duration, i32, Vec<Mark>)> {
    let Program::Ends(takes, code) = Program::of_words(words) else { return None };
    Some((takes, code, Run::recording(takes).simple(words).into_marks()))
}

/// The files that a container's script creates and removes: time, path, and whether the file exists from then on.
pub(super) fn files(container: &Container) -> Vec<(Duration, String, bool)> {
    // Following a loop for a day takes long, and most scripts leave no files.
    if !words(container).iter().any(|word| ["touch", "rm", ">"].iter().any(|it| word.contains(it))) {
        return Vec::new();
    }
    let file = |mark: Mark| match mark.what {
        What::File(path, exists) => Some((mark.at, path, exists)),
        What::Print(_) | What::Date => None,
    };
    marks(container, FILES_WITHIN).into_iter().filter_map(file).collect()
}

/// Tool and path of a command that checks for a file: `cat FILE`, `test -f FILE`.
pub(super) fn looks_at(command: &[String]) -> Option<(String, String)> {
    let words: Vec<&str> = command.iter().map(String::as_str).collect();
    let inner: Vec<&str>;
    let words = match words.as_slice() {
        [shell, flag, script] if shell.ends_with("sh") && flag.ends_with('c') => {
            inner = script.split_whitespace().collect();
            &inner[..]
        }
        words => words,
    };
    let tool = words.first()?.rsplit('/').next()?;
    let path = match (tool, words) {
        ("cat" | "ls" | "stat", [_, path]) => path,
        ("test", [_, "-e" | "-f", path]) | ("[", [_, "-e" | "-f", path, "]"]) => path,
        _ => return None,
    };
    Some((tool.to_owned(), (*path).to_owned()))
}

/// The time up to which a script's files are tracked.
const FILES_WITHIN: Duration = Duration::from_secs(24 * 3_600);

/// Commands whose effect `shell` predicts fully if their arguments are plain.
const PREDICTED: [&str; 10] = [":", "date", "echo", "exit", "false", "mkdir", "rm", "sleep", "touch", "true"];

/// Whether a container's program has to be simulated, because its end or its output cannot be predicted.
pub(super) fn needs_simulation(container: &Container, pod: &ObjectMeta, images: &Images) -> bool {
    let words = words(container);
    if is_described(pod, &container.name) || images::observed(container, images).is_some() {
        return false;
    }
    if let Some(outline) = images::own_program(container, images) {
        return images::runs(container, outline);
    }
    if words.is_empty() || copies_unknown_file(&words, container, images) {
        return false;
    }
    if container.stdin == Some(true) && is_shell(words[0]) {
        return true;
    }
    let plain = |text: &str| !text.contains(['$', '`', '<', '*', '?', '~', '(', '{', '\\']);
    let message = container.termination_message_path.as_deref().unwrap_or("/dev/termination-log");
    // What it writes to a volume is there for other containers.
    let mounts = || container.volume_mounts.iter().flatten().map(|mount| mount.mount_path.as_str());
    let keeps = |script: &str| script.contains('>') && mounts().any(|path| script.contains(path));
    let predicted = match script(&words) {
        Some(script) => {
            plain(script)
                && !script.contains(message)
                && !keeps(script)
                && commands(script).iter().all(|it| PREDICTED.contains(it))
        }
        None => words.iter().all(|word| plain(word)) && PREDICTED.contains(&base(words[0])),
    };
    !predicted && (has_known_commands(&words) || lacks_others(&words, container, images))
}

/// Whether the command of a container calls a program that is not simulated.
pub(super) fn calls_unknown(container: &Container, images: &Images) -> bool {
    match words(container).as_slice() {
        [] => false,
        [shell] if is_shell(shell) => false,
        words => !has_known_commands(words) && images::own_program(container, images).is_none(),
    }
}

/// Whether annotations describe when the program of a container ends.
pub(super) fn is_described(pod: &ObjectMeta, container: &str) -> bool {
    [ANNOTATION, STOP].iter().any(|key| annotation_of(pod, key, container).is_some())
}

/// Whether a simulated program answers at the ports of a container as the real one does.
pub(super) fn is_answered(container: &Container, pod: &ObjectMeta, images: &Images) -> bool {
    let sketched = images.outline(container.image.as_deref().unwrap_or_default()).is_some_and(|it| it.sketched);
    !sketched && is_simulated(container, pod, images)
}

/// Whether a container's program can be simulated.
pub(super) fn is_simulated(container: &Container, pod: &ObjectMeta, images: &Images) -> bool {
    let described = is_described(pod, &container.name);
    let words = words(container);
    let known = || images.outline(container.image.as_deref().unwrap_or_default()).is_some();
    !described && if words.is_empty() { known() } else { has_known_commands(&words) || known() }
}

/// The command of a container. Arguments alone are one, too, unless they begin with an option: then the image has an
/// entry point that gets them.
pub(super) fn words(container: &Container) -> Vec<&str> {
    let all = container.command.iter().flatten().chain(container.args.iter().flatten());
    let words: Vec<&str> = all.map(String::as_str).collect();
    if words.first().is_some_and(|first| first.starts_with('-')) { Vec::new() } else { words }
}

/// Parses `5s exit 1`, `5s`, `exit 1` or `forever`.
pub(super) fn annotated(text: &str) -> Option<Program> {
    let mut words = text.split_whitespace().peekable();
    if words.peek() == Some(&"forever") {
        return Some(Program::Forever);
    }
    let duration = words.peek().and_then(|word| seconds(word));
    if duration.is_some() {
        words.next();
    }
    let code = match (words.next(), words.next()) {
        (None, _) if duration.is_some() => 0,
        (Some("exit"), Some(code)) => code.parse().ok()?,
        _ => return None,
    };
    Some(Program::Ends(duration.unwrap_or(Duration::ZERO), code))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_what_can_be_simulated_and_not_predicted_is_simulated() {
        let simulated = |words: &[&str]| {
            let command = Some(words.iter().map(|word| (*word).to_owned()).collect());
            let container = Container { command, ..Container::default() };
            needs_simulation(&container, &ObjectMeta::named("default", "a"), &Images::default())
        };
        assert!(simulated(&["sh", "-c", "until nslookup db; do echo waiting; sleep 2; done"]));
        assert!(simulated(&["sh", "-c", "echo $HOME; exit 1"]) && simulated(&["env"]));
        assert!(simulated(&["python", "-m", "http.server"]));
        assert!(simulated(&[
            "sh",
            "-c",
            "i=0; while true; do i=$((i + 1)); date; echo $((i * 2)) > /x; sleep 1; done"
        ]));
        for predicted in [&["sleep", "3600"][..], &["sh", "-c", "echo a > /tmp/x; sleep 5 && exit 1"]] {
            assert!(!simulated(predicted), "{predicted:?}");
        }
        for unknown in [&["python", "app.py"][..], &["/app/server", "--port=80"], &["sh", "-c", "cd /app && ./run"]] {
            assert!(!simulated(unknown), "{unknown:?}");
        }
    }

    #[test]
    fn files_of_an_unknown_image_are_not_copied_to_a_volume() {
        let simulated = |image: &str, script: &str| {
            let container = serde_json::json!({"name": "a", "image": image, "command": ["sh", "-c", script],
                "volumeMounts": [{"name": "shared", "mountPath": "/shared"}]});
            let container = serde_json::from_value(container).expect("a container");
            needs_simulation(&container, &ObjectMeta::named("default", "a"), &Images::default())
        };
        assert!(!simulated("example.com/a", "mkdir /shared/bin && /bin/cp -n /opt/tool /shared/bin"));
        assert!(simulated("busybox", "cp /opt/tool /shared"));
        for script in ["cp /etc/hosts /shared", "cp /shared/a /shared/b", "cp /opt/tool /tmp"] {
            assert!(simulated("example.com/a", script), "{script}");
        }
    }

    #[test]
    fn annotations_say_how_a_program_ends() {
        assert_eq!(annotated("5s exit 1"), Some(Program::Ends(Duration::from_secs(5), 1)));
        assert_eq!((annotated("forever"), annotated("soon")), (Some(Program::Forever), None));
        assert_eq!(annotated("1m30s"), Some(Program::Ends(Duration::from_secs(90), 0)));
        assert_eq!(
            ["0.5", "2d", "1m30", "-1s", "d"].map(|text| seconds(text).map(|time| time.as_nanos() / 500_000_000)),
            [Some(1), Some(345_600), None, None, None]
        );
        let looks = |words: &[&str]| looks_at(&words.iter().map(|word| (*word).to_owned()).collect::<Vec<_>>());
        assert_eq!(looks(&["cat", "/tmp/x"]), Some(("cat".to_owned(), "/tmp/x".to_owned())));
        assert_eq!(looks(&["sh", "-c", "test -f /tmp/x"]), Some(("test".to_owned(), "/tmp/x".to_owned())));
        assert_eq!(looks(&["pg_isready"]), None);
    }
}
