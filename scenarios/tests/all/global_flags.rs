//! The place and the spelling of kubectl's global flags change no mistake, label or snapshot.

use wavetank_engine::kernel::Seed;

use crate::folder::Folder;

/// The context gets a name without `@`, which a snapshot masks in `set image` like the digest of an image.
const SETUP: &str = r#"cluster(#{ nodes: 2 });
kubectl("config rename-context kubernetes-admin@kubernetes lab");
kubectl("create namespace shop");
"#;

/// The spellings of each flag.
const FLAGS: [&[&str]; 4] = [
    &["--namespace=shop", "--namespace shop", "-n shop", "-nshop", "-n=shop"],
    &["--request-timeout=30s", "--request-timeout 30s"],
    &["--context=lab", "--context lab"],
    &["--cache-dir=drain", "--cache-dir drain"],
];

/// Time passes after each of them. The last one changes nothing.
const COMMANDS: [&str; 8] = [
    "create deployment web --image=nginx:1.27 --replicas=2",
    "rollout status deployment/web",
    "get deployments",
    "scale deployment web --replicas=3",
    "set image deployment/web nginx=nginx:1.28",
    "delete deployment web --dry-run=server",
    "auth can-i delete pods --as=nobody",
    "scale deployment/web --replicas=3",
];

#[derive(Debug, PartialEq)]
struct Results {
    mistakes: String,
    chart: String,
    /// Of the run as it is read from its files.
    chart_description: String,
    snapshot: String,
}

/// The commands with the flags between any of their words; without a seed, at their ends.
fn add_flags(seed: Option<u64>) -> Vec<String> {
    let mut rng = seed.map(|seed| Seed(seed).rng(0, 0, 0, 0));
    let mut draw = |count: usize| rng.as_mut().map(|rng| rng.below(count as u64) as usize);
    let mut lines = Vec::new();
    for command in COMMANDS {
        let mut words = Vec::from_iter(command.split(' '));
        for spellings in FLAGS {
            let place = draw(words.len() + 1).unwrap_or(words.len());
            words.insert(place, spellings[draw(spellings.len()).unwrap_or(0)]);
        }
        lines.push(words.join(" "));
    }
    lines
}

fn write_script(folder: &Folder, lines: &[String]) {
    let steps = String::from_iter(lines.iter().map(|line| format!("kubectl(\"{line}\"); run_for(\"15s\");\n")));
    folder.write("x.rhai", &format!("{SETUP}{steps}"));
}

fn run(seed: Option<u64>) -> Results {
    let lines = add_flags(seed);
    let without_flags = |text: &str| {
        lines.iter().zip(COMMANDS).fold(text.to_owned(), |text, (line, command)| text.replace(line, command))
    };
    let folder = Folder::new("global-flags");

    write_script(&folder, &lines);
    let tested = folder.run("test x.rhai --update --json").ends(1).json();

    write_script(&folder, &lines[..lines.len() - 1]);
    folder.run("test x.rhai --update").ends(0);
    folder.run("run x.rhai --out run").ends(0);
    let drawn = folder.run("chart --run run -o chart.svg").ends(0);
    Results {
        mistakes: without_flags(tested["results"][0]["message"].as_str().unwrap()),
        chart: folder.read("run/timeline.svg"),
        chart_description: [drawn.stdout, drawn.stderr].concat(),
        snapshot: without_flags(&folder.read("x.snapshot")),
    }
}

#[test]
fn a_global_flag_may_stand_anywhere() {
    let usual = run(None);
    assert!(usual.mistakes.contains("`kubectl scale deployment/web --replicas=3` changed nothing"), "{usual:?}");
    assert!(usual.chart.contains("scale web to 3") && usual.chart_description.contains("scale web to 3"), "{usual:?}");
    for seed in 1..=3 {
        assert_eq!(run(Some(seed)), usual, "{:#?}", add_flags(Some(seed)));
    }
}
