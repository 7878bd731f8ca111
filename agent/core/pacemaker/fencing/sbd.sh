# shellcheck shell=sh
# Prints whether sbd runs, and its settings from $sbd_files.

sbd_pid=$(tr -d ' ' 2>/dev/null < /run/sbd.pid) || :
if pidof sbd >/dev/null 2>&1 || { [ "$sbd_pid" -gt 0 ] && kill -0 "$sbd_pid"; } 2>/dev/null; then echo sbd-runs; fi
if [ -L /etc/systemd/system/corosync.service.requires/sbd.service ]; then echo sbd-enabled; fi
for file in $sbd_files; do
  [ -f "$file" ] || continue
  echo sbd-file
  if [ -e /run/sbd.pid ] && [ "$file" -nt /run/sbd.pid ]; then echo sbd-stale; fi
  grep '^[[:space:]]*SBD_' "$file" || :
done
