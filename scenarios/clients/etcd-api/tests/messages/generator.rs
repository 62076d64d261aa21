//! Generates the messages from their definition.

use std::path::Path;

use protox::prost_reflect::prost_types::{DescriptorProto, FieldDescriptorProto, field_descriptor_proto::Type};
use tonic_prost_build::{Builder, configure};

/// Writes `messages.rs` beside the `messages.proto` in the folder.
pub fn generate(folder: &Path) {
    let definition = protox::compile([folder.join("messages.proto")], [folder]).unwrap();
    let made = Path::new(env!("CARGO_TARGET_TMPDIR"));
    let plain = configure().build_client(false).build_server(false).out_dir(made);
    let requests = definition.file[0].message_type.iter().filter(|message| is_of_a_request(message.name()));
    requests.fold(plain, shown_in_recordings).compile_fds(definition.clone()).unwrap();

    // Writing the same text would compile all crates above this one again.
    let generated = std::fs::read(made.join("etcdserverpb.rs")).unwrap();
    let file = folder.join("messages.rs");
    if std::fs::read(&file).unwrap() != generated {
        std::fs::write(file, generated).unwrap();
    }
}

fn is_of_a_request(name: &str) -> bool {
    name.ends_with("Request") || name == "RequestOp" || name == "Compare"
}

/// Adds the attributes for a message's JSON form: names instead of numbers, text instead of bytes, no default values.
fn shown_in_recordings(builder: Builder, message: &DescriptorProto) -> Builder {
    let path = format!(".etcdserverpb.{}", message.name());
    let (choices, fields): (Vec<_>, Vec<_>) = message.field.iter().partition(|field| field.oneof_index.is_some());
    let kind = match fields.is_empty() && !choices.is_empty() {
        true => "#[serde(transparent)]",
        false => "#[serde(default, deny_unknown_fields)]",
    };
    let mut builder = builder.message_attribute(&path, format!("{DERIVE}\n{kind}"));
    for choice in &message.oneof_decl {
        let path = format!("{path}.{}", choice.name());
        builder = builder.enum_attribute(&path, format!("{DERIVE}\n#[serde(rename_all = \"snake_case\")]"));
        for field in choices.iter().filter(|field| field.r#type() == Type::Bytes) {
            let attribute = "#[serde(with = \"crate::text_forms::bytes\")]";
            builder = builder.field_attribute(format!("{path}.{}", field.name()), attribute);
        }
    }
    for field in fields {
        let mut attribute = "skip_serializing_if = \"crate::text_forms::is_default\"".to_owned();
        if field.name().contains(char::is_uppercase) {
            attribute += &format!(", rename = \"{}\"", field.name());
        }
        if let Some(form) = form(field) {
            attribute += &format!(", with = \"crate::text_forms::{form}\"");
        }
        builder = builder.field_attribute(format!("{path}.{}", field.name()), format!("#[serde({attribute})]"));
    }
    builder
}

const DERIVE: &str = "#[derive(serde::Serialize, serde::Deserialize)]";

/// What converts the field's value, if anything.
fn form(field: &FieldDescriptorProto) -> Option<String> {
    match field.r#type() {
        Type::Bytes => Some("bytes".into()),
        Type::Enum => {
            // `.etcdserverpb.RangeRequest.SortOrder` is `range_request::SortOrder`.
            let parts: Vec<&str> = field.type_name().split('.').skip(2).collect();
            let (name, modules) = parts.split_last()?;
            let modules: String = modules.iter().map(|module| format!("{}::", snake_case(module))).collect();
            Some(format!("Names::<{modules}{name}>"))
        }
        _ => None,
    }
}

fn snake_case(name: &str) -> String {
    let mut snake = String::new();
    for c in name.chars() {
        if c.is_uppercase() && !snake.is_empty() {
            snake.push('_');
        }
        snake.extend(c.to_lowercase());
    }
    snake
}
