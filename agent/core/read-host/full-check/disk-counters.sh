# shellcheck shell=sh
# Prints the folder $one, and the counters of the disk of $data (Documentation/admin-guide/iostats.rst).

echo "$one"
device=$(findmnt -n -o SOURCE -T "$data" | tail -n 1 | sed 's/\[.*//')
[ -b "$device" ] || exit 0
counters=/sys/class/block/$(basename "$(readlink -f "$device")")/stat first=
# A slow disk always has open requests. It gets two seconds to complete $awaited writes, which give an average.
for _ in $(seq 20); do
  read -r _ _ _ _ writes _ _ _ open _ < "$counters" || exit
  first=${first:-$writes}
  if [ "$open" = 0 ] || [ $((writes - first)) -ge "$awaited" ]; then break; fi
  sleep 0.1
done
cat "$counters"
