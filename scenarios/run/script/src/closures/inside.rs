//! The functions that a reconcile may call: a table for both the registration and the reference, as for the script's
//! own functions.
//!
//! All other functions of the script language are rejected with a hint: a reconcile acts through the API server, and
//! time passes only while it waits for an answer.

use std::any::TypeId;
use std::ops::RangeInclusive;

use rhai::{Array, Dynamic, Engine, ImmutableString};
use serde_json::Value;
use simulation::duration;
use wavetank_engine::client::connection::Call;
use wavetank_engine::client::routine::Outcome;
use wavetank_engine::kernel::{Duration, Instant};
use wavetank_engine::objects::{EventType, calendar, json};
use wavetank_engine::protocol::request::{Answer, Subresource, Verb};
use wavetank_engine::scripted::{Again, Reconcile, Said};

use super::run::{ApiError, Run};
use super::{Slot, values};
use crate::convert::to_script;
use crate::errors::{Fallible, Problem};
use crate::imports::lock;
use crate::names::Vocabulary;
use crate::object::Object;

/// The API server as a value of a reconcile.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Api;

/// The controller's caches as a value of a reconcile.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Cache;

/// The receiver of a function.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum On {
    /// `api`.
    Api,
    /// `cache`.
    Cache,
    /// Nothing.
    Nothing,
}

/// A function of this table.
pub(crate) struct Inside {
    pub name: &'static str,
    on: On,
    pub signature: &'static str,
    pub summary: &'static str,
    arity: RangeInclusive<usize>,
    run: fn(&mut Run, &[Dynamic], Instant) -> Fallible<Dynamic>,
}

const fn inside(
    on: On,
    name: &'static str,
    signature: &'static str,
    arity: RangeInclusive<usize>,
    run: fn(&mut Run, &[Dynamic], Instant) -> Fallible<Dynamic>,
    summary: &'static str,
) -> Inside {
    Inside { name, on, signature, summary, arity, run }
}

/// Every function, in the order of the reference.
pub(crate) const TABLE: &[Inside] = &[
    inside(
        On::Cache,
        "get",
        "cache.get(kind, key)",
        2..=2,
        cache_get,
        "returns the object from the cache, which may be outdated, or `()` if the cache does not have it",
    ),
    inside(
        On::Cache,
        "list",
        "cache.list(kind, selection)",
        1..=2,
        cache_list,
        "returns the cached objects of a kind, from all namespaces. To narrow the list, pass a `selection`: a \
         namespace, or a map such as `#{ namespace: \"shop\", labels: \"app=web\" }`",
    ),
    inside(
        On::Api,
        "get",
        "api.get(kind, key)",
        2..=2,
        api_get,
        "returns the current object from the API server, or `()` if it does not exist",
    ),
    inside(
        On::Api,
        "list",
        "api.list(kind, selection)",
        1..=2,
        api_list,
        "returns the current objects from the API server. `selection` is as for `cache.list`, and may also have a \
         field selector in `fields`",
    ),
    inside(
        On::Api,
        "create",
        "api.create(object)",
        1..=1,
        api_create,
        "creates an object from a manifest that is written as a map, and returns the stored object",
    ),
    inside(
        On::Api,
        "update",
        "api.update(object)",
        1..=1,
        api_update,
        "replaces an object. If `object` has a `resourceVersion`, the update succeeds only if the stored object still \
         has that version",
    ),
    inside(
        On::Api,
        "update_status",
        "api.update_status(object)",
        1..=1,
        api_update_status,
        "replaces the status of an object, with the same check as `api.update`",
    ),
    inside(
        On::Api,
        "patch",
        "api.patch(kind, key, patch, options)",
        3..=4,
        api_patch,
        "patches an object. A map is a merge patch, and an array is a JSON patch. The options are `type` \
         (`\"strategic\"`) and `subresource` (`\"status\"`)",
    ),
    inside(
        On::Api,
        "delete",
        "api.delete(kind, key, options)",
        2..=3,
        api_delete,
        "deletes an object. The options are `grace` (the grace period in seconds), `propagation`, and the \
         preconditions `uid` and `resource_version`",
    ),
    inside(
        On::Api,
        "event",
        "api.event(object, type, reason, message)",
        3..=4,
        api_event,
        "creates an Event for an object. The optional `type` is `\"Normal\"` (default) or `\"Warning\"`",
    ),
    inside(
        On::Nothing,
        "requeue_after",
        "requeue_after(duration)",
        1..=1,
        requeue_after,
        "reconciles the key again after that time, unless the current reconcile fails. Give a duration or a number of \
         seconds, as in `return requeue_after(\"10s\")`",
    ),
    inside(
        On::Nothing,
        "requeue",
        "requeue()",
        0..=0,
        requeue,
        "reconciles the key again with back-off, as after a failure",
    ),
    inside(On::Nothing, "log", "log(text)", 1..=1, print, "writes a line to the transcript and to the trace"),
    inside(On::Nothing, "print", "print(value)", 1..=1, print, "prints a value, in the same way as `log`"),
    inside(
        On::Nothing,
        "now",
        "now()",
        0..=0,
        now,
        "returns the virtual time at the start of the reconcile, or at the latest response from the API server",
    ),
    inside(
        On::Nothing,
        "seconds",
        "seconds()",
        0..=1,
        seconds,
        "returns the time of `now()` in seconds. With a duration as its argument, it converts that duration to seconds",
    ),
    inside(
        On::Nothing,
        "timestamp",
        "timestamp()",
        0..=0,
        timestamp,
        "returns the time of `now()` as a Kubernetes timestamp, such as `\"2026-01-01T00:01:00Z\"`",
    ),
    inside(
        On::Nothing,
        "age",
        "age(object)",
        1..=1,
        age,
        "returns the seconds since the object's `creationTimestamp`. You can also pass a timestamp string instead of \
         an object",
    ),
    inside(
        On::Nothing,
        "owner_reference",
        "owner_reference(object)",
        1..=1,
        owner_reference,
        "returns an entry for the `metadata.ownerReferences` of another object, which makes `object` its controlling \
         owner",
    ),
];

