#!/usr/bin/env bash
# Runs a sweep on a real Slurm on this machine. Meanwhile a node is lost, the controller is restarted and two parts are
# killed. The merged files must be those of an undisturbed sweep, byte for byte.
#
# With --install, Debian's slurm-wlm and munge are installed if they are missing. Variables: RUNS, the number of runs;
# WAVETANK, the program, if not that of `cargo test`; KEEP, a folder for Slurm's log files.
set -euo pipefail
tests=$(cd "$(dirname "$0")" && pwd)
PATH=$PATH:/usr/sbin:/sbin

missing() {
  for program in munged slurmctld slurmd sbatch; do command -v "$program" >/dev/null || return 0; done
  return 1
}
if [ "${1:-}" = --install ] && missing; then
  sudo=$([ "$(id -u)" = 0 ] || echo sudo)
  $sudo apt-get update -q && $sudo apt-get install -q -y --no-install-recommends slurm-wlm munge
fi
if missing; then
  echo "NOT RUN: tests/slurm/run.sh needs Slurm and munge; --install installs Debian's" >&2
  [ "${1:-}" != --install ]
  exit
fi

if [ -z "${WAVETANK:-}" ]; then
  # Built as by `cargo test`, which then need not build it again.
  (cd "$tests/../.." && cargo build -q --workspace --bin wavetank)
  WAVETANK=$(cd "$tests/../.." && cd "${CARGO_TARGET_DIR:-target}" && pwd)/debug/wavetank
fi
WAVETANK=$(realpath "$WAVETANK")
runs=${RUNS:-1200}

dir=$(mktemp -d)
. "$tests/cluster.sh"
trap 'stop_slurm; [ -z "${KEEP:-}" ] || cp "$dir"/*.log "$KEEP"; rm -rf "$dir"' EXIT

# Text that a shell could change on its way to the tasks.
lab="$dir/it's \$HOME \"and\" more"
text=$(printf 'a "b" $HOME \\ %%A `c`\n'"it's")
mkdir "$lab"
cp "$tests/lab.rhai" "$lab/my lab.rhai"
cd "$lab"
sweep() {
  "$WAVETANK" sweep "my lab.rhai" --set "text=$text" --vary profile=laptop,production --seeds "1..$((runs / 2))" "$@"
}
fail() {
  echo "FAILED: $1" >&2
  tail -n 20 "$dir"/slurmctld.log "$lab"/disturbed/slurm/*.log >&2 || true
  exit 1
}
stored() { cat disturbed/results/*.jsonl 2>/dev/null | wc -l; }
has_stored() { [ "$(stored)" -ge "$1" ]; }
kill_part() {
  local part
  part=$(with_variable SLURM_JOB_NAME=disturbed | head -n 1)
  [ -n "$part" ] && kill -9 "$part" 2>/dev/null
}
is_idle() { squeue -h > "$dir/queue" && [ ! -s "$dir/queue" ]; }

echo "undisturbed, without Slurm"
code=0
sweep --out undisturbed > undisturbed.log || code=$?
[ "$code" = 1 ] || fail "exit code $code; an expectation fails in some runs, so it is 1"

echo "on Slurm"
start_slurm
sweep --out disturbed --on slurm --tasks 6 --time-limit 10m --sbatch --nice=1
wait_until 300 "a fifth of the runs is stored" has_stored $((runs / 5))

echo "node-2 is lost after $(stored) runs, and the controller restarts"
lose_node node-2
kill "$(cat "$dir/slurmctld.pid")"
wait_until 20 "the controller stops" eval '! scontrol ping | grep -q UP'
start_controller

for part in 1 2; do
  wait_until 300 "more runs are stored" has_stored $((runs * (2 * part + 1) / 7))
  echo "a part is killed after $(stored) runs"
  wait_until 60 "a part runs" kill_part
done
wait_until 600 "all jobs end" is_idle
grep -q 'requeue.*node-2' "$dir/slurmctld.log" || fail "the part of the lost node was not started again"
grep -q 'missing: ' disturbed/slurm/merge.log || fail "the report does not name the missing runs"

echo "the same command goes on"
code=0
sweep --out disturbed --on slurm --tasks 6 --wait > disturbed.log || code=$?
[ "$code" = 1 ] || fail "exit code $code after the same command again"
diff -r --exclude=results --exclude=slurm --exclude=.wavetank-files.json undisturbed disturbed || fail "the merged files differ"
echo "ok  $runs runs, a lost node, a restarted controller and two killed parts: the files are the same"
