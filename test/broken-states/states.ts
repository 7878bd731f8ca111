/** Generates the broken states of a seed. Pure. */
import { seeded } from '../../electron/simulator/chance.ts';
import { pick, shuffle } from './choose.ts';
import { NODES, type ClusterType, type NodeName } from './cluster.ts';
import { breakNetwork, breakService, damageFile, damageKey, damageName, forceQuorum } from './corosync-faults.ts';
import type { Fault, FaultGenerator } from './fault.ts';
import { failResource, forkPacemakerNode, pausePacemaker, wipePacemakerNode } from './pacemaker-faults.ts';
import { damageSharedFile, disarmHa, killGuest, lockOut, separateNode, stealGuest } from './proxmox-faults.ts';

export interface BrokenState {
  /** `SEED.NUMBER`, from which `generateState` makes it again. */
  readonly id: string;
  readonly faults: readonly Fault[];
  /** The nodes that the app gets as hosts. */
  readonly hosts: readonly NodeName[];
  /** On Pacemaker. A fence device that fails leaves the cluster broken, and saves the time of a boot. */
  readonly fencing: 'fails' | 'disabled' | 'works' | null;
}

const COMMON = [damageFile, damageFile, damageKey, damageName, breakService, breakService, breakNetwork, forceQuorum];

/** Consecutive states take their first faults from a shuffled deck, so that a short run has all kinds. */
const DECKS: Readonly<Record<ClusterType, readonly FaultGenerator[]>> = {
  pcs: [
    ...COMMON,
    damageFile,
    damageFile,
    breakNetwork,
    pausePacemaker,
    failResource,
    wipePacemakerNode,
    forkPacemakerNode,
  ],
  proxmox: [
    ...COMMON,
    damageSharedFile,
    damageSharedFile,
    breakService,
    breakNetwork,
    lockOut,
    disarmHa,
    killGuest,
    stealGuest,
    separateNode,
    separateNode,
  ],
};

/** `number` counts from 1. */
export function generateState(type: ClusterType, seed: number, number: number): BrokenState {
  const deck = DECKS[type];
  const round = Math.floor((number - 1) / deck.length);
  const first = shuffle(seeded(seed * 7919 + round), deck)[(number - 1) % deck.length] ?? damageFile;
  const chance = seeded(seed * 104_729 + number * 31 + deck.length);
  const others = deck.filter((generator) => generator !== first);
  const faults = [first, ...(chance.happens(0.4) ? [pick(chance, others)] : [])].map((make) => make(chance, type));
  return {
    id: `${seed}.${number}`,
    faults: faults.toSorted((a, b) => Number(b.isFirst ?? false) - Number(a.isFirst ?? false)),
    hosts: shuffle(chance, NODES).slice(0, pick(chance, [1, 2, 3, 3, 3])),
    fencing:
      type === 'pcs'
        ? pick(chance, ['fails', 'fails', 'fails', 'fails', 'disabled', 'disabled', 'works'] as const)
        : null,
  };
}

export const describeState = ({ faults, fencing, hosts }: BrokenState): string =>
  [
    faults.map(({ label }) => label).join(' + '),
    ...(fencing === null ? [] : [`fencing ${fencing}`]),
    `app on ${hosts.join(' ')}`,
  ].join('; ');
