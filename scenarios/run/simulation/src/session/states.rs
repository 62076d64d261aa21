//! Collects what the page of a run replays: the row of each version of each object, the steps of the run, and the state
//! of etcd and of the queues.
//!
//! Between events it reads the changes written since the last look, as a watch would. It changes nothing in the run,
//! and exists only if the page is to be written.

use std::collections::BTreeMap;
use std::sync::Arc;

use kubectl::Discovered;
use kubectl::rows::RowPrinter;
use wavetank_engine::World;
use wavetank_engine::apiserver::change_note;
use wavetank_engine::etcd::{KeyRange, KeyValue, RangeRequest};
use wavetank_engine::event::EtcdValue;
use wavetank_engine::kernel::{Duration, Instant};
use wavetank_engine::objects::{Key, Kind, Object};
use wavetank_engine::trace::{Record, TraceLevel};
use wavetank_reports::architecture::Narrator;
use wavetank_reports::player::history::{Column, History, Micros, ObjectId, Shown, Table, TableId};

use super::gauges::Gauges;
use super::printed::Printed;
use super::steps::Steps;
use super::stored::{Bookmark, bookmark, latest, written_since};

/// Limit on the steps of the picture of the architecture; beyond it, some are folded.
const PICTURED: usize = 3_000;

#[derive(Clone, Debug)]
pub struct States {
    zero: Instant,
    /// The store's revision at the last look.
    revision: u64,
    bookmark: Bookmark,
    history: History,
    tables: Tables,
    steps: Steps,
    /// Writes the steps of the picture into the history.
    narrator: Option<Narrator>,
    gauges: Gauges,
    printed: Printed,
    /// The Deployment that each ReplicaSet belongs to.
    deployments: BTreeMap<Key, String>,
}

impl States {
    /// Starts with the objects that exist.
    pub fn new(world: &World, zero: Instant) -> Self {
        let mut states = States {
            zero,
            revision: world.revision(),
            bookmark: bookmark(world),
            history: History::default(),
            tables: Tables::default(),
            steps: Steps::new(world),
            narrator: None,
            gauges: Gauges::default(),
            printed: Printed::default(),
            deployments: BTreeMap::new(),
        };
        states.read_all(world, 0);
        if world.setup().trace == TraceLevel::Full && !world.setup().only_etcd {
            states.start_picture(world);
        }
        states
    }

    fn start_picture(&mut self, world: &World) {
        let (mut narrator, mut journal) = Narrator::new(world.setup(), self.zero, PICTURED);
        for object in [Kind::Node, Kind::Pod].into_iter().flat_map(|kind| world.objects(kind)) {
            narrator.start_with(
                &object.meta().key(),
                &change_note(false, &Some(object.clone()), &object),
                &mut journal,
            );
        }
        (self.narrator, *self.history.journal()) = (Some(narrator), Some(journal));
    }

    /// Reads what was written since the last call.
    pub fn look(&mut self, world: &World) {
        let revision = world.revision();
        if revision == self.revision {
            return;
        }
        let at = self.micros(world.now());
        match written_since(world, &self.bookmark) {
            Some(events) => {
                for event in events {
                    let object = |kv: &Option<Arc<KeyValue<EtcdValue>>>| kv.as_ref()?.value.object().cloned();
                    if let Some(new) = object(&event.kv) {
                        self.written(&new, at, world);
                    } else if let Some(old) = object(&event.prev_kv) {
                        self.deleted(&old, at, world);
                    }
                }
            }
            // The store was restored from a snapshot.
            None => self.read_all(world, at),
        }
        self.bookmark = bookmark(world);
        self.revision = revision;
    }

    /// Reads etcd's state and the queues as often as is due; nothing happens until `at`.
    pub fn advance(&mut self, world: &World, at: Instant) {
        self.gauges.advance(world, self.micros(at), &mut self.history);
    }

    /// Handles the next records of the trace.
    pub fn take(&mut self, records: &[Record], world: &World) {
        let is_full = world.setup().trace == TraceLevel::Full;
        let next = self.steps.next();
        for record in records.iter().filter(|record| !is_full || record.id >= next) {
            let at = self.micros(record.at);
            self.steps.take(record, at, world, &mut self.tables, &mut self.history);
            if let (Some(narrator), Some(journal)) = (&mut self.narrator, self.history.journal()) {
                narrator.take(record, world.setup(), journal);
            }
        }
    }

    /// Everything up to now, for a run with a full trace. Records that it has read here are not handled again.
    pub fn up_to_now(&mut self, world: &World) -> &History {
        self.advance(world, world.now());
        self.take(world.trace().records(), world);
        &self.history
    }

