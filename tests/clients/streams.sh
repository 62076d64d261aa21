# Commands with input, terminals and ports, as a user types them. Each command must succeed; outputs are compared.
set -euo pipefail

says() { # says TEXT COMMAND…: the output has the text
    local text=$1 output
    shift
    output=$("$@" 2>&1) || { echo "FAILED: $*"; echo "$output"; exit 1; }
    [[ $output == *"$text"* ]] || { printf 'FAILED: %s\nwithout: %s\n%s\n' "$*" "$text" "$output"; exit 1; }
}
terminal() { python3 "$(dirname "$0")/terminal.py" "$@"; }

folder=$(mktemp -d)
trap 'kill $(jobs -p) 2> /dev/null || true; rm -r "$folder"' EXIT

kubectl create deployment web --image=nginx:1.25 > /dev/null
kubectl expose deployment web --port=8080 --target-port=80 > /dev/null
kubectl rollout status deployment/web --timeout=60s > /dev/null
pod=$(kubectl get pods -l app=web -o name)

# Input of any size, and its end.
head -c 3000000 /dev/urandom > "$folder/data"
kubectl exec -i "$pod" -c nginx -- cat < "$folder/data" | cmp - "$folder/data"
says "exit code 3" sh -c "echo 3 | kubectl exec -i $pod -- sh -c 'read code; exit \$code' || echo exit code \$?"
says "executable file not found" sh -c "kubectl exec $pod -- nothing || true"
# A reader that goes early ends the command.
[ "$(kubectl exec "$pod" -- yes 2> /dev/null | head -2)" = $'y\ny' ]

# Terminals.
says "42" terminal '# ' 'echo $((6*7))\r' '42' 'exit\r' -- kubectl exec -it "$pod" -- bash
says "^C" terminal '# ' 'sleep 1000\r' 'sleep 1000' '\x03' '# ' 'true\r' '# ' '\x04' -- kubectl exec -it "$pod" -- sh
says 'pod "shell" deleted' terminal '/ # ' 'hostname\r' '/ # ' 'exit\r' -- \
    kubectl run shell -it --rm --restart=Never --image=busybox:1.36 -- sh
says "HELLO" sh -c "echo hello | kubectl run upper -i --rm --restart=Never --image=busybox:1.36 -- tr a-z A-Z"
says "nginx" terminal '/ # ' 'wget -qO- localhost\r' '</html>' 'exit\r' -- kubectl debug -it "$pod" --image=busybox:1.36

says "42" terminal '# ' 'yes\r' 'y' '\x03' '# ' 'echo $((6*7)); exit 0\r' -- kubectl exec -it "$pod" -- sh

# As older clients do it.
export KUBECTL_REMOTE_COMMAND_WEBSOCKETS=false KUBECTL_PORT_FORWARD_WEBSOCKETS=false
kubectl exec -i "$pod" -c nginx -- cat < "$folder/data" | cmp - "$folder/data"
says "42" terminal '# ' 'echo $((6*7))\r' '42' 'exit\r' -- kubectl exec -it "$pod" -- bash
unset KUBECTL_REMOTE_COMMAND_WEBSOCKETS

# Files.
says "" kubectl cp "$folder/data" "${pod#pod/}:/tmp/data"
says "" kubectl cp "${pod#pod/}:/tmp/data" "$folder/again"
cmp "$folder/data" "$folder/again"

# Ports.
forward() { # forward TARGET PORTS: listens when this returns
    rm -f "$folder/forward"
    kubectl port-forward "$@" > "$folder/forward" 2>&1 &
    for _ in $(seq 100); do grep -qs "Forwarding from" "$folder/forward" && return; sleep 0.1; done
    echo "FAILED: kubectl port-forward $*"
    cat "$folder/forward"
    exit 1
}
for target in "$pod 18080:80" "service/web 18081:8080" "deployment/web 18082:80"; do
    forward $target
    port=${target#* }
    says "Welcome to nginx!" curl -sS "http://localhost:${port%:*}/" "http://localhost:${port%:*}/index.html"
done
says "404 Not Found" curl -sS http://localhost:18080/none
unset KUBECTL_PORT_FORWARD_WEBSOCKETS
forward "$pod" 18083:81
curl -s http://localhost:18083/ && { echo "FAILED: port 81 answers"; exit 1; }
for _ in $(seq 100); do grep -q "connection refused" "$folder/forward" && break; sleep 0.1; done
says "connection refused" cat "$folder/forward"

# Through the API server.
says "Welcome to nginx!" kubectl get --raw /api/v1/namespaces/default/services/web:8080/proxy/
proxied=/api/v1/namespaces/default
says "dial tcp" sh -c "kubectl get --raw $proxied/pods/${pod#pod/}:81/proxy/ || true"
says "no service port 1 found" sh -c "kubectl get --raw $proxied/services/web:1/proxy/ || true"
kubectl proxy --port=18084 > /dev/null &
for _ in $(seq 100); do curl -s http://localhost:18084/version > /dev/null && break; sleep 0.1; done
says "Welcome to nginx!" curl -sSL "http://localhost:18084/api/v1/namespaces/default/${pod/pod/pods}/proxy"

kubectl delete deployment,service web > /dev/null