/// The names of the functions without a receiver.
pub(crate) fn alone() -> impl Iterator<Item = &'static str> {
    TABLE.iter().filter(|function| function.on == On::Nothing).map(|function| function.name)
}

/// Whether `api` or `cache` has a function of this name.
pub(crate) fn is_method(name: &str) -> bool {
    TABLE.iter().any(|function| function.on != On::Nothing && function.name == name)
}

/// The key as a script sees it: `default/web`, `worker-1`.
pub(super) fn key_text(reconcile: &Reconcile<'_>) -> String {
    reconcile.key.to_string()
}

/// Registers the functions that a reconcile may call, and rejects all others.
pub(super) fn register(engine: &mut Engine, slot: &Slot, zero: Instant, vocabulary: &Vocabulary) {
    engine.register_type_with_name::<Api>("api");
    engine.register_type_with_name::<Cache>("cache");
    engine.register_type_with_name::<ApiError>("error");
    crate::values::register(engine);
    register_key(engine, slot);
    register_error(engine);
    for function in TABLE {
        let receiver = match function.on {
            On::Api => Some(TypeId::of::<Api>()),
            On::Cache => Some(TypeId::of::<Cache>()),
            On::Nothing => None,
        };
        let mut overloads: Vec<Vec<TypeId>> =
            (0..=6).map(|count| receiver.into_iter().chain(vec![TypeId::of::<Dynamic>(); count]).collect()).collect();
        if function.name == "print" {
            overloads.extend(crate::values::printed_by_rhai().map(|kind| vec![kind]));
        }
        for types in overloads {
            let slot = slot.clone();
            engine.register_raw_fn(function.name, types, move |context, args| {
                let args: Vec<Dynamic> =
                    args.iter().skip(usize::from(receiver.is_some())).map(|arg| arg.flatten_clone()).collect();
                if !function.arity.contains(&args.len()) {
                    return Err(Problem::new(format!(
                        "`{}` is called with the wrong number of arguments",
                        function.name
                    ))
                    .hint(format!("write `{}`", function.signature))
                    .into());
                }
                // Objects of the cluster have a text only inside the engine.
                let args = match function.name {
                    "print" | "log" => args
                        .iter()
                        .map(|value| match context.call_native_fn::<ImmutableString>("to_string", (value.clone(),)) {
                            Ok(text) => text.into(),
                            Err(_) => Dynamic::from(value.to_string()),
                        })
                        .collect(),
                    _ => args,
                };
                loop {
                    let (result, paused) = match &mut *lock(&slot) {
                        Some(run) => ((function.run)(run, &args, zero), run.pause()),
                        None => return Ok(Dynamic::UNIT),
                    };
                    let Some(resumed) = paused.and_then(|(port, ran)| port.ask(ran)) else { return result };
                    if let Some(run) = &mut *lock(&slot) {
                        run.resume(resumed);
                    }
                }
            });
        }
    }
    let known = |name: &str| TABLE.iter().any(|function| function.on == On::Nothing && function.name == name);
    for name in vocabulary.host().filter(|name| !known(name)) {
        for count in 0..=6 {
            engine.register_raw_fn(name, vec![TypeId::of::<Dynamic>(); count], move |_, _| -> Fallible<Dynamic> {
                Err(Problem::new(format!("`{name}` cannot be called in a function that the cluster runs"))
                    .hint(
                        "a controller reads with cache.get(…) and cache.list(…), acts with api.create(…), api.update(…), \
                         api.delete(…), and waits with requeue_after(\"10s\")",
                    )
                    .into())
            });
        }
    }
}

