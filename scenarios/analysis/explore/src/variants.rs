//! Variants of a script: another seed, another order of simultaneous events, faults at other times, slower watches.
//!
//! A variant is a script itself, so running it is all that is needed to repeat it. The number of the variant determines
//! it, whatever was tried before.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use script::Place;
use script::variation::{CallRecord, Role};
use simulation::duration;
use simulation::session::Nanos;
use wavetank_engine::kernel::Seed;
use wavetank_engine::kernel::random::{Rng, hash_bytes};

use super::attempt::Write;
use super::faults::{Literal, Movable, Surroundings, Timing, defines_function, find_movables};
use super::marks::Position;
use super::texts::{File, Texts, list_callers};
use super::tokens::{Spot, Token, items, partner, statements};

const MILLISECOND: Nanos = 1_000_000;

/// A script that can be varied.
#[derive(Debug)]
pub(super) struct Source {
    pub texts: Texts,
    pub fault_count: usize,
    /// The script comes first.
    files: Vec<File>,
    /// The calls of `cluster`.
    clusters: Vec<Position>,
    movables: Vec<Movable>,
    /// When which client writes while the script runs as it is written. After a write, a fault may do harm.
    writes: Vec<Write>,
    /// Processes with watches, and the end of the statement of the script after which they exist. [bytes]
    clients: Vec<(String, usize)>,
}

/// Another text for a part of a file.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Edit {
    /// The number of the file.
    file: usize,
    /// The part. [bytes]
    part: Range<usize>,
    text: String,
}

/// A changed script.
#[derive(Clone, Debug, Default)]
pub(super) struct Variant {
    pub texts: Texts,
    /// Whether a fault, a repair or a command has another time.
    pub has_moves: bool,
    pub moves_only_commands: bool,
    /// The numbers of the faults that have another time.
    pub moved_faults: BTreeSet<usize>,
    /// Whether a watch is delayed.
    pub has_delay: bool,
    edits: Vec<Edit>,
}

impl Edit {
    fn insert(file: usize, at: usize, text: String) -> Edit {
        Edit { file, part: at..at, text }
    }
}

impl Source {
    /// `calls` and `writes` come from a run of the texts, whose script has this name.
    pub fn new(name: &str, texts: &Texts, calls: &CallRecord, writes: Vec<Write>) -> Self {
        let files = File::list(name, texts, calls);
        let (movables, fault_count) = find_movables(&files, calls);
        let clients = clients(&files, calls);
        let mut clusters = find_calls(&files, "cluster");
        // A module that stays as it is needs no copy of its own.
        clusters.retain(|(file, at)| *file == 0 || files[*file].first_called(*at, calls).is_some());
        Source { texts: texts.clone(), fault_count, files, clusters, movables, writes, clients }
    }

    /// The variant with this number; 0 is the script itself. `seed` is added to the number for the cluster's seed.
    pub fn variant(&self, number: u64, seed: u64) -> Variant {
        if number == 0 {
            return self.edited(Vec::new());
        }
        let mut rng = Seed(seed).rng(hash_bytes(b"explore"), 0, 0, number);
        let mut keys = vec![("seed", seed.wrapping_add(number).to_string())];
        if rng.below(2) == 0 {
            keys.push(("shuffle_ties", number.to_string()));
        }
        let mut edits = self.with_keys(&keys);

        let mut moved = Vec::new();
        // A fifth of the variants has the faults as they are written.
        if rng.below(5) > 0 {
            for movable in &self.movables {
                if self.movables.len() == 1 || rng.below(3) > 0 {
                    edits.extend(self.moved(movable, &mut rng));
                    moved.push(&movable.mark);
                }
            }
        }

        let has_delay = rng.below(4) == 0 && !self.clients.is_empty();
        if has_delay {
            let (client, end) = &self.clients[rng.below(self.clients.len() as u64) as usize];
            let delay = duration::text(length(&mut rng, 2));
            edits.push(Edit::insert(0, *end, format!(" watch_delay(\"{client}\", \"{delay}\");")));
        }
        Variant {
            has_moves: !moved.is_empty(),
            moves_only_commands: moved.iter().all(|mark| mark.role == Role::Command),
            moved_faults: moved.iter().flat_map(|mark| &mark.faults).copied().collect(),
            has_delay,
            ..self.edited(edits)
        }
    }

