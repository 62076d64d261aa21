//! Reads what users' images run: a file, or a text or a map in a script.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use container_data::Notice;
use container_data::images::{PullOutcome, Traits};
use diagnostics::Diagnostic;
use inputs::files::Folder;
use serde_json::{Map, Value};
use wavetank_engine::container::images::{Base, Creation, Image, Images, Line, Needs, Page, Service};
use wavetank_engine::kernel::Duration;
use wavetank_engine::kernel::sort::SharedSort;

use crate::spec::keys::{self, Key};
use crate::{duration, hints};

/// An error: the image and the key at which it is, for the line, and what is wrong.
struct ImageError {
    image: String,
    key: String,
    why: Box<Diagnostic>,
}

/// The value of `images` in `cluster(#{ … })`.
///
/// # Errors
/// The file cannot be read, or a key or value is wrong: with its line, and the nearest key.
pub fn from_script(value: &Value, folder: &Folder) -> Result<Images, Diagnostic> {
    let (place, text) = match value {
        Value::String(text) if text.contains('\n') => ("`images`".to_owned(), text.clone()),
        Value::String(path) => {
            let text = folder.read(path).map_err(|problem| {
                Diagnostic::new(format!("`images`: cannot read the file \"{path}\": {problem}")).with_plain_hint(
                    "a string of one line names a file in the script's folder; a string of several lines is the \
                     YAML itself",
                )
            })?;
            (format!("`images`: {path}"), text)
        }
        Value::Object(map) => return all(map).map_err(|error| error.why.with_context("`images`")),
        other => return Err(format!("`images` must be a file name, YAML or a map of images, not {other}").into()),
    };
    let document = go::yaml::configuration(&text).map_err(|error| format!("{place}: {error}"))?;
    let Value::Object(map) = &document else {
        return Err(format!("{place}: a map of images is expected, such as `shop/api: {{ports: [8080]}}`").into());
    };
    all(map).map_err(|error| {
        let line = error.line(&text);
        error.why.with_context(format!("{place}: line {line}"))
    })
}

/// The map of images in a file or a YAML text; `None` for other values, and if it cannot be read.
pub fn in_text(value: &Value, folder: &Folder) -> Option<Value> {
    let named = value.as_str()?;
    let text = if named.contains('\n') { named.to_owned() } else { folder.read(named).ok()? };
    go::yaml::configuration(&text).ok().filter(Value::is_object)
}

impl ImageError {
    fn new(image: &str, key: &str, why: impl Into<Diagnostic>) -> Self {
        ImageError { image: image.to_owned(), key: key.to_owned(), why: Box::new(why.into()) }
    }

    /// The first line below the image's name that has the key; that of the name if there is none.
    fn line(&self, text: &str) -> usize {
        let unquoted = |line: &str| line.replace(['"', '\''], "");
        let has = |line: &str, word: &str| {
            let line = unquoted(line);
            let key = format!("{word}:");
            let mut places = line.match_indices(&key).map(|(at, _)| at);
            places.any(|at| !line[..at].ends_with(|c: char| c.is_alphanumeric() || "/-_.".contains(c)))
        };
        let lines: Vec<&str> = text.lines().collect();
        let image = lines.iter().position(|line| has(line, &self.image)).unwrap_or(0);
        let key = lines.iter().skip(image).position(|line| !self.key.is_empty() && has(line, &self.key));
        image + key.unwrap_or(0) + 1
    }
}

/// An entry of `images`.
struct Entry {
    image: Image,
    /// The server that its own keys describe.
    server: Option<Service>,
    /// Whether the rest of the image stays as known or unknown as it is.
    is_partial: bool,
}

