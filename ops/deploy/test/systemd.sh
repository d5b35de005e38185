#!/usr/bin/env bash
# Boots systemd in a container that has the programs of this machine and our unit:
# the agent starts with all restrictions, keeps a rotated key over a restart, and is
# started again when it hangs. This takes about a minute.
set -euo pipefail
[ "$(id -u)" = 0 ] || { echo "skipped: not root"; exit 0; }
command -v systemd-nspawn >/dev/null || { echo "skipped: no systemd-nspawn"; exit 0; }
cd "$(dirname "$0")/../../.."
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

root=$work/root units=$work/root/etc/systemd/system
mkdir -p "$work/bin" "$root"/{usr,run,proc,sys,dev,tmp,root,var/lib,etc/swim} "$units"
for folder in bin sbin lib lib64; do ln -s usr/$folder "$root/$folder"; done
cp /etc/passwd /etc/group /etc/nsswitch.conf "$root/etc/"
echo ID=test >"$root/etc/os-release"
tr -d - </proc/sys/kernel/random/uuid >"$root/etc/machine-id"
for unit in systemd-firstboot systemd-networkd systemd-networkd-wait-online nftables; do ln -s /dev/null "$units/$unit.service"; done

CGO_ENABLED=0 go build -o "$work/bin/swim" ./cmd/swim
cp ops/deploy/systemd/swim.service "$units/"
echo '{"name": "ada"}' >"$root/etc/swim/agent.json"
"$work/bin/swim" keys generate | install -m 600 /dev/stdin "$root/etc/swim/keys"

printf '[Unit]\nWants=try.service\n' >"$units/try.target"
printf '[Service]\nType=oneshot\nExecStart=/bin/bash /root/try\nStandardOutput=file:/root/out\nStandardError=inherit\n' >"$units/try.service"
cat >"$root/root/try" <<'TRY'
ip link set lo up
show() { echo "\$ $*"; "$@"; }
show systemctl start swim
show swim status
show swim keys rotate
show systemctl restart swim
show swim keys status
show systemctl reload swim
show systemctl show -p ActiveState -p NRestarts swim
echo
echo "the process is stopped for 45 s:"
kill -STOP "$(systemctl show -p MainPID --value swim)"
sleep 45
show systemctl show -p ActiveState -p NRestarts swim
show systemctl stop swim
show systemctl show -p ActiveState -p Result swim
systemctl poweroff 2>/dev/null
TRY
timeout 180 systemd-nspawn -D "$root" --bind-ro=/usr --bind-ro="$work/bin:/usr/local/bin" --boot --register=no --keep-unit \
  --private-network -- --unit=try.target </dev/null >"$work/console" 2>&1 || true # it cannot remove its folder in /run everywhere
cat "$root/root/out" || { cat "$work/console"; exit 1; }
