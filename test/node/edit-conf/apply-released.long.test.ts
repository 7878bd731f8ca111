/** Applies in a cluster in which only pve2 has the present agent. The others steer the rollout, and report no health. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { RELEASES } from '../../../build/releases.ts';
import { apply, edit } from './apply-suite.ts';
import { until, whyNoLab } from '../lab-nodes.ts';
import { whyNoRelease } from '../released-agent.ts';
import { ReleasedLab } from '../released-lab.ts';

/** d93dd647, the last release whose apply records no health baseline. These tests check how today's agent copes with that. */
const RELEASE = RELEASES[5];

describe('an apply beside the agent of release 0.1.0', { skip: whyNoLab || whyNoRelease }, () => {
  const lab = new ReleasedLab(RELEASE);
  const beginTrial = (node: string): string =>
    lab.run(node, `${edit(`1i # edited on ${node}`)} && ${apply('--confirm-within 120')}`);

  before(async () => {
    await lab.up('totem');
    await lab.upgrade('pve2');
    await until('three votes', 60_000, () => lab.quorate('pve2', 3));
  });
  after(() => lab.remove());

  test('keeps its baseline, and is confirmed and rolled back on both releases', () => {
    beginTrial('pve2');
    assert.match(lab.run('pve2', 'pvecm conf confirm'), /Nodes online: 3 -> 3[^]*is confirmed\.$/m);
    for (const node of ['pve1', 'pve2']) {
      beginTrial('pve2');
      assert.match(
        lab.run(node, 'pvecm conf revert'),
        node === 'pve1' ? /runs again on every node/ : /is running again on all nodes/,
      );
    }
    beginTrial('pve2');
    assert.match(lab.run('pve1', 'pvecm conf confirm'), /stays/);
  });

  test('that the older agent has begun is confirmed and rolled back without a baseline', () => {
    beginTrial('pve1');
    assert.match(lab.run('pve2', 'pvecm conf confirm'), /^Version \d+ is confirmed\.$/m);
    beginTrial('pve1');
    assert.match(lab.run('pve2', 'pvecm conf revert'), /is running again on all nodes/);
  });
});
