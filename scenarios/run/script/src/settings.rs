//! Values of settings from the command line.

use rhai::Dynamic;

use crate::errors::Problem;

/// The value of `--set NAME=GIVEN`, which has the type of the default. `None` if settings cannot have that type.
pub(super) fn value(name: &str, given: &str, default: &Dynamic) -> Result<Option<Dynamic>, Problem> {
    let misfit = |kind: &str| {
        let text = format!("--set {name}={given}: the setting `{name}` must be {kind}");
        Problem::new(text).hint(format!("its default in the script is {default}"))
    };
    Ok(Some(if default.is_bool() {
        given.parse::<bool>().map_err(|_| misfit("true or false"))?.into()
    } else if default.is_int() {
        given.replace('_', "").parse::<i64>().map_err(|_| misfit("a whole number"))?.into()
    } else if default.is_float() {
        given.parse::<f64>().ok().filter(|number| number.is_finite()).ok_or_else(|| misfit("a number"))?.into()
    } else if default.is_string() {
        given.into()
    } else {
        return Ok(None);
    }))
}