    /// The texts with the values of the settings and the latency profile in them, in place of `--set` and `--profile`.
    pub fn written_out(&self, settings: &[(String, String)], profile: Option<&str>) -> Texts {
        let of_components = settings.iter().filter(|(name, _)| simulation::settings::is_name(name));
        let quoted: BTreeMap<_, _> = of_components.map(|(name, value)| (format!("{name:?}"), value)).collect();
        let mut keys: Vec<_> = quoted.iter().map(|(name, value)| (name.as_str(), format!("{value:?}"))).collect();
        keys.extend(profile.map(|name| ("profile", serde_json::json!(name).to_string())));
        let mut edits = if keys.is_empty() { Vec::new() } else { self.with_keys(&keys) };

        for (file, at) in find_calls(&self.files, "setting") {
            let tokens = &self.files[file].tokens;
            let [name, default] = &items(tokens, at + 1)[..] else { continue };
            let name = tokens[name.start].plain_text();
            let Some((_, value)) = settings.iter().rev().find(|(key, _)| Some(key.as_str()) == name) else { continue };
            let is_text = tokens[default.start].text.starts_with(['"', '`']);
            let text = if is_text { format!("{value:?}") } else { value.clone() };
            edits.push(Edit { file, part: tokens[at].at..tokens[partner(tokens, at + 1)].end(), text });
        }
        self.edited(edits).texts
    }

    /// A fault at another time.
    fn moved(&self, movable: &Movable, rng: &mut Rng) -> Vec<Edit> {
        let file = movable.file;
        let length = length(rng, 4);
        match &movable.timing {
            Timing::Times(times) => {
                // The end of a fault moves with its beginning, or alone.
                let skipped = if times.len() > 1 { rng.below(2) as usize } else { 0 };
                let later = rng.below(2) == 0 || times.iter().any(|(_, time)| *time <= length);
                let shifted = |time: Nanos| if later { time.saturating_add(length) } else { time - length };
                times[skipped..].iter().map(|literal| timed(file, literal, shifted(literal.1))).collect()
            }
            Timing::Expression => {
                let call = self.bytes_of(movable);
                let wait = format!("{{ run_for(\"{}\"); ", duration::text(length));
                vec![Edit::insert(file, call.start, wait), Edit::insert(file, call.end, " }".to_owned())]
            }
            Timing::Statement(surroundings) => self.moved_statement(movable, surroundings, length, rng),
        }
    }

    fn moved_statement(&self, movable: &Movable, around: &Surroundings, length: Nanos, rng: &mut Rng) -> Vec<Edit> {
        let file = movable.file;
        let File { text, tokens, .. } = &self.files[file];
        let statement = self.bytes_of(movable);
        let scheduled = |time: &str| movable.scheduled(tokens, text[statement.clone()].trim_end_matches(';'), time);
        let removal = Edit { file, part: statement.clone(), text: String::new() };

        if let Some((start, since)) = around.earliest
            && rng.below(2) == 0
            && let Some(time) = self.after_write(movable, since, rng)
        {
            return vec![Edit::insert(file, start, format!(" {}", scheduled(&duration::text(time)))), removal];
        }
        if !around.earlier.is_empty() && rng.below(2) == 0 {
            let before = tokens[around.earlier[rng.below(around.earlier.len() as u64) as usize]].at;
            let text = scheduled(&format!("+{}", duration::text(length))) + " ";
            return vec![Edit::insert(file, before, text), removal];
        }
        let Some(pause) = &around.pause else {
            return vec![Edit::insert(file, statement.start, format!("run_for(\"{}\"); ", duration::text(length)))];
        };
        let written = pause.1;
        let new = match rng.below(3) {
            0 => written.saturating_add(length),
            1 if written > length => written - length,
            _ => length,
        };
        vec![timed(file, pause, new)]
    }

    fn bytes_of(&self, movable: &Movable) -> Range<usize> {
        let tokens = &self.files[movable.file].tokens;
        tokens[movable.tokens.start].at..tokens[movable.tokens.end - 1].end()
    }

    /// A moment shortly after a write, if possible one of the process that is harmed, and not before `since`.
    fn after_write(&self, movable: &Movable, since: Nanos, rng: &mut Rng) -> Option<Nanos> {
        let tokens = &self.files[movable.file].tokens[movable.tokens.clone()];
        let harmed = movable.mark.target.as_deref().or_else(|| tokens.iter().find_map(Token::plain_text));
        let all = Vec::from_iter(self.writes.iter().filter(|write| write.at >= since));
        let own = Vec::from_iter(all.iter().copied().filter(|write| Some(write.client.as_str()) == harmed));
        let writes = if own.is_empty() { all } else { own };
        let write = writes.get(rng.below(writes.len().max(1) as u64) as usize)?;
        Some((write.at + length(rng, 2)) / MILLISECOND * MILLISECOND)
    }

