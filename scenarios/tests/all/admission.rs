//! Rules, policies and webhooks: the cost of expressions, the type check, subresources, and `?timeout=`.

use serde_json::{Value, json};

use crate::folder::{Folder, Outcome};

const PRELUDE: &str = r#"
cluster(#{ nodes: 1 });
kubectl("run web --image=nginx:1.27");
expect(kubectl("apply -f all.json").code == 0, "the objects are valid");
run_for("10s");
"#;

#[track_caller]
fn play(name: &str, objects: &[Value], script: &str) -> Outcome {
    let folder = Folder::new(&format!("admission-{name}"));
    folder.write("all.json", &json!({"apiVersion": "v1", "kind": "List", "items": objects}).to_string());
    for (name, sizes) in [("short", vec![20]), ("long", vec![1_000]), ("many", vec![700; 11])] {
        let rungs: Vec<_> = sizes.into_iter().map(|size| vec![1; size]).collect();
        let ladder =
            json!({"apiVersion": "example.com/v1", "kind": "Ladder", "metadata": {"name": name}, "rungs": rungs});
        folder.write(&format!("{name}.json"), &ladder.to_string());
    }
    folder.script(&format!("{PRELUDE}{script}")).ends(0)
}

/// A kind with lists of numbers, each of which has these rules.
fn ladders(rules: &[&str], most: usize) -> Value {
    let rules: Vec<Value> = rules.iter().map(|rule| json!({ "rule": rule })).collect();
    let list =
        json!({"type": "array", "maxItems": 1_000, "items": {"type": "integer"}, "x-kubernetes-validations": rules});
    let schema = json!({"type": "object", "properties": {"rungs": {"type": "array", "maxItems": most, "items": list}}});
    let version = json!({"name": "v1", "served": true, "storage": true, "schema": {"openAPIV3Schema": schema}});
    let names = json!({"kind": "Ladder", "plural": "ladders"});
    json!({
        "apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition",
        "metadata": {"name": "ladders.example.com"},
        "spec": {"group": "example.com", "scope": "Cluster", "names": names, "versions": [version]},
    })
}

/// A policy, `Validating` or `Mutating`, with its binding.
fn policy(sort: &str, resources: &[&str], mut spec: Value) -> Vec<Value> {
    let groups = ["", "apps", "example.com"];
    let rule = json!({"apiGroups": groups, "apiVersions": ["v1"], "operations": ["*"], "resources": resources});
    spec["matchConstraints"] = json!({ "resourceRules": [rule] });

    let mut binding = json!({"policyName": "p"});
    if sort == "Validating" {
        binding["validationActions"] = json!(["Deny"]);
    }
    let object = |(kind, spec): (&str, Value)| {
        let kind = format!("{sort}Admission{kind}");
        json!({"apiVersion": "admissionregistration.k8s.io/v1", "kind": kind, "metadata": {"name": "p"}, "spec": spec})
    };
    [("Policy", spec), ("PolicyBinding", binding)].map(object).into()
}

#[test]
fn a_rule_has_a_limit() {
    let script = r#"kubectl("create -f short.json"); kubectl("create -f long.json");"#;
    play("limit", &[ladders(&["sets.equivalent(self, self)"], 1)], script)
        .says("ladder.example.com/short created")
        .says("call cost exceeds limit for rule: sets.equivalent");
}

#[test]
fn the_rules_of_an_object_have_a_budget_also_without_an_estimate() {
    let rule = "sets.equivalent(self, self) || self.all(place, rung, rung > place)";
    play("budget", &[ladders(&[rule], 11)], r#"kubectl("create -f many.json");"#)
        .says("rungs[10]: Invalid value: \"array\": validation failed due to running out of cost budget")
        .says("is not estimated");
}

#[test]
fn a_policy_pays_for_checks_conditions_and_the_variables_that_it_reads() {
    let check = "authorizer.path('/').check('get').allowed()";
    let checks =
        |count: usize| -> Value { (0..count).map(|n| json!({"name": format!("v{n}"), "expression": check})).collect() };
    let validations = |expression: &str| json!([{ "expression": expression }]);
    let all: Vec<String> = (0..30).map(|n| format!("variables.v{n}")).collect();
    let three = validations(&[check; 3].join(" && "));

    for (spec, outcome) in [
        (json!({"validations": three}), "actual cost limit exceeded"),
        (json!({"validations": three, "failurePolicy": "Ignore"}), "secret/a created"),
        (json!({"validations": validations("true"), "matchConditions": checks(8)}), "out of cost budget"),
        (json!({"validations": validations(&all.join(" && ")), "variables": checks(30)}), "out of cost budget"),
        (json!({"validations": validations(&all.join(" || ")), "variables": checks(30)}), "secret/a created"),
    ] {
        play("cost", &policy("Validating", &["secrets"], spec), r#"kubectl("create secret generic a");"#).says(outcome);
    }
}

#[test]
fn each_generation_of_a_policy_is_checked_against_its_kinds() {
    let validations = json!([{"expression": "object.spec.replicas > '1' && has(object.metadata.labels)"}]);
    let mut objects = vec![ladders(&[], 1)];
    objects.extend(policy("Validating", &["deployments", "ladders"], json!({ "validations": validations })));
    let script = r#"
        for change in [`{"failurePolicy":"Ignore"}`, `{"validations":[{"expression":"has(object.metadata.labels)"}]}`] {
            kubectl(`patch validatingadmissionpolicy p --type merge -p '{"spec":${change}}'`);
            run_for("1s");
            kubectl("get validatingadmissionpolicy p -o jsonpath={.status}");
        }"#;
    play("types", &objects, script)
        .says("apps/v1, Kind=Deployment: ERROR")
        .says("applied to '(int, string)'")
        .says("undefined field 'spec'")
        .says(r#"{"observedGeneration":3,"typeChecking":{}}"#);
}

#[test]
fn a_policy_refuses_commands_and_evictions() {
    let expression = "object.?command.orValue([]) == ['true']";
    let rule = json!({"expression": expression, "messageExpression": "'no ' + request.kind.kind"});
    let script = r#"
        expect(kubectl("exec web -- true").code == 0, "this command is allowed");
        kubectl("exec web -- id");
        kubectl("drain worker-1 --force --timeout=10s");"#;
    play(
        "subresources",
        &policy("Validating", &["pods/exec", "pods/eviction"], json!({ "validations": [rule] })),
        script,
    )
    .says("denied request: no PodExecOptions")
    .says("denied request: no Eviction");
}

#[test]
fn a_mutation_sees_the_defaults_of_the_one_before_and_that_of_a_connection_is_an_assumption() {
    let mutations = [
        "Object{spec: Object.spec{initContainers: [Object.spec.initContainers{name: 'i', image: 'busybox'}]}}",
        "Object{metadata: Object.metadata{labels: {'pull': object.spec.initContainers[0].imagePullPolicy}}}",
    ];
    let mutations =
        mutations.map(|it| json!({"patchType": "ApplyConfiguration", "applyConfiguration": {"expression": it}}));
    let spec = json!({"reinvocationPolicy": "Never", "mutations": mutations});
    let script = r#"kubectl("run b --image=nginx"); kubectl("get pod b --show-labels"); kubectl("exec web -- id");"#;
    play("defaults", &policy("Mutating", &["pods", "pods/exec"], spec), script)
        .says("pull=Always")
        .says("a policy that mutates its PodExecOptions");
}

#[test]
fn a_write_that_outlasts_its_timeout_is_not_stored() {
    let script = r#"
        let rules = [#{ api_groups: ["example.com"], resources: ["ladders"] }];
        webhook("gate", #{ rules: rules, admit: |request| allow() });
        webhook_slow("gate", "5s");
        run_for("1s");
        for timeout in ["soon", "2s", "9s"] {
            let sent = kubectl(`create --raw /apis/example.com/v1/ladders?timeout=${timeout} -f short.json`);
            expect((sent.code == 0) == (timeout == "9s"), timeout);
            run_for("10s");
        }"#;
    play("timeout", &[ladders(&[], 1)], script)
        .says("invalid timeout specified in the request URL")
        .says("request did not complete within requested timeout");
}
