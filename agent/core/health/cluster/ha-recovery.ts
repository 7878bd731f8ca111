/** Predicts where the HA manager of Proxmox VE recovers the guests of failed nodes. The status and What if both use it. Pure. */
import { listed } from '../../conf/named-node.ts';
import type { Effect, FailureForecast, NodeLoss } from '../failure-forecast.ts';
import { mayChoose, rulesOf, withPartners, type PlacedService } from './ha-placement.ts';
import type { HaScene } from './ha-scene.ts';

type Scene = Omit<HaScene, 'isTakingOver' | 'manager' | 'source'>;

export type Obstacle = 'configuration' | 'crm' | 'directory' | 'group' | 'lrm' | 'replica' | 'rule' | 'storage';

interface Recovery extends Omit<Effect, 'name'> {
  /** HA may make a choice that leaves the guest down. */
  readonly isAtRisk?: true;
  /** The nodes whose faults are in the way. */
  readonly blockedBy?: readonly string[];
  readonly obstacle?: Obstacle;
}

const stops = (reason: string, obstacle?: Obstacle): Recovery => ({
  fate: 'stops',
  to: [],
  reason,
  ...(obstacle && { obstacle }),
});
const unknown = (reason: string): Recovery => ({ fate: 'unknown', to: [], reason });

function predictOnNodes(ha: Scene, sid: string, to: readonly string[]): Recovery {
  const { hasDevices = false, localStorages = [], replicas = [] } = ha.ties?.[sid] ?? {};
  if (replicas.length === 0 && localStorages.length > 0)
    return stops(`It has disks on local storage: ${localStorages.join(', ')}.`, 'storage');
  const bare = to.filter((node) => ha.bareNodes.includes(node));
  const blockedBy = bare.length > 0 ? bare : to.filter((node) => ha.deadLrms.has(node));
  if (blockedBy.length > 0) {
    const obstacle = bare.length > 0 ? 'directory' : 'lrm';
    const fault = bare.length > 0 ? 'the directory in /etc/pve is missing' : 'pve-ha-lrm is not responding';
    const where = `${listed(blockedBy)}, where ${fault}, so it would not start.`;
    return blockedBy.length === to.length
      ? { ...stops(`HA would assign it to ${where}`, obstacle), blockedBy }
      : { ...unknown(`HA may assign it to ${where}`), blockedBy, obstacle, isAtRisk: true };
  }
  if (replicas.length > 0 && to.some((node) => !replicas.includes(node)))
    return {
      ...unknown('HA may choose a node that has no replica of its disks.'),
      obstacle: 'replica',
      isAtRisk: true,
    };
  if (hasDevices) return unknown('It uses a device of its node, which the next node may lack.');
  return {
    fate: 'moves',
    to,
    ...(replicas.length > 0 && { reason: 'It loses the changes since its last replication.' }),
  };
}

/** `lost`: the names of the nodes that fail. The others keep quorum. */
export function predictService(scene: Scene, service: PlacedService, lost: readonly string[]): Recovery {
  const ha = { ...scene, nodes: scene.nodes.filter(({ name }) => !lost.includes(name)) };
  if (ha.isDisarmed) return stops('HA is disarmed.');
  if (service.state === 'error') return stops('It is in the error state, so HA does not recover it.');
  if (service.state === 'freeze') return stops('It is frozen, so HA does not recover it.');
  if (ha.crms.every((node) => lost.includes(node)))
    return stops('pve-ha-crm is not running on any remaining node.', 'crm');
  if (ha.unconfigured.includes(service.sid)) return stops('It has no configuration in /etc/pve.', 'configuration');
  if (ha.ties === null) return unknown('No node has reported the HA rules and the disks of the guests.');
  const rules = rulesOf(ha, service.sid);
  const unread = rules.find(({ kind }) => kind === 'other');
  if (unread !== undefined) return unknown(`The app does not know the type of the HA rule "${unread.id}".`);
  const to = mayChoose(ha, service);
  if (to.length === 0 && rules.length === 0) return stops('No other node is available to HA.');
  if (to.length === 0) {
    const kind = rules.every(({ isGroup }) => isGroup) ? 'group' : 'rule';
    return stops(
      `The HA ${kind} ${listed(rules.map(({ id }) => `"${id}"`))} allows none of the remaining nodes.`,
      kind,
    );
  }
  const partners = withPartners(ha, service.sid);
  const rivals = listDisplaced(ha, lost).filter(
    ({ sid }) => !partners.has(sid) && rules.some(({ kind, sids }) => kind === 'apart' && sids.includes(sid)),
  );
  if (rivals.length >= to.length)
    return unknown(
      `It must stay apart from ${rivals.map(({ sid }) => sid).join(', ')}, and the nodes may not suffice for all.`,
    );
  return predictOnNodes(ha, service.sid, to);
}

const listDisplaced = ({ services }: Scene, lost: readonly string[]): PlacedService[] =>
  services.filter(({ node, wanted }) => wanted === 'started' && lost.includes(node ?? ''));

export function predictRecovery(ha: Scene, loss: NodeLoss): FailureForecast {
  const lost = loss.lost.map(({ name }) => name);
  const started = ha.services.filter(({ wanted }) => wanted === 'started');
  if (started.length === 0) return { effects: [], basis: '' };
  if (!loss.isQuorate)
    return {
      effects: (ha.isDisarmed ? listDisplaced(ha, lost) : started).map(({ sid }) => ({
        name: sid,
        fate: 'stops',
        to: [],
      })),
      basis: ha.isDisarmed
        ? 'HA is disarmed, so no watchdog resets the remaining nodes.'
        : 'Without quorum, each node with an armed watchdog resets itself after about a minute. That also stops its other guests.',
    };
  return {
    effects: listDisplaced(ha, lost).map((service) => {
      const { fate, reason, to } = predictService(ha, service, lost);
      return { name: service.sid, fate, to, ...(reason !== undefined && { reason }) };
    }),
    basis:
      'Predicted from the HA rules. Recovery takes about two minutes. Among equal nodes, HA chooses by their load at that time.',
  };
}
