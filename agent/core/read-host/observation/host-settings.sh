# shellcheck shell=sh
# Prints the platform, the time settings, and the QDevice heuristics that are missing.

echo "architecture $(uname -m)"
echo "utc-offset $(date +%z)"
readlink /etc/localtime | sed -n 's|.*/zoneinfo/|time-zone |p'
if [ -d /run/systemd/system ]; then
  if systemd-detect-virt --quiet --container; then echo 'platform container'
  elif systemd-detect-virt --quiet --vm; then echo 'platform vm'
  else echo 'platform metal'; fi
  for unit in $time_services; do [ ! -L "/run/systemd/units/invocation:$unit.service" ] || echo "time-service $unit"; done
fi
sed -n "s|^[[:space:]]*exec_[^:]*:[[:space:]]*[\"']*\(/[^\"' ]*\).*|\1|p" /etc/corosync/corosync.conf 2>/dev/null |
  while read -r program; do [ -x "$program" ] || echo "missing-heuristic $program"; done
