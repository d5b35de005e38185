#!/usr/bin/env bash
# Six members and a real Prometheus with our alerts. A rolling restart fires none.
# Then the network is cut into halves of equal size: SwimViewsDiffer fires, and
# clears after the repair and "swim join". This takes about ten minutes.
. "$(dirname "$0")/lib.sh"
for tool in nft prometheus curl; do
  command -v "$tool" >/dev/null || { echo "skipped: no $tool"; exit 0; }
done

for i in {1..6}; do start "$i" -http "127.0.0.$i:7980"; done
eventually 30 swim finn doctor
cat >"$work/prometheus.yml" <<YML
global: {scrape_interval: 5s, evaluation_interval: 5s}
rule_files: [$PWD/ops/deploy/prometheus/swim.rules.yml]
scrape_configs:
  - job_name: swim
    static_configs: [{targets: ["127.0.0.1:7980", "127.0.0.2:7980", "127.0.0.3:7980", "127.0.0.4:7980", "127.0.0.5:7980", "127.0.0.6:7980"]}]
YML
prometheus --config.file="$work/prometheus.yml" --storage.tsdb.path="$work/data" --web.listen-address=127.0.0.99:9090 --log.level=error 2>"$work/prometheus.log" &
pids+=($!)
disown

# firing prints the names of the alerts that fire.
firing() {
  curl -fsS 127.0.0.99:9090/api/v1/alerts | grep -o '"alertname":"[^"]*"[^}]*}[^}]*}[^}]*"state":"firing"' | cut -d'"' -f4 | sort -u
}
fires() { [ "$(firing)" = "$1" ]; }
eventually 60 curl -fsS 127.0.0.99:9090/api/v1/alerts

echo "a rolling restart, one member every 10 s, and 3 minutes more"
for i in {1..6}; do
  kill -TERM "${pid[${names[$((i - 1))]}]}"
  sleep 2
  start "$i" -http "127.0.0.$i:7980"
  sleep 8
  fires "" || fail "alerts: $(firing)"
done
for _ in {1..18}; do
  sleep 10
  fires "" || fail "alerts: $(firing)"
done
echo "no alert"

# Panels that show problems alone are empty now.
while read -r expression; do
  curl -fsS 127.0.0.99:9090/api/v1/query --data-urlencode "query=$expression" >"$work/answer" || fail "Prometheus rejects $expression"
  [[ $expression == *"> 0"* ]] || grep -q '"value":' "$work/answer" || fail "no data for $expression"
done < <(sed -n 's/^ *"expr": "\(.*\)",*$/\1/p' ops/deploy/grafana/swim.json | sed 's/\\"/"/g; s/\$job/swim/g; s/\$__rate_interval/1m/g' | tee "$work/expressions")
echo "data for all $(wc -l <"$work/expressions") expressions of the dashboard"

nft add table ip cut
nft "add chain ip cut out { type filter hook output priority 0; }"
nft add rule ip cut out ip saddr 127.0.0.1-127.0.0.3 ip daddr 127.0.0.4-127.0.0.6 meta l4proto '{ tcp, udp }' th dport 7946 drop
nft add rule ip cut out ip saddr 127.0.0.4-127.0.0.6 ip daddr 127.0.0.1-127.0.0.3 meta l4proto '{ tcp, udp }' th dport 7946 drop
began=$SECONDS
eventually 400 fires SwimViewsDiffer
echo "cut into halves of three: $(firing) fires after $((SECONDS - began)) s"
swim ada doctor || true

nft delete table ip cut
swim ada join 127.0.0.4:7946
began=$SECONDS
eventually 180 fires ""
echo "repaired, and joined: no alert after $((SECONDS - began)) s"
eventually 60 swim finn doctor
cat "$work/last"
