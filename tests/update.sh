#!/usr/bin/env bash
# Writes everything that is generated from the code: references, snapshots and pictures. Read the diff afterwards.
set -euo pipefail
cd "$(dirname "$0")/.."

program=${CARGO_TARGET_DIR:-target}/debug/wavetank
scratch=$(mktemp)
trap 'rm -f "$scratch"' EXIT

# reference PAGE [ARGUMENT]: a failure keeps the page, and an equal page keeps its time, so nothing is compiled again.
reference() {
  "$program" reference "${@:2}" > "$scratch"
  cmp -s "$scratch" "docs/reference/$1" || cp "$scratch" "docs/reference/$1"
}

# These are compiled into the program, so they come first.
messages=(cargo test --quiet --package wavetank-etcd-api --test messages)
"${messages[@]}" || WAVETANK_UPDATE=1 "${messages[@]}" --features generator
WAVETANK_UPDATE=1 cargo test --quiet --test container-data json_copies
WAVETANK_UPDATE=1 cargo test --quiet --package wavetank-script --lib examples_run -- --include-ignored
WAVETANK_UPDATE=1 cargo test --quiet --package wavetank --test all built_in_types

cargo build --bin wavetank
reference script.md
reference commands.md commands
reference limits.md limits
reference project.md project
reference settings.md settings
reference wavetank.schema.json project-schema
docs/pictures.sh "$program"
"$program" test scripts/{controllers,lab,what-if} --update
INSTA_UPDATE=always cargo test --quiet --package wavetank-tests --test all -- --include-ignored \
  every_script_does_what_its_snapshot_says charts_of_lab_scripts

# Last, because it fails if a count has risen.
WAVETANK_UPDATE=1 cargo test --quiet --package wavetank-tests --test all counts_only_fall
