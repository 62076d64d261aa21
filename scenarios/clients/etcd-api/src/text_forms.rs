//! How messages look in a recording: JSON in which keys and values are text, and choices have names.

use std::marker::PhantomData;

use serde::de::Error;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use serde_json::{Value, json};

/// Keys and values. Those that are not UTF-8 become `{"base64": "…"}`.
pub mod bytes {
    use base64::prelude::{BASE64_STANDARD, Engine};

    use super::{Deserialize, Deserializer, Error, Serialize, Serializer, Value, json};

    pub fn serialize<S: Serializer>(bytes: &[u8], serializer: S) -> Result<S::Ok, S::Error> {
        match std::str::from_utf8(bytes) {
            Ok(text) => serializer.serialize_str(text),
            Err(_) => json!({"base64": BASE64_STANDARD.encode(bytes)}).serialize(serializer),
        }
    }

    pub fn deserialize<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Vec<u8>, D::Error> {
        match Value::deserialize(deserializer)? {
            Value::String(text) => Ok(text.into_bytes()),
            other => {
                let encoded =
                    other["base64"].as_str().ok_or_else(|| D::Error::custom(format!("{other} is no text")))?;
                BASE64_STANDARD.decode(encoded).map_err(D::Error::custom)
            }
        }
    }
}

pub fn is_default<T: Default + PartialEq>(value: &T) -> bool {
    *value == T::default()
}

/// A choice, or a list of them: protobuf has numbers, recordings have the names.
pub struct Names<E>(PhantomData<E>);

impl<E: Named> Names<E> {
    pub fn serialize<S: Serializer>(numbers: &impl Numbers, serializer: S) -> Result<S::Ok, S::Error> {
        numbers.named::<E>().serialize(serializer)
    }

    pub fn deserialize<'de, D: Deserializer<'de>, N: Numbers>(deserializer: D) -> Result<N, D::Error> {
        N::of::<E>(&Value::deserialize(deserializer)?).map_err(D::Error::custom)
    }
}

pub trait Numbers: Sized {
    fn named<E: Named>(&self) -> Value;
    fn of<E: Named>(named: &Value) -> Result<Self, String>;
}

impl Numbers for i32 {
    fn named<E: Named>(&self) -> Value {
        E::try_from(*self).map_or_else(|_| json!(self), |choice| choice.name().into())
    }

    fn of<E: Named>(named: &Value) -> Result<Self, String> {
        let number = named.as_str().and_then(E::named).map(Into::into);
        let number = number.or_else(|| named.as_i64().and_then(|number| i32::try_from(number).ok()));
        number.ok_or_else(|| format!("{named} is none of the choices"))
    }
}

impl Numbers for Vec<i32> {
    fn named<E: Named>(&self) -> Value {
        self.iter().map(Numbers::named::<E>).collect()
    }

    fn of<E: Named>(named: &Value) -> Result<Self, String> {
        named.as_array().into_iter().flatten().map(Numbers::of::<E>).collect()
    }
}

/// An enumeration of the protocol.
pub trait Named: TryFrom<i32> + Into<i32> {
    fn name(&self) -> &'static str;
    fn named(name: &str) -> Option<Self>;
}
