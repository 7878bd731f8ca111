/** A listed node that has lost its cluster files rejoins under its ID, and one that leaves forgets the keys of the others. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { joinCluster } from '../../../agent/changes/join/join.ts';
import { makeRejoinTicket } from '../../../agent/changes/join/rejoin.ts';
import type { JoinTicket } from '../../../agent/core/changes/join/ticket.ts';
import { newConf } from '../../../agent/core/conf/index.ts';
import { keepOwnFiles } from '../../../agent/node/left-cluster/separate.ts';
import { memoryNode, stepWatcher, type MemoryNode } from './memory-node.ts';

const CONF = newConf({
  clusterName: 'lab',
  transport: 'udpu',
  secauth: 'on',
  nodes: [1, 2, 3].map((nodeId) => ({
    nodeId,
    name: `pve${nodeId}`,
    votes: 1,
    addresses: [{ link: 0, address: `10.0.0.${nodeId}` }],
  })),
});

/** `others`: the ids of the other nodes that are online. */
function member(...others: number[]): MemoryNode {
  const node = Object.assign(memoryNode('pve1'), { conf: CONF, authkey: 'a2V5', others });
  node.running.engine = true;
  node.tree?.set('corosync.conf', CONF).set('nodes/pve2/lxc/100.conf', 'arch: amd64\n');
  return node;
}

const ticketFrom = ({ ports }: MemoryNode, name = 'pve2'): Promise<JoinTicket> =>
  makeRejoinTicket(ports, ports.engine.status() ?? assert.fail(), name);

test('only a listed node that is offline is readmitted, and only with the file of the cluster', async () => {
  const { authkey, conf, nodeId, rejoin } = await ticketFrom(member(3));
  assert.deepEqual([authkey, conf, nodeId, rejoin], ['a2V5', CONF, 2, { vmids: [100], awaitsOthers: false }]);
  await assert.rejects(ticketFrom(member(2, 3)), /pve2 is online/);
  await assert.rejects(ticketFrom(member(3), 'pve9'), /pve9/);
  await assert.rejects(ticketFrom(Object.assign(member(3), { conf: `${CONF}# edit\n` })), /differs from the copy/);
});

test('a host with a guest that the cluster does not know is refused, and stays unchanged', async () => {
  const node = memoryNode('pve2');
  node.tree?.set('nodes/pve2/lxc/100.conf', '').set('nodes/pve2/qemu-server/105.conf', '');
  await assert.rejects(
    joinCluster(node.ports, await ticketFrom(member(3)), stepWatcher()),
    /pve2 has 1 guest that the cluster does not know: 105\./,
  );
  assert.deepEqual([node.calls, node.conf], [[], null]);
});

test('the old copy of a guest stays in the backup, and is not imported a second time', async () => {
  const node = Object.assign(memoryNode('pve2'), { others: [1, 3] });
  node.tree?.set('nodes/pve2/lxc/100.conf', 'old');
  await joinCluster(node.ports, await ticketFrom(member(3)), stepWatcher());
  const guestsIn = (tree: MemoryNode['tree']): string[] => [...(tree?.keys() ?? [])].filter((path) => /lxc/.test(path));
  assert.deepEqual(
    [node.conf, guestsIn(node.tree), [...node.setAside.values()].map(guestsIn)],
    [CONF, [], [['nodes/pve2/lxc/100.conf']]],
  );
});

test("a node that leaves keeps its own root key and the administrator's, and drops those of the others", async () => {
  const node = member(2, 3);
  const kept = 'ssh-ed25519 AAAA1 root@pve1\nssh-ed25519 AAAA4 admin@office\n';
  node.tree?.set('priv/authorized_keys', `ssh-ed25519 AAAA2 root@pve2\n${kept}ssh-ed25519 AAAA3 root@pve3\n`);
  await keepOwnFiles(node.ports.tree, 'pve1');
  assert.equal(node.tree?.get('priv/authorized_keys'), kept);
});
