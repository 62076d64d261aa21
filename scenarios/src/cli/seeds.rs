//! Notes on `--seeds N`. Ranges and lists mean the same in every command, but a number alone does not: it is one seed
//! in `sweep` and `compare`, and a count in `what-if`. For 1 both are the same.

use super::write_stderr;

/// For a command that takes the number as a seed.
pub(super) fn note_single(seed: u64) {
    if seed > 1 {
        write_stderr(&format!("note: this runs seed {seed} only; to run {seed} seeds, write --seeds 1..{seed}"));
    }
}

/// For a command that takes the number as a count.
pub(super) fn note_count(count: u64) {
    if count > 1 {
        write_stderr(&format!(
            "note: --seeds {count} is --seeds 1..{count} here; to run only that seed, write --seed {count}"
        ));
    }
}
