// Plays the steps of `plan`, which play.rs defines above this text, and prints what the cluster shows after each.

// The hashes of templates, in the order in which they have appeared.
fn learn_hashes(hashes, objects) {
    let names = [];
    for object in objects {
        if object.kind == "ReplicaSet" || object.kind == "ControllerRevision" { names.push(object.metadata.name); }
    }
    names.sort();
    for name in names {
        let word = name.split("-")[-1];
        let is_hash = word.len() >= 7 && word.to_chars().all(|letter| "456789bcdf".contains(letter));
        if is_hash && !(word in hashes) { hashes.push(word); }
    }
    hashes
}

// The recorder chose among pods and ReplicaSets by this text, in which chance has no part.
fn rank(object, hashes) {
    let name = object.metadata.name;
    let prefix = object.metadata.generateName ?? name;
    if name.len() == prefix.len() + 5 { name = prefix + "*"; }
    let ready = [];
    for condition in object.status.conditions ?? [] {
        if condition["type"] == "Ready" { ready.push(condition.status); }
    }
    let is_ending = "deletionTimestamp" in object.metadata;
    let text = #{ rank: [is_ending, name, object.metadata.labels, object.status.phase, ready] }.to_json();
    for (hash, index) in hashes { text.replace(hash, `H${index + 1}`); }
    for zone in ["zone-a", "zone-b", "zone-c"] { text.replace(zone, "ZONE"); }
    text
}

fn resolve(placeholder, objects, hashes) {
    if placeholder.sort == "uid" {
        for object in objects {
            if `${object.kind}/${object.metadata.name}` == placeholder.target { return object.metadata.uid; }
        }
        return "00000000-0000-4000-8000-000000000000";
    }
    let kind = if placeholder.sort == "pod" { "Pod" } else { "ReplicaSet" };
    let name = "none";
    let lowest = ();
    for object in objects {
        if object.kind != kind || object.metadata.labels?.app != placeholder.target { continue; }
        let text = rank(object, hashes);
        if lowest == () || text < lowest {
            lowest = text;
            name = object.metadata.name;
        }
    }
    name
}

cluster(plan.cluster);
apply(plan.storage_class);
kubectl(plan.create_namespace.command, plan.create_namespace.stdin);
kubectl(`config set-context --current --namespace=${plan.namespace}`);
run_for("5s");

let objects = [];
let hashes = [];
for (step, number) in plan.steps {
    let seen = #{ lists: [], tables: [] };
    if "stop" in step {
        crash(step.stop);
    } else if "start" in step {
        restart(step.start);
    } else {
        let line = step.kubectl;
        let piped = step.stdin;
        for placeholder in step.placeholders {
            let name = resolve(placeholder, objects, hashes);
            line.replace(placeholder.text, name);
            piped.replace(placeholder.text, name);
        }
        let errors = "";
        for command in line.split(" | kubectl ") {
            let answer = kubectl(command, piped);
            piped = answer.stdout;
            errors += answer.stderr;
            seen.answer = #{ code: answer.code, stdout: piped, stderr: errors };
        }
    }

    run_for(step.wait);
    for round in 0..step.nudges {
        kubectl(`${plan.nudge} retry=now`).code;
        kubectl(`${plan.nudge} retry-`).code;
        run_for("4s");
    }

    for command in plan.lists { seen.lists.push(kubectl(command).stdout); }
    for command in plan.tables { seen.tables.push(kubectl(command).stdout); }
    print("SEEN " + seen.to_json());

    if number < plan.last_with_placeholders {
        objects = parse_json(seen.lists[0]).items;
        objects.retain(|object| (object.metadata.namespace ?? "").starts_with(plan.namespace));
        hashes = learn_hashes(hashes, objects);
    }
}
