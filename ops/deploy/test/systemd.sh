#!/usr/bin/env bash
# systemd.sh [ROOT] boots systemd in a container that has our unit, and the programs
# of this machine or of ROOT. The agent starts with all restrictions, runs a script,
# reloads, keeps a rotated key and lets a script finish over a restart, and is started
# again when it hangs. This takes about a minute. For systemd 247:
#
#   debootstrap --variant=minbase --include=systemd-sysv,dbus,iproute2,procps,openssl bullseye ROOT
set -euo pipefail
[ "$(id -u)" = 0 ] || { echo "skipped: not root"; exit 0; }
command -v systemd-nspawn >/dev/null || { echo "skipped: no systemd-nspawn"; exit 0; }
from=$(realpath "${1:-/}")
cd "$(dirname "$0")/../../.."
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

root=$work/root units=$work/root/etc/systemd/system
mkdir -p "$work/bin" "$root"/{usr,run,proc,sys,dev,tmp,root,var/lib,etc/swim} "$units"
for folder in bin sbin lib lib64; do ln -s usr/$folder "$root/$folder"; done
cp "$from"/etc/{passwd,group,nsswitch.conf} "$root/etc/"
echo certificates:x:4242: >>"$root/etc/group"
echo ID=test >"$root/etc/os-release"
tr -d - </proc/sys/kernel/random/uuid >"$root/etc/machine-id"
for unit in systemd-firstboot systemd-networkd systemd-networkd-wait-online nftables; do ln -s /dev/null "$units/$unit.service"; done

CGO_ENABLED=0 go build -o "$work/bin/swim" ./cmd/swim
cp ops/deploy/systemd/swim.service "$units/"
echo '{"name": "ada", "handler": ["query:work=/etc/swim/work", "broadcast=sleep 2; echo finished >/var/lib/swim/slow"]}' >"$root/etc/swim/agent.json"
install -m 755 /dev/stdin "$root/etc/swim/work" <<'WORK'
#!/bin/sh -e
cd "$(mktemp -d)"
echo script >file
sed -i 's/script/a & ran/' file
nice ps >/dev/null
cp -p file /var/lib/swim/result
echo "$(cat /var/lib/swim/result) at $(swim members -format '{{.Name}}')"
WORK
"$work/bin/swim" keys generate | install -m 600 /dev/stdin "$root/etc/swim/keys"

printf '[Unit]\nWants=try.service\n' >"$units/try.target"
printf '[Service]\nType=oneshot\nExecStart=/bin/bash /root/try\nStandardOutput=file:/root/out\nStandardError=inherit\n' >"$units/try.service"
cat >"$root/root/try" <<'TRY'
set -eE
trap 'journalctl -u swim -n 20 --no-pager; echo "FAILED: $last"' ERR
trap 'systemctl poweroff 2>/dev/null' EXIT
ip link set lo up
# show PATTERN COMMAND runs a command that has to succeed, and to print the pattern.
show() {
  local out status=0
  last=${*:2}
  out=$("${@:2}" 2>&1) || status=$?
  printf '$ %s\n%s' "$last" "${out:+$out$'\n'}"
  [[ $status = 0 && $out == $1 ]]
}
systemctl --version | sed 1q
show '' systemd-analyze verify /etc/systemd/system/swim.service
show '' systemctl start swim
show '*sealed*' swim status
show '*a script ran at ada*' swim query work
show '*remove*' swim keys rotate
rotated=$(swim keys status)
show '*' swim broadcast slow x
show '' systemctl restart swim
show finished cat /var/lib/swim/slow
show "$rotated" swim keys status

echo; echo "a new key in /var/lib/swim/keys:"
swim keys generate >/var/lib/swim/keys
show '' systemctl reload swim
show "!($rotated)" swim keys status

echo; echo "TLS with a private key that a group reads, and a renewal:"
issue() {
  openssl req -config <(printf '[req]\ndistinguished_name=req\n') -x509 -newkey ed25519 -nodes -subj /CN=ada \
    -addext subjectAltName=DNS:ada -keyout /etc/swim/tls.key -out /etc/swim/tls.crt 2>/dev/null
  chgrp certificates /etc/swim/tls.key
  chmod 640 /etc/swim/tls.key
}
issue
mkdir /etc/systemd/system/swim.service.d
printf '[Service]\nSupplementaryGroups=certificates\n' >/etc/systemd/system/swim.service.d/override.conf
echo '{"name": "ada", "transport": "tls", "tls-cert": "/etc/swim/tls.crt", "tls-key": "/etc/swim/tls.key", "tls-ca": "/etc/swim/tls.crt"}' >/etc/swim/agent.json
systemctl daemon-reload
show '' systemctl restart swim
issue
show '*certificates*' swim reload
chmod 600 /etc/swim/tls.key
show '?*' sh -c '! systemctl reload swim'
chmod 640 /etc/swim/tls.key

echo; echo "the process is stopped for 45 s:"
kill -STOP "$(systemctl show -p MainPID --value swim)"
sleep 45
show 'NRestarts=1?ActiveState=active' systemctl show -p ActiveState -p NRestarts swim
show '' systemctl stop swim
show 'Result=success?ActiveState=inactive' systemctl show -p ActiveState -p Result swim
touch /root/passed
TRY
timeout 180 systemd-nspawn -D "$root" --bind-ro="$from/usr:/usr" --bind-ro="$work/bin:/usr/local/bin" --boot --register=no \
  --keep-unit --private-network -- --unit=try.target </dev/null >"$work/console" 2>&1 || true # it cannot remove its folder in /run everywhere
cat "$root/root/out" || { cat "$work/console"; exit 1; }
[ -e "$root/root/passed" ]
