#!/usr/bin/env bash
# Three hosts, which are network namespaces at one bridge, find each other by
# multicast. A fourth with another cluster name stays alone.
. "$(dirname "$0")/lib.sh"

ip link add lan type bridge
ip link set lan up
for i in {1..4}; do
  name=${names[$((i - 1))]} cluster=web
  [ "$i" != 4 ] || cluster=other
  unshare -n sleep 600 & # holds the namespace
  host=$!
  disown
  pids+=("$host")
  until [ "$(readlink "/proc/$host/ns/net")" != "$(readlink /proc/self/ns/net)" ]; do sleep 0.01; done
  ip link add "host$i" type veth peer name eth0 netns "$host"
  ip link set "host$i" master lan up
  nsenter -t "$host" -n ip link set lo up
  nsenter -t "$host" -n ip link set eth0 up
  nsenter -t "$host" -n ip addr add "10.0.0.$i/24" dev eth0
  nsenter -t "$host" -n ip route add default via 10.0.0.254
  nsenter -t "$host" -n setsid "$work/swim" agent -preset lan -seeds lan -cluster "$cluster" -name "$name" \
    -socket "$work/$name.sock" 2>"$work/$name.log" &
  pids+=($!)
  disown
done
lists() { [ "$(swim "$1" members -state alive -format '{{.Name}}' | tr '\n' ' ')" = "$2" ]; }
for name in ada bob cora; do eventually 30 lists $name "ada bob cora "; done
eventually 30 swim cora doctor
echo "\$ swim members"
swim cora members -format '{{.Name}} {{.Addr}} {{.State}}'
lists dan "dan " || fail "a member of another cluster was found"
nsenter -t "$host" -n go test ./seeds -count=1 -run TestLAN -multicast >"$work/last" || fail "$(cat "$work/last")"
