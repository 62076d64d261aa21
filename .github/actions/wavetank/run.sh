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

# xargs reads quotes as a shell does, but runs nothing that is in them.
words=$(xargs printf '%s\n' <<< "${INPUT_ARGS:-}") || fail "The input 'args' has a quote that is not closed."
if [ -n "$words" ]; then
  while IFS= read -r word; do command+=("$word"); done <<< "$words"
fi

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
