/**
 * Tests how hosts join a cluster in which only one node has the present agent: through that node and through the others, from
 * hosts with either agent.
 */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { until, whyNoLab } from '../lab-nodes.ts';
import { whyNoRelease } from '../released-agent.ts';
import { ReleasedLab } from '../released-lab.ts';

describe('a cluster with the agent of the first release', { skip: whyNoLab || whyNoRelease }, () => {
  const lab = new ReleasedLab();
  const fileOn = (name: string): string => lab.run(name, 'cat /etc/corosync/corosync.conf');

  before(async () => {
    await lab.up('totem', { nodes: 2, free: 3 });
    for (const name of ['pve2', 'spare1', 'spare3']) await lab.upgrade(name);
    await until('both votes', 60_000, () => lab.quorate('pve1', 2));
  });
  after(() => lab.remove());

  for (const [index, [host, agent, member, other]] of (
    [
      ['spare1', 'the present agent', 'pve2', 'the present one'],
      ['spare2', 'the old agent', 'pve2', 'the present one'],
      ['spare3', 'the present agent', 'pve1', 'the old one'],
    ] as const
  ).entries()) {
    test(`takes a host with ${agent} through a member with ${other}`, async () => {
      const address = lab.nodes.nodes.find(({ name }) => name === member)?.address ?? assert.fail();
      lab.run(host, `pvecm add ${address}`);
      await until('its vote', 30_000, () => lab.quorate('pve1', index + 3));
      await until('one file on all', 30_000, () => ['pve2', host].every((name) => fileOn(name) === fileOn('pve1')));
    });
  }
});
