//! The v2 document in protobuf, which client-go asks for first. Only what the document has is written.
//!
//! Models: gnostic-models openapiv2/OpenAPIv2.proto, for the numbers of the fields.

use prost::encoding::{WireType, encode_key, encode_varint};
use serde_json::Value;

/// A message under construction.
#[derive(Default)]
struct Message(Vec<u8>);

impl Message {
    fn bytes(mut self, field: u32, bytes: &[u8]) -> Self {
        encode_key(field, WireType::LengthDelimited, &mut self.0);
        encode_varint(bytes.len() as u64, &mut self.0);
        self.0.extend_from_slice(bytes);
        self
    }

    fn message(self, field: u32, message: Message) -> Self {
        self.bytes(field, &message.0)
    }

    /// A text, if the value is one.
    fn text(self, field: u32, value: &Value) -> Self {
        match value.as_str() {
            Some(text) => self.bytes(field, text.as_bytes()),
            None => self,
        }
    }

    fn number(mut self, field: u32, value: &Value) -> Self {
        let Some(number) = value.as_i64().or_else(|| value.as_bool().map(i64::from)).filter(|number| *number != 0)
        else {
            return self;
        };
        encode_key(field, WireType::Varint, &mut self.0);
        encode_varint(number.cast_unsigned(), &mut self.0);
        self
    }

    fn float(mut self, field: u32, value: &Value) -> Self {
        let Some(number) = value.as_f64().filter(|number| *number != 0.0) else { return self };
        encode_key(field, WireType::SixtyFourBit, &mut self.0);
        self.0.extend_from_slice(&number.to_le_bytes());
        self
    }

    /// A list, each item as a message.
    fn each(self, field: u32, items: &Value, write: fn(&Value) -> Message) -> Self {
        items.as_array().into_iter().flatten().fold(self, |message, item| message.message(field, write(item)))
    }

    /// A map, each entry as a message with the key and the value.
    fn named(self, field: u32, items: &Value, write: fn(&Value) -> Message) -> Self {
        let entries = items.as_object().into_iter().flatten();
        entries.fold(self, |message, (name, value)| {
            message.message(field, Message::default().bytes(1, name.as_bytes()).message(2, write(value)))
        })
    }

    /// The fields that begin with `x-`.
    fn extensions(self, field: u32, of: &Value) -> Self {
        let all = of.as_object().into_iter().flatten().filter(|(name, _)| name.starts_with("x-"));
        all.fold(self, |message, (name, value)| {
            message.message(field, Message::default().bytes(1, name.as_bytes()).message(2, any(value)))
        })
    }
}

/// The encoded document.
pub fn encoded(document: &Value) -> Vec<u8> {
    let info = Message::default().text(1, &document["info"]["title"]).text(2, &document["info"]["version"]);
    let message = Message::default()
        .text(1, &document["swagger"])
        .message(2, info)
        .message(8, Message::default().named(2, &document["paths"], path_item))
        .message(9, Message::default().named(1, &document["definitions"], schema));
    message.0
}

/// Any value, as YAML.
fn any(value: &Value) -> Message {
    Message::default().bytes(2, value.to_string().as_bytes())
}

fn path_item(item: &Value) -> Message {
    let methods = [(2, "get"), (3, "put"), (4, "post"), (5, "delete"), (8, "patch")];
    let present = methods.into_iter().filter(|(_, method)| item[*method].is_object());
    present.fold(Message::default(), |message, (field, method)| message.message(field, operation(&item[method])))
}

fn operation(operation: &Value) -> Message {
    let responses = Message::default().named(1, &operation["responses"], |response| {
        let mut content = Message::default().text(1, &response["description"]);
        if response["schema"].is_object() {
            content = content.message(2, Message::default().message(1, schema(&response["schema"])));
        }
        Message::default().message(1, content)
    });
    Message::default().each(8, &operation["parameters"], parameter).message(9, responses).extensions(13, operation)
}

/// A parameter of the query.
fn parameter(parameter: &Value) -> Message {
    let query = Message::default().text(2, &parameter["in"]).text(4, &parameter["name"]).text(6, &parameter["type"]);
    let other = Message::default().message(3, query);
    Message::default().message(1, Message::default().message(2, other))
}

fn schema(given: &Value) -> Message {
    let mut message = Message::default()
        .text(1, &given["$ref"])
        .text(2, &given["format"])
        .text(3, &given["title"])
        .text(4, &given["description"])
        .float(6, &given["multipleOf"])
        .float(7, &given["maximum"])
        .float(9, &given["minimum"])
        .number(11, &given["maxLength"])
        .number(12, &given["minLength"])
        .text(13, &given["pattern"])
        .number(14, &given["maxItems"])
        .number(15, &given["minItems"])
        .number(16, &given["uniqueItems"])
        .number(17, &given["maxProperties"])
        .number(18, &given["minProperties"]);
    message = given["required"].as_array().into_iter().flatten().fold(message, |message, name| message.text(19, name));
    message = message.each(20, &given["enum"], any);
    message = match &given["additionalProperties"] {
        Value::Bool(allowed) => message.message(21, Message::default().number(2, &(*allowed).into())),
        Value::Object(_) => message.message(21, Message::default().message(1, schema(&given["additionalProperties"]))),
        _ => message,
    };
    if given["type"].is_string() {
        message = message.message(22, Message::default().text(1, &given["type"]));
    }
    if given["items"].is_object() {
        message = message.message(23, Message::default().message(1, schema(&given["items"])));
    }
    if given["properties"].is_object() {
        message = message.message(25, Message::default().named(1, &given["properties"], schema));
    }
    message.extensions(31, given)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_schema_has_its_fields_under_their_numbers() {
        let made = schema(&json!({"type": "object", "required": ["a"], "x-b": 1})).0;
        let wanted = [
            &[0x9a, 1, 1, b'a'][..],                                     // 19: required
            &[0xb2, 1, 8, 10, 6, b'o', b'b', b'j', b'e', b'c', b't'],    // 22: type
            &[0xfa, 1, 10, 10, 3, b'x', b'-', b'b', 18, 3, 18, 1, b'1'], // 31: extensions
        ];
        assert_eq!(made, wanted.concat());
    }
}