/// Rejects these functions outside of a reconcile.
pub(crate) fn refuse_outside(engine: &mut Engine, outside: Vec<&'static str>) {
    for function in TABLE.iter().filter(|one| one.on == On::Nothing && !outside.contains(&one.name)) {
        for count in 0..=2 {
            engine.register_raw_fn(
                function.name,
                vec![TypeId::of::<Dynamic>(); count],
                move |_, _| -> Fallible<Dynamic> {
                    Err(Problem::new(format!("`{}` can only be called in a reconcile", function.name))
                        .hint("it is called in the closure given to controller(…)")
                        .into())
                },
            );
        }
    }
}

/// `key.name`, `key.namespace` and `key.kind`.
fn register_key(engine: &mut Engine, slot: &Slot) {
    engine.register_get("name", |key: &mut ImmutableString| -> ImmutableString {
        key.rsplit('/').next().unwrap_or_default().into()
    });
    engine.register_get("namespace", |key: &mut ImmutableString| -> ImmutableString {
        key.rsplit_once('/').map_or("", |(namespace, _)| namespace).into()
    });
    let slot = slot.clone();
    engine.register_get("kind", move |_: &mut ImmutableString| -> ImmutableString {
        lock(&slot).as_ref().map_or("", |run| run.kind.plural()).into()
    });
}

/// `e.code`, `e.reason`, `e.message`.
fn register_error(engine: &mut Engine) {
    engine.register_get("code", |error: &mut ApiError| i64::from(error.0.code));
    engine.register_get("reason", |error: &mut ApiError| error.0.reason.to_string());
    engine.register_get("message", |error: &mut ApiError| error.0.message.to_string());
    engine.register_fn("to_string", |error: &mut ApiError| error.0.message.to_string());
    engine.register_fn("to_debug", |error: &mut ApiError| error.0.message.to_string());
}

fn arg(args: &[Dynamic], place: usize) -> &Dynamic {
    const NOTHING: &Dynamic = &Dynamic::UNIT;
    args.get(place).unwrap_or(NOTHING)
}

fn cache_get(run: &mut Run, args: &[Dynamic], _: Instant) -> Fallible<Dynamic> {
    let kind = values::kind(arg(args, 0), &run.kinds())?;
    let key = values::key(arg(args, 1), kind, &run.key)?;
    let found = run.read(kind, |store| store.get(&key).cloned().into_iter().collect())?;
    Ok(found.first().map_or(Dynamic::UNIT, |object| Dynamic::from(Object::stored(object.clone()))))
}

