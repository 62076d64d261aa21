#!/usr/bin/env bash
# Fails if `cargo run` or `cargo test -p PACKAGE` would compile a library again that `cargo test` has compiled.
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

libraries() { cargo "$1" --quiet --message-format json "${@:2}" | grep -oE '[^"/]+\.(rlib|so|dylib)"' | tr -d '"' | sort -u; }

of_tests=$(libraries test --no-run)
of_program=$(libraries run -- --version)
twice=$(comm -13 <(echo "$of_tests") <(echo "$of_program"))
if [ -n "$twice" ]; then
  code=1
  printf 'error: cargo run compiles libraries that cargo test does not use:\n%s\n' "$twice" >&2
fi
exit "$code"