    /// Sets keys in the map given to `cluster`.
    fn with_keys(&self, keys: &[(&str, String)]) -> Vec<Edit> {
        self.clusters.iter().flat_map(|(file, call)| self.with_keys_in(*file, *call, keys)).collect()
    }

    /// An empty description gets all keys in one edit: two would have no comma between them.
    fn with_keys_in(&self, file: usize, call: usize, keys: &[(&str, String)]) -> Vec<Edit> {
        let tokens = &self.files[file].tokens;
        let close = partner(tokens, call + 1);
        let entries = script::project::map_entries(keys);
        match &tokens[call + 2..close] {
            [] => vec![Edit::insert(file, tokens[close].at, format!("#{{ {entries} }}"))],
            [map, _] if map.is("#{") => vec![Edit::insert(file, map.end(), format!(" {entries} "))],
            _ => keys.iter().map(|(key, value)| self.with_key_in(file, call, key, value)).collect(),
        }
    }

    fn with_key_in(&self, file: usize, call: usize, key: &str, value: &str) -> Edit {
        let tokens = &self.files[file].tokens;
        let open = call + 1;
        let close = partner(tokens, open);
        let map = open + 1;
        if !tokens[map].is("#{") || partner(tokens, map) + 1 != close {
            // A comma may follow the description.
            let last = if tokens[close - 1].is(",") { close - 2 } else { close - 1 };
            return Edit::insert(file, tokens[last].end(), format!(" + #{{ {key}: {value} }}"));
        }
        let known = items(tokens, map)
            .into_iter()
            .find(|item| tokens[item.start].text.trim_matches('"') == key.trim_matches('"'));
        match known.filter(|item| item.len() > 2) {
            Some(item) => {
                Edit { file, part: tokens[item.start + 2].at..tokens[item.end - 1].end(), text: value.to_owned() }
            }
            None => Edit::insert(file, tokens[map].end(), format!(" {key}: {value},")),
        }
    }

    fn edited(&self, mut edits: Vec<Edit>) -> Variant {
        // What is inserted at a place comes before what is replaced there.
        edits.sort_by_key(|edit| (edit.file, edit.part.start, edit.part.end));
        let mut variant = Variant { texts: self.texts.clone(), ..Variant::default() };
        for of_file in edits.chunk_by(|a, b| a.file == b.file) {
            let number = of_file[0].file;
            let file = &self.files[number];
            let mut text = String::new();
            let mut at = 0;
            for edit in of_file {
                if edit.part.start < at {
                    continue;
                }
                text += &file.text[at..edit.part.start];
                text += &edit.text;
                at = edit.part.end;
                variant.edits.push(edit.clone());
            }
            text += &file.text[at..];
            if number == 0 {
                variant.texts.script = text;
            } else {
                variant.texts.modules.insert(file.name.clone(), text);
            }
        }
        variant
    }
}

impl Variant {
    /// The place in the script itself of a place in this variant. What was added has the place where it was added.
    pub fn original(&self, source: &Source, place: &Place) -> Place {
        let Some((file, offset, _)) = self.trace(source, place) else { return place.clone() };
        let (line, column) = spot_at(&file.text, offset);
        Place { line, column, file: place.file.clone() }
    }

    /// Whether a place is in a text that the script itself does not have.
    pub fn has_added(&self, source: &Source, place: &Place) -> bool {
        self.trace(source, place).is_some_and(|(_, _, is_added)| is_added)
    }

    /// The original file of a place, the offset in it, and whether the place is in an edit. `None` if the file is
    /// unchanged, or the place has no column.
    fn trace<'a>(&self, source: &'a Source, place: &Place) -> Option<(&'a File, usize, bool)> {
        let number = source.files.iter().position(|file| file.name == place.file).filter(|_| place.column > 0)?;
        let text = if number == 0 { &self.texts.script } else { self.texts.modules.get(&place.file)? };
        let wanted = offset(text, (place.line, place.column));
        // The same byte after the last edit so far, in the original and in the variant.
        let (mut original, mut changed) = (0, 0);
        for edit in self.edits.iter().filter(|edit| edit.file == number) {
            let start = changed + edit.part.start - original;
            if wanted < start {
                break;
            }
            if wanted < start + edit.text.len() {
                return Some((&source.files[number], edit.part.start, true));
            }
            (original, changed) = (edit.part.end, start + edit.text.len());
        }
        Some((&source.files[number], original + wanted - changed, false))
    }
}

