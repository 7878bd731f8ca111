/** Generates the broken states of a seed. Pure. */
import { seeded } from '../../electron/simulator/chance.ts';
import { changeAddress, cloneNode, replaceFile, workAlone, writeOnBothSides } from './agent/cluster-faults.ts';
import { damageDatabase, deleteAllDatabases, deleteDatabase, fillDisk, freezePmxcfs } from './agent/store-faults.ts';
import { pick, shuffle } from './choose.ts';
import { CHOSEN_FAULTS } from './chosen-faults.ts';
import { NODES, type NodeName, type TargetType } from './cluster.ts';
import { breakNetwork, breakService, damageFile, damageKey, damageName, forceQuorum } from './corosync-faults.ts';
import type { Fault, FaultGenerator } from './fault.ts';
import { failResource, forkPacemakerNode, pausePacemaker, wipePacemakerNode } from './pacemaker-faults.ts';
import { damageSharedFile, disarmHa, killGuest, lockOut, separateNode, stealGuest } from './proxmox-faults.ts';

export interface BrokenState {
  /** `SEED.NUMBER` or the name of a chosen fault, from which `findState` makes it again. */
  readonly id: string;
  readonly faults: readonly Fault[];
  /** The nodes that the app gets as hosts. */
  readonly hosts: readonly NodeName[];
  /** On Pacemaker. A fence device that fails leaves the cluster broken, and saves the time of a boot. */
  readonly fencing: 'fails' | 'disabled' | 'works' | null;
}

const COMMON = [damageFile, damageFile, damageKey, damageName, breakService, breakService, breakNetwork, forceQuorum];

const AGENT = [
  damageFile,
  damageFile,
  damageKey,
  damageName,
  breakService,
  breakNetwork,
  breakNetwork,
  forceQuorum,
  changeAddress,
  changeAddress,
  replaceFile,
  cloneNode,
  workAlone,
  writeOnBothSides,
  writeOnBothSides,
  damageDatabase,
  deleteAllDatabases,
  deleteDatabase,
  fillDisk,
  freezePmxcfs,
];

/** Consecutive states take their first faults from a shuffled deck, so that a short run has all kinds. */
const DECKS: Readonly<Record<TargetType, readonly FaultGenerator[]>> = {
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
  'agent-bundled': AGENT,
  'agent-corosync': AGENT,
};

/** A database is destroyed first, because a write under a forced quorum has no other copy. */
const urgencyOf = ({ destroysDatabase, isFirst }: Fault): number => (destroysDatabase ? 2 : Number(isFirst ?? false));

/** `number` counts from 1. */
export function generateState(type: TargetType, seed: number, number: number): BrokenState {
  const deck = DECKS[type];
  const round = Math.floor((number - 1) / deck.length);
  const first = shuffle(seeded(seed * 7919 + round), deck)[(number - 1) % deck.length] ?? damageFile;
  const chance = seeded(seed * 104_729 + number * 31 + deck.length);
  const others = deck.filter((generator) => generator !== first);
  const drawn = [first, ...(chance.happens(0.4) ? [pick(chance, others)] : [])].map((make) => make(chance, type));
  // After two losses of databases, it would depend on the timing which files are left.
  const faults = drawn.every(({ destroysDatabase }) => destroysDatabase) ? drawn.slice(0, 1) : drawn;
  return {
    id: `${seed}.${number}`,
    faults: faults.toSorted((a, b) => urgencyOf(b) - urgencyOf(a)),
    hosts: shuffle(chance, NODES).slice(0, pick(chance, [1, 2, 3, 3, 3])),
    fencing:
      type === 'pcs'
        ? pick(chance, ['fails', 'fails', 'fails', 'fails', 'disabled', 'disabled', 'works'] as const)
        : null,
  };
}

export function findState(type: TargetType, id: string): BrokenState {
  const [, seed, number] = /^(\d+)\.([1-9]\d*)$/.exec(id) ?? [];
  if (seed !== undefined) return generateState(type, Number(seed), Number(number));
  const chosen = CHOSEN_FAULTS[type] ?? {};
  const fault = chosen[id];
  if (fault !== undefined) return { id, faults: [fault], hosts: NODES, fencing: type === 'pcs' ? 'works' : null };
  throw new Error(
    `There is no state "${id}". Use SEED.NUMBER, such as ${['1.17', ...Object.keys(chosen)].join(', or ')}.`,
  );
}

export const describeState = ({ faults, fencing, hosts }: BrokenState): string =>
  [
    faults.map(({ label }) => label).join(' + '),
    ...(fencing === null ? [] : [`fencing ${fencing}`]),
    `app on ${hosts.join(' ')}`,
  ].join('; ');
