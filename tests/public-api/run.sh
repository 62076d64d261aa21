#!/usr/bin/env bash
# Compares the public Rust API with the released one. docs/internals/public-api.md has the rules.
#   --update   accepts new items into added.txt
#   --release  makes today's API the released one
set -euo pipefail
cd "$(dirname "$0")/../.."

case ${1:-} in
  "") ;;
  --update) export WAVETANK_UPDATE=1 ;;
  --release) export WAVETANK_RELEASE=1 ;;
  *) echo "usage: $0 [--update | --release]" >&2 && exit 2 ;;
esac

folder=${CARGO_TARGET_DIR:-target}/doc
# The file of a package that no longer exists must not count. And cargo skips a package whose HTML is up to date.
rm -f "$folder"/*.json "$folder"/wavetank*/index.html
RUSTDOC=$PWD/tests/public-api/rustdoc.sh .ci/doc
WAVETANK_RUSTDOC=$(realpath "$folder") cargo test --package wavetank-public-api --features compare
