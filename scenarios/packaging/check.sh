#!/usr/bin/env bash
# Checks the archive and the crates outside the checkout. The archive gets the program of `cargo test`.
set -euo pipefail
cd "$(dirname "$0")/../.."

CARGO_TARGET_DIR=$(realpath -m "${CARGO_TARGET_DIR:-target}")
export CARGO_TARGET_DIR
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT

check_archive() (
  cargo build --quiet --bin wavetank
  archive=$(WAVETANK=$CARGO_TARGET_DIR/debug/wavetank scenarios/packaging/archive.sh "$folder")

  cd "$folder"
  tar --extract --file "$archive" --strip-components=1
  bin/wavetank new lesson --template lab/2-controllers.md
  bin/wavetank test lesson.md
  bin/wavetank book lesson.md --live --out site
  find site -name '*.wasm.zst' | grep .
)

# `cargo package` would build each crate by itself, against those that an earlier run has unpacked. This checks them
# together, with the features that `cargo install` gives their dependencies.
check_crates() (
  rm -f "$CARGO_TARGET_DIR"/package/*.crate
  mapfile -t tests < <(sed -sn '2s/^name = "\(.*\)"/--exclude=\1/p' tests/Cargo.toml tests/*/Cargo.toml)
  cargo package --quiet --workspace "${tests[@]}" --no-verify --allow-dirty --exclude-lockfile

  mkdir "$folder/crates"
  cp -r Cargo.lock .cargo "$folder/crates"
  cd "$folder/crates"
  printf '[workspace]\nresolver = "3"\nmembers = ["wavetank*"]\n\n[patch.crates-io]\n' > Cargo.toml
  for crate in "$CARGO_TARGET_DIR"/package/*.crate; do
    # The files in a crate have a fixed date, which cargo would take for unchanged.
    tar --extract --touch --file "$crate"
    name=$(basename "$crate" .crate)
    echo "${name%-[0-9]*} = { path = \"$name\" }" >> Cargo.toml
  done
  CARGO_INCREMENTAL=0 cargo check --quiet --package wavetank
)

check_archive
check_crates
echo "The archive works, and the crates compile."
