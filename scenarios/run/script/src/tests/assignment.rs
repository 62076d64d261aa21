//! Assignments to elements of maps and arrays, which a hook carries out.

use super::{error_of, transcript};

#[test]
fn an_assignment_to_an_element_gives_what_rhai_gives() {
    let start = r#"fn set(key) { this[key] = [key]; this[key][0] += "!"; }
        let all = #{ list: [1, #{ n: 2 }, "abc"], bits: 0, count: 0 };
        let next = || { all.count += 1; all.count };"#;
    for statements in [
        r#"all["new"] = 1; all["new"] += 2;"#,
        r#"all.list[0] *= 7; all.list[-1] += 1; all["list"][1].n -= 5; all.list[1].more = ();"#,
        r#"all.list[2][1] = 'x'; all["bits"][3] = true;"#,
        r#"all.list[next.call()]["n"] = 9; all.list[next.call()][0] = 'y';"#,
        r#"all[`${next.call()}`] = next.call();"#,
        r#"all["list"] += all["list"]; all.set("own");"#,
        r#"try { all.list[0] /= 0; } catch { } try { all["absent"].n = 1; } catch { }"#,
        r#"let none = (); none?["a"] = 1;"#,
    ] {
        let code = format!("{start}\n{statements}\n");
        let expected = rhai::Engine::new().eval::<String>(&format!("{code}`${{all}}`")).unwrap();
        let text = transcript(&format!("{code}print(`${{all}}`);"));
        assert_eq!(text, format!("[  0.000s] {expected}\n"), "{statements}");
    }
}

#[test]
fn a_wrong_assignment_to_an_element_is_reported_at_its_place() {
    for (script, message, place) in [
        ("let a = [1];\na[3] = 2;", "there is no element 3: the array has 1", "x.rhai:2:3"),
        ("const A = [1];\nA[0] = 2;", "`A` is a constant", "x.rhai:2:1"),
        ("let m = #{};\nm[1] = 2;", "a value of type string is needed here", "x.rhai:2:3"),
        ("let a = [1];\na[0] /= 0;", "division by zero", "x.rhai:2:6"),
        ("let a = [1, 2];\nloop { a[0] = [a, a]; }", "an array has exceeded its limit", "x.rhai:2:"),
    ] {
        let text = error_of(script);
        assert!(text.contains(message) && text.contains(place), "{script}\n{text}");
    }
}

/// If Rhai measured the whole map, it would report the limit `array`.
#[test]
fn an_element_is_assigned_and_read_without_measuring_the_others() {
    let text = transcript(
        r#"let long = [];
        long.pad(150000, 0);
        let all = #{};
        for key in ["a", "b", "c"] { all[key] = #{ list: long }; all[key].few = [1]; }
        print([all["a"].contains("list"), all["b"].get("few"), all["c"].few.map(|n| n + 1)]);"#,
    );
    assert_eq!(text, "[  0.000s] [true, [1], [2]]\n");
}