fn all(map: &Map<String, Value>) -> Result<Images, ImageError> {
    let mut entries = Vec::new();
    let mut all_creations = Vec::new();
    let mut pulls = Vec::new();
    let mut all_traits = Vec::new();
    for (name, value) in map {
        let entry = entry(name, value)?;
        if let Some(creates) = value.get("creates") {
            let wrong = |text| ImageError::new(name, "creates", text);
            all_creations.extend(creations(&entry.image, creates).map_err(wrong)?);
        }
        if let Some(pull) = value.get("pull") {
            let text = format!("`pull` must be \"works\", \"fails\" or \"hangs\", not {pull}");
            let wrong = ImageError::new(name, "pull", text);
            pulls.push((entry.image.clone(), pull_outcome(pull).ok_or(wrong)?));
        }
        let traits = read_traits(name, value)?;
        if traits != Traits::default() {
            all_traits.push((entry.image.clone(), traits));
        }
        let describes = |key: &String| !BESIDE_PROGRAM.contains(&key.as_str());
        if value.as_object().is_some_and(|keys| keys.is_empty() || keys.keys().any(describes)) {
            entries.push(entry);
        }
    }
    // The first entry that fits holds, so the most specific ones come first.
    let generality = |image: &Image| (image.tags.is_empty(), Reverse(image.names.concat().len()));
    entries.shared_sort_by_key(|entry| generality(&entry.image));
    pulls.shared_sort_by_key(|(image, _)| generality(image));
    all_traits.shared_sort_by_key(|(image, _)| generality(image));

    let mut images = Images::default();
    images.set_creations(all_creations);
    images.set_pull_outcomes(pulls);
    images.set_traits(all_traits);
    let whole = entries.iter().filter(|entry| !entry.is_partial).map(|entry| entry.image.clone());
    images.add(whole.collect()).map_err(|(image, text)| ImageError::new(&image, "like", text))?;
    images.set_described_servers(entries.iter().map(|it| (it.image.clone(), server_of(it, &entries))).collect());
    Ok(images)
}

/// [s]
const MAX_START_CPU: f64 = 3600.0;

fn read_traits(name: &str, entry: &Value) -> Result<Traits, ImageError> {
    let mut traits = Traits::default();
    if let Some(value) = entry.get("tls") {
        traits.tls_ports = Some(ports("tls", value).map_err(|text| ImageError::new(name, "tls", text))?);
    }
    if let Some(value) = entry.get("start_cpu") {
        let time = seconds("start_cpu", value).map_err(|text| ImageError::new(name, "start_cpu", text))?;
        // "500m" looks like millicores, and is 500 minutes.
        if time > MAX_START_CPU {
            let text = format!("`start_cpu` is a time of at most an hour, such as \"12s\", not {value}");
            return Err(ImageError::new(name, "start_cpu", text));
        }
        traits.start_cpu = (time > 0.0).then(|| Duration::from_millis_f64(time * 1e3));
    }
    Ok(traits)
}

/// The server that an entry describes, itself or by `like`.
fn server_of(entry: &Entry, all: &[Entry]) -> Option<Service> {
    let alike = std::iter::successors(Some(entry), |entry| {
        all.iter().find(|it| !it.is_partial && it.image.tags.is_empty() && it.image.names.contains(&entry.image.like))
    });
    let server = alike.take(all.len()).find_map(|entry| entry.server.clone())?;
    Some(Service { ready: entry.image.starts.unwrap_or(server.ready), ..server })
}

/// Keys that describe a server of the image's own.
const SERVER: [&str; 6] = ["pages", "log", "starts", "stop", "ends", "needs"];
/// Keys of a partial entry.
const PARTIAL: [&str; 9] = ["partial", "pull", "ports", "pages", "starts", "stop", "creates", "tls", "start_cpu"];
/// Keys that leave the image's programs as known or unknown as they are.
const BESIDE_PROGRAM: [&str; 4] = ["creates", "pull", "tls", "start_cpu"];

