#!/usr/bin/env bash
# Checks the types of the pages' scripts with tsc, and lints them with eslint. tsconfig.json names the files; a new one is
# checked without being named.
set -euo pipefail
cd "$(dirname "$0")"

if ! command -v npm >/dev/null; then
  echo "error: tests/javascript/run.sh needs Node.js 26 or newer, with npm" >&2
  exit 1
fi

npm ci --engine-strict --loglevel error --no-audit --no-fund
node_modules/.bin/tsc --project .
cd ../..
tests/javascript/node_modules/.bin/eslint --config tests/javascript/eslint.config.js --max-warnings 0 reports scenarios \
  --no-error-on-unmatched-pattern
