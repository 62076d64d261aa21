//! The closure `admit`, templates, and what `wait` says about jobs that never start.

use std::fmt::Write;

use super::{ALONE, WHOLE, replay};
use crate::folder::Folder;

/// The lines of an error, without the excerpt of the script.
fn read_error(folder: &Folder, script: &str) -> String {
    let stderr = folder.script(script).ends(2).stderr;
    Vec::from_iter(stderr.lines().filter(|line| line.starts_with("error") || line.contains("help:"))).join("\n")
}

#[test]
fn a_held_job_counts_as_waiting_in_both_simulations() {
    let folder = Folder::new("jobs-held");
    folder.write("jobs.csv", "arrival,duration,cpu,priority,group\n0,10m,2,0,last\n0,10m,2,1,first\n");
    for keys in [WHOLE, ALONE] {
        let script = format!(
            r#"cluster(#{{ nodes: [#{{ cpu: "8" }}], {keys} }});
            let jobs = submit_jobs(#{{ file: "jobs.csv", admit: |waiting, admitted, now| {{
                this.calls = (this.calls ?? 0) + 1;
                if waiting.len() != 3 - this.calls || !admitted.is_empty() {{ throw "called too often"; }}
                if waiting.is_empty() {{ [] }} else {{ [waiting[0]] }}
            }} }});
            run_for("5m");
            let held = account().jobs;
            expect_eq([held.created, held.not_started, held.unfinished], [2, 1, 2], "one job is held");
            expect_eq(held.wait.max.round(), 300.0, "its wait counts");
            expect(account().free_while_waiting.cpu > 70, "it waits beside free CPUs");
            expect(jobs.wait(), "all jobs end");
            let all = account().jobs;
            expect_eq([all.created, all.not_started, all.failed], [2, 0, 0], "each job counts once");
            expect(all.wait_by_group.first.mean < 2, "the higher priority goes first");
            expect((all.wait_by_group.last.mean - 605).abs() < 6, "the other job waits for its end");"#
        );
        folder.script(&script).ends(0);
    }
}

