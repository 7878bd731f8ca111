/** A lab on the distribution's Corosync, which our agent drives through its libraries. The links are encrypted (knet). */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { LabNodes, until, whyNoCorosyncLab } from '../lab-nodes.ts';
import { treeSuite } from './tree-suite.ts';

const NODES = ['pve1', 'pve2', 'pve3'] as const;

describe('a lab on Corosync', { skip: whyNoCorosyncLab }, () => {
  const lab = new LabNodes();

  before(() => {
    lab.good('up', '--engine', 'corosync', '--free', '0');
  });
  after(() => lab.remove());

  test('is a quorate ring of three to the tools of Corosync', () => {
    assert.match(lab.run('pve1', 'corosync-quorumtool -s'), /Quorate: +Yes[\s\S]*Total votes: +3/);
    assert.match(lab.run('pve2', 'corosync-cmapctl totem.transport'), /knet/);
  });

  test('"pvecm status" shows the ring id that corosync-quorumtool shows', () => {
    const ring = (text: string): string => /Ring ID: +(\S+)/.exec(text)?.[1] ?? 'none';
    assert.equal(ring(lab.run('pve3', 'pvecm status')), ring(lab.run('pve3', 'corosync-quorumtool -s')));
    assert.match(lab.run('pve3', 'pvecm status'), /^Quorate: +Yes$/m);
  });

  test('a corosync.conf with a higher config_version is loaded by every Corosync', async () => {
    const version = Number(/config_version: (\d+)/.exec(lab.run('pve1', 'cat /etc/pve/corosync.conf'))?.[1]);
    // Corosync misses a dead node of three after 8 s (measured). 1.6 s keeps the tests below short and suits a busy machine.
    const edit = `s/config_version: .*/config_version: ${version + 1}/; s/^  version: 2/  version: 2\\n  token: 1600\\n  token_coefficient: 0/`;
    lab.run('pve2', `cd /etc/pve && sed "${edit}" corosync.conf > c.new && mv c.new corosync.conf`);
    for (const name of NODES) {
      await until(`${name} runs version ${version + 1}`, 15_000, () =>
        lab.on(name, 'corosync-cmapctl totem.config_version').out.includes(`= ${version + 1}`),
      );
      assert.match(lab.run(name, 'corosync-cmapctl -g runtime.config.totem.token'), /= 1600$/m);
    }
  });

  treeSuite(lab);
});
