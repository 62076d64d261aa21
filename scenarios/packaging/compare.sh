#!/usr/bin/env bash
# Checks that a program for another system has the fingerprints of the Linux program, writes the same files, and can
# serve, watch and be interrupted. OTHER is a script that starts the program under its emulator.
#
# usage: compare.sh LINUX OTHER windows|arm
set -euo pipefail
usage="usage: compare.sh LINUX OTHER windows|arm"
linux=$(realpath "${1:?$usage}")
other=$(realpath "${2:?$usage}")
system=${3:?$usage}
cd "$(dirname "$0")/../.."
source scenarios/packaging/common.sh

compare_fingerprints() {
  scenarios/packaging/fingerprints.sh "$linux" > "$scratch/linux.txt"
  scenarios/packaging/fingerprints.sh "$other" > "$scratch/other.txt"
  diff "$scratch/linux.txt" "$scratch/other.txt" || fail "these fingerprints differ"
  echo "$(wc -l < "$scratch/other.txt") fingerprints are the same."
}

# compare_files linux|windows lf|crlf: the two programs get equal projects in different folders.
compare_files() {
  local expected=$scratch/$2-on-linux/project
  local found="$scratch/$2 on $system/project"
  scenarios/packaging/write-files.sh "$linux" "$expected" linux "$2"
  scenarios/packaging/write-files.sh "$other" "$found" "$1" "$2"
  diff --recursive "$expected" "$found" | cut -c1-200 || fail "these files differ"
  echo "$(find "$found" -type f | wc -l) files of a project with ${2^^} are the same."
}

compare_fingerprints
if [ "$system" = windows ]; then
  compare_files windows lf
  compare_files windows crlf
else
  compare_files linux lf
fi
scenarios/packaging/try-live.sh "$other" "$system"
