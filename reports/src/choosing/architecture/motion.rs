//! Draws what happens in a step: the message on its way, and the components that take part.

use protocol::trace::note::PodStep;

use super::frame::Frame;
use super::layout::Layout;
use super::pen::{Pen, TAG};
use super::shape::{Align, Curve, Form, Layer, Paint, Rect, Stroke, Style};
use super::step::{Act, Place, Step};
use super::words;

/// Length of an arrow's head. [px]
const HEAD: i32 = 14;
/// Length of an arrow that its label leaves visible. [px]
const CLEAR: i32 = 40;

pub(super) fn draw(pen: &mut Pen<'_>, frame: &Frame<'_>) {
    let (layout, Some(step)) = (&frame.stage.layout, frame.step) else { return };
    let Some((from, to)) = step.route() else {
        let rect = step
            .agent()
            .filter(|_| !matches!(step.act, Act::ClosesPort(_) | Act::Ends(..)))
            .and_then(|agent| layout.rect(Place::of(agent)));
        return rect.into_iter().for_each(|rect| pen.glow(rect));
    };
    let Some(curve) = layout.route(from, to) else { return };
    [from, to].into_iter().filter_map(|place| layout.rect(place)).for_each(|rect| pen.glow(rect));
    // A conflict and a missing object are routine answers.
    let is_refusal = matches!(step.act, Act::Reply { code, .. } if code >= 400 && code != 404 && code != 409);
    let paint = if is_refusal { Paint::Fault } else { Paint::Step };
    let is_dashed = matches!(step.act, Act::Watch { .. } | Act::Pod { .. });
    arrow(pen, curve, Stroke { paint, width: 4, is_dashed });
    pen.add(Layer::Route, Form::Packet(curve, paint));
    let text = words::label(step);
    label(pen, place_of_label(pen, layout, curve, &text), paint, &text);
}

/// Draws the steps of a story at once: each wire that they use, numbered in the order of its first use.
pub(super) fn summary(pen: &mut Pen<'_>, layout: &Layout, steps: &[&Step]) {
    let mut wires: Vec<(Place, &Step)> = Vec::new();
    for step in steps {
        let Some((from, to)) = step.route() else { continue };
        let place = if from == Place::Server { to } else { from };
        let is_change = matches!(step.act, Act::Request { verb, .. } if verb.mutating());
        match wires.iter_mut().find(|(other, _)| layout.rect(*other) == layout.rect(place)) {
            // Controllers and the scheduler are there for the changes that they ask for.
            Some(wire) if is_change && !matches!(place, Place::Node(_)) => wire.1 = step,
            Some(_) => {}
            None => wires.push((place, step)),
        }
    }
    let mut taken: Vec<Rect> = Vec::new();
    for (number, (_, step)) in (1..).zip(wires) {
        let Some(curve) = step.route().and_then(|(from, to)| layout.route(from, to)) else { continue };
        arrow(pen, curve, Stroke::solid(Paint::Step, 3));
        let words = match step.act {
            Act::Write { .. } => "store".to_owned(),
            Act::Pod { step: PodStep::Seen, .. } => "run Pod".to_owned(),
            _ => words::label(step),
        };
        let verb = words.split([' ', ':']).next().unwrap_or_default();
        let texts = [format!("{number} · {words}"), format!("{number} · {verb}"), number.to_string()];
        // Above the wire of kubectl, a label would take the place of the next one.
        let [start, .., end] = curve.0;
        let fits = |text: &&String| start.1 != end.1 || pen.width(text, LABEL) + 24 + CLEAR < (end.0 - start.0).abs();
        let texts = texts.iter().skip(usize::from(layout.is_narrow)).filter(fits);
        let places: Vec<(Rect, &String)> = texts.map(|text| (place_of_label(pen, layout, curve, text), text)).collect();
        if let Some((rect, text)) =
            places.into_iter().find(|(rect, _)| !taken.iter().any(|other| other.overlaps(*rect)))
        {
            label(pen, rect, Paint::Step, text);
            taken.push(rect.grown(3));
        }
    }
}

fn arrow(pen: &mut Pen<'_>, curve: Curve, stroke: Stroke) {
    let tip = curve.0[3];
    let parts = (1..100).rev().map(|percent| f64::from(percent) / 100.0);
    let is_far = |shaft: &Curve| (shaft.0[3].0 - tip.0).pow(2) + (shaft.0[3].1 - tip.1).pow(2) >= HEAD * HEAD;
    let shaft = parts.map(|part| curve.until(part)).find(is_far).unwrap_or(curve);
    let dx = tip.0 - shaft.0[3].0;
    let dy = tip.1 - shaft.0[3].1;
    // The head overlaps the end of the shaft.
    let base = (tip.0 - dx * 9 / 8, tip.1 - dy * 9 / 8);
    let wing = |side: i32| (base.0 - side * dy * 2 / 3, base.1 + side * dx * 2 / 3);
    pen.add(Layer::Route, Form::Curve(shaft, stroke));
    pen.add(Layer::Route, Form::Triangle([tip, wing(1), wing(-1)], stroke.paint));
}

const LABEL: Style = Style { is_bold: true, paint: Paint::Page, align: Align::Middle, ..Style::PLAIN };

/// On the way of a message, or above one that is too short for it.
fn place_of_label(pen: &Pen<'_>, layout: &Layout, curve: Curve, text: &str) -> Rect {
    let width = (pen.width(text, LABEL) + 24).min(layout.width / 2);
    let [start, .., end] = curve.0;
    let middle = curve.at(0.5);
    let x = middle.0 as i32;
    let y = middle.1 as i32;
    let reach = (end.0 - start.0).abs();
    let center = match () {
        () if reach > width + CLEAR => (x, y),
        () if start.1 == end.1 => (x, layout.server.y - TAG / 2 - 4),
        // It leaves room for the head.
        () => (x, y - (end.1 - start.1).signum() * HEAD / 2),
    };
    let rect = Rect::around(center, width, TAG);
    Rect { x: rect.x.clamp(2, layout.width - width - 2), ..rect }
}

fn label(pen: &mut Pen<'_>, rect: Rect, paint: Paint, text: &str) {
    pen.fill(Layer::Label, rect, TAG / 2, paint);
    pen.text(Layer::LabelText, rect.center(), LABEL, pen.fitting(&[text], rect.width - 20, LABEL));
}
