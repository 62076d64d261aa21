// Each team has a quota of GPUs, and may borrow those that the others do not use.
//
//     cargo run -- run scripts/controllers/quotas.rhai
//     cargo run -- sweep scripts/controllers/quotas.rhai --compare --set borrowing=false,true
//
// The jobs of a team start whole and in strict order. Nobody borrows while a job waits that is within its team's quota.
// Nothing is preempted, so such a job waits until borrowed GPUs come back.

const GPU = "nvidia.com/gpu";
let nodes = setting("nodes", 1);
let borrowing = setting("borrowing", true);
// The quotas add up to the cluster's GPUs. A group without one can only borrow.
let quotas = #{ a: 4 * nodes, b: 4 * nodes };

let keys = #{ nodes: [] };
keys.nodes.pad(nodes, #{ cpu: "64", memory: "512Gi", resources: #{ "nvidia.com/gpu": 8 } });
if setting("only_scheduler", false) { keys.only = "scheduler"; }
cluster(keys);

let file = setting("file", "");
if file == "" {
    file = "arrival,duration,nvidia.com/gpu,group\n0,5m,4,a\n10,5m,2,a\n20,5m,2,a\n30,5m,2,a\n2m,5m,4,b";
}

let jobs = submit_jobs(#{ file: file, admit: |waiting, admitted, now| {
    let free = 8 * nodes - admitted.total(GPU);
    let teams = [];
    for name in waiting.groups {
        teams.push(#{ jobs: waiting.of(name), next: 0, left: (quotas[name] ?? 0) - admitted.of(name).total(GPU) });
    }

    let starting = [];
    loop {
        // The oldest job that is within its quota goes first, and otherwise the oldest that can borrow.
        let best = ();
        for (team, place) in teams {
            let job = team.jobs[team.next];
            if job == () { continue; }
            let borrows = job.total(GPU) > max(team.left, 0);
            if borrows && (!borrowing || job.total(GPU) > free) { continue; }
            if best == () || best.borrows && !borrows || best.borrows == borrows && job.arrival < best.job.arrival {
                best = #{ job: job, place: place, borrows: borrows };
            }
        }
        if best == () || best.job.total(GPU) > free { return starting; }

        free -= best.job.total(GPU);
        teams[best.place].left -= best.job.total(GPU);
        teams[best.place].next += 1;
        starting.push(best.job);
    }
} });

expect(jobs.wait(), "all jobs end");
let waits = account().jobs.wait_by_group;
for group in waits.keys() { print(`group ${group} waits ${waits[group].mean.round().to_int()} s on average`); }
