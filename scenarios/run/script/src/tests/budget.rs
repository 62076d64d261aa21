//! Programs in pods, commands at the terminal and scripts that have no end.

use super::{error_of, transcript};

/// A script with the pod `a`, whose container has these further fields, after 20 s.
fn with_pod(fields: &str, rest: &str) -> String {
    transcript(&format!(
        "cluster(#{{ nodes: 1 }});
        apply(`{{ apiVersion: v1, kind: Pod, metadata: {{ name: a }},
            spec: {{ restartPolicy: Never, containers: [{{ name: c, image: busybox, {fields} }}] }} }}`);
        run_for(\"20s\");
        {rest}"
    ))
}

const END: &str = r#"kubectl("get pod a -o jsonpath={..terminated.reason},{..terminated.exitCode}");
    print("log: [" + kubectl("logs a").stdout + "]");"#;

#[test]
fn a_container_is_killed_at_its_limit_or_else_at_the_budget() {
    let text = with_pod("command: [tail, /dev/zero], resources: { limits: { memory: 20Mi } }", END);
    assert!(text.contains("OOMKilled,137") && text.contains("log: []"), "{text}");
    let text = with_pod("command: [tail, /dev/zero]", END);
    assert!(text.contains("OOMKilled,137") && text.contains("tail has exceeded the budget of 128 MiB"), "{text}");
}

#[test]
fn a_command_takes_its_container_with_it() {
    let fields = "command: [sleep, 1d], resources: { limits: { memory: 20Mi } }";
    let text = with_pod(fields, &format!("kubectl(\"exec a -- tail /dev/zero\"); run_for(\"5s\"); {END}"));
    assert!(text.contains("exit code 137") && text.contains("OOMKilled,137"), "{text}");
}

#[test]
fn variables_that_multiply_keep_a_container_from_starting() {
    let variable = |n: u32| format!(", {{ name: V{n}, value: '$(V{0})$(V{0})' }}", n - 1);
    let variables: String = (1..60).map(variable).collect();
    let text = with_pod(&format!("command: [sleep, 1d], env: [{{ name: V0, value: x }}{variables}]"), END);
    assert!(text.contains(",255") && text.contains("exec sleep: argument list too long"), "{text}");
}

#[test]
fn an_endless_log_is_rotated_and_not_followed_for_ever() {
    let rest = r#"let lines = shell("kubectl logs a | wc -l").stdout.parse_int();
        print("lines: " + (lines > 0 && lines <= 10 * 1024 * 1024 / 55));
        shell("kubectl logs a -f --tail=0 | wc -c");"#;
    let text = with_pod("command: ['yes', fourteen-bytes]", rest);
    assert!(text.contains("lines: true"), "{text}");
    assert!(text.contains("wavetank: kubectl has exceeded the budget for the output"), "{text}");
}

#[test]
fn a_command_in_a_container_can_wait_for_a_pipe() {
    let rest =
        r#"shell("(sleep 2; echo late) | kubectl exec -i a -- rev"); shell("yes | kubectl exec -i a -- wc -c");"#;
    let text = with_pod("command: [sleep, 1d]", rest);
    assert!(text.contains("etal") && text.contains("kubectl has exceeded the budget of 128 MiB"), "{text}");
}

#[test]
fn maps_and_strings_stay_within_the_budget() {
    let text = error_of(r#"let s = "x"; s.pad(1000000, "y"); let m = #{}; for i in 0..100000 { m[`${i}`] = s + i; }"#);
    assert!(text.contains("the map `m` has grown beyond") && text.contains("--limit string="), "{text}");
    let text = error_of(r#"fn f(s) { f(s + "x") } let s = "x"; for i in 0..23 { s += s; } f(s);"#);
    assert!(text.contains("the strings of the script have grown beyond"), "{text}");
    let text = error_of(r#"let s = "x"; s.pad(1000000, "x"); s.replace("x", s);"#);
    assert!(text.contains("a string has exceeded its limit"), "{text}");
    assert!(transcript(r#"let s = "a-b-c"; s.replace("-", "::"); print(s);"#).contains("a::b::c"));
}

#[test]
fn splitting_stops_at_the_limit_for_arrays() {
    for call in ["to_chars()", "split()", "split(\"\")", "split(' ')", "split_rev(\" \")", "split_rev(' ')"] {
        let text = error_of(&format!("let s = \"\"; s.pad(500000, \"x \"); s.{call};"));
        assert!(text.contains("an array has exceeded its limit"), "{call}: {text}");
    }
    let parts =
        transcript(r#"const S = "a b"; print([S.split(), S.split_rev(' '), "".split(","), S.to_chars().len()]);"#);
    assert!(parts.contains(r#"[["a", "b"], ["b", "a"], [""], 3]"#), "{parts}");
}
