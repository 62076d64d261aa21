//! `apply_change`: makes a change of manifests in the same way as `wavetank check` and `wavetank what-if`.

mod arguments;

use ::change::Driver;
use rhai::Dynamic;
use serde_json::{Value, json};
use simulation::findings::change::Objection;
use simulation::session::{Exit, Nanos, ProcessId, Session};
use simulation::transcript::Kind;

use super::{Call, Function, Group, Receiver};
use crate::convert::{to_json, to_script};
use crate::drive::{pass_to, pass_until_exit};
use crate::errors::Fallible;
use crate::host::borrow;
use crate::outline::Item;

pub(super) const FUNCTIONS: &[Function] = &[Function {
    name: "apply_change",
    group: Group::Commands,
    signatures: &["apply_change(#{ … })"],
    summary: "Installs or upgrades manifests [as Helm, Flux and Argo CD do](changes.md), with their hooks. It does not \
        wait for rollouts. Returns `#{ ok, problems, secrets }`. `problems` has a sentence for each object that was \
        refused and each hook that failed; these also become part of the verdict of `differences`. `secrets` names the \
        Secrets that are assumed.\n\n\
        | key | value |\n\
        |---|---|\n\
        | `manifests` | the path of a file, a folder, a kustomization or a chart; YAML text; or a list of these. A \
        chart with options is `#{ path: \"chart\", values: \"prod.yaml\" }`, with the keys of [`render`](#render) |\n\
        | `base` | the manifests before the change, written in the same way. What only they have is removed |\n\
        | `delete` | objects such as `\"shop:deployment/web\"`, or manifests |\n\
        | `patches` | a path or YAML text with [patches](remedies.md) |\n\
        | `namespace` | for the objects that have none |\n\
        | `hooks` | `false` leaves out the Jobs and Pods of hooks, such as one that needs a database outside the cluster |\n\
        | `assume_secrets` | `true` creates the Secrets that the manifests use and lack, with made-up values |\n\
        | `prepared` | instead of the other keys: the change as `what-if --print` writes it |",
    example: "let made = apply_change(#{ manifests: `\n    apiVersion: v1\n    kind: ConfigMap\n    metadata: {name: settings}\n` });\n\
        expect(made.ok, \"the change is made\");",
    receiver: Receiver::Cluster,
    arity: 1..=1,
    run: apply_change,
}];

fn apply_change(call: &Call<'_>) -> Fallible<Dynamic> {
    let Ok(Value::Object(keys)) = to_json(call.arg(0)?) else {
        return Err(call.wrong("change", "a map such as #{ manifests: \"deploy/\" }", call.arg(0)?).into());
    };
    let (change, action) = {
        let host = &mut *borrow(call.host);
        host.session()?;
        let change = arguments::read_change(host, &keys)?;
        host.add_to_outline(Item::Action("apply a change".to_owned()));
        (change, host.outline.parts.len() - 1)
    };

    let objections = ::change::apply(&change, &mut InScript(call))?;
    let problems = Vec::from_iter(objections.iter().map(describe));

    let mut host = borrow(call.host);
    let now = host.now();
    host.outline.action_ended(action, now);
    for problem in &problems {
        host.say(Kind::Simulator, &format!("wavetank: {problem}"))?;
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
