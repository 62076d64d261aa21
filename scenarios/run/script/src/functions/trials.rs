//! `trial`: carries out the trials that `check` and generated tests share.

use std::collections::BTreeSet;

use diagnostics::Diagnostic;
use rhai::{Array, Dynamic};
use serde_json::{Value, json};
use simulation::hints::did_you_mean;
use simulation::policy::pattern;
use simulation::session::trials::{Trial, TrialTargets};
use simulation::session::{Nanos, Session};
use simulation::spec::drain::DrainSpec;
use simulation::target::Target;
use simulation::transcript::Kind;
use verdict::text::describe_for_snapshot;
use verdict::{Subject, Verdict};

use super::drain::drain;
use super::judging::settle;
use super::targets::read_texts;
use super::{Call, Chapter, Function, Group, Receiver, Returns};
use crate::drive::{pass_to, pass_until_exit};
use crate::effects::RunningTrial;
use crate::errors::{Fallible, Problem};
use crate::host::{Host, borrow, no_cluster};
use crate::outline::Item;
use crate::words::one_line;

const SECOND: Nanos = 1_000_000_000;
const MINUTE: Nanos = 60 * SECOND;
/// Time between two looks at workloads that get new pods.
const LOOK: Nanos = 5 * SECOND;
/// Rollouts start one after the other, so that they do not take each other's room. The next one waits at most so
/// long, and all of them together at most `ALL_TURNS`.
const ONE_TURN: Nanos = 2 * MINUTE;
const ALL_TURNS: Nanos = 20 * MINUTE;
/// The time that moved pods get to become ready.
const MOVE: Nanos = 10 * MINUTE;
/// kubectl can leave pods out of a drain only by their labels.
const DRAINED: &str = "wavetank.dev/drained";

pub(super) const FUNCTIONS: &[Function] = &[
    Function {
        name: "trial",
        group: Group::Faults,
        signatures: &["trial(name)", "trial(\"rollout\", workloads)", "trial(name, || …)"],
        summary: "Runs one of the [trials](check.md#trials) with which `wavetank check` tests a cluster: \
            `references`, `rollout`, `mass-drain` or `crowding`. The `rollout` trial replaces the pods of all \
            workloads, or only of the workloads in a list such as `[\"shop:deployment/web\"]`.\n\n\
            Returns a list with one line for each finding (a problem that the trial found). The lines contain no times \
            and no node names, and `wavetank test` stores them in the script's snapshot. After a trial, the verdict \
            that `differences` returns covers only that trial.\n\n\
            With a closure, it runs a trial of your own, under any name. Its findings are the commands that fail. The \
            snapshot stores these findings and the outcome, but not the commands.",
        example: "let findings = trial(\"rollout\");\n\
            expect(!findings.some(|line| line.starts_with(\"outage\")), \"a rollout causes no outage\");",
        receiver: Receiver::Cluster,
        arity: 1..=2,
        ..Function::new(Chapter::Cluster, Returns::Array, run_trial)
    },
    Function {
        name: "workloads",
        signatures: &["workloads()"],
        summary: "Returns the Deployments, StatefulSets and DaemonSets of all namespaces, except the system workloads \
            that the cluster option `like` installs. Each workload is a string such as `deployment/web -n shop`, which \
            you can use in a kubectl command or as a [target](#targets).",
        example: "for workload in workloads() { kubectl(`rollout restart ${workload}`); }",
        receiver: Receiver::Cluster,
        arity: 0..=0,
        ..Function::new(Chapter::Objects, Returns::Array, list_workloads)
    },
];

fn list_workloads(call: &Call<'_>) -> Fallible<Dynamic> {
    let workloads = with_session(call, |session| TrialTargets::of(session).list_workloads())?;
    let describe = |who: &Subject| format!("{}/{} -n {}", who.kind.to_lowercase(), who.name, who.namespace).into();
    Ok(workloads.iter().map(describe).collect::<Array>().into())
}

