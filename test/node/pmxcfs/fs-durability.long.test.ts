/**
 * A full disk, a damaged database and killed nodes, on three real nodes: acknowledged writes stay, the other nodes go
 * on, and the node says what is wrong and recovers.
 */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { IN_THE_MOUNT, LabNodes, until, whyNoLab } from '../lab-nodes.ts';
import { PMXCFS } from '../pmxcfs-alone.ts';
import { emptyTreeDisk, fillTreeDisk, putTreeOnSmallDisk, whileStopped } from '../small-tree-disk.ts';

const DATABASE = '/var/lib/ringmaster/tree/config.db';

describe('a node and its disk', { skip: whyNoLab }, () => {
  const nodes = new LabNodes();
  const serves = (node: string): boolean =>
    nodes.on(node, `${IN_THE_MOUNT} && timeout 5 sh -c "echo x > probe"`).code === 0;
  const events = (node: string): string => nodes.run(node, 'cat /var/log/ringmaster/events.jsonl');
  before(() => nodes.formed());
  after(() => nodes.remove());

  test('a full disk: the node becomes read-only and says why, the others go on, and it recovers when there is space', async () => {
    putTreeOnSmallDisk(nodes, 'pve2');
    await until('pve2 serves on its small disk', 30_000, () => serves('pve2'));
    await fillTreeDisk(nodes, 'pve2', 'pve1');
    assert.match(nodes.on('pve2', 'timeout 5 sh -c "echo x > /etc/pve/y"').err, /Permission denied|I\/O error/);
    assert.ok(nodes.run('pve2', 'timeout 5 ls /etc/pve').includes('full1'), 'it can be read');
    assert.ok(serves('pve1'), 'the others go on');
    emptyTreeDisk(nodes, 'pve2');
    await until('pve2 is back', 40_000, () => serves('pve2'));
    assert.equal(nodes.run('pve2', 'wc -c < /etc/pve/full20').trim(), '400000');
  });

  test('a damaged database: pmxcfs does not start, `check` reports it, and the tree is restored from the cluster or a backup', async () => {
    nodes.run('pve1', 'echo kept > /etc/pve/kept');
    const checked = whileStopped(
      nodes,
      'pve3',
      `pmxcfs check || exit 1
       : > ${DATABASE}-wal; dd if=/dev/urandom of=${DATABASE} bs=1k seek=5 count=6 conv=notrunc 2> /dev/null
       pmxcfs check 2>&1; echo "exit $?"`,
    );
    assert.match(checked, /entries, \d+ bytes, version/);
    assert.match(checked, /is damaged\.\nexit 1\n$/);
    await until('pmxcfs refuses to start', 20_000, () => /is damaged .*pmxcfs restore/.test(events('pve3')));
    assert.ok(!serves('pve3'));
    const said = nodes.run('pve3', 'pmxcfs restore --from-cluster');
    assert.match(said, /The previous database was saved as .*config\.db\.given-up-/);
    await until('pve3 has the tree again', 40_000, () => nodes.on('pve3', 'cat /etc/pve/kept').out === 'kept\n');
    assert.equal(nodes.run('pve3', 'ls /var/lib/ringmaster/tree | grep -c given-up').trim() !== '0', true);
  });

  test('`check` and `restore` do not touch a running node', () => {
    assert.equal(nodes.on('pve1', 'pmxcfs check').code, 4);
    const list = nodes.run('pve1', 'pmxcfs restore --list');
    const [backup = ''] = /\S+\/backup\/config-\S+\.db/.exec(list) ?? [];
    assert.notEqual(backup, '', list);
    assert.equal(nodes.run('pve1', `pmxcfs check ${backup} > /dev/null; echo $?`), '0\n');
    const { code, err } = nodes.on('pve1', `pmxcfs restore ${backup}`);
    assert.equal(code, 4);
    assert.match(err, /pmxcfs is running \(process \d+\)/);
    assert.equal(nodes.on('pve1', 'pmxcfs restore').code, 2);
    assert.equal(nodes.on('pve1', 'pmxcfs restore /nowhere').code, 4);
  });

  test('all nodes are killed at once during writes: all acknowledged writes are there', async () => {
    // close() acknowledges a write. tee reports its error, and a redirection of the shell does not.
    const writers = ['pve1', 'pve2', 'pve3'].map((node) =>
      nodes.begin(
        node,
        'for i in $(seq 2000); do echo $i | tee /etc/pve/all-$(hostname)-$i > /dev/null || break; echo $i; done; exit 0',
      ),
    );
    await sleep(1_500);
    for (const node of ['pve1', 'pve2', 'pve3']) nodes.begin(node, `kill -9 $(${PMXCFS})`);
    const ended = await Promise.all(writers.map(({ ended: end }) => end));
    for (const node of ['pve1', 'pve2', 'pve3']) await until(`${node} serves`, 40_000, () => serves(node));
    for (const [at, { out }] of ended.entries()) {
      const acknowledged = out.trim().split('\n').length;
      assert.ok(acknowledged > 3, `pve${at + 1} wrote ${acknowledged}`);
      for (const node of ['pve1', 'pve2', 'pve3']) {
        const found = Number(nodes.run(node, `ls /etc/pve | grep -c "all-pve${at + 1}-"`));
        assert.ok(found >= acknowledged, `${node} has ${found} of ${acknowledged} files of pve${at + 1}`);
      }
    }
  });

  test('all nodes are killed at once during appends to a large file: all acknowledged lines are there', async () => {
    const START = 10_000;
    nodes.run('pve1', `seq ${START} > /etc/pve/long`);
    const writer = nodes.begin(
      'pve1',
      `for i in $(seq ${START + 1} 99999); do echo $i >> /etc/pve/long || break; echo $i; done; exit 0`,
    );
    await until('the file has grown', 30_000, () => Number(nodes.run('pve2', 'wc -l < /etc/pve/long')) > START + 300);
    for (const node of ['pve1', 'pve2', 'pve3']) nodes.begin(node, `kill -9 $(${PMXCFS})`);
    const acknowledged = Number((await writer.ended).out.trim().split('\n').at(-1));
    for (const node of ['pve1', 'pve2', 'pve3']) await until(`${node} serves`, 40_000, () => serves(node));
    for (const node of ['pve1', 'pve2', 'pve3']) {
      const lines = nodes.run(node, 'cat /etc/pve/long').trim().split('\n');
      assert.ok(lines.length >= acknowledged, `${node} has ${lines.length} of ${acknowledged} lines`);
      assert.equal(
        lines.findIndex((line, at) => line !== `${at + 1}`),
        -1,
        node,
      );
    }
  });
});
