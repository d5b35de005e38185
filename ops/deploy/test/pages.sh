#!/usr/bin/env bash
# pages.sh FOLDER writes pictures of the status page to the folder, for a person to
# look at after a change: 3, 12 and 200 members, light and dark, wide and narrow.
folder=$(realpath "${1:?usage: pages.sh FOLDER}")
. "$(dirname "$0")/lib.sh"
command -v chromium >/dev/null || { echo "skipped: no chromium"; exit 0; }

go test ./ops/status -count=1 -run TestPages -pages "$folder"
for n in 3 12 200; do
  # A window cannot be as narrow as a telephone, but a frame can.
  echo "<body style='margin:0'><iframe src='page-$n.html' width=360 height=1600 style='border:0'></iframe>" >"$folder/narrow-$n.html"
  for scheme in light dark; do
    screenshot "file://$folder/page-$n.html" "$folder/page-$n-$scheme-wide.png" 1200 1100 $scheme
    screenshot "file://$folder/narrow-$n.html" "$folder/page-$n-$scheme-narrow.png" 500 1600 $scheme
  done
done
ls "$folder"/*.png
