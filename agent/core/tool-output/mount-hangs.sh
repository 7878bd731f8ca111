# shellcheck shell=sh
# Prints "yes" if a request to the FUSE file system at $mount waits for two seconds.

device=$(awk -v mount="$mount" '$5 == mount { sub(/.*:/, "", $3); found = $3 } END { print found }' /proc/self/mountinfo)
[ -n "$device" ] || exit 0
counter=/sys/fs/fuse/connections/$device/waiting reader=
[ -e "$counter" ] || { timeout -s KILL 10 cat "$mount/.members" </dev/null >/dev/null 2>&1 & reader=$!; }
for _ in $(seq 20); do
  if [ -n "$reader" ]; then kill -0 "$reader"; else read -r waiting < "$counter" && [ "$waiting" -gt 0 ]; fi || exit 0
  sleep 0.1
done 2>/dev/null
echo yes