fn run_trial(call: &Call<'_>) -> Fallible<Dynamic> {
    let is_own = call.args.get(1).is_some_and(Dynamic::is_fnptr);
    let nested = borrow(call.host).nested;
    let outer = borrow(call.host).effects.trial.replace(RunningTrial { is_own, nested });
    let findings = if is_own { run_own_trial(call) } else { run_built_in_trial(call) };
    borrow(call.host).effects.trial = outer;
    findings
}

fn run_built_in_trial(call: &Call<'_>) -> Fallible<Dynamic> {
    let trial = read_trial(call)?;
    let workloads = if trial == Trial::Rollout { choose_workloads(call)? } else { Vec::new() };
    let action = {
        let mut host = borrow(call.host);
        host.say(Kind::Note, &format!("Trial: {}", trial.name()))?;
        // The outcome of this trial counts more nodes than the script has created.
        let remark = if trial == Trial::MassDrain { ": all workers drain, and a new node joins for each" } else { "" };
        host.add_to_outline(Item::change(format!("trial {}{remark}", trial.name())));
        host.outline.parts.len() - 1
    };

    let estimated = set_estimates(call, true)?;
    let verdict = carry_out(call, trial, &workloads);
    set_estimates(call, estimated)?;

    let verdict = verdict?;
    let serious = verdict.findings.iter().filter(|finding| finding.is_serious());
    let mut host = borrow(call.host);
    // The commands of a trial name nodes and pods, so a snapshot has the trial as one action.
    host.outline.parts.truncate(action + 1);
    record_findings(&mut host, trial.name(), serious.map(describe_for_snapshot).collect())
}

fn run_own_trial(call: &Call<'_>) -> Fallible<Dynamic> {
    let name = one_line(&call.text(0, "name")?);
    let steps = call.closure(1)?;
    let mut host = borrow(call.host);
    host.say(Kind::Note, &format!("Trial: {name}"))?;
    let action = host.outline.parts.len();
    let first_command = host.typed.count();
    host.add_to_outline(Item::OwnTrial(name.clone()));
    drop(host);

    drop(steps.call_within_context::<Dynamic>(call.context, ())?);

    let host = &mut *borrow(call.host);
    let parts = host.outline.parts.split_off(action);
    host.outline.parts.extend(parts.into_iter().filter(|part| !matches!(part.item, Item::Command(_))));
    host.outline.action_ended(action, host.now());

    let failed = host.typed.list_failed(first_command, host.session.as_mut().ok_or_else(no_cluster)?);
    let findings = failed.map(|typed| one_line(&format!("`{}` fails: {}", typed.line, typed.output))).collect();
    record_findings(host, &name, findings)
}

fn record_findings(host: &mut Host, trial: &str, findings: BTreeSet<String>) -> Fallible<Dynamic> {
    let lines = Vec::from_iter(findings);
    let text = if lines.is_empty() { "none".to_owned() } else { lines.join("\n") };
    host.say(Kind::Output, &format!("Findings:\n{text}"))?;
    host.add_to_outline(Item::Value { name: format!("findings of the trial {trial}"), text });
    Ok(lines.into_iter().map(Dynamic::from).collect::<Array>().into())
}

fn carry_out(call: &Call<'_>, trial: Trial, workloads: &[Subject]) -> Fallible<Verdict> {
    if trial != Trial::Crowding {
        begin_verdict(call, trial)?;
    }
    match trial {
        Trial::References => {}
        Trial::Rollout => roll_out(call, workloads)?,
        Trial::MassDrain => drain_all_workers(call)?,
        Trial::Crowding => lose_crowded_nodes(call)?,
    }
    Ok(with_session(call, |session| Verdict::of(session))?.expect("a trial follows the cluster"))
}

/// Sets whether the timings of unknown programs are estimated. Returns whether they were.
fn set_estimates(call: &Call<'_>, estimates: bool) -> Fallible<bool> {
    with_session(call, |session| std::mem::replace(&mut session.world_mut().program_timings_mut().estimates, estimates))
}