fn find_calls(files: &[File], function: &str) -> Vec<Position> {
    let mut found = Vec::new();
    for (number, file) in files.iter().enumerate() {
        // A module may have a function of its own with that name.
        let is_it = |at: &usize| file.tokens[*at].is(function) && (*at == 0 || !file.tokens[at - 1].is("::"));
        found.extend(file.calls().filter(is_it).map(|at| (number, at)));
    }
    found
}

/// Another duration in place of a literal one.
fn timed(file: usize, literal: &Literal, length: Nanos) -> Edit {
    Edit { file, part: literal.0.clone(), text: duration::text(length) }
}

/// A length of time: each power of ten from 1 ms on is as likely, so that near and far instants are hit.
fn length(rng: &mut Rng, powers: u32) -> Nanos {
    let power = 10u64.pow(rng.below(powers.into()) as u32);
    let length = power + rng.below(9 * power);
    length * MILLISECOND
}

/// The processes that watch the API server: those of every cluster, and the script's controllers.
fn clients(files: &[File], calls: &CallRecord) -> Vec<(String, usize)> {
    if files.iter().any(|file| file.tokens.iter().any(|token| token.is("only"))) {
        return Vec::new();
    }
    let make_cluster = list_callers(files, "cluster");
    let script = &files[0];
    let tokens = &script.tokens;
    let mut found = Vec::new();
    for statement in statements(tokens, 0..tokens.len()) {
        let last = &tokens[statement.end - 1];
        if defines_function(tokens, &statement) || !last.is(";") && !last.is("}") {
            continue;
        }
        for at in script.calls_in(statement) {
            let name = tokens.get(at + 2).and_then(Token::plain_text);
            let has_run = script.first_called(at, calls).is_some();
            if make_cluster.contains(&&*tokens[at].text) {
                found.extend(["kube-controller-manager", "kube-scheduler"].map(|name| (name.to_owned(), last.end())));
            } else if let Some(name) = name.filter(|_| tokens[at].is("controller") && has_run) {
                found.push((format!("controller/{name}"), last.end()));
            }
        }
    }
    found
}

/// The offset of a place. [bytes]
fn offset(text: &str, (line, column): Spot) -> usize {
    let before: usize = text.split_inclusive('\n').take(line.saturating_sub(1)).map(str::len).sum();
    let rest = &text[before..];
    before + rest.char_indices().nth(column.saturating_sub(1)).map_or(rest.len(), |(at, _)| at)
}

fn spot_at(text: &str, offset: usize) -> Spot {
    let before = &text[..text.floor_char_boundary(offset)];
    let line = before.rfind('\n').map_or(0, |last| last + 1);
    (before.matches('\n').count() + 1, before[line..].chars().count() + 1)
}

#[cfg(test)]
mod tests {
    use script::{Options, Script};

    use super::*;
    use crate::attempt::Runner;

    const SCRIPT: &str = "let c = cluster(#{ nodes: 1, seed: setting(\"s\", 4) });\n\
        controller(\"orders\", #{ watch: \"pods\", reconcile: |key, cache, api| {} });\n\
        never(|| pods().len() > 1, \"ä\"); run_for(\"5s\");\ncrash(\"controller/orders\"); always(|| true, \"b\");\n";

    fn texts_of(text: &str) -> Texts {
        Texts { script: text.to_owned(), ..Texts::default() }
    }

    /// A script that has not run, and so has no faults.
    fn read(text: &str) -> Source {
        Source::new("a.rhai", &texts_of(text), &CallRecord::default(), Vec::new())
    }

    fn run(text: &str) -> Source {
        let script = Script { name: "a.rhai".into(), folder: ".".into(), text: String::new() };
        let attempt = Runner { script, options: Options::default() }.run(&texts_of(text));
        assert!(attempt.is_complete(), "{:?}", attempt.reports);
        Source::new("a.rhai", &texts_of(text), &attempt.calls, Vec::new())
    }

    fn list_variants(source: &Source) -> BTreeSet<String> {
        (0..100).map(|number| source.variant(number, 3).texts.script).collect()
    }

    #[test]
    fn a_variant_is_a_script_with_its_seed() {
        let source = run(SCRIPT);
        assert_eq!(source.variant(0, 3).texts.script, SCRIPT);
        for number in 1..200 {
            let text = source.variant(number, 3).texts.script;
            assert!(text.contains(&format!("nodes: 1, seed: {}", number + 3)), "{text}");
            assert_eq!((text.lines().count(), text.matches("crash(").count()), (4, 1), "{text}");
        }
        let texts = list_variants(&source);
        assert_eq!(texts.len(), 100);
        for sign in ["shuffle_ties: ", "|| crash(", "run_for(\"5s\");\ncrash", "watch_delay(\"controller/orders\""] {
            assert!(texts.iter().any(|text| text.contains(sign)), "{sign}");
        }
    }

