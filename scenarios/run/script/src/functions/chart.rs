//! `chart`: draws a picture of the run so far.

use rhai::{Dynamic, Map};
use simulation::chart_request::{self, Grouping, Picture, Request};
use simulation::film_request::{self, ARCHITECTURE, AnyKind, FilmError, Output};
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
        | `kind` | `timeline`, `cascade`, `waterfall`, `pods`, `replicas`, `nodes`, `queues`, `losses`, `series`, \
        `architecture`; without it, the lesson |\n\
        | `title` | a text |\n\
        | `from`, `to` | a time, or the text of a mark |\n\
        | `lanes` | a list of names |\n\
        | `of` | a [target](#targets) such as `pod/NAME` or `deployment/NAME` |\n\
        | `namespace` | its namespace |\n\
        | `by` | `node`, `workload`, `version` |\n\
        | `detail` | `low`, `normal`, `high` |\n\
        | `dark` | `true` or `false` |\n\
        | `size` | `slide`, `half-slide`, `page`, `column` |\n\
        | `file` | `NAME.svg`, `.png` or `.pdf` (default: the kind and `.svg`); for `architecture` also `.gif` |\n\
        | `frames` | `true`: for `architecture`, a numbered file for each step; the first one's name is returned |",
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
    let Wanted { request, file, moves, has_frames } =
        parse(&options).map_err(|problem| Problem::with_lines(&problem))?;
    if moves {
        return architecture(call, &request, &file.unwrap_or_else(|| format!("{ARCHITECTURE}.svg")), has_frames);
    }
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

fn architecture(call: &Call<'_>, request: &Request, file: &str, has_frames: bool) -> Fallible<Dynamic> {
    let problem = |error: FilmError| Problem::with_lines(&error.to_string());
    let output = Output::new(file, has_frames).map_err(problem)?;
    let mut host = borrow(call.host);
    let theme = Theme::light().with_fonts(host.options.fonts.clone());
    let film = film_request::film(request, host.session()?, &theme).map_err(problem)?;
    let names = output.names(&film);
    for (place, name) in names.iter().enumerate() {
        host.session()?.add_output(name, output.draw(&film, place).map_err(problem)?);
        let text = if has_frames { film.sentences()[place].clone() } else { film.description() };
        host.charts.push(Chart { file: name.clone(), line: call.place().line, text });
        host.say(Line::Output, &format!("chart files/{name}"))?;
    }
    let mut missing = MissingGlyphs::default();
    output.find_missing_glyphs(&film, &mut missing);
    host.warnings.extend(missing.sentences());
    Ok(names[0].clone().into())
}

/// The options of a call.
struct Wanted {
    request: Request,
    file: Option<String>,
    /// Whether it is the kind `architecture`.
    moves: bool,
    has_frames: bool,
}

fn parse(options: &Map) -> Result<Wanted, String> {
    let (mut request, mut file, mut kind, mut has_frames) = (Request::default(), None, None, false);
    for (key, value) in options {
        let text = || value.clone().into_string().map_err(|found| format!("`{key}` must be text, not {found}"));
        match key.as_str() {
            "kind" => kind = Some(AnyKind::parse(&text()?)?),
            "frames" => {
                has_frames = value.as_bool().map_err(|found| format!("`frames` must be true or false, not {found}"))?
            }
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
                let known = "kind, title, from, to, lanes, of, namespace, by, detail, dark, size, file, frames";
                return Err(format!("a chart has no option `{other}`\nhelp: the options are {known}"));
            }
        }
    }
    if let Some(of) = &request.of {
        let target = Target::parse(of)?.in_namespace(request.namespace.as_deref())?.single()?;
        (request.of, request.namespace) = (Some(target.object), target.namespace);
    }
    let moves = kind == Some(AnyKind::Architecture);
    if has_frames && !moves {
        return Err(FilmError::NoFrames.to_string());
    }
    request.kind = kind.and_then(AnyKind::still);
    Ok(Wanted { request, file, moves, has_frames })
}

/// A file name without folders: charts stay in the folder of the run.
fn plain_name(name: String) -> Result<String, String> {
    match name.is_empty() || name.contains(['/', '\\']) || name.starts_with('.') {
        true => Err(format!("the file of a chart needs a name without folders, not {name:?}")),
        false => Ok(name),
    }
}
