//! Expectations about the time that follows. They let no time pass; see the module `standing`.

use rhai::Dynamic;

use super::effects::check_condition;
use super::{Call, Chapter, Function, Receiver, Returns};
use crate::drive::test_of;
use crate::errors::{Fallible, Problem};
use crate::host::expectations::{Sort, Standing};
use crate::host::{borrow, text};
use crate::standing;
use crate::words::one_line;

pub(super) const FUNCTIONS: &[Function] = &[
    Function {
        name: "always",
        signatures: &["always(condition, message)"],
        summary: "Checks that a condition stays true from now until the script ends. The condition is a closure that \
            reads objects. While virtual time advances, wavetank evaluates the closure whenever one of those objects \
            changes. The first time that the condition is false, wavetank reports the failure and the change that \
            caused it, and the script continues.",
        example: "always(|| get(\"deployment/web\").available_replicas >= 3, \"three pods are available\");\n\
            kubectl(\"rollout restart deployment web\");\n\
            run_for(\"1m\");",
        receiver: Receiver::Cluster,
        arity: 2..=2,
        ..Function::new(Chapter::Checks, Returns::Nothing, |call| state(call, Sort::Always))
    },
    Function {
        name: "never",
        signatures: &["never(condition, message)"],
        summary: "Checks that a condition stays false from now until the script ends. This is the opposite of \
            [`always`](#always).",
        example: "never(|| pods().some(|p| p.restarts > 0), \"no container restarts\");\nrun_for(\"1m\");",
        receiver: Receiver::Cluster,
        arity: 2..=2,
        ..Function::new(Chapter::Checks, Returns::Nothing, |call| state(call, Sort::Never))
    },
    Function {
        name: "eventually",
        signatures: &["eventually(condition, message)"],
        summary: "Checks that a condition becomes true at some time before the script ends. Unlike `expect_within`, \
            this function returns at once. wavetank evaluates the condition in the background, as it does for \
            [`always`](#always).",
        example: "kubectl(\"create job backup --image=busybox -- sleep 5\");\n\
            eventually(|| get(\"job/backup\").status.succeeded == 1, \"the backup is done\");\n\
            run_for(\"1m\");",
        receiver: Receiver::Cluster,
        arity: 2..=2,
        ..Function::new(Chapter::Checks, Returns::Nothing, |call| state(call, Sort::Eventually))
    },
    Function {
        name: "within",
        signatures: &["within(time, condition, message)", "within(condition, message, time)"],
        summary: "Checks that a condition becomes true at some moment within `time` from now. Unlike `expect_within`, \
            this function returns at once, so the script can inject a fault in the meantime.",
        example: "kubectl(\"scale deployment web --replicas=5\");\n\
            within(\"30s\", || get(\"deployment/web\").ready_replicas == 5, \"five pods are ready\");\n\
            crash(\"etcd-0\");\n\
            run_for(\"30s\");",
        receiver: Receiver::Cluster,
        arity: 3..=3,
        ..Function::new(Chapter::Checks, Returns::Nothing, |call| {
            let call = &call.limit_first();
            let length = call.duration(0)?;
            state(call, Sort::Within(length))
        })
    },
];

fn state(call: &Call<'_>, sort: Sort) -> Fallible<Dynamic> {
    let first = usize::from(matches!(sort, Sort::Within(_)));
    let since = borrow(call.host).session()?.now();
    let message = one_line(&call.text(first + 1, "message")?);
    if call.arg(first)?.is_bool() {
        let name = call.function.name;
        let problem =
            format!("the condition given to `{name}` is evaluated before the call, so it cannot change later");
        let hint = "make it a closure, with two bars before it: || pods().len() == 5";
        return Err(Problem::new(problem).hint(hint).into());
    }
    let condition = call.closure(first)?;
    check_condition(call, &condition);
    let test = test_of(call, &condition);
    let mut stated = Standing::new(sort, condition, message, call.place(), test, since);
    stated.text = text::of(call.context, call.host);
    standing::state(call, stated)?;
    Ok(Dynamic::UNIT)
}
