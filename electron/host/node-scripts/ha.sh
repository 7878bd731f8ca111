#!/bin/sh
# Disarms high availability during a trial, and arms it again afterwards. Needs node.sh.
#
# Pacemaker manages no resource in maintenance mode, and fences no node then (schedule_fencing_and_shutdowns in
# lib/pacemaker/pcmk_scheduler.c). That does not disarm sbd, so the app refuses the trials in which sbd may reset a node.
# shellcheck disable=SC2154 # The caller sets ha (proxmox, pacemaker or nothing) and ha_before (the former maintenance-mode).

# Prints what a Pacemaker tool answers, which is nothing for a value that is not set. Fails when it gives no answer: the tools
# exit with 102 without a connection (crm_exit_t in include/crm/common/results.h), and timeout(1) with 124 or 137.
ask_pacemaker() { limited 8 "$@" 2>/dev/null; case $? in 102 | 124 | 137) return 1 ;; esac; }
# Pacemaker 2.0 prints a sentence in place of an empty list (list_raw in tools/crm_resource.c).
pacemaker_resources() { listed=$(ask_pacemaker crm_resource --list-raw) && echo "$listed" | sed '/^NO resources configured$/d'; }
maintenance() { ask_pacemaker crm_attribute --type crm_config --name maintenance-mode --query --quiet; }
disarm_ha() {
  case $ha in
    proxmox)
      limited 20 ha-manager crm-command disarm-ha freeze 2>&1 || return 1
      # Every node closes its watchdog in its next round, some ten seconds later.
      end=$(( $(now) + 80 ))
      until limited 10 ha-manager status 2>/dev/null | grep -q '^fencing disarmed'; do
        [ "$(now)" -lt "$end" ] || { echo 'the nodes did not release their watchdogs'; return 1; }
        sleep 2
      done ;;
    pacemaker) limited 20 crm_attribute --type crm_config --name maintenance-mode --update true 2>&1 ;;
  esac
}
# Does nothing where it is armed: every node of a trial does this, for the one that disarmed it may be gone.
arm_ha() {
  case $ha in
    proxmox)
      said=$(limited 10 ha-manager status 2>/dev/null) || return 1
      case $said in *'fencing disarm'*) limited 20 ha-manager crm-command arm-ha >/dev/null 2>&1 ;; esac ;;
    pacemaker)
      limited 10 crm_attribute --type crm_config --name cluster-infrastructure --query --quiet >/dev/null 2>&1 || return 1
      said=$(maintenance) || return 1
      [ "$said" != "$ha_before" ] || return 0
      if [ -n "$ha_before" ]; then limited 20 crm_attribute --type crm_config --name maintenance-mode --update "$ha_before" >/dev/null 2>&1
      else limited 20 crm_attribute --type crm_config --name maintenance-mode --delete >/dev/null 2>&1; fi ;;
  esac
}
