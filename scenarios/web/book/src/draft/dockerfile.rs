//! What the last stage of a Dockerfile says about its image.

use std::collections::{BTreeMap, BTreeSet};

use parse_dockerfile::{Command, CopyInstruction, Instruction, Source};
use simulation::session::workstation::ImageBuild;

/// A larger file is not copied into the description. [bytes]
const MAX_FILE: usize = 4_000;
const MAX_FILES: usize = 10;
/// The endings of the files that a simulated server or shell uses. Others may be keys or credentials.
const ENDINGS: [&str; 5] = [".conf", ".css", ".htm", ".html", ".sh"];

#[derive(Clone, Debug, Default)]
pub(super) struct Dockerfile {
    pub from: String,
    pub ports: BTreeSet<u16>,
    pub env: BTreeMap<String, String>,
    pub user: Option<String>,
    pub entrypoint: Vec<String>,
    pub command: Vec<String>,
    /// The small text files that `COPY` brings, by their absolute paths in the image.
    pub files: BTreeMap<String, String>,
    /// The working directory, with a slash at its end.
    folder: String,
}

impl Dockerfile {
    /// `None` if the build has no Dockerfile that can be parsed.
    pub fn read(build: &ImageBuild) -> Option<Dockerfile> {
        let text = build.read_dockerfile()?;
        let parsed = parse_dockerfile::parse(&text).ok()?;
        let stage = parsed.stages().last()?;

        let mut image = Dockerfile { from: stage.from.image.value.to_string(), folder: "/".into(), ..Self::default() };
        for instruction in stage.instructions {
            match instruction {
                Instruction::Cmd(cmd) => image.command = list_words(&cmd.arguments),
                Instruction::Copy(copy) => image.copy_files(build, copy),
                Instruction::Entrypoint(entrypoint) => image.entrypoint = list_words(&entrypoint.arguments),
                Instruction::Env(env) => image.env.extend(read_variables(&env.arguments.value)),
                Instruction::Expose(expose) => {
                    let ports = expose.arguments.iter().map(|port| port.value.trim_end_matches("/tcp").parse::<u16>());
                    image.ports.extend(ports.flatten().filter(|port| *port > 0));
                }
                Instruction::User(user) => image.user = Some(user.arguments.value.to_string()),
                Instruction::Workdir(workdir) => {
                    image.folder = format!("{}/", image.resolve(&workdir.arguments.value).trim_end_matches('/'));
                }
                _ => {}
            }
        }
        Some(image)
    }

    /// The absolute path of a file in the image.
    pub fn resolve(&self, path: &str) -> String {
        match path.trim_start_matches("./") {
            "." => self.folder.clone(),
            path if path.starts_with('/') => path.to_owned(),
            path => format!("{}{path}", self.folder),
        }
    }

    fn copy_files(&mut self, build: &ImageBuild, copy: &CopyInstruction<'_>) {
        if copy.options.iter().any(|option| option.name.value == "from") {
            return;
        }
        let target = self.resolve(&copy.dest.value);
        let in_target = |name: &str| format!("{}/{name}", target.trim_end_matches('/'));

        for source in &copy.src {
            let Source::Path(source) = source else { continue };
            let source = &*source.value;
            let name = source.rsplit('/').next().unwrap_or(source);
            // Docker copies into a folder that exists, also without a slash; a file's name has an ending.
            let is_folder = !target.rsplit('/').next().is_some_and(|last| last.contains('.') || last == name);
            let pairs = match build.list_sources(source) {
                Some(names) => names.iter().map(|name| (format!("{source}/{name}"), in_target(name))).collect(),
                None => vec![(source.to_owned(), if is_folder { in_target(name) } else { target.clone() })],
            };

            let visible = pairs.into_iter().filter(|(source, _)| may_be_published(source));
            let texts = visible.filter_map(|(source, target)| Some((target, build.read_source(&source)?)));
            let room = MAX_FILES.saturating_sub(self.files.len());
            self.files.extend(texts.filter(|(_, text)| text.len() <= MAX_FILE).take(room));
        }
    }
}

/// The draft is among the files of the site, so it must not get secrets.
fn may_be_published(source: &str) -> bool {
    let is_hidden = source.split('/').any(|name| name.starts_with('.') && name != ".");
    !is_hidden && ENDINGS.iter().any(|ending| source.ends_with(ending))
}

fn list_words(command: &Command<'_>) -> Vec<String> {
    match command {
        Command::Exec(words) => words.value.iter().map(|word| word.value.to_string()).collect(),
        Command::Shell(line) => ["/bin/sh", "-c", line.value].map(str::to_owned).to_vec(),
        _ => Vec::new(),
    }
}

/// Reads `A=1 B="x y"` and the older `A 1`. A value that refers to another variable is left out.
fn read_variables(arguments: &str) -> Vec<(String, String)> {
    let words = shlex::split(arguments).into_iter().flatten().collect::<Vec<_>>();
    let pairs = match words.split_first() {
        Some((name, value)) if !name.contains('=') => vec![(name.clone(), value.join(" "))],
        _ => words.iter().filter_map(|word| word.split_once('=')).map(|(a, b)| (a.to_owned(), b.to_owned())).collect(),
    };
    pairs.into_iter().filter(|(_, value)| !value.contains('$')).collect()
}
