#!/bin/sh
# Functions for a Proxmox VE host that is standalone, or is becoming so. Needs node.sh and stack.sh.

is_mounted() { limited 5 test -e /etc/pve/.members; }

# A cluster node with a pmxcfs in local mode has no "cluster" in .members either, but it has corosync.conf.
is_standalone() {
  members=$(limited 5 cat /etc/pve/.members) || return 1
  case $members in *'"cluster"'*) return 1 ;; esac
  [ ! -e /etc/pve/corosync.conf ] && ! has_process corosync
}

# On a cluster node, a deletion in /etc/pve would reach every node.
require_standalone() { is_standalone || { echo 'The host is no longer standalone, so nothing was deleted.'; return 1; }; }

# scripts.ts defines print_watchdog.
is_watchdog_closed() { [ "$(print_watchdog)" = 'watchdog closed' ]; }

wait_until() {
  end=$(( $(now) + $1 )); shift
  until "$@"; do [ "$(now)" -lt "$end" ] || return 1; sleep 1; done
}

# In the order in which they must stop.
active_ha_units() {
  for unit in pve-ha-lrm pve-ha-crm; do ! has_systemd || ! systemctl is-active --quiet "$unit" || echo "$unit"; done
}

# A standalone node has quorum. Its HA manager would take the other nodes for dead, and start their guests.
# Further arguments name other files in /etc/pve.
# shellcheck disable=SC2120 # separate.sh passes some.
delete_ha_files() {
  (cd /etc/pve && limited 30 rm -f "$@" ha/resources.cfg ha/manager_status ha/groups.cfg ha/rules.cfg ha/crm_commands)
}

# Leaves the HA services idle, with no configuration and a closed watchdog.
reset_ha() {
  # The services must start again even if the connection breaks.
  trap '' HUP PIPE
  # Without this file no guest is started while the services stop. The manager writes its status until it has stopped.
  require_standalone && limited 30 rm -f /etc/pve/ha/resources.cfg || return 1
  ha_units=$(active_ha_units)
  failure=
  for unit in $ha_units; do limited 120 systemctl stop "$unit" || failure="$unit did not stop."; done
  wait_until 10 is_watchdog_closed || failure='The HA watchdog is still armed.'
  delete_ha_files || failure='The HA configuration could not be deleted.'
  for unit in $ha_units; do start_service "$unit" || failure="$unit did not start."; done
  [ -z "$failure" ] || { echo "$failure"; return 1; }
}

# Standard input: the files to delete, as sha256sum prints them in /etc/pve. Deletes none unless all are still stale.
delete_stale_guests() (
  checksums=$(cat)
  files=$(echo "$checksums" | cut -c 67-)
  require_standalone && cd /etc/pve || exit 1
  for vmid in $(list_running_guests); do
    ! echo "$files" | grep -q "/$vmid\.conf$" || { echo "Guest $vmid is running on this host, so nothing was deleted."; exit 1; }
  done
  echo "$checksums" | limited 60 sha256sum --check --strict --quiet ||
    { echo 'A guest configuration has changed since the check, so nothing was deleted.'; exit 1; }
  echo "$files" | limited 60 xargs -d '\n' rm --
)
