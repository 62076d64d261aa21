# shellcheck shell=bash
# What the scripts of this folder share. They run in the project's root, also with macOS's bash 3 and with Git Bash.

mkdir -p "${CARGO_TARGET_DIR:-target}"
CARGO_TARGET_DIR=$(cd "${CARGO_TARGET_DIR:-target}" && pwd)
export CARGO_TARGET_DIR
tools=$CARGO_TARGET_DIR/packaging-tools

scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT

# The oldest systems on which the packages run.
export GLIBC_VERSION=2.28
export MACOSX_DEPLOYMENT_TARGET=11.0

fail() {
  echo "error: $1" >&2
  exit 1
}

# Puts the programs of requirements.txt on the PATH.
use_python_tools() {
  local requirements=scenarios/packaging/requirements.txt
  local folder=$tools/python
  PATH=$folder/bin:$folder/Scripts:$PATH
  cmp -s "$requirements" "$folder/installed.txt" && return

  rm -rf "$folder"
  python3 -m venv "$folder"
  python -m pip install --quiet --disable-pip-version-check --requirement "$requirements" >&2
  cp "$requirements" "$folder/installed.txt"
}

# from_conda FOLDER PACKAGE...: installs packages of conda-forge into that folder of $tools, unless they are there.
from_conda() {
  local folder=$tools/$1
  shift
  [ "$(cat "$folder/installed.txt" 2> /dev/null)" = "$*" ] && return

  command -v micromamba > /dev/null || fail "micromamba is needed to install $*"
  rm -rf "$folder"
  micromamba create --quiet --yes --prefix "$folder" --override-channels --channel conda-forge "$@" >&2 ||
    fail "micromamba could not install $*"
  echo "$*" > "$folder/installed.txt"
}