    /// Everything up to now, with the records that are still in the world's trace.
    pub fn finished(&self, world: &World) -> History {
        let mut all = self.clone();
        all.advance(world, world.now() + Duration::from_micros(1));
        match world.setup().trace {
            TraceLevel::Full => all.take(world.trace().records(), world),
            // Without records of changes, the changes themselves are the steps.
            TraceLevel::FingerprintOnly => {
                all.take(world.trace().landmarks(), world);
                all.history.add_changes();
            }
        }
        all.history
    }

    fn micros(&self, at: Instant) -> Micros {
        at.since(self.zero).as_nanos() / 1_000
    }

    fn read_all(&mut self, world: &World, at: Micros) {
        let Some(member) = latest(world) else { return };
        let all = member.store().range(&RangeRequest::new(KeyRange::Prefix("/".into()))).map(|reply| reply.kvs);
        let objects: Vec<Arc<Object>> =
            all.unwrap_or_default().iter().filter_map(|kv| kv.value.object().cloned()).collect();
        let existing = objects.iter().map(|object| self.written(object, at, world)).collect();
        self.history.keep_only(&existing, at);
    }

    fn written(&mut self, object: &Object, at: Micros, world: &World) -> ObjectId {
        let kind = object.kind();
        let rows = self.tables.rows(kind, world, &mut self.history);
        let meta = object.meta();
        let id = self.history.object(rows.table, &meta.namespace, &meta.name);
        let mut cells = match &rows.printer {
            Some(printer) => printer.row(&self.printed.json(object)),
            None => vec![meta.name.to_string()],
        };
        match kind {
            Kind::Pod => {
                cells.extend(self.workload(object));
                // A pod on a lost node is not ready, although the last report of its containers says so.
                let ready = object.as_pod().is_some_and(|pod| pod.ready());
                cells.push(if ready { "Ready" } else { "" }.to_owned());
            }
            Kind::ReplicaSet => {
                if let Some(owner) = meta.controller().filter(|owner| &*owner.kind == "Deployment") {
                    self.deployments.insert(meta.key(), owner.name.to_string());
                }
            }
            _ => {}
        }
        self.history.write(id, at, Some(cells.iter().map(String::as_str)));
        id
    }

    fn deleted(&mut self, object: &Object, at: Micros, world: &World) {
        let rows = self.tables.rows(object.kind(), world, &mut self.history);
        let meta = object.meta();
        let id = self.history.object(rows.table, &meta.namespace, &meta.name);
        self.history.write(id, at, None::<[&str; 0]>);
    }

    /// What a pod belongs to, as `KIND NAMESPACE NAME`, and the name of its controller.
    fn workload(&self, pod: &Object) -> [String; 2] {
        let meta = pod.meta();
        let Some(owner) = meta.controller() else {
            return [format!("pod {} {}", meta.namespace, meta.name), String::new()];
        };
        let key = Key { namespace: meta.namespace.clone(), name: owner.name.clone() };
        let deployment = self.deployments.get(&key).filter(|_| &*owner.kind == "ReplicaSet");
        let workload = match deployment {
            Some(name) => format!("deployment {} {name}", meta.namespace),
            None => format!("{} {} {}", owner.kind.to_lowercase(), meta.namespace, owner.name),
        };
        [workload, owner.name.to_string()]
    }
}

/// The tables so far. The table of a kind begins with its first object.
#[derive(Clone, Debug, Default)]
pub(super) struct Tables(BTreeMap<Kind, Rows>);

/// How the objects of a kind are printed.
#[derive(Clone, Copy, Debug)]
pub(super) struct Rows {
    pub table: TableId,
    printer: Option<RowPrinter>,
}

impl Tables {
    pub fn rows(&mut self, kind: Kind, world: &World, history: &mut History) -> Rows {
        if let Some(rows) = self.0.get(&kind) {
            return *rows;
        }
        let discovered: Vec<Discovered> = match kind {
            Kind::Custom(_) => world.discovery().iter().flat_map(|defined| Discovered::of(defined)).collect(),
            _ => Vec::new(),
        };
        let printer = RowPrinter::of(kind.api_version(), kind.name(), &discovered);
        let column = |heading: &str, shown| Column { heading: heading.to_owned(), shown };
        let mut columns = match &printer {
            Some(printer) => {
                let shown = |wide| if wide { Shown::Wide } else { Shown::Always };
                printer.columns().iter().map(|one| column(&one.heading, shown(one.wide))).collect()
            }
            None => vec![column("NAME", Shown::Always)],
        };
        if kind == Kind::Pod {
            columns.extend(["workload", "owner", "condition"].map(|heading| column(heading, Shown::Never)));
        }
        let plural = kind.plural().to_owned();
        let name = kind.name().to_owned();
        let table = history.table(Table { plural, kind: name, namespaced: kind.namespaced(), columns });
        *self.0.entry(kind).or_insert(Rows { table, printer })
    }
}
