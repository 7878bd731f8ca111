/**
 * Breaks a simulated cluster in the seconds after it has confirmed a corosync.conf. A node that has heard of the confirmation must
 * never have an older file again.
 */
import assert from 'node:assert/strict';
import { versionOf } from '../../../agent/core/conf/read-model.ts';
import { isConfirmed } from '../../../agent/rollout/last-good/choose-conf.ts';
import type { RolloutCluster } from './cluster.ts';
import type { Machine } from './machine.ts';
import { BY_HAND } from './by-hand.ts';
import { carryOut, SCENARIOS, type Scenario } from './rollouts.ts';

export interface Disaster {
  /** Time between the confirmation and the failure. Milliseconds. */
  readonly afterMs: number;
  /** `slow-switch`: the power fails, and the network comes back long after the machines. */
  readonly kind: 'network' | 'power' | 'slow-switch' | 'pmxcfs-and-network';
  /** Ids of the nodes that fail. */
  readonly nodes: readonly number[];
  readonly lastsMs: number;
}

const ALL = [1, 2, 3];
export const DISASTERS: readonly Disaster[] = [50, 0, 1_500].flatMap((afterMs) => [
  { afterMs, kind: 'network', nodes: ALL, lastsMs: 60_000 },
  { afterMs, kind: 'slow-switch', nodes: ALL, lastsMs: 90_000 },
  { afterMs, kind: 'pmxcfs-and-network', nodes: ALL, lastsMs: 60_000 },
  { afterMs, kind: 'power', nodes: ALL, lastsMs: 150_000 },
  { afterMs, kind: 'power', nodes: [2], lastsMs: 150_000 },
]);

/** Every way in which the cluster confirms a file, or keeps the one that it has. */
export const CONFIRMED: Readonly<Record<string, Scenario>> = {
  ...SCENARIOS,
  ...Object.fromEntries(
    ['a file that was moved into /etc/pve', 'a file that was put on every node'].map((name) => [
      name,
      BY_HAND[name] ?? assert.fail(name),
    ]),
  ),
};

/** Milliseconds. */
const POLL_MS = 100;
const BOOT_MS = 4_000;

function strike({ nodes, schedule }: RolloutCluster, { kind, nodes: hit, lastsMs }: Disaster): void {
  const victims = nodes.filter(({ id, left }) => hit.includes(id) && left === null);
  const cut = (isCut: boolean): void => {
    for (const node of victims) node.isCut = isCut;
    nodes[0]?.cluster.ringChanged();
  };
  if (kind !== 'power') cut(true);
  if (kind === 'pmxcfs-and-network') {
    for (const node of victims) node.endProcess();
    schedule.later(BOOT_MS, () => victims.forEach((node) => node.startProcess()));
  }
  if (kind === 'power' || kind === 'slow-switch') {
    for (const node of victims) node.powerOff();
    schedule.later(kind === 'power' ? lastsMs : BOOT_MS, () => victims.forEach((node) => node.boot()));
  }
  if (kind !== 'power') schedule.later(lastsMs, () => cut(false));
}

/**
 * Carries out the scenario with this disaster. Resolves to a description of what went wrong; empty when nothing did.
 */
export async function surviveAfter(scenario: Scenario, disaster: Disaster): Promise<string> {
  const wrong = new Set<string>();
  let hasStruck = false;
  const ended = (cluster: RolloutCluster, text: string): void => {
    const { nodes, schedule } = cluster;
    const heard = new Set<Machine>();
    cluster.isTroubled = true;
    const look = (): void => {
      for (const node of nodes) {
        if (node.left !== null) continue;
        const isTold = scenario.ends !== 'none';
        const knows = isTold ? node.trial === null : isConfirmed(node.knownConfs, text);
        if (node.conf === text && knows) heard.add(node);
        // A newer file is fine: nodes that join together get their votes by later changes.
        else if (heard.has(node) && node.conf !== text && (versionOf(node.conf) ?? 0) <= (versionOf(text) ?? 0))
          wrong.add(`n${node.id} has version ${versionOf(node.conf)} again, and ${versionOf(text)} is confirmed`);
      }
      schedule.later(POLL_MS, look);
    };
    look();
    schedule.later(disaster.afterMs, () => {
      hasStruck = true;
      strike(cluster, disaster);
    });
    schedule.later(disaster.afterMs + disaster.lastsMs + BOOT_MS, () => void (cluster.isTroubled = false));
  };
  try {
    await carryOut({ ...scenario, ended }, 1, null);
  } catch (error) {
    assert.ok(error instanceof Error);
    wrong.add(error.message);
  }
  if (!hasStruck) wrong.add('nobody has noted that the file is confirmed');
  return [...wrong].join('; ');
}
