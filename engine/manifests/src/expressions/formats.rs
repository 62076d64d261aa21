//! Named formats: `!format.dns1123Label().validate(self.name).hasValue()`.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/apiserver/pkg/cel/{format,library/format}.go;
//! staging/src/k8s.io/apimachinery/pkg/api/validation/generic.go.

use std::sync::Arc;

use base64::prelude::{BASE64_STANDARD, Engine};
use cel::common::types::{STRING_TYPE, Type};
use cel::{DeclarationError, Env, Value};

use super::library::{Outcome, cel_type, function, method, on_values, optional, own, text};
use super::text_formats;
use super::url::Url;
use crate::names;
use objects::calendar;

/// A format by its name.
#[derive(Clone, PartialEq, Eq, Debug)]
struct Format(&'static str);

cel_type!(Format, "kubernetes.NamedFormat");

/// Checks a text; returns what is wrong.
type Check = fn(&str) -> Vec<String>;

const FORMATS: [(&str, Check); 13] = [
    ("dns1123Label", names::dns_label),
    ("dns1123Subdomain", names::dns_subdomain),
    ("dns1035Label", |text| names::dns1035_label(text)),
    ("qualifiedName", names::qualified_name),
    ("dns1123LabelPrefix", |text| names::namespace_name(text, true)),
    ("dns1123SubdomainPrefix", |text| names::object_name(text, true)),
    ("dns1035LabelPrefix", |text| names::dns1035_label(&names::masked(text, true))),
    ("labelValue", names::label_value),
    ("uri", |text| Url::parse(text).err().into_iter().collect()),
    ("uuid", |text| unless(text_formats::is_uuid(text), "does not match the UUID format")),
    ("byte", |text| unless(BASE64_STANDARD.decode(text).is_ok(), "invalid base64")),
    ("date", |text| unless(calendar::parse_rfc3339_nanos(&format!("{text}T00:00:00Z")).is_ok(), "invalid date")),
    ("datetime", |text| unless(calendar::parse_rfc3339_nanos(text).is_ok(), "invalid datetime")),
];

fn unless(right: bool, why: &str) -> Vec<String> {
    if right { Vec::new() } else { vec![why.to_owned()] }
}

/// Declares `format.NAME()` for these names.
macro_rules! named {
    ($env:ident, $($name:literal)*) => {
        $(function($env, concat!("format.", $name), &[], on_values!(|_| Ok(Value::Opaque(Arc::new(Format($name))))))?;)*
    };
}

pub(super) fn add(env: &mut Env) -> Result<(), DeclarationError> {
    named!(env, "dns1123Label" "dns1123Subdomain" "dns1035Label" "qualifiedName" "dns1123LabelPrefix"
        "dns1123SubdomainPrefix" "dns1035LabelPrefix" "labelValue" "uri" "uuid" "byte" "date" "datetime");
    function(env, "format.named", &[STRING_TYPE], on_values!(by_name))?;
    let this = Type::new_opaque_type("kubernetes.NamedFormat");
    method(env, "validate", this, &[STRING_TYPE], on_values!(validate))
}

fn by_name(args: &[Value]) -> Outcome {
    let wanted = text(args, 0)?;
    let found = FORMATS.iter().find(|(name, _)| *name == wanted);
    Ok(optional(found.map(|(name, _)| Value::Opaque(Arc::new(Format(name))))))
}

/// The errors of a text; none if it has the format.
fn validate(args: &[Value]) -> Outcome {
    let format = own::<Format>(args, 0)?;
    let text = text(args, 1)?;
    let check = FORMATS.iter().find(|(name, _)| *name == format.0);
    let wrong = check.map(|(_, check)| check(text)).unwrap_or_default();
    Ok(optional((!wrong.is_empty()).then(|| wrong.into())))
}
