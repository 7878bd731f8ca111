/** Scenarios in which people write corosync.conf into the tree by hand, as the manual of Proxmox VE describes it. */
import { raiseConfigVersion, setConfigVersion, setValue } from '../../../agent/core/conf/index.ts';
import { toBase64 } from '../../../agent/node/tree/tree-files.ts';
import type { RolloutCluster } from './cluster.ts';
import type { Machine } from './machine.ts';
import { filesOfJoin } from './joining.ts';
import { AFTER, CONF, type Scenario } from './rollouts.ts';

const FORMED_MS = 4_000;

const machine = ({ nodes }: RolloutCluster, id: number): Machine => {
  const found = nodes.find((node) => node.id === id);
  if (found === undefined) throw new Error(`there is no n${id}`);
  return found;
};
const withToken = (token: number, version: number): string =>
  setConfigVersion(setValue(CONF, 'totem', 'token', String(token)), version);

/** `make`: writes the file, which then becomes a rollout. */
const byHand = (
  make: (cluster: RolloutCluster) => Promise<void>,
  ends: Scenario['ends'] = 'confirmed',
  more: Partial<Scenario> = {},
): Scenario => ({ ends, change: { kind: 'by-hand', after: null, make }, ...more });

const moveAfter = (cluster: RolloutCluster): Promise<void> => machine(cluster, 2).moveToTree(AFTER);

/** Starts a machine with the file that a person has copied there. */
function start(cluster: RolloutCluster, id: number, text: string): void {
  const added = machine(cluster, id);
  added.conf = text;
  added.knownConfs = { proven: [], refused: null, starts: null };
  added.boot();
}

/** Adds a node to those of `present`; a person starts it `afterMs` later. */
function adding(present: readonly number[], id: number, afterMs = FORMED_MS): Scenario {
  const strangers = [1, 2, 3].filter((one) => !present.includes(one));
  const { before } = filesOfJoin(CONF, strangers);
  const { after } = filesOfJoin(before, [id]);
  const make = async (cluster: RolloutCluster): Promise<void> => {
    await machine(cluster, 1).moveToTree(after);
    await cluster.schedule.sleep(afterMs);
    start(cluster, id, after);
  };
  return byHand(make, 'confirmed', { conf: before, off: [id], nodes: present.length + 1, byPerson: [id] });
}

/** Puts the file on every node and then into the tree, as `pvecm conf install-local` does without quorum. */
async function putOnEveryNode(cluster: RolloutCluster, text: string): Promise<void> {
  for (const node of cluster.nodes) {
    node.conf = text;
    node.startEngine();
  }
  await cluster.schedule.sleep(FORMED_MS);
  await machine(cluster, 1).access().write('corosync.conf', toBase64(text));
}

/** Moves the file into the tree again and again until this machine has it on its disk and keeps it. */
async function insist(cluster: RolloutCluster, on: Machine, text: string): Promise<void> {
  for (; on.conf !== text || on.trial !== null; await cluster.schedule.sleep(1_000)) {
    // An engine that has restarted no longer knows the votes that a person told it to expect.
    if (!cluster.isQuorate(on)) cluster.expectVotes(on, 1);
    else if (on.treeConf() !== text) await on.moveToTree(text).catch(() => undefined);
  }
}

/** n2 fails; the cluster goes on with a file without it, and later gets it back. */
async function toOneAndBack(cluster: RolloutCluster): Promise<void> {
  const first = machine(cluster, 1);
  machine(cluster, 2).powerOff();
  const alone = raiseConfigVersion(filesOfJoin(CONF, [2, 3]).before, 1).text;
  await insist(cluster, first, alone);
  const again = raiseConfigVersion(filesOfJoin(alone, [2]).after, 2).text;
  await insist(cluster, first, again);
  start(cluster, 2, again);
}

export const BY_HAND: Readonly<Record<string, Scenario>> = {
  'a file that was moved into /etc/pve': byHand(moveAfter),
  'a file that was moved into /etc/pve with Corosync': byHand(moveAfter, 'confirmed', { engine: 'corosync' }),
  'a moved file that one node cannot use': byHand(moveAfter, 'refused', {
    refuses: (node, text) => node === 3 && text === AFTER,
  }),
  'a moved file that cuts the network': byHand(moveAfter, 'reverted', { cutsNetwork: (text) => text === AFTER }),
  'a file that is moved twice': byHand(async (cluster) => {
    await moveAfter(cluster);
    await cluster.schedule.sleep(cluster.schedule.below(3_000));
    await moveAfter(cluster);
  }),
  'the files of two persons at once': byHand(async (cluster) => {
    await moveAfter(cluster);
    await cluster.schedule.sleep(cluster.schedule.below(3_000));
    await machine(cluster, 3).moveToTree(withToken(2_100, 3));
  }),
  'a file whose writer loses its power at once': byHand(async (cluster) => {
    await moveAfter(cluster);
    machine(cluster, 2).powerOff();
    cluster.schedule.later(60_000, () => machine(cluster, 2).boot());
  }),
  'an older file, as a restored database brings it': byHand(async (cluster) => {
    await machine(cluster, 1)
      .access()
      .write('corosync.conf', toBase64(setConfigVersion(CONF, 0)));
  }, 'none'),
  'a third node that a person adds': adding([1, 2], 3),
  'a second node that a person adds': adding([1], 2),
  'a second node that a person starts a minute later': adding([1], 2, 60_000),
  'one node of two, and both again': byHand(toOneAndBack, 'confirmed', {
    conf: filesOfJoin(CONF, [3]).before,
    nodes: 2,
    byPerson: [2],
  }),
  'a file that was put on every node': {
    ends: 'none',
    change: { kind: 'by-hand', after: AFTER, make: (cluster) => putOnEveryNode(cluster, AFTER) },
  },
};
