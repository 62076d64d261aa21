#!/usr/bin/env bash
# Checks the types of the pages' scripts with tsc, and lints them with eslint. tsconfig.json names the files; a new one is
# checked without being named. With --install, Debian's npm is installed if there is none.
set -euo pipefail
cd "$(dirname "$0")"

if ! command -v npm >/dev/null; then
  if [ "${1:-}" != --install ]; then
    echo "NOT RUN: tests/javascript/run.sh needs Node.js 20.19 or newer with npm; --install installs Debian's" >&2
    exit
  fi
  sudo=$([ "$(id -u)" = 0 ] || echo sudo)
  $sudo apt-get update -q && $sudo apt-get install -q -y --no-install-recommends npm
fi

npm ci --silent
node_modules/.bin/tsc --project .
cd ../..
tests/javascript/node_modules/.bin/eslint --config tests/javascript/eslint.config.js --max-warnings 0 reports scenarios \
  --no-error-on-unmatched-pattern
