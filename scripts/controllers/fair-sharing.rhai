// The team that uses the fewest GPUs starts the next job.
//
//     cargo run -- run scripts/controllers/fair-sharing.rhai
//     cargo run -- sweep scripts/controllers/fair-sharing.rhai --compare --set weight=1,4
//
// A team that submits many jobs at once cannot keep the others waiting. The jobs of a team start whole and in strict
// order. Only present use counts, and nothing is preempted.

const GPU = "nvidia.com/gpu";
let nodes = setting("nodes", 1);
// A team with twice the weight gets twice the GPUs. A group that is not listed has the weight 1.
let weights = #{ a: setting("weight", 1) };

let keys = #{ nodes: [] };
keys.nodes.pad(nodes, #{ cpu: "64", memory: "512Gi", resources: #{ "nvidia.com/gpu": 8 } });
if setting("only_scheduler", false) { keys.only = "scheduler"; }
cluster(keys);

let file = setting("file", "");
if file == "" {
    file = "arrival,duration,nvidia.com/gpu,group\n";
    for n in 0..12 { file += `${n},${240 + 20 * n},2,${if n < 8 { "a" } else { "b" }}` + "\n"; }
}

let jobs = submit_jobs(#{ file: file, admit: |waiting, admitted, now| {
    let free = 8 * nodes - admitted.total(GPU);
    let teams = [];
    for name in waiting.groups {
        let weight = 1.0 * (weights[name] ?? 1);
        teams.push(#{ jobs: waiting.of(name), next: 0, used: admitted.of(name).total(GPU), weight: weight });
    }

    let starting = [];
    loop {
        let best = ();
        for (team, place) in teams {
            let job = team.jobs[team.next];
            if job == () { continue; }
            let share = team.used / team.weight;
            if best == () || share < best.share || share == best.share && job.arrival < best.job.arrival {
                best = #{ job: job, place: place, share: share };
            }
        }
        // No other job overtakes, because a large one would then never start.
        if best == () || best.job.total(GPU) > free { return starting; }

        free -= best.job.total(GPU);
        teams[best.place].used += best.job.total(GPU);
        teams[best.place].next += 1;
        starting.push(best.job);
    }
} });

expect(jobs.wait(), "all jobs end");
let waits = account().jobs.wait_by_group;
for group in waits.keys() { print(`group ${group} waits ${waits[group].mean.round().to_int()} s on average`); }
