#!/usr/bin/env bash
# Makes a small project in FOLDER, and lets a program write there whatever users commit or publish.
# With `windows`, paths are typed with backslashes and in upper case. With `crlf`, the project's files have CRLF.
#
# usage: write-files.sh PROGRAM FOLDER linux|windows lf|crlf
set -euo pipefail
program=$1
folder=$2
typing=$3
line_ends=$4
scripts=$(cd "$(dirname "$0")/../../scripts" && pwd)

# An existing path, as a user types it.
path() {
  local typed=$1
  if [ "$typing" = windows ]; then
    typed=${typed^^}
    typed=${typed//\//\\}
  fi
  echo "$typed"
}

write_environment() {
  mkdir -p "deploy/$1"
  cat > "deploy/$1/kustomization.yaml" << END
resources: [../base]
replicas: [{ name: web, count: $2 }]
configMapGenerator: [{ name: settings, files: [app.conf] }]
END
  echo "environment = $1" > "deploy/$1/app.conf"
}

make_project() {
  mkdir -p "$folder"/{deploy/base,"my course"/{lab,more}}
  cd "$folder"
  cp "$scripts"/lab/*.{rhai,snapshot,md} "my course/lab"
  cp "$scripts"/{what-if/{hpa-flapping,rolling-update-traffic},controllers/quotas}.rhai "my course/more"
  echo 'resources: [web.yaml]' > deploy/base/kustomization.yaml
  cat > deploy/base/web.yaml << END
apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec:
      containers: [{ name: web, image: "nginx:1.27", ports: [{ containerPort: 80 }] }]
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web }, ports: [{ port: 80 }] }
END
  write_environment prod 1
  write_environment staging 2
  [ "$line_ends" = lf ] || find . -type f -exec sed -i 's/$/\r/' {} +
}

# expect_code CODE ARGUMENT...
expect_code() {
  local code=0
  local output
  output=$("$program" "${@:2}" 2>&1 < /dev/null) || code=$?
  [ "$code" = "$1" ] || { printf 'error: wavetank %s has ended with %s\n%s\n' "${*:2}" "$code" "$output" >&2 && exit 1; }
}

make_project
expect_code 0 run "$(path "my course/lab/01-controller-loop.rhai")" --format transcript,trace,svg,png,csv,html
expect_code 0 run "$(path "my course/more/hpa-flapping.rhai")"
expect_code 0 test "$(path "my course/lab")"
expect_code 0 test "$(path "my course/more/rolling-update-traffic.rhai")" --update
expect_code 0 check "$(path deploy)" --only drain --out out/environments
expect_code 1 check "$(path deploy/prod)" --base "$(path deploy/staging)" --only drain --fail-on outage --out out/change
expect_code 0 book "$(path "my course/lab/2-controllers.md")" "$(path "my course/lab/4-scheduler.md")"
# A sweep logs its runs as they end, so only one job gives a fixed order.
sweep=(sweep "$(path "my course/more/quotas.rhai")" --set 'borrowing=false,true')
expect_code 0 "${sweep[@]}" --seeds 1..2 --jobs 1 --out out/seeds
expect_code 0 "${sweep[@]}" --compare
# Answers name files too. Standard error is not saved, because a slow run reports its progress there.
"$program" what-if "$(path deploy/staging)" apply -k "$(path deploy/prod)" --json > out/question.json < /dev/null
expect_code 0 new --tests-for "$(path deploy/prod)"

echo 'kind: [' > deploy/base/web.yaml
"$program" check "$(path deploy/prod)" > out/error.txt 2>&1 < /dev/null || true
