//! The author's text in the transcript and on the timeline.

use rhai::{Dynamic, ImmutableString};
use simulation::transcript::Kind;

use super::{Call, Chapter, Function, Receiver, Returns};
use crate::errors::Fallible;
use crate::host::borrow;
use crate::outline::Item;
use crate::words::{dedent, one_line};

pub(super) const FUNCTIONS: &[Function] = &[
    Function {
        name: "mark",
        signatures: &["mark(text)"],
        summary: "Marks the current moment with a label. The transcript shows the label as a heading, and the timeline \
            chart shows a line at that time.",
        example: "mark(\"scale up\");",
        receiver: Receiver::Cluster,
        arity: 1..=1,
        ..Function::new(Chapter::Prose, Returns::Nothing, mark)
    },
    Function {
        name: "note",
        signatures: &["note(text)"],
        summary: "Adds one or more lines of text for the reader to the transcript. wavetank removes the indentation \
            that all lines share.",
        example: "note(`\n    The Deployment is stored, but has no pods yet:\n    the controller has not seen \
            it.\n`);",
        receiver: Receiver::Cluster,
        arity: 1..=1,
        ..Function::new(Chapter::Prose, Returns::Nothing, note)
    },
    Function {
        name: "print",
        signatures: &["print(value)"],
        summary: "Prints a value to the transcript.",
        example: "print(pods().len());",
        receiver: Receiver::None,
        arity: 1..=1,
        ..Function::new(Chapter::Prose, Returns::Any, print)
    },
];

fn mark(call: &Call<'_>) -> Fallible<Dynamic> {
    let ends_set_up = !borrow(call.host).outline.parts.iter().any(|part| matches!(part.item, Item::Mark(_)));
    if !ends_set_up {
        borrow(call.host).offer_pictures_since_mark();
    }
    add_mark(call, &call.text(0, "text")?)?;
    Ok(Dynamic::UNIT)
}

pub(super) fn add_mark(call: &Call<'_>, text: &str) -> Fallible<()> {
    let mut host = borrow(call.host);
    host.session()?.mark(text);
    host.add_to_outline(Item::Mark(text.to_owned()));
    host.say(Kind::Mark, &format!("── {} ──", one_line(text)))
}

fn note(call: &Call<'_>) -> Fallible<Dynamic> {
    let text = dedent(&call.text(0, "text")?);
    let text = text.trim_end_matches('\n');
    let mut host = borrow(call.host);
    if let Some(session) = host.session.as_mut() {
        session.note(text);
    }
    host.say(Kind::Note, text)?;
    Ok(Dynamic::UNIT)
}

fn print(call: &Call<'_>) -> Fallible<Dynamic> {
    let value = call.arg(0)?;
    // Objects of the cluster have a text only inside the engine.
    let text = match call.context.call_native_fn::<ImmutableString>("to_string", (value.clone(),)) {
        Ok(text) => text,
        Err(_) => value.to_string().into(),
    };
    borrow(call.host).say(Kind::Output, text.trim_end_matches('\n'))?;
    // Rhai passes the result of `print` to its own printer, which is disabled, and requires it to be text.
    Ok("".into())
}