fn entry(name: &str, value: &Value) -> Result<Entry, ImageError> {
    let wrong = |key: &str, text: String| ImageError::new(name, key, text);
    let Value::Object(map) = value else {
        return Err(wrong("", format!("`{name}` must be a map like #{{ ports: [8080] }}, not {value}")));
    };
    if let Some(key) = map.keys().find(|key| keys::IMAGE_PROGRAM.iter().all(|known| known.name != **key)) {
        let all: Vec<&str> = keys::IMAGE_PROGRAM.iter().map(|key: &Key| key.name).collect();
        let hint = hints::did_you_mean(key, all.iter().copied()).unwrap_or_default();
        let message = format!("image `{name}` has no key `{key}`; the keys are {}", all.join(", "));
        return Err(ImageError::new(name, key, Diagnostic::new(message).with_plain_hint(hint)));
    }
    let is_partial = super::flag(map, "partial").map_err(|text| wrong("partial", text))?;
    if let Some(key) = map.keys().find(|key| is_partial && !PARTIAL.contains(&key.as_str())) {
        return Err(wrong(key, format!("`partial` leaves `{key}` of an image unknown: leave out one of them")));
    }
    if let Some(key) =
        SERVER.iter().find(|key| **key != "starts" && map.contains_key("like") && map.contains_key(**key))
    {
        let text =
            format!("`{key}` describes a program, and `like` takes that of another image: leave out one of them");
        return Err(wrong(key, text));
    }
    let (image_name, tags) = match name.rsplit_once(':') {
        Some((image, tag)) if !tag.contains('/') => (image, tag),
        _ => (name, ""),
    };
    let mut image = Image { names: vec![image_name.to_owned()], tags: tags.to_owned(), ..Image::default() };
    let read = |key: &str, image: &mut Image, service: &mut Service| -> Result<(), Diagnostic> {
        let Some(value) = map.get(key) else { return Ok(()) };
        match key {
            "like" => image.like = text(key, value)?,
            "base" => image.base = base(value)?,
            "entrypoint" => image.entrypoint = words(key, value)?,
            "command" => image.command = words(key, value)?,
            "user" => image.user = value.as_u64().map_or_else(|| text(key, value), |uid| Ok(uid.to_string()))?,
            "ports" => image.ports = ports(key, value)?,
            "env" => {
                image.env = pairs(key, value)?.into_iter().map(|(name, value)| format!("{name}={value}")).collect()
            }
            "files" => image.files = pairs(key, value)?,
            "pages" => service.pages = pages(value)?,
            "log" => service.log = lines(value)?,
            "starts" => service.ready = seconds(key, value)?,
            "ends" => {
                let Ok((after, Some(code))) = end(value) else {
                    return Err(
                        format!("`ends` must be a string like \"exit 1\" or \"10s exit 1\", not {value}").into()
                    );
                };
                // A program exits after the last line of its log, so an empty line marks the time.
                let after = service.log.last().map_or(after, |last| last.after.max(after));
                service.log.push(Line { after, ..Line::default() });
                service.ends = Some(code);
            }
            "needs" => service.needs = Some(read_needs(value).ok_or_else(|| format!("{NEEDS}, not {value}"))?),
            "creates" | "partial" | "pull" | "tls" | "start_cpu" => {}
            "probes" => {
                image.probes_apart = match value.as_str() {
                    Some("apart") => true,
                    Some("queued") => false,
                    _ => return Err(format!("`probes` must be \"queued\" or \"apart\", not {value}").into()),
                }
            }
            _ => (service.stops, service.exit) = end(value)?,
        }
        Ok(())
    };
    let mut service = Service { exit: Some(0), health: true, ..Service::default() };
    for key in keys::IMAGE_PROGRAM {
        read(key.name, &mut image, &mut service).map_err(|why| ImageError::new(name, key.name, why))?;
    }

    service.ports.clone_from(&image.ports);
    if !map.contains_key("pages") {
        service.pages.push(Page { text: format!("{name} answers with status 200\n"), ..Page::default() });
    }

    if !image.like.is_empty() {
        image.starts = map.contains_key("starts").then_some(service.ready);
        // The program of the other image opens only its own ports.
        let known = Images::default().find(&image.like).map(|other| other.ports).unwrap_or_default();
        service.ports.retain(|port| !known.contains(port));
        return Ok(Entry { image, server: Some(service).filter(|it| !it.ports.is_empty()), is_partial });
    }

    // A shell or a tool of the distribution needs no description.
    let described = SERVER.iter().any(|key| map.contains_key(*key)) || image.base == Base::None;
    if described {
        if image.entrypoint.is_empty() && image.command.is_empty() {
            image.entrypoint.push("/entrypoint".to_owned());
        }
        let first = image.entrypoint.first().or(image.command.first()).cloned().unwrap_or_default();
        let path = if first.starts_with('/') { first } else { format!("/usr/local/bin/{first}") };
        image.services.insert(path, service.clone());
    }
    Ok(Entry { image, server: described.then_some(service), is_partial })
}

const NEEDS: &str = "`needs` must be one variable with a message, like #{ TOKEN: \"error: TOKEN is not set\" }";

fn read_needs(value: &Value) -> Option<Needs> {
    let (name, message) = value.as_object().filter(|map| map.len() == 1)?.iter().next()?;
    let message = message.as_str()?.lines().flat_map(|line| [line, "\n"]).collect();
    Some(Needs { any: vec![name.clone()], message })
}

/// Objects by the words of the commands that create them.
fn creations(image: &Image, value: &Value) -> Result<Vec<Creation>, String> {
    let example = "{ \"admin init\": [{ apiVersion: v1, kind: Secret, metadata: { name: auth } }] }";
    let wrong = |value: &Value| format!("`creates` has objects by words of a command, like {example}, not {value}");
    let object = |object: &Value| {
        let is_whole = ["/apiVersion", "/kind", "/metadata/name"].iter().all(|at| object.pointer(at).is_some());
        if is_whole { Ok(object.to_string()) } else { Err(wrong(object)) }
    };
    let creation = |(words, objects): (&String, &Value)| {
        let objects = objects.as_array().map_or(std::slice::from_ref(objects), Vec::as_slice);
        Ok(Creation {
            image: image.names.concat(),
            tags: image.tags.clone(),
            words: words.split_whitespace().map(str::to_owned).collect(),
            objects: objects.iter().map(object).collect::<Result<_, String>>()?,
        })
    };
    value.as_object().ok_or_else(|| wrong(value))?.iter().map(creation).collect()
}

