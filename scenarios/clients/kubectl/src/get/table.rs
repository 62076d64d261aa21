//! A table of objects of one kind.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/cli-runtime/pkg/printers/tableprinter.go.

use api::json::{namespace, pairs};
use api::printers;
use api::resources::Resource;
use serde_json::Value;

use super::super::flags::Args;
use super::super::tabwriter::Columns;
use crate::ReadingKind;
use crate::replay::Session;

#[derive(Clone, Debug, Default)]
pub(crate) struct Options {
    pub wide: bool,
    pub no_headers: bool,
    pub with_namespace: bool,
    pub with_kind: bool,
    pub show_labels: bool,
    pub label_columns: Vec<String>,
    pub watch_events: bool,
}

impl Options {
    pub fn of(args: &Args, with_kind: bool) -> Options {
        Options {
            wide: args.text("output") == "wide",
            no_headers: args.bool("no-headers"),
            with_namespace: args.bool("all-namespaces"),
            with_kind,
            show_labels: args.bool("show-labels"),
            label_columns: args.list("label-columns"),
            watch_events: args.bool("output-watch-events"),
        }
    }
}

/// A table that may grow during a watch.
#[derive(Clone, Debug)]
pub(crate) struct Table {
    resource: Resource,
    options: Options,
    columns: Columns,
    has_header: bool,
}

impl Table {
    pub fn new(resource: &Resource, options: Options) -> Table {
        Table { resource: *resource, options, columns: Columns::default(), has_header: false }
    }

    /// Formats rows, preceded by the header the first time. `event` is the type of the watch event, if requested.
    pub fn print(&mut self, objects: &[&Value], event: Option<&str>, now: i64) -> String {
        let mut rows = Vec::with_capacity(objects.len() + 1);
        if !self.has_header && !self.options.no_headers && !objects.is_empty() {
            rows.push(self.header());
            self.has_header = true;
        }
        rows.extend(objects.iter().map(|object| self.row(object, event, now)));
        self.columns.lay_out(&rows)
    }

    /// Reports the cells that would differ at a much later time, and how long a Job has run.
    pub fn note_ages(&self, session: &mut Session, objects: &[&Value], event: Option<&str>) {
        /// Ten years. [ns]
        const LATER: i64 = 10 * 365 * 86_400 * 1_000_000_000;
        if !session.process().program.reports_readings {
            return;
        }
        let duration = self.header().iter().position(|heading| self.resource.kind == "Job" && heading == "DURATION");
        for object in objects {
            let row = self.row(object, event, session.now());
            let later = self.row(object, event, session.now().saturating_add(LATER));
            for (column, cell) in row.iter().enumerate() {
                if later.get(column) != Some(cell) || duration == Some(column) {
                    session.note_cell(ReadingKind::AgeInTable, &row, column);
                }
            }
        }
    }

    /// Whether the header is still to be printed; it then counts as printed.
    pub fn take_header(&mut self) -> bool {
        !std::mem::replace(&mut self.has_header, true)
    }

    fn header(&self) -> Vec<String> {
        let mut header = Vec::new();
        if self.options.watch_events {
            header.push("EVENT".into());
        }
        if self.namespaced() {
            header.push("NAMESPACE".into());
        }
        for (name, wide) in printers::all_columns(&self.resource) {
            if !wide || self.options.wide {
                header.push(name.to_uppercase());
            }
        }
        for label in &self.options.label_columns {
            header.push(label.rsplit('/').next().unwrap_or(label).to_uppercase());
        }
        if self.options.show_labels {
            header.push("LABELS".into());
        }
        header
    }

    fn row(&self, object: &Value, event: Option<&str>, now: i64) -> Vec<String> {
        let mut row = Vec::new();
        if self.options.watch_events {
            row.push(event.unwrap_or("ADDED").to_string());
        }
        if self.namespaced() {
            row.push(namespace(object).to_string());
        }
        let cells = printers::row(&self.resource, object, now);
        for ((name, wide), cell) in printers::all_columns(&self.resource).into_iter().zip(cells) {
            if wide && !self.options.wide {
                continue;
            }
            let cell = printers::one_line(cell);
            row.push(if name == "Name" && self.options.with_kind {
                format!("{}/{cell}", self.resource.kind_group())
            } else {
                cell
            });
        }
        let labels = pairs(object, "/metadata/labels");
        for column in &self.options.label_columns {
            let value = labels.iter().find(|(key, _)| key == column).map(|(_, value)| *value);
            row.push(value.unwrap_or("").to_string());
        }
        if self.options.show_labels {
            row.push(printers::labels(&labels));
        }
        row
    }

    fn namespaced(&self) -> bool {
        self.options.with_namespace && self.resource.namespaced
    }
}