fn read_trial(call: &Call<'_>) -> Fallible<Trial> {
    let name = call.text(0, "name")?;
    let all = Trial::ALL.map(Trial::name);
    let Some(trial) = Trial::named(&name) else {
        let hint = did_you_mean(&name, all).unwrap_or_else(|| format!("the trials are {}", all.join(", ")));
        return Err(Problem::new(format!("there is no trial `{name}`")).hint(hint).into());
    };
    if call.args.len() > 1 && trial != Trial::Rollout {
        return Err(Problem::new(format!("the trial `{name}` takes no list of workloads")).into());
    }
    Ok(trial)
}

fn choose_workloads(call: &Call<'_>) -> Fallible<Vec<Subject>> {
    if call.args.len() < 2 {
        return with_session(call, |session| TrialTargets::of(session).list_workloads_to_roll());
    }

    let all = with_session(call, |session| TrialTargets::of(session).list_workloads())?;
    let mut chosen = BTreeSet::new();
    for name in read_texts(call, 1)? {
        let target = Target::parse(&name).and_then(Target::without_selector).map_err(Problem::from)?;
        let wanted = match &target.namespace {
            Some(namespace) => format!("{namespace}:{}", target.object),
            None => target.object,
        };
        let mut matching = all.iter().filter(|who| pattern::matches(&wanted, &pattern::name(who))).peekable();
        if matching.peek().is_none() {
            let problem = Problem::new(format!("there is no workload `{name}`"));
            return Err(problem.hint("write it like \"deployment/web\" or \"shop:deployment/web\"").into());
        }
        chosen.extend(matching.cloned());
    }
    Ok(chosen.into_iter().collect())
}

fn begin_verdict(call: &Call<'_>, trial: Trial) -> Fallible<()> {
    borrow(call.host).add_unreported();
    with_session(call, |session| {
        session.follow_anew();
        session.judging_mut().trial = Some(trial);
    })
}

fn roll_out(call: &Call<'_>, workloads: &[Subject]) -> Fallible<()> {
    let turn = ONE_TURN.min(ALL_TURNS / workloads.len().max(1) as u64);
    let annotations = json!({"wavetank.dev/restarted-at": now(call).to_string()});
    let patch = json!({"spec": {"template": {"metadata": {"annotations": annotations}}}}).to_string();
    for who in workloads {
        // Unlike `kubectl rollout restart`, a patch takes a paused Deployment too.
        let words = ["patch", &who.kind.to_lowercase(), &who.name, "-n", &who.namespace, "-p", &patch];
        if let Some(error) = run_quietly(call, &words)? {
            let warning = format!("the rollout of {who} could not be tried: {error}");
            with_session(call, |session| session.judging_mut().change.warnings.push(warning))?;
        }
        wait_until_complete(call, std::slice::from_ref(who), turn)?;
    }
    settle(call).map(drop)
}

/// The replacements join a minute late, as an autoscaler adds them. So only a budget keeps a pod running, and it does
/// not matter which eviction is first.
fn drain_all_workers(call: &Call<'_>) -> Fallible<()> {
    let nodes = with_session(call, |session| TrialTargets::of(session).list_open_workers())?;
    let nodes = Vec::from_iter(nodes.iter().map(String::as_str));
    set_schedulable(call, &nodes, false)?;
    let replace = || {
        pass_to(call, now(call) + MINUTE)?;
        nodes.iter().try_for_each(|node| add_node(call, json!({"like": node}), "new").map(drop))
    };
    let options = DrainSpec { only_label: label_pods_to_drain(call)?, ..DrainSpec::default() };
    drop(drain(call, &nodes, &options, replace)?);
    settle(call).map(drop)
}

