#!/bin/sh
# Disarms high availability during a change, and arms it again afterwards. Needs node.sh.
#
# Pacemaker manages no resource in maintenance mode, and fences no node then (schedule_fencing_and_shutdowns in
# lib/pacemaker/pcmk_scheduler.c). That does not disarm sbd, so the app refuses the trials in which sbd may reset a node.
#
# The caller sets ha (proxmox, proxmox-services, pacemaker or nothing) and ha_before (the former maintenance-mode). A change also
# sets its id and its dir. Without them the administrator has asked for it, and nothing arms HA automatically.

# Prints what a Pacemaker tool answers, which is nothing for a value that is not set. Fails when it gives no answer: the tools
# exit with 102 without a connection (crm_exit_t in include/crm/common/results.h), and timeout(1) with 124 or 137.
ask_pacemaker() { limited 8 "$@" 2>/dev/null; case $? in 102 | 124 | 137) return 1 ;; esac; }
# Pacemaker 2.0 prints a sentence in place of an empty list (list_raw in tools/crm_resource.c).
pacemaker_resources() { listed=$(ask_pacemaker crm_resource --list-raw) && echo "$listed" | sed '/^NO resources configured$/d'; }
maintenance() { ask_pacemaker crm_attribute --type crm_config --name maintenance-mode --query --quiet; }
start_maintenance() { limited 20 crm_attribute --type crm_config --name maintenance-mode --update true 2>&1; }

# Holds the id of the change that has disarmed HA. A node that returns much later must not arm what somebody else has disarmed.
ha_claim=/etc/pve/ha/ringmaster-disarmed
ha_file_has() { limited 5 grep -qs "$2" "/etc/pve/ha/$1"; }
crm_command() { limited 30 ha-manager crm-command "$@" 2>&1; }

# "ignore" would let HA start the guests of a node that is only cut off, and whose watchdog is closed.
request_disarm() {
  ha_file_has crm_commands '^arm-ha' || ! ha_file_has manager_status '"disarm" *: *{' || return 0
  [ -z "$id" ] || limited 10 sh -c 'echo "$1" > "$2"' sh "$id" "$ha_claim" 2>&1 || return 1
  crm_command disarm-ha freeze || return 1
  # A timer has armed HA before this request was queued.
  [ -z "$id" ] || limited 5 test -e "$ha_claim" || crm_command arm-ha
}

# The LRM ends when the manager has frozen its guests, so pve-ha-lrm stops on all nodes before pve-ha-crm stops on any.
stop_ha_service() {
  systemctl --quiet is-active "$1" || return 0
  [ -z "$dir" ] || touch "$dir/stopped.$1"
  limited "$2" systemctl stop "$1" 2>&1 || { echo "$1 did not stop"; return 1; }
}

is_disarmed() {
  [ ! -d /run/watchdog-mux.active ] || return 1
  [ "$ha" != proxmox ] || { ! ha_file_has crm_commands 'arm-ha' && ha_file_has manager_status '"state" *: *"disarmed"'; }
}

# Checks twice, because the manager empties its queue a moment before it writes its status.
wait_until_disarmed() {
  end=$(( $(now) + $1 ))
  until is_disarmed && sleep 1 && is_disarmed; do
    [ -z "$dir" ] || [ ! -e "$dir/decided" ] || { echo 'it has already rolled back'; return 1; }
    [ "$(now)" -lt "$end" ] || { echo "HA was not disarmed within $1 s: see \"ha-manager status\""; return 1; }
    sleep 1
  done
}

request_arm() {
  # A node without quorum has an old copy of /etc/pve. One that has left the cluster reports no quorum at all.
  members=$(limited 5 cat /etc/pve/.members 2>/dev/null) || return 1
  case $members in *'"quorate": 0'*) return 1 ;; esac
  if [ -n "$id" ]; then
    limited 5 grep -qsx "$id" "$ha_claim"
    case $? in 0) ;; 1 | 2) limited 5 test -e /etc/pve/.members; return ;; *) return 1 ;; esac
  fi
  crm_command arm-ha >/dev/null && limited 5 rm -f "$ha_claim"
}

start_ha_services() {
  for service in pve-ha-crm pve-ha-lrm; do
    [ -z "$dir" ] || [ -e "$dir/stopped.$service" ] || continue
    # The units want pve-cluster, which would start Corosync in the middle of a rollback.
    limited 20 systemctl start --no-block --job-mode=ignore-requirements "$service" || return 1
  done
}

end_maintenance() {
  limited 10 crm_attribute --type crm_config --name cluster-infrastructure --query --quiet >/dev/null 2>&1 || return 1
  said=$(maintenance) || return 1
  [ "$said" != "$ha_before" ] || return 0
  if [ -n "$ha_before" ]; then limited 20 crm_attribute --type crm_config --name maintenance-mode --update "$ha_before" >/dev/null 2>&1
  else limited 20 crm_attribute --type crm_config --name maintenance-mode --delete >/dev/null 2>&1; fi
}

# Does nothing where it is armed: every node of a change does this, for the one that disarmed it may be gone.
arm_ha() {
  case $ha in
    proxmox) request_arm ;;
    proxmox-services) start_ha_services ;;
    pacemaker) end_maintenance ;;
  esac
}
