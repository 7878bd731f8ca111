# shellcheck shell=sh
# Installs the agent, and enables and starts its services.

set -e
case "$1" in configure | abort-upgrade | abort-deconfigure | abort-remove) ;; *) exit 0 ;; esac
# The agent's own installation enables and starts the services. Here that is left to Debian's tools.
PATH="$without_services":$PATH "$program/ringmaster-agent" install > /dev/null
for unit in $units; do
  if deb-systemd-helper --quiet was-enabled "$unit"; then deb-systemd-helper enable "$unit" > /dev/null || true
  else deb-systemd-helper update-state "$unit" > /dev/null || true; fi
done
if [ -d /run/systemd/system ]; then
  systemctl daemon-reload || true
  case "$2" in '' | "$version") action=start ;; *) action=restart ;; esac
  # shellcheck disable=SC2086 # It is a list.
  deb-systemd-invoke "$action" $services > /dev/null || true
fi
