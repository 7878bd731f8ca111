# shellcheck shell=sh
# Reports the units of "pcs cluster start" that do not start at boot. A unit whose start is queued is still inactive.

[ -d /run/systemd/system ] || exit 0
for unit in corosync $(! grep -qsE '^[[:space:]]*model:[[:space:]]*net' /etc/corosync/corosync.conf || echo corosync-qdevice) pacemaker; do
  systemctl --quiet is-enabled "$unit" && continue
  echo disabled
  systemctl --quiet is-active "$unit" || [ -n "$(systemctl list-jobs --no-legend "$unit.service")" ] || echo not-started
done
exit 0
