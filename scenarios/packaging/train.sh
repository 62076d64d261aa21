#!/usr/bin/env bash
# Makes the profile with which the packages are optimised: it builds a program that counts its branches, and runs it.
#
# usage: train.sh FILE
# LLVM_PROFDATA names the program llvm-profdata, instead of that of rustup or conda-forge.
set -euo pipefail
profile=$(cd "$(dirname "${1:?usage: train.sh FILE}")" && pwd)/${1##*/}
cd "$(dirname "$0")/../.."
source scenarios/packaging/common.sh

# The format of profiles changes with LLVM, so the tool must have the compiler's version.
find_profdata() {
  local folder
  local version
  folder=$(rustc --print sysroot)/lib/rustlib/$(rustc -vV | sed -n 's/^host: //p')/bin
  version=$(rustc -vV | sed -n 's/^LLVM version: \([0-9]*\).*/\1/p')
  if [ ! -x "$folder/llvm-profdata" ]; then
    (from_conda llvm "llvm-tools=$version") ||
      fail "llvm-profdata $version is missing; run 'rustup component add llvm-tools', or set LLVM_PROFDATA to its path"
    folder=$tools/llvm/bin
  fi
  echo "$folder/llvm-profdata"
}

# The larger benchmarks are left out, so that they can show what the optimisation gains.
run_workloads() {
  local workload
  cp -R scripts/{controllers,lab,what-if} "$scratch"
  cd "$scratch"
  "$program" test --jobs 1 controllers lab what-if
  "$program" run lab/01-controller-loop.rhai
  for workload in rollout-100 service quiet-hour quiet-etcd faults check-5 services-18 change-3; do
    "$program" bench "$workload"
  done

  echo arrival,duration,nvidia.com/gpu > controllers/jobs.csv
  seq 1500 | awk '{ print $1 "," 60 + $1 * 37 % 540 "," 1 + $1 % 2 }' >> controllers/jobs.csv
  "$program" run controllers/all-or-nothing.rhai --until 100h \
    --set file=jobs.csv --set nodes=10 --set only_scheduler=true --set admission=false
}

profdata=${LLVM_PROFDATA:-$(find_profdata)}
program=$(scenarios/packaging/program.sh -Cprofile-generate)
counts=$scratch/counts
mkdir "$counts"
(LLVM_PROFILE_FILE=$counts/%m.profraw run_workloads) > /dev/null
"$profdata" merge --output "$profile" "$counts"
