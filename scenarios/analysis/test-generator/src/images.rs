//! Describes unknown images as the manifests show them.

use import::servers::{Server, learn_servers, list_declared_ports, split_image, to_page};
use private_text::Mask;
use references::{Field, Manifest};
use serde_json::{Map, Value, json};

use crate::application::{Application, target};
use crate::project::Project;
use crate::text::{fill, joined, lines, literal};
use crate::timing;

const TEMPLATE: &str = include_str!("../templates/images.in");

/// The entries of `images`, by names without tags.
pub(crate) fn describe(
    application: &Application<'_>,
    project: &Project,
    mask: &Mask,
    notes: &mut Vec<String>,
) -> Map<String, Value> {
    let workloads = application.workloads.iter().map(|workload| workload.object);
    let manifests = Vec::from_iter(workloads.chain(application.services.iter().copied()).map(Manifest));

    let mut entries = Map::new();
    for (name, mut server) in learn_servers(&manifests) {
        if server.ports.is_empty() || !server.containers.iter().any(|it| needs_description(*it, project)) {
            continue;
        }
        for (workload, port) in &server.doubtful_ports {
            notes.push(format!(
                "{} is assumed to listen on port {port}, because a Service targets it, but no container declares that \
                 port; is it a typo?",
                target(workload.0)
            ));
        }
        // A path may come from a command in an ignored file, such as that of a webhook with its token.
        server.paths.retain(|path| mask.hide_in_file(path) == path.as_str());
        entries.insert(name.to_owned(), to_entry(server));
    }
    entries
}

fn to_entry(server: Server<'_>) -> Value {
    let containers = Vec::from_iter(server.containers.iter().map(|container| container.0));
    let starts = format!("{}s", timing::start(&containers));
    let mut entry = json!({"partial": true, "ports": server.ports, "starts": starts});
    if !server.paths.is_empty() {
        // Scripts that wait for a server ask for its root, often at an address in a variable.
        entry["pages"] = server.paths.into_iter().chain([to_page("")]).map(|path| (path, 200)).collect();
    }
    entry
}

/// Whether the manifests show more of a container's image than the project and wavetank know.
fn needs_description(container: Field<'_>, project: &Project) -> bool {
    let image = container.get("image").text();
    let images = &project.images;
    let mut entries = project.cluster.get("images").and_then(Value::as_object).into_iter().flat_map(Map::keys);
    let is_described = entries.any(|name| split_image(name).0 == split_image(image).0)
        || images.outline_of_own(image).is_some()
        || images.described_server(image).is_some();
    if image.is_empty() || is_described {
        return false;
    }

    let Some((known, outline)) = images.find(image).zip(images.outline(image)) else { return true };
    outline.sketched || !outline.complete && list_declared_ports(container).any(|port| !known.ports.contains(&port))
}

/// The text to append to `wavetank.toml`.
pub(crate) fn toml(images: &Map<String, Value>) -> String {
    if images.is_empty() {
        return String::new();
    }

    let tables = images.iter().map(|(name, entry)| {
        let keys = entry.as_object().into_iter().flatten().map(|(key, value)| format!("{key} = {}", inline(value)));
        format!("\n[images.{}]\n{}", literal(name), lines(keys))
    });
    format!("\n{}", fill(TEMPLATE, &[("images", &lines(tables))]))
}

pub(crate) fn yaml(images: &Map<String, Value>) -> String {
    fill(TEMPLATE, &[("images", &api::yaml_out::yaml(&images.clone().into()))])
}

fn inline(value: &Value) -> String {
    match value {
        Value::String(text) => literal(text),
        Value::Array(items) => format!("[{}]", joined(items.iter().map(inline), ", ")),
        Value::Object(fields) => {
            let fields = fields.iter().map(|(key, value)| format!("{} = {}", literal(key), inline(value)));
            format!("{{ {} }}", joined(fields, ", "))
        }
        number => number.to_string(),
    }
}
