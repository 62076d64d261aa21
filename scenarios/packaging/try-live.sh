#!/usr/bin/env bash
# Tries what takes real time with a program under an emulator: serve with kubectl, Ctrl-C, and --watch.
#
# usage: try-live.sh PROGRAM windows|arm
set -euo pipefail
program=$1
system=$2
cd "$(dirname "$0")/../.."
source scenarios/packaging/common.sh
from_conda kubectl kubernetes-client
cd "$scratch"

# Starts the program in a terminal, which Wine needs for Ctrl-C. Descriptor 3 is the keyboard.
start_in_terminal() {
  rm -f keyboard
  mkfifo keyboard
  : > screen
  # A background job of a script would otherwise ignore SIGINT.
  set -m
  SHELL=$BASH timeout 600 script --quiet --return --flush --command "stty cols 200 rows 50; exec ${program@Q} ${*@Q}" screen \
    < keyboard > /dev/null &
  terminal=$!
  set +m
  exec 3> keyboard
}

# wait_until WHAT COMMAND...
wait_until() {
  for _ in {1..600}; do
    "${@:2}" && return
    sleep 0.5
  done
  cat screen
  fail "$1"
}

# press_ctrl_c CODE
press_ctrl_c() {
  local code=0
  printf '\003' >&3
  wait "$terminal" || code=$?
  exec 3>&-
  [ "$code" = "$1" ] || { cat screen && fail "after Ctrl-C, the exit code is $code instead of $1"; }
}

try_serve() {
  local kubectl=("$tools/kubectl/bin/kubectl" --kubeconfig wavetank.kubeconfig --cache-dir cache)
  start_in_terminal serve
  wait_until "serve has not started" grep -q 'Ctrl-C' screen
  [ "$system" != windows ] || grep -q 'env:KUBECONFIG' screen || fail "serve prints no command for PowerShell"
  "${kubectl[@]}" create deployment web --image=nginx --replicas=2 > /dev/null
  "${kubectl[@]}" rollout status deployment/web --timeout=5m > /dev/null
  press_ctrl_c 0
  [ ! -e wavetank.kubeconfig ] || fail "serve has left its kubeconfig"
  echo "kubectl works against serve, and Ctrl-C ends it."
}

try_interrupt() {
  echo 'cluster(); print("begun"); run_for("9000h");' > long.rhai
  start_in_terminal run long.rhai --until 9999h --format transcript
  wait_until "the run has not begun" grep -q begun screen
  press_ctrl_c 130
  grep -q begun out/long/transcript.txt || fail "the interrupted run has no transcript"
  echo "Ctrl-C ends a run, which still writes its files."
}

try_watch() {
  echo 'cluster(); print("first");' > edited.rhai
  start_in_terminal run edited.rhai --watch --format transcript
  wait_until "the first pass has not ended" grep -qs first out/edited/transcript.txt
  echo 'cluster(); print("second");' > edited.rhai
  wait_until "--watch has missed the edit" grep -qs second out/edited/transcript.txt
  press_ctrl_c 130
  echo "--watch runs an edited script again."
}

try_serve
try_interrupt
# --watch starts its own program again, and qemu-user leaves that to the kernel, which does not know ARM programs.
[ "$system" = arm ] || try_watch
