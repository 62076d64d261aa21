#!/usr/bin/env bash
# On Linux, compiles the Rust code for macOS and type-checks it for Windows. Linking needs the libraries of those systems.
#
# usage: other-systems.sh macos|windows
set -euo pipefail
cd "$(dirname "$0")/../.."
source scenarios/packaging/common.sh

macos=aarch64-apple-darwin
windows=x86_64-pc-windows-msvc
options=(--locked --quiet --keep-going --package wavetank --target-dir "$CARGO_TARGET_DIR/other-systems")

# Without optimisation, which would only take time.
export RUSTFLAGS="-C opt-level=0 -D warnings"
export CARGO_INCREMENTAL=0

use_compilers() {
  use_python_tools
  from_conda rust rust=1.96 "rust-std-$macos=1.96" "rust-std-$windows=1.96"
  PATH=$tools/rust/bin:$PATH
}

compile_for_macos() {
  use_compilers

  # The allocator's C code needs Apple's headers, so its build script is skipped.
  options+=(--config "target.$macos.mimalloc.rustc-link-lib=[]")

  cargo zigbuild --target "$macos" --lib "${options[@]}"
  echo "The Rust code compiles for $macos."
}

check_for_windows() {
  use_compilers

  # These two need Microsoft's C compiler, so their build scripts are skipped. Zig's will do for the others.
  for library in $(cargo metadata --locked --format-version 1 | grep -oE '"links":"(ring|mimalloc)[^"]*' | cut -d'"' -f4); do
    options+=(--config "target.$windows.$library.rustc-link-lib=[]")
  done
  export TARGET_CC="python -m ziglang cc -target x86_64-windows-gnu"
  export TARGET_AR="python -m ziglang lib"
  export CRATE_CC_NO_DEFAULTS=1

  cargo check --target "$windows" --bin wavetank "${options[@]}"
  echo "The Rust code passes cargo check for $windows."
}

case ${1:-} in
  macos) compile_for_macos ;;
  windows) check_for_windows ;;
  *) fail "usage: other-systems.sh macos|windows" ;;
esac
