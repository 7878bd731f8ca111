# shellcheck shell=sh
# Forgets the units, and names the files of the cluster that remain after a purge.

set -e
[ "$1" = remove ] || [ "$1" = purge ] || exit 0
rm -rf /var/cache/ringmaster-agent
[ ! -d /run/systemd/system ] || systemctl daemon-reload || true
if [ "$1" = remove ]; then
  # Only what an administrator has disabled is remembered. Links to missing units would be in the way of the app, whose units have the
  # same names.
  for unit in $units; do
    ! deb-systemd-helper --quiet was-enabled "$unit" || deb-systemd-helper purge "$unit" > /dev/null || true
  done
  exit 0
fi
# The app has installed the agent since: the units and the data are in use.
[ ! -e /var/lib/ringmaster/current ] || exit 0
# shellcheck disable=SC2086 # It is a list.
deb-systemd-helper purge $units > /dev/null || true
rmdir /etc/pve 2> /dev/null || true
# Prints what `uninstall` removes only without --keep-data (agent/cli/installation/uninstall.ts).
left() {
  echo /var/lib/ringmaster
  # Without this file the agent has neither created nor joined a cluster: the configuration of Corosync belongs to others.
  [ -e /var/lib/ringmaster/engine ] || return 0
  for name in corosync.conf corosync.conf.bak authkey authkey.accepted authkey.previous witness-key; do echo /etc/corosync/"$name"; done
  [ ! -e /etc/corosync/qdevice/net/ringmaster.sha256 ] || echo /etc/corosync/qdevice/net
  ls -d /var/lib/corosync/ringmaster-* /var/lib/corosync/ringid_* || true
  read -r name key < /var/lib/ringmaster/root-ssh-key || return 0
  [ "$key" != "$(cat "/root/.ssh/$name.pub")" ] || echo "/root/.ssh/$name /root/.ssh/$name.pub"
}
found=$(for path in $(left 2> /dev/null); do [ ! -e "$path" ] || printf ' %s' "$path"; done)
if [ -n "$found" ]; then
  echo "The cluster's files and its key are still on this host. If they are no longer needed, delete them:"
  # The package corosync owns these folders.
  [ -e /usr/sbin/corosync ] || found="$found; rmdir --ignore-fail-on-non-empty /etc/corosync /var/lib/corosync"
  echo "  rm -r$found"
fi
