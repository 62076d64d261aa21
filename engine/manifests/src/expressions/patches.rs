//! The objects that expressions of a MutatingAdmissionPolicy build: `Object{…}` and `JSONPatch{…}`.
//!
//! The crate builds only objects of declared types. These are maps here, with their type under a key of its own.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/apiserver/pkg/cel/{mutation/dynamic/objects.go,library/jsonpatch.go}.

use std::fmt;

use base64::prelude::{BASE64_STANDARD, Engine};
use cel::common::ast::{EntryExpr, Expr, IdedEntryExpr, IdedExpr, LiteralValue, MapEntryExpr, MapExpr, StructExpr};
use cel::common::types::STRING_TYPE;
use cel::{DeclarationError, Env, Value as Cel};
use serde_json::{Map, Value};

use super::library::{Outcome, function, on_values, text};
use super::preparation::ordered;

const TYPE: &str = "@type";

pub(super) fn add(env: &mut Env) -> Result<(), DeclarationError> {
    function(env, "jsonpatch.escapeKey", &[STRING_TYPE], on_values!(escape_key))
}

fn escape_key(args: &[Cel]) -> Outcome {
    Ok(text(args, 0)?.replace('~', "~0").replace('/', "~1").into())
}

/// The map that stands for an object.
pub(super) fn as_map(id: u64, object: StructExpr) -> Expr {
    let literal = |text: String| IdedExpr { id, expr: Expr::Literal(LiteralValue::String(text.into())) };
    let entry = |key: String, value: IdedExpr, optional: bool| IdedEntryExpr {
        id,
        expr: EntryExpr::MapEntry(MapEntryExpr { key: literal(key), value, optional }),
    };
    let fields = object.entries.into_iter().filter_map(|field| match field.expr {
        EntryExpr::StructField(field) => Some(entry(super::unescaped(&field.field), field.value, field.optional)),
        EntryExpr::MapEntry(_) => None,
    });
    Expr::Map(MapExpr { entries: fields.chain([entry(TYPE.to_owned(), literal(object.type_name), false)]).collect() })
}

/// Why a value is no patch.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum PatchError {
    /// An object is not named after its place.
    TypeName { found: String, wanted: String },
    /// A value of this type has no JSON.
    NoJson(String),
}

impl fmt::Display for PatchError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            PatchError::TypeName { found, wanted } => write!(
                f,
                "type mismatch: unexpected type name {found:?}, expected {wanted:?}, which matches field name path \
                 from root Object type"
            ),
            PatchError::NoJson(of) => write!(f, "a value of type {of} cannot be converted to JSON"),
        }
    }
}

impl std::error::Error for PatchError {}

/// The JSON of a value. With `path`, the objects in it must be named after their place below it.
pub fn to_json(value: &Cel, path: Option<&str>) -> Result<Value, PatchError> {
    Ok(match value {
        Cel::Null => Value::Null,
        Cel::Bool(flag) => (*flag).into(),
        Cel::Int(number) => (*number).into(),
        Cel::UInt(number) => (*number).into(),
        Cel::Float(number) => (*number).into(),
        Cel::String(text) => text.as_str().into(),
        Cel::Bytes(bytes) => BASE64_STANDARD.encode(bytes.as_slice()).into(),
        Cel::Timestamp(time) => objects::calendar::rfc3339(time.timestamp()).into(),
        Cel::List(items) => items.iter().map(|item| to_json(item, path)).collect::<Result<_, _>>()?,
        Cel::Map(map) => {
            let entries: Vec<_> = ordered(map).into_iter().map(|(key, value)| (key.to_string(), value)).collect();
            let name = entries.iter().find(|(key, _)| key == TYPE).map(|(_, name)| *name);
            if let (Some(Cel::String(found)), Some(wanted)) = (name, path)
                && **found != wanted
            {
                return Err(PatchError::TypeName { found: found.to_string(), wanted: wanted.to_owned() });
            }
            let mut fields = Map::new();
            for (key, value) in entries.into_iter().filter(|(key, _)| key != TYPE) {
                let below = path.map(|path| if name.is_some() { format!("{path}.{key}") } else { path.to_owned() });
                fields.insert(key, to_json(value, below.as_deref())?);
            }
            fields.into()
        }
        other => return Err(PatchError::NoJson(other.type_of().to_string())),
    })
}
