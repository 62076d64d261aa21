//! Describes the course's own images, from their Dockerfiles and from the outputs that the lessons show.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write;

use script::page::causes::{Seen, Sighting};

use super::dockerfile::Dockerfile;
use super::proposals::Proposal;
use super::{Table, quote};
use crate::attempt::Attempt;

/// Maximum number of lines of a log.
const MAX_LINES: usize = 30;
/// Base images whose own server is simulated, and serves the files that a Dockerfile adds.
const SERVERS: [&str; 2] = ["httpd", "nginx"];
/// Base images whose shell is simulated with all that a script usually calls.
const DISTRIBUTIONS: [&str; 4] = ["alpine", "busybox", "debian", "ubuntu"];

/// What the lessons so far have shown of each image that the project does not describe.
#[derive(Default)]
pub(super) struct Evidence {
    images: BTreeMap<String, OwnImage>,
    /// By the image's name with its tag.
    dockerfiles: BTreeMap<String, Dockerfile>,
}

#[derive(Default)]
struct OwnImage {
    /// Each with the place of its command.
    sightings: Vec<(String, Sighting)>,
    lessons: BTreeSet<usize>,
}

impl Evidence {
    pub fn add(&mut self, attempt: &Attempt, lesson: usize) {
        let read = attempt.builds.iter().filter_map(|build| Some((build.image.clone(), Dockerfile::read(build)?)));
        self.dockerfiles.extend(read);

        for seen @ (_, sighting) in &attempt.sightings {
            // An image that is described from the start is the author's. Any other has its description from the draft.
            if sighting.is_described && !self.images.contains_key(&sighting.image) {
                continue;
            }
            let image = self.images.entry(sighting.image.clone()).or_default();
            image.lessons.insert(lesson);
            if !image.sightings.contains(seen) {
                image.sightings.push(seen.clone());
            }
        }
    }

    /// A description for each image of which something is known, with the lessons that use the image.
    pub fn describe_images(&self) -> Vec<(Proposal, Vec<usize>)> {
        let describe = |(name, image): (&String, &OwnImage)| {
            let dockerfile = self.dockerfiles.get(name).or_else(|| self.dockerfiles.get(&format!("{name}:latest")));
            let keys = image.write_keys(name, dockerfile)?;
            let sources = if dockerfile.is_some() { "its Dockerfile and the outputs" } else { "the outputs" };
            let reason = format!("{}: this image is described from {sources} in the lesson", image.sightings[0].0);
            let table = Table::Image { name: name.clone(), keys };
            Some((Proposal { table, reason }, image.lessons.iter().copied().collect()))
        };
        self.images.iter().filter_map(describe).collect()
    }
}

impl OwnImage {
    fn list_sightings(&self) -> impl Iterator<Item = &Sighting> {
        self.sightings.iter().map(|(_, sighting)| sighting)
    }

    /// `None` if a description would say no more than wavetank assumes of any image.
    fn write_keys(&self, name: &str, dockerfile: Option<&Dockerfile>) -> Option<String> {
        let exposed = dockerfile.into_iter().flat_map(|dockerfile| &dockerfile.ports);
        let ports: BTreeSet<&u16> = exposed.chain(self.list_sightings().flat_map(|it| &it.ports)).collect();
        let ports = format!("ports = {:?}\n", Vec::from_iter(ports));
        let settings: String = dockerfile.into_iter().map(write_settings).collect();

        if let Some(keys) = dockerfile.and_then(write_simulated_program) {
            return Some(keys + settings.as_str());
        }
        let program = self.write_program(name);
        if program.is_empty() {
            let pages = write_pages(name, BTreeMap::new());
            return dockerfile.filter(|it| !it.ports.is_empty()).map(|_| format!("partial = true\n{ports}{pages}"));
        }
        let is_alpine = dockerfile.is_some_and(|dockerfile| dockerfile.from.contains("alpine"));
        Some(format!("base = \"{}\"\n{ports}{settings}{program}", if is_alpine { "alpine" } else { "debian" }))
    }

