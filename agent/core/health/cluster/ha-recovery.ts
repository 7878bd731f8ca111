/** Predicts where the HA manager of Proxmox VE recovers the guests of failed nodes. The status and What if both use it. Pure. */
import { listed } from '../../conf/named-node.ts';
import { isOrAre } from '../../counted.ts';
import type { Effect } from '../forecast/effects.ts';
import { listHeldByMaintenance, mayChoose, rulesOf, withPartners, type PlacedService } from './ha-placement.ts';
import type { HaScene } from './ha-scene.ts';
import {
  describeHindered,
  findDoubt,
  findShortage,
  listHindered,
  type Demand,
  type Hindered,
  type Shortage,
} from './ha-targets.ts';

type Scene = Omit<HaScene, 'failingMigrations' | 'isTakingOver' | 'manager' | 'source'>;

export type Obstacle = 'configuration' | 'crm' | 'group' | 'rule' | 'storage' | Shortage['kind'];

export interface Recovery extends Omit<Effect, 'name'> {
  /** HA may make a choice that leaves the guest down. */
  readonly isAtRisk?: true;
  /** The nodes that HA may choose, and on which the guest does not start. */
  readonly hindered?: readonly Hindered[];
  readonly obstacle?: Obstacle;
  /** Only their maintenance mode keeps HA from choosing these nodes. */
  readonly inMaintenance?: readonly string[];
}

const stops = (reason: string, obstacle?: Obstacle): Recovery => ({
  fate: 'stops',
  to: [],
  reason,
  ...(obstacle && { obstacle }),
});
const unknown = (reason: string): Recovery => ({ fate: 'unknown', to: [], reason });

function predictOnNodes(ha: Scene, service: PlacedService, to: readonly string[]): Recovery {
  const { sid } = service;
  const { localStorages = [], replicas = [] } = ha.ties?.[sid] ?? {};
  if (replicas.length === 0 && localStorages.length > 0)
    return stops(`It has disks on local storage: ${localStorages.join(', ')}.`, 'storage');
  const hindered = listHindered(ha, sid, to);
  if (hindered.length > 0) {
    const where = `${describeHindered(hindered)}, so it would not start`;
    const others = to.filter((node) => !hindered.some(({ nodes }) => nodes.includes(node)));
    if (others.length === 0) return { ...stops(`HA would assign it to ${where}.`), hindered };
    // After a failed start HA tries one more of these nodes, which may or may not be a good one.
    const reason = `HA may assign it to ${where} there. ${findDoubt(ha, service, others) ?? ''}`.trim();
    return { ...unknown(reason), hindered, isAtRisk: true };
  }
  const doubt = findDoubt(ha, service, to);
  if (doubt !== null) return unknown(doubt);
  return {
    fate: 'moves',
    to,
    ...(replicas.length > 0 && { reason: 'It loses the changes since its last replication.' }),
  };
}

/** Does not allow for the memory and the devices that the other guests take. `ha`: with the lost nodes offline. */
function predictAlone(
  ha: Scene,
  service: PlacedService,
  lost: readonly string[],
  displaced: readonly PlacedService[],
): Recovery {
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
    const allows = `The HA ${kind} ${listed(rules.map(({ id }) => `"${id}"`))} allows`;
    const inMaintenance = listHeldByMaintenance(ha, service);
    if (inMaintenance.length === 0) return stops(`${allows} none of the remaining nodes.`, kind);
    const reason = `${allows} ${listed(inMaintenance)}, which ${isOrAre(inMaintenance)} in maintenance mode.`;
    return { ...stops(reason, kind), inMaintenance };
  }
  const partners = withPartners(ha, service.sid);
  const apart = new Set(rules.flatMap(({ kind, sids }) => (kind === 'apart' ? sids : [])));
  const rivals = displaced.filter(({ sid }) => !partners.has(sid) && apart.has(sid));
  if (rivals.length >= to.length)
    return unknown(
      `It must stay apart from ${rivals.map(({ sid }) => sid).join(', ')}, and the nodes may not suffice for all.`,
    );
  return predictOnNodes(ha, service, to);
}

interface Loss {
  readonly predict: (service: PlacedService) => Recovery;
  readonly demands: readonly Demand[];
}

function describeLoss(scene: Scene, lost: readonly string[]): Loss {
  const ha = {
    ...scene,
    nodes: scene.nodes.map((node) => (lost.includes(node.name) ? { ...node, state: 'offline' } : node)),
  };
  const displaced = listDisplaced(ha, lost);
  const known = new Map(displaced.map((service) => [service, predictAlone(ha, service, lost, displaced)]));
  const moving = [...known].flatMap(([{ sid }, { fate, to }]) => {
    const needs = ha.ties?.[sid]?.needs;
    return fate === 'moves' && needs !== undefined ? { needs, to } : [];
  });
  return {
    predict: (service) => known.get(service) ?? predictAlone(ha, service, lost, displaced),
    demands: [...Map.groupBy(moving, ({ to }) => to.join()).values()].map((same) => ({
      nodes: same[0]?.to ?? [],
      memory: same.reduce((sum, { needs }) => sum + needs.memory.least, 0),
      mappings: same.flatMap(({ needs }) => needs.mappings),
    })),
  };
}

/** Callers ask for thousands of guests, and those of one node share a loss. */
const losses = new WeakMap<Scene, Map<string, Loss>>();

/** `lost`: the names of the nodes that fail. The others keep quorum. */
export function predictService(scene: Scene, service: PlacedService, lost: readonly string[]): Recovery {
  const ofScene = losses.get(scene) ?? new Map<string, Loss>();
  const loss = ofScene.get(lost.join()) ?? describeLoss(scene, lost);
  losses.set(scene, ofScene.set(lost.join(), loss));
  const alone = loss.predict(service);
  const shortage = alone.fate === 'moves' ? findShortage(scene, service.sid, alone.to, loss.demands) : null;
  return shortage === null ? alone : { ...unknown(shortage.reason), obstacle: shortage.kind, isAtRisk: true };
}

const listDisplaced = ({ services }: Scene, lost: readonly string[]): PlacedService[] =>
  services.filter(({ node, wanted }) => wanted === 'started' && lost.includes(node ?? ''));
