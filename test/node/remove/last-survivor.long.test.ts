/**
 * Tests a cluster that has lost most of its nodes for good: the last one removes the others, and they change nothing when they
 * return. Runs on both engines.
 */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import type { EngineKind } from '../../../agent/core/conf/engines.ts';
import { IN_THE_MOUNT, LabNodes, until, whyNoCorosyncLab, whyNoLab } from '../lab-nodes.ts';

function survival(engine: EngineKind): void {
  const lab = new LabNodes();
  let address = '';
  const write = (node: string): number | null => lab.on(node, 'echo x > /etc/pve/x').code;
  const lose = async (...names: string[]): Promise<void> => {
    await lab.together(...names.map((name) => ['kill', name]));
    await until('the quorum to be lost', 40_000, () => lab.status('pve1')?.quorum.quorate === false);
  };

  before(async () => {
    const { nodes } = await lab.formed({ nodes: 4, engine });
    address = nodes.find(({ name }) => name === 'pve1')?.address ?? '';
  });
  after(() => lab.remove());

  test('the refusal to remove one of three dead nodes names the command that removes all', async () => {
    await lose('pve2', 'pve3', 'pve4');
    assert.match(lab.on('pve1', 'pvecm delnode PVE2').err, /Did you mean pve2\?/);
    const { code, err } = lab.on('pve1', 'pvecm delnode pve2');
    assert.equal(code, 1);
    const [, command = ''] = /: (pvecm delnode .*)\n$/.exec(err) ?? [];
    assert.equal(command, 'pvecm delnode pve2 pve3 pve4 --off');
    // These nodes have most of the votes, and may only be out of reach.
    assert.match(lab.on('pve1', 'pvecm delnode pve2 pve3 pve4').err, /Make sure that .* are permanently powered off/);
    assert.notEqual(write('pve1'), 0);
    assert.deepEqual(lab.on('pve1', command), { code: 0, out: '', err: '' });
    assert.equal(lab.run('pve1', 'grep -c nodeid: /etc/pve/corosync.conf'), '1\n');
    assert.equal(write('pve1'), 0);
  });

  test('they neither vote nor write when they return together, although they were the majority', async () => {
    const names = ['pve2', 'pve3', 'pve4'];
    await lab.together(...names.map((name) => ['start', name]));
    for (const name of names) {
      await until(`${name} to know`, 30_000, () =>
        /was removed from the cluster lab/.test(lab.on(name, 'pvecm status').err),
      );
      await until(`${name} to serve the tree`, 30_000, () => lab.on(name, IN_THE_MOUNT).code === 0);
      assert.notEqual(write(name), 0);
    }
    assert.equal(lab.quorate('pve1', 1), true);
  });

  test('after "pvecm expected 1" the dead nodes are removed one by one', async () => {
    for (const name of ['pve2', 'pve3']) lab.run(name, `pvecm add ${address}`);
    await lose('pve2', 'pve3');
    lab.run('pve1', 'pvecm expected 1');
    for (const name of ['pve2', 'pve3']) {
      lab.run('pve1', `pvecm delnode ${name} --yes`);
      assert.equal(write('pve1'), 0, `the tree is writable without ${name}`);
    }
    assert.equal(lab.run('pve1', 'grep -c nodeid: /etc/pve/corosync.conf'), '1\n');
  });
}

describe('the last survivor on the bundled engine', { skip: whyNoLab }, () => survival('totem'));
describe('the last survivor on Corosync', { skip: whyNoCorosyncLab }, () => survival('corosync'));