fn cache_list(run: &mut Run, args: &[Dynamic], _: Instant) -> Fallible<Dynamic> {
    let kind = values::kind(arg(args, 0), &run.kinds())?;
    let (namespace, options) = values::which(args.get(1))?;
    if options.fields.is_some() {
        return Err(Problem::new("the cache does not support field selectors")
            .hint("filter the list, or use api.list(…)")
            .into());
    }
    let found = run.read(kind, |store| {
        let wanted = |object: &&std::sync::Arc<wavetank_engine::objects::Object>| {
            options.labels.as_ref().is_none_or(|labels| labels.matches(&object.meta().labels))
        };
        match namespace.is_empty() {
            true => store.iter().filter(wanted).cloned().collect(),
            false => store.in_namespace(&namespace.as_str().into()).filter(wanted).cloned().collect(),
        }
    })?;
    Ok(found.iter().map(|object| Dynamic::from(Object::stored(object.clone()))).collect::<Array>().into())
}

fn api_get(run: &mut Run, args: &[Dynamic], _: Instant) -> Fallible<Dynamic> {
    let kind = values::kind(arg(args, 0), &run.kinds())?;
    let key = values::key(arg(args, 1), kind, &run.key)?;
    match run.ask(|| Ok(Call::get(kind, key)))? {
        Err(status) if status.is_not_found() => Ok(Dynamic::UNIT),
        outcome => answer(outcome),
    }
}

fn api_list(run: &mut Run, args: &[Dynamic], _: Instant) -> Fallible<Dynamic> {
    let kind = values::kind(arg(args, 0), &run.kinds())?;
    let (namespace, options) = values::which(args.get(1))?;
    answer(run.ask(|| Ok(Call::list(kind, &namespace.as_str().into(), options)))?)
}

fn written(run: &mut Run, args: &[Dynamic], verb: Verb, subresource: Subresource) -> Fallible<Dynamic> {
    let near = run.key.clone();
    let known = run.kinds();
    answer(run.ask(|| values::write(verb, subresource, arg(args, 0), &near, &known))?)
}

fn api_create(run: &mut Run, args: &[Dynamic], _: Instant) -> Fallible<Dynamic> {
    written(run, args, Verb::Create, Subresource::None)
}

fn api_update(run: &mut Run, args: &[Dynamic], _: Instant) -> Fallible<Dynamic> {
    written(run, args, Verb::Update, Subresource::None)
}

fn api_update_status(run: &mut Run, args: &[Dynamic], _: Instant) -> Fallible<Dynamic> {
    written(run, args, Verb::Update, Subresource::Status)
}

fn api_patch(run: &mut Run, args: &[Dynamic], _: Instant) -> Fallible<Dynamic> {
    let kind = values::kind(arg(args, 0), &run.kinds())?;
    let key = values::key(arg(args, 1), kind, &run.key)?;
    answer(run.ask(|| values::patch(kind, key, arg(args, 2), args.get(3)))?)
}

fn api_delete(run: &mut Run, args: &[Dynamic], _: Instant) -> Fallible<Dynamic> {
    let kind = values::kind(arg(args, 0), &run.kinds())?;
    let key = values::key(arg(args, 1), kind, &run.key)?;
    let _ = answer(run.ask(|| Ok(Call::delete(kind, key, values::deletion(args.get(2))?)))?)?;
    Ok(Dynamic::UNIT)
}

fn api_event(run: &mut Run, args: &[Dynamic], _: Instant) -> Fallible<Dynamic> {
    let (first, rest) =
        args.split_first().ok_or_else(|| Problem::new("an event needs an object as its first argument"))?;
    let words: Vec<String> = rest.iter().map(|word| word.to_string()).collect();
    let (kind, reason, message) = match words.as_slice() {
        [reason, message] => (EventType::Normal, reason, message),
        [kind, reason, message] if kind == "Normal" => (EventType::Normal, reason, message),
        [kind, reason, message] if kind == "Warning" => (EventType::Warning, reason, message),
        _ => {
            return Err(Problem::new("the type of an event must be \"Normal\" or \"Warning\"")
                .hint("write api.event(pod, \"Warning\", \"TooOld\", \"it is older than a minute\")")
                .into());
        }
    };
    let known = run.kinds();
    run.event(|| {
        let regarding = values::reference(first, &known)?;
        Ok(Said { regarding, kind, reason: reason.clone().into(), message: message.as_str().into() })
    })?;
    Ok(Dynamic::UNIT)
}

