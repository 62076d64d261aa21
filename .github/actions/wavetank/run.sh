#!/usr/bin/env bash
# The step of action.yml: installs the wheel, runs the command, and names its reports.
set -euo pipefail

fail() {
  echo "::error title=wavetank::$1"
  exit 2
}

out=${INPUT_OUT:-out/$INPUT_COMMAND}
case $INPUT_COMMAND in
  check)
    command=(check --out "$out")
    reports=("markdown=$out/check.md" "sarif=$out/check.sarif")
    ;;
  test)
    command=(test --report github --report junit --output "$out/junit.xml")
    reports=("junit=$out/junit.xml")
    ;;
  *) fail "The input 'command' must be check or test." ;;
esac

# Sets `words`. xargs reads quotes as a shell does, but runs nothing that is in them.
split_words() {
  local lines word
  lines=$(xargs printf '%s\n' <<< "$2") || fail "The input '$1' has a quote that is not closed."
  words=()
  [ -z "$lines" ] || while IFS= read -r word; do words+=("$word"); done <<< "$lines"
}

split_words args "${INPUT_ARGS:-}"
command+=(${words[@]+"${words[@]}"})
split_words fetch-args "${INPUT_FETCH_ARGS:-}"
fetch=(fetch ${words[@]+"${words[@]}"})
for place in "${!command[@]}"; do
  case ${command[place]} in
    --base) base=${command[place + 1]:-} ;;
    --base=*) base=${command[place]#*=} ;;
  esac
done
[ -z "${base:-}" ] || fetch+=("--base=$base")

if [ -n "${INPUT_WHEEL:-}" ]; then
  export PIPX_HOME=$RUNNER_TEMP/wavetank
  export PIPX_BIN_DIR=$PIPX_HOME/bin
  export PIPX_MAN_DIR=$PIPX_HOME/man
  export PIPX_COMPLETION_DIR=$PIPX_HOME/share
  mkdir -p "$PIPX_BIN_DIR"
  # On Windows, the folder's own spelling has a colon.
  PATH=$(cd "$PIPX_BIN_DIR" && pwd):$PATH
  pipx install --quiet --force "$INPUT_WHEEL" || fail "The wheel could not be installed."
  echo "$PIPX_BIN_DIR" >> "$GITHUB_PATH"
fi
command -v wavetank > /dev/null || fail "wavetank is not on the PATH. Set the input 'wheel' to the path or URL of its wheel."

# A pull request may have put a symlink in the place of the default folder.
if [ -z "${INPUT_OUT:-}" ] && { [ -L out ] || [ -L "$out" ]; }; then
  fail "The folder $out is behind a symlink. Remove that, or set the input 'out'."
fi

# What cannot be downloaded is not judged, and the report says so.
if [ "$INPUT_COMMAND" = check ] && [ "${INPUT_FETCH:-true}" = true ]; then
  wavetank "${fetch[@]}" || echo "::warning title=wavetank::Some charts or remote bases could not be downloaded."
fi

# The report of an earlier step must not stand for a run that ends with an error.
mkdir -p "$out"
rm -f "${reports[@]#*=}"

code=0
wavetank "${command[@]}" || code=$?

echo "exit-code=$code" >> "$GITHUB_OUTPUT"
for report in "${reports[@]}"; do
  [ -f "${report#*=}" ] || continue
  echo "$report" >> "$GITHUB_OUTPUT"
  [[ $report != markdown=* ]] || cat "${report#*=}" >> "$GITHUB_STEP_SUMMARY"
done
exit "$code"
