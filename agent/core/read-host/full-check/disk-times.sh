# shellcheck shell=sh
# Prints the milliseconds of a write to the disk of $data, up to three times. Without $may_write it only flushes the folder.

[ -n "$may_write" ] || sync --help 2>&1 | grep -q -e --data || exit 127
trap '[ -z "$may_write" ] || rm -f "$data/.checkup.$$"' EXIT
trap 'exit 124' TERM
for _ in 1 2 3; do
  begun=$(date +%s%N)
  if [ -n "$may_write" ]; then dd if=/dev/zero of="$data/.checkup.$$" bs=4096 count=1 conv=fsync status=none; else sync "$data"; fi || exit
  took=$(( ($(date +%s%N) - begun) / 1000000 ))
  echo "$took"
  [ "$took" -ge 500 ] || break
done