fn pull_outcome(value: &Value) -> Option<PullOutcome> {
    match value.as_str()? {
        "works" => Some(PullOutcome::Works),
        "fails" => Some(PullOutcome::Fails),
        "hangs" => Some(PullOutcome::Hangs),
        _ => None,
    }
}

fn text(key: &str, value: &Value) -> Result<String, String> {
    value.as_str().map(str::to_owned).ok_or_else(|| format!("`{key}` must be a string, not {value}"))
}

fn seconds(key: &str, value: &Value) -> Result<f64, String> {
    let text = value.as_str().ok_or_else(|| format!("`{key}` must be a duration like \"5s\", not {value}"))?;
    duration::parse(text).map(|time| time as f64 / 1e9).map_err(|error| format!("`{key}`: {error}"))
}

fn words(key: &str, value: &Value) -> Result<Vec<String>, String> {
    let wrong = || format!("`{key}` must be a list of words like [\"/app/server\", \"--port=80\"], not {value}");
    let list = value.as_array().ok_or_else(wrong)?;
    list.iter().map(|word| word.as_str().map(str::to_owned).ok_or_else(wrong)).collect()
}

fn ports(key: &str, value: &Value) -> Result<Vec<u16>, String> {
    let wrong = || format!("`{key}` must be a list of numbers like [8080], not {value}");
    let port = |port: &Value| port.as_u64().and_then(|port| u16::try_from(port).ok()).filter(|port| *port > 0);
    value.as_array().ok_or_else(wrong)?.iter().map(|it| port(it).ok_or_else(wrong)).collect()
}

fn pairs(key: &str, value: &Value) -> Result<BTreeMap<String, String>, String> {
    let map = value.as_object().ok_or_else(|| format!("`{key}` must be a map from names to strings, not {value}"))?;
    let text = |value: &Value| match value {
        Value::String(text) => Some(text.clone()),
        Value::Number(_) | Value::Bool(_) => Some(value.to_string()),
        _ => None,
    };
    let pair = |(name, value): (&String, &Value)| {
        Ok((name.clone(), text(value).ok_or_else(|| format!("`{name}` in `{key}` must be a string, not {value}"))?))
    };
    map.iter().map(pair).collect()
}

fn base(value: &Value) -> Result<Base, Diagnostic> {
    const ALL: [(&str, Base); 5] = [
        ("alpine", Base::Alpine),
        ("busybox", Base::Busybox),
        ("debian", Base::Debian),
        ("ubuntu", Base::Ubuntu),
        ("redhat", Base::Redhat),
    ];
    let found = ALL.iter().find(|(name, _)| value == name).map(|(_, base)| *base);
    found.ok_or_else(|| {
        let hint = value.as_str().and_then(|word| hints::did_you_mean(word, ALL.map(|(name, _)| name)));
        let names = ALL.map(|(name, _)| name).join(", ");
        Diagnostic::new(format!("`base` must be one of {names}, not {value}")).with_plain_hint(hint.unwrap_or_default())
    })
}

/// Replies by path, the longest path first. A single text is the reply at every path.
fn pages(value: &Value) -> Result<Vec<Page>, String> {
    let wrong =
        || format!("`pages` must be a string, or a map like #{{ \"/\": \"hello\", \"/health\": 503 }}, not {value}");
    let page = |path: &str, value: &Value| match value {
        Value::String(text) => {
            // The draft of a course gives this answer for the paths that no lesson shows.
            let is_stand_in = text.split(' ').next().is_some_and(|image| *text == Notice::write_stand_in(image));
            let headers = Vec::from_iter(is_stand_in.then(|| ":notice: stand-in".to_owned()));
            Ok(Page { path: path.to_owned(), text: text.clone(), headers, ..Page::default() })
        }
        Value::Number(status) => {
            let status = status.as_u64().filter(|status| (100..600).contains(status)).ok_or_else(wrong)?;
            Ok(Page { path: path.to_owned(), status: status as u16, ..Page::default() })
        }
        _ => Err(wrong()),
    };
    let Value::Object(map) = value else { return Ok(vec![page("", value)?]) };
    let mut all: Vec<Page> = map.iter().map(|(path, value)| page(path, value)).collect::<Result<_, _>>()?;
    all.shared_sort_by_key(|page| Reverse(page.path.len()));
    Ok(all)
}

