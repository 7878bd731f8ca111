/** Says from the observation of one Proxmox VE node whether its pmxcfs and its HA services do their jobs. Pure. */
import { clockOf, hasLocalPmxcfs, isQuorateHost } from '../observation/host-state.ts';
import { TIMED_OUT, valueOf, type Observation } from '../observation/observation.ts';
import { hasSettled, settledValueOf } from '../observation/settled.ts';

/** The CRM and each LRM write their status every 10 s or less. After this time "ha-manager status" prints "dead?". */
export const SILENT_S = 30;
/** The limit where the clock of another node counts too, or where the past of the membership is unknown. */
export const LONG_SILENT_S = 75;
/** pmxcfs joins its two groups one after the other, and retries every six seconds. */
export const GIVEN_UP_S = 6;
/** The HA services start after pmxcfs, and need a round or two after a change of membership. */
const BOOT_S = 60;
const RESUME_S = 20;

export const isBooting = ({ clock }: Observation): boolean => (valueOf(clock)?.uptimeS ?? Infinity) < BOOT_S;

/** The node has had quorum and the same members for long enough that every HA service has written its status. */
export const isSteady = (host: Observation, seconds = RESUME_S): boolean =>
  !isBooting(host) && hasSettled(host.pmxcfsView, seconds, host.proxmoxHa.atMs);

/** Only an observer that has watched the membership for a while knows that no outage explains a short silence. */
export const silenceLimitOf = ({ pmxcfsView, proxmoxHa }: Observation): number =>
  pmxcfsView?.state === 'known' && proxmoxHa.atMs - pmxcfsView.sinceMs >= RESUME_S * 1000 ? SILENT_S : LONG_SILENT_S;

/** The age of a timestamp at the time when this host read it, in seconds by its clock. */
export const ageOf = (host: Observation, timestamp: number): number =>
  (clockOf(host) - (host.atMs - host.proxmoxHa.atMs)) / 1000 - timestamp;

function ownNameOf({ engine }: Observation): string {
  return valueOf(engine)?.members.find(({ local }) => local)?.name ?? '';
}

/** The ages of the reports that this node writes itself, so that no other clock matters. Null for one that it does not write. */
export function measureSilence(host: Observation): Record<'lrm' | 'manager', number | null> {
  const ha = valueOf(host.proxmoxHa);
  const name = ownNameOf(host);
  const report = ha?.runsLrm === true ? ha.lrms[name]?.timestamp : undefined;
  const status = ha?.manager?.master === name ? ha.manager.timestamp : undefined;
  return { lrm: report ? ageOf(host, report) : null, manager: status ? ageOf(host, status) : null };
}

/** pve-ha-lrm runs on a quorate node, but its report is overdue. Either it hangs, or its writes to /etc/pve fail. */
export const hasSilentLrm = (host: Observation): boolean =>
  host.pmxcfsView?.state === 'known' &&
  (measureSilence(host).lrm ?? 0) > silenceLimitOf(host) &&
  isQuorateHost(host) &&
  isSteady(host) &&
  hasSettled(host.lrmStart, RESUME_S, host.proxmoxHa.atMs);

/** A node that has just joined has yet to create its directory. HA recovers a VM by moving its file there (steal_service in Env/PVE2.pm). */
export const lacksDirectory = (host: Observation): boolean =>
  isSteady(host) &&
  ownNameOf(host) === valueOf(host.pmxcfsView)?.nodeName &&
  valueOf(host.proxmoxHa)?.vmDirectories?.includes(ownNameOf(host)) === false;

/** The IDs of the nodes in its partition whose pmxcfs has given up. */
export const listGivenUp = ({ givenUp }: Observation): readonly number[] => settledValueOf(givenUp, GIVEN_UP_S) ?? [];

interface Stall {
  /** A clause with the node as its subject. */
  readonly reason: string;
  /** About the last time when HA updated the watchdog, by the observer's clock. */
  readonly sinceMs: number;
}

/** Writes also wait while a membership forms. A hang is noticed about as long after its beginning. */
const HANG_MS = 10_000;

/** Corosync answers this question even while a membership forms. */
export const hasHungCorosync = ({ runningConf }: Observation): boolean =>
  runningConf.state === 'unreadable' && runningConf.reason === TIMED_OUT;

/** An LRM with its lock reports at least this often, and one that has lost it does not report. */
const ROUND_S = 12;

/**
 * Only its owner can renew a lock, and in local mode pmxcfs writes as node 0 (memdb_mtime in src/pmxcfs/memdb.c). An LRM that was idle
 * takes a new lock there, and keeps its watchdog alive.
 */
function findLostLock(host: Observation): Stall | null {
  const { pmxcfsView, proxmoxHa } = host;
  const ha = valueOf(proxmoxHa);
  const report = ha?.runsLrm === true ? ha.lrms[valueOf(pmxcfsView)?.nodeName ?? '']?.timestamp : undefined;
  if (!report || pmxcfsView?.state !== 'known') return null;
  const silentS = ageOf(host, report);
  const sinceMs = Math.round(proxmoxHa.atMs - silentS * 1000);
  const isFromBefore = pmxcfsView.isChange === true && sinceMs < pmxcfsView.sinceMs;
  return isFromBefore || silentS > ROUND_S ? { reason: 'cannot renew its HA lock in local mode', sinceMs } : null;
}

/** HA updates the watchdog only after it has renewed its lock in /etc/pve (get_protected_ha_agent_lock in src/PVE/HA/LRM.pm). */
export function findWatchdogStall(host: Observation): Stall | null {
  const { atMs, engine, givenUp, pmxcfs, processes, proxmoxHa, sharedConf, units } = host;
  const ha = valueOf(proxmoxHa);
  if (ha?.isWatchdogArmed !== true) return null;
  if (pmxcfs.state === 'absent') {
    const isRestarting = valueOf(units)?.['pve-cluster']?.state.endsWith('ing') === true;
    if (isRestarting || processes.state !== 'known') return null;
    // pmxcfs unmounts before it exits. While the list still has its process, the age of that list says nothing about this fault.
    return { reason: 'has no /etc/pve', sinceMs: processes.value.includes('pmxcfs') ? atMs : processes.sinceMs };
  }
  if (hasLocalPmxcfs(host)) return findLostLock(host);
  if (hasHungCorosync(host))
    return { reason: 'gets no answer from Corosync', sinceMs: host.runningConf.atMs - 2 * HANG_MS };
  // No read waits for a membership, so one that has timed out leaves no doubt.
  const hasFailedRead = sharedConf.state === 'unreadable';
  if (pmxcfs.state === 'known' && pmxcfs.value.hangs && (hasFailedRead || atMs - pmxcfs.sinceMs >= HANG_MS))
    return { reason: 'cannot use /etc/pve', sinceMs: pmxcfs.sinceMs - HANG_MS };
  if (givenUp?.state === 'known' && listGivenUp(host).includes(valueOf(engine)?.localNode ?? 0))
    return { reason: 'cannot write to /etc/pve', sinceMs: givenUp.sinceMs - HANG_MS };
  // Without guests, the open watchdog may be that of the CRM alone.
  const name = ownNameOf(host);
  const hasGuests = ha.manager?.services.some(({ node, state }) => node === name && state !== 'freeze') === true;
  if (!hasGuests || !hasSilentLrm(host)) return null;
  const sinceMs = Math.round(proxmoxHa.atMs - (measureSilence(host).lrm ?? 0) * 1000);
  return { reason: 'has stopped renewing its HA lock', sinceMs };
}
