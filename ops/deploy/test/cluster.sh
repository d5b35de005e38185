#!/usr/bin/env bash
# Twelve members with one process killed, one stopped, one link cut and a stranger
# with another key: "swim doctor" names all four at any member, and nothing else.
# When all is mended, it has nothing to say. This takes about two minutes.
. "$(dirname "$0")/lib.sh"
command -v nft >/dev/null || { echo "skipped: no nft"; exit 0; }

"$work/swim" keys generate >"$work/keys"
chmod 600 "$work/keys"
for i in {1..12}; do start "$i" -key-file "$work/keys"; done
eventually 30 swim lea doctor
echo "\$ swim doctor    # all is well"
swim lea doctor

harm
sleep 10

echo
echo "\$ swim doctor    # kurt was killed, eva stopped, cora cut off from hana, and 127.0.0.50 has another key"
for at in ada lea; do
  status=0
  swim "$at" doctor >"$work/findings" || status=$?
  [ $status = 1 ] || fail "exit status $status"
  for want in "FAILED .*kurt failed" "FAILED .*eva failed" "LINK .*cora and hana do not hear each other" "KEY .*127.0.0.50:7946: it has another key"; do
    grep -Eq "$want" "$work/findings" || { cat "$work/findings"; fail "$at does not say: $want"; }
  done
  [ "$(wc -l <"$work/findings")" = 9 ] || { cat "$work/findings"; fail "$at says more"; }
done
cat "$work/findings"
echo "exit status 1"

kill -CONT "${pid[eva]}"
kill "$stranger"
nft delete table ip cut
start 11 -key-file "$work/keys"
echo
echo "\$ swim doctor    # all is mended"
eventually 150 swim ada doctor
cat "$work/last"