/// Returns the label; or `None` if all pods are to be evicted, also because a webhook refuses that label.
fn label_pods_to_drain(call: &Call<'_>) -> Fallible<Option<&'static str>> {
    let Some(all) = with_session(call, |session| TrialTargets::of(session).list_pods_to_drain())? else {
        return Ok(None);
    };
    let label = format!("{DRAINED}=true");
    for pods in all.chunk_by(|a, b| a.namespace == b.namespace) {
        let mut words = vec!["label", "pods", "-n", &pods[0].namespace];
        words.extend(pods.iter().map(|pod| &*pod.name));
        words.push(&label);
        if run_quietly(call, &words)?.is_some() {
            return Ok(None);
        }
    }
    Ok(Some(DRAINED))
}

fn lose_crowded_nodes(call: &Call<'_>) -> Fallible<()> {
    let (crowds, workers) = with_session(call, |session| {
        (TrialTargets::of(session).list_crowds(), TrialTargets::of(session).list_open_workers())
    })?;
    let workers = Vec::from_iter(workers.iter().map(String::as_str).filter(|_| !crowds.is_empty()));
    set_schedulable(call, &workers, false)?;

    let mut crowded = Vec::new();
    for crowd in &crowds {
        let size = json!({"like": &*crowd.model, "cpu": "10000", "memory": "100Ti", "pods": 250});
        let node = add_node(call, size, "crowded")?;
        pass_to(call, now(call) + MINUTE)?;
        for pods in crowd.pods.chunk_by(|a, b| a.namespace == b.namespace) {
            let words = ["delete", "pods", "--wait=false", "--ignore-not-found", "-n", &pods[0].namespace];
            run_quietly(call, &Vec::from_iter(words.into_iter().chain(pods.iter().map(|pod| &*pod.name))))?;
        }
        wait_until_complete(call, &crowd.workloads, MOVE)?;
        set_schedulable(call, &[&node], false)?;
        crowded.push(format!("node/{node}"));
    }

    // Pods that fit no crowded node, as for their volume, go back to the others.
    set_schedulable(call, &workers, true)?;
    let workloads = Vec::from_iter(crowds.into_iter().flat_map(|crowd| crowd.workloads));
    wait_until_complete(call, &workloads, MOVE)?;

    begin_verdict(call, Trial::Crowding)?;
    if crowded.is_empty() {
        return Ok(());
    }
    crowded.iter().try_for_each(|node| act(call, |session| session.crash(node, false)))?;
    pass_to(call, now(call) + MINUTE)?;
    crowded.iter().try_for_each(|node| act(call, |session| session.restart(node)))?;
    wait_until_complete(call, &workloads, MOVE)
}

fn wait_until_complete(call: &Call<'_>, workloads: &[Subject], limit: Nanos) -> Fallible<()> {
    let deadline = now(call) + limit;
    while !workloads.is_empty() && now(call) < deadline {
        pass_to(call, deadline.min(now(call) + LOOK))?;
        if with_session(call, |session| workloads.iter().all(|who| TrialTargets::of(session).is_complete(who)))? {
            break;
        }
    }
    Ok(())
}

/// Returns the name of the new node.
fn add_node(call: &Call<'_>, mut node: Value, prefix: &str) -> Fallible<String> {
    let name = with_session(call, |session| format!("trial-{prefix}-{}", session.world().setup().nodes.len() + 1))?;
    node["name"] = name.as_str().into();
    act(call, |session| session.add_node(&node))?;
    Ok(name)
}

fn set_schedulable(call: &Call<'_>, nodes: &[&str], is_schedulable: bool) -> Fallible<()> {
    let verb = if is_schedulable { "uncordon" } else { "cordon" };
    nodes.iter().try_for_each(|node| run_quietly(call, &[verb, node]).map(drop))
}

/// Runs kubectl, which does not count as a command of the script. Returns its error, if it fails.
fn run_quietly(call: &Call<'_>, words: &[&str]) -> Fallible<Option<String>> {
    let words = Vec::from_iter(words.iter().map(|word| (*word).to_owned()));
    let process = with_session(call, |session| session.start_kubectl(words, None))?;
    let exit = pass_until_exit(call, process, Nanos::MAX)?.expect("there is no deadline");
    Ok((exit.code != 0).then(|| exit.stderr.trim().to_owned()))
}

fn act(call: &Call<'_>, action: impl FnOnce(&mut Session) -> Result<String, Diagnostic>) -> Fallible<()> {
    with_session(call, action)?.map(drop).map_err(|error| Problem::of(error).into())
}

fn with_session<T>(call: &Call<'_>, action: impl FnOnce(&mut Session) -> T) -> Fallible<T> {
    Ok(action(borrow(call.host).session()?))
}

fn now(call: &Call<'_>) -> Nanos {
    borrow(call.host).now()
}
