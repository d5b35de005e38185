#!/usr/bin/env bash
# Takes the pictures of the status page for README.md: twelve members, and all that
# cluster.sh does to them. This takes about a minute.
. "$(dirname "$0")/lib.sh"
for tool in nft chromium curl pngquant; do
  command -v "$tool" >/dev/null || { echo "skipped: no $tool"; exit 0; }
done

"$work/swim" keys generate >"$work/keys"
chmod 600 "$work/keys"
for i in {1..12}; do start "$i" -key-file "$work/keys" -http "127.0.0.$i:7980" -tag "zone=eu-$((i % 3 + 1))"; done
eventually 30 swim lea doctor
harm

# complete reports whether the page of ada has all four. Its members find a bad
# link by their probes alone, which takes longer than "swim doctor".
complete() {
  curl -fsS 127.0.0.1:7980/ >"$work/page.html"
  for want in "kurt failed" "eva failed" "cora and hana do not hear" "has another key"; do
    grep -q "$want" "$work/page.html" || { echo "the page does not say: $want"; return 1; }
  done
}
eventually 400 complete
for scheme in light dark; do
  screenshot "http://127.0.0.1:7980/" "$PWD/docs/images/status-$scheme.png" 960 755 $scheme 1.5
  pngquant --force --strip --nofs --ext .png "docs/images/status-$scheme.png"
done
ls -s --block-size=K docs/images/status-*.png
