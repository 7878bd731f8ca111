/**
 * Finds the guests that a shutdown or reboot of a Proxmox VE node would kill. pve-guests.service skips the guests of HA (stopall in
 * PVE/API2/Nodes.pm), and pve-ha-lrm shuts them down only while it holds its lock (work in HA/LRM.pm). Pure.
 */
import { valueOf, type Observation } from '../observation/observation.ts';
import type { ProxmoxHa } from '../../tool-output/proxmox-ha.ts';
import { haOf, isHaDisarmed, quorateOf, type HaNodeFacts } from './proxmox-ha.ts';
import { hasSilentLrm } from './proxmox-node.ts';

export interface KilledGuests {
  /** vm:100 or ct:101 */
  readonly sids: readonly string[];
  /** `not-taken-over`: pve-ha-lrm runs, but has no lock or does not know the guest. `no-pmxcfs` affects guests without HA too. */
  readonly cause: 'disarmed' | 'lrm-stopped' | 'lrm-silent' | 'not-taken-over' | 'no-pmxcfs';
}

function findCause(name: string, ha: ProxmoxHa, own: Observation | undefined, live: readonly HaNodeFacts[]) {
  if (ha.manager?.disarm || isHaDisarmed(live)) return 'disarmed';
  const report = ha.lrms[name];
  const runsLrm = (own && valueOf(own.proxmoxHa)?.runsLrm) ?? report?.mode !== 'restart';
  if (!runsLrm) return 'lrm-stopped';
  if (own !== undefined && hasSilentLrm(own)) return 'lrm-silent';
  return report?.lacksLock === true ? 'not-taken-over' : null;
}

/** `live`: the nodes of Proxmox VE that answer now. Null when the node would shut down all its guests, or nothing tells. */
export function findKilledGuests(name: string, live: readonly HaNodeFacts[]): KilledGuests | null {
  const own = live.filter((node) => node.name === name);
  const observation = own[0]?.observation;
  const running = observation && valueOf(observation.guests)?.running;
  if (observation?.pmxcfs.state === 'absent') return running?.length ? { sids: running, cause: 'no-pmxcfs' } : null;
  // The node acts on its own copy of the files, also without quorum.
  const ha = [...own, ...quorateOf(live)].map(haOf).find((told) => told?.manager && told.requested);
  if (!ha?.manager || !ha.requested || ha.manager.isIgnoring === true) return null;
  const { manager, requested } = ha;
  const assigned = new Set(manager.services.flatMap(({ node, sid }) => (node === name ? sid : [])));
  const leftToHa = (running ?? [...assigned].filter((sid) => requested[sid] === 'started')).filter(
    (sid) => (requested[sid] ?? 'ignored') !== 'ignored',
  );
  const cause = findCause(name, ha, observation, live);
  // The target of a migration has a process before the manager assigns the guest to it.
  const isUnknown = (sid: string): boolean =>
    !assigned.has(sid) && !manager.services.some((service) => service.sid === sid);
  const sids = cause ? leftToHa : leftToHa.filter(isUnknown);
  return sids.length === 0 ? null : { sids, cause: cause ?? 'not-taken-over' };
}