    #[test]
    fn a_place_in_a_variant_is_one_in_the_script() {
        let source = run(SCRIPT);
        let place = |text: &str, word: &str| {
            let (line, column) = spot_at(text, text.find(word).unwrap());
            Place { file: "a.rhai".into(), line, column }
        };
        for number in 0..200 {
            let variant = source.variant(number, 1);
            let text = &variant.texts.script;
            for word in ["let", "nodes", "never", "pods()", "\"ä\"", "always"] {
                assert_eq!(variant.original(&source, &place(text, word)), place(SCRIPT, word), "{word} in {text}");
                assert!(!variant.has_added(&source, &place(text, word)));
            }
            assert!(!variant.has_delay || variant.has_added(&source, &place(text, "watch_delay")));
        }
    }

    #[test]
    fn each_way_to_write_a_fault_is_moved() {
        let cases = [
            ("let f = crash(\"etcd-0\"); f.end();", "let f = (); at(\"+"),
            ("at(\"+2s\", || crash(\"etcd-0\"));", "at(\"+2.0"),
            ("let t = \"2s\"; at(t, || crash(\"etcd-0\"));", "at(t, || { run_for("),
            ("during(\"1s\", || crash(\"etcd-0\"));", "|| during(\"1s"),
            ("switch 1 { 1 => crash(\"etcd-0\"), _ => () }", "1 => { run_for("),
            ("fn kill(name) { crash(name); } kill(\"etcd-0\");", "|| kill(\"etcd-0\")"),
            ("fn outage() { run_for(\"1s\"); crash(\"etcd-0\"); } outage();", "|| crash(\"etcd-0\")"),
            ("print(1); kubectl(\"-n default cordon worker-1\");", "s\"); kubectl(\"-n default"),
            ("print(1); shell(\"echo a | kubectl cordon worker-1\");", "s\"); shell("),
        ];
        for (fault, moved) in cases {
            let source = run(&format!("cluster(#{{ nodes: 1 }}); run_for(\"1s\"); {fault} run_for(\"3s\");"));
            assert_eq!(source.fault_count, 1, "{fault}");
            assert!(
                !fault.contains(moved) && list_variants(&source).iter().any(|text| text.contains(moved)),
                "{fault}"
            );
            assert!((0..20).any(|number| source.variant(number, 0).moved_faults.len() == 1), "{fault}");
        }
    }

    #[test]
    fn what_breaks_nothing_or_never_runs_stays() {
        let steps = r#"run_for("3s"); private_registry("ghcr.io", "b", "c"); kubectl("run x --image=nginx");
            kubectl("delete pod x --dry-run=client"); load(#{ rate: 1 }).end(); if false { crash("etcd-0"); }"#;
        let source = run(&format!("cluster(#{{ nodes: 1 }}); {steps}"));
        assert_eq!(source.fault_count, 0);
        assert!(list_variants(&source).iter().all(|text| text.ends_with(steps)));
    }

    #[test]
    fn settings_become_text() {
        let text = "cluster(#{ nodes: setting(\"n\", 1) }); f(setting(\"s\", \"a\"), setting(\"other\", 1));";
        let set = [("n", "5"), ("s", "b\"")].map(|(name, value)| (name.to_owned(), value.to_owned()));
        let expected = "cluster(#{ profile: \"production\", nodes: 5 }); f(\"b\\\"\", setting(\"other\", 1));";
        assert_eq!(read(text).written_out(&set, Some("production")).script, expected);
    }

    #[test]
    fn the_seed_finds_its_place_in_any_description() {
        let cases = [
            ("cluster();", "cluster(#{ seed: 2 });"),
            ("cluster(#{});", "cluster(#{ seed: 2 });"),
            ("cluster(#{ a: 1 });", "cluster(#{ seed: 2, a: 1 });"),
            ("cluster(#{ \"seed\": f(1, 2), a: 1 });", "cluster(#{ \"seed\": 2, a: 1 });"),
            ("cluster(spec);", "cluster(spec + #{ seed: 2 });"),
            ("cluster(#{ a: 1 },);", "cluster(#{ a: 1 } + #{ seed: 2 },);"),
            ("c.cluster; fn cluster() {}", "c.cluster; fn cluster() {}"),
        ];
        for (text, expected) in cases {
            let source = read(text);
            assert_eq!(source.edited(source.with_keys(&[("seed", "2".into())])).texts.script, expected);
        }
    }
}
