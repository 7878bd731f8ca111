/** Says whether a watchdog resets a host that loses quorum. Pure. */
import { PROXMOX_WATCHDOG } from '../../conf/watchdogs/proxmox-limits.ts';
import { watchdogOfSbd } from '../../conf/watchdogs/self-fencing.ts';
import type { ArmedWatchdog } from '../../conf/facts.ts';
import { valueOf, type Observation } from './observation.ts';

/** Null where none is armed, and undefined when that could not be read. */
export function armedWatchdogOf({ agent, proxmoxHa, sbd }: Observation): ArmedWatchdog | null | undefined {
  const report = valueOf(agent);
  if (valueOf(proxmoxHa)?.isWatchdogArmed === true) return PROXMOX_WATCHDOG;
  const armed = report?.armedWatchdog ?? watchdogOfSbd(valueOf(sbd));
  const isRead = report !== null || (proxmoxHa.state !== 'unreadable' && sbd.state !== 'unreadable');
  return armed ?? (isRead ? null : undefined);
}

/** sbd runs on all nodes or on none. The HA of Proxmox VE arms each node by itself, as soon as it has work there. */
export function mayUseWatchdogs(hosts: readonly Observation[]): boolean {
  const read = hosts.filter((host) => armedWatchdogOf(host) !== undefined);
  const hasHaGuests = ({ proxmoxHa }: Observation): boolean => {
    const ha = valueOf(proxmoxHa);
    return ha !== null && (ha.requested === null || Object.keys(ha.requested).length > 0);
  };
  return read.length === 0 || read.some((host) => armedWatchdogOf(host) !== null || hasHaGuests(host));
}
