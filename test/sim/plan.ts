/** The plan of a run, drawn from its seed: the cluster's configuration, the faults and the load. */
import { quorumSettingsOf, type QuorumSettings } from '../../agent/core/quorum/quorum.ts';
import { nodeId, type NodeId } from '../../agent/core/totem/ids.ts';
import type { RingTimeouts } from '../../agent/core/totem/ring-types.ts';
import { seeded, type Chance } from '../../electron/simulator/chance.ts';
import type { PacketFaults } from '../../electron/simulator/network.ts';
import type { Machine } from './processors.ts';

export interface Faults extends PacketFaults {
  /** Milliseconds between two incidents (partition, kill, pause, one-way cut, ...), on average. */
  readonly incidents: number;
}

interface Workload {
  /** Average milliseconds between two bursts of messages of a node. */
  readonly pause: number;
  /** Most messages in a burst. */
  readonly burst: number;
  /** Most bytes of a usual message, and of one in a hundred. */
  readonly small: number;
  readonly large: number;
}

export interface Plan {
  readonly seed: number;
  readonly nodes: readonly NodeId[];
  /** Number of links between the nodes, simulated with probes and detours. Without it every packet goes straight to its receivers. */
  readonly links?: number;
  /** The nodes share these processors. Without it a node handles everything in no time. */
  readonly machine?: Machine;
  readonly timeouts: RingTimeouts;
  readonly datagram: number;
  readonly window: number;
  readonly patient: boolean;
  readonly quorum: QuorumSettings;
  readonly faults: Faults;
  readonly workload: Workload;
  /** Milliseconds of virtual time with faults, before the network heals. */
  readonly storm: number;
}

/** The defaults of the bundled engine for a ring of so many nodes. */
export function defaultTimeouts(nodes: number): RingTimeouts {
  const token = 800 + 20 * Math.max(0, nodes - 2);
  const retransmit = Math.round(token / 12);
  const hold = Math.round(token / 5);
  const consensus = Math.round(token * 0.4);
  return { token, retransmit, hold, join: 50, consensus, merge: 200 };
}

export const CALM: Faults = {
  loss: 0,
  duplication: 0,
  corruption: 0,
  late: 0,
  latest: 1,
  delay: 1,
  incidents: Infinity,
};

/** Draws everything from the seed, the configuration too, because some defects show only with one configuration. */
export function planOf(seed: number, nodes: number): Plan {
  const chance = seeded(seed * 7919 + nodes);
  const ids = Array.from({ length: nodes }, (_, index) => nodeId(index + 1));
  const pick = <T>(...choices: readonly [T, ...T[]]): T => choices[chance.below(choices.length)] ?? choices[0];
  const datagram = pick(150, 300, 1400);
  const large = pick(0, 40, 300) * (datagram - 61);
  const timeouts = timeoutsOf(chance, nodes);
  return {
    seed,
    nodes: ids,
    timeouts,
    datagram,
    window: pick(1, 8, 20, 64),
    patient: chance.happens(0.3),
    quorum: quorumOf(chance, ids),
    faults: {
      loss: pick(0, 0.01, 0.05, 0.1),
      duplication: pick(0, 0.02, 0.1),
      corruption: pick(0, 0.01),
      late: pick(0, 0, 0.003, 0.03),
      // Late enough to arrive in the recovery of the next ring.
      latest: 1.5 * (timeouts.token + timeouts.consensus),
      delay: pick(1, 5, 10),
      incidents: pick(250, 600, 1200),
    },
    workload: { pause: pick(20, 80, 300), burst: pick(1, 1, 5, 40), small: pick(20, 120, 900), large },
    storm: 2000 + chance.below(5000),
  };
}

function timeoutsOf(chance: Chance, nodes: number): RingTimeouts {
  const usual = defaultTimeouts(nodes);
  if (chance.happens(0.5)) return usual;
  const token = 200 + 20 * nodes + chance.below(800);
  const consensus = Math.round(token * (0.3 + chance.below(10) / 10));
  return {
    ...usual,
    token,
    consensus,
    retransmit: Math.round(token / (5 + chance.below(10))),
    hold: 10 + chance.below(token / 4),
  };
}

function quorumOf(chance: Chance, ids: readonly NodeId[]): QuorumSettings {
  const uneven = chance.happens(0.2);
  const votes = new Map(ids.map((id) => [id, uneven ? chance.below(3) : 1]));
  if ([...votes.values()].every((count) => count === 0)) votes.set(nodeId(1), 1);
  return quorumSettingsOf(votes, {
    twoNode: ids.length === 2 && !uneven && chance.happens(0.5),
    waitForAll: chance.happens(0.2),
    autoTieBreaker: chance.happens(0.3),
    lastManStanding: chance.happens(0.2),
    lastManStandingWindow: 500 + chance.below(1500),
    allowDownscale: chance.happens(0.2),
  });
}
