/** Describes HA of Proxmox VE with the same fields as Pacemaker. Pure. */
import type { AffinityRule } from '../../../../agent/core/health/observation/ha-rules.ts';
import { onlyNodes } from '../../../../agent/core/health/cluster/ha-placement.ts';
import type { HaResource, HaView, ShownResource, ShownRule } from '../../api.ts';
import type { ProxmoxState } from './state.ts';
import { isMigrating, type Service } from './ha-status.ts';

export function proxmoxHaView(state: ProxmoxState): HaView {
  const { isDisarmed, isQuorate, nodes, rules, services } = state.ha;
  return {
    by: 'proxmox',
    canChange: false,
    pacemaker: 'running',
    reason: null,
    isPaused: isDisarmed,
    isQuorate,
    nodes,
    resources: services.map((service) => resourceOf(service, state)),
    rules: rules.map(ruleOf),
    checks: [],
    fencing: { kind: 'watchdog', devices: [], resets: [] },
  };
}

const ruleOf = ({ id, isGroup, isNegative, kind, nodes, sids, unused }: AffinityRule): ShownRule => ({
  id: isGroup ? `ha-group-${id}` : id,
  kind,
  resources: sids,
  nodes: nodes.map(({ name, priority }) => (priority === 0 ? name : `${name} (priority ${priority})`)),
  origin: `${isGroup ? 'Group' : 'Rule'} "${id}"`,
  ...(isNegative && { isNegative }),
  ...(unused !== null && { unused }),
});

function resourceOf(service: Service, state: ProxmoxState): ShownResource {
  const { isIgnored, node, sid, vmid, wanted } = service;
  const now = stateOf(service, state);
  return {
    id: sid,
    name: sid,
    vmid,
    group: null,
    nodes: node === null || (now.state === 'stopped' && now.doubt === undefined) ? [] : [node],
    isWanted: wanted !== 'stopped' && wanted !== 'disabled',
    isManaged: !isIgnored && service.state !== 'freeze',
    onlyOn: onlyNodes(state.ha, sid),
    failures: [],
    ...now,
  };
}

type Now = Pick<ShownResource, 'doubt' | 'note' | 'state'>;

/** get_verbose_service_state in src/PVE/HA/Tools.pm. */
const STATES = new Map<string, HaResource['state']>([
  ['started', 'running'],
  ['starting', 'starting'],
  ['request_start', 'starting'],
  ['stopping', 'stopping'],
  ['request_stop', 'stopping'],
  ['stopped', 'stopped'],
  ['disabled', 'stopped'],
]);

export const haFences = (node: string): string => `${node} has failed. HA is waiting for it to be fenced.`;

export const HA_RECOVERS = 'Its node has failed. HA is looking for another node.';

export const haGaveUp = (sid: string): string =>
  `HA has stopped trying to recover the resource. Fix the cause, then clear the error with "ha-manager set ${sid} --state disabled".`;

export const haSilentOn = (node: string): string => `HA is not responding on ${node}.`;

function stateOf(service: Service, { guests, ha }: ProxmoxState): Now {
  const { isIgnored, node, sid, state, verbose, vmid, wanted } = service;
  if (state === 'error') return { state: 'blocked', note: haGaveUp(sid) };
  if (state === 'fence') return { state: 'failed', note: haFences(node ?? '') };
  if (state === 'recovery') return { state: 'failed', note: HA_RECOVERS };
  const guest = guests.find((one) => one.vmid === vmid);
  if (guest === undefined) return { state: 'stopped', doubt: 'unknown', note: 'No guest has this VMID.' };
  if (guest.state === 'unknown') return { state: 'stopped', doubt: 'unknown', note: guest.detail ?? '' };
  if (guest.state === 'paused' && guest.detail !== null) return { state: 'failed', note: guest.detail };
  // The manager says "freeze" and "ignored" of running and of stopped guests alike.
  const own = guest.state === 'running' || guest.state === 'paused' ? 'running' : 'stopped';
  if (isIgnored || state === 'freeze') return { state: own };
  if (ha.nodes.some((one) => one.name === node && one.state === 'offline'))
    return { state: own, note: haSilentOn(node ?? '') };
  if (isMigrating(service)) return { state: 'moving' };
  // The manager goes on saying "started" until the LRM's next round.
  if (verbose === 'started' && own === 'stopped') return { state: own, doubt: 'queued' };
  const isQueued = state === null || (state === 'stopped' && wanted === 'started') || verbose === 'stopping';
  return isQueued ? { state: own, doubt: 'queued' } : { state: STATES.get(verbose) ?? own };
}
