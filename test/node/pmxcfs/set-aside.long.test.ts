/** Tests what an administrator sees and can do after a split brain with writes on both sides, on either engine. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import type { SetAsideChanges } from '../../../agent/changes/set-aside/review.ts';
import type { Finding } from '../../../agent/core/health/finding.ts';
import type { Incident } from '../../../agent/core/incidents/incident.ts';
import { LabNodes, until, whyNoCorosyncLab, whyNoLab } from '../lab-nodes.ts';

const NODES = ['pve1', 'pve2', 'pve3'];
const MESSAGE = 'Changes to /etc/pve on pve1 were set aside when the cluster merged: both and own/blob.';

for (const engine of ['totem', 'corosync'] as const)
  describe(`a split brain on ${engine}`, { skip: engine === 'corosync' ? whyNoCorosyncLab : whyNoLab }, () => {
    const lab = new LabNodes();
    let id = '';

    const isWhole = (): boolean => NODES.every((node) => lab.quorate(node, 3));
    const write = (node: string, script: string): Promise<unknown> =>
      until(`a write on ${node}`, 60_000, () => lab.on(node, `cd /etc/pve && ${script}`).code === 0);
    const findings = (node: string, command = 'status'): string[] =>
      (JSON.parse(lab.on(node, `pvecm ${command} --json`).out) as { findings: Finding[] }).findings
        .filter((finding) => finding.id === 'set-aside')
        .map(({ message }) => message);

    before(async () => {
      await lab.formed({ nodes: 3, engine });
      await write('pve2', 'echo 0 > both && echo 0 > theirs');
      lab.good('cut', 'pve1');
      await until('pve1 is alone', 60_000, () => lab.status('pve1')?.quorum.totalVotes === 1);
      lab.run('pve1', 'pvecm expected 1');
      await write('pve2', 'echo majority > both && echo majority > theirs');
      await write('pve1', String.raw`echo alone > both && mkdir -p own && printf 'a\0b' > own/blob`);
      lab.good('heal');
      await until('all nodes together', 90_000, isWhole);
    });
    after(() => lab.remove());

    test('every node reports the files that were lost, also after a power cut of all nodes', async () => {
      for (const node of NODES) await until(`a finding on ${node}`, 30_000, () => findings(node).length > 0);
      assert.deepEqual(findings('pve3', 'doctor'), [MESSAGE]);
      const [merge] = JSON.parse(lab.run('pve2', 'pvecm set-aside list --json')) as SetAsideChanges[];
      id = merge?.id ?? '';
      assert.ok(lab.run('pve2', 'pvecm status').includes(`${MESSAGE} See "pvecm set-aside list ${id}".`));

      const incidents = JSON.parse(lab.run('pve2', 'pvecm explain --json')) as Incident[];
      const { severity, summary = '' } = incidents.findLast(({ nodes }) => nodes.includes('pve1')) ?? {};
      assert.match(summary, /split brain: pve1 gained quorum while pve2 and pve3 had it too/);
      assert.match(summary, /changes to \/etc\/pve on pve1 were set aside \(both and own\/blob\)/);
      assert.doesNotMatch(summary, /kept quorum/);
      assert.equal(severity, 'error');

      for (const verb of ['kill', 'start']) await lab.together(...NODES.map((node) => [verb, node]));
      await until('all nodes together', 90_000, isWhole);
      for (const node of NODES) assert.deepEqual(findings(node), [MESSAGE], node);
    });

    test('a node without the copy compares and restores the files', async () => {
      await write('pve3', 'touch ready');
      assert.match(lab.run('pve3', `pvecm set-aside diff ${id} both`), /^-majority\n\+alone$/m);
      assert.match(lab.run('pve3', `pvecm set-aside diff ${id} /etc/pve/own/blob`), /binary/);
      for (const path of ['both', 'own/blob']) lab.run('pve3', `pvecm set-aside restore ${id} ${path}`);
      const contents = lab.run('pve2', 'cd /etc/pve && sync .version && cat both theirs own/blob');
      assert.equal(contents, 'alone\nmajority\na\0b');
      assert.match(lab.run('pve2', `pvecm set-aside list ${id}`), /both +same as current/);
    });

    test('a dismissal holds on every node, and deletes nothing', async () => {
      assert.match(lab.on('pve2', 'pvecm set-aside dismiss 00000000').err, /no set-aside changes with the ID/);
      lab.run('pve2', `pvecm set-aside dismiss ${id}`);
      for (const node of NODES) await until(`no finding on ${node}`, 30_000, () => findings(node).length === 0);
      assert.equal(lab.run('pve1', `pvecm set-aside show ${id} both`), 'alone\n');
      assert.match(lab.run('pve1', 'pvecm set-aside list'), /dismissed by root@pve2/);
    });
  });
