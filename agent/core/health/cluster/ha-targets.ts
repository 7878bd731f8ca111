/** Says whether an HA guest of Proxmox VE would start on the nodes among which HA chooses. HA itself does not check that. Pure. */
import { listed } from '../../conf/named-node.ts';
import type { Ties } from '../observation/ha-rules.ts';
import { describeLack, findLack, findUnreported, nameMapping, type Lack } from './guest-lacks.ts';
import type { PlacedService } from './ha-placement.ts';
import type { HaScene } from './ha-scene.ts';

type Scene = Pick<HaScene, 'bareNodes' | 'deadLrms' | 'targets' | 'ties'>;

const OF_NODE = {
  directory: 'the directory in /etc/pve is missing',
  lrm: 'pve-ha-lrm is not responding',
  watchdog: 'watchdog-mux is not running',
  replica: 'its disks have no replica',
} as const;

/** Why a guest does not start on a node. */
export type Hindrance = Lack | { readonly kind: keyof typeof OF_NODE };

export interface Hindered {
  readonly hindrance: Hindrance;
  readonly nodes: readonly string[];
}

export const isLack = (hindrance: Hindrance): hindrance is Lack => !(hindrance.kind in OF_NODE);

const describe = (hindrance: Hindrance): string =>
  isLack(hindrance) ? describeLack(hindrance) : OF_NODE[hindrance.kind];

function findHindrance(ha: Scene, ties: Ties | undefined, node: string): Hindrance | null {
  if (ha.bareNodes.includes(node)) return { kind: 'directory' };
  if (ha.deadLrms.has(node)) return { kind: 'lrm' };
  const target = ha.targets.get(node) ?? {};
  if (target.hasWatchdog === false) return { kind: 'watchdog' };
  if (ties !== undefined && ties.replicas.length > 0 && !ties.replicas.includes(node)) return { kind: 'replica' };
  return ties?.needs === undefined ? null : findLack(ties.needs, node, target);
}

/** The nodes on which the guest is known not to start, grouped by the reason. */
export function listHindered(ha: Scene, sid: string, nodes: readonly string[]): Hindered[] {
  const ties = ha.ties?.[sid];
  const found = nodes.flatMap((node) => {
    const hindrance = findHindrance(ha, ties, node);
    return hindrance === null ? [] : { hindrance, node };
  });
  return [...Map.groupBy(found, ({ hindrance }) => describe(hindrance)).values()].flatMap((same) =>
    same.slice(0, 1).map(({ hindrance }) => ({ hindrance, nodes: same.map(({ node }) => node) })),
  );
}

/** "hp2 or hp3, where the bridge vmbr1 is missing" */
export const describeHindered = (all: readonly Hindered[]): string =>
  all.map(({ hindrance, nodes }) => `${nodes.join(' or ')}, where ${describe(hindrance)}`).join(', or to ');

/** A sentence about the evidence that is missing for a start on these nodes; null when there is all. */
export function findDoubt(
  { targets, ties }: Scene,
  { node: home, sid }: PlacedService,
  nodes: readonly string[],
): string | null {
  const { hasDevices = false, needs } = ties?.[sid] ?? {};
  if (hasDevices) return 'It uses a device of its node, which the next node may lack.';
  if (needs === undefined) return 'No node has reported the storages, bridges and devices that it needs.';
  if (needs.unchecked.length > 0)
    return `Its configuration contains ${listed(needs.unchecked)}, which may not work on another node.`;
  for (const node of nodes) {
    const target = targets.get(node);
    if (target === undefined) return `The app has no connection to ${node}, which HA may choose.`;
    const open =
      target.hasWatchdog === undefined
        ? 'whether watchdog-mux is running'
        : findUnreported(needs, target, targets.get(home ?? '') ?? {});
    if (open !== null) return `${node} has not reported ${open}.`;
  }
  return null;
}

/** The guests that HA distributes among the same nodes. */
export interface Demand {
  readonly nodes: readonly string[];
  /** Bytes. */
  readonly memory: number;
  readonly mappings: readonly string[];
}

export interface Shortage {
  readonly kind: 'memory' | 'devices';
  readonly reason: string;
}

/**
 * Finds what would not suffice for all the guests that HA recovers together. It assumes that HA distributes them well.
 * A VM starts without enough free memory, but the kernel kills a guest once they use it.
 */
export function findShortage(
  { targets, ties }: Scene,
  sid: string,
  nodes: readonly string[],
  demands: readonly Demand[],
): Shortage | null {
  const { mappings = [], memory } = ties?.[sid]?.needs ?? {};
  const least = memory?.least ?? 0;
  if (least === 0) return null;
  const freeOn = (node: string): number => targets.get(node)?.freeMemory ?? Infinity;
  const small = nodes.filter((node) => freeOn(node) < least);
  if (small.length > 0)
    return {
      kind: 'memory',
      reason: `HA may assign it to ${small.join(' or ')}, where too little memory is free for it.`,
    };
  const rivals = demands.filter((demand) => demand.nodes.every((node) => nodes.includes(node)));
  const sum = (values: readonly number[]): number => values.reduce((total, value) => total + value, 0);
  if (sum(rivals.map((demand) => demand.memory)) > sum(nodes.map(freeOn)))
    return {
      kind: 'memory',
      reason: `Too little memory is free on ${listed(nodes)} for all guests that HA would recover there.`,
    };
  const scarce = mappings.find(
    (mapping) =>
      sum(rivals.map((demand) => demand.mappings.filter((one) => one === mapping).length)) >
      sum(nodes.map((node) => targets.get(node)?.mappings?.[mapping] ?? Infinity)),
  );
  return scarce === undefined
    ? null
    : {
        kind: 'devices',
        reason: `Too few devices of ${nameMapping(scarce)} are free on ${listed(nodes)} for all guests that HA would recover there.`,
      };
}
