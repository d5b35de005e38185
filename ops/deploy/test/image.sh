#!/usr/bin/env bash
# Imitates the pods of swim.yaml without a container engine. The binary comes from
# the Dockerfile's build command. Each pod has a read-only root with the files of its
# COPY lines and the manifest's mounts, the Dockerfile's user, the manifest's
# arguments, and namespaces of its own. The image itself is not built.
skip() { echo "!!! SKIPPED: the pods of the manifest. $*"; exit 0; }
if [ "${SWIM_NAMESPACE:-}" != 1 ]; then
  [ "$(id -u)" = 0 ] || skip "Only root can run a program as another user."
  for tool in ip curl unshare nsenter setpriv chroot; do command -v $tool >/dev/null || skip "Install $tool."; done
  unshare -nmpf --mount-proc sh -c 'mount -t tmpfs t /tmp && ip link add pods type bridge && ip link add pod0 type veth &&
    chroot --userspec=65532:65532 / true' 2>/dev/null || skip "This system lacks namespaces, bridges, veth or other users."
  # The end of this script, as process 1, ends all agents.
  SWIM_NAMESPACE=1 exec unshare -nmp --kill-child --mount-proc "$0" "$@"
fi
own_build=1
. "$(dirname "$0")/lib.sh"
umask 022
mount -t tmpfs -o mode=755 pods "$work" # one umount then removes all mounts
trap 'umount -l "$work"; cleanup' EXIT
fail() { tail -n 20 "$work"/*.log 2>/dev/null || true; echo "FAILED: $*"; exit 1; }

dockerfile=ops/deploy/Dockerfile manifest=ops/deploy/kubernetes/swim.yaml
instruction() { sed -n "s/^$1 //p" $dockerfile; }
# field NAME prints a scalar of the manifest, and list NAME the words of a list.
field() { sed -n "s/.*[ {]$1: \([^,}]*\).*/\1/p" $manifest; }
list() { sed -n "s/^ *$1: \[\(.*\)\]$/\1/p" $manifest | sed 's/"//g; s/, / /g'; }
user=$(instruction USER) group=$(field fsGroup) port=$(sed -n 's/.*name: http, containerPort: \([0-9]*\).*/\1/p' $manifest)
mapfile -t environment < <(instruction ENV)

mkdir "$work/out" "$work/image"
instruction RUN | grep /out/ | sed "s|/out/|$work/out/|g" | sh -e
while read -ra words; do
  to=$work/image${words[-1]}
  mkdir -p "$(dirname "$to")"
  cp -R "$work${words[-2]}" "$to"
  [[ ${words[0]} != --chown=* ]] || chown -R "${words[0]#*=}" "$to"
done < <(instruction "COPY --from=build")
key=$("$work/out/swim" keys generate)

# volume NAME FOLDER mounts a volume of the manifest, with the kubelet's owners,
# modes and links.
volume() {
  case $(grep -E "name: $1, (secret|emptyDir)" $manifest) in
  *emptyDir*) mount -t tmpfs -o "mode=3777,gid=${group:-0}" "$1" "$2" ;;
  *secret*)
    mount -t tmpfs "$1" "$2"
    mkdir "$2/..1"
    install -m "$(field defaultMode)" -g "${group:-0}" /dev/stdin "$2/..1/swim" <<<"$key"
    ln -s ..1 "$2/..data"
    ln -s ..data/swim "$2/swim"
    mount -o remount,ro "$2"
    ;;
  *) fail "the volume $1 is neither a secret nor an emptyDir" ;;
  esac
}

# create NUMBER makes the root and the network of a pod, which has the address
# 10.0.0.1NUMBER.
declare -A network
create() {
  local root=$work/swim-$1 name path
  mkdir "$root"
  mount -t tmpfs -o mode=755 root "$root"
  cp -a "$work/image/." "$root"
  mkdir -p "$root/etc"
  printf '10.0.0.1%d swim.default.svc\n' 0 1 2 >"$root/etc/hosts" # in place of the DNS records of the Service
  while read -r name path; do
    mkdir -p "$root$path"
    volume "$name" "$root$path"
  done < <(sed -n 's/.*{name: \([a-z]*\), mountPath: \([^,}]*\).*/\1 \2/p' $manifest)
  mount -o remount,ro "$root"

  network[$1]=$work/net-$1
  touch "${network[$1]}"
  unshare --net="${network[$1]}" ip link set lo up
  ip link add "pod$1" master pods up type veth peer name eth0 netns "${network[$1]}"
  nsenter --net="${network[$1]}" sh -ec "ip addr add 10.0.0.1$1/24 dev eth0; ip link set eth0 up"
}

# enter NUMBER [WRAPPER] sets the array "pod" to a command that runs its arguments
# in a pod.
enter() {
  pod=(nsenter --net="${network[$1]}" "${@:2}" setpriv --no-new-privs env -i "${environment[@]}"
    "$(command -v chroot)" --userspec="$user" --groups="$group" "$work/swim-$1")
}
kubectl_exec() { enter "$1" && "${pod[@]}" "${@:2}"; }
show() { echo "\$ kubectl exec swim-$1 -- ${*:2}"; eventually 60 kubectl_exec "$@"; cat "$work/last"; }
get() { curl -fsS --noproxy '*' --max-time 5 "http://10.0.0.1$1:$port$2" "${@:3}"; }
lists() { [ "$(kubectl_exec "$1" swim members -state "$2" -format '{{.Name}}' | xargs)" = "$3" ]; }

ip link add pods up type bridge
ip addr add 10.0.0.1/24 dev pods
for i in 0 1 2; do create $i; done
for i in 0 1 2; do
  read -ra words < <(echo "$(list command) $(list args)" | sed "s/\$(POD)/swim-$i/; s/\$(IP)/10.0.0.1$i/g; s/\$(NAMESPACE)/default/")
  enter $i unshare --pid --fork # as process 1, which ignores signals without a handler
  "${pod[@]}" "${words[@]}" >"$work/swim-$i.log" 2>&1 &
  pid[$i]=$!
done
echo "the files of a pod: $(cd "$work/swim-0" && find . ! -type d ! -path '*/..*' ! -path './run/*' | cut -c2- | sort | xargs)"

for i in 0 1 2; do
  for path in $(field path); do eventually 60 get $i "$path"; done
  eventually 60 lists $i alive "swim-0 swim-1 swim-2"
  ! get $i /v1/members -H 'Host: foreign.example' >/dev/null 2>&1 || fail "swim-$i answers a foreign Host"
  get $i /metrics >"$work/metrics"
  grep -qx 'swim_members{state="alive"} 3' "$work/metrics" || fail "swim-$i has other metrics"
done
echo "each pod answers at $(field path | sort -u | xargs) /metrics"
agent=$(grep -lsx "PPid:.${pid[2]}" /proc/[0-9]*/status | cut -d/ -f3 || true) # other processes end meanwhile
uid=$(awk '/^Uid:/ {print $3}' "/proc/$agent/status")
[ "$uid" != 0 ] || fail "the agent runs as root"
echo "the agents run as user $uid"
show 0 swim members -format '{{.Name}} {{.Addr}} {{.State}}'
show 1 swim doctor
show 1 swim keys reload

kill -TERM "$agent"
eventually 60 lists 0 left swim-2
eventually 60 test ! -e "/proc/$agent"
wait "${pid[2]}" || fail "exit status $? after SIGTERM"
echo "after SIGTERM, swim-2 has left, with exit status 0"
