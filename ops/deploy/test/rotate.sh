#!/usr/bin/env bash
# A rotation of the keys under load: no member rejects a message, and all have the
# new key, also after a restart. With a member stopped, the rotation stops, names it,
# and all still agree.
. "$(dirname "$0")/lib.sh"

"$work/swim" keys generate >"$work/keys"
chmod 600 "$work/keys"
for i in {1..6}; do
  cp "$work/keys" "$work/keys$i" # each member saves its own
  start "$i" -key-file "$work/keys$i" -http "127.0.0.$i:7980"
done
eventually 30 swim finn doctor

(for _ in {1..300}; do swim bob broadcast load "$RANDOM" || exit 1; done) &
load=$!
echo "\$ swim keys rotate    # while broadcasts are sent"
swim ada keys rotate
wait "$load" || fail "a broadcast was not sent"
for i in {1..6}; do
  curl -fsS "http://127.0.0.$i:7980/metrics" >"$work/metrics"
  grep -q 'swim_dropped_total{reason="unknown_key"} 0$' "$work/metrics" || fail "member $i rejected messages"
done
swim dan keys status

kill -STOP "${pid[eva]}"
echo
echo "\$ swim keys rotate    # while eva is stopped"
if swim ada keys rotate 2>&1 | tee "$work/stopped"; then fail "exit 0"; fi
grep -q eva "$work/stopped" || fail "eva is not named"
kill -CONT "${pid[eva]}"
eventually 120 swim finn doctor
swim finn keys status

kill -KILL "${pid[finn]}"
start 6 -key-file "$work/keys6"
eventually 60 swim finn doctor
echo
echo "finn was killed and started again, with the key that it had saved:"
swim finn keys status