/// A successful answer as a value, an error of the API server as an exception.
fn answer(outcome: Outcome) -> Fallible<Dynamic> {
    Ok(match outcome {
        Err(status) => return Err(ApiError(status).into()),
        Ok(Answer::Object(object)) => Dynamic::from(Object::stored(object)),
        Ok(Answer::List { items, .. }) => {
            items.into_iter().map(|item| Dynamic::from(Object::stored(item))).collect::<Array>().into()
        }
        Ok(Answer::Json(value)) => to_script(&value),
        Ok(Answer::Watching | Answer::Usage(_)) => Dynamic::UNIT,
    })
}

/// Shortest delay for `requeue_after`; a shorter one would only be a busy loop.
const MIN_WAIT: Duration = Duration::from_millis(1);

fn requeue_after(run: &mut Run, args: &[Dynamic], _: Instant) -> Fallible<Dynamic> {
    let value = arg(args, 0);
    let nanoseconds = match (value.as_int(), value.as_float(), value.clone().into_immutable_string()) {
        (Ok(seconds), ..) => seconds as f64 * 1e9,
        (_, Ok(seconds), _) => seconds * 1e9,
        (.., Ok(text)) => duration::parse(&text).map_err(Problem::new)? as f64,
        _ => return Err(values::wrong("duration", "a string such as \"10s\" or a number of seconds", value).into()),
    };
    if !(0.0..1e18).contains(&nanoseconds) {
        return Err(Problem::new(format!("a key cannot be reconciled again after {value}"))
            .hint("a duration is positive")
            .into());
    }
    let wait = Duration::from_nanos(nanoseconds as u64);
    if wait < MIN_WAIT {
        return Err(Problem::new("requeueing a key without a delay would reconcile it forever at the same instant")
            .hint(
                "use `requeue()`, which waits 5ms at first and longer each time, or give requeue_after(…) at least 1ms",
            )
            .into());
    }
    run.again = Again::After(wait);
    Ok(Dynamic::UNIT)
}

fn requeue(run: &mut Run, _: &[Dynamic], _: Instant) -> Fallible<Dynamic> {
    run.again = Again::RateLimited;
    Ok(Dynamic::UNIT)
}

fn print(run: &mut Run, args: &[Dynamic], _: Instant) -> Fallible<Dynamic> {
    run.print(&arg(args, 0).to_string())?;
    // Rhai passes the result of `print` to its own printer, which is disabled, and requires it to be text.
    Ok("".into())
}

fn now(run: &mut Run, _: &[Dynamic], zero: Instant) -> Fallible<Dynamic> {
    let text = duration::text(run.now.since(zero).as_nanos());
    if run.given_times.last() != Some(&text) {
        run.given_times.push(text.clone());
    }
    Ok(text.into())
}

fn seconds(run: &mut Run, args: &[Dynamic], zero: Instant) -> Fallible<Dynamic> {
    let nanoseconds = match args.first() {
        None => run.now.since(zero).as_nanos(),
        Some(value) => match value.clone().into_immutable_string() {
            Ok(text) => duration::parse(&text).map_err(Problem::new)?,
            Err(_) => return Err(values::wrong("duration", "a string such as \"10s\"", value).into()),
        },
    };
    Ok((nanoseconds as f64 / 1e9).into())
}

fn timestamp(run: &mut Run, _: &[Dynamic], _: Instant) -> Fallible<Dynamic> {
    Ok(json::time(run.now).into())
}

fn age(run: &mut Run, args: &[Dynamic], _: Instant) -> Fallible<Dynamic> {
    let value = arg(args, 0);
    let created = match value.clone().into_immutable_string() {
        Ok(text) => text.to_string(),
        Err(_) => values::content(value)?["metadata"]["creationTimestamp"].as_str().unwrap_or_default().to_owned(),
    };
    let Ok(at) = calendar::parse_rfc3339_nanos(&created) else {
        return Err(Problem::new(format!("\"{created}\" is not a timestamp"))
            .hint("age(…) takes an object from the cluster, or a string such as \"2026-01-01T00:00:00Z\"")
            .into());
    };
    let now = json::unix(run.now) as f64;
    Ok(((now - at as f64) / 1e9).into())
}

fn owner_reference(_: &mut Run, args: &[Dynamic], _: Instant) -> Fallible<Dynamic> {
    let value: Value = values::owner_reference(arg(args, 0))?;
    Ok(to_script(&value))
}
