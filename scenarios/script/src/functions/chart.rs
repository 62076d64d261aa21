//! `chart`: draws a picture of the run so far.

use rhai::{Dynamic, Map};
use simulation::chart_request::{self, Grouping, Picture, Request};
use simulation::target::Target;
use simulation::transcript::Kind as Line;
use wavetank_reports::Theme;
use wavetank_reports::font::MissingGlyphs;

use super::{Call, Function, Group, Receiver};
use crate::errors::{Fallible, Problem};
use crate::host::{Chart, borrow};

pub(super) const FUNCTIONS: &[Function] = &[Function {
    name: "chart",
    group: Group::Prose,
    signatures: &["chart()", "chart(#{…})"],
    summary: "Draws a chart of the run so far into the folder `files` of the run, and returns the file's name. The \
        options are those of `wavetank chart`:\n\n\
        | key | value |\n\
        |---|---|\n\
        | `kind` | `timeline`, `cascade`, `waterfall`, `pods`, `replicas`, `nodes`, `queues`, `losses`, `series`; without it, the lesson |\n\
        | `title` | a text |\n\
        | `from`, `to` | a time, or the text of a mark |\n\
        | `lanes` | a list of names |\n\
        | `of` | a [target](#targets) such as `pod/NAME` or `deployment/NAME` |\n\
        | `namespace` | its namespace |\n\
        | `by` | `node`, `workload`, `version` |\n\
        | `detail` | `low`, `normal`, `high` |\n\
        | `dark` | `true` or `false` |\n\
        | `size` | `slide`, `half-slide`, `page`, `column` |\n\
        | `file` | `NAME.svg`, `.png` or `.pdf` (default: the kind and `.svg`) |",
    example: "chart(#{ kind: \"cascade\", of: \"deployment/web\", size: \"half-slide\" });",
    receiver: Receiver::Cluster,
    arity: 0..=1,
    run: chart,
}];

fn chart(call: &Call<'_>) -> Fallible<Dynamic> {
    let options = match call.args.first() {
        None => Map::new(),
        Some(given) => given.clone().try_cast::<Map>().ok_or_else(|| call.wrong("description", "a map", given))?,
    };
    let (request, file) = parse(&options).map_err(|problem| Problem::with_lines(&problem))?;
    let file = file.unwrap_or_else(|| format!("{}.svg", request.chosen_kind().as_str()));
    let picture = Picture::of(&file).map_err(Problem::new)?;
    let title = call.main.rsplit('/').next().and_then(|name| name.split('.').next()).unwrap_or_default();
    let mut host = borrow(call.host);
    let theme = Theme::light().with_fonts(host.options.fonts.clone());
    let session = host.session()?;
    let drawn = request.scene(session, title, &theme).and_then(|scene| Ok((picture.draw(&scene)?, scene)));
    let (bytes, scene) = drawn.map_err(|problem| Problem::with_lines(&problem))?;
    session.add_output(&file, bytes);
    if picture != Picture::Svg {
        let mut missing = MissingGlyphs::default();
        scene.find_missing_glyphs(&mut missing);
        host.warnings.extend(missing.sentences());
    }
    host.charts.push(Chart { file: file.clone(), line: call.place().line, text: scene.description });
    host.say(Line::Output, &format!("chart files/{file}"))?;
    Ok(file.into())
}

/// The chart and its file.
fn parse(options: &Map) -> Result<(Request, Option<String>), String> {
    let (mut request, mut file) = (Request::default(), None);
    for (key, value) in options {
        let text = || value.clone().into_string().map_err(|found| format!("`{key}` must be text, not {found}"));
        match key.as_str() {
            "kind" => request.kind = Some(chart_request::kind(&text()?)?),
            "title" => request.title = Some(text()?),
            "from" => request.from = Some(text()?),
            "to" => request.to = Some(text()?),
            "of" => request.of = Some(text()?),
            "namespace" => request.namespace = Some(text()?),
            "by" => request.by = Some(text()?.parse::<Grouping>()?.0),
            "detail" => request.detail = chart_request::detail(&text()?)?,
            "size" => request.size = chart_request::size(&text()?)?,
            "dark" => {
                request.dark = value.as_bool().map_err(|found| format!("`dark` must be true or false, not {found}"))?
            }
            "lanes" => {
                let names = value.clone().into_typed_array::<String>();
                request.lanes = names.map_err(|_| "`lanes` must be a list of texts".to_owned())?;
            }
            "file" => file = Some(plain_name(text()?)?),
            other => {
                let known = "kind, title, from, to, lanes, of, namespace, by, detail, dark, size, file";
                return Err(format!("a chart has no option `{other}`\nhelp: the options are {known}"));
            }
        }
    }
    if let Some(of) = &request.of {
        let target = Target::parse(of)?.in_namespace(request.namespace.as_deref())?.single()?;
        (request.of, request.namespace) = (Some(target.object), target.namespace);
    }
    Ok((request, file))
}

/// A file name without folders: charts stay in the folder of the run.
fn plain_name(name: String) -> Result<String, String> {
    match name.is_empty() || name.contains(['/', '\\']) || name.starts_with('.') {
        true => Err(format!("the file of a chart needs a name without folders, not {name:?}")),
        false => Ok(name),
    }
}
