/**
 * Disarms high availability during a trial, and arms it again afterwards. Shell functions for a node; they read `ha` (proxmox,
 * pacemaker or nothing) and `ha_before` from the trial's settings. Pure: text only.
 *
 * Pacemaker manages no resource in maintenance mode, and fences no node then (schedule_fencing_and_shutdowns in
 * lib/pacemaker/pcmk_scheduler.c). That does not disarm sbd: self-fencing.ts refuses the trials in which sbd may reset a node.
 */
import type { ActiveHa } from '../../api.ts';

/**
 * Prints what a tool of Pacemaker answers, which is nothing for a value that is not set. Fails when it gives no answer: the tools end
 * with 102 without a connection (crm_exit_t in include/crm/common/results.h), and timeout(1) with 124 or 137.
 * Pacemaker 2.0 prints a sentence where the resources would be (list_raw in tools/crm_resource.c); later ones print it as an error.
 */
export const ASK_PACEMAKER_SHELL = `
ask_pacemaker() { limited 8 "$@" 2>/dev/null; case $? in 102 | 124 | 137) return 1 ;; esac; }
pacemaker_resources() { listed=$(ask_pacemaker crm_resource --list-raw) && echo "$listed" | sed '/^NO resources configured$/d'; }`;

export const FENCING_SHELL = `${ASK_PACEMAKER_SHELL}
maintenance() { ask_pacemaker crm_attribute --type crm_config --name maintenance-mode --query --quiet; }
disarm_ha() {
  case $ha in
    proxmox)
      limited 20 ha-manager crm-command disarm-ha freeze 2>&1 || return 1
      # Every node closes its watchdog in its next round, some ten seconds later.
      end=$(( $(now) + 80 ))
      until limited 10 ha-manager status 2>/dev/null | grep -q '^fencing disarmed'; do
        [ "$(now)" -lt "$end" ] || { echo 'the nodes do not release their watchdogs'; return 1; }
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
`;

/** High availability that was disarmed for the trial, and the value of maintenance-mode before ('' for none). */
export type Disarmed = { readonly by: 'proxmox' } | { readonly by: 'pacemaker'; readonly before: string };

/** A plan knows this of the HA that is active on an adopted cluster. */
export interface Fencing extends ActiveHa {
  /** The way to disarm it; null where this version has none. */
  readonly disarm: Disarmed | null;
}

/** The time that a node has to tell it. */
export const ASK_FENCING_MS = 50_000;
