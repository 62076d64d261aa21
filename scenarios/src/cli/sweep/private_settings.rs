//! Keeps the values of private settings, such as a password, out of the files of a sweep.

use ::inputs::files::UserFiles;
use private_text::{HIDDEN, Mask, Origins};
use script::Unwatched;
use sweep::grid::{PROFILE, SCHEDULER, Setting};
use sweep::inputs::digest_of;
use sweep::run::Task;

use super::Prepared;
use crate::cli::error::CommandError;

/// All parts of a sweep must hide the same settings, whatever their seeds are.
const SEED: u64 = 1;

/// Replaces their values in the header, from which all files are made. Returns the name of the first.
pub(super) fn hide(prepared: &mut Prepared) -> Option<String> {
    let mut private = Vec::from_iter(prepared.grid.0.iter().filter(|it| may_be_private(prepared, it)).cloned());
    if private.is_empty() {
        return None;
    }

    let mut configurations = vec![0, prepared.grid.count() - 1];
    configurations.dedup();
    let masks: Option<Vec<Mask>> = configurations.into_iter().map(|number| try_run(prepared, number)).collect();
    // After a crash, nothing shows that a value is harmless.
    if let Some(masks) = masks {
        let mask = Mask::union(&masks);
        private.retain(|setting| setting.values.iter().any(|value| mask.hide(value) != *value));
    }

    for shown in prepared.header.grid.0.iter_mut().filter(|setting| private.contains(setting)) {
        shown.values = match shown.values.len() {
            1 => vec![HIDDEN.to_owned()],
            count => (1..=count).map(|number| format!("(hidden {number})")).collect(),
        };
    }
    prepared.options.varied.retain(|name| private.iter().all(|setting| setting.name != *name));

    let first = private.first()?.name.clone();
    // The header no longer shows that results were made with other values.
    let all = serde_json::json!([prepared.header.sha256, private]);
    prepared.header.sha256 = digest_of(all.to_string().as_bytes());
    Some(first)
}

/// The error for a sweep whose job files would have the value.
pub(super) fn refuse_jobs(name: &str) -> CommandError {
    CommandError::user(format!("the value of --set {name} may be private, and the files for --on would have it"))
        .with_hint(
            "if others may see the value, write it into the script. Otherwise let the script read it from a file; \
             --on kubernetes copies a file that git ignores only if you name it with --allow-read FILE",
        )
}

/// Most settings are numbers or words of the script, and need no trial.
fn may_be_private(prepared: &Prepared, setting: &Setting) -> bool {
    let is_own_option = match setting.name.as_str() {
        SCHEDULER => !prepared.schedulers.is_empty(),
        PROFILE => prepared.header.profile_is_latency,
        name => simulation::settings::is_name(name),
    };
    let mut origins = Origins::new();
    origins.add_published(&prepared.script.text);
    setting.values.iter().for_each(|value| origins.add_setting(value));
    !is_own_option && !origins.make_mask().is_empty()
}

/// The mask of a run; `None` if the simulator crashes.
fn try_run(prepared: &Prepared, configuration: usize) -> Option<Mask> {
    let options = prepared.options(&Task { configuration, seed: SEED, attempt: 0 });
    let files = UserFiles::real().unrecorded();
    panics::contain(|| script::run_with(&files, &prepared.script, &options, Box::new(Unwatched)).mask().clone()).ok()
}
