//! Reading the objects stored in etcd, without a request and without virtual time passing.

use std::collections::BTreeSet;

use rhai::{Array, Dynamic};
use simulation::kinds::kind_of;
use simulation::session::Session;
use simulation::target::{Selection, Target, split_portion};
use wavetank_engine::objects::Kind;

use super::listing::{Listing, hand_out};
use super::targets::{choose_one, find_pods, find_selected, read_selection, read_texts, select};
use super::{Call, Chapter, Function, Receiver, Returns};
use crate::call::name_object;
use crate::errors::{Fallible, Problem};
use crate::host::{Host, borrow};
use crate::object::Object;
use crate::reading::Reading;
use crate::reading::vacuous::ListName;
use crate::reading::view::{SharedView, lock};

pub(super) const FUNCTIONS: &[Function] = &[
    Function {
        name: "pods",
        signatures: &["pods()", "pods(namespace)", "pods(target)"],
        summary: "Returns the pods of a namespace (by default `default`), or of all namespaces with `\"*\"`. With a \
            [target](#targets) such as `\"deployment/web\"` or `\"app=web\"`, it returns the pods of that target.",
        example: "let ready = pods().filter(|p| p.ready);\nlet system = pods(\"kube-system\");",
        receiver: Receiver::Cluster,
        arity: 0..=1,
        ..Function::new(Chapter::Objects, Returns::Objects, pods)
    },
    Function {
        name: "nodes",
        signatures: &["nodes()"],
        summary: "Returns all nodes of the cluster.",
        example: "expect(nodes().filter(|n| n.ready).len() == 3, \"all three nodes are ready\");",
        receiver: Receiver::Cluster,
        arity: 0..=0,
        ..Function::new(Chapter::Objects, Returns::Objects, nodes)
    },
    Function {
        name: "list",
        signatures: &["list(kind)", "list(kind, namespace)"],
        summary: "Returns the objects of one kind. You can name the kind in any way that kubectl accepts, such as \
            `\"deployments\"`, `\"rs\"`, `\"events -n shop\"` or `\"pods -A\"`. The namespace is `default` unless you \
            give another, and `\"*\"` means all namespaces. A [target](#targets) such as \
            `\"services -l app=web\"` selects some of them.",
        example: "for service in list(\"services\") { print(service.name); }",
        receiver: Receiver::Cluster,
        arity: 1..=2,
        ..Function::new(Chapter::Objects, Returns::Objects, list)
    },
    Function {
        name: "get",
        signatures: &["get(\"KIND/NAME\")", "get(kind, name)", "get(kind, name, namespace)"],
        summary: "Returns one object, or `()` if the object does not exist. `\"KIND/NAME\"` is a [target](#targets), \
            so you can add `-n NAMESPACE`.",
        example: "let web = get(\"deployment/web\");\n\
            expect(web != (), \"the deployment exists\");\n\
            print(web.ready_replicas);",
        receiver: Receiver::Cluster,
        arity: 1..=3,
        ..Function::new(Chapter::Objects, Returns::Object, get)
    },
];

fn pods(call: &Call<'_>) -> Fallible<Dynamic> {
    borrow(call.host).note_state_read();
    if call.args.first().is_some_and(Dynamic::is_array) {
        return list_each(call, find_target_pods);
    }
    let text = if call.args.is_empty() { "default".into() } else { call.target_text(0, "namespace")? };
    if is_namespace(&text) {
        return listed(call, "pods", &text);
    }
    let found = find_target_pods(call, &text)?;
    let text = if text.starts_with('-') { format!("pods {text}").into() } else { text };
    Ok(hand_out_found(call, found, format!("pods of {text}")))
}

fn is_namespace(text: &str) -> bool {
    !text.contains(['/', '=', ' ', ':']) && !text.starts_with('-')
}

fn find_target_pods(call: &Call<'_>, text: &str) -> Fallible<Vec<Object>> {
    let text = match text {
        namespace if is_namespace(text) => format!("pods -n {namespace}"),
        flags if text.starts_with('-') => format!("pods {flags}"),
        _ => text.to_owned(),
    };
    let (portion, rest) = split_portion(&text);
    let selection = read_selection(rest)?;
    let are_pods = portion.is_none() && kind_of(&selection.kind, &[]) == Ok(Kind::Pod);
    let found = if are_pods { find_selected(call, &selection)? } else { find_pods(call, &text)? };
    if found.is_empty() {
        note_empty(call, selection);
    }
    Ok(found)
}

fn find_target_objects(call: &Call<'_>, text: &str) -> Fallible<Vec<Object>> {
    if split_portion(text).0.is_some() {
        return find_target_pods(call, text);
    }
    let namespace = if call.args.len() > 1 { Some(call.text(1, "namespace")?) } else { None };
    let target = Target::parse(text).and_then(|target| target.in_namespace(namespace.as_deref()));
    let selection = select(&target.map_err(Problem::from)?)?;
    let found = find_selected(call, &selection)?;
    if found.is_empty() {
        note_empty(call, selection);
    }
    Ok(found)
}

