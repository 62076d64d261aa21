#!/usr/bin/env bash
# On Linux for x86-64, builds the program for another system, and compares it with the Linux program under an emulator.
# For macOS it only compiles the Rust code. See docs/internals/packaging.md.
#
# usage: other-systems.sh windows|arm|macos
# WAVETANK names the Linux program, instead of that of `cargo test`.
set -euo pipefail
cd "$(dirname "$0")/../.."
source scenarios/packaging/common.sh

build=$CARGO_TARGET_DIR/other-systems
# conda-forge's compiler is older than the workspace's `rust-version`.
options=(--locked --ignore-rust-version --quiet --package wavetank --target-dir "$build")
# It starts the program under its emulator.
launcher=$scratch/wavetank

from_debian() {
  dpkg --status "$@" > /dev/null 2>&1 && return
  local sudo
  sudo=$([ "$(id -u)" = 0 ] || echo sudo)
  $sudo apt-get update -qq
  $sudo apt-get install -qq --yes --no-install-recommends "$@"
}

# cross_compile COMMAND ARGUMENT...: runs cargo with a compiler that has the standard library's source, and that for macOS.
cross_compile() (
  from_conda rust rust=1.96 rust-src=1.96 rust-std-aarch64-apple-darwin=1.96
  PATH=$tools/rust/bin:$PATH RUSTFLAGS="-D warnings" CARGO_INCREMENTAL=0 cargo "$1" "${options[@]}" "${@:2}"
)

# build_program TARGET FLAG...: conda-forge has no standard library for these targets, so cargo builds it, which only a
# nightly compiler would allow. The flags are for the last call of rustc.
build_program() {
  local crate
  local levels=()
  # The standard library is optimised, as it is in the programs that users run.
  for crate in core alloc std compiler_builtins; do levels+=(--config "profile.dev.package.$crate.opt-level=3"); done
  RUSTC_BOOTSTRAP=1 cross_compile rustc -Zbuild-std "${levels[@]}" --bin wavetank --target "$1" -- "${@:2}"
}

# In Wine 8, `signal` takes the request for the current handler (SIG_GET) for a new handler, so Ctrl-C would crash.
compile_signal_wrapper() {
  x86_64-w64-mingw32-gcc -x c -c -o "$1" - << 'END'
void *__real_signal(int, void *);
void *__wrap_signal(int number, void *handler) {
  void *old = __real_signal(number, handler);
  if (handler == (void *)2) __real_signal(number, old);
  return old;
}
END
}

write_launcher() {
  printf '#!/usr/bin/env bash\nexec %s "$@"\n' "${*@Q}" > "$launcher"
  chmod +x "$launcher"
}

compare_with_linux() {
  [ -n "${WAVETANK:-}" ] || cargo build --quiet --bin wavetank
  scenarios/packaging/compare.sh "${WAVETANK:-$CARGO_TARGET_DIR/debug/wavetank}" "$launcher" "$1"
}

run_for_windows() {
  local target=x86_64-pc-windows-gnu
  from_debian gcc-mingw-w64-x86-64 wine wine64
  mkdir -p "$build"
  compile_signal_wrapper "$build/signal.o"
  build_program "$target" "-Clink-arg=$build/signal.o" -Clink-arg=-Wl,--wrap=signal -Clink-arg=-lmsvcrt

  # Rust's standard library gets random numbers from a DLL that Wine 8 lacks.
  printf 'EXPORTS\nProcessPrng = advapi32.SystemFunction036\n' > "$scratch/random.def"
  x86_64-w64-mingw32-gcc -shared "$scratch/random.def" -o "$build/$target/debug/bcryptprimitives.dll"

  # Without the overrides, Wine would download .NET and a browser.
  export WINEPREFIX=$tools/wine WINEDEBUG=-all WINEDLLOVERRIDES='mscoree,mshtml=' LANG=C.UTF-8
  trap 'wineserver --kill || true; rm -rf "$scratch"' EXIT
  mkdir -p "$WINEPREFIX"
  wineserver --persistent
  winecfg -v win10 > /dev/null 2>&1
  write_launcher wine "$build/$target/debug/wavetank.exe"
  compare_with_linux windows
}

run_for_arm() {
  local target=aarch64-unknown-linux-gnu
  from_debian gcc-aarch64-linux-gnu libc6-dev-arm64-cross qemu-user
  CARGO_TARGET_AARCH64_UNKNOWN_LINUX_GNU_LINKER=aarch64-linux-gnu-gcc build_program "$target"
  write_launcher qemu-aarch64 -L /usr/aarch64-linux-gnu "$build/$target/debug/wavetank"
  compare_with_linux arm
}

compile_for_macos() {
  local target=aarch64-apple-darwin
  use_python_tools
  # The allocator's C code needs Apple's headers, so its build script is skipped.
  cross_compile zigbuild --lib --target "$target" --config "target.$target.mimalloc.rustc-link-lib=[]"
  echo "The Rust code compiles for $target."
}

case ${1:-} in
  windows) run_for_windows ;;
  arm) run_for_arm ;;
  macos) compile_for_macos ;;
  *) fail "usage: other-systems.sh windows|arm|macos" ;;
esac