#[test]
fn errors_of_a_policy_end_the_script() {
    let folder = Folder::new("jobs-policy-errors");
    folder.write("jobs.csv", "arrival,duration,nvidia.com/gpu\n0,1m,1\n1,1m,1\n");
    let mut errors = String::new();
    for closure in [
        "3",
        "|waiting| waiting",
        "|waiting, admitted, now| waiting[0]",
        "|waiting, admitted, now| if now > 60 { waiting }",
        "|waiting, admitted, now| [waiting[0].name]",
        "|waiting, admitted, now| [waiting[0], waiting[0]]",
        "|waiting, admitted, now| waiting.to_array() + admitted.to_array()",
        "|waiting, admitted, now| waiting[0].team",
        r#"|waiting, admitted, now| admitted.total("nvidia.com/gpus")"#,
        "|waiting, admitted, now| { this.kept = waiting; [] }",
        r#"|waiting, admitted, now| { throw "no budget" }"#,
    ] {
        let script =
            format!(r#"cluster(#{{ {ALONE} }}); submit_jobs(#{{ file: "jobs.csv", admit: {closure} }}).wait();"#);
        writeln!(errors, "{closure}\n{}\n", read_error(&folder, &script)).unwrap();
    }
    insta::assert_snapshot!(errors);
}

#[test]
fn jobs_that_never_start_are_named_with_their_reason() {
    let folder = Folder::new("jobs-stuck");
    folder.write("jobs.csv", "March\narrival,duration,cpu,group\n0,1m,1,held\n1,1m,1,a\n2,1m,100,a\n");
    for keys in [WHOLE, ALONE] {
        let script = format!(
            r#"cluster(#{{ nodes: 1, {keys} }});
            let jobs = submit_jobs(#{{ file: "jobs.csv", admit: |waiting, admitted, now| waiting.of("a") }});
            expect(!jobs.wait(), "two jobs are left");"#
        );
        let outcome = folder.script(&script).ends(0).says("2 jobs have not ended");
        let outcome = outcome.says("jobs.csv, line 3 (jobs-2): `admit` has not returned it");
        outcome.says("jobs.csv, line 5 (jobs-4): 0/").says("1 Insufficient cpu");
    }
}

const TEMPLATE: &str = "apiVersion: batch/v1
kind: Job
metadata: { name: any, namespace: team-$(group), labels: { queue: $(group) } }
spec:
  template:
    spec:
      nodeSelector: { owner: $(group) }
      tolerations: [{ key: gpu, operator: Exists }]
      containers: [{ name: train, image: 'python:3.13', resources: {} }]
";

#[test]
fn a_template_places_the_jobs_of_each_group() {
    let folder = Folder::new("jobs-template");
    folder.write("job.yaml", TEMPLATE);
    folder.write("jobs.csv", "arrival,duration,devices,group\n0,10m,1,a\n1,10m,1,a\n2,10m,1,b\n");
    let setup = r#"kubectl("create namespace team-a"); kubectl("create namespace team-b");"#;
    let look = r#"expect_eq(get("job/jobs-4", "team-b").labels.queue, "b", "the Job has its group's label");"#;
    for (keys, setup, look) in [(WHOLE, setup, look), (ALONE, "", "")] {
        let script = format!(
            r#"let nodes = ["a", "b"].map(|owner|
                #{{ labels: #{{ owner: owner }}, taints: ["gpu:NoSchedule"], devices: #{{ model: "t4" }} }});
            cluster(#{{ nodes: nodes, {keys} }});
            {setup}
            let jobs = submit_jobs(#{{ file: "jobs.csv", template: "job.yaml" }});
            run_for("1m");
            {look}
            expect(jobs.wait(), "all jobs end");
            let waits = account().jobs.wait_by_group;
            expect(waits.a.mean > 290 && waits.b.mean < 5, "each group has only its own node");"#
        );
        folder.script(&script).ends(0);
    }
}

#[test]
fn a_resource_quota_is_named_as_the_reason() {
    let script = r#"cluster(#{ nodes: 1 });
        kubectl("create quota small --hard=requests.cpu=1");
        expect(!submit_jobs("arrival,duration,cpu\n10,1m,2").wait(), "the job does not start");"#;
    Folder::new("jobs-quota").script(script).ends(0).says("the table, line 2 (jobs-2)").says("exceeded quota: small");
}

#[test]
fn pods_that_have_a_node_and_never_end_are_named() {
    let folder = Folder::new("jobs-endless");
    for (containers, reason) in [
        ("[{ envFrom: [{ secretRef: { name: token } }] }]", "`job` waits with CreateContainerConfigError: secret"),
        ("[{ name: own }, { name: logs, image: nginx }]", "`logs` still runs after the job's duration"),
    ] {
        let spec = format!("{{ template: {{ spec: {{ containers: {containers} }} }} }}");
        folder.write("job.yaml", &format!("apiVersion: batch/v1\nkind: Job\nspec: {spec}"));
        let script = r#"cluster(#{ nodes: 1 });
            let jobs = submit_jobs(#{ file: "arrival,duration\n0,1m", template: "job.yaml" });"#;
        let line = format!("the table, line 2 (jobs-2): its container {reason}");
        folder.script(&format!(r#"{script} jobs.wait("5m");"#)).ends(0).says(&line);
        folder.script(&format!("{script} jobs.wait();")).ends(2).says(&line);
    }
}

#[test]
fn no_field_of_a_template_is_ignored() {
    let folder = Folder::new("jobs-template-errors");
    folder.write("jobs.csv", "arrival,duration,group\n0,1,a\n1,1,Team B\n");
    let script = format!(r#"cluster(#{{ {ALONE} }}); submit_jobs(#{{ file: "jobs.csv", template: "job.yaml" }});"#);
    let mut errors = String::new();
    for (old, new) in [
        ("kind: Job", "kind: Pod"),
        ("resources: {}", "command: [train]"),
        ("resources: {}", "resources: { limits: { cpu: 1 } }"),
        ("queue:", "wavetank.dev/jobs:"),
        ("nodeSelector: { owner: $(group) }", "schedulerName: volcano"),
        ("operator:", "operater:"),
        ("any", "valid-but-for-a-group"),
    ] {
        folder.write("job.yaml", &TEMPLATE.replace(old, new));
        writeln!(errors, "{new}\n{}\n", read_error(&folder, &script)).unwrap();
    }
    insta::assert_snapshot!(errors);
}

#[test]
fn a_title_and_empty_rows_change_no_measure() {
    let clean = super::make_random_file(1);
    let titled = format!("Jobs of March\n\n{}", clean.replace('\n', "\n\n"));
    for (name, keys) in [("whole", WHOLE), ("alone", ALONE)] {
        let keys =
            format!(r#"nodes: [1, 2, 3].map(|n| #{{ cpu: "12", resources: #{{ "nvidia.com/gpu": 3 }} }}), {keys}"#);
        assert_eq!(replay(&format!("clean-{name}"), &keys, &clean), replay(&format!("titled-{name}"), &keys, &titled));
    }
}

#[test]
fn too_many_pods_at_once_are_refused() {
    let folder = Folder::new("jobs-many-pods");
    folder.write("jobs.csv", &format!("arrival,duration,pods\n{}", "0,1h,100000\n".repeat(100)));
    let outcome = folder.script(r#"cluster(#{ nodes: 1 }); submit_jobs("jobs.csv").wait();"#).ends(2);
    outcome.prints_error("the jobs have more than 500,000 pods at once");
}
