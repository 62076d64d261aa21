//! The default rows: what has changed in the time of a chart.
//!
//! If not all fit, the kinds of rows take turns, so that no kind crowds out another.

use std::collections::BTreeMap;

use super::Rows;
use super::defaults::LOW;
use super::names::Catalogue;
use crate::choosing::drawing::model::{Body, Group};
use crate::choosing::drawing::rows::{self, OTHER_PODS, Pods, Room};

/// No figure has room for more rows of one kind.
const MAX_ALIKE: usize = 40;

struct Selection<'a> {
    catalogue: &'a Catalogue<'a>,
    /// By their group and their place in the catalogue, which is their order in the chart.
    rows: BTreeMap<(Group, usize), Rows>,
    /// [rows]
    left: f64,
}

pub(super) fn choose_rows(catalogue: &Catalogue<'_>, room: Room) -> Vec<Rows> {
    let choice = catalogue.choice;
    let pods = Pods::of(choice);
    let reserved = pods.measure_least().min(room.rows / 2.0);
    let mut selection = Selection { catalogue, rows: BTreeMap::new(), left: room.rows - reserved };

    let mut kinds = rows::list_changed(choice);
    kinds.push(catalogue.changed_fields.iter().map(|field| field.row.clone()).collect());
    kinds.push(pods.list_failing_probes());
    if !room.brief && catalogue.run.extras.preset.as_ref().is_some_and(|preset| preset.has_default_rows) {
        let mut components = rows::list_controllers(choice);
        components.extend(["kubelets", "etcd"].map(str::to_owned));
        kinds.push(components);
    }
    for turn in 0..MAX_ALIKE {
        for name in kinds.iter().filter_map(|kind| kind.get(turn)) {
            selection.add_together(std::slice::from_ref(name));
        }
    }

    selection.left += reserved;
    let mut others = None;
    for name in pods.choose(selection.left) {
        if name == OTHER_PODS {
            selection.left -= LOW;
            others = Some(Rows::named(name));
        } else if let Some(place) = catalogue.place_of(&name) {
            selection.add(place);
        }
    }

    // Reserve the full height of the chosen plots, so that further rows do not flatten them.
    let places = Vec::from_iter(selection.rows.keys().map(|(_, place)| *place));
    selection.left -=
        places.iter().map(|place| catalogue.row(*place).height() - selection.measure(*place)).sum::<f64>();
    if !room.brief {
        for names in pods.list_insides().into_iter().chain(rows::list_further(choice)).take(MAX_ALIKE) {
            selection.add_together(&names);
        }
    }
    selection.rows.into_values().chain(others).collect()
}

impl Selection<'_> {
    /// Adds those rows that the run has, if all of them fit.
    fn add_together(&mut self, names: &[String]) {
        let catalogue = self.catalogue;
        let mut places = Vec::from_iter(names.iter().filter_map(|name| catalogue.place_of(name)));
        // The row of a probe or a container appears below its pod's row, so add that row too.
        let pod = places.first().and_then(|place| catalogue.entries[*place].pod.as_ref());
        places.extend(pod.and_then(|pod| catalogue.place_of(&pod.path())));
        places.retain(|place| catalogue.has_content(*place) && !self.rows.contains_key(&self.find_key(*place)));
        if places.iter().map(|place| self.measure(*place)).sum::<f64>() <= self.left || self.rows.is_empty() {
            for place in places {
                self.add(place);
            }
        }
    }

    fn add(&mut self, place: usize) {
        let path = &self.catalogue.paths[place];
        let field = self.catalogue.changed_fields.iter().find(|field| field.row == *path);
        let rows = Rows { name: field.map(|field| field.label.clone()), ..Rows::named(path) };
        if self.rows.insert(self.find_key(place), rows).is_none() {
            self.left -= self.measure(place);
        }
    }

    fn find_key(&self, place: usize) -> (Group, usize) {
        (self.catalogue.row(place).group, place)
    }

    /// A plot is lowered later if room is short. [rows]
    fn measure(&self, place: usize) -> f64 {
        let row = self.catalogue.row(place);
        if matches!(row.body, Body::Plot(_)) { row.height().min(LOW + 0.5) } else { row.height() }
    }
}
