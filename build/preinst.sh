# shellcheck shell=sh
# Refuses to install the package beside an agent that the app has installed.

set -e
# The Ringmaster app installs the agent into /var/lib. Its data stays when that agent is removed.
current=$(readlink -f /var/lib/ringmaster/current 2>/dev/null || true)
case "$current" in
  '' | "$home"/*) ;;
  *)
    if [ -x "$current/ringmaster-agent" ]; then
      echo "The Ringmaster app has installed the agent on this host. Remove that installation first; the cluster's data is kept:" >&2
      echo "  $current/ringmaster-agent uninstall --keep-data" >&2
      exit 1
    fi
    ;;
esac
# The first packages enabled their units without deb-systemd-helper, which would take the units for new ones and enable them all.
if [ "$1" = upgrade ] && [ -d /run/systemd/system ]; then
  for unit in $units; do
    deb-systemd-helper debian-installed "$unit" || systemctl is-enabled "$unit" | grep -q ^enabled || deb-systemd-helper update-state "$unit"
  done
fi
