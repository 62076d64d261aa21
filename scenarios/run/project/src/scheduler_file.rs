//! Reads a KubeSchedulerConfiguration from a file, or from a text or a map in a script.

use std::path::Path;

use diagnostics::{Diagnostic, PathText};
use inputs::files::{Folder, UserFiles};
use serde_json::{Map, Value};
use wavetank_engine::protocol::scheduler::config::SchedulerConfiguration;
use wavetank_engine::protocol::scheduler::config::document::API_VERSION;

/// The value of `key` in `cluster(#{ … })`. The error names the key and the field of the document.
pub fn from_script(key: &str, value: &Value, folder: &Folder) -> Result<SchedulerConfiguration, Diagnostic> {
    match value {
        Value::String(text) if text.contains('\n') => {
            SchedulerConfiguration::from_yaml(text).map_err(|error| format!("`{key}`: {error}").into())
        }
        Value::String(path) => {
            let text = folder.read(path).map_err(|problem| {
                Diagnostic::new(format!("`{key}`: cannot read the file \"{path}\": {problem}")).with_plain_hint(
                    "a string of one line is read as a path in the script's folder, and a string of several lines \
                     as the YAML itself",
                )
            })?;
            SchedulerConfiguration::from_yaml(&text).map_err(|error| format!("`{key}`: {path}: {error}").into())
        }
        Value::Object(map) => SchedulerConfiguration::from_value(&Value::Object(complete(map)))
            .map_err(|error| format!("`{key}`: {error}").into()),
        other => Err(Diagnostic::new(format!(
            "`{key}` must be a KubeSchedulerConfiguration, given as a file, as YAML text or as a map, not {other}"
        ))),
    }
}

/// Reads a file named on the command line.
pub fn from_file(files: &UserFiles, path: &Path) -> Result<SchedulerConfiguration, String> {
    let place = path.to_text();
    let text = files.read(path).map_err(|problem| format!("cannot read {place}: {problem}"))?;
    SchedulerConfiguration::from_yaml(&text).map_err(|error| format!("{place}: {error}"))
}

fn complete(map: &Map<String, Value>) -> Map<String, Value> {
    let mut map = map.clone();
    map.entry("apiVersion").or_insert_with(|| API_VERSION.into());
    map.entry("kind").or_insert_with(|| "KubeSchedulerConfiguration".into());
    map
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    const PACKING: &str = "apiVersion: kubescheduler.config.k8s.io/v1\nkind: KubeSchedulerConfiguration\nprofiles:\n\
        - schedulerName: packer\n  pluginConfig:\n  - name: NodeResourcesFit\n    args: {scoringStrategy: {type: MostAllocated}}\n";

    #[test]
    fn file_text_and_map_say_the_same() {
        let folder = std::env::temp_dir().join(format!("wavetank-scheduler-{}", std::process::id()));
        std::fs::create_dir_all(&folder).unwrap();
        std::fs::write(folder.join("packing.yaml"), PACKING).unwrap();
        let strategy = json!({"scoringStrategy": {"type": "MostAllocated"}});
        let map = json!({"profiles": [
            {"schedulerName": "packer", "pluginConfig": [{"name": "NodeResourcesFit", "args": strategy}]}]});
        let read =
            |value: Value| from_script("scheduler", &value, &UserFiles::real().folder(&folder)).unwrap().profiles;
        assert_eq!(read(json!("packing.yaml")), read(json!(PACKING)));
        assert_eq!(read(json!("packing.yaml")), read(map));
        assert_eq!(from_file(&UserFiles::real(), &folder.join("packing.yaml")).unwrap().profiles, read(json!(PACKING)));
        std::fs::remove_dir_all(&folder).unwrap();
    }

    #[test]
    fn errors_name_file_and_field() {
        let folder = std::env::temp_dir();
        let wrong = |value: Value| {
            from_script("scheduler", &value, &UserFiles::real().folder(&folder)).unwrap_err().to_string()
        };
        assert!(wrong(json!("none.yaml")).contains("cannot read the file \"none.yaml\": no such file"));
        assert!(wrong(json!("../x.yaml")).contains("own folder"));
        assert!(
            wrong(json!({"profiles": [{"plugins": {"score": {"enabled": [{"name": "X"}]}}}]}))
                .starts_with("`scheduler`: profiles[0].plugins.score.enabled[0].name: ")
        );
        assert!(wrong(json!("kind: KubeSchedulerConfiguration\n")).contains("apiVersion"));
        assert!(wrong(json!(7)).contains("as a file, as YAML text or as a map"));
        assert!(
            from_file(&UserFiles::real(), Path::new("/none/x.yaml"))
                .unwrap_err()
                .to_string()
                .starts_with("cannot read /none/x.yaml: ")
        );
    }
}
