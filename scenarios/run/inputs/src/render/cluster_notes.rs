//! Notes on how the cluster of a change may differ from the real one, although it has the right units.

use std::collections::BTreeSet;
use std::path::PathBuf;

use diagnostics::PathText;
use import::derive::listed;

use super::environments::Compared;
use super::neighbours::{list_destinations, list_new_node_ports};
use super::rendered::or;

/// A file of values that the change leaves as it is, and that nothing names. Both paths are as they are shown.
pub(super) struct UnusedValues {
    pub file: PathBuf,
    /// The `values.yaml` of its chart.
    pub defaults: PathBuf,
}

/// Says that a new node port was not compared with all Services. `has_skipped_charts`: unchanged charts are left out.
pub(super) fn note_unseen_services(environment: &mut Compared, has_skipped_charts: bool) {
    let Some(ports) = listed(list_new_node_ports(environment).iter().map(i64::to_string)) else { return };
    let unrendered = environment.after.unrendered.iter().filter(|missing| missing.may_have_pods);
    let mut unseen = Vec::from_iter(unrendered.map(|missing| missing.what.clone()));
    unseen.dedup();
    if has_skipped_charts {
        unseen.insert(0, "the unchanged charts (--every-workload renders them)".to_owned());
    }
    if let Some(names) = listed(unseen) {
        environment.after.note(format!("node port {ports} is assumed to be free in what is not rendered: {names}"));
    }
}

/// Says that the change of `db/values-prod.yaml` met `web` without `web/values-prod.yaml`. A new node port may be taken
/// in a file of any name.
pub(super) fn note_unused_values(environment: &mut Compared, unused: &[UnusedValues]) {
    let used = BTreeSet::from_iter(environment.after.objects.iter().map(|object| &object.origin.remedy_file));
    let used_names = BTreeSet::from_iter(used.iter().map(|file| file.file_name()));
    let has_new_port = !list_new_node_ports(environment).is_empty();
    let mut files = Vec::new();
    for UnusedValues { file, defaults } in unused {
        let may_matter = has_new_port || used_names.contains(&file.file_name());
        if may_matter && used.contains(defaults) && !used.contains(file) {
            files.push(file.to_text());
        }
    }
    if let Some(names) = listed(files) {
        environment.after.note(format!(
            "charts are rendered with their default values, without {names}; to use these files, list them under \
             [[charts]] in wavetank.toml"
        ));
    }
}

/// Says that Applications for several clusters are simulated in one, as happens if their files are in one folder.
pub(super) fn note_merged_destinations(environment: &mut Compared) {
    let destinations = list_destinations(environment);
    if destinations.len() < 2 {
        return;
    }
    let names = listed(destinations.into_iter().map(|name| or(name, "in-cluster").to_owned()));
    let note = format!(
        "the destinations {} of Argo CD are simulated as one cluster; to check them apart, pass only the Applications \
         of one",
        names.expect("there are several")
    );
    if list_new_node_ports(environment).is_empty() {
        environment.before.note(note.clone());
    }
    environment.after.note(note);
}
