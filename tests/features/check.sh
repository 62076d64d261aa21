#!/usr/bin/env bash
# Fails if `cargo test -p PACKAGE` would give a dependency other features than `cargo test`, and so compile it again.
set -euo pipefail
cd "$(dirname "$0")/../.."

features() { cargo tree --locked --edges normal,build,dev --prefix none --format '{p} {f}' "$@" | sed 's/ (\*)$//' | sort -u; }

all=$(features --workspace)
code=0
for package in $(cargo tree --workspace --edges normal --depth 0 --format '{p}' | cut -d' ' -f1); do
  other=$(comm -13 <(echo "$all") <(features --package "$package") | cut -d' ' -f1,2 | sort -u)
  [ -n "$other" ] || continue
  code=1
  echo "error: with -p $package these have other features; name those of the workspace in tests/features/Cargo.toml:" >&2
  grep -F "$other" <<<"$all" >&2
done
exit "$code"
