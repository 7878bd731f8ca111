/** Names the functions of the shell libraries that have no effect in a given trial, so that its copied script can omit them. Pure. */
import type { Method } from '../../../../../agent/core/conf/effects.ts';
import type { Disarmed } from '../active-ha.ts';

export interface TrialNeeds {
  readonly proxmox: boolean;
  readonly method: Method;
  readonly disarmedBy: Disarmed['by'] | null;
  readonly raisesTimers: boolean;
  readonly changesQDevice: boolean;
  /** These two are false only when every node is known to be without it. */
  readonly mayRunPacemaker: boolean;
  readonly mayRunSbd: boolean;
}

/** Each body is what the function would do in such a trial, or `:` where no branch reaches it. */
export function listStubs(needs: TrialNeeds): Record<string, string> {
  const { disarmedBy, method, proxmox } = needs;
  return {
    put_back_firewall: ':',
    ...(proxmox
      ? { hide_version: ':', needs_hidden_version: 'false', is_version_hidden: 'false', reload_version: ':' }
      : { write_shared_file: ':' }),
    ...(disarmedBy === null && { arm_ha: ':', allow_failover: ':' }),
    ...(disarmedBy !== 'proxmox' && { request_arm: ':' }),
    ...(disarmedBy !== 'proxmox-services' && { start_ha_services: ':' }),
    ...(disarmedBy !== 'pacemaker' && { end_maintenance: ':' }),
    ...(!needs.raisesTimers && { restore_timers: ':', restore_fencing_timeout: ':' }),
    ...(method !== 'rolling-restart' && { restart_in_turn: ':', note_joins: ':' }),
    ...(method !== 'whole-restart' && { restart_together: ':' }),
    ...(!needs.changesQDevice && { restart_qdevice: ':' }),
    ...(!needs.mayRunPacemaker && { pacemaker_nodes: ':', is_dc: 'false', has_joined_pacemaker: 'false' }),
    ...(!needs.mayRunSbd && { sbd_start_delay: 'echo 0' }),
  };
}
