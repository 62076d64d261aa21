//! YAML as JSON. The reader is generic and large: crates that call this function do not compile it again.

/// Reads a YAML document.
///
/// # Errors
/// It is not valid; the error has the line.
pub fn read_yaml(text: &str) -> Result<serde_json::Value, String> {
    serde_saphyr::from_str(text).map_err(|error| error.to_string())
}
