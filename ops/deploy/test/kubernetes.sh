#!/usr/bin/env bash
# A Kubernetes API server accepts the manifests, and three agents with the arguments
# in swim.yaml find each other by the name of the Service. No pod is started.
. "$(dirname "$0")/lib.sh"
for tool in etcd kube-apiserver kubectl openssl curl; do
  command -v "$tool" >/dev/null || { echo "skipped: no $tool"; exit 0; }
done

ip addr add 10.0.0.1/32 dev lo # the server does not announce a loopback address
etcd --data-dir "$work/etcd" >"$work/etcd.log" 2>&1 &
pids+=($!)
disown
openssl genrsa -out "$work/key" 2048 2>/dev/null
echo 'secret,admin,admin,system:masters' >"$work/tokens"
kube-apiserver --etcd-servers=http://127.0.0.1:2379 --cert-dir="$work/certificates" --advertise-address=10.0.0.1 \
  --service-account-key-file="$work/key" --service-account-signing-key-file="$work/key" \
  --service-account-issuer=https://swim.test --token-auth-file="$work/tokens" >"$work/api.log" 2>&1 &
pids+=($!)
disown
api() { kubectl --server=https://127.0.0.1:6443 --token=secret --insecure-skip-tls-verify "$@"; }
eventually 90 api get namespace default
api version | grep Server
for file in ops/deploy/kubernetes/*.yaml; do
  echo "\$ kubectl apply --dry-run=server --validate=strict -f $(basename "$file")"
  api apply --dry-run=server --validate=strict -f "$file"
done

# The same for a node as the kubelet starts it, except for its port, which it cannot share here.
"$work/swim" keys generate >"$work/keys"
chmod 440 "$work/keys"
arguments=$(grep -o 'args: \[.*\]' ops/deploy/kubernetes/swim.yaml | sed 's/^args: \[//; s/\]$//; s/[",]//g')
echo
echo "\$ swim $arguments"
for i in {1..3}; do echo "127.0.0.$i swim.default.svc"; done >"$work/hosts"
mount --bind "$work/hosts" /etc/hosts
for i in {1..3}; do
  read -ra args < <(sed "s|\$(POD)|swim-$i|; s|\$(IP)|127.0.0.$i|; s|\$(NAMESPACE)|default|; s|/keys/swim|$work/keys|; s|-http=|-http=127.0.0.$i|" <<<"$arguments")
  "$work/swim" "${args[@]}" -bind "127.0.0.$i:7946" -socket "$work/swim-$i.sock" 2>"$work/swim-$i.log" &
  pids+=($!)
  disown
done
eventually 30 curl -fsS http://127.0.0.3:7980/readyz
eventually 30 swim swim-3 doctor
cat "$work/last"
