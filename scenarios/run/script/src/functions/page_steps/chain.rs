//! Runs the lessons that a page continues, unseen, and gives the page their cluster and their terminal.
//!
//! Each lesson gets its own folder, so nothing that it does depends on the page. Then a checkpoint can stand for it.

use std::mem::{replace, take};
use std::path::Path;
use std::sync::Arc;

use inputs::real_programs::ENDING;
use page::Directive;
use simulation::assumptions::Assumption;
use simulation::transcript::Kind;

use super::course::enter_start_folder;
use super::with;
use crate::call::Call;
use crate::errors::{Fallible, Problem};
use crate::functions::terminal::{move_to_own_folder, open};
use crate::host::{Host, borrow};
use crate::options::Unwatched;
use crate::page::{Beginning, Compiled, Earlier, Following, Passed};

pub(super) fn run_chain(call: &Call<'_>, chain: &[Earlier]) -> Fallible<()> {
    // A page's recording of real programs has the calls of the earlier lessons too, with paths from the page's folder.
    let is_recorded = has_recording(&borrow(call.host));
    let beginning = read_beginning(&mut borrow(call.host))?;
    borrow(call.host).collect()?;
    let checkpoints = borrow(call.host).options.checkpoints.clone();
    let mut lessons = Vec::new();
    if is_recorded {
        open(call)?;
    } else if let Some((passed, mut session)) = checkpoints.as_ref().and_then(|all| all.find(&beginning, chain)) {
        let mut host = borrow(call.host);
        session.set_interrupt(host.options.interrupt.clone());
        session.set_folder(host.session()?.folder().clone());
        session.title.clone_from(&host.title);
        session.has_own_title = host.has_own_title;
        host.session = Some(session);
        host.earlier_inputs.extend(passed.iter().map(|lesson| lesson.inputs.clone()));
        lessons = passed;
    }

    for (place, earlier) in chain.iter().enumerate().skip(lessons.len()) {
        let before = if is_recorded { None } else { Some(&chain[..place]) };
        lessons.push(Arc::new(run_earlier(call, earlier, before, lessons.last().map(Arc::as_ref))?));

        // What a script has planned or defined is in the host, and no fork of the session has it.
        if !is_recorded && chain[..=place].iter().all(has_no_script) {
            let mut host = borrow(call.host);
            host.processes.clear();
            host.background = 0;
            host.session()?.restart_trace();
            if let Some(checkpoints) = &checkpoints {
                checkpoints.keep(&beginning, &lessons, host.session()?);
            }
        }
    }

    for passed in &lessons {
        report_earlier(call, passed)?;
    }
    if !is_recorded {
        move_to_own_folder(call, chain)?;
    }
    enter_start_folder(call)
}

fn has_no_script(earlier: &Earlier) -> bool {
    !earlier.page.directives().any(|(_, directive)| matches!(directive, Directive::Script(_)))
}

fn has_recording(host: &Host) -> bool {
    let folder = &host.options.overrides.folder;
    let is_there = host.program.as_ref().is_some_and(|it| host.files.has(&folder.join(format!("{}{ENDING}", it.main))));
    is_there || host.files.recorder().is_some()
}

fn read_beginning(host: &mut Host) -> Fallible<Beginning> {
    let cluster = host.cluster_keys.clone();
    let folder = cluster.get("from").map(|_| host.options.overrides.folder.clone());
    Ok(Beginning { cluster, folder, seed: host.session()?.world().setup().seed.0 })
}

/// `before` are the lessons before this one; `None` if it works with the files of the page.
fn run_earlier(
    call: &Call<'_>,
    earlier: &Earlier,
    before: Option<&[Earlier]>,
    previous: Option<&Passed>,
) -> Fallible<Passed> {
    let compiled = Compiled::of_earlier(earlier);
    let mut following = Following::new(&compiled, &earlier.script.name);
    following.is_hidden = true;
    if let Some(previous) = previous {
        following.go_on_from(&previous.legacy);
    }
    let own = with(call, |own| {
        following.has_guessed_nodes = own.has_guessed_nodes;
        following.start.clone_from(&own.start);
        following.folder.clone_from(&own.folder);
        following.project.clone_from(&own.project);
        replace(own, following)
    })?;

    let unseen = run_unseen(call, &earlier.script.folder, || {
        if let Some(before) = before {
            move_to_own_folder(call, before)?;
        }
        enter_start_folder(call)?;
        call.context.engine().run(&compiled.source)
    });
    let following = with(call, |following| replace(following, own))?;

    if let Err(error) = unseen.result {
        let line = error.position().line().unwrap_or(1);
        let path = &earlier.path;
        let problem = Problem::new(format!("{path}, which this lesson continues, has stopped in line {line}"));
        return Err(problem.hint("run that lesson to see why").into());
    }
    Ok(Passed {
        lesson: earlier.clone(),
        legacy: following.leave_legacy(),
        failures: unseen.failures,
        left_out: following.run.skipped().count(),
        has_gaps: following.run.has_gaps(),
        assumptions: unseen.assumptions,
        inputs: borrow(call.host).inputs.clone(),
    })
}

fn report_earlier(call: &Call<'_>, passed: &Passed) -> Fallible<()> {
    let Passed { lesson: Earlier { path, .. }, failures, left_out, .. } = passed;
    with(call, |following| {
        following.go_on_from(&passed.legacy);
        following.run.follows_gaps |= passed.has_gaps || *failures > 0;
    })?;

    let mut host = borrow(call.host);
    for assumption in &passed.assumptions {
        host.assume(assumption.clone())?;
    }
    if *failures > 0 {
        host.warnings.push(format!("{path}, which this lesson continues, has failures: {failures}"));
    }
    host.say(Kind::Simulator, &format!("· continues {path} ({failures} failed, {left_out} left out)"))
}

/// What a run keeps of a lesson in another folder, besides the cluster.
struct Unseen {
    result: Fallible<()>,
    /// The number of failed commands and expectations.
    failures: usize,
    /// Those about the cluster.
    assumptions: Vec<Assumption>,
}

fn run_unseen(call: &Call<'_>, folder: &Path, work: impl FnOnce() -> Fallible<()>) -> Unseen {
    let mut host = borrow(call.host);
    let own_folder = replace(&mut host.options.overrides.folder, folder.to_owned());
    let watcher = replace(&mut host.watcher, Box::new(Unwatched));
    let transcript = take(&mut host.transcript);
    let typed = take(&mut host.typed);
    let outline = take(&mut host.outline);
    let charts = take(&mut host.charts);
    let checks = take(&mut host.checks);
    let noticing = take(&mut host.noticing);
    let warnings = take(&mut host.warnings);
    let effects = take(&mut host.effects);
    drop(host);

    let result = work().and_then(|()| borrow(call.host).collect().map(drop));

    let mut host = borrow(call.host);
    host.options.overrides.folder = own_folder;
    host.watcher = watcher;
    host.transcript = transcript;
    host.typed = typed;
    host.outline = outline;
    host.charts = charts;
    host.warnings = warnings;
    host.effects = effects;
    // The lesson's own run reports them, with its own lines.
    host.fields.take_mistakes();
    let checks = replace(&mut host.checks, checks);
    let notices = replace(&mut host.noticing, noticing).notices;

    let about_cluster = notices.assumptions.all().iter().filter(|assumption| assumption.line().is_none());
    Unseen {
        result,
        failures: checks.failed.len() + notices.failed.len(),
        assumptions: about_cluster.cloned().collect(),
    }
}