/// The objects of a list of targets. An object that two targets share comes once.
fn list_each(call: &Call<'_>, find: fn(&Call<'_>, &str) -> Fallible<Vec<Object>>) -> Fallible<Dynamic> {
    let texts = read_texts(call, 0)?;
    let mut seen = BTreeSet::new();
    let mut found = Vec::new();
    for text in &texts {
        for object in find(call, text)? {
            if object.as_stored().is_none_or(|stored| seen.insert((stored.kind(), stored.key()))) {
                found.push(object);
            }
        }
    }
    let texts = Vec::from_iter(texts.iter().map(|text| text.as_str()));
    Ok(hand_out_found(call, found, format!("objects of {}", texts.join(" or "))))
}

fn nodes(call: &Call<'_>) -> Fallible<Dynamic> {
    listed(call, "nodes", "*")
}

fn list(call: &Call<'_>) -> Fallible<Dynamic> {
    if call.arg(0)?.is_array() {
        return list_each(call, find_target_objects);
    }
    if split_portion(&call.target_text(0, "kind")?).0.is_some() {
        return pods(call);
    }
    let selection = select(&call.target("kind", 1)?)?;
    if selection.name.is_none() && selection.labels.is_empty() {
        return listed(call, &selection.kind, &selection.namespace);
    }
    let found = find_selected(call, &selection)?;
    if found.is_empty() {
        note_empty(call, selection.clone());
    }
    Ok(hand_out_found(call, found, selection.to_string()))
}

/// A script may check that an object or a whole kind was never created.
fn note_empty(call: &Call<'_>, selection: Selection) {
    let is_whole_kind = selection.name.is_none() && selection.labels.is_empty();
    let may_be_absent = call.function.name == "get" || is_whole_kind;
    // A script that spells out `default` has not forgotten another namespace.
    let names_default = |arg: &Dynamic| arg.is_string() && arg.to_string().split(' ').any(|word| word == "default");
    if may_be_absent && selection.namespace == "default" && call.args.iter().any(names_default) {
        return;
    }
    borrow(call.host).note_empty(&call.place(), selection, may_be_absent);
}

fn hand_out_found(call: &Call<'_>, found: Vec<Object>, what: String) -> Dynamic {
    if !found.is_empty() {
        return found.into_iter().map(Dynamic::from).collect::<Array>().into();
    }
    // As a listing, it keeps `all` from holding for no objects.
    hand_out(call.context, call.host, Listing { view: SharedView::default(), name: name_list(call, what) })
}

fn name_list(call: &Call<'_>, what: String) -> ListName {
    let quote = |arg| format!("\"{}\"", name_object(arg).unwrap_or_else(|| arg.to_string().into()));
    let args: Vec<String> = call.args.iter().map(quote).collect();
    ListName::new(what, format!("{}({})", call.function.name, args.join(", ")))
}

pub(super) fn get(call: &Call<'_>) -> Fallible<Dynamic> {
    // A name in an argument of its own is taken as it is: it may have a colon.
    let has_name = call.args.len() == 1 || call.text(0, "kind")?.contains('/');
    if has_name && call.args.len() > 2 {
        return Err(super::wrong_count(call.function).into());
    }
    let target = if has_name { choose_one(call, "object", 1)? } else { call.target("kind", 2)? };
    let target = target.without_selector().map_err(Problem::from)?;
    let (kind, name) = match target.kind_and_name() {
        _ if !has_name => (target.object.as_str(), call.text(1, "name")?),
        Some((kind, name)) => (kind, name.into()),
        None => {
            let problem = Problem::new(format!("`get` needs a kind and a name, not only \"{}\"", target.object));
            return Err(problem.hint("write get(\"deployment/web\"), or list(\"deployments\") for all").into());
        }
    };
    let found = look(call, kind, |reading, session, kind| reading.object(session, kind, target.namespace(), &name))?;
    if found.is_none() {
        note_empty(call, Selection { name: Some(name.to_string()), ..Selection::all(kind, target.namespace()) });
    }
    Ok(found.map_or(Dynamic::UNIT, Dynamic::from))
}

fn listed(call: &Call<'_>, kind: &str, namespace: &str) -> Fallible<Dynamic> {
    let (kind, view) = look(call, kind, |reading, session, kind| (kind, reading.list(session, kind, namespace)))?;
    if lock(&view).len() == 0 {
        note_empty(call, Selection::all(kind.plural(), namespace));
    }
    let place = match namespace {
        _ if !kind.namespaced() => String::new(),
        "*" => " in any namespace".to_string(),
        _ => format!(" in namespace {namespace}"),
    };
    let name = name_list(call, format!("{}{place}", kind.plural()));
    Ok(hand_out(call.context, call.host, Listing { view, name }))
}

/// The objects of a kind in a namespace, as a view that is brought up to date at each read.
pub(super) fn in_namespace(call: &Call<'_>, kind: &str, namespace: &str) -> Fallible<SharedView> {
    look(call, kind, |reading, session, kind| reading.list(session, kind, namespace))
}

/// Reads the stored objects of a kind, which may be given by any of its names.
pub(super) fn look<T>(
    call: &Call<'_>,
    kind: &str,
    look: impl FnOnce(&mut Reading, &Session, Kind) -> T,
) -> Fallible<T> {
    let mut host = borrow(call.host);
    let Host { session, reading, .. } = &mut *host;
    let session = session.as_mut().ok_or_else(crate::host::no_cluster)?;
    let kind = kind_of(&kind.to_lowercase(), &session.custom_kinds()).map_err(Problem::of)?;
    session.world_mut().before_reading(kind);
    Ok(look(reading, session, kind))
}
