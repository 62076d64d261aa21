#!/usr/bin/env bash
# Builds the real packages and tries them. Their program must have the fingerprints of that of `cargo test`, and a
# second build with the saved profile must give the same bytes.
set -euo pipefail
cd "$(dirname "$0")/../.."
source scenarios/packaging/common.sh

[ -n "${WAVETANK:-}" ] || cargo build --quiet --bin wavetank
reference=${WAVETANK:-$CARGO_TARGET_DIR/debug/wavetank}
unset WAVETANK WAVETANK_PROFDATA

scenarios/packaging/build.sh "$scratch/first"
scenarios/packaging/try.sh "$scratch"/first/*.{tar.gz,whl}

tar -xzf "$scratch"/first/*.tar.gz -C "$scratch" --strip-components=1
scenarios/packaging/fingerprints.sh "$reference" > "$scratch/expected.txt"
scenarios/packaging/fingerprints.sh "$scratch/bin/wavetank" | diff "$scratch/expected.txt" - ||
  fail "the optimised program has other fingerprints"

WAVETANK_PROFDATA=$(echo "$scratch"/first/*.profdata) scenarios/packaging/build.sh "$scratch/second"
diff --recursive "$scratch/first" "$scratch/second" || fail "the saved profile does not repeat the packages"
echo "The optimised packages work, and their profile repeats them."
