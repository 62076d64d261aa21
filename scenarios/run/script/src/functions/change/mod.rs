//! `apply_change`: makes a change of manifests in the same way as `wavetank check` and `wavetank what-if`.

mod arguments;

use ::change::Driver;
use rhai::Dynamic;
use serde_json::{Value, json};
use simulation::findings::change::Objection;
use simulation::session::{Exit, Nanos, ProcessId, Session};

use super::effects::add_refusal;
use super::{Call, Chapter, Function, Receiver, Returns};
use crate::convert::{to_json, to_script};
use crate::drive::{pass_to, pass_until_exit};
use crate::errors::Fallible;
use crate::host::borrow;
use crate::outline::Item;

pub(super) const FUNCTIONS: &[Function] = &[Function {
    name: "apply_change",
    signatures: &["apply_change(#{ … })"],
    summary: "Installs or upgrades manifests [as Helm, Flux and Argo CD do](check.md#how-a-change-is-applied), and \
        runs their hooks. It does not wait for rollouts to finish.\n\n\
        Returns `#{ ok, problems, secrets }`. `problems` has one sentence for each object that the API server refused \
        and for each hook that failed. The verdict that `differences` returns includes these problems too. `secrets` \
        lists the Secrets that wavetank assumed to exist. The argument has these keys:\n\n\
        | key | value |\n\
        |---|---|\n\
        | `manifests` | the manifests to apply: the path of a file, a folder, a kustomization or a Helm chart, a YAML \
        string, or a list of these. For a chart with options, write `#{ path: \"chart\", values: \"prod.yaml\" }`, \
        with the options of [`render`](#render) |\n\
        | `base` | the manifests before the change, in the same forms as `manifests`. Objects that are in `base` but \
        not in `manifests` are deleted |\n\
        | `delete` | the objects to delete, as manifests or by name, such as `\"shop:deployment/web\"` |\n\
        | `patches` | the [patches](verdicts.md#remedies) to apply, as a path or a YAML string |\n\
        | `namespace` | the namespace for objects that do not specify one |\n\
        | `hooks` | `false` skips the Jobs and Pods of hooks. Use it if a hook needs something outside the cluster, \
        such as a database |\n\
        | `assume_secrets` | `true` creates the Secrets that the manifests use but do not define, with made-up values \
        |\n\
        | `prepared` | the whole change, in the form that `what-if --print` writes. Use this key instead of all the \
        others |",
    example: "let made = apply_change(#{ manifests: `\n    apiVersion: v1\n    kind: ConfigMap\n    metadata: {name: settings}\n` });\n\
        expect(made.ok, \"the change is made\");",
    receiver: Receiver::Cluster,
    arity: 1..=1,
    ..Function::new(Chapter::Commands, Returns::Record, apply_change)
}];

fn apply_change(call: &Call<'_>) -> Fallible<Dynamic> {
    let Ok(Value::Object(keys)) = to_json(call.arg(0)?) else {
        return Err(call.wrong("change", "a map such as #{ manifests: \"deploy/\" }", call.arg(0)?).into());
    };
    let (change, action) = {
        let host = &mut *borrow(call.host);
        host.session()?;
        host.has_rendered = true;
        let change = arguments::read_change(host, &keys)?;
        host.add_to_outline(Item::change("apply a change".to_owned()));
        (change, host.outline.parts.len() - 1)
    };

    let objections = ::change::apply(&change, &mut InScript(call))?;
    let problems = Vec::from_iter(objections.iter().map(describe));
    if let Some(problem) = problems.first() {
        add_refusal(call, &format!("failed: {problem}"));
    }

    let mut host = borrow(call.host);
    let now = host.now();
    host.outline.action_ended(action, now);
    for problem in &problems {
        host.say_caveat(problem)?;
    }
    let secrets = change.provided.iter().filter(|object| object["kind"] == "Secret");
    let secrets = Vec::from_iter(secrets.map(|secret| ::change::manifest::subject(secret).to_string()));
    Ok(to_script(&json!({"ok": problems.is_empty(), "problems": problems, "secrets": secrets})))
}

fn describe(objection: &Objection) -> String {
    let reasons = String::from_iter(objection.reasons.iter().map(|reason| format!(": {reason}")));
    verdict::text::describe_objection(&objection.who, &objection.effect) + reasons.as_str()
}

struct InScript<'a, 'b>(&'a Call<'b>);

impl Driver for InScript<'_, '_> {
    type Error = Box<rhai::EvalAltResult>;

    fn with_session<T>(&mut self, act: impl FnOnce(&mut Session) -> T) -> Fallible<T> {
        Ok(act(borrow(self.0.host).session()?))
    }

    fn wait_for_exit(&mut self, process: ProcessId) -> Fallible<Exit> {
        Ok(pass_until_exit(self.0, process, Nanos::MAX)?.expect("there is no deadline"))
    }

    fn wait(&mut self, duration: Nanos) -> Fallible<()> {
        let now = borrow(self.0.host).now();
        pass_to(self.0, now + duration)
    }
}