    /// The keys for what the lessons show of the image's program; empty if they show nothing.
    fn write_program(&self, name: &str) -> String {
        let crash = self.list_sightings().find(|sighting| sighting.seen == Seen::Crash);
        let needed = crash.and_then(|crash| self.find_needed_variable(crash));
        let always_crashes = crash.is_some() && self.list_sightings().all(|it| it.seen != Seen::Running);
        let find_log = |has_needed: bool| {
            let mut sightings = self.list_sightings();
            sightings.find_map(|sighting| match &sighting.seen {
                Seen::Log(log) if needed.is_none_or(|it| sighting.variables.contains(it)) == has_needed => Some(log),
                _ => None,
            })
        };

        let mut keys = String::new();
        if let Some(log) = find_log(true) {
            let lines = log.lines().filter(|line| !["...", "[...]", "…"].contains(&line.trim())).take(MAX_LINES);
            // In a description, `10s: late` is a line that comes after ten seconds.
            let has_time = |line: &str| line.starts_with(|c: char| c.is_ascii_digit()) && line.contains(": ");
            let lines = lines.map(|line| if has_time(line) { format!("0s: {line}") } else { line.to_owned() });
            let _ = writeln!(
                keys,
                "log = [\n{}]",
                lines.fold(String::new(), |all, it| format!("{all}  {},\n", quote(&it)))
            );
        }
        if let Some(needed) = needed {
            let _ = writeln!(keys, "needs = {}", write_table([(needed.as_str(), find_log(false).map_or("", |it| it))]));
        } else if always_crashes {
            keys += "ends = \"exit 1\"\n";
        }

        let mut pages = BTreeMap::new();
        for sighting in self.list_sightings() {
            if let Seen::Reply { path, text } = &sighting.seen {
                pages.entry(path.as_str()).or_insert(text.as_str());
            }
        }
        if !keys.is_empty() || !pages.is_empty() {
            keys += &write_pages(name, pages);
        }
        keys
    }

    /// The variable that the lesson adds after a crash, if the pods do not crash with it.
    fn find_needed_variable(&self, crash: &Sighting) -> Option<&String> {
        let later = self.list_sightings().skip_while(|sighting| *sighting != crash);
        let is_needed = |name: &&String| {
            self.list_sightings().all(|sighting| match sighting.seen {
                Seen::Crash => !sighting.variables.contains(*name),
                Seen::Running => sighting.variables.contains(*name),
                _ => true,
            })
        };
        later.flat_map(|sighting| &sighting.variables).find(is_needed)
    }
}

/// Other paths answer as those of an unknown image do, so that probes pass and no reply is made up.
fn write_pages(name: &str, pages: BTreeMap<&str, &str>) -> String {
    let stand_in = format!("{name} is not simulated; it answers with status 200\n");
    format!("pages = {}\n", write_table(pages.into_iter().chain([("", stand_in.as_str())])))
}

/// The keys if wavetank can run what the Dockerfile starts: the server of its base image, or a shell script.
fn write_simulated_program(dockerfile: &Dockerfile) -> Option<String> {
    let base = dockerfile.from.split([':', '@']).next()?.rsplit('/').next()?;
    let mut words = [&dockerfile.entrypoint[..], &dockerfile.command].concat();
    let files = || format!("files = {}\n", write_table(dockerfile.files.iter().map(|(a, b)| (&**a, &**b))));

    if SERVERS.contains(&base) && words.first().is_none_or(|program| program.starts_with(base)) {
        return Some(format!("like = {}\n{}", quote(base), files()));
    }

    // The description has no working directory, so a script is named by its absolute path.
    for word in words.iter_mut().filter(|word| word.ends_with(".sh") && !word.contains(' ')) {
        *word = dockerfile.resolve(word);
    }
    let program = words.first()?;
    let is_shell = ["sh", "bash"].contains(&program.rsplit('/').next()?) || dockerfile.files.contains_key(program);
    // A script that opens a port starts a program that `RUN` has installed.
    let is_simulated = is_shell && DISTRIBUTIONS.contains(&base) && dockerfile.ports.is_empty();
    let words = Vec::from_iter(words.iter().map(|word| quote(word))).join(", ");
    is_simulated.then(|| format!("base = {}\ncommand = [{words}]\n{}", quote(base), files()))
}

/// A user with a name is left out, because `RUN` has created it.
fn write_settings(dockerfile: &Dockerfile) -> String {
    let is_number = |user: &&String| user.chars().all(|c| c.is_ascii_digit() || c == ':');
    let user = dockerfile.user.iter().filter(is_number).map(|user| format!("user = {}\n", quote(user)));
    let variables = dockerfile.env.iter().map(|(name, value)| (&**name, &**value));
    user.chain((!dockerfile.env.is_empty()).then(|| format!("env = {}\n", write_table(variables)))).collect()
}

fn write_table<'a>(pairs: impl IntoIterator<Item = (&'a str, &'a str)>) -> String {
    let pairs = pairs.into_iter().map(|(key, value)| format!("{} = {}", quote(key), quote(value)));
    format!("{{ {} }}", Vec::from_iter(pairs).join(", "))
}
