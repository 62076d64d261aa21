//! Arguments that name objects, processes or machines. `simulation::target` reads their text.

use rhai::{Array, Dynamic, ImmutableString};
use simulation::kinds::kind_of;
use simulation::session::PodTargetError;
use simulation::target::{Selection, Target, TargetError, split_portion};
use wavetank_engine::kernel::Endpoint;
use wavetank_engine::objects::Kind;

use super::objects::in_namespace;
use crate::call::{Call, name_object};
use crate::errors::{Fallible, Problem};
use crate::host::borrow;
use crate::object::Object;
use crate::reading::view::lock;

/// One name or object, or a list of them. A selection of nodes gives `node/NAME` for each, and pods with `-A` give a
/// target for each namespace.
pub(super) fn names(call: &Call<'_>, index: usize) -> Fallible<Vec<ImmutableString>> {
    let mut found = Vec::new();
    for name in read_texts(call, index)? {
        let selection = read_selection(&name).ok().filter(|it| kind_of(&it.kind, &[]) == Ok(Kind::Node));
        match selection {
            None => {
                let targets = borrow(call.host).session()?.split_by_namespace(&name).map_err(explain_target)?;
                if targets.len() > 1 {
                    let place = call.place();
                    borrow(call.host).effects.split_lines.insert((place.file, place.line));
                }
                found.extend(targets.into_iter().map(ImmutableString::from));
            }
            Some(Selection { name: Some(node), .. }) => found.push(format!("node/{node}").into()),
            Some(selection) => {
                let nodes = find_selected(call, &selection)?;
                if nodes.is_empty() {
                    let problem = Problem::new(format!("`{name}` selects no node"));
                    return Err(problem.hint("look with kubectl(\"get nodes --show-labels\")").into());
                }
                found.extend(nodes.iter().map(|node| format!("node/{}", node.name()).into()));
            }
        }
    }
    Ok(found)
}

pub(super) fn explain_target(error: PodTargetError) -> Problem {
    Problem::of(error.diagnostic())
}

/// The texts of one target or object, or of a list of them.
pub(super) fn read_texts(call: &Call<'_>, index: usize) -> Fallible<Vec<ImmutableString>> {
    let arg = call.arg(index)?;
    let read = |item: &Dynamic| {
        let text = name_object(item).or_else(|| item.clone().into_immutable_string().ok());
        text.ok_or_else(|| call.wrong("name", "a string such as \"etcd-0\", or a list of such strings", item))
    };
    match arg.read_lock::<Array>() {
        Some(items) if items.is_empty() => {
            Err(Problem::new(format!("`{}` is given an empty list of names", call.function.name)).into())
        }
        Some(items) => Ok(items.iter().map(read).collect::<Result<_, _>>()?),
        None => Ok(vec![read(arg)?]),
    }
}

/// The plain names of the nodes that the first argument means, such as those of `zone/a`. Other names are kept for
/// the caller to explain.
pub(super) fn node_names(call: &Call<'_>) -> Fallible<Vec<String>> {
    let given = names(call, 0)?;
    let mut host = borrow(call.host);
    let session = host.session()?;
    let name_node = |place| match place {
        Endpoint::Kubelet(node) => Some(session.world().setup().nodes[node as usize].name.to_string()),
        _ => None,
    };

    let mut found = Vec::new();
    for name in &given {
        let nodes = session.endpoints(name).ok().and_then(|places| places.into_iter().map(name_node).collect());
        found.extend(nodes.unwrap_or_else(|| vec![name.trim_start_matches("node/").to_owned()]));
    }
    Ok(found)
}

pub(super) fn read_selection(text: &str) -> Result<Selection, Problem> {
    select(&Target::parse(text)?)
}

pub(super) fn select(target: &Target) -> Result<Selection, Problem> {
    target.select().map_err(Problem::of)
}

pub(super) fn is_selected(selection: &Selection, object: &Object) -> bool {
    object.as_stored().is_some_and(|stored| selection.contains(stored.meta()))
}

pub(super) fn find_selected(call: &Call<'_>, selection: &Selection) -> Fallible<Vec<Object>> {
    let view = in_namespace(call, &selection.kind, &selection.namespace)?;
    let view = lock(&view);
    Ok(view.objects().filter(|object| is_selected(selection, object)).cloned().collect())
}

/// The pods of a target. A workload that does not exist has none, so that a condition can wait for them.
pub(super) fn find_pods(call: &Call<'_>, target: &str) -> Fallible<Vec<Object>> {
    // A condition is tested again when what it has read changes.
    in_namespace(call, "pods", "*")?;
    match borrow(call.host).session()?.list_target_pods(target) {
        Ok(pods) => Ok(pods.into_iter().map(Object::stored).collect()),
        Err(PodTargetError::Missing { .. } | PodTargetError::NoneToChoose(_)) => Ok(Vec::new()),
        Err(error) => Err(explain_target(error).into()),
    }
}

/// The first argument of a function that takes one object. Labels and portions must select exactly one.
pub(super) fn choose_one(call: &Call<'_>, what: &str, namespace: usize) -> Fallible<Target> {
    let text = call.target_text(0, what)?;
    let target = call.target(what, namespace)?;
    let found = if split_portion(&text).0.is_some() {
        find_pods(call, &text)?
    } else if target.selector.is_some() || target.is_only_labels() {
        find_selected(call, &select(&target)?)?
    } else {
        return Ok(target);
    };

    let [one] = &found[..] else {
        let hint = format!("`{}` takes one object, and \"{text}\" selects {}", call.function.name, found.len());
        return Err(Problem::from(TargetError::Selector).hint(hint).into());
    };
    let name = name_object(&Dynamic::from(one.clone())).expect("a stored object has a kind");
    Ok(Target::parse(&name).map_err(Problem::from)?)
}