/// Lines such as `starting` and `5s: listening`.
fn lines(value: &Value) -> Result<Vec<Line>, String> {
    let wrong = || format!("`log` must be a list of lines like [\"starting\", \"5s: listening\"], not {value}");
    let line = |line: &Value| {
        let text = line.as_str().ok_or_else(wrong)?;
        // A time needs a unit, so that a line can begin with a number and a colon.
        let timed = text.split_once(": ").and_then(|(time, text)| Some((duration::parse(time).ok()?, text)));
        let (after, text) = timed.map_or((0.0, text), |(time, text)| (time as f64 / 1e9, text));
        Ok(Line { after, text: format!("{text}\n"), ..Line::default() })
    };
    let mut all: Vec<Line> = value.as_array().ok_or_else(wrong)?.iter().map(line).collect::<Result<_, String>>()?;
    all.shared_sort_by(|a, b| a.after.total_cmp(&b.after));
    Ok(all)
}

/// Time from SIGTERM to the end, and the exit code: `5s`, `exit 143`, `5s exit 1`, `never`.
fn end(value: &Value) -> Result<(f64, Option<i32>), String> {
    let wrong =
        || format!("`stop` must be a string like \"5s\", \"exit 143\", \"2s exit 1\" or \"never\", not {value}");
    let text = value.as_str().ok_or_else(wrong)?;
    if text == "never" {
        return Ok((0.0, None));
    }
    let (time, code) = text.split_once("exit ").unwrap_or((text, "0"));
    let time = if time.trim().is_empty() { 0 } else { duration::parse(time).map_err(|_| wrong())? };
    Ok((time as f64 / 1e9, Some(code.trim().parse().map_err(|_| wrong())?)))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    const SHOP: &str = "\
shop/api:
  entrypoint: [/app/server]
  user: \"1000\"
  ports: [8080]
  starts: 3s
  log: [starting, \"3s: listening on :8080\"]
  pages: {/: \"hello from {hostname}\\n\", /health: 503}
  stop: 2s exit 143
shop/web:2: {like: nginx, env: {THEME: dark}}
";

    fn of(value: Value) -> Result<Images, Diagnostic> {
        from_script(&value, &inputs::files::UserFiles::real().folder(std::env::temp_dir()))
    }

    #[test]
    fn a_text_describes_images() {
        let images = of(json!(SHOP)).unwrap_or_else(|error| panic!("{error}"));
        let api = images.find("registry.example/shop/api:7").expect("an image");
        let service = &api.services["/app/server"];
        assert_eq!((service.ready, service.stops, service.exit, api.user.as_str()), (3.0, 2.0, Some(143), "1000"));
        assert_eq!((service.pages[0].status, service.log[1].text.as_str()), (503, "listening on :8080\n"));
        assert!(
            images
                .find("shop/web:2")
                .is_some_and(|it| it.ports == [80] && it.environment().get("THEME") == Some("dark"))
        );
        assert!(images.find("shop/web:1").is_none());
    }

    #[test]
    fn an_error_has_its_line_and_the_nearest_key() {
        let wrong = |from: &str, to: &str| of(json!(SHOP.replace(from, to))).unwrap_err().to_string();
        let text = wrong("ports:", "prots:");
        assert!(text.starts_with("`images`: line 4: image `shop/api` has no key `prots`"), "{text}");
        assert!(text.contains("did you mean `ports`?"), "{text}");
        assert!(wrong("[8080]", "[http]").starts_with("`images`: line 4: `ports` must be a list of numbers"));
        assert!(wrong("2s exit 143", "soon").starts_with("`images`: line 8: `stop` must be a string like"));
        assert!(wrong("like: nginx", "like: ngnix").starts_with("`images`: line 9: there is no image `ngnix`"));
        assert!(wrong("like: nginx", "like: nginx, stop: 1s").contains("leave out one of them"));
        assert!(wrong("like: nginx", "partial: true").contains("`partial` leaves `env` of an image unknown"));
        assert!(of(json!({"a": {"prots": [1]}})).is_err_and(|why| why.to_string().contains("did you mean `ports`?")));
        let nameless = json!({"a": {"creates": {"init": [{"apiVersion": "v1", "kind": "Secret"}]}}});
        assert!(of(nameless).is_err_and(|why| why.to_string().contains("`creates` has objects by words of a command")));
        assert!(
            of(json!("none.yaml")).is_err_and(|why| why.to_string().contains("cannot read the file \"none.yaml\""))
        );
    }
}
