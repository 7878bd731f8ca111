/** Names the parts of the shell libraries that have no effect in a given trial, so that its copied script can omit them. Pure. */
import type { Method } from '../../../../../agent/core/conf/effects.ts';
import type { Trimming } from '../../../node-scripts/trim-libraries.ts';
import type { Disarmed } from '../active-ha.ts';

export interface TrialNeeds {
  readonly proxmox: boolean;
  readonly method: Method;
  readonly disarmedBy: Disarmed['by'] | null;
  readonly raisesTimers: boolean;
  readonly createsAuthkey: boolean;
  readonly changesQDevice: boolean;
  readonly hasSafeRollback: boolean;
  /** These four are false only when that is known for every node. */
  readonly mayRunPacemaker: boolean;
  readonly mayRunSbd: boolean;
  readonly mayRunQDevice: boolean;
  readonly mayLackSystemd: boolean;
}

const listFeatures = (needs: TrialNeeds): Trimming['features'] => ({
  // The timer has these subjects only in other procedures.
  address: false,
  firewall: false,
  'ha-alone': false,
  proxmox: needs.proxmox,
  'local-file': !needs.proxmox,
  'rolling-restart': needs.method === 'rolling-restart',
  'whole-restart': needs.method === 'whole-restart',
  'unsafe-rollback': !needs.hasSafeRollback,
  ha: needs.disarmedBy !== null,
  timers: needs.raisesTimers,
  authkey: needs.createsAuthkey,
  pacemaker: needs.mayRunPacemaker,
  sbd: needs.mayRunSbd,
  qdevice: needs.mayRunQDevice || needs.changesQDevice,
  'qdevice-change': needs.changesQDevice,
  sysvinit: needs.mayLackSystemd,
});

/** Each body is what the function would do in such a trial, or `:` where no branch reaches it. */
function listStubs(needs: TrialNeeds): Trimming['stubs'] {
  const { disarmedBy, proxmox } = needs;
  return {
    ...(proxmox && { needs_hidden_version: 'false', is_version_hidden: 'false', reload_version: ':' }),
    ...(disarmedBy === null && { allow_failover: ':' }),
    ...(disarmedBy !== 'proxmox' && { request_arm: ':' }),
    ...(disarmedBy !== 'proxmox-services' && { start_ha_services: ':' }),
    ...(disarmedBy !== 'pacemaker' && { end_maintenance: ':' }),
    ...(!needs.raisesTimers && { restore_timers: ':' }),
    ...(!needs.createsAuthkey && { put_back_key: ':' }),
    ...(!needs.changesQDevice && { restart_qdevice: ':' }),
    ...(!needs.mayRunPacemaker && {
      pacemaker_nodes: ':',
      is_dc: 'false',
      has_joined_pacemaker: 'false',
      has_idle_dc: 'false',
    }),
    ...(!needs.mayRunSbd && { sbd_start_delay: 'echo 0' }),
  };
}

export const planTrimming = (needs: TrialNeeds): Trimming => ({
  features: listFeatures(needs),
  stubs: listStubs(needs),
});
