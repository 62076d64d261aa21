//! Replaces the private values of `--set`, because users commit the tests.

use api::json::text;
use base64::prelude::{BASE64_STANDARD, Engine};
use inputs::render::Assignment;
use private_text::Origins;
use serde_json::Value;

/// It is also valid base64, for a chart that takes its password encoded.
const STAND_IN: &str = "placeholder0";

/// The options of `--set` for the tests.
#[derive(Default)]
pub(crate) struct PublicSettings {
    pub set: Vec<String>,
    /// The keys that have got [`STAND_IN`].
    pub replaced: Vec<String>,
}

impl PublicSettings {
    /// `objects` are rendered with `set`, and `origins` describes the files that they are made from.
    pub fn choose(set: &[String], objects: &[Value], mut origins: Origins) -> PublicSettings {
        let (secrets, others): (Vec<&Value>, Vec<&Value>) = objects.iter().partition(|it| it["kind"] == "Secret");
        others.iter().for_each(|object| origins.add_object(object));
        for assignment in set.iter().flat_map(|option| Assignment::split(option)) {
            assignment.list_values().iter().for_each(|value| origins.add_setting(value));
        }
        let mask = origins.make_mask();
        let in_secrets = Vec::from_iter(secrets.into_iter().flat_map(list_texts));
        let in_others = Vec::from_iter(others.into_iter().map(Value::to_string));

        // A plain word or a number is most often a switch or a size. Only a Secret shows that it is a password.
        let is_private = |value: &String| {
            let is_weak_password = has_word(&in_secrets, value)
                && !["", "true", "false", "null"].contains(&value.as_str())
                && (mask.hide(value) != *value || !has_word(&in_others, value));
            is_weak_password || mask.hide_in_file(value) != value.as_str()
        };

        let mut public = PublicSettings::default();
        for option in set {
            let mut parts = Vec::new();
            for assignment in Assignment::split(option) {
                let Assignment { key, value } = assignment;
                if !assignment.list_values().iter().any(is_private) {
                    parts.push(format!("{key}={value}"));
                    continue;
                }
                parts.push(if assignment.is_list() {
                    format!("{key}={{{STAND_IN}}}")
                } else {
                    format!("{key}={STAND_IN}")
                });
                public.replaced.push(key.to_owned());
            }
            public.set.push(parts.join(","));
        }
        public
    }
}

/// Whether a stand-in has left the chart with the same objects. It has not if the value was a switch.
pub(crate) fn have_same_names(before: &[Value], after: &[Value]) -> bool {
    fn identify(object: &Value) -> [&str; 3] {
        // The name of a Job may be drawn from all values.
        let name = if object["kind"] == "Job" { "" } else { text(object, "/metadata/name") };
        [text(object, "/kind"), text(object, "/metadata/namespace"), name]
    }
    before.iter().map(identify).eq(after.iter().map(identify))
}

/// The values of a Secret, as they are written and decoded.
fn list_texts(secret: &Value) -> Vec<String> {
    let mut texts = Vec::new();
    for field in ["data", "stringData"] {
        for value in secret[field].as_object().into_iter().flat_map(|data| data.values()) {
            let written = value.as_str().map_or_else(|| value.to_string(), str::to_owned);
            let decoded = BASE64_STANDARD.decode(&written).ok().filter(|_| field == "data");
            texts.extend(decoded.and_then(|bytes| String::from_utf8(bytes).ok()));
            texts.push(written);
        }
    }
    texts
}

fn has_word(texts: &[String], word: &str) -> bool {
    texts.iter().any(|text| {
        text.match_indices(word).any(|(at, _)| {
            !text[..at].ends_with(char::is_alphanumeric) && !text[at + word.len()..].starts_with(char::is_alphanumeric)
        })
    })
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn passwords_are_replaced_and_other_values_stay() {
        let secret = json!({"kind": "Secret", "data": {"pin": "NDgyOQ=="},
            "stringData": {"url": "db://app:hunter@db:5432", "tls": "true"}});
        let container = json!({"image": "shop:v2.1-rc3", "ports": [{"containerPort": 5432}],
            "args": ["--level=debug", "--token=Tulip7Harbour"]});
        let pod = json!({"kind": "Pod", "spec": {"restartPolicy": "OnFailure", "containers": [container]}});
        let mut origins = Origins::new();
        origins.add_published(r#"{{ if eq .Values.mode "ReadReplica" }}"#);

        let kept = "replicas=3,port=5432,tls=true,tag=v2.1-rc3,level=debug,restart=OnFailure,mode=ReadReplica";
        let set = [kept, "pin=4829,a=1,password=hunter", "tokens={Tulip7Harbour,b}"].map(str::to_owned);
        let public = PublicSettings::choose(&set, &[secret, pod], origins);
        assert_eq!(public.set, [kept, "pin=placeholder0,a=1,password=placeholder0", "tokens={placeholder0}"]);
        assert_eq!(public.replaced, ["pin", "password", "tokens"]);
    }
}
