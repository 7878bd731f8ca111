/** The advice of the page leads a real Proxmox VE cluster with HA out of a lost quorum, and past a dead node. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { recoverFrom } from '../../administrator/on-hosts.ts';
import { whyNoHosts } from '../lab/host-lab.ts';
import type { Host } from '../lab/host.ts';
import { PveCluster } from '../proxmox/pve-cluster.ts';

describe('the administrator on Proxmox VE', { skip: whyNoHosts() }, () => {
  let pve: PveCluster;
  const node = (index: number): Host => pve.nodes[index] ?? assert.fail();

  before(async () => {
    pve = await PveCluster.up({ hasSecondLink: true, hasShortHaRounds: true });
    await pve.addGuests([
      { vmid: 100, node: node(2), isHa: true },
      { vmid: 110, node: node(2), isHa: false },
    ]);
  });
  after(() => pve?.down());

  test('a dead node is removed before HA has fenced it, and its guests are recovered', async () => {
    const moves = await recoverFrom({ lab: pve.lab, nodes: pve.nodes, failing: new Map([[node(2), 'lost']]) });
    assert.ok(moves.includes('Remove hp3…'), moves.join());
    assert.equal((await pve.nodesRunning(100)).length, 1);
    await node(0).runOnConsole('! grep hp3 /etc/pve/corosync.conf && ls /etc/pve/nodes/hp[12]/qemu-server/110.conf');
  });

  test('quorum is forced on one of two nodes, and the other returns', async () => {
    const nodes = [node(0), node(1)];
    const moves = await recoverFrom({ lab: pve.lab, nodes, failing: new Map([[node(1), 'broken']]) });
    assert.match(moves.join('\n'), /^Continue without hp2…$[^]*^Choose the side to keep…$[^]*^power on hp2$/m);
    for (const host of nodes) await host.runOnConsole("pvecm status | grep '^Expected votes: *2$'");
    assert.equal((await pve.nodesRunning(100)).length, 1);
  });
});
