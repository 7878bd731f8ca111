/** Tests a corosync.conf that a person moves into /etc/pve on real nodes: either all nodes take it, or none does. */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import type { EngineKind } from '../../../agent/core/conf/engines.ts';
import { raiseConfigVersion, removeNode, setConfigVersion, setValue } from '../../../agent/core/conf/index.ts';
import { versionOf } from '../../../agent/core/conf/read-model.ts';
import { LabNodes, until, whyNoCorosyncLab, whyNoLab } from '../lab-nodes.ts';

const NODES = ['pve1', 'pve2', 'pve3'] as const;
const CONF = '/etc/corosync/corosync.conf';

interface Ended {
  readonly version: number;
  readonly outcome: string;
  readonly reason: string;
  readonly author: string;
}

export function byHandSuite(engine: EngineKind): void {
  const whyNot = engine === 'corosync' ? whyNoCorosyncLab : whyNoLab;
  describe(`a file that is moved to /etc/pve/corosync.conf, on ${engine}`, { skip: whyNot }, () => {
    const lab = new LabNodes();
    const tree = (): string => lab.run('pve1', 'cat /etc/pve/corosync.conf');
    const confOf = (node: string): string => lab.on(node, `cat ${CONF}`).out;
    const put = (text: string): string => `echo ${Buffer.from(text).toString('base64')} | base64 -d`;
    const move = (text: string): string =>
      `${put(text)} > /etc/pve/corosync.conf.new && mv /etc/pve/corosync.conf.new /etc/pve/corosync.conf`;
    /** The present file with another token timeout and the next version. */
    const edited = (token: number): string => {
      const text = tree();
      return raiseConfigVersion(setValue(text, 'totem', 'token', String(token)), versionOf(text) ?? 0).text;
    };
    const ended = (): Ended[] => (JSON.parse(lab.run('pve1', 'pvecm conf history --json')) as { ended: Ended[] }).ended;
    const runs = (node: string, text: string): boolean =>
      confOf(node) === text && lab.status(node)?.configVersion === versionOf(text);
    const allRun = (text: string, nodes: readonly string[] = NODES): Promise<boolean> =>
      until(`version ${versionOf(text)} on all nodes`, 60_000, () => nodes.every((node) => runs(node, text)));
    const hasEnded = (version: number | null, outcome: string): Promise<Ended> =>
      until(`${outcome}: version ${version}`, 60_000, () => {
        const [last] = ended();
        return last?.version === version && last.outcome === outcome && last;
      });

    before(() => lab.formed({ free: 1, engine }));
    after(() => lab.remove());

    test('is taken by every node, with one record that names the person and the program', async () => {
      const text = edited(1_800);
      const before = ended().length;
      const began = performance.now();
      lab.run('pve2', move(text));
      assert.ok(performance.now() - began < 2_000, 'mv does not wait for the nodes');
      await allRun(text);
      await hasEnded(versionOf(text), 'confirmed');
      assert.equal(ended().length, before + 1);
      // Every node copies the log of tasks to its disk a little later.
      await until('the task on pve3', 10_000, () => /version \d+ with mv/.test(lab.run('pve3', 'pvecm log mv')));
    });

    test('is refused by all when one node cannot use it; the tree has the old one, and the text can be corrected', async () => {
      const old = tree();
      const bad = edited(1_900).replace(/(ring0_addr: ).*\.3$/m, '$1nosuchhost');
      lab.run('pve1', move(bad));
      const { reason } = await hasEnded(versionOf(bad), 'refused');
      assert.match(reason, /nosuchhost/);
      for (const node of NODES) assert.equal(confOf(node), old);
      assert.equal(tree(), old);
      await until('the reason in the status', 10_000, () => /nosuchhost/.test(lab.run('pve3', 'pvecm status')));
      assert.equal(lab.run('pve2', 'cat /etc/pve/corosync.conf.refused'), bad);
      const address = /ring0_addr: (.*\.3)$/m.exec(old)?.[1] ?? assert.fail();
      lab.run(
        'pve2',
        `sed -i 's/nosuchhost/${address}/' /etc/pve/corosync.conf.refused && mv /etc/pve/corosync.conf.refused /etc/pve/corosync.conf`,
      );
      await allRun(bad.replace('nosuchhost', address));
      await until(
        'no reason in the status',
        20_000,
        () => !/Version \S+ (is in the way|cannot be used)/.test(lab.run('pve3', 'pvecm status')),
      );
    });

    test('is refused at once without a higher config_version, and mv says so', () => {
      const text = tree();
      const { code, err } = lab.on('pve1', move(setValue(text, 'totem', 'token', '2000')));
      assert.notEqual(code, 0);
      assert.match(err, /Operation not permitted/);
      assert.equal(tree(), text);
    });

    test('of two persons at once ends with the later one on every node', async () => {
      const first = edited(2_100);
      const second = setConfigVersion(setValue(first, 'totem', 'token', '2200'), (versionOf(first) ?? 0) + 1);
      const both = [lab.begin('pve1', move(first)).ended, lab.begin('pve3', `sleep 0.3; ${move(second)}`).ended];
      for (const { code, err } of await Promise.all(both)) assert.equal(code, 0, err);
      await allRun(second);
    });

    test('takes the place of an apply that waits for its confirmation', async () => {
      lab.run(
        'pve1',
        `${put(edited(2_300))} > /root/new.conf && pvecm conf apply /root/new.conf --yes --confirm-within 600`,
      );
      const text = edited(2_400);
      lab.run('pve2', move(text));
      await allRun(text);
    });

    test('is taken although its writer loses its power at once', async () => {
      const text = edited(2_500);
      lab.run('pve3', move(text));
      lab.good('kill', 'pve3');
      await allRun(text, ['pve1', 'pve2']);
      lab.good('start', 'pve3');
      await allRun(text);
      await until('three votes', 60_000, () => lab.quorate('pve1', 3));
    });

    test('takes the cluster to one node and back to two, where the vote of the second is missing until it starts', async () => {
      lab.run('pve1', 'pvecm delnode pve3 --yes');
      lab.good('kill', 'pve2');
      await until('the loss of the quorum', 60_000, () => lab.status('pve1')?.quorum.quorate === false);
      lab.run('pve1', 'pvecm expected 1');
      const two = tree();
      const removed = removeNode(two, 2);
      assert.ok(removed.ok);
      const alone = raiseConfigVersion(removed.value, versionOf(two) ?? 0).text;
      lab.run('pve1', move(alone));
      await allRun(alone, ['pve1']);
      await hasEnded(versionOf(alone), 'confirmed');
      const again = setConfigVersion(two, (versionOf(alone) ?? 0) + 1);
      lab.run('pve1', move(again));
      await until('the file on pve1', 30_000, () => confOf('pve1') === again);
      writeFileSync(join(lab.directory, 'nodes/pve2', CONF), again);
      lab.good('start', 'pve2');
      await until('both votes', 90_000, () => lab.quorate('pve1', 2) && lab.quorate('pve2', 2));
      await hasEnded(versionOf(again), 'confirmed');
    });
  });
}
