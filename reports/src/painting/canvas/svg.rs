//! Draws a scene as SVG: shapes through plotters, texts and hover texts directly.
//!
//! plotters would place texts by the metrics of another font. Here they are written above the shapes, without
//! kerning: see `glyphs`.

use std::fmt::Write as _;

use plotters::prelude::{DrawingBackend, SVGBackend};

use super::classes::Class;
use super::paint::Painter;
use super::{Anchor, Area, Glyphs, Hint, Scene, Shape, Text, XLINK};
use crate::error::ReportError;
use crate::markup::{self, escaped};
use crate::painting::font::{Fonts, MONOSPACE_FAMILIES, Weight};

/// Grid units per pixel. A quarter of a pixel is not visible.
const GRID: u32 = 4;

/// The content of an SVG file.
pub fn svg(scene: &Scene) -> Result<String, ReportError> {
    let width = scene.width.ceil() as u32;
    let height = scene.height.ceil() as u32;
    let mut out = String::new();
    // Browsers count 96 pixels an inch, of 0.75 points each.
    let own = |length: u32| number(f64::from(length) * scene.pixel / 0.75);
    let _ = writeln!(
        out,
        r#"<svg xmlns="http://www.w3.org/2000/svg" width="{}" height="{}" viewBox="0 0 {width} {height}" role="img">"#,
        own(width),
        own(height)
    );
    let _ = writeln!(out, "<title>{}</title>", escaped(&scene.title));
    if !scene.description.is_empty() {
        let _ = writeln!(out, "<desc>{}</desc>", escaped(&scene.description));
    }
    let _ = writeln!(out, r#"<g transform="scale({})">"#, number(1.0 / f64::from(GRID)));
    out.push_str(&shapes(scene, (width * GRID, height * GRID))?);
    out.push_str("</g>\n");
    texts(&mut out, &scene.texts, &scene.fonts);
    hints(&mut out, &scene.hints);
    out.push_str("</svg>\n");
    Ok(out)
}

/// The alternative text of an SVG that [`svg`] has written.
pub fn description(svg: &str) -> Option<String> {
    let text = svg.split_once("<desc>")?.1.split_once("</desc>")?.0;
    Some(markup::plain(text))
}

fn shapes(scene: &Scene, size: (u32, u32)) -> Result<String, ReportError> {
    let paper = Shape::Rectangle { area: Area::new(0.0, 0.0, scene.width, scene.height), fill: scene.background };
    let mut out =
        if scene.is_transparent() { String::new() } else { elements(&[(paper, Class::of(&["background"]))], size)? };

    for row in scene.shapes.chunk_by(|one, next| one.1.is_in_row_of(&next.1)) {
        let alike = row.chunk_by(|one, next| one.1 == next.1);
        let written: String = alike.map(|alike| elements(alike, size)).collect::<Result<_, _>>()?;
        out += &row[0].1.in_row(written);
    }
    Ok(out)
}

/// The elements that plotters writes for shapes of one class, without its outer element and without default attributes.
fn elements(shapes: &[(Shape, Class)], size: (u32, u32)) -> Result<String, ReportError> {
    let mut written = String::new();
    {
        let mut backend = SVGBackend::with_string(&mut written, size);
        let mut painter = Painter { backend: &mut backend, grid: f64::from(GRID) };
        shapes.iter().try_for_each(|(shape, _)| painter.shape(shape))?;
        backend.present().map_err(|error| ReportError::Draw(error.to_string()))?;
    }
    let mut out = String::with_capacity(written.len() / 2);
    let is_hatch = shapes[0].1.attribute().contains("wt-hatch");
    let mut run: Option<(&str, String)> = None;
    for line in written.lines().filter(|line| !line.starts_with("<svg") && !line.starts_with("</svg")) {
        let piece = if is_hatch { split_line(line) } else { rectangle(line) };
        if let (Some((style, path)), Some((next, part))) = (&mut run, &piece)
            && style == next
        {
            path.push_str(part);
            continue;
        }
        end_run(&mut out, run.take());
        run = piece;
        if run.is_none() {
            let _ = writeln!(out, "{}", plain(line));
        }
    }
    end_run(&mut out, run);
    Ok(out.replace("/>", &format!("{}/>", shapes[0].1.attribute())))
}

/// Removes attributes with default values.
fn plain(line: &str) -> String {
    line.replace(" opacity=\"1\"", "").replace(" stroke=\"none\"", "").replace(" \"/>", "\"/>")
}

/// Splits a rectangle that plotters has written into its style and its outline as part of a path. Rectangles of the
/// same style are merged into one path, which needs a third of the bytes.
fn rectangle(line: &str) -> Option<(&str, String)> {
    let rest = line.strip_prefix("<rect x=\"")?;
    let (x, rest) = rest.split_once("\" y=\"")?;
    let (y, rest) = rest.split_once("\" width=\"")?;
    let (width, rest) = rest.split_once("\" height=\"")?;
    let (height, style) = rest.split_once("\" ")?;
    Some((style.strip_suffix("/>")?, format!("M{x} {y}h{width}v{height}h-{width}z")))
}

/// Like `rectangle`, for a line. A hatched area has hundreds of lines.
fn split_line(line: &str) -> Option<(&str, String)> {
    let (style, rest) = line.strip_prefix("<line ")?.split_once(" x1=")?;
    let [x1, y1, x2, y2] = Vec::from_iter(rest.split('"').skip(1).step_by(2))[..] else { return None };
    Some((style, format!("M{x1} {y1} {x2} {y2}")))
}

fn end_run(out: &mut String, run: Option<(&str, String)>) {
    if let Some((style, path)) = run {
        let _ = writeln!(out, "{}", plain(&format!("<path d=\"{path}\" {style}/>")));
    }
}

fn texts(out: &mut String, texts: &[(Text, Class)], fonts: &Fonts) {
    let families = fonts.families();
    let _ = writeln!(
        out,
        r#"<g xmlns:xlink="{XLINK}" font-family="{families}" style="font-kerning:none;font-variant-ligatures:none">"#
    );
    let mut glyphs = Glyphs::default();
    for row in texts.chunk_by(|one, next| one.1.is_in_row_of(&next.1)) {
        *out += &row[0].1.in_row(row.iter().map(|(one, class)| text(one, class, fonts, &mut glyphs)).collect());
    }
    *out += &glyphs.define();
    out.push_str("</g>\n");
}

fn text(text: &Text, class: &Class, fonts: &Fonts, glyphs: &mut Glyphs) -> String {
    let anchor = match text.anchor {
        Anchor::Start => "",
        Anchor::Middle => r#" text-anchor="middle""#,
        Anchor::End => r#" text-anchor="end""#,
    };
    let weight = match text.weight {
        Weight::Regular => "",
        Weight::Bold => r#" font-weight="bold""#,
    };
    let mut more = format!("{anchor}{weight}{}", class.attribute());
    if fonts.knows_width(&text.content) {
        // A reader may lack the typeface, and its substitute must not run into the next text.
        let _ = write!(more, r#" textLength="{}" lengthAdjust="spacingAndGlyphs""#, number(text.width(fonts)));
    }

    let (red, green, blue) = text.color.rgb;
    let fill = format!("fill=\"#{red:02X}{green:02X}{blue:02X}\"");
    let outlines = glyphs.draw(text, fonts).map_or(String::new(), |outlines| {
        more += r#" fill-opacity="0""#;
        format!("<g {fill}{}>{outlines}</g>", class.attribute())
    });
    format!(
        "{outlines}<text x=\"{}\" y=\"{}\" font-size=\"{}\" {fill}{more}>{}</text>\n",
        number(text.x),
        number(text.baseline),
        number(text.size),
        if outlines.is_empty() { mark_names(text, fonts) } else { escaped(&text.content) }
    )
}

/// The content of a text element that the reader's fonts draw.
pub(crate) fn mark_names(Text { content: text, weight, .. }: &Text, fonts: &Fonts) -> String {
    let mut markup = String::new();
    let mut end = 0;
    for name in fonts.find_names(text, *weight) {
        markup += &escaped(&text[end..name.start]);
        end = name.end;
        let _ = write!(markup, "<tspan font-family=\"{MONOSPACE_FAMILIES}\">{}</tspan>", escaped(&text[name]));
    }
    markup + &escaped(&text[end..])
}

fn hints(out: &mut String, hints: &[Hint]) {
    out.push_str("<g fill=\"none\" pointer-events=\"all\">\n");
    for hint in hints {
        let area = hint.area;
        let _ = writeln!(
            out,
            "<rect x=\"{}\" y=\"{}\" width=\"{}\" height=\"{}\"><title>{}</title></rect>",
            number(area.left),
            number(area.top),
            number(area.right - area.left),
            number(area.bottom - area.top),
            escaped(&hint.text)
        );
    }
    out.push_str("</g>\n");
}

/// A number with at most two decimals, formatted the same on every machine.
pub(super) fn number(value: f64) -> String {
    let hundredths = (value * 100.0).round() as i64;
    let sign = if hundredths < 0 { "-" } else { "" };
    let whole = hundredths.unsigned_abs() / 100;
    let rest = hundredths.unsigned_abs() % 100;
    match (rest, rest % 10) {
        (0, _) => format!("{sign}{whole}"),
        (_, 0) => format!("{sign}{whole}.{}", rest / 10),
        _ => format!("{sign}{whole}.{rest:02}"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::painting::theme::Color;

    #[test]
    fn numbers_have_at_most_two_decimals() {
        assert_eq!([0.0, 0.25, 12.5, -3.456, 7.999].map(number).join(" "), "0 0.25 12.5 -3.46 8");
    }

    #[test]
    fn rectangles_of_one_style_become_one_path() {
        let mut scene = Scene::new(8.0, 8.0, Color::hex(0xFFFFFF), "");
        let colors = [0xE69F00, 0xE69F00, 0x0072B2];
        for (index, color) in colors.into_iter().enumerate() {
            let left = index as f64;
            scene.rectangle(Area::new(left, 0.0, left + 1.0, 2.0), Color::hex(color));
        }
        let written = shapes(&scene, (32, 32)).unwrap();
        assert_eq!(written.lines().count(), 3, "{written}");
        assert!(written.contains("<path d=\"M0 0h4v8h-4zM4 0h4v8h-4z\" fill=\"#E69F00\"/>"), "{written}");
    }
}
