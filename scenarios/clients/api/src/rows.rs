//! Rows of `kubectl get` that hold for as long as their object does not change.
//!
//! An age depends on when a table is printed. A cell has the instant from which the age is counted instead, in seconds
//! since the Unix epoch, between [`SINCE`] and [`END`]: `3 (\u{1}1767225614\u{2} ago)`.

use serde_json::Value;

use super::Discovered;
use super::duration::ANY_TIME;
pub use super::duration::{END, SINCE};
use super::printers;
use super::resources::Resource;

/// Prints the objects of one type.
#[derive(Clone, Copy, Debug)]
pub struct RowPrinter(Resource);

/// A column of a table.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RowColumn {
    /// The heading, such as `UP-TO-DATE`.
    pub heading: String,
    /// Whether only `-o wide` shows it.
    pub wide: bool,
}

impl RowPrinter {
    /// The printer of a type; `discovered` are those of CustomResourceDefinitions.
    pub fn of(api_version: &str, kind: &str, discovered: &[Discovered]) -> Option<RowPrinter> {
        let discovered: Vec<Resource> = discovered.iter().copied().map(Resource::from).collect();
        Resource::of_manifest_among(api_version, kind, &discovered).map(RowPrinter)
    }

    /// The printer of its subresource `scale`.
    #[must_use]
    pub fn scale(self) -> RowPrinter {
        RowPrinter(self.0.scale())
    }

    pub fn columns(&self) -> Vec<RowColumn> {
        let columns = printers::all_columns(&self.0).into_iter();
        columns.map(|(name, wide)| RowColumn { heading: name.to_uppercase(), wide }).collect()
    }

    /// The cells of an object at a time, one per column. [ns since the Unix epoch]
    pub fn row_at(&self, object: &Value, now: i64) -> Vec<String> {
        printers::row(&self.0, object, now)
    }

    /// The cells of an object as a Table has them. `of_column` gives a cell the type that its column declares; some
    /// printers of built-in types use another, and that of IPAddresses adds a cell without a column.
    pub fn cells_at(&self, object: &Value, now: i64, of_column: impl Fn(usize, String) -> Value) -> Vec<Value> {
        let cells = printers::all_columns(&self.0).into_iter().zip(self.row_at(object, now)).enumerate();
        let typed = cells.map(|(index, ((name, _), cell))| match printers::is_plain(&self.0, name) {
            true => cell.parse().unwrap_or(Value::String(cell)),
            false => of_column(index, cell),
        });
        typed.chain((self.0.kind == "IPAddress").then(|| printers::age(object, now).into())).collect()
    }

    /// The cells of an object, one per column.
    pub fn row(&self, object: &Value) -> Vec<String> {
        printers::row(&self.0, object, ANY_TIME).into_iter().map(printers::one_line).collect()
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn ages_are_instants() {
        let pod = json!({"metadata": {"name": "web-0", "creationTimestamp": "2026-01-01T00:00:14Z"},
            "spec": {"containers": [{"name": "a"}]},
            "status": {"phase": "Running", "containerStatuses": [{"name": "a", "restartCount": 2, "ready": true,
                "state": {"running": {}}, "lastState": {"terminated": {"finishedAt": "2026-01-01T00:00:20.5Z"}}}]}});
        let printer = RowPrinter::of("v1", "Pod", &[]).unwrap();
        let headings: Vec<String> = printer.columns().into_iter().map(|column| column.heading).collect();
        assert_eq!(headings[..5], ["NAME", "READY", "STATUS", "RESTARTS", "AGE"]);
        let row = printer.row(&pod);
        assert_eq!(row[..3], ["web-0", "1/1", "Running"]);
        assert_eq!(row[3..5], ["2 (\u{1}1767225620.5\u{2} ago)", "\u{1}1767225614\u{2}"]);
    }

    #[test]
    fn a_time_that_is_missing_stays_unknown() {
        let printer = RowPrinter::of("v1", "Namespace", &[]).unwrap();
        assert_eq!(printer.row(&json!({"metadata": {"name": "a"}}))[2], "<unknown>");
    }
}
